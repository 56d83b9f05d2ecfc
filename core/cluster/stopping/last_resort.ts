/**
 * Decides what happens to a group that is not fenced after its lease ended, or after its agent did: it gets more time, or
 * the machine ends. None of this applies to a group that is fenced (`cleanups.ts`), or is being paused (`pauses.ts`).
 *
 * ## Why the machine may stay on
 *
 * A machine that is only busy loses its leases, can't stop all its groups in time, and goes off. The next one takes
 * over the groups with their load, and goes off as well. In the end nobody carries, although there never was a doubt
 * about the carrier.
 *
 * So the machine stays on if it is certain that no other server can have the group yet. It is certain if a majority of
 * votes has confirmed, *under the epoch of the group*, a heartbeat that this server **sent since its emergency stop
 * began**. Let `t` be the time at which it was sent.
 *
 * 1. Each voter of that majority named this server and its epoch when it confirmed. Vote records only grow
 *    (`voter.ts`), so none of them had written down another server before.
 * 2. Another server needs a majority to take over, and so one of these voters. This voter gives the group away only
 *    after `detectionMs` of silence on its own clock. It has heard what was sent at `t`, so it does not do so before `t
 *    + detectionMs`.
 * 3. The rest is the proof in `voter.ts`, with the same inequality. The next emergency stop begins before `t +
 *    leaseMs`. If it fails and nobody has confirmed anything since, the machine ends. So it is over by `t + leaseMs +
 *    pauseMs + stopMs`, like any other.
 *
 * Heartbeats from before the emergency stop do not count. What was confirmed then has ended, and the clock of a machine
 * that stood still says otherwise (`resume_check.ts`). For the same reason, a server that has just woken up neither
 * speaks nor listens, so only the votes that it holds itself confirm it. A tie-breaker does not count here
 * (`tie_breaker.ts`).
 *
 * ## What such a server does
 *
 * It only takes the group down later, while no other server has it:
 *
 * - **Its emergency stop becomes an ordinary one**, with the time-out and the final action of the deactivation. The
 *   confirmations are a lease again. If that ends, another emergency stop begins, as in 3. Afterwards the group starts
 *   anew.
 * - **It does not keep the group from a server that is ready** for longer than {@linkcode patienceMs}. Then an
 *   emergency stop follows that stays one, and its second failure ends the machine. If no other server could have the
 *   group, this one goes on trying for as long as a majority confirms it.
 * - **The same holds for a stop that has lost its lease {@linkcode MOST_RELAXATIONS} times.** Each change between the
 *   two kinds replaces the order in flight, so on a server that is slow enough none would ever be answered. An emergency
 *   stop that stays one only ends sooner, so 3 holds for it.
 *
 * ## Leftovers at a start
 *
 * An agent that starts as the holder by its own vote record asks for confirmations of that epoch while it sweeps. By 1
 * and 2 they mean the same. If the leftovers can't be removed, the machine ends when nobody confirms it, and when it
 * has kept the group from the others for too long. The same holds for leftovers that are seen running on any other
 * server, which nobody can confirm. Until the first lease could have ended, the deadline of the predecessor's dead man's
 * switch protects the others.
 *
 * ## Reboot instead of shutdown
 *
 * If nobody confirms, the machine always ends: there must never be two carriers. But if no other server could carry, as
 * far as this one knows, a machine that is off helps nobody. So it reboots, which takes everything down just as well
 * and as soon, and returns. It does so at most as often as `maxPowerActions` allows; then it stays off.
 *
 * @module
 */
import type { Why } from "../reasons/why.ts";
import type { GroupTiming } from "../timing.ts";

/** Emergency stops that may fail while another server waits for the group, before the machine ends. */
const TRIES_BEFORE_OTHERS = 2;

/** An emergency stop becomes an ordinary one so often while another server waits for the group. */
export const MOST_RELAXATIONS = 3;

/** A stop gets at least this time while another server is ready, in milliseconds. */
const LEAST_PATIENCE_MS = 30_000;

/** The reasons for an emergency stop that leave no doubt about the carrier once it is confirmed. */
const CURABLE: readonly Why["kind"][] = ["lease-ended", "stood-still", "suspended", "switch-fired", "pause-failed"];

/** The votes for a group that is on its way down. */
export interface Backing {
  /** The time up to which a majority confirms that no other server has it; -Infinity if none has since its lease ended. */
  confirmedUntilMs: number;
  /** True if another server is ready to carry it. */
  othersReady: boolean;
}

/** Returns how long a confirmed server may keep a group that does not stop from another one, in milliseconds. */
export function patienceMs({ stopTimeMs }: Pick<GroupTiming, "stopTimeMs">): number {
  return Math.max(stopTimeMs, LEAST_PATIENCE_MS);
}

/** Returns whether an emergency stop for this reason becomes an ordinary one when the server is confirmed. */
export function isCurable({ kind }: Why): boolean {
  return CURABLE.includes(kind);
}

/** Returns whether an emergency stop becomes an ordinary one now, after it has done so `relaxations` times. */
export function mayRelax(nowMs: number, relaxations: number, { confirmedUntilMs, othersReady }: Backing): boolean {
  return nowMs < confirmedUntilMs && (relaxations < MOST_RELAXATIONS || !othersReady);
}

/** Returns why the group gets another emergency stop after `tries`. Undefined if the machine has to end. */
export function emergencyStopAgain(nowMs: number, tries: number, backing: Backing): Why | undefined {
  if (nowMs >= backing.confirmedUntilMs) return undefined;
  if (backing.othersReady && tries >= TRIES_BEFORE_OTHERS) return undefined;
  return { kind: "still-confirmed" };
}
