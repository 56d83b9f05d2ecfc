/**
 * Counts the votes that have persisted a given fact about a group together with a vote record that names this server
 * and its epoch. Such a voter can't have voted for another server before, because epochs only grow. The fact is a pin,
 * which reserves the group for a server (`freeze/pins.ts`), or a data record, which lists the current replicas
 * (`replicas/replicas.ts`).
 *
 * @module
 */
import type { DataRecord } from "../replicas/data_record.ts";
import type { GroupPins } from "../freeze/pin.ts";
import type { GroupRun } from "../groups/group.ts";
import type { LocalContext } from "../local_context.ts";
import { effectiveVoteRecord } from "../protocol/message.ts";
import type { Peers } from "../protocol/peers.ts";
import type { StateDisk } from "./state_disk.ts";
import { WITNESS_VOTE } from "./vote_names.ts";
import { isPromisedTo } from "./vote_record.ts";
import type { VoteTransfer } from "./vote_transfer.ts";
import type { Witness } from "./witness.ts";

/** The records about a group that a voter has written besides its vote record. */
export interface PersistedFacts {
  pins?: GroupPins;
  data?: DataRecord;
}

/** The votes that have persisted a fact. */
export interface PersistingVotes {
  votes: string[];
  /** The servers that have persisted it, without this one. */
  servers: Set<string>;
  /** True if it is only on the disk of this server, and would be lost with it. */
  alone: boolean;
}

/** Counts the votes that have persisted a fact about a group. */
export class WriteQuorum {
  constructor(
    private readonly local: LocalContext,
    private readonly stateDisk: StateDisk,
    private readonly peers: Peers,
    private readonly voteTransfer: VoteTransfer,
    private readonly witness: Witness,
  ) {}

  /**
   * Returns the votes that are reachable now and whose persisted pins satisfy `matches`, under any vote record. `holder`
   * is the server that their vote record names.
   */
  reachableVotesWith(group: string, matches: (pins: GroupPins, holder: string | null) => boolean): string[] {
    const isOnDisk = matches(this.stateDisk.pins(group), this.stateDisk.voteRecord(group).holder);
    const votes = new Set(isOnDisk ? this.stateDisk.votes(this.voteTransfer.votes) : []);
    for (const server of this.local.others.filter((other) => this.peers.isMutuallyReachable(other))) {
      const report = this.peers.groupReport(server, group);
      if (!report || !matches(report.pins ?? {}, effectiveVoteRecord(report).holder)) continue;
      for (const vote of this.peers.heartbeat(server)!.votes) votes.add(vote);
    }
    const record = this.witness.voteRecord(group);
    if (record && matches(record.pins ?? {}, record.holder)) votes.add(WITNESS_VOTE);
    return [...votes];
  }

  /** Returns the votes whose persisted records satisfy `matches`. */
  votesWith(
    { name, epoch }: Pick<GroupRun, "name" | "epoch">,
    matches: (facts: PersistedFacts) => boolean,
  ): PersistingVotes {
    const { me, others } = this.local;
    const votes = new Set<string>();
    const servers = new Set<string>();
    const data = this.stateDisk.data(name);
    const mine = { pins: this.stateDisk.pins(name), ...(data === undefined ? {} : { data }) };
    if (matches(mine) && isPromisedTo(this.stateDisk.voteRecord(name), me, epoch)) {
      for (const vote of this.stateDisk.votes(this.voteTransfer.votes)) votes.add(vote);
    }
    for (const server of others) {
      const heartbeat = this.peers.heartbeat(server);
      const report = heartbeat?.groups[name];
      if (!heartbeat || !report || !matches(report)) continue;
      if (!isPromisedTo(report.voteRecord, me, epoch) || !isPromisedTo(effectiveVoteRecord(report), me, epoch)) {
        continue;
      }
      servers.add(server);
      for (const vote of heartbeat.votes) votes.add(vote);
    }
    const record = this.witness.recordFor(name, epoch);
    if (record !== undefined && matches(record)) votes.add(WITNESS_VOTE);
    const alone = others.length > 0 && servers.size === 0 && !votes.has(WITNESS_VOTE);
    return { votes: [...votes], servers, alone };
  }
}
