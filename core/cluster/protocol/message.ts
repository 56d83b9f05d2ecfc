/**
 * The one message between agents. A heartbeat contains everything that a server has to say: what it confirms, what it
 * remembers as a voter, what it claims, what it carries, and what operators asked for. It always describes the whole
 * present. So a lost one costs only time, and a repeated one does no harm.
 *
 * @module
 */
import type { DataRecord, OwnCopy } from "../copies/data_record.ts";
import type { FailedChange, UndoBar } from "../reasons/file.ts";
import type { EditionRecord } from "../files/edition.ts";
import type { KnownMachine } from "../files/known_machine.ts";
import type { GroupPins } from "../freeze/pin.ts";
import type { Asker, Condition } from "../reasons/why.ts";
import type { VoteRecord } from "../votes/vote_record.ts";
import type { GroupStatus } from "../groups/status.ts";
import type { Obstacle } from "./obstacle.ts";
import type { Standing } from "./standing.ts";
import type { Trouble } from "./trouble.ts";

/** A moment in one life of a server, on its own clock. */
export interface Moment {
  incarnation: string;
  sentMs: number;
}

/** A heartbeat. */
export interface Heartbeat {
  from: string;
  /** Changes with every start of the sender. */
  incarnation: string;
  /** The number of this heartbeat in its incarnation. An older one that arrives late is ignored. */
  sequence: number;
  /** When it was made, in milliseconds of the sender's clock. It is only ever compared with times of the same clock. */
  sentMs: number;
  /** The latest heartbeat that the sender accepted from each server. A server reads only its own entry. */
  acks: Record<string, Ack>;
  /** Servers whose votes the sender holds. Its own is among them unless it gave it away. */
  votes: string[];
  /** All votes that the sender counts, its own and others' (`voter_set.ts`). */
  voterSet: readonly string[];
  groups: Record<string, GroupNews>;
  /** True from the moment at which the sender begins to leave in order. */
  leaving: boolean;
  /** True in the last heartbeats of a server that has left: all its groups are down, apart from frozen ones. */
  left: boolean;
  voteTransfer: VoteTransferNews;
  /**
   * True if the tie-breaker or the witness would support a claim of the sender now, whichever other servers are away.
   */
  third: boolean;
  /** How long the sender, as a voter, waits for a silent holder, in milliseconds of its clock. */
  detectionMs: number;
  /** Up to when the sender knows that servers are there which it does not understand (`presence.ts`). */
  signs?: Record<string, Moment>;
  /**
   * True if the sender ends no machine, neither its own nor another (`--no-power`). No server decides anything by this,
   * because nobody can know whether a silent server could stop its groups. It only lets the status of one server show
   * it for all, and a power drill be refused in advance.
   */
  noPower?: true;
  /** True if the sender, as a voter, understands `waives` and pins that expire. Left out: an earlier release. */
  waivers?: true;
  /**
   * Drained servers, suspended monitors and reset groups, so that every server knows what an operator has asked one of
   * them. Left out: nobody has asked for any, or the sender is of an earlier version.
   */
  standing?: Standing;
  /** Left out: the sender speaks only the first cluster version. */
  version?: VersionNews;
  /** The edition of the file, as it is on the sender's disk. Left out: it knows none. */
  editions?: EditionNews;
  /** The names of the sender's machine, and the machines that it remembers (`files/replacements.ts`). */
  machine?: readonly string[];
  machines?: Readonly<Record<string, KnownMachine>>;
  /** The names of the keys that the sender accepts. Its agent adds them, and the engine does not look at them. */
  keys?: string[];
  /** The marks of the cluster's records in the witness. Its agent adds them, and the engine does not look at them. */
  marks?: readonly string[];
  /** The version of the sender's `cluster.yaml`. Its agent adds it. */
  file?: FileNews;
  /** The id of the sender's EC2 instance. Its agent adds it, if the file says `aws.watchInstances`. */
  instance?: string;
  /**
   * True if the sender leaves because somebody has stopped its agent, so that nobody is told of a failover. Its agent
   * adds it. Left out: it stays, something has failed, or it is of an earlier release.
   */
  askedToLeave?: true;
  /** Since when each group has been online on the sender, by its wall clock. Its agent adds it, for the status. */
  onlineSince?: Readonly<Record<string, number>>;
  /**
   * The troubles that only the sender can see, so that the status of every server shows it. Its agent adds it. Left out: there is
   * nothing, or it is of an earlier release.
   */
  troubles?: Trouble[];
  /** The reasons why the sender could not take groups over. Left out: it is of an earlier release. */
  obstacles?: readonly Obstacle[];
}

/** The sender's knowledge of the files (`files/editions.ts`). */
export interface EditionNews extends EditionRecord {
  /** The generation of the file that it runs. */
  runs: number;
  /** True if it may be about to have a later edition. */
  applies?: true;
  /** The generation of that edition, if it can be no other. Left out: it may be any. */
  prepared?: number;
}

/** The sender's cluster versions (`cluster_version.ts`). */
export interface VersionNews {
  /** The newest version of its agent. */
  speaks: number;
  /** The version in use, as it is on its disk. Left out: the sender does not know it yet, or is writing it. */
  uses?: number;
}

/** The part of a heartbeat that is new each time. The rest changes only when something happens. */
export type Pulse = Pick<Heartbeat, "from" | "incarnation" | "sequence" | "sentMs" | "acks" | "signs">;

declare const ADMITTED: unique symbol;

/**
 * A heartbeat that may be believed. `Peers.hear` has checked that its sender is alive, that it says nothing impossible,
 * and that its votes count here. The other parts of the engine accept only this type. It never changes.
 */
export type AdmittedHeartbeat = Readonly<Heartbeat> & { readonly [ADMITTED]: true };

/** The last word of an incarnation that has died, sent by its dead man's switch (`votes/switch_release.ts`). */
export interface SwitchRelease {
  from: string;
  incarnation: string;
  group: string;
  epoch: number;
}

/** The version of the file that a server has. */
export interface FileNews {
  /** The number of configurations that were applied; 0 if none ever was. */
  generation: number;
  /** The SHA-256 of the committed configuration, in hex. Before 0.3.0: of cluster.yaml on disk. */
  digest: string;
  /** The SHA-256 of the configuration that the agent runs. */
  running: string;
  /**
   * The digest of the cluster-wide settings in an edited cluster.yaml, pending until all servers have the same edit.
   */
  presents?: string;
  /** A short digest of each committed drop-in file, by its path. Absent if there are none, or if unknown. */
  dropIns?: Readonly<Record<string, string>>;
  /** Present while a group that served before the configuration was committed has not served with it. */
  watch?: WatchNews;
}

/** A server's watch of its committed configuration. */
export interface WatchNews {
  /** Each entry is a group that has not served with the configuration yet. */
  groups: readonly string[];
  /** Why Baton does not undo the change by itself; absent if it may. */
  bar?: UndoBar;
  /** The failed start for which the change is to be undone; absent if there is none. */
  failure?: FailedChange;
}

/** "I have received your heartbeat of `sentMs`, made by that incarnation of yours." */
export interface Ack {
  incarnation: string;
  sentMs: number;
  /**
   * False if the heartbeat came, but its sender has yet to prove that it is alive. Then nothing is believed or
   * promised.
   */
  taken: boolean;
}

/** The sender's news of one group. */
export interface GroupNews {
  /** The sender's memory as a voter, as it is on its disk. */
  voteRecord: VoteRecord;
  /**
   * The record by which the sender decides, if its disk does not have it yet. While the two differ, the sender confirms
   * nobody (`disk.ts`). Left out: they are the same.
   */
  promise?: VoteRecord;
  /** The pins that the sender has on its disk. Left out: it has none, so it may give a frozen group away. */
  pins?: GroupPins;
  /** The latest record of the group's data that the sender has on its disk. Left out: it has none. */
  data?: DataRecord;
  /** True if the sender may have forgotten a record of the group's data. */
  forgot?: true;
  /** The sender's copy of the group's data. Left out: the group is not mirrored, or the sender has not seen it yet. */
  copy?: OwnCopy;
  /** How long voters must wait for the sender as a silent holder (`group_waits.ts`). Left out: the detection time. */
  needsMs?: number;
  /** How long the sender waits for a silent holder, as it is on its disk. Left out: its detection time. */
  waitsMs?: number;
  /** True if the sender, as a voter, knows of nobody who can be active, and would say yes to a claim now. */
  open: boolean;
  /**
   * True if nothing of the group is active at the sender, and nothing will be under any epoch that it has asked for so
   * far.
   */
  idle: boolean;
  /** The epoch that the sender asks for. Left out: it asks for none. */
  claim?: number;
  status: GroupStatus;
  /** True if the group is paused at the sender, so that voters answer quickly. Left out: it is not. */
  paused?: true;
  /**
   * True if the group is fenced at the sender, which counts no confirmation of this heartbeat or an earlier one
   * (`votes/waivers.ts`). Left out: it may count them.
   */
  waives?: true;
  /** True if the next server may already probe for the addresses (`groups/overlap.ts`). Left out: it waits. */
  handsOver?: true;
  /**
   * Something of the group that Baton has not started runs at the sender, or may run there (`groups/adoption.ts`).
   * Left out: nothing of that kind.
   */
  preexisting?: "running" | "unknown";
  /** True if the sender could carry the group; otherwise `why` is the reason. */
  ready: boolean;
  why?: Condition;
  /** The exclusion rule by which the group should rather run elsewhere, although the sender could carry it. */
  crowded?: Condition;
  /** The monitor that should be well at the sender and is in error, although the sender could carry the group. */
  unwell?: Condition;
  /** Why the sender's disk or links would make everybody wait, although it could carry the group. */
  slow?: Condition;
  /** True if it is so slow that a server with recorded errors is better. */
  hangs?: true;
  /** Failures recorded against it since an operator last started the group. */
  errors: number;
  intent: Intent;
  /** The latest version of the intent whose move has been dealt with. */
  served: number;
  /** The checks that no recovery has made pass yet. Left out: there are none, or the sender is of an earlier release. */
  incidents?: readonly IncidentNews[];
}

/** An incident (`recovery/incident.ts`). */
export interface IncidentNews {
  monitor: string;
  /** Empty if the sender has adopted the group, and does not know yet whether the check passes. */
  failedOn: readonly string[];
  /** The time that the service normally needs to start, in milliseconds. Left out: it was never measured. */
  startTookMs?: number;
}

/** The wish of operators (and failback) for a group. The highest version wins everywhere. */
export interface Intent {
  /** A counter that increases with each request. The highest version wins on all servers. */
  version: number;
  /** True when the group should be online. */
  run: boolean;
  /** The target server of a one-time move. */
  to?: string;
  /** True if a monitor requested the move as a failover. The servers' recorded errors then remain. */
  recovery?: true;
  /** Present if a freeze of the group has been requested. */
  frozen?: Frozen;
  /** The operator, or the part of the cluster, that asked; for the journal. */
  by: Asker;
}

/** The operator's note on a freeze, for people. */
export interface Frozen {
  /** The reason given for the freeze; at most 200 characters. */
  reason?: string;
  /** How long the freeze should last, in milliseconds; absent if not given. It does not end by itself. */
  forMs?: number;
  /** How long the freeze has lasted, in milliseconds; absent if it has just begun, or without `forMs`. */
  lastedMs?: number;
}

/** Returns the record by which the sender decides as a voter, on its disk or not yet. */
export function decided({ voteRecord, promise }: Pick<GroupNews, "voteRecord" | "promise">): VoteRecord {
  return promise ?? voteRecord;
}

/**
 * Returns whether one process made both. Then the later one contains everything of the earlier one that still matters.
 */
export function ofOneLife(a: Heartbeat, b: Heartbeat): boolean {
  return a.from === b.from && a.incarnation === b.incarnation;
}

/**
 * Returns whether `a` overrules `b`. Two servers may have been asked for different things at the same time. Of two
 * different intents with the same version, exactly one overrules the other, and one that stops the group goes before
 * one that runs it.
 */
export function overrules(a: Intent, b: Intent): boolean {
  if (a.version !== b.version) return a.version > b.version;
  if (a.run !== b.run) return !a.run;
  if (a.to === b.to && a.by === b.by && a.frozen === b.frozen) return false;
  return textOf(a) > textOf(b);
}

function textOf({ to, by, frozen }: Intent): string {
  if (frozen === undefined) return `${to ?? ""} ${keyOf(by)}`;
  // Each server counts for itself how long it has lasted.
  return `${to ?? ""} ${keyOf(by)} frozen ${frozen.forMs ?? ""} ${frozen.reason ?? ""}`;
}

/** Returns the same text for the same facts, in whatever order they came over the wire. */
function keyOf(value: unknown): string {
  if (typeof value !== "object" || value === null) return String(value);
  return Object.entries(value).map(([fact, each]) => `${fact} ${keyOf(each)}`).sort().join(" ");
}

/** Votes on the move (`vote_transfer.ts`). */
export interface VoteTransferNews {
  /** "Hold these votes for me": server -> serial number of the vote transfer. */
  give?: { to: string; votes: Record<string, number> };
  /** "I left, I am back, give me my vote back." `votes`: all that were given with it. */
  ask?: { to: string; serial: number; votes: Record<string, number> };
  /** Votes held for others. */
  held: Record<string, number>;
  /** Vote transfers that are over: the vote is back with its server, or never came. */
  closed: Record<string, number>;
  /** Servers whose vote the sender may have passed on, or given back, and forgotten. */
  unsure: string[];
  /** How long the sender's votes may still have to wait because of promises under an earlier file, in milliseconds. */
  detectionMs: number;
}
