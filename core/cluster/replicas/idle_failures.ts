/**
 * Decides when a replica has missed no write although its disk has failed. Without this exemption, the only current
 * replica would wait for the other server's agent after each such failure (`replicas.ts`).
 *
 * ## The rule
 *
 * A failure is *excused* if all of these hold:
 *
 * 1. It happened while the mirror was idle (`Replica.failedIdle`).
 * 2. A majority has accepted the latest known record, which lists no other replica.
 * 3. This server was fit to run the group until then (`replica_fitness.ts`).
 *
 * The excuse ends when the group is online here again. It is withdrawn if, before that, any vote is seen to name
 * another server under a later epoch than that record's. The failure then counts like any other.
 *
 * ## Why no acknowledged write is lost
 *
 * By 1, the replica had every write at the last poll, and this server has made none since. Any other write needs
 * another server that has won a later epoch. By 2, the voters refuse that server unless an operator has discarded this
 * server's writes. Then its majority and that of this server's next claim share a vote. This server sees that vote
 * before it claims the group, and so withdraws the excuse. If two majorities need not share a vote, 3 rules out that
 * the other server had continued alone.
 *
 * The excuse is kept in memory only. So the proof assumes that, after such a discard, this agent neither restarts nor
 * wins the group until it has seen both the failure and that vote. Where majorities need not share a vote, it assumes
 * that no discard takes effect between the last contact with the votes and the end of the mirror's connection.
 *
 * @module
 */
import type { LocalContext } from "../local_context.ts";
import { effectiveVoteRecord } from "../protocol/message.ts";
import type { Peers } from "../protocol/peers.ts";
import type { Voter } from "../votes/voter.ts";
import type { Witness } from "../votes/witness.ts";
import { isLater, type RecordPosition } from "./data_record.ts";
import type { Replica } from "./replica.ts";

/** Server -> its volume, for the replicas that were connected when the local disk failed. */
export type ConnectedVolumes = Record<string, string>;

/** A failure of the local disk that is not persisted. */
interface Excuse {
  /** The epoch of the record that lists only the local replica. */
  epoch: number;
  connected: ConnectedVolumes;
}

/** The in-memory state of the rule. */
export interface IdleFailuresState {
  /** Group -> the latest record that lists only the local replica and has had a majority. */
  agreed: Map<string, RecordPosition>;
  excuses: Map<string, Excuse>;
}

/** Excuses the failures of idle disks, and withdraws these excuses. */
export class IdleFailures {
  constructor(
    private readonly state: IdleFailuresState,
    private readonly local: LocalContext,
    private readonly peers: Peers,
    private readonly voter: Voter,
    private readonly witness: Witness,
  ) {}

  /** Runs in every step while this server holds the group. Until a record has a majority, it is only a proposal. */
  trackRecord(group: string, { volume }: Replica, hasMajority: (record: RecordPosition) => boolean): void {
    const record = this.#soleRecord(group, volume);
    if (record === undefined) this.state.agreed.delete(group);
    else if (hasMajority(record)) this.state.agreed.set(group, { epoch: record.epoch, generation: record.generation });
  }

  /** Excuses the failure that `replica` reports if the rule allows it, and returns whether it did. */
  excuse(group: string, replica: Replica, wasFit: boolean, connected: ConnectedVolumes): boolean {
    const [record, agreed] = [this.#soleRecord(group, replica.volume), this.state.agreed.get(group)];
    if (!replica.failedIdle || !wasFit) return false;
    if (record === undefined || agreed === undefined || isLater(record, agreed)) return false;
    if (!this.state.excuses.has(group)) this.state.excuses.set(group, { epoch: agreed.epoch, connected });
    return true;
  }

  /** Ends the excuse of a group that is online here. */
  endExcuse(group: string): void {
    this.state.excuses.delete(group);
  }

  /** Withdraws the excuses of the groups that another server may have won, and returns their failures. */
  withdrawExcuses(): [group: string, connected: ConnectedVolumes][] {
    const withdrawn = [...this.state.excuses].filter(([group, { epoch }]) => this.#isVotedAway(group, epoch));
    for (const [group] of withdrawn) this.state.excuses.delete(group);
    return withdrawn.map(([group, { connected }]) => [group, connected]);
  }

  /** Returns the latest known record if it lists only the local replica. */
  #soleRecord(group: string, volume: string): RecordPosition | undefined {
    const record = this.local.data.of(group);
    return record?.current[this.local.me] === volume && Object.keys(record.current).length === 1 ? record : undefined;
  }

  /** Returns whether any known vote names another server under a later epoch. */
  #isVotedAway(group: string, epoch: number): boolean {
    const { me, others } = this.local;
    const reports = others.map((server) => this.peers.groupReport(server, group));
    return [
      this.voter.voteRecord(group),
      this.witness.voteRecord(group),
      ...reports.map((report) => report && effectiveVoteRecord(report)),
    ].some((vote) => vote !== undefined && vote.epoch > epoch && vote.holder !== me);
  }
}
