/**
 * The events that an engine, or the agent around it, writes into the journal.
 *
 * Each line of the journal already has the `server` that wrote it, the `time`, and the sentence as `text`, so no fact
 * has one of these names. `me` is the server that writes, `peer` another server.
 *
 * @module
 */
import type { DrillHappenings } from "./drill.ts";
import type { FailedStopHappenings } from "./failed_stop.ts";
import type { FailedChange, FileWait, StartFailure, TakenUp } from "./file.ts";
import type { NotifyHappenings } from "./notify.ts";
import type { PauseHappenings } from "./pause.ts";
import type { SwitchHappenings } from "./switch.ts";
import type { Said, Union } from "./kinds.ts";
import type { ReasonCode } from "./code.ts";
import type { Carrier, Condition, Obscurity, Step, Why } from "./why.ts";
import type { RestartHappenings } from "./restart.ts";

/** The facts of a group when something happens to it. */
interface OfGroup {
  group: string;
  epoch?: number;
}

type Coming = "start" | "failover" | "move";

interface OfResource extends OfGroup {
  resource: string;
}

interface OfMonitor {
  monitor: string;
}

/** A failure in words from outside. */
interface Failed {
  failure: Said;
}

interface PeerHappenings {
  "started": { me: string; remembers: boolean };
  "peer-heard": { peer: string; again: boolean };
  "peer-understood": { peer: string };
  "peer-silent": { peer: string; forMs: number };
  /** `frozen`: groups that go on there without an agent. Left out: there is none. */
  "peer-left": { peer: string; frozen?: readonly string[]; restarts?: true };
  "peer-unclear": { peer: string; unclear: Said & { cause: Obscurity } };
  /** `peer` acknowledges a heartbeat that was not sent yet. */
  "peer-impossible": { peer: string; me: string };
  "suspended": { forMs: number };
}

interface VoteHappenings {
  "votes-same": { peer: string };
  /** `counted`: its votes still count here, because the two files differ by one vote at most. */
  "votes-differ": { peer: string; surplus: readonly string[]; missing: readonly string[]; counted: boolean };
  "peer-late": { me: string; peer: string; tookMs: number; detectionMs: number };
  "times-fit": { peer: string; detectionMs: number };
  "times-too-short": { me: string; peer: string; detectionMs: number; neededMs: number };
  /** `name`: the tie-breaker, if there are several. */
  "tie-breaker-reached": { name?: string; again: boolean; message: string };
  "tie-breaker-lost": { name?: string; failure: Said };
  "witness-reached": { again: boolean };
  "witness-lost": { failure: Said };
  "disk-slow": { me: string; is: Condition; limitMs: number };
  "disk-well": { me: string; tookMs: number };
  "granted": OfGroup & { peer: string; epoch: number };
  "refused": { group: string; peer: string; asked: number; why: Why };
  "vote-given": { me: string; to: string };
  /** This memory is older than the vote transfer. */
  "vote-given-forgotten": { me: string; to: string };
  "vote-given-unconfirmed": { me: string; to: string };
  /** The others would need the vote, but a server without memory can't give it away. */
  "vote-kept": { me: string; unheard: readonly string[] };
  "vote-held": { me: string; votes: readonly string[] };
  "vote-not-taken": { me: string; peer: string; group: string };
  "vote-returned": { to: string; peer: boolean };
}

interface FenceHappenings {
  "fencing": { me: string; peer: string; why: Why };
  "fencing-withheld": { me: string; peer: string; why: Why };
  "fence-confirmed": { peer: string; message: string };
  "terminated": { peer: string; instance: string };
  "fence-confirmed-by": { peer: string; by: string };
  "fence-unconfirmed": { peer: string; failure: Said };
}

interface GroupHappenings {
  "swept": OfGroup;
  /** A service that was running before the installation (`groups/adoption.ts`). */
  "preexisting-found": OfGroup & { me: string };
  "preexisting-adopted": OfGroup & { me: string };
  "preexisting-stopped": OfGroup & { me: string };
  "sweep-failed": OfGroup & Failed & { blocked?: boolean };
  "claim": OfGroup & { me: string; why: Why };
  "claim-lost": OfGroup & { why: Why };
  /** `cause`: a `failover` takes the group from another server, unless an operator has asked for that `move`. */
  "won": OfGroup & { me: string; why: Why; votes: readonly string[]; total: number; cause: Coming };
  "epoch-raised": OfGroup & { me: string; peer: string };
  "activated": OfResource;
  /** `next`: the number of the next try, of `tries`. Left out: there is none. */
  "activation-failed": OfResource & Failed & { next?: number; tries: number };
  /** The final action of the resource says `continue`. */
  "left-out": OfResource;
  "online": OfGroup & { tookMs: number };
  "online-without": OfGroup & { without: readonly string[] };
  /** `again`: the resources are activated again afterwards. */
  "deactivating": OfGroup & { again: boolean; why: Why };
  "deactivated": OfResource;
  "deactivation-failed": OfResource & Failed & { again: boolean };
  "released": OfGroup;
  /** `switchAgoMs`: the agent stood still, and the dead man's switch acted so long ago; null if it did not. */
  "group-yielded": { group: string; epoch: number; me: string; is: Condition };
  "emergency-stop-relaxed": { group: string; epoch: number };
  "emergency-stop-resumed": { group: string; epoch: number; why: Why };
  "lease-lost": OfGroup & { why: Why; switchAgoMs: number | null; pauses?: true };
  "emergency-stopped": OfGroup;
  /** `again`: why the emergency stop is tried again. Left out: the machine ends. */
  "emergency-stop-failed": OfGroup & { why: Why; again?: Why };
  "emergency-stop-withheld": OfGroup & { why: Why; again: Why };
  "dual-active": OfGroup & { carriers: readonly Carrier[]; stops: string | null };
  /** The wait for another group is over; `starts`: the group starts all the same. */
  "start-wait": { group: string; wait: Why; withinMs: number; starts: boolean };
  "stop-wait": { group: string; after: readonly string[] };
  "stop-wait-over": { group: string; after: readonly string[]; withinMs: number };
  "operator-starts": { group: string; by: string };
  "operator-restarts": { group: string; target: string; by: string };
  "operator-stops": { group: string; by: string };
  "operator-moves": { group: string; by: string; to: string };
  /** The group can't be moved to the wanted server now. */
  "move-waits": { group: string; to: string; is: Condition | null };
  "intents-ended": { group: string; version: number };
  "operator-resets": { group: string; by: string };
  "operator-drains": { drained: string; by: string; reason: string | null };
  "operator-undrains": { drained: string; by: string };
  "version-raised": { version: number; by: string };
  /** `to`: null if no server can take the group, and it stops all the same. */
  "drain-moves": { group: string; drained: string; to: string | null };
  /** The group stays on the drained server for now. */
  "drain-waits": { group: string; drained: string; why: Why };
  "failback": { group: string; to: string };
  "leaving": { me: string; why: Why };
  "left": { me: string; why: Why };
  "left-at-once": { me: string; why: Why };
}

interface EditionHappenings {
  "stamp-void": { generation: number };
  "removed-from-file": { me: string; generation: number };
  "handed-over": { group: string };
  "retimed": { group: string; leaseMs: number; stopMs: number };
  "not-retimed": { group: string } & Failed;
  "timing-changed": { generation: number };
  "replacement-waits": { peer: string };
  "replaced": { peer: string };
}

interface FreezeHappenings {
  "operator-freezes": { group: string; by: string; reason?: string; forMs?: number };
  "operator-thaws": { group: string; by: string };
  /** The carrier can't freeze the group. */
  "freeze-refused": { group: string; why: Why };
  /** The group needs no lease and no agent from now on. */
  "frozen": OfGroup & { me: string };
  /** The agent goes on with a frozen group that it has found running. */
  "adopted": OfGroup;
  /** Nobody can see whether a resource of the frozen group runs, so it is left as it is. */
  "adoption-waits": { group: string; resource: string } & Failed;
  /** `thawed`: the group is not to be frozen any more, so it starts again. */
  "not-adopted": OfGroup & Failed & { thawed: boolean };
  /** The dead man's switch could not be armed, so the group stays frozen. */
  "not-guarded": OfGroup & Failed;
  /** The next agent could not notice that `cluster.yaml` describes the group differently. */
  "freeze-not-noted": { group: string; message: string };
  "thawed": { group: string; me: string };
  /** `by` is certain that `peer` is off, where the group was frozen. */
  "pin-ended": { group: string; peer: string; by: string };
}

interface CopyHappenings {
  /** From now on only the copies of the servers `current` have every confirmed write. */
  "data-current": OfGroup & { epoch: number; current: readonly string[] };
  /** A majority remembers that the copies of the servers `without` are old, so writes go on. */
  "goes-on-without": OfGroup & { without: readonly string[]; votes: readonly string[] };
  /** `me` may carry the group although only `peer` may have some of its writes. */
  "operator-discards": { group: string; by: string; peer: string; me: string };
}

interface MonitorHappenings {
  "monitor-forced": OfMonitor & { by: string };
  "monitor-released": OfMonitor & { by: string };
  /** `forMs`: null if the suspension has no end. */
  "monitor-suspended": OfMonitor & { by: string; reason: string | null; forMs: number | null };
  /** `by`: null if the time of the suspension is over. */
  "monitor-resumed": OfMonitor & { by: string | null };
  "monitor-slow": OfMonitor & { tookMs: number; ofMs: number };
  /** The failure does not count yet. It is the `number`th in a row, of `of`. */
  "monitor-failed": OfMonitor & Failed & { failures: number; of: number };
  "monitor-error": OfMonitor & Failed;
  /** The first failure after a start. Failures do not count for `leftMs` more. */
  "monitor-not-yet": OfMonitor & Failed & { leftMs: number };
  /** The monitor has not passed since the start of its target. */
  "grace-over": OfMonitor & { withinMs: number };
  "monitor-warning": OfMonitor & Failed;
  "monitor-unknown": OfMonitor & Failed;
  "monitor-normal": OfMonitor & { again: boolean };
  /** `first`: the script before the step. */
  "recovery": OfMonitor & { taken: Step; first: boolean };
  "recovery-moves": OfMonitor & { taken: Step; groups: readonly { group: string; to: string }[] };
  /** The recovery begins again and again, and repairs nothing. */
  "recovery-loops": OfMonitor & { times: number };
  "recovery-script-ended": OfMonitor & { before: Step["step"] | null };
  "recovery-script-failed": OfMonitor & Failed & { before: Step["step"] | null };
  "recovery-shared": OfMonitor & { other: string };
  "recovery-unreachable": OfMonitor & { skipped: Step["step"] | null };
  "recovery-not-needed": OfMonitor & { skipped: Step["step"] };
  "recovery-suspended": OfMonitor & { skipped: Step["step"] };
  "recovery-frozen": OfMonitor & { group: string };
  "failover-skipped": OfMonitor & { group: string; why: Why; taken: Step };
}

/** The subject of a final action. */
interface OfAction {
  action: string;
  why: Why;
  group?: string;
  resource?: string;
  monitor?: string;
}

interface FinalHappenings {
  /** `instead`: the action in the file, if no other server could carry. */
  "final-action": OfAction & { instead?: string };
  "final-action-suppressed": OfAction & { because: Why };
  "final-action-withheld": OfAction;
  "power-allowed": unknown;
  /** The server runs with `--no-power`. */
  "no-power": { me: string };
}

interface EngineHappenings
  extends
    PeerHappenings,
    VoteHappenings,
    FenceHappenings,
    GroupHappenings,
    EditionHappenings,
    FreezeHappenings,
    CopyHappenings,
    MonitorHappenings,
    FinalHappenings {}

/** A resource, or the witness, that failed to load what it needs. */
export interface Unprepared extends Failed {
  name: string;
}

/** Why the history of a server can't be written now: because of its disk, its file or its thread. */
export interface HistoryTrouble {
  kind: "full" | "damaged" | "other-version" | "failed" | "slow" | "no-thread";
  /** Words of the system; for `slow`, empty. */
  message: string;
}

/**
 * The credentials of a request to the API: the token that only this server's own commands can read, a token of `baton
 * token`, no token, a wrong one, or one that was not looked at, because too many wrong ones came from its address.
 */
export type Credentials = "own" | "view" | "operate" | "none" | "wrong" | "blocked";

/** The events in the agent around the engine. */
interface AgentHappenings {
  /** The result of the check whether the fence could stop `peer`. */
  "fence-ready": { fence: string; peer: string; found: Said };
  "fence-unready": { fence: string; peer: string; status: "warning" | "error" | "unknown"; found: Said };
  /** `message`: whether a server could take the group, in the words of its preflight. */
  "preflight-ready": { group: string; message: string };
  "preflight-unready": { group: string; message: string };
  /** `waiting`: servers that do not have the first key yet. */
  "key-changed": { accepted: number; waiting: readonly string[] };
  "key-unusable": { message: string };
  /**
   * Somebody who calls himself `by` has requested an operation over the API, from the address `from`. `token`: absent
   * in records of agents that did not note it. `asked`: the fields of the request. `refused`: why it was refused; null
   * if it was accepted.
   */
  "operation": {
    operation: string;
    by: string;
    from: string;
    token?: Credentials;
    asked: Readonly<Record<string, string>>;
    refused: string | null;
    group?: string;
    monitor?: string;
  };
  /** An operation was refused because of its token. `unrecorded`: so many before it have no line of their own. */
  "operation-denied": { operation: string; from: string; token: Credentials; unrecorded: number };
  /** Wrong tokens have come from an address, which is not heard for a while. */
  "tokens-refused": { from: string; count: number; forMs: number };
  /** The tokens of the API, or its certificate, can't be read; the earlier ones stay in use. */
  "access-unusable": { message: string };
  "state-folder-lost": { dir: string; message: string };
  "state-folder-back": { dir: string };
  "history-waits": { problem: HistoryTrouble };
  "history-back": unknown;
  /** The file of the history made no sense. It is now at `path`, and a new one has begun. */
  "history-damaged": { path: string };
  /** The state can't be written, so the agent ends. */
  "state-lost": { message: string };
  /**
   * Something failed in the agent that must not fail; `again`: it failed while the agent was leaving because of that.
   */
  "broken": { message: string; again: boolean };
  "check-leftovers": OfMonitor & { count: number; processes: string };
  /** The group is down, but processes that were started for it still run. */
  "leftovers": { group: string; me: string; processes: string };
  "file-in-place": { digest: string; generation: number; by: string };
  "file-fetched": { generation: number; peer: string };
  "file-goes-on": { digest: string; changes: TakenUp };
  "file-restarts": { digest: string };
  "file-changed-by-hand": { path: string; message?: string };
  /** A commit has replaced a file whose edits were not in use. `kept` is the path of its copy. */
  "file-set-aside": { path: string; kept: string };
  "file-warning": { path: string; message: string };
  "file-not-taken-up": { why: FileWait };
  /** No agent can start with the new file, so this one runs the previous one, which `before` holds. */
  "file-rejected": { digest: string; why: StartFailure; before: string };
  /** A group does not start with the configuration of this generation. */
  "change-failed": { generation: number; failure: FailedChange };
  /** A resource or the witness can't load what it needs to be quick later. */
  "not-prepared": Unprepared & { about: ReasonCode; group?: string };
  /** The mirror of the resource `name` does not do what it has to do on this server. */
  "mirror-failed": Unprepared & { group: string };
  /** The file has no such mirror on this server any more, so the agent has taken it down. */
  "mirror-removed": { name: string };
  "mirror-not-removed": Unprepared;
}

/** The state that an agent finds from the one before it. */
interface MemoryHappenings {
  /** The file is renamed to `kept`. */
  "state-unreadable": { path: string; message: string; kept: string };
  "state-missing": { path: string };
  /** The state was written on another machine, or by an earlier life of this one. */
  "state-elsewhere": { me: string; path: string; message: string };
  /** The saved requests of operators about `names` can't be true. These are groups, servers and monitors. */
  "wishes-forgotten": { path: string; names: readonly string[] };
}

/** The watchdog, and the dead man's switches of the groups. */
interface SafeguardHappenings {
  "watchdog-not-set": { device: string; message: string };
  /** Its driver never lets it be stopped. */
  "watchdog-unstoppable": { device: string };
  /** It is not required, so the agent, or the group that starts, goes on without it. */
  "watchdog-unused": { without: "agent" | "group"; message: string };
  /** It is not fed any more, so it resets the machine. */
  "watchdog-starves": { device: string; resetMs: number };
  "watchdog-not-fed": { device: string; message: string };
  "watchdog-withheld": { device: string };
}

/** The reasons for which a packet, a question or a connection is not taken in. */
export interface Refusals {
  "other-version": unknown;
  "no-key": unknown;
  /** Its sender has the key, but its content can't be a heartbeat of this version. */
  "unreadable": { message: string };
  /** The question was changed on its way, or is for another server. */
  "not-sealed": unknown;
  "no-peer": { peer: string };
  "no-peer-address": unknown;
  /** It was sealed by `peer`, and names another server. */
  "other-sender": { peer: string };
  /** A second server has the name of `peer`. */
  "second-sender": { peer: string };
}

/** One of {@linkcode Refusals}. */
export type Refusal = Union<Refusals>;

/** Trouble on the interconnect. `times`: how often since the last line about the same. */
interface TrafficHappenings {
  /** `from`: the address of the latest sender. */
  "traffic-refused": { what: "packet" | "question" | "connection"; why: Refusal; from?: string; times: number };
  "heartbeat-too-large": { maxBytes: number; times: number };
  "packets-dropped": { peer: string; waiting: number; times: number };
  "packet-not-sent": { what: string; address: string; message: string; times: number };
  /** More kinds of trouble than are told apart. */
  "more-trouble": { times: number };
}

interface DropInHappenings {
  "drop-in-killed": { dropIn: string; message: string };
  /** Several drop-ins shared the process. One of `suspects` is the cause. */
  "drop-ins-killed": { count: number; suspects: readonly string[]; message: string };
  /** From now on the drop-in has a process of its own. */
  "drop-in-apart": { dropIn: string; message: string };
  "drop-in-renewed": { dropIn: string };
  /** The new version can't be used. */
  "drop-in-outdated": { dropIn: string; message: string };
}

/** The kinds of events, and their facts. */
export interface Happenings
  extends
    EngineHappenings,
    AgentHappenings,
    DrillHappenings,
    FailedStopHappenings<Why>,
    NotifyHappenings,
    PauseHappenings<Why>,
    RestartHappenings,
    SwitchHappenings,
    MemoryHappenings,
    SafeguardHappenings,
    TrafficHappenings,
    DropInHappenings {}

/** An event. */
export type Happening = Union<Happenings>;

/** Trouble on the interconnect, as it is counted. */
export type Trouble = Union<
  {
    [Kind in keyof TrafficHappenings]: Omit<TrafficHappenings[Kind], "times" | "from">;
  }
>;

/** The kinds that tell of an operator's request. They share one code, and their sentences are in the table of operations. */
export type OperatorKind = Extract<keyof Happenings, `operator-${string}`>;
