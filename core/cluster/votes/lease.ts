/**
 * Computes how long this server may run a group, from the votes that have confirmed its heartbeats.
 *
 * - A vote confirms the *send* time of the heartbeat that it acknowledges, never the arrival time of the
 *   acknowledgement. So a late acknowledgement gives no longer a lease than a prompt one.
 * - The lease expires `leaseMs` after the send time that a majority of votes has confirmed.
 * - Nothing that arrives after the expiry extends the lease. A server that has lost its lease must claim again.
 *
 * A granted vote that the voter has not persisted yet confirms nothing. But the voter announces it, receives this
 * server's heartbeats, and grants the group to no other server. So the tie-breaker may stand in for this voter if its
 * disk takes too long (`tie_breaker.ts`).
 *
 * Leases are from Gray and Cheriton, "Leases: An Efficient Fault-Tolerant Mechanism for Distributed File Cache
 * Consistency" (1989). Their renewal by heartbeats, counted from the send time, is from Ongaro's thesis on Raft,
 * "Consensus: Bridging Theory and Practice" (2014), section 6.4.
 *
 * @module
 */
import { confirm, extendedUntilMs, isWon, type Lease, recordLatest } from "./lease_record.ts";
import type { TieBreaker } from "./tie_breaker.ts";
import { slowWriteMs } from "./state_disk.ts";
import { TIE_BREAKER_VOTE } from "./vote_names.ts";
import type { Fencing } from "../stopping/fencing.ts";
import type { LocalContext } from "../local_context.ts";
import { type AdmittedHeartbeat, effectiveVoteRecord } from "../protocol/message.ts";
import type { GroupWaits } from "../protocol/group_waits.ts";
import type { ResumeCheck } from "../protocol/resume_check.ts";
import type { Peers } from "../protocol/peers.ts";
import { isPromisedTo } from "./vote_record.ts";
import type { VoteTransfer } from "./vote_transfer.ts";
import type { Voter } from "./voter.ts";

/** The time that a majority has confirmed, and the votes that did. */
export interface Majority {
  /** On this server's clock; -Infinity if there is no majority. */
  confirmedMs: number;
  /** The votes that have confirmed this time or a later one. */
  votes: string[];
}

/** Returns the latest time that at least `needed` of `votes` (vote -> confirmed time) have confirmed. */
export function majorityOf(votes: ReadonlyMap<string, number>, needed: number): Majority {
  const sorted = [...votes].sort((a, b) => b[1] - a[1]);
  const last = sorted[needed - 1];
  if (!last || last[1] === -Infinity) return { confirmedMs: -Infinity, votes: sorted.map(([vote]) => vote) };
  return { confirmedMs: last[1], votes: sorted.filter(([, ms]) => ms >= last[1]).map(([vote]) => vote) };
}

/** Inserts a time into `times`, which is sorted with the latest first. */
function insertSorted(times: number[], ms: number): void {
  let at = times.length;
  for (; at > 0 && times[at - 1]! < ms; at--) times[at] = times[at - 1]!;
  times[at] = ms;
}

const NO_VOTES: readonly string[] = [];

/** The leases of one server. */
export class Leases {
  constructor(
    private readonly local: LocalContext,
    private readonly peers: Peers,
    private readonly groupWaits: GroupWaits,
    private readonly resumeCheck: Pick<ResumeCheck, "sleptSinceMs">,
    private readonly voter: Voter,
    private readonly voteTransfer: VoteTransfer,
    private readonly tieBreaker: TieBreaker,
    private readonly fencing: Fencing,
  ) {}

  /** Records the confirmations in a heartbeat. */
  receive(lease: Lease, heartbeat: AdmittedHeartbeat): void {
    if (lease.next) this.receive(lease.next, heartbeat);
    const { me, incarnation } = this.local;
    const ack = heartbeat.acks[me];
    const report = heartbeat.groups[lease.group];
    if (!ack?.taken || !report || ack.incarnation !== incarnation) return;
    if (!this.groupWaits.isEchoed(heartbeat.from, lease.group, lease.timing)) return;
    if (!isPromisedTo(effectiveVoteRecord(report), me, lease.epoch)) return;
    recordLatest(lease.promisingMs, heartbeat.from, ack.sentMs + this.peers.extraLeaseMs(heartbeat.from));
    if (!isPromisedTo(report.voteRecord, me, lease.epoch)) return;
    recordLatest(lease.agreeingMs, heartbeat.from, ack.sentMs);
    for (const vote of heartbeat.votes) confirm(lease, vote, ack.sentMs);
  }

  /**
   * Records the votes that confirm without a message (`#implicitVotes`) as having confirmed the current time. A vote
   * that is later returned to its owner then still counts up to the moment of its return. Returns when the lease
   * expires, as `untilMs` does.
   */
  recordImplicitVotes(lease: Lease): number {
    for (const vote of this.#implicitVotes(lease)) lease.confirmedMs.set(vote, this.local.nowMs);
    return this.#untilMs(lease, NO_VOTES);
  }

  /** Returns the time that a majority has confirmed, optionally ignoring the vote `without`. */
  majority(lease: Lease, without?: string): Majority {
    return majorityOf(this.#votes(lease, without), this.local.majority);
  }

  /** Returns the votes whose confirmations have not expired. */
  confirming(lease: Lease): string[] {
    const isUnexpired = (ms: number) =>
      ms + lease.timing.leaseMs - this.resumeCheck.sleptSinceMs(ms) > this.local.nowMs;
    return [...this.#votes(lease)].filter(([, ms]) => isUnexpired(ms)).map(([vote]) => vote);
  }

  /** Preserves the time that the current votes have confirmed, before the voter set changes to `voters`. */
  carryOver(lease: Lease, voters: readonly string[]): void {
    if (isWon(lease)) lease.heldMs = Math.max(lease.heldMs ?? -Infinity, this.majority(lease).confirmedMs);
    for (const vote of lease.confirmedMs.keys()) if (!voters.includes(vote)) lease.confirmedMs.delete(vote);
  }

  #votes(lease: Lease, without?: string): Map<string, number> {
    const votes = new Map(lease.confirmedMs);
    for (const vote of this.#implicitVotes(lease)) votes.set(vote, this.local.nowMs);
    if (without !== undefined) votes.delete(without);
    const tieBreakerMs = this.#tieBreakerMs(lease);
    if (tieBreakerMs !== undefined) votes.set(TIE_BREAKER_VOTE, tieBreakerMs);
    return votes;
  }

  /** Returns when the lease expires, on this server's clock; -Infinity if there is none. */
  untilMs(lease: Lease | null): number {
    return lease === null ? -Infinity : this.#untilMs(lease, this.#implicitVotes(lease));
  }

  /**
   * Like `untilMs` for a lease that has ended, counting only heartbeats sent since; -Infinity if no majority has
   * confirmed one.
   */
  renewedUntilMs(lease: Lease | null): number {
    return lease !== null && this.majority(lease).confirmedMs > (lease.endedMs ?? Infinity)
      ? this.untilMs(lease)
      : -Infinity;
  }

  /**
   * Computes the expiry. The votes in `implicitVotes` confirm the current time, whatever the lease has recorded for
   * them.
   */
  #untilMs(lease: Lease, implicitVotes: readonly string[]): number {
    // This is `majority` without the names of the votes, because each step calls it several times.
    const times: number[] = [];
    for (const [vote, ms] of lease.confirmedMs) {
      insertSorted(times, implicitVotes.includes(vote) ? this.local.nowMs : ms);
    }
    for (const vote of implicitVotes) if (!lease.confirmedMs.has(vote)) insertSorted(times, this.local.nowMs);
    const tieBreakerMs = this.#tieBreakerMs(lease);
    if (tieBreakerMs !== undefined) insertSorted(times, tieBreakerMs);
    const confirmedMs = Math.max(times[this.local.majority - 1] ?? -Infinity, lease.heldMs ?? -Infinity);
    const untilMs = confirmedMs + lease.timing.leaseMs - this.resumeCheck.sleptSinceMs(confirmedMs);
    const { extension, timing } = lease;
    if (!extension) return untilMs;
    return Math.max(untilMs, extendedUntilMs(extension, timing) - this.resumeCheck.sleptSinceMs(extension.sinceMs));
  }

  /**
   * Returns the votes that confirm at this moment without a message: those that this server holds, and those of servers
   * that fencing has powered off.
   */
  #implicitVotes(lease: Lease): string[] {
    const holds = isPromisedTo(this.voter.voteRecord(lease.group), this.local.me, lease.epoch);
    const votes = holds ? this.voteTransfer.votes : [];
    for (const server of this.fencing.votersNotNeededFor(lease)) if (!votes.includes(server)) votes.push(server);
    return votes;
  }

  /** Returns the time that the tie-breaker confirms, or undefined if it has no vote. */
  #tieBreakerMs(lease: Lease): number | undefined {
    if (!this.local.spec.tieBreaker || !this.#tieBreakerCounts(lease)) return undefined;
    return Math.min(
      this.tieBreaker.confirmedMs,
      this.tieBreaker.confirmationLimitMs(lease.promisingMs, lease.timing.leaseMs),
    );
  }

  #tieBreakerCounts(lease: Lease): boolean {
    if (lease.endedMs !== null) return false;
    const { group, timing } = lease;
    if (!this.local.others.every((server) => this.groupWaits.isEchoed(server, group, timing))) return false;
    if (isWon(lease)) return this.tieBreaker.isReachedWithin(timing.leaseMs);
    return this.tieBreaker.refusal(this.#agreeingServers(lease), this.groupWaits.waitMs(group)) === undefined;
  }

  /**
   * Returns the servers that have granted their votes, so that the tie-breaker need not wait for their silence. A vote
   * that is still being persisted is included only once the write has taken longer than on a healthy disk.
   */
  #agreeingServers({ askedMs, promisingMs, agreeingMs }: Lease): ReadonlyMap<string, number> {
    return this.local.nowMs - askedMs >= slowWriteMs(this.local.spec.timing) ? promisingMs : agreeingMs;
  }

  /**
   * Returns the latest time that `vote` has confirmed, on this server's clock. For a server, only its own confirmations
   * count here, not those of a server that holds its vote.
   */
  confirmedMs(lease: Lease, vote: string): number {
    const isServer = this.local.spec.servers.includes(vote);
    return (isServer ? lease.agreeingMs : lease.confirmedMs).get(vote) ?? -Infinity;
  }
}
