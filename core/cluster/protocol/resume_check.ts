/**
 * Handles a time longer than a lease in which nothing has run on this server: a stopped process, a stolen CPU, a
 * suspended machine. Everything that it carried is over, and another server may rightly have it.
 *
 * With a tie-breaker, the server neither sends nor reads heartbeats until everything is fenced here. Otherwise the others
 * would hear of a carrier that no longer is one, and both would stop. For them this server is only away a little
 * longer, like after a few lost packets, and for at most the time that stopping may take. With sound votes it speaks at
 * once, so that a majority can let it stay on (`stopping/last_resort.ts`).
 *
 * A suspension that is known to be no longer than the pause ends nothing. The clock has missed it, so it is taken off
 * each lease that was confirmed before it. Then it is to a lease what a pause of the agent is, which the inequality in
 * `timing.ts` covers.
 *
 * A frozen group needs no lease, so it stays up.
 *
 * Nobody listened here meanwhile, so this time was no silence of the others. After a long time their silence counts
 * anew, and after a shorter one it counts without that time. Otherwise a server that has lost a few heartbeats of a
 * carrier, and then stood still for a moment, would claim with the tie-breaker before it looks at what has arrived
 * meanwhile.
 *
 * @module
 */
import type { Event } from "../events.ts";
import type { GroupRun } from "../groups/group.ts";
import type { Local } from "../local.ts";
import type { Peers } from "./peers.ts";
import { error, warning } from "../reasons.ts";
import type { Why } from "../reasons/why.ts";
import { switchActedMs } from "../stopping/stop_budget.ts";
import { extendedUntilMs } from "../votes/lease_record.ts";

type Suspension = Extract<Event, { type: "suspended" }>;

/** The times of the latest steps. */
export interface ResumeState {
  /** When the latest step was; Infinity before the first. */
  steppedMs: number;
  /**
   * When the server speaks again at the latest, after it has woken up and while it stops what it carried; -Infinity
   * otherwise.
   */
  untilMs: number;
  /** The short suspensions that a lease may still span. */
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
    private readonly local: Local,
    private readonly peers: Pick<Peers, "startAnew" | "unheard">,
    private readonly groups: readonly GroupRun[],
  ) {}

  /** Runs at the beginning of each step. Returns how long nothing ran here if that was longer than a lease. */
  step(event: Event): number | undefined {
    const { nowMs, spec: { timing, tieBreaker } } = this.local;
    const awayMs = nowMs - this.state.steppedMs;
    const slept = awayMs > timing.leaseMs;
    // Between two steps a server rests for at most this time, unless it has just woken up.
    const rested = awayMs <= timing.intervalMs + timing.pauseMs || this.state.untilMs !== -Infinity;
    if (!slept && !rested) this.peers.unheard(awayMs);
    const suspended = event.type === "suspended" && !this.#isShort(event);
    if (tieBreaker && (suspended || slept)) this.state.untilMs = nowMs + timing.stopMs;
    if (event.type === "suspended" && !suspended) {
      const isExtended = this.groups.some(({ lease }) => lease?.extension);
      const recent = this.state.suspensions.filter(({ atMs }) => isExtended || nowMs - atMs < timing.detectionMs);
      this.state.suspensions = [...recent, { atMs: nowMs, forMs: event.forMs }];
    }
    this.state.steppedMs = nowMs;
    return slept ? awayMs : undefined;
  }

  /** Returns how much time the clock has missed since `ms`, in short suspensions. */
  suspendedSince(ms: number): number {
    let sumMs = 0;
    // A heartbeat of the very step that noticed one is later than it, and loses a little for nothing.
    for (const { atMs, forMs } of this.state.suspensions) if (atMs >= ms) sumMs += forMs;
    return sumMs;
  }

  #isShort({ forMs, atLeast }: Suspension): boolean {
    return !atLeast && forMs <= this.local.spec.timing.pauseMs;
  }

  /** True if the server has just woken up and something may still be up. */
  get pending(): boolean {
    return this.local.nowMs < this.state.untilMs && this.groups.some(({ leased, fenced }) => leased && !fenced);
  }

  /** Checks whether everything is down. Then the server speaks and listens again, whatever comes up later. */
  settle(): void {
    if (!this.pending) this.state.untilMs = -Infinity;
  }

  /** When the server speaks again at the latest. */
  get untilMs(): number {
    return this.state.untilMs;
  }

  /**
   * Handles a time that passed without this server's clock. Everybody may have been heard just now, and after a long
   * one every lease is over.
   */
  suspended(suspension: Suspension): void {
    const { forMs } = suspension;
    this.local.say(warning({ kind: "suspended", forMs: Math.round(forMs) }));
    this.peers.startAnew();
    if (this.#isShort(suspension)) return;
    for (const run of this.groups) {
      // What was sent before confirms nothing now, also for a group that stops already.
      run.doubtLease();
      if (!run.leased && run.phase !== "claiming") continue;
      run.emergencyStop({ kind: "suspended", forMs: Math.round(forMs) }, true);
    }
  }

  /**
   * Stops everything, whatever the votes say by now. Nobody looked for that long, and the dead man's switch has taken
   * everything down.
   */
  overslept(forMs: number): void {
    // Nobody listened here, so this was no silence: all others may have heard a server that this one did not.
    this.peers.startAnew();
    const { leaseMs, pauseMs } = this.local.spec.timing;
    for (const run of this.groups) {
      if (!run.leased || run.phase === "emergency-stop" || run.lost) continue;
      // The switch knows of the extension for a restart, so it has not acted.
      if (run.lease?.extension && this.local.nowMs < extendedUntilMs(run.lease.extension, run.timing)) continue;
      const why: Why = { kind: "stood-still", forMs: Math.round(forMs) };
      const switchAgoMs = switchActedMs(forMs - leaseMs, pauseMs);
      // The switch of a group with a long lease has not acted yet.
      const pauses = run.canPause && switchActedMs(forMs - run.timing.leaseMs, pauseMs) === null;
      const how = pauses ? { switchAgoMs: null, pauses } : { switchAgoMs };
      this.local.say(error({ kind: "lease-lost", group: run.name, epoch: run.epoch, why, ...how }));
      run.emergencyStop(why, pauses);
    }
  }
}
