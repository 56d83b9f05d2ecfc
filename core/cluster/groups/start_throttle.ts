/**
 * Limits how many groups start at once on this server. Each start launches programs, and the whole load of a failed
 * server arrives at once. Without a limit, this server would lose the leases of the groups that it already runs, stop
 * them all, and pass twice the load on to the next server.
 *
 * So only a few groups may be starting at a time, plus one for each group that has just come online. The limit doubles
 * with each successful round, like TCP slow start (RFC 5681, section 3.1). While this server is late, with its own
 * engine steps or with the confirmations of its leases, no further group starts. Both waits are bounded: a group that
 * does not come online counts for at most the detection time, and a server that stays late starts one group per
 * detection time. The first group never waits, because there is nothing yet that it could bring down.
 *
 * When a large cluster starts (a cold start), all agents are busy with their startup cleanups, and a lease that is won
 * meanwhile is soon lost. So a new agent whose heartbeats were confirmed late within the last detection time claims no
 * group that it has never seen running, and afterwards only a few at a time. This wait is bounded too: it ends half a
 * detection time per configured group after the agent's start.
 *
 * A lease that depends on the witness needs requests for each group, which compete with the starts for the CPU. While
 * overload slows these requests down, the server starts one group at a time.
 *
 * @module
 */
import { isWon } from "../votes/lease_record.ts";
import type { GroupRun } from "./group.ts";
import type { LocalContext } from "../local_context.ts";
import type { AckLatency } from "../protocol/ack_latency.ts";
import type { Why } from "../reasons/why.ts";
import type { Leases } from "../votes/lease.ts";

/** The initial limit on the groups that one server claims or starts at the same time. */
const INITIAL_START_LIMIT = 4;
/** The share of the tolerated stall (`pauseMs`) after which an engine step counts as late. */
const LATE_SHARE = 0.5;
/** A lease with less than this share of its time left counts as confirmed late. */
const LOW_LEASE_SHARE = 0.25;
/** The longest wait at a cold start, per group, as a share of the detection time. */
const COLD_START_WAIT_SHARE = 0.5;
/** After late confirmations at a cold start, the limit does not grow for this many detection times. */
const NO_GROWTH_DETECTION_TIMES = 6;

/** The facts that decide whether another group may start. */
export interface StartThrottleState {
  /** When the next step is due at the latest; Infinity before the first. */
  dueMs: number;
  /** When the latest late step was, and by how many milliseconds it was late. */
  lateMs: number;
  lateByMs: number;
  /** When the latest group was claimed. */
  latestMs: number;
  /** When a write to the witness was last slow because this server is overloaded. */
  strainedMs: number;
  /** The groups that this agent has seen running, here or elsewhere. */
  seenRunning: Set<string>;
}

/** Returns the state before the first step. */
export function newStartThrottle(): StartThrottleState {
  return {
    dueMs: Infinity,
    lateMs: -Infinity,
    lateByMs: 0,
    latestMs: -Infinity,
    strainedMs: -Infinity,
    seenRunning: new Set(),
  };
}

/** The limit on concurrent group starts on one server. */
export class StartThrottle {
  constructor(
    private readonly state: StartThrottleState,
    private readonly local: LocalContext,
    private readonly groups: readonly GroupRun[],
    private readonly leases: Leases,
    private readonly ackLatency: AckLatency,
  ) {}

  /** Records whether this step is late. Runs at the beginning of each step. */
  recordStep(): void {
    const { nowMs, spec: { timing } } = this.local;
    const byMs = nowMs - this.state.dueMs;
    if (byMs < timing.pauseMs * LATE_SHARE) return;
    this.state.lateMs = nowMs;
    this.state.lateByMs = byMs;
  }

  /** Runs at the end of each step, and notes when the next one is due. */
  setNextStepDue(wakeMs: number): void {
    this.state.dueMs = wakeMs;
  }

  /** True if a step was late within the last lease time. */
  get isLate(): boolean {
    return this.local.nowMs - this.state.lateMs < this.local.spec.timing.leaseMs;
  }

  /** Notes that overload has slowed down a write to the witness. */
  recordOverload(): void {
    this.state.strainedMs = this.local.nowMs;
  }

  /** Notes that a group runs, here or elsewhere. */
  recordRunning({ name }: GroupRun): void {
    this.state.seenRunning.add(name);
  }

  /** Notes that a group is claimed now. */
  recordClaim(): void {
    this.state.latestMs = this.local.nowMs;
  }

  /**
   * Returns whether so many groups are starting that a claim has to wait although it has enough votes. The limit is
   * checked here again because one write to the disk may complete several claims at once.
   */
  isAtLimit(run: GroupRun): boolean {
    const { nowMs, spec: { timing: { detectionMs } } } = this.local;
    return this.groups.filter((other) =>
      other !== run && other.phase === "activating" && nowMs - other.sinceMs < detectionMs
    ).length >= this.#limit(run);
  }

  /** Returns how many groups may be starting at once. */
  #limit(run: GroupRun): number {
    const { nowMs, spec: { timing: { detectionMs, leaseMs } } } = this.local;
    if (nowMs - this.state.strainedMs < leaseMs) return 1;
    if (this.#coldStartLeftMs(run, NO_GROWTH_DETECTION_TIMES) > 0) return INITIAL_START_LIMIT;
    // A late step resets the growth of the limit.
    const fromMs = Math.max(nowMs - detectionMs, this.state.lateMs, this.state.strainedMs + leaseMs);
    return INITIAL_START_LIMIT +
      this.groups.filter(({ phase, sinceMs }) => phase === "online" && sinceMs > fromMs).length;
  }

  /** Returns what a group waits for before it is claimed; undefined if it may be claimed. */
  waitsFor(run: GroupRun): Why | undefined {
    const { nowMs, me, spec: { timing: { detectionMs } } } = this.local;
    const others = this.groups.filter((other) => other !== run);
    const starting = others.filter(({ phase, sinceMs }) =>
      (phase === "claiming" || phase === "activating") && nowMs - sinceMs < detectionMs
    );
    const limit = this.#limit(run);
    if (starting.length >= limit) return { kind: "starts-at-once", server: me, limit };
    const coldStartWaitMs = this.#coldStartLeftMs(run, 1);
    if (coldStartWaitMs > 0) return { kind: "cluster-busy", server: me, leftMs: coldStartWaitMs };
    const leftMs = Math.ceil(this.state.latestMs + detectionMs - nowMs);
    if (leftMs <= 0 || !others.some(({ active, phase }) => active || phase === "claiming")) return undefined;
    return this.#whyLate(leftMs);
  }

  /**
   * Returns how much longer a group may be held back because of a cold start, in milliseconds; 0 unless confirmations
   * have lagged within the last `detectionTimes` detection times.
   */
  #coldStartLeftMs({ name }: GroupRun, detectionTimes: number): number {
    const { nowMs, startedMs, spec: { timing } } = this.local;
    if (this.ackLatency.laggedAgoMs >= detectionTimes * timing.detectionMs) return 0;
    if (this.groups.length <= INITIAL_START_LIMIT || this.state.seenRunning.has(name)) return 0;
    return Math.ceil(startedMs + this.groups.length * COLD_START_WAIT_SHARE * timing.detectionMs - nowMs);
  }

  /** Returns how this server is late, which may hold a group back for `leftMs` more; undefined if it is not late. */
  #whyLate(leftMs: number): Why | undefined {
    const { nowMs, me } = this.local;
    if (this.isLate) {
      return { kind: "late", server: me, byMs: Math.round(this.state.lateByMs), leftMs };
    }
    const nearlyExpired = this.groups.find((run) =>
      run.active && run.lease && isWon(run.lease) &&
      this.leases.untilMs(run.lease) - nowMs < run.timing.leaseMs * LOW_LEASE_SHARE
    );
    return nearlyExpired && { kind: "lease-late", server: me, group: nearlyExpired.name, leftMs };
  }
}
