/**
 * The reasons for which an agent does not run the `cluster.yaml` on its disk yet, and for which a new file is refused.
 * The engine decides nothing by the file; these reasons are here because the journal, the status and the problems have
 * them.
 *
 * @module
 */
import type { Union } from "./kinds.ts";

/**
 * Why groups must be down before a file counts. `removed`: the file does not have them any more. `timing`: at cluster
 * version 1, the leases of one file are not safe with the detection time of the other. `witness`: two witnesses at once
 * could give their vote to two servers. `regrouped`: another group may get one of their resources. `no-witness`: a
 * server with the old file could still get the vote of the removed witness.
 */
export type DownWhy = "removed" | "timing" | "witness" | "regrouped" | "no-witness";

/** `servers`: the change alters servers, votes or the witness. `storage`: changed storage has been started. */
export type UndoBar = "servers" | "storage";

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

/** A mistake that the test of a configuration has found before its commit. */
export interface Mistake {
  /** `check`: a changed check fails. `preflight`: a changed resource can't start. `script`: a drop-in does not parse. */
  kind: "check" | "preflight" | "script";
  server: string;
  /** The monitor, resource or type. */
  name: string;
  message: string;
}

/** The state of a rollback, which begins when no agent can start with a file, or a group can't. */
export type Rollback = Union<{
  "begun": unknown;
  /** The file that failed was itself the result of a rollback. */
  "not-twice": unknown;
  "unheard": { server: string };
  "no-majority": unknown;
  "barred": { bar: UndoBar };
  /** A server may still start the changed storage. */
  "storage-pending": unknown;
  "failed": { message: string };
}>;

/** Why no agent can start with a file. `ended-early`: so many agents ended within this time of their start. */
export type StartFailure = Union<{
  "failed": { message: string };
  "ended-early": { starts: number; withinMs: number };
}>;

/** The kinds of {@linkcode FileWait}, and their facts. */
export interface FileWaits {
  /** `server` restarts before this one. */
  "comes-before": { server: string; is: "unheard" | "behind" | "without-vote" };
  "no-majority": unknown;
  /** Groups are online here, and the operator did not allow that they move. */
  "may-not-move": { groups: readonly string[] };
  "no-taker": { group: string };
  /** The group has left this server, and is not online elsewhere yet. */
  "settles": { group: string };
  /** These groups leave this server before it takes up the file. */
  "moves": { groups: readonly { group: string; to: string }[] };
  /** These groups stop here, and start again with the new file. */
  "stops": { groups: readonly string[] };
  /** These groups have to stop on other servers before this one counts other votes. */
  "stop-elsewhere": { groups: readonly string[] };
  /** The file does not have `server`, which still has something of a group. */
  "leaver-carries": { server: string };
  /** The groups here would have no majority before these new servers are heard. */
  "newcomers": { servers: readonly string[] };
  "restarts": unknown;
  "fetches": { server: string; generation: number };
  /** `message`: why the edited file can't be used. Left out: it is valid. */
  "changed-by-hand": { path: string; message?: string };
  /** The agent has started with an edited file, and these servers have not. `message`: why the commit was refused. */
  "presented": { path: string; servers: readonly string[]; message?: string };
  /** The committed configuration can't be loaded with the drop-ins in the folder `plugins`. */
  "drop-ins-unusable": { message: string };
  /** `message`: the words of the part that failed. */
  "failed": { message: string };
  /** No agent can start here with the file. */
  "rejected": { failure: StartFailure; rollback: Rollback };
  /** A group does not start with the file. `rollback` is absent if the failure may have another cause. */
  "group-fails": { failure: FailedChange; rollback?: Rollback };
}

/** The condition for which an agent waits before it runs the file on its disk. */
export type FileWait = Union<FileWaits>;

/** The differences that a running agent has taken up. The lists have names. */
export interface TakenUp {
  monitors: readonly string[];
  /** Groups with other options of their resources. */
  options: readonly string[];
  /** Groups with other rules. */
  rules: readonly string[];
  added: readonly string[];
  tieBreakers: boolean;
  /** The same witness, with another name or time limit. */
  witness: boolean;
  /** Whatever else has changed. Left out: nothing. */
  more?: readonly ("servers" | "times" | "removed groups")[];
}

/** The kinds of {@linkcode FileObstacle}, and their facts. */
export interface FileObstacles {
  "unheard": { server: string };
  "frozen": { group: string };
  /** `old`: the servers whose release is the reason. */
  "up": { groups: readonly string[]; why: DownWhy; old?: readonly string[] };
  /** The file does not have `server` any more. */
  "still-runs": { server: string };
  /** The servers `leave` may have data of the group that none of those has that `stay`. */
  "takes-data": { group: string; leave: readonly string[]; stay: readonly string[] };
  /** `restart`: whole agents restart, not only the groups. */
  "has-to-move": { groups: readonly { group: string; server: string }[]; restart: boolean };
  /** The servers `absent` are down, and would return with the old file. */
  "returns-with-old-file": { absent: readonly string[]; why: DownWhy };
  /** The server that was asked does not have the latest file. */
  "file-behind": { generation: number };
  /** The witness has the stamp of a file that these servers may have. */
  "later-file": { generation: number; servers: readonly string[] };
  /** These groups may still run by the votes of an earlier file. */
  "not-seen-down": { groups: readonly string[] };
  "still-retimes": { servers: readonly string[] };
  /** These servers of 0.1.0 don't run the previous change yet. */
  "still-applies": { servers: readonly string[] };
  "witness-needed": unknown;
  /** These absent servers may not know the new server that removes another one. */
  "unacquainted": { servers: readonly string[] };
  /** The witness has lost a record, and with it any stamp of these absent servers. */
  "record-lost": { servers: readonly string[] };
  /** The change is safe only at this cluster version. `old`: the servers whose release does not have it. */
  "needs-version": { version: number; old: readonly string[] };
  /** `server` gets other addresses, and nobody could tell its new machine from the old one. */
  "machine-unknown": { server: string };
  /** The group would lose a resource, but has no copy of its mirrored data with which it could be seen down. */
  "no-valid-copy": { group: string };
  /** `server` takes part, and the file has none of its present addresses. */
  "out-of-reach": { server: string };
  /** Without a witness, nothing would keep `server` from carrying if it returns. */
  "may-return": { server: string };
  /** New servers have no vote before they have heard the `absent` ones. */
  "no-votes-yet": {
    added: readonly string[];
    absent: readonly string[];
    inSight: number;
    needed: number;
    total: number;
  };
}

/** A condition that the operator has to change, or to allow, before a file can be applied. */
export type FileObstacle = Union<FileObstacles>;

/** The kinds of {@linkcode FileRefusal}, and their facts. */
export interface FileRefusals {
  /** This server applies another file, for the operator `by`. */
  "applying": { by: string };
  "no-majority": unknown;
  "generations-ended": { generation: number };
  "no-such-server": { server: string };
  "not-absent": { server: string };
  "obstacles": { obstacles: readonly FileObstacle[] };
  "mistakes": { mistakes: readonly Mistake[] };
  /** These servers did not accept the file. None: the operation was ended. */
  "not-accepted": { servers: readonly { server: string; why: FileRefusal }[] };
  /** The server `by` gives all servers another file. */
  "busy": { by: string };
  "silent": { withinMs: number };
  /** `overtaken`: another server applies a file too. */
  "not-stamped": { overtaken: boolean };
  "not-in-place": { message: string };
  /** The same, but a stamp may have reached the witness. Then the file counts. */
  "undecided": { message: string };
  "agent-stopping": unknown;
  "no-new-files": unknown;
  /** Another file was committed after the request was made. */
  "outdated": { generation: number };
  /** `message`: the words of the part that refused it, such as the check of the file. */
  "failed": { message: string };
}

/** The reason for which a file was not applied. */
export type FileRefusal = Union<FileRefusals>;
