/**
 * Decides what happens to a group that could not self-fence (be paused, killed or stopped by its own server) after its
 * lease expired, or after its agent died: it gets more time, or the machine shuts down or reboots (the *last resort*).
 * None of this applies to a group that is fenced (`failed_cleanups.ts`), or is being paused (`paused_groups.ts`).
 *
 * ## Why the machine may stay on
 *
 * Suppose that the last resort were unconditional. A machine that is merely overloaded loses its leases, can't stop all
 * its groups in time, and shuts down. The next one takes over the groups with their load, and shuts down as well. In
 * the end no server is left, although it was never in doubt which one was active.
 *
 * So the machine stays on if it is certain that no other server can have the group yet. That is certain if a majority
 * of votes has confirmed, *under the group's epoch*, a heartbeat that this server **sent after self-fencing began**.
 * Let `t` be the time at which it was sent.
 *
 * 1. Each voter of that majority named this server and its epoch when it confirmed. Vote records only grow
 *    (`voter.ts`), so none of them had recorded another server before.
 * 2. Another server needs a majority to take over, and so one of these voters. That voter grants the group to another
 *    server only after `detectionMs` of silence on its own clock. It has received the heartbeat sent at `t`, so it does
 *    not do so before `t + detectionMs`.
 * 3. The rest is the proof in `voter.ts`, with the same inequality. The next attempt to self-fence begins before `t +
 *    leaseMs`. If it fails and there has been no new confirmation, the machine goes down. So it is over by `t + leaseMs
 *    + pauseMs + stopMs`, like any other self-fencing.
 *
 * Heartbeats from before self-fencing began do not count. The lease that they confirmed has ended, even if the clock of
 * a machine that slept says otherwise (`resume_check.ts`). For the same reason, a server that has just woken up neither
 * sends nor processes heartbeats, so only the votes that it holds itself confirm it. A tie-breaker does not count here
 * (`tie_breaker.ts`).
 *
 * ## What such a server does
 *
 * It still stops the group, only later, while no other server has it:
 *
 * - **Self-fencing is *relaxed* to an ordinary stop**, with the timeout and the final action of the deactivation. The
 *   confirmations form a lease again. If that lease expires, self-fencing begins again, as in 3. Afterwards the group
 *   is restarted.
 * - **It does not keep the group from a standby that is ready** for longer than {@linkcode maxStopDelayMs}. Then
 *   self-fencing follows that is not relaxed, and its second failure takes the machine down. If no other server could
 *   run the group, this one keeps trying for as long as a majority confirms it.
 * - **The same applies to a stop that has lost its lease {@linkcode MAX_RELAXATIONS} times.** Each change between the
 *   two kinds of stop replaces the command in flight, so on a slow enough server none would ever complete. Self-fencing
 *   that is not relaxed only ends sooner, so 3 holds for it.
 *
 * ## Leftovers when an agent starts
 *
 * An agent that is the holder according to its own vote record requests confirmations of that epoch during its startup
 * cleanup. By 1 and 2, they prove the same. If the leftovers can't be removed, the machine goes down when no majority
 * confirms it, or when it has kept the group from the others for too long. The same applies to leftovers that are seen
 * running on any other server, which no majority can confirm. Until the first lease could have expired, the deadline of
 * the previous agent's dead man's switch protects the others.
 *
 * ## Reboot instead of shutdown
 *
 * Without a confirmation, the machine always goes down: there must never be two active servers. But if no other server
 * could run the groups, as far as this one knows, a machine that is off helps nobody. So it reboots, which stops
 * everything just as surely and as soon. It does so at most as often as `maxPowerActions` allows; then it stays off.
 *
 * @module
 */
import type { Why } from "../reasons/why.ts";
import type { GroupTiming } from "../timing.ts";

/** The number of failed attempts to self-fence after which the machine goes down, if a standby is ready. */
const MAX_TRIES_WITH_STANDBY = 2;

/** How often self-fencing may be relaxed to an ordinary stop while a standby is ready. */
export const MAX_RELAXATIONS = 3;

/** A stop gets at least this time while a standby is ready, in milliseconds. */
const MIN_STOP_DELAY_MS = 30_000;

/** The reasons for self-fencing that a new confirmation by a majority removes. */
const RELAXABLE_KINDS: readonly Why["kind"][] = [
  "lease-ended",
  "stood-still",
  "suspended",
  "switch-fired",
  "pause-failed",
];

/**
 * The facts that decide how long a stopping group may take: whether this server is still confirmed, and whether a
 * standby waits.
 */
export interface TakeoverStatus {
  /** Until when a majority confirms that no other server has the group; -Infinity if none has since its lease ended. */
  confirmedUntilMs: number;
  /** True if another server is ready to run the group. */
  isStandbyReady: boolean;
}

/**
 * Returns how long a server that a majority confirms may keep trying to stop a group while a standby is ready for it,
 * in milliseconds.
 */
export function maxStopDelayMs({ stopTimeMs }: Pick<GroupTiming, "stopTimeMs">): number {
  return Math.max(stopTimeMs, MIN_STOP_DELAY_MS);
}

/** Returns whether self-fencing for this reason may be relaxed to an ordinary stop once the server is confirmed. */
export function isRelaxable({ kind }: Why): boolean {
  return RELAXABLE_KINDS.includes(kind);
}

/** Returns whether self-fencing is relaxed now, given that it has been relaxed `relaxations` times already. */
export function mayRelax(
  nowMs: number,
  relaxations: number,
  { confirmedUntilMs, isStandbyReady }: TakeoverStatus,
): boolean {
  return nowMs < confirmedUntilMs && (relaxations < MAX_RELAXATIONS || !isStandbyReady);
}

/** Returns why self-fencing is retried after `tries` attempts; undefined if the machine has to go down. */
export function selfFencingAgain(nowMs: number, tries: number, status: TakeoverStatus): Why | undefined {
  if (nowMs >= status.confirmedUntilMs) return undefined;
  if (status.isStandbyReady && tries >= MAX_TRIES_WITH_STANDBY) return undefined;
  return { kind: "still-confirmed" };
}
