/**
 * The events that the engine and the agent write to the journal, as interfaces that map each `kind` to its fields.
 * `core/messages/journal.ts` has the message of each kind. Kinds and fields are stored, so some keep older names:
 * `file` is the configuration, `carrier` the active server, `swept` the startup cleanup, `heard` reachable, `unclear` a
 * peer whose packets are unusable, `emergency-stop` self-fencing, and `dual-active` split brain.
 *
 * Every journal line already has `server` (its author), `time` and `text` (the message), so no event may use these
 * field names. `me` is the server that writes, and `peer` is another server.
 *
 * @module
 */
import type { DrillJournalEvents } from "./drill.ts";
import type { FailedStopJournalEvents } from "./failed_stop.ts";
import type { FailedChange, ReloadedChanges, ReloadWait, StartFailure } from "./configuration.ts";
import type { NotifyJournalEvents } from "./notify.ts";
import type { RecoveryJournalEvents } from "./recovery.ts";
import type { RepairJournalEvents } from "./repair.ts";
import type { ServiceJournalEvents } from "./service.ts";
import type { PauseJournalEvents } from "./pause.ts";
import type { SwitchJournalEvents } from "./switch.ts";
import type { ReportedFailure, Union } from "./kinds.ts";
import type { ReasonCode } from "./code.ts";
import type { ActiveServer, Condition, Step, UnusableCause, Why } from "./why.ts";
import type { RestartJournalEvents } from "./restart.ts";

/** The fields of an event that concerns a group. */
interface OfGroup {
  group: string;
  epoch?: number;
}

type AcquisitionCause = "start" | "failover" | "move";

interface OfResource extends OfGroup {
  resource: string;
}

interface OfMonitor {
  monitor: string;
}

/** A failure reported by a plugin, AWS or the operating system. */
interface Failed {
  failure: ReportedFailure;
}

interface PeerJournalEvents {
  "started": { me: string; remembers: boolean };
  "peer-heard": { peer: string; again: boolean };
  "peer-understood": { peer: string };
  "peer-silent": { peer: string; forMs: number };
  /** `frozen`: groups that keep running there without an agent, if any. */
  "peer-left": { peer: string; frozen?: readonly string[]; restarts?: true };
  "peer-unclear": { peer: string; unclear: ReportedFailure & { cause: UnusableCause } };
  /** `peer` acknowledges a heartbeat that was not sent yet. */
  "peer-impossible": { peer: string; me: string };
  "suspended": { forMs: number };
}

interface VoteJournalEvents {
  "votes-same": { peer: string };
  /** `counted`: the peer's votes still count here, because the two configurations differ by at most one vote. */
  "votes-differ": { peer: string; surplus: readonly string[]; missing: readonly string[]; counted: boolean };
  "peer-late": { me: string; peer: string; tookMs: number; detectionMs: number };
  "times-fit": { peer: string; detectionMs: number };
  "times-too-short": { me: string; peer: string; detectionMs: number; neededMs: number };
  /** `name`: the tie-breaker, if there are several. */
  "tie-breaker-reached": { name?: string; again: boolean; message: string };
  "tie-breaker-lost": { name?: string; failure: ReportedFailure };
  "witness-reached": { again: boolean };
  "witness-lost": { failure: ReportedFailure };
  "disk-slow": { me: string; is: Condition; limitMs: number };
  "disk-well": { me: string; tookMs: number };
  "granted": OfGroup & { peer: string; epoch: number };
  "refused": { group: string; peer: string; asked: number; why: Why };
  "vote-given": { me: string; to: string };
  /** This server's durable state is older than the vote transfer. */
  "vote-given-forgotten": { me: string; to: string };
  "vote-given-unconfirmed": { me: string; to: string };
  /** The others would need this server's vote, but a server that has lost its state can't transfer it. */
  "vote-kept": { me: string; unheard: readonly string[] };
  "vote-held": { me: string; votes: readonly string[] };
  "vote-not-taken": { me: string; peer: string; group: string };
  "vote-returned": { to: string; peer: boolean };
}

interface FenceJournalEvents {
  "fencing": { me: string; peer: string; why: Why };
  "fencing-withheld": { me: string; peer: string; why: Why };
  "fence-confirmed": { peer: string; message: string };
  "terminated": { peer: string; instance: string };
  "fence-confirmed-by": { peer: string; by: string };
  "fence-unconfirmed": { peer: string; failure: ReportedFailure };
}

interface GroupJournalEvents {
  "swept": OfGroup;
  /** A service that was running before the installation (`groups/adoption.ts`). */
  "preexisting-found": OfGroup & { me: string };
  "preexisting-adopted": OfGroup & { me: string };
  "preexisting-stopped": OfGroup & { me: string };
  "sweep-failed": OfGroup & Failed & { blocked?: boolean };
  "claim": OfGroup & { me: string; why: Why };
  "claim-lost": OfGroup & { why: Why };
  /** `cause`: taking the group from another server is a `failover`, or a `move` if an operator requested it. */
  "won": OfGroup & { me: string; why: Why; votes: readonly string[]; total: number; cause: AcquisitionCause };
  "epoch-raised": OfGroup & { me: string; peer: string };
  "activated": OfResource;
  /** `next`: the number of the next attempt, out of `tries`. Absent if there is none. */
  "activation-failed": OfResource & Failed & { next?: number; tries: number };
  /** The group continues without the resource, because its final action is `continue`. */
  "left-out": OfResource;
  "online": OfGroup & { tookMs: number };
  "online-without": OfGroup & { without: readonly string[] };
  /** `again`: the resources are activated again afterwards. */
  "deactivating": OfGroup & { again: boolean; why: Why };
  "deactivated": OfResource;
  "deactivation-failed": OfResource & Failed & { again: boolean };
  "released": OfGroup;
  /**
   * This server gives up the group, because a server that can't read its heartbeats may start it. `is`: this server's
   * condition.
   */
  "group-yielded": { group: string; epoch: number; me: string; is: Condition };
  "emergency-stop-relaxed": { group: string; epoch: number };
  "emergency-stop-resumed": { group: string; epoch: number; why: Why };
  /** `switchAgoMs`: how long ago the dead man's switch fired while the agent was stalled; null if it did not. */
  "lease-lost": OfGroup & { why: Why; switchAgoMs: number | null; pauses?: true };
  "emergency-stopped": OfGroup;
  /** `again`: why self-fencing is retried. Absent if the last resort (shutdown or reboot) follows. */
  "emergency-stop-failed": OfGroup & { why: Why; again?: Why };
  "emergency-stop-withheld": OfGroup & { why: Why; again: Why };
  "dual-active": OfGroup & { carriers: readonly ActiveServer[]; stops: string | null };
  /** The wait for another group has timed out. `starts`: the group starts anyway. */
  "start-wait": { group: string; wait: Why; withinMs: number; starts: boolean };
  "stop-wait": { group: string; after: readonly string[] };
  "stop-wait-over": { group: string; after: readonly string[]; withinMs: number };
  "operator-starts": { group: string; by: string };
  "operator-restarts": { group: string; target: string; by: string };
  "operator-stops": { group: string; by: string };
  "operator-moves": { group: string; by: string; to: string };
  /** The group can't be moved to the requested server now. */
  "move-waits": { group: string; to: string; is: Condition | null };
  "intents-ended": { group: string; version: number };
  "operator-resets": { group: string; by: string };
  "operator-drains": { drained: string; by: string; reason: string | null };
  "operator-undrains": { drained: string; by: string };
  "version-raised": { version: number; by: string };
  /** `to`: null if no server can take the group, and it stops anyway. */
  "drain-moves": { group: string; drained: string; to: string | null };
  /** The group stays on the drained server for now. */
  "drain-waits": { group: string; drained: string; why: Why };
  "failback": { group: string; to: string };
  "leaving": { me: string; why: Why };
  "left": { me: string; why: Why };
  "left-at-once": { me: string; why: Why };
}

interface ConfigRevisionJournalEvents {
  "stamp-void": { generation: number };
  "removed-from-file": { me: string; generation: number };
  "handed-over": { group: string };
  "retimed": { group: string; leaseMs: number; stopMs: number };
  "not-retimed": { group: string } & Failed;
  "timing-changed": { generation: number };
  "replacement-waits": { peer: string };
  "replaced": { peer: string };
}

interface FreezeJournalEvents {
  "operator-freezes": { group: string; by: string; reason?: string; forMs?: number };
  "operator-thaws": { group: string; by: string };
  /** The active server can't freeze the group. */
  "freeze-refused": { group: string; why: Why };
  /** The group is in maintenance mode: it needs no lease and no agent from now on. */
  "frozen": OfGroup & { me: string };
  /** The agent has taken control of a frozen group that it found running. */
  "adopted": OfGroup & Partial<Failed>;
  /** Baton can't determine whether a resource of the frozen group is running, so it leaves the group as it is. */
  "adoption-waits": { group: string; resource: string } & Failed;
  /** `thawed`: the freeze has been lifted, so the group starts again. */
  "not-adopted": OfGroup & Failed & { thawed: boolean };
  /** The dead man's switch could not be armed, so the group stays frozen. */
  "not-guarded": OfGroup & Failed;
  /** The group's definition could not be saved, so the next agent would not notice a change in `cluster.yaml`. */
  "freeze-not-noted": { group: string; message: string };
  "thawed": { group: string; me: string };
  /**
   * Operator `by` has confirmed that `peer` is off, which ends the group's pin: the voters' record that it is frozen
   * there.
   */
  "pin-ended": { group: string; peer: string; by: string };
}

interface ReplicaJournalEvents {
  /** From now on, only the replicas on the servers in `current` have every acknowledged write. */
  "data-current": OfGroup & { epoch: number; current: readonly string[] };
  /** A majority has persisted that the replicas on the servers in `without` are stale, so writes resume. */
  "goes-on-without": OfGroup & { without: readonly string[]; votes: readonly string[] };
  /** `me` may run the group, although some writes may exist only on `peer`. */
  "operator-discards": { group: string; by: string; peer: string; me: string };
}

interface MonitorJournalEvents {
  "monitor-forced": OfMonitor & { by: string };
  "monitor-released": OfMonitor & { by: string };
  /** `forMs`: null if the suspension has no end. */
  "monitor-suspended": OfMonitor & { by: string; reason: string | null; forMs: number | null };
  /** `by`: null if the suspension has expired. */
  "monitor-resumed": OfMonitor & { by: string | null };
  "monitor-slow": OfMonitor & { tookMs: number; ofMs: number };
  /** A tolerated failure: number `failures` in a row, of the `of` that put the monitor in error. */
  "monitor-failed": OfMonitor & Failed & { failures: number; of: number };
  "monitor-error": OfMonitor & Failed;
  /** The first failure after a start. Failures do not count for `leftMs` more. */
  "monitor-not-yet": OfMonitor & Failed & { leftMs: number };
  /** The monitor has not passed since the start of its target. */
  "grace-over": OfMonitor & { withinMs: number };
  "monitor-warning": OfMonitor & Failed;
  "monitor-unknown": OfMonitor & Failed;
  "monitor-normal": OfMonitor & { again: boolean };
  /** `first`: the step's script runs first, and the step itself follows. */
  "recovery": OfMonitor & { taken: Step; first: boolean };
  "recovery-moves": OfMonitor & { taken: Step; groups: readonly { group: string; to: string }[] };
  /** The recovery keeps repeating without fixing anything. */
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

interface FinalActionJournalEvents {
  /** `instead`: the configured action, if it was replaced because no other server could run the groups. */
  "final-action": OfAction & { instead?: string };
  "final-action-suppressed": OfAction & { because: Why };
  "final-action-withheld": OfAction;
  "power-allowed": unknown;
  /** The server runs with `--no-power`. */
  "no-power": { me: string };
}

interface EngineJournalEvents
  extends
    PeerJournalEvents,
    VoteJournalEvents,
    FenceJournalEvents,
    GroupJournalEvents,
    ConfigRevisionJournalEvents,
    FreezeJournalEvents,
    ReplicaJournalEvents,
    MonitorJournalEvents,
    FinalActionJournalEvents {}

/** A resource, or the witness, that failed to load what it needs. */
export interface Unprepared extends Failed {
  name: string;
}

/** Why a server's history database can't be written now: because of its disk, its file or its thread. */
export interface HistoryTrouble {
  kind: "full" | "damaged" | "other-version" | "failed" | "slow" | "no-thread";
  /** The system's error message; empty for `slow`. */
  message: string;
}

/**
 * The credentials of an API request. `own`: the token that only this server's own commands can read. `view`, `operate`:
 * a token from `baton token`. `blocked`: the token was not checked, because too many wrong ones came from its address.
 */
export type Credentials = "own" | "view" | "operate" | "none" | "wrong" | "blocked";

/** The events of the agent, outside the engine. */
interface AgentJournalEvents {
  /** The result of checking whether the fence could power off `peer`. */
  "fence-ready": { fence: string; peer: string; found: ReportedFailure };
  "fence-unready": { fence: string; peer: string; status: "warning" | "error" | "unknown"; found: ReportedFailure };
  /** `message`: the preflight's report on whether the server could take over the group. */
  "preflight-ready": { group: string; message: string };
  "preflight-unready": { group: string; message: string };
  /** `waiting`: servers that do not have the first key yet. */
  "key-changed": { accepted: number; waiting: readonly string[] };
  "key-unusable": { message: string };
  /**
   * An operation was requested over the API from the address `from`. `by`: the name that the caller gave. `token`:
   * absent in records of agents that did not log it. `asked`: the fields of the request. `refused`: why it was refused;
   * null if it was accepted.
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
  /**
   * An operation was refused because of its token. `unrecorded`: the number of earlier refusals that were not logged.
   */
  "operation-denied": { operation: string; from: string; token: Credentials; unrecorded: number };
  /** Wrong tokens have come from an address, which is now blocked for `forMs`. */
  "tokens-refused": { from: string; count: number; forMs: number };
  /** The tokens of the API, or its certificate, can't be read; the earlier ones stay in use. */
  "access-unusable": { message: string };
  "state-folder-lost": { dir: string; message: string };
  "state-folder-back": { dir: string };
  "history-waits": { problem: HistoryTrouble };
  "history-back": unknown;
  /** The history file was corrupt. It was moved to `path`, and a new one was created. */
  "history-damaged": { path: string };
  /** The state can't be written, so the agent exits. */
  "state-lost": { message: string };
  /** An internal error in the agent. `again`: a second one, during the shutdown that the first one caused. */
  "broken": { message: string; again: boolean };
  "check-leftovers": OfMonitor & { count: number; processes: string };
  /** The group is down, but processes that were started for it still run. */
  "leftovers": { group: string; me: string; processes: string };
  "file-in-place": { digest: string; generation: number; by: string };
  "file-fetched": { generation: number; peer: string };
  "file-goes-on": { digest: string; changes: ReloadedChanges };
  "file-restarts": { digest: string };
  "file-changed-by-hand": { path: string; message?: string };
  /** A commit has replaced a file whose edits were not in use. `kept` is the path of its copy. */
  "file-set-aside": { path: string; kept: string };
  "file-warning": { path: string; message: string };
  "file-not-taken-up": { why: ReloadWait };
  /** No agent can start with the new configuration, so this one runs the previous one, which is at `before`. */
  "file-rejected": { digest: string; why: StartFailure; before: string };
  /** A group does not start with the configuration of this generation. */
  "change-failed": { generation: number; failure: FailedChange };
  /** A resource or the witness failed to preload what it needs to act quickly later. */
  "not-prepared": Unprepared & { about: ReasonCode; group?: string };
  /** The mirror of the resource `name` is failing on this server. */
  "mirror-failed": Unprepared & { group: string };
  /** The mirror is no longer configured on this server, so the agent has taken it down. */
  "mirror-removed": { name: string };
  "mirror-not-removed": Unprepared;
}

/** Problems with the state that the previous agent has persisted. */
interface SavedStateJournalEvents {
  /** The file is renamed to `kept`. */
  "state-unreadable": { path: string; message: string; kept: string };
  "state-missing": { path: string };
  /** The state was written on another machine, or by an earlier instance of this one. */
  "state-elsewhere": { me: string; path: string; message: string };
  /** The saved operator requests about `names` (groups, servers and monitors) are invalid, and were dropped. */
  "wishes-forgotten": { path: string; names: readonly string[] };
}

/** The watchdog, and the dead man's switches of the groups. */
interface SafeguardJournalEvents {
  "watchdog-not-set": { device: string; message: string };
  /** The watchdog's driver never allows it to be stopped. */
  "watchdog-unstoppable": { device: string };
  /** The watchdog is not required, so the agent, or the group that is starting, continues without it. */
  "watchdog-unused": { without: "agent" | "group"; message: string };
  /** The watchdog is no longer fed, so it will reset the machine. */
  "watchdog-starves": { device: string; resetMs: number };
  "watchdog-not-fed": { device: string; message: string };
  "watchdog-withheld": { device: string };
}

/** Why a packet, an RPC request or a connection from another agent is rejected. */
export interface TrafficRefusals {
  "other-version": unknown;
  "no-key": unknown;
  /** The sender has the cluster key, but the content is not a valid heartbeat of this version. */
  "unreadable": { message: string };
  /** The request was modified in transit, or is addressed to another server. */
  "not-sealed": unknown;
  "no-peer": { peer: string };
  "no-peer-address": unknown;
  /** It was authenticated as coming from `peer`, but names another server as its sender. */
  "other-sender": { peer: string };
  /** A second server has the name of `peer`. */
  "second-sender": { peer: string };
}

/** One of {@linkcode TrafficRefusals}. */
export type TrafficRefusal = Union<TrafficRefusals>;

/** Errors on the interconnect. `times`: the number of occurrences since the last entry about the same error. */
interface TrafficJournalEvents {
  /** `from`: the address of the latest sender. */
  "traffic-refused": { what: "packet" | "question" | "connection"; why: TrafficRefusal; from?: string; times: number };
  "heartbeat-too-large": { maxBytes: number; times: number };
  "packets-dropped": { peer: string; waiting: number; times: number };
  "packet-not-sent": { what: string; address: string; message: string; times: number };
  /** Further errors, beyond the number of distinct errors that are counted separately. */
  "more-trouble": { times: number };
}

interface DropInJournalEvents {
  "drop-in-killed": { dropIn: string; message: string };
  /** Several drop-ins shared the process. One of `suspects` is the cause. */
  "drop-ins-killed": { count: number; suspects: readonly string[]; message: string };
  /** From now on the drop-in has a process of its own. */
  "drop-in-apart": { dropIn: string; message: string };
  "drop-in-renewed": { dropIn: string };
  /** The new version can't be used. */
  "drop-in-outdated": { dropIn: string; message: string };
}

/** All journal events: a map from each kind to its fields. */
export interface JournalEvents
  extends
    EngineJournalEvents,
    AgentJournalEvents,
    DrillJournalEvents,
    FailedStopJournalEvents<Why>,
    NotifyJournalEvents,
    RecoveryJournalEvents,
    RepairJournalEvents,
    ServiceJournalEvents,
    PauseJournalEvents<Why>,
    RestartJournalEvents,
    SwitchJournalEvents,
    SavedStateJournalEvents,
    SafeguardJournalEvents,
    TrafficJournalEvents,
    DropInJournalEvents {}

/** A journal event. */
export type JournalEvent = Union<JournalEvents>;

/** An error on the interconnect, without the fields that vary between its occurrences. */
export type TrafficError = Union<
  {
    [Kind in keyof TrafficJournalEvents]: Omit<TrafficJournalEvents[Kind], "times" | "from">;
  }
>;

/**
 * The kinds that report an operator's request. They share one code, and their messages are in the table of operations.
 */
export type OperatorKind = Extract<keyof JournalEvents, `operator-${string}`>;
