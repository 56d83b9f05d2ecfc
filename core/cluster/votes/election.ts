/**
 * The election for this server's *claim*, its request for the votes to run a group under a new epoch. The server first
 * persists its vote for itself, then requests votes in its heartbeats, collects the responses, and wins or loses.
 * `groups/claims.ts` decides when to claim.
 *
 * @module
 */
import { assert } from "../assert.ts";
import type { GroupRun } from "../groups/group.ts";
import { mayBeActive } from "../groups/status.ts";
import type { LocalContext } from "../local_context.ts";
import { hasNext } from "../numbers.ts";
import { effectiveVoteRecord } from "../protocol/message.ts";
import type { Peers } from "../protocol/peers.ts";
import type { StateDisk } from "./state_disk.ts";
import type { Leases } from "./lease.ts";
import { grantedEpoch, isWon, type Lease, newLease } from "./lease_record.ts";
import { isPromisedTo, type VoteRecord } from "./vote_record.ts";
import type { Voter } from "./voter.ts";
import type { Witness } from "./witness.ts";

/** The elections for one server's claims. */
export class Election {
  constructor(
    private readonly local: LocalContext,
    private readonly stateDisk: StateDisk,
    private readonly peers: Peers,
    private readonly voter: Voter,
    private readonly witness: Witness,
    private readonly leases: Leases,
  ) {}

  /** Returns the latest known epoch. A claim needs a later one. */
  latestEpoch(group: string): number {
    let epoch = Math.max(this.voter.voteRecord(group).epoch, this.witness.epoch(group));
    for (const server of this.local.others) {
      const report = this.peers.groupReport(server, group);
      if (report) {
        epoch = Math.max(epoch, report.voteRecord.epoch, effectiveVoteRecord(report).epoch, report.claim ?? 0);
      }
    }
    return epoch;
  }

  /** Records this server's vote for its own claim. Returns the new epoch, and the vote record that it replaces. */
  claim(group: string): { epoch: number; before: VoteRecord } {
    const before = this.voter.voteRecord(group);
    const epoch = this.#nextEpoch(group);
    assert(epoch > before.epoch, "a vote request must have a higher epoch than this server's last vote");
    assert(epoch > this.witness.epoch(group), "a vote request must have a higher epoch than the witness's record");
    this.voter.write(group, { epoch, holder: this.local.me, won: false, released: false });
    return { epoch, before };
  }

  /** Returns whether the claim is persisted, and so is sent in heartbeats. */
  isRequested(run: GroupRun): boolean {
    const isClaiming = run.phase === "claiming" || (run.frozen && run.lease !== null && !isWon(run.lease));
    return isClaiming && isPromisedTo(this.stateDisk.voteRecord(run.name), this.local.me, run.epoch);
  }

  /** Returns why the claim is stuck on a slow disk, before any vote was requested; undefined if it is not. */
  stuckOnDisk(run: GroupRun): StateDisk["slow"] {
    const { slow } = this.stateDisk;
    return slow === undefined || this.isRequested(run) ? undefined : slow;
  }

  /** Returns whether this server's own vote is still for the claim. */
  hasOwnVote({ name, epoch }: GroupRun): boolean {
    return isPromisedTo(this.voter.voteRecord(name), this.local.me, epoch);
  }

  /** Returns whether a majority has confirmed the claim recently enough. */
  isAgreed(lease: Lease): boolean {
    return this.local.nowMs < this.leases.untilMs(lease);
  }

  /**
   * Returns whether outstanding responses may still win the claim. That is not the case if a majority has confirmed it,
   * but too late for a lease: the next confirmations will be just as late, so a server that gets timely responses
   * should claim instead.
   */
  isInFlight(lease: Lease): boolean {
    if (this.leases.majority(lease).confirmedMs !== -Infinity && !this.isAgreed(lease)) return false;
    return isInFlight(lease.group, lease, this.local, this.peers);
  }

  /** Wins the claim. Returns the votes that made the majority. */
  win(lease: Lease): string[] {
    assert(!isWon(lease), "a lease must not be acquired twice");
    assert(this.isAgreed(lease), "a group must be acquired only while a majority confirms the lease");
    assert(
      isPromisedTo(this.stateDisk.voteRecord(lease.group), this.local.me, lease.epoch),
      "a server must persist its vote for itself before it acquires a group",
    );
    const { votes } = this.leases.majority(lease);
    lease.wonMs = this.local.nowMs;
    this.voter.write(lease.group, { ...this.voter.voteRecord(lease.group), won: true });
    return votes;
  }

  /**
   * Raises the active server's epoch if, in a cluster of two, the other server has recorded an epoch of its own that is
   * at least as high. That can happen with a tie-breaker or after a lost disk, because neither retains epochs. The
   * other server would then confirm nothing. While the lease is valid, that server can't have won a later epoch. So the
   * active server continues under an epoch higher than both, which the other one then adopts. Returns the other server;
   * undefined if no raise is needed.
   *
   * This is not done with more servers, where a third one could meanwhile win an epoch in between. A server that
   * receives the raised epoch, for which no majority has voted, would then treat it as won and all earlier epochs as
   * over.
   *
   * Until a majority has confirmed the raised epoch, the other server may still win it. So whatever needs an epoch of
   * this server's own uses the one that was granted (`grantedEpoch`): starting a resource, creating a data record, and
   * replacing another server's record on the witness. Only memory tells the two epochs apart, so a startup cleanup
   * assumes the worst until the other server is idle and reports its epoch. An agent that continues a group need not:
   * the votes that confirmed the group's pin also confirmed any earlier raise, an exiting agent raises nothing, and no
   * other server wins an epoch while a frozen group runs.
   */
  raiseEpoch(run: GroupRun): string | undefined {
    const { me, others } = this.local;
    if (others.length !== 1 || !run.lease || !isWon(run.lease) || !this.isAgreed(run.lease)) return undefined;
    const { lease } = run;
    if (lease.raised && this.leases.majority(lease).confirmedMs > lease.raised.atMs) delete lease.raised;
    const challenger = others.find((server) => {
      const report = this.peers.isReachable(server) ? this.peers.groupReport(server, run.name) : undefined;
      if (!report || report.voteRecord.epoch < run.epoch || report.voteRecord.holder === me) return false;
      return report.voteRecord.released || (report.voteRecord.holder === server && !mayBeActive(report.status));
    });
    if (challenger === undefined || !hasNext(this.latestEpoch(run.name))) return undefined;
    const epoch = this.#nextEpoch(run.name);
    lease.raised = { from: grantedEpoch(lease), atMs: this.local.nowMs };
    run.continueUnder(epoch);
    this.voter.write(run.name, { epoch, holder: me, won: true, released: false });
    return challenger;
  }

  /**
   * Lets the holder of a frozen group (`baton freeze`) claim it again while it runs. Voters that have recorded a later
   * claim of another server confirm no earlier epoch, and without them the group may never get the lease that its thaw
   * needs. This is an ordinary claim, won only by a majority. Meanwhile the freeze excludes other servers, whatever the
   * epoch (`freeze/pins.ts`). This server's own vote is such a voter too, if it has returned from a transfer with a later
   * epoch. If a claim begins, returns the other server that has recorded the competing claim.
   */
  reclaim(run: GroupRun): string | undefined {
    const { name, lease } = run;
    if (!run.frozen || lease === null || !this.voter.holds(name)) return undefined;
    const hasOwnVote = this.hasOwnVote(run);
    if (hasOwnVote && this.isAgreed(lease)) {
      if (!isWon(lease) && this.isRequested(run)) this.win(lease);
      return undefined;
    }
    const challenger = this.local.others.find((server) => {
      const record = this.peers.isReachable(server) ? this.peers.groupReport(server, name)?.voteRecord : undefined;
      return record !== undefined && record.epoch >= run.epoch && !isPromisedTo(record, this.local.me, run.epoch);
    });
    if ((hasOwnVote && challenger === undefined) || !hasNext(this.latestEpoch(name))) return undefined;
    const { epoch } = this.claim(name);
    run.continueUnder(epoch);
    run.changeLease({ ...newLease(name, epoch, lease.timing), askedMs: this.local.nowMs });
    return challenger;
  }

  #nextEpoch(group: string): number {
    return this.latestEpoch(group) + 1;
  }
}

// A server that has responded without granting its vote has refused it.
//
// A claim waits for a vote that is being persisted, however long that takes, because no other claim could get that vote
// sooner. But it stops waiting if a server has refused this claim and yet reports the group as `open`. That server has
// recorded a finished claim with the same epoch, so it can't grant this one, but would grant a new one.

/**
 * Returns whether a response to the claim is outstanding: a vote that is being persisted, or the response of a server
 * that has not received the claim yet.
 */
function isInFlight(
  group: string,
  { epoch, askedMs }: Pick<Lease, "epoch" | "askedMs">,
  { me, others, nowMs, spec: { timing } }: Pick<LocalContext, "me" | "others" | "nowMs" | "spec">,
  peers: Pick<Peers, "isMutuallyReachable" | "left" | "groupReport" | "confirmedMs" | "extraLeaseMs">,
): boolean {
  let isResponsePending = false;
  for (const server of others) {
    if (!peers.isMutuallyReachable(server) || peers.left(server)) continue;
    const isOverdue = nowMs >= askedMs + timing.leaseMs + peers.extraLeaseMs(server);
    const report = peers.groupReport(server, group);
    const agrees = report !== undefined && isPromisedTo(effectiveVoteRecord(report), me, epoch);
    if (agrees && report.promise !== undefined) isResponsePending = true;
    else if (!isOverdue) isResponsePending ||= peers.confirmedMs(server) < askedMs;
    else if (!agrees && report?.open) return false;
  }
  return isResponsePending;
}
