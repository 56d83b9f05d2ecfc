/**
 * Decides when a paused group resumes, and when it is killed instead.
 *
 * A pause is self-fencing that halts the group's processes with the cgroup freezer. It has the same deadline as any
 * self-fencing, so the proof in `votes/voter.ts` holds with "can't act" in place of "has stopped". The server releases
 * nothing, and keeps its epoch e.
 *
 * ## Why a group that resumes is active nowhere else
 *
 * It resumes only when a majority has confirmed e for heartbeats that were sent after the pause began. The tie-breaker
 * does not count. That is a lease like any other (`last_resort.ts`), and it is enforced from the moment the resume is
 * ordered.
 *
 * ## Why no other server has run it meanwhile
 *
 * The paused processes hold caches, locks and open transactions, so this matters too, and the lease does not prove it.
 * A voter can have run the group and confirm e afterwards: if it has lost its disk since, or if it never knew of e and
 * won an earlier epoch with a tie-breaker. So call a vote *unbroken* in either of these cases:
 *
 * - One incarnation held it and named e both before the pause and in a confirmation since. Its vote record only grows,
 *   and a vote for another server would have raised the record beyond e.
 * - It is the witness, and has accepted a write since. A vote for another server would have left an epoch there that is
 *   beyond the granted one (`grantedEpoch`). The holder never replaces such a record, and without a lease it does not
 *   recreate a deleted one.
 *
 * The group resumes only if the remaining votes, including the tie-breaker, are no majority. Then no claim can have
 * won. Where fencing stands in for a vote, it counts as one more remaining vote, because a hibernated machine looks
 * powered off.
 *
 * So no other server has written to a mirror. The local replica can still have failed; if it lacks writes, the group is
 * killed.
 *
 * ## Why a pause does not delay a takeover
 *
 * Without quorum, the server *waives* its lease: its heartbeats tell the voters that they need not wait for the lease
 * to expire (`votes/lease_waivers.ts`). With quorum, it resumes within a round trip, or gives up after a short time. That
 * time accumulates over the whole pause, so a flapping link can't renew it.
 *
 * @module
 */
import type { ReplicaFitness } from "../replicas/replica_fitness.ts";
import type { GroupRun } from "../groups/group.ts";
import type { Intents } from "../groups/intents.ts";
import { isUpOrStarting } from "../groups/status.ts";
import type { LocalContext } from "../local_context.ts";
import type { Peers } from "../protocol/peers.ts";
import type { Why } from "../reasons/why.ts";
import type { TakeoverAssessment } from "../recovery/takeover_assessment.ts";
import type { Election } from "../votes/election.ts";
import type { Leases } from "../votes/lease.ts";
import type { Lease } from "../votes/lease_record.ts";
import { WITNESS_VOTE } from "../votes/vote_names.ts";
import { isPromisedTo } from "../votes/vote_record.ts";
import type { VoteTransfer } from "../votes/vote_transfer.ts";
import type { Pause } from "./self_fencing.ts";
import type { Fencing } from "./fencing.ts";

/** Resumes or kills this server's paused groups. */
export class PausedGroups {
  constructor(
    private readonly local: LocalContext,
    private readonly peers: Peers,
    private readonly voteTransfer: VoteTransfer,
    private readonly fencing: Fencing,
    private readonly leases: Leases,
    private readonly election: Election,
    private readonly intents: Intents,
    private readonly replicas: ReplicaFitness,
    private readonly takeoverAssessment: TakeoverAssessment,
  ) {}

  /** Runs in every step, from the one in which the pause begins. */
  resumeOrEnd(run: GroupRun, leaving: boolean): void {
    const { pauseState: pause, lease } = run;
    if (pause === null || lease === null) return;
    const { nowMs } = this.local;
    pause.before ??= { epoch: this.election.latestEpoch(run.name), votes: this.#promisedVotes(lease, null) };
    if (pause.askedMs !== null) pause.askedForMs += nowMs - pause.askedMs;
    pause.askedMs = run.waives || !pause.isHeld ? null : nowMs;
    const obstacle = this.#whyNotResume(run, pause.before.epoch, leaving);
    if (obstacle !== undefined) return run.selfFence(obstacle);
    const isConfirmed = nowMs < this.leases.renewedUntilMs(lease) && this.#isUnbroken(lease, pause.before.votes);
    if (pause.isHeld && isConfirmed) return run.unpause();
    const overdue = this.#whyOverdue(run, pause);
    if (overdue !== undefined) run.selfFence(overdue);
  }

  /** Returns why the group must not resume, whatever the votes say; undefined if it may. */
  #whyNotResume(run: GroupRun, knownEpoch: number, leaving: boolean): Why | undefined {
    const { me, others } = this.local;
    if (leaving) return { kind: "leaves", server: me };
    for (const server of others) {
      const status = this.peers.isReachable(server) ? this.peers.groupReport(server, run.name)?.status : undefined;
      if (status !== undefined && isUpOrStarting(status)) return { kind: "carried", server, status };
    }
    const epoch = this.election.latestEpoch(run.name);
    if (epoch > knownEpoch || !this.election.hasOwnVote(run)) return { kind: "claimed-elsewhere", epoch };
    // A failed local disk (the condition `copy`) is no obstacle: the server can continue with the peer's replica,
    // through the mirror.
    const condition = this.replicas.whyUnusable(run);
    if (condition !== undefined && condition.kind !== "copy") return { kind: "server", server: me, is: condition };
    // With quorum, a group that is to stop resumes first, so that it stops gracefully.
    const { run: shouldRun, by } = this.intents.of(run.name);
    return !shouldRun && run.waives ? { kind: "stopped", by } : undefined;
  }

  /** Returns why the pause has lasted too long; undefined if it has not. */
  #whyOverdue(run: GroupRun, { askedForMs: withQuorumMs }: Pause): Why | undefined {
    const { nowMs, spec: { timing: { leaseMs, intervalMs } } } = this.local;
    const { maxPauseMs = 0 } = run.spec;
    if (nowMs - run.sinceMs >= maxPauseMs) return { kind: "pause-expired", limitMs: maxPauseMs };
    // The server gives up after it has had quorum for `withinMs` without resuming. A single packet makes a vote visible
    // for one lease time, and that alone must not end the pause unless a standby is waiting.
    const withinMs = this.takeoverAssessment.statusOf(run).isStandbyReady ? leaseMs / 2 : leaseMs + intervalMs;
    return withQuorumMs >= withinMs ? { kind: "pause-unconfirmed", withinMs } : undefined;
  }

  /** Returns whether the votes that may have gone to another server since the snapshot `before` are no majority. */
  #isUnbroken(lease: Lease, before: ReadonlyMap<string, string>): boolean {
    const sinceMs = lease.endedMs ?? Infinity;
    let remainingVotes = this.local.totalVotes + (this.fencing.countsVotes ? 1 : 0);
    for (const [vote, incarnation] of this.#promisedVotes(lease, sinceMs)) {
      if (before.get(vote) === incarnation) remainingVotes -= 1;
    }
    if (this.leases.confirmedMs(lease, WITNESS_VOTE) > sinceMs) remainingVotes -= 1;
    return remainingVotes < this.local.majority;
  }

  /**
   * Returns the servers' votes that are promised to this lease's epoch, each with the incarnation that holds it. With
   * `sinceMs`, returns only those that have confirmed a heartbeat sent after that time.
   */
  #promisedVotes(lease: Lease, sinceMs: number | null): Map<string, string> {
    const { me, others, incarnation } = this.local;
    const votes = new Map<string, string>();
    for (const server of others) {
      const heartbeat = this.peers.heartbeat(server);
      const record = heartbeat?.groups[lease.group]?.voteRecord;
      if (!heartbeat || !record || !isPromisedTo(record, me, lease.epoch)) continue;
      if (sinceMs !== null && this.leases.confirmedMs(lease, server) <= sinceMs) continue;
      for (const vote of heartbeat.votes) votes.set(vote, heartbeat.incarnation);
    }
    for (const vote of this.voteTransfer.votes) votes.set(vote, incarnation);
    return votes;
  }
}
