/**
 * Handles a stall longer than a lease, in which the engine did not run: a stopped process, a stolen CPU, or a machine
 * that slept. All of this server's leases have then expired, and other servers may legitimately run its groups.
 *
 * With a tie-breaker, the server neither sends nor processes heartbeats until all of its groups are fenced (paused or
 * stopped). Otherwise the new active server would see a split brain, and both would stop. To the others, this server is
 * merely unreachable a little longer, as after a few lost packets, and for at most the stop time. With strong votes it
 * sends heartbeats at once, so that a majority can let the machine stay on (`stopping/last_resort.ts`).
 *
 * A sleep of the machine (the event `suspended`) that is known to be no longer than the tolerated stall, `pauseMs`,
 * ends no lease. The clock has missed that time, so it is subtracted from each lease that was confirmed before it. For
 * the lease it is then equivalent to a stall of the agent, which the inequality in `timing.ts` covers.
 *
 * A frozen group (`baton freeze`) needs no lease, so it stays up.
 *
 * This server received nothing during the stall, so that time does not count as silence of the others. After a long
 * stall their silence is reset, and after a shorter one the stall is subtracted. Otherwise a server that has lost a few
 * of the active server's heartbeats, and then stalled briefly, would claim with the tie-breaker before it processes the
 * heartbeats that have arrived meanwhile.
 *
 * @module
 */
import type { Event } from "../events.ts";
import type { GroupRun } from "../groups/group.ts";
import type { LocalContext } from "../local_context.ts";
import type { Peers } from "./peers.ts";
import { error, warning } from "../reasons.ts";
import type { Why } from "../reasons/why.ts";
import { switchActedMs } from "../stopping/stop_budget.ts";
import { extendedUntilMs } from "../votes/lease_record.ts";

type SleepEvent = Extract<Event, { type: "suspended" }>;

/** The times of the latest steps. */
export interface ResumeState {
  /** When the latest step was; Infinity before the first. */
  steppedMs: number;
  /** The latest time at which heartbeats resume, while the server self-fences after a stall; otherwise -Infinity. */
  untilMs: number;
  /** The short sleeps of the machine that a lease may still span. */
  suspensions: { atMs: number; forMs: number }[];
}

/** Returns the state before the first step. */
export function newResume(): ResumeState {
  return { steppedMs: Infinity, untilMs: -Infinity, suspensions: [] };
}

/** Notices long gaps between steps. */
export class ResumeCheck {
  constructor(
    private readonly state: ResumeState,
    private readonly local: LocalContext,
    private readonly peers: Pick<Peers, "resetSilence" | "discountStall">,
    private readonly groups: readonly GroupRun[],
  ) {}

  /** Runs at the beginning of each step. Returns the time since the previous step if it exceeds a lease. */
  detectStall(event: Event): number | undefined {
    const { nowMs, spec: { timing, tieBreaker } } = this.local;
    const gapMs = nowMs - this.state.steppedMs;
    const isLongStall = gapMs > timing.leaseMs;
    // A normal gap between two steps is at most this long. While the server self-fences after a stall, any gap counts
    // as normal.
    const isNormalGap = gapMs <= timing.intervalMs + timing.pauseMs || this.state.untilMs !== -Infinity;
    if (!isLongStall && !isNormalGap) this.peers.discountStall(gapMs);
    const isLongSleep = event.type === "suspended" && !this.#isShortSleep(event);
    if (tieBreaker && (isLongSleep || isLongStall)) this.state.untilMs = nowMs + timing.stopMs;
    if (event.type === "suspended" && !isLongSleep) {
      const isExtended = this.groups.some(({ lease }) => lease?.extension);
      const recent = this.state.suspensions.filter(({ atMs }) => isExtended || nowMs - atMs < timing.detectionMs);
      this.state.suspensions = [...recent, { atMs: nowMs, forMs: event.forMs }];
    }
    this.state.steppedMs = nowMs;
    return isLongStall ? gapMs : undefined;
  }

  /** Returns how much time the clock has missed since `ms` because of short sleeps. */
  sleptSinceMs(ms: number): number {
    let sumMs = 0;
    // This includes a sleep that was noticed at exactly `ms`. A heartbeat that was sent in that step is really later
    // than the sleep, so its lease ends a little earlier than necessary.
    for (const { atMs, forMs } of this.state.suspensions) if (atMs >= ms) sumMs += forMs;
    return sumMs;
  }

  #isShortSleep({ forMs, atLeast }: SleepEvent): boolean {
    return !atLeast && forMs <= this.local.spec.timing.pauseMs;
  }

  /** True if the server has just woken up and a group may not be fenced yet. Heartbeats are withheld meanwhile. */
  get withholdsHeartbeats(): boolean {
    return this.local.nowMs < this.state.untilMs && this.groups.some(({ leased, fenced }) => leased && !fenced);
  }

  /** Resumes heartbeats once all groups are fenced. Groups that start later don't interrupt them again. */
  resumeIfFenced(): void {
    if (!this.withholdsHeartbeats) this.state.untilMs = -Infinity;
  }

  /** The latest time at which heartbeats resume. */
  get untilMs(): number {
    return this.state.untilMs;
  }

  /**
   * Handles a sleep of the machine, which this server's clock has missed. Any peer may have sent a heartbeat just now,
   * and after a long sleep every lease has expired.
   */
  handleSleep(sleep: SleepEvent): void {
    const { forMs } = sleep;
    this.local.log(warning({ kind: "suspended", forMs: Math.round(forMs) }));
    this.peers.resetSilence();
    if (this.#isShortSleep(sleep)) return;
    for (const run of this.groups) {
      // Heartbeats from before the sleep confirm nothing now, even for a group that is already stopping.
      run.requireFreshConfirmations();
      if (!run.leased && run.phase !== "claiming") continue;
      run.selfFence({ kind: "suspended", forMs: Math.round(forMs) }, true);
    }
  }

  /**
   * Self-fences all groups after a long stall, whatever the votes are by now. The leases went unchecked for that long,
   * and the dead man's switch has taken everything down.
   */
  handleLongStall(forMs: number): void {
    // The stall is not silence of the peers: all other servers may have received heartbeats that this one missed.
    this.peers.resetSilence();
    const { leaseMs, pauseMs } = this.local.spec.timing;
    for (const run of this.groups) {
      if (!run.leased || run.phase === "emergency-stop" || run.lost) continue;
      // The dead man's switch has the extended deadline of an agent restart, so it has not fired.
      if (run.lease?.extension && this.local.nowMs < extendedUntilMs(run.lease.extension, run.timing)) continue;
      const why: Why = { kind: "stood-still", forMs: Math.round(forMs) };
      const switchAgoMs = switchActedMs(forMs - leaseMs, pauseMs);
      // A group with a long lease is paused rather than killed if its dead man's switch has not fired yet.
      const pauses = run.canPause && switchActedMs(forMs - run.timing.leaseMs, pauseMs) === null;
      const outcome = pauses ? { switchAgoMs: null, pauses } : { switchAgoMs };
      this.local.log(error({ kind: "lease-lost", group: run.name, epoch: run.epoch, why, ...outcome }));
      run.selfFence(why, pauses);
    }
  }
}
