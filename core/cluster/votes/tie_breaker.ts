/**
 * The tie-breaker: an endpoint that the servers probe, and whose response is a **weak** vote. A response only shows
 * that a server is not isolated, and both sides of a partition may get one at once. The tie-breaker guarantees a single
 * active server as long as at most one side of a partition reaches it at any moment.
 *
 * Therefore:
 *
 * - It stands in only for servers that are silent, or that have granted their vote and are still persisting it. It
 *   never overrides a reachable server.
 * - It supports a claim only after it has been reached without a gap for the whole detection time. A server that was
 *   isolated may reach the tie-breaker again a moment before it reaches its peers. Within the detection time, either
 *   their heartbeats arrive or the previous active server has stopped.
 * - A server that has restarted and receives nothing from this one can't be verified (`peers.ts`), but it is alive. The
 *   tie-breaker does not stand in for it, and does not confirm an active server from which that server is about to take
 *   over.
 * - It does not stand in for a server whose packets arrive but can't be used (`unusable_packets.ts`).
 *
 * ## A vote that is being persisted
 *
 * X claims, and Y's heartbeat shows that Y has granted its vote but not yet persisted it (`state_disk.ts`). Y's vote does not
 * count, because a power loss would erase it. Short of a power loss, Y receives X's heartbeats and refuses every other
 * claim with an earlier epoch. So Y is no more of a threat to X than a server that has persisted its vote. The
 * tie-breaker therefore stands in for Y once Y has taken longer than a healthy disk may.
 *
 * After a power loss, Y is a restarted server. It counts X's silence from its own start, and takes over with the
 * tie-breaker only after X has been silent to it for the detection time. The rules for restarted servers apply to it
 * just as if X had taken over from a silent Y.
 *
 * Two majorities still share a persisted vote. With n servers and the tie-breaker, a majority that includes the
 * tie-breaker has the persisted votes of at least half of the servers, and one without it has more than half.
 *
 * ## After a lease has expired
 *
 * A machine that could not stop its group in time may stay on while a majority confirms that no other server has the
 * group (`last_resort.ts`). The tie-breaker does not count towards that majority. It keeps no state, so its earlier
 * response does not keep the other side from claiming. And a partition that heals for a moment, too short for a
 * heartbeat, lets both sides reach it.
 *
 * ## How far a response confirms an active server
 *
 * If every other server was silent when the active server sent its probe, the response confirms the latest heartbeat
 * that the active server had *sent* by then. A silent server is off, or cut off in both directions. So it did not reach
 * the tie-breaker at the time of the probe, and must reach it for the detection time before it claims. The inequality
 * in `timing.ts` holds unchanged.
 *
 * If another server was still reachable, the response confirms no more than that server has confirmed. That server may
 * no longer receive the active server's heartbeats, and may reach the tie-breaker too. It counts the silence from the
 * latest heartbeat that it received, which is the one that it confirmed. The active server may count up to that
 * heartbeat and no further, whatever it has sent since, and whichever server falls silent afterwards.
 *
 * A standby whose acknowledgements take longer than a lease would thus make every lease of the active server expire,
 * although it never takes over. Such a server promises to wait longer for a silent one, and the active server may count
 * that much further (`protocol/promised_detection_time.ts`). This applies only to the tie-breaker: a server's vote confirms
 * what it has received, and no more.
 *
 * For a claim, the detection time counts from the first response, not from the sending of that probe. While the probe
 * was in transit, the tie-breaker may have responded to the other side once more. So the response marks the latest
 * moment at which the tie-breaker can have changed sides.
 *
 * @module
 */
import type { LocalContext } from "../local_context.ts";
import type { Peers } from "../protocol/peers.ts";
import type { UnusablePackets } from "../protocol/unusable_packets.ts";
import { info, warning } from "../reasons.ts";
import type { Why } from "../reasons/why.ts";
import type { VoterSet } from "./voter_set.ts";
import { LOST_HEARTBEATS } from "../timing.ts";

/** The results of the probes of the tie-breaker. */
export interface TieBreakerState {
  /** When this server sent the latest successful probe. */
  reachedMs: number;
  /**
   * The send time of the last heartbeat before that probe. The tie-breaker confirms this server's leases up to then.
   */
  confirmedMs: number;
  /** The send times of this server's heartbeats within the last lease time. */
  sentMs: number[];
  /** When the first response in the current unbroken series of successful probes arrived. */
  sinceMs: number;
  /** Like `sinceMs`, except that only a gap of one lease time breaks the series. */
  steadyMs: number;
  /** True if the latest probe succeeded; null before the first. */
  reached: boolean | null;
  message: string;
}

/** Returns the state before the first probe. */
export function newTieBreaker(): TieBreakerState {
  return {
    reachedMs: -Infinity,
    confirmedMs: -Infinity,
    sentMs: [],
    sinceMs: Infinity,
    steadyMs: Infinity,
    reached: null,
    message: "not checked yet",
  };
}

/** The tie-breaker as this server has seen it. */
export class TieBreaker {
  constructor(
    private readonly state: TieBreakerState,
    private readonly local: LocalContext,
    private readonly peers: Peers,
    private readonly voterSet: VoterSet,
    private readonly unusablePackets: UnusablePackets,
  ) {}

  /** When this server sent the latest successful probe. */
  get reachedMs(): number {
    return this.state.reachedMs;
  }

  /** The time up to which the tie-breaker confirms this server's leases. */
  get confirmedMs(): number {
    return this.state.confirmedMs;
  }

  /** Returns what the status shows. */
  view(): { reached: boolean | null; message: string } {
    return { reached: this.state.reached, message: this.state.message };
  }

  /** Notes that a heartbeat goes out now. */
  recordHeartbeatSent(): void {
    const { nowMs, spec: { timing } } = this.local;
    if (!this.local.spec.tieBreaker) return;
    while (this.state.sentMs.length > 0 && this.state.sentMs[0]! < nowMs - timing.leaseMs) this.state.sentMs.shift();
    this.state.sentMs.push(nowMs);
  }

  /**
   * Handles a change to a different tie-breaker. Only its own responses support a claim, but running groups stay
   * confirmed.
   */
  resetForNewTarget(): void {
    this.state.sinceMs = Infinity;
  }

  recordProbe(startedMs: number, reached: boolean, message: string): void {
    if (!reached) this.state.sinceMs = Infinity;
    else {
      if (startedMs - this.state.reachedMs > this.local.spec.timing.leaseMs) this.state.steadyMs = this.local.nowMs;
      // A long time without a probe, such as a stall of this server, is a gap too.
      if (this.state.sinceMs === Infinity || startedMs - this.state.reachedMs > this.local.spec.timing.leaseMs) {
        this.state.sinceMs = this.local.nowMs;
      }
      this.state.reachedMs = Math.max(this.state.reachedMs, startedMs);
      this.state.confirmedMs = Math.max(
        this.state.confirmedMs,
        this.state.sentMs.findLast((ms) => ms <= startedMs) ?? -Infinity,
      );
    }
    this.state.message = message;
    if (this.state.reached === reached) return;
    const again = this.state.reached !== null;
    this.state.reached = reached;
    if (reached) this.local.log(info({ kind: "tie-breaker-reached", again, message }));
    else this.local.log(warning({ kind: "tie-breaker-lost", failure: { message } }));
  }

  /** True if the tie-breaker confirms the groups that this server already runs. */
  get isReachable(): boolean {
    return this.isReachedWithin(this.local.spec.timing.leaseMs);
  }

  /** Returns whether the tie-breaker confirms a group whose lease lasts `leaseMs`. */
  isReachedWithin(leaseMs: number): boolean {
    return this.local.spec.tieBreaker && this.local.nowMs - this.state.reachedMs < leaseMs &&
      this.#serverWithShortWait() === undefined;
  }

  /**
   * Returns whether the tie-breaker has been reached since `ms`, a time on this server's clock, without a gap of one
   * lease time.
   */
  isReachedSince(ms: number): boolean {
    return this.isReachable && this.state.steadyMs <= ms;
  }

  /** Returns whether the tie-breaker has been reached without a gap for `waitMs`, as a claim requires. */
  isReachedFor(waitMs: number): boolean {
    return this.isReachable && this.local.nowMs - this.state.sinceMs >= waitMs;
  }

  /**
   * Returns why the tie-breaker does not support a claim of this server now, or undefined if it does. The servers in
   * `agreeing` have granted their own votes. `detectionMs` is the wait that applies to the group.
   */
  refusal(
    agreeing: { has(server: string): boolean },
    detectionMs = this.local.spec.timing.detectionMs,
  ): Why | undefined {
    if (!this.local.spec.tieBreaker) return { kind: "no-tie-breaker" };
    const shortWaitServer = this.#serverWithShortWait();
    if (shortWaitServer !== undefined) return { kind: "tie-breaker-other-times", server: shortWaitServer };
    if (!this.isReachable) return { kind: "tie-breaker-lost" };
    const notSilent = this.local.others.find((server) =>
      !agreeing.has(server) && !this.peers.left(server) && this.peers.silentMs(server) < detectionMs
    );
    if (notSilent !== undefined) {
      const silentMs = Math.floor(this.peers.silentMs(notSilent));
      return { kind: "tie-breaker-not-silent", server: notSilent, silentMs, ofMs: detectionMs };
    }
    const unverified = this.local.others.find((server) => this.peers.unverifiedHeartbeats(server, detectionMs));
    if (unverified !== undefined) {
      return { kind: "tie-breaker-restarted", server: unverified, whom: this.local.me };
    }
    const unusable = this.#refusalForUnusablePackets(agreeing, detectionMs);
    if (unusable !== undefined) return unusable;
    // This is 0 if there has been no response since the last failed probe, or since the tie-breaker was changed.
    const reachedMs = Math.max(0, this.local.nowMs - this.state.sinceMs);
    if (reachedMs >= detectionMs) return undefined;
    return { kind: "tie-breaker-new", forMs: Math.floor(reachedMs), ofMs: detectionMs };
  }

  /**
   * Returns a refusal if a server's packets arrive but can't be used. If a fence is configured, the fence waits for
   * such a server instead (`fencing.ts`).
   */
  #refusalForUnusablePackets(agreeing: { has(server: string): boolean }, waitMs: number): Why | undefined {
    if (this.local.spec.fence) return undefined;
    for (const server of this.local.others) {
      const unclear = agreeing.has(server) ? undefined : this.unusablePackets.latestFrom(server, waitMs);
      if (unclear !== undefined) return { kind: "tie-breaker-unclear", server, unclear };
    }
    return undefined;
  }

  /**
   * Returns the time up to which the tie-breaker may confirm. It does not stand in for a server that was still
   * reachable at the time of the probe, so it confirms no more than that server did. A server that has just come back
   * gets one lease time to confirm, counted from the first heartbeat that may have been lost.
   */
  confirmationLimitMs(confirmed: ReadonlyMap<string, number>, leaseMs: number): number {
    const lostMs = LOST_HEARTBEATS * this.local.spec.timing.intervalMs;
    let untilMs = Infinity;
    for (const server of this.local.others) {
      // A server that reports unusable packets from this one delays its takeover just as if it had confirmed them, so
      // its report counts as a confirmation.
      const confirmedMs = Math.max(confirmed.get(server) ?? -Infinity, this.peers.reportedSignMs(server));
      if (this.peers.left(server) || this.peers.overdue(server, this.state.reachedMs)) continue;
      untilMs = Math.min(untilMs, Math.max(confirmedMs, this.peers.reachableSinceMs(server) - lostMs));
    }
    return Math.min(untilMs, this.#unverifiedLimitMs(leaseMs));
  }

  /**
   * Returns the same limit for restarted servers that are still unverified, because they receive nothing from this
   * server. Such a server counts the silence from its start, and its first heartbeats may have been lost.
   */
  #unverifiedLimitMs(withinMs: number): number {
    const { leaseMs, intervalMs } = this.local.spec.timing;
    const lostMs = LOST_HEARTBEATS * intervalMs;
    let untilMs = Infinity;
    for (const server of this.local.others) {
      const heartbeats = this.peers.unverifiedHeartbeats(server, withinMs);
      if (!heartbeats || heartbeats.latestMs - heartbeats.sinceMs < leaseMs - 2 * lostMs) continue;
      untilMs = Math.min(untilMs, heartbeats.sinceMs - lostMs);
    }
    return untilMs;
  }

  /**
   * Finds a server whose detection time is so short that it would take over with the same tie-breaker before this
   * server has stopped.
   */
  #serverWithShortWait(): string | undefined {
    return this.local.others.find((server) => this.voterSet.waitsTooBriefly(server) && !this.peers.left(server));
  }

  /**
   * Returns when the tie-breaker will have been reached for `waitMs` if nothing changes; Infinity if that is unknown.
   */
  supportsAtMs(waitMs: number): number {
    return this.isReachable ? this.state.sinceMs + waitMs : Infinity;
  }
}
