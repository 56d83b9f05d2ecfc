/**
 * Proves that the only current replica has missed no write although its disk has failed, because nobody could write.
 * Such a replica need not wait for the other server's agent (`replicas.ts`).
 *
 * ## The rule
 *
 * This server tracks its *last epoch*: the one in which the group was last online here, or the end of an unbroken
 * series of later epochs that it has won. Only an epoch that a majority has granted or confirmed counts, because no
 * other server can win that one. A failure is cleared if both of these hold:
 *
 * 1. It happened while the mirror was idle (`Replica.failedIdle`), and no earlier failure was open.
 * 2. After the replica is up to date again, a majority of votes reports no epoch beyond the last epoch. Only votes that
 *    have kept their records count.
 *
 * ## Why no acknowledged write is lost
 *
 * The replica had every write while the group was online here. By 1, it also has all that this server has written
 * since. Any other write needs another server that has won a later epoch, for example after a discard, and that epoch
 * is beyond the last epoch. Its majority shares a vote with the majority in 2. Since epochs only grow, it won after
 * that vote's report, when the replica was up to date again and the rules in `replicas.ts` applied.
 *
 * With a tie-breaker, or if fencing replaces a vote, two majorities need not share a vote with a record, so the rule
 * does not apply. The failure is persisted like any other, and only the means to clear it are in memory. So a restart
 * of the agent can cause a wait, but no loss.
 *
 * @module
 */
import type { GroupRun } from "../groups/group.ts";
import type { LocalContext } from "../local_context.ts";
import { effectiveVoteRecord } from "../protocol/message.ts";
import type { Peers } from "../protocol/peers.ts";
import type { Fencing } from "../stopping/fencing.ts";
import { isWon } from "../votes/lease_record.ts";
import { WITNESS_VOTE } from "../votes/vote_names.ts";
import type { VoteTransfer } from "../votes/vote_transfer.ts";
import type { Voter } from "../votes/voter.ts";
import type { Witness } from "../votes/witness.ts";
import type { Replica } from "./replica.ts";

/** The in-memory state of the rule. */
export interface IdleFailuresState {
  /** Group -> its last epoch. Absent until the group has been online under this agent. */
  lastEpochs: Map<string, number>;
  /** Group with a failure that meets condition 1 -> since when its replica is up to date again; null while it is not. */
  recoveredMs: Map<string, number | null>;
}

/** Decides whether the votes prove that a failed replica has missed no write. */
export class IdleFailures {
  constructor(
    private readonly state: IdleFailuresState,
    private readonly local: LocalContext,
    private readonly peers: Peers,
    private readonly fencing: Fencing,
    private readonly voter: Voter,
    private readonly voteTransfer: VoteTransfer,
    private readonly witness: Witness,
  ) {}

  /** Runs in every step while this server holds the group. */
  trackEpoch({ name, epoch, phase, lease }: GroupRun): void {
    const { lastEpochs, recoveredMs } = this.state;
    if (phase === "online") recoveredMs.delete(name);
    if (lease === null || !isWon(lease) || lease.raised) return;
    if (phase === "online" || lastEpochs.get(name) === epoch - 1) lastEpochs.set(name, epoch);
  }

  /** Notes a failure of the local disk. Call this before the failure is persisted. */
  noteFailure(group: string, { failedIdle }: Replica): void {
    if (failedIdle && !this.local.data.isLacking(group)) this.state.recoveredMs.set(group, null);
    else this.state.recoveredMs.delete(group);
  }

  /** Notes each report of the mirror. */
  noteReport(group: string, { state }: Replica): void {
    const { recoveredMs } = this.state;
    if (!recoveredMs.has(group)) return;
    recoveredMs.set(group, state === "up-to-date" ? recoveredMs.get(group) ?? this.local.nowMs : null);
  }

  /** Returns whether the rule clears the latest failure of the local disk. */
  hasMissedNoWrite(group: string): boolean {
    const lastEpoch = this.state.lastEpochs.get(group);
    const recoveredMs = this.state.recoveredMs.get(group) ?? undefined;
    if (lastEpoch === undefined || recoveredMs === undefined) return false;
    if (this.local.spec.tieBreaker || this.fencing.countsVotes) return false;
    return this.#votesUpTo(lastEpoch, group, recoveredMs).size >= this.local.majority;
  }

  /** Returns the votes that have kept their records, and have reported no epoch beyond `epoch` after `afterMs`. */
  #votesUpTo(epoch: number, group: string, afterMs: number): Set<string> {
    const isOwnValid = !this.local.durable.forgot[group] && this.voter.voteRecord(group).epoch <= epoch;
    const votes = new Set(isOwnValid ? this.voteTransfer.votes : []);
    for (const server of this.local.others) {
      const report = this.peers.confirmedMs(server) > afterMs ? this.peers.groupReport(server, group) : undefined;
      if (report === undefined || report.forgot || effectiveVoteRecord(report).epoch > epoch) continue;
      for (const vote of this.peers.heartbeat(server)!.votes) votes.add(vote);
    }
    const record = this.witness.unchangedUntilMs(group) > afterMs ? this.witness.voteRecord(group) : undefined;
    if (record !== undefined && record.epoch <= epoch) votes.add(WITNESS_VOTE);
    return votes;
  }
}
