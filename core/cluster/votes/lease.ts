/**
 * The lease: how long this server may serve a group, counted in votes.
 *
 * - A vote confirms the *send* time of the heartbeat that it answers, never the arrival of the answer. So a late answer
 *   gives no more right than a prompt one.
 * - The lease ends `leaseMs` after the send time that a majority of votes has confirmed.
 * - Nothing that comes after its end extends it. A server that has lost its lease starts again with a claim.
 *
 * A yes that is not yet on the voter's disk confirms nothing. But the voter says it, hears this server, and gives the
 * group to nobody else. So the tie-breaker may speak for this voter if its disk takes too long (`tie_breaker.ts`).
 *
 * Leases are from Gray and Cheriton, "Leases: An Efficient Fault-Tolerant Mechanism for Distributed File Cache
 * Consistency" (1989). That heartbeats renew them, counted from their sending, is from Ongaro's thesis on Raft,
 * "Consensus: Bridging Theory and Practice" (2014), section 6.4.
 *
 * @module
 */
import { confirm, extendedUntilMs, isWon, type Lease, put } from "./lease_record.ts";
import type { TieBreaker } from "./tie_breaker.ts";
import { slowMs } from "./disk.ts";
import { TIE_BREAKER_VOTE } from "./vote_names.ts";
import type { Fencing } from "../stopping/fencing.ts";
import type { Local } from "../local.ts";
import { type AdmittedHeartbeat, decided } from "../protocol/message.ts";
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

/** Returns the `needed`-latest time among `votes` (vote -> time that it confirms). */
export function majorityOf(votes: ReadonlyMap<string, number>, needed: number): Majority {
  const sorted = [...votes].sort((a, b) => b[1] - a[1]);
  const last = sorted[needed - 1];
  if (!last || last[1] === -Infinity) return { confirmedMs: -Infinity, votes: sorted.map(([vote]) => vote) };
  return { confirmedMs: last[1], votes: sorted.filter(([, ms]) => ms >= last[1]).map(([vote]) => vote) };
}

/** Inserts a time into `times`, which begins with the latest. */
function putInOrder(times: number[], ms: number): void {
  let at = times.length;
  for (; at > 0 && times[at - 1]! < ms; at--) times[at] = times[at - 1]!;
  times[at] = ms;
}

const NOBODY: readonly string[] = [];

/** The leases of one server. */
export class Leases {
  constructor(
    private readonly local: Local,
    private readonly peers: Peers,
    private readonly waits: GroupWaits,
    private readonly resumeCheck: Pick<ResumeCheck, "suspendedSince">,
    private readonly voter: Voter,
    private readonly voteTransfer: VoteTransfer,
    private readonly tieBreaker: TieBreaker,
    private readonly fencing: Fencing,
  ) {}

  /** Counts what a heartbeat confirms. */
  receive(lease: Lease, heartbeat: AdmittedHeartbeat): void {
    if (lease.next) this.receive(lease.next, heartbeat);
    const { me, incarnation } = this.local;
    const ack = heartbeat.acks[me];
    const news = heartbeat.groups[lease.group];
    if (!ack?.taken || !news || ack.incarnation !== incarnation) return;
    if (!this.waits.isEchoed(heartbeat.from, lease.group, lease.timing)) return;
    if (!isPromisedTo(decided(news), me, lease.epoch)) return;
    put(lease.promisingMs, heartbeat.from, ack.sentMs + this.peers.extraLeaseMs(heartbeat.from));
    if (!isPromisedTo(news.voteRecord, me, lease.epoch)) return;
    put(lease.agreeingMs, heartbeat.from, ack.sentMs);
    for (const vote of heartbeat.votes) confirm(lease, vote, ack.sentMs);
  }

  /**
   * Remembers the votes that confirm without a message, because a vote that is given back has confirmed until that
   * moment. Returns when the right to serve ends, as `untilMs` does.
   */
  count(lease: Lease): number {
    for (const vote of this.#present(lease)) lease.confirmedMs.set(vote, this.local.nowMs);
    return this.#untilMs(lease, NOBODY);
  }

  /** Returns the time that a majority confirms now. It can leave out the vote `without`. */
  majority(lease: Lease, without?: string): Majority {
    return majorityOf(this.#votes(lease, without), this.local.majority);
  }

  /** Returns the votes whose confirmations have not run out. */
  confirming(lease: Lease): string[] {
    const lasts = (ms: number) => ms + lease.timing.leaseMs - this.resumeCheck.suspendedSince(ms) > this.local.nowMs;
    return [...this.#votes(lease)].filter(([, ms]) => lasts(ms)).map(([vote]) => vote);
  }

  /** Lets a lease keep what the present votes have confirmed, before only those of `voters` count. */
  carryOver(lease: Lease, voters: readonly string[]): void {
    if (isWon(lease)) lease.heldMs = Math.max(lease.heldMs ?? -Infinity, this.majority(lease).confirmedMs);
    for (const vote of lease.confirmedMs.keys()) if (!voters.includes(vote)) lease.confirmedMs.delete(vote);
  }

  #votes(lease: Lease, without?: string): Map<string, number> {
    const votes = new Map(lease.confirmedMs);
    for (const vote of this.#present(lease)) votes.set(vote, this.local.nowMs);
    if (without !== undefined) votes.delete(without);
    const tieBreakerMs = this.#tieBreakerMs(lease);
    if (tieBreakerMs !== undefined) votes.set(TIE_BREAKER_VOTE, tieBreakerMs);
    return votes;
  }

  /** Returns when the right to serve ends, on this server's clock; -Infinity if there is none. */
  untilMs(lease: Lease | null): number {
    return lease === null ? -Infinity : this.#untilMs(lease, this.#present(lease));
  }

  /** Returns the same for a lease that has ended, by what was sent since; -Infinity if no majority has confirmed that. */
  renewedUntilMs(lease: Lease | null): number {
    return lease !== null && this.majority(lease).confirmedMs > (lease.endedMs ?? Infinity)
      ? this.untilMs(lease)
      : -Infinity;
  }

  /** The votes in `present` confirm at this moment, whatever the lease remembers of them. */
  #untilMs(lease: Lease, present: readonly string[]): number {
    // This is `majority` without the names, because each step asks it several times.
    const times: number[] = [];
    for (const [vote, ms] of lease.confirmedMs) putInOrder(times, present.includes(vote) ? this.local.nowMs : ms);
    for (const vote of present) if (!lease.confirmedMs.has(vote)) putInOrder(times, this.local.nowMs);
    const tieBreakerMs = this.#tieBreakerMs(lease);
    if (tieBreakerMs !== undefined) putInOrder(times, tieBreakerMs);
    const confirmedMs = Math.max(times[this.local.majority - 1] ?? -Infinity, lease.heldMs ?? -Infinity);
    const untilMs = confirmedMs + lease.timing.leaseMs - this.resumeCheck.suspendedSince(confirmedMs);
    const { extension, timing } = lease;
    if (!extension) return untilMs;
    return Math.max(untilMs, extendedUntilMs(extension, timing) - this.resumeCheck.suspendedSince(extension.sinceMs));
  }

  /**
   * Returns the votes that confirm at this moment without a message: those held here, and those of servers that are
   * off.
   */
  #present(lease: Lease): string[] {
    const holds = isPromisedTo(this.voter.voteRecord(lease.group), this.local.me, lease.epoch);
    const votes = holds ? this.voteTransfer.votes : [];
    for (const server of this.fencing.standsInFor(lease)) if (!votes.includes(server)) votes.push(server);
    return votes;
  }

  /** Returns the time that the tie-breaker confirms, or undefined if it has no vote. */
  #tieBreakerMs(lease: Lease): number | undefined {
    if (!this.local.spec.tieBreaker || !this.#tieBreakerCounts(lease)) return undefined;
    return Math.min(
      this.tieBreaker.confirmedMs,
      this.tieBreaker.speaksUntilMs(lease.promisingMs, lease.timing.leaseMs),
    );
  }

  #tieBreakerCounts(lease: Lease): boolean {
    if (lease.endedMs !== null) return false;
    const { group, timing } = lease;
    if (!this.local.others.every((server) => this.waits.isEchoed(server, group, timing))) return false;
    if (isWon(lease)) return this.tieBreaker.isReachedWithin(timing.leaseMs);
    return this.tieBreaker.refusal(this.#settled(lease), this.waits.waitMs(group)) === undefined;
  }

  /**
   * Returns the servers that the tie-breaker need not wait for. A yes that is in flight gets a moment to arrive as a
   * vote.
   */
  #settled({ askedMs, promisingMs, agreeingMs }: Lease): ReadonlyMap<string, number> {
    return this.local.nowMs - askedMs >= slowMs(this.local.spec.timing) ? promisingMs : agreeingMs;
  }

  /**
   * Returns the latest time that `vote` has confirmed, on this server's clock. For a server this is its own word, not
   * that of a server that holds its vote.
   */
  confirmedMs(lease: Lease, vote: string): number {
    const isServer = this.local.spec.servers.includes(vote);
    return (isServer ? lease.agreeingMs : lease.confirmedMs).get(vote) ?? -Infinity;
  }
}
