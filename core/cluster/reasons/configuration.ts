/**
 * The reasons why an agent does not run the configuration on its disk yet, and why a new configuration is refused. They
 * are declared in the engine because the journal, the status and the problems contain them; the engine's decisions
 * don't depend on them. `core/messages/config.ts` has the message of each kind. Kinds and fields are public names, in
 * which "file" means the configuration (`cluster.yaml`), "unheard" unreachable, and "copy" a replica.
 *
 * @module
 */
import type { Union } from "./kinds.ts";

/**
 * Why groups must be down before a configuration is committed.
 *
 * - `removed`: it no longer has them.
 * - `timing`: at cluster version 1, the leases of one configuration are not safe with the detection time of the other.
 * - `witness`: two witnesses at once could give their votes to two servers.
 * - `regrouped`: another group may get one of their resources.
 * - `no-witness`: a server with the old configuration could still get the vote of the removed witness.
 */
export type DownWhy = "removed" | "timing" | "witness" | "regrouped" | "no-witness";

/**
 * The reason that rules out undoing a change. `servers`: it alters servers, votes or the witness. `storage`: changed
 * storage has been started.
 */
export type UndoBlocker = "servers" | "storage";

/** A start that has failed because of a configuration change. */
export interface FailedChange {
  /** The group that did not start. */
  group: string;
  /** The server on which its start failed. */
  server: string;
  /** The resource or monitor that failed. */
  name: string;
  /** A description of the failure. */
  message: string;
}

/** An error that testing a configuration has found before its commit. */
export interface ConfigMistake {
  /** `check`: a changed check fails. `preflight`: a changed resource can't start. `script`: a drop-in does not parse. */
  kind: "check" | "preflight" | "script";
  server: string;
  /** The monitor, resource or type. */
  name: string;
  message: string;
}

/** The state of a rollback, which begins when no agent can start with a configuration, or a group can't. */
export type Rollback = Union<{
  "begun": unknown;
  /** The configuration that failed was itself the result of a rollback. */
  "not-twice": unknown;
  "unheard": { server: string };
  "no-majority": unknown;
  "barred": { bar: UndoBlocker };
  /** A server may still start the changed storage. */
  "storage-pending": unknown;
  "failed": { message: string };
}>;

/**
 * Why no agent can start with a configuration. `ended-early`: `starts` agents exited within `withinMs` of their start.
 */
export type StartFailure = Union<{
  "failed": { message: string };
  "ended-early": { starts: number; withinMs: number };
}>;

/** The kinds of {@linkcode ReloadWait}, and their fields. */
export interface ReloadWaits {
  /** `server` has to restart before this one. `is`: its condition. */
  "comes-before": { server: string; is: "unheard" | "behind" | "without-vote" };
  "no-majority": unknown;
  /** Groups are online here, and the operator did not allow moving them. */
  "may-not-move": { groups: readonly string[] };
  "no-taker": { group: string };
  /** The group has left this server, and is not online elsewhere yet. */
  "settles": { group: string };
  /** These groups move away before this server loads the configuration. */
  "moves": { groups: readonly { group: string; to: string }[] };
  /** These groups stop here, and start again with the new configuration. */
  "stops": { groups: readonly string[] };
  /** These groups must stop on other servers before this one switches to the new set of votes. */
  "stop-elsewhere": { groups: readonly string[] };
  /** The configuration removes `server`, where part of a group is still active. */
  "leaver-carries": { server: string };
  /** The groups here would have no majority until these new servers are reachable. */
  "newcomers": { servers: readonly string[] };
  "restarts": unknown;
  "fetches": { server: string; generation: number };
  /** `message`: why the edited file can't be used. Absent if it is valid. */
  "changed-by-hand": { path: string; message?: string };
  /** The agent has started with an edited file, and these servers have not. `message`: why the commit was refused. */
  "presented": { path: string; servers: readonly string[]; message?: string };
  /** The committed configuration can't be loaded with the drop-ins in the directory `plugins`. */
  "drop-ins-unusable": { message: string };
  /** `message`: the underlying error. */
  "failed": { message: string };
  /** No agent can start here with the configuration. */
  "rejected": { failure: StartFailure; rollback: Rollback };
  /** A group does not start with the configuration. `rollback` is absent if the failure may have another cause. */
  "group-fails": { failure: FailedChange; rollback?: Rollback };
}

/** The conditions that an agent waits for before it runs the configuration on its disk. */
export type ReloadWait = Union<ReloadWaits>;

/** The changes that a running agent has reloaded. The lists contain names. */
export interface ReloadedChanges {
  monitors: readonly string[];
  /** Groups whose resources have changed options. */
  options: readonly string[];
  /** Groups whose rules have changed. */
  rules: readonly string[];
  added: readonly string[];
  tieBreakers: boolean;
  /** True if the witness is the same, but its name or timeout has changed. */
  witness: boolean;
  /** Whatever else has changed, if anything. */
  more?: readonly ("servers" | "times" | "removed groups")[];
}

/** The kinds of {@linkcode ApplyObstacle}, and their fields. */
export interface ApplyObstacles {
  "unheard": { server: string };
  "frozen": { group: string };
  /** These groups are up, and must be down first. `old`: the servers whose older version of Baton is the reason. */
  "up": { groups: readonly string[]; why: DownWhy; old?: readonly string[] };
  /** The configuration removes `server`, which is still running. */
  "still-runs": { server: string };
  /** The servers in `leave` may have data of the group that none of the servers in `stay` has. */
  "takes-data": { group: string; leave: readonly string[]; stay: readonly string[] };
  /** `restart`: whole agents restart, not only the groups. */
  "has-to-move": { groups: readonly { group: string; server: string }[]; restart: boolean };
  /** The `absent` servers are down, and would return with the old configuration. */
  "returns-with-old-file": { absent: readonly string[]; why: DownWhy };
  /** The server that received the request does not have the latest configuration. */
  "file-behind": { generation: number };
  /**
   * These servers may have a later configuration, whose generation is noted in a record of the witness (a *stamp*,
   * `reconfiguration/revisions.ts`).
   */
  "later-file": { generation: number; servers: readonly string[] };
  /** These groups may still be running under the votes of an earlier configuration. */
  "not-seen-down": { groups: readonly string[] };
  "still-retimes": { servers: readonly string[] };
  /** These servers have Baton 0.1.0, and don't run the previous change yet. */
  "still-applies": { servers: readonly string[] };
  "witness-needed": unknown;
  /** These absent servers may not know the new server that removes another one. */
  "unacquainted": { servers: readonly string[] };
  /** The witness has lost a record, and with it any stamp of these absent servers. */
  "record-lost": { servers: readonly string[] };
  /** The change is safe only at this cluster version. `old`: the servers whose version of Baton does not support it. */
  "needs-version": { version: number; old: readonly string[] };
  /** `server` gets new addresses, and its peers could not distinguish its new machine from the old one. */
  "machine-unknown": { server: string };
  /** The group would lose a resource, but has no valid replica of its mirrored data, so it can't be confirmed down. */
  "no-valid-copy": { group: string };
  /** `server` takes part, and the configuration has none of its present addresses. */
  "out-of-reach": { server: string };
  /** Without a witness, nothing would keep `server` from running groups if it returns. */
  "may-return": { server: string };
  /** New servers have no vote until they have received heartbeats from the `absent` ones. */
  "no-votes-yet": {
    added: readonly string[];
    absent: readonly string[];
    inSight: number;
    needed: number;
    total: number;
  };
}

/** A condition that the operator has to change, or to allow, before a configuration can be applied. */
export type ApplyObstacle = Union<ApplyObstacles>;

/** The kinds of {@linkcode ApplyRefusal}, and their fields. */
export interface ApplyRefusals {
  /** This server is already applying a configuration, for the operator `by`. */
  "applying": { by: string };
  "no-majority": unknown;
  "generations-ended": { generation: number };
  "no-such-server": { server: string };
  "not-absent": { server: string };
  "obstacles": { obstacles: readonly ApplyObstacle[] };
  "mistakes": { mistakes: readonly ConfigMistake[] };
  /** These servers did not accept the configuration. Empty if the operation was aborted. */
  "not-accepted": { servers: readonly { server: string; why: ApplyRefusal }[] };
  /** The server `by` is applying another configuration to the cluster. */
  "busy": { by: string };
  "silent": { withinMs: number };
  /** The witness's records were not stamped. `overtaken`: another server is applying a configuration too. */
  "not-stamped": { overtaken: boolean };
  "not-in-place": { message: string };
  /** Like `not-in-place`, but a stamp may have reached the witness, in which case the configuration is committed. */
  "undecided": { message: string };
  "agent-stopping": unknown;
  "no-new-files": unknown;
  /** Another configuration was committed after the request was made. */
  "outdated": { generation: number };
  /** `message`: the underlying error, for example from validation. */
  "failed": { message: string };
}

/** Why a configuration was not applied. */
export type ApplyRefusal = Union<ApplyRefusals>;
