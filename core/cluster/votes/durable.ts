/**
 * The engine's durable state, which must survive a restart and a power loss. A server makes no promise based on it
 * before it is on disk (`state_disk.ts`).
 *
 * @module
 */
import type { DataRecord } from "../replicas/data_record.ts";
import type { ConfigRevisionRecord } from "../reconfiguration/revision.ts";
import type { KnownMachine } from "../reconfiguration/known_machine.ts";
import type { GroupPins } from "../freeze/pin.ts";
import type { Intent } from "../protocol/message.ts";
import type { Standing } from "../protocol/standing.ts";
import type { VoteRecord } from "./vote_record.ts";

/** The cluster version of agents that report no version (`protocol/cluster_version.ts`). */
export const FIRST_VERSION = 1;
/** The newest cluster version that this code supports. */
export const NEWEST_VERSION = 2;
/** The cluster version from which voters wait for the `stopTime` of a group. */
export const STOP_TIME_VERSION = 2;

/** The cluster version from which servers persist configuration revisions and each other's machine IDs. */
export const REVISIONS_VERSION = 2;

/** A write for the agent to execute. The agent responds with a `written` event that has the same number. */
export interface Write {
  number: number;
  state: DurableState;
}

/** The durable state of one server. The field names are those in the state file. */
export interface DurableState {
  /** The cluster version in use. Default: the first. */
  version?: number;
  voteRecords: Record<string, VoteRecord>;
  /**
   * Group -> its pins, which reserve it for a server (`freeze/pins.ts`).
   *
   * Invariant: while a pin is in force here, this server grants the group to no other server.
   */
  pins: Record<string, GroupPins>;
  /**
   * Group -> its latest data record, which lists the current replicas (`replicas/replicas.ts`). It may have none.
   *
   * Invariant: a record is replaced only by a later one, or loses replicas at the same position. It is sent only once
   * it is persisted. If it lists any replica, this server grants the group to no server that it does not list, unless
   * an operator has discarded it.
   */
  data: Record<string, DataRecord>;
  /**
   * Group -> the volumes of the replicas that were connected when the group's local replica failed. The local replica
   * may lack writes, and counts again only once a data record includes this failure.
   */
  lacking: Record<string, Readonly<Record<string, string>>>;
  /** Group -> each server's volume, according to the latest data record that named one. */
  volumes: Record<string, Readonly<Record<string, string>>>;
  /** Group -> how often its local replica has failed. */
  failures: Record<string, number>;
  /** Groups for which this server may have lost a data record (`replicas/replica_fitness.ts`). */
  forgot: Record<string, true>;
  intents: Record<string, Intent>;
  /** Group -> the latest version of its intent whose move has been executed, so that no move happens twice. */
  served: Record<string, number>;
  /** Drained servers, suspended monitors and group resets. Absent if there has been no such request. */
  standing?: Standing;
  voteTransfer: DurableVoteTransfer;
  /** The longest time for which this server has promised to wait for a silent holder, in milliseconds. */
  detectionMs: number;
  /** Group -> the longer wait that this server has promised for it (`protocol/group_waits.ts`). Absent if none. */
  waitsMs?: Record<string, number>;
  /**
   * Server -> the wait that it last announced, in milliseconds. It is persisted because a server with a different
   * timing may be unreachable after this one restarts.
   */
  theirDetectionMs: Record<string, number>;
  /**
   * Servers that an operator has confirmed to be off since this server lost its state. It need not wait for their
   * heartbeats before it votes (`lost_state.ts`). Absent if there are none.
   */
  vouched?: string[];
  /**
   * The configuration revision (`reconfiguration/revisions.ts`). Absent if there has been none.
   *
   * Invariant: its generation only grows, and is reported only once it is persisted. This server grants a group only to
   * a server whose revision includes the group's latest change.
   */
  editions?: ConfigRevisionRecord;
  /** Server -> its machine. Absent if none is known. */
  machines?: Record<string, KnownMachine>;
}

/** Votes transferred to others and held for others (`vote_transfer.ts`). */
export interface DurableVoteTransfer {
  /** The transfer of this server's own vote; null while it holds that vote. */
  given: { to: string; serial: number; votes: Record<string, number> } | null;
  /** The serial number of the latest transfer of this server's own vote. */
  serial: number;
  held: Record<string, number>;
  /**
   * Server -> the serial number of its latest closed transfer, whose vote is back with it or never arrived. This
   * server's own entry exists once its serial number is known for certain.
   */
  closed: Record<string, number>;
  /** Votes of others that this server passed on: server -> serial number. */
  moved: Record<string, number>;
  /** Servers whose vote may have passed through this server before it lost its state. */
  unsure: string[];
}

/** Returns the cluster version of a durable state. */
export function versionOf({ version = FIRST_VERSION }: DurableState): number {
  return version;
}

/** Returns the state of a server that has been in contact with all the others, and has never voted. */
export function joinedDurableState(me: string, version = NEWEST_VERSION): DurableState {
  const state = emptyDurableState();
  if (version > FIRST_VERSION) state.version = version;
  state.voteTransfer.closed[me] = 0;
  return state;
}

/** Returns the state of a server that starts for the first time. */
export function emptyDurableState(): DurableState {
  return {
    voteRecords: {},
    pins: {},
    data: {},
    lacking: {},
    volumes: {},
    failures: {},
    forgot: {},
    intents: {},
    served: {},
    voteTransfer: { given: null, serial: 0, held: {}, closed: {}, moved: {}, unsure: [] },
    detectionMs: 0,
    theirDetectionMs: {},
  };
}
