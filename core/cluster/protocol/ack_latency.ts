/**
 * Detects that this server's heartbeats are acknowledged late, because a link or a CPU is slow but not dead. A server
 * whose acknowledgements take longer than a healthy server's ever do (`worstConfirmationMs`) loses its leases
 * repeatedly. In between it wins them again, because it is reachable. So it reports itself as late for the detection
 * time, and placement prefers other servers.
 *
 * Some lateness shows only once it has cost a lease. The server then reports it until a majority has acknowledged
 * promptly for a whole detection time. Otherwise two slow servers that each keep a lease for longer than that would
 * pass a group back and forth while healthy servers stand by. Whether lateness cost the lease is judged by the lease's
 * confirmations, not by the acknowledgements of heartbeats, because a voter whose vote is not yet on disk acknowledges
 * promptly but confirms nothing.
 *
 * A server also counts as late if it has twice in a row lost a lease soon after winning it, whatever the reason. This
 * covers two cases in which the peers look unreachable rather than late: an overloaded CPU that processes no heartbeat
 * in time, and links with heavy jitter.
 *
 * Apart from that rule, only the acknowledgements of continuously reachable servers count. Unreachable servers are a
 * matter of quorum (`vote_counter.ts`). Servers that have just reconnected always appear late, until the next heartbeats have
 * made a round trip.
 *
 * @module
 */
import type { Lease } from "../votes/lease_record.ts";
import type { ExternalVote } from "../votes/external_vote.ts";
import type { VoteTransfer } from "../votes/vote_transfer.ts";
import type { LocalContext } from "../local_context.ts";
import type { Peers } from "./peers.ts";
import type { Leases } from "../votes/lease.ts";
import type { Condition } from "../reasons/why.ts";
import { LOST_HEARTBEATS, ROUND_TRIP_MS, type Timing, worstConfirmationMs } from "../timing.ts";

/**
 * Returns the longest time without a confirmation that a server sees if nothing is late and one heartbeat is lost, in
 * milliseconds.
 */
function maxPromptAgeMs({ intervalMs }: Pick<Timing, "intervalMs">): number {
  return 2 * intervalMs + ROUND_TRIP_MS;
}

/**
 * A healthy acknowledgement is at most one interval old when it arrives, and is superseded after another interval. A
 * server lags if it exceeds either bound by this many intervals.
 */
const LAG_INTERVALS = 0.5;

/** A lease that lasted fewer detection times than this counts as lost soon after it was won. */
const SHORT_LEASE_DETECTION_TIMES = 2;

/** The measured lateness of the acknowledgements to this server. */
export interface AckLatencyState {
  /** When the current unbroken lateness began; Infinity if this server is not late. */
  sinceMs: number;
  /** When it was last late, and by how many milliseconds. */
  latestMs: number;
  lateByMs: number;
  /** True if the lateness has cost a lease. */
  lost: boolean;
  /** True if this server has lost a lease soon after winning it, twice in a row. */
  again: boolean;
  /** When it last lost a lease soon after winning it. */
  shortMs: number;
  /** Since when acknowledgements have been prompt without a break, after a lost lease. */
  promptMs: number;
  /** When a majority was last reachable, but lagged with its acknowledgements. */
  laggedMs: number;
}

/** Returns the state of a server that was never late. */
export function newAckLatency(): AckLatencyState {
  return {
    sinceMs: Infinity,
    latestMs: -Infinity,
    lateByMs: 0,
    lost: false,
    again: false,
    shortMs: -Infinity,
    promptMs: Infinity,
    laggedMs: -Infinity,
  };
}

/** Detects late acknowledgements to this server. */
export class AckLatency {
  constructor(
    private readonly state: AckLatencyState,
    private readonly local: LocalContext,
    private readonly peers: Peers,
    private readonly voteTransfer: VoteTransfer,
    private readonly externalVote: ExternalVote,
    private readonly leases: Leases,
  ) {}

  /** Updates the measurements. Runs in every step. */
  measure(): void {
    const { nowMs, spec: { timing } } = this.local;
    const byMs = this.#currentLatenessMs();
    this.state.sinceMs = byMs === undefined ? Infinity : Math.min(this.state.sinceMs, nowMs);
    if (byMs !== undefined && nowMs - this.state.sinceMs >= LOST_HEARTBEATS * timing.intervalMs) {
      this.#recordLateness(byMs);
    }
    if (this.#majorityLags()) this.state.laggedMs = nowMs;
    if (!this.state.lost) return;
    const promptVotes = this.#countVotes((server) => this.#ackAgeMs(server) <= maxPromptAgeMs(timing));
    this.state.promptMs = promptVotes < this.local.majority ? Infinity : Math.min(this.state.promptMs, nowMs);
    this.state.lost = nowMs - this.state.promptMs < timing.detectionMs;
  }

  /**
   * Records the expiry of a lease that a majority had confirmed up to `confirmedMs`. This server then counts as late in
   * two cases. Either it has repeatedly lost leases soon after winning them. Or a majority is still reachable, and one
   * of its servers keeps acknowledging heartbeats but has not confirmed `lease` since. A server that acknowledges
   * nothing at all does not receive this server's heartbeats, which is detected separately.
   */
  recordLostLease(lease: Lease, confirmedMs: number): void {
    if (confirmedMs === -Infinity) return;
    const again = this.#lostAgain(lease, confirmedMs);
    if (!again && !this.#wasConfirmedLate(lease, confirmedMs)) return;
    this.#recordLateness(this.local.nowMs - confirmedMs);
    this.state.again = again;
    this.state.lost = true;
    this.state.promptMs = Infinity;
  }

  /**
   * Returns whether this loss and the previous one both came soon after the lease was won. That pattern would continue,
   * whatever its cause. Both may be losses of one lease, which was confirmed again during the stop or the pause.
   */
  #lostAgain({ wonMs }: Lease, confirmedMs: number): boolean {
    const { nowMs, spec: { timing: { detectionMs } } } = this.local;
    if (wonMs === null || nowMs - wonMs >= SHORT_LEASE_DETECTION_TIMES * detectionMs) return false;
    // Without a confirmation since the previous loss, this is the same loss, seen by another group.
    if (confirmedMs <= this.state.shortMs) return this.state.lost && this.state.again;
    const again = wonMs - this.state.shortMs < SHORT_LEASE_DETECTION_TIMES * detectionMs;
    this.state.shortMs = nowMs;
    return again;
  }

  #wasConfirmedLate(lease: Lease, confirmedMs: number): boolean {
    if (this.#countVotes((server) => this.#isSteadilyReachable(server)) < this.local.majority) return false;
    const limitMs = worstConfirmationMs(this.local.spec.timing);
    return this.local.others.some((server) =>
      this.#isSteadilyReachable(server) && this.leases.confirmedMs(lease, server) <= confirmedMs &&
      this.peers.keepsAcknowledging(server, limitMs)
    );
  }

  #recordLateness(byMs: number): void {
    this.state.latestMs = this.local.nowMs;
    this.state.lateByMs = byMs;
  }

  /** Returns how late a reachable majority currently acknowledges; undefined if it is not late. */
  #currentLatenessMs(): number | undefined {
    const { majority, others, spec: { timing } } = this.local;
    const limitMs = worstConfirmationMs(timing);
    // A server with a slow disk does not count as prompt, because it would still answer a claim late.
    if (
      this.#countVotes((server) => this.#ackAgeMs(server) <= limitMs && !this.peers.hasSlowDisk(server)) >= majority
    ) {
      return undefined;
    }
    if (this.#countVotes((server) => this.#isSteadilyReachable(server)) < majority) return undefined;
    let byMs = Infinity;
    for (const server of others) {
      const ageMs = this.#ackAgeMs(server);
      if (ageMs > limitMs && !this.peers.left(server)) byMs = Math.min(byMs, ageMs);
    }
    return byMs === Infinity ? undefined : byMs;
  }

  /** Returns whether a majority is reachable, but lags with its acknowledgements (`LAG_INTERVALS`). */
  #majorityLags(): boolean {
    const { majority, spec: { timing: { intervalMs } } } = this.local;
    const keepsUp = (server: string) =>
      this.#ackAgeMs(server) <= (2 + LAG_INTERVALS) * intervalMs &&
      this.#ackAgeMs(server) - this.peers.sinceLastHeartbeatMs(server) <= (1 + LAG_INTERVALS) * intervalMs;
    return this.#countVotes(keepsUp) < majority &&
      this.#countVotes((server) => this.peers.isMutuallyReachable(server)) >= majority;
  }

  /** Counts the votes of this server, of the witness or tie-breaker, and of the servers that match. */
  #countVotes(matches: (server: string) => boolean): number {
    let votes = this.voteTransfer.votes.length + (this.externalVote.reachableVote() === undefined ? 0 : 1);
    for (const server of this.local.others) {
      if (!this.peers.left(server) && matches(server)) votes += this.peers.heartbeat(server)?.votes.length ?? 0;
    }
    return votes;
  }

  /** Returns how long ago this server sent the latest heartbeat that `server` has confirmed. */
  #ackAgeMs(server: string): number {
    return this.local.nowMs - this.peers.confirmedMs(server);
  }

  /** Returns whether the server has been continuously reachable. */
  #isSteadilyReachable(server: string): boolean {
    const { nowMs, spec: { timing } } = this.local;
    return !this.peers.left(server) && nowMs - this.peers.reachableSinceMs(server) >= worstConfirmationMs(timing) &&
      this.peers.sinceLastHeartbeatMs(server) <= timing.intervalMs * (1 + LOST_HEARTBEATS);
  }

  /** The time since acknowledgements last lagged. A lag shows long before the server counts as `slow`. */
  get laggedAgoMs(): number {
    return this.local.nowMs - this.state.laggedMs;
  }

  /** Why placement should prefer another server; undefined if this one is not late. */
  get slow(): Condition | undefined {
    const { lost, again, latestMs } = this.state;
    if (!lost && this.local.nowMs - latestMs >= this.local.spec.timing.detectionMs) return undefined;
    if (lost && again) return { kind: "loses-leases" };
    return { kind: "answered-late", byMs: Math.round(this.state.lateByMs) };
  }
}
