/**
 * The part of the plugin contract for resources whose data a mirror (DRBD) replicates to each server. Only built-in
 * types use it.
 *
 * The mirror runs on every server of the group for as long as that server is up. The engine decides from the reported
 * state of the replicas which server may use the data. If a mirror loses the other replica while the local one is in
 * use, it acknowledges no write until the voters have recorded that the other replica is outdated:
 *
 * 1. The mirror starts a handler program, which creates the file `asked.ID` in {@linkcode MirrorHome.folder}. Each ID
 *    is unique.
 * 2. The agent reads the state of the replica, and reports to the engine that the mirror is holding back writes.
 * 3. When the engine allows the writes to resume, the agent creates `yes.ID`. Only then may the handler report success
 *    to the mirror. It removes `asked.ID` when it exits, whatever its result.
 *
 * The handler refuses if there is no response by its deadline, if the file `no.ID` exists, or if the process in the
 * file `agent` (its id and start time, as in `/proc/ID/stat`) is not alive.
 *
 * The mirror also leaves a shell script in the directory, {@linkcode REMOVAL_FILE}. The agent runs it when the
 * configuration no longer has this mirror on this server. The script tears down everything that the mirror has set up,
 * and then removes itself. It keeps the data, and fails without changing anything while the data is in use.
 *
 * @module
 */

/** The name of the script that removes a mirror from its server. */
export const REMOVAL_FILE = "remove";
/** The same on Windows. */
export const REMOVAL_BATCH = "remove.cmd";

/** A snapshot of the state of one server's replica. */
export interface CopyLook {
  /** Identifies the volume. The value changes if the volume is replaced or restored from a snapshot. */
  volume: string;
  state: "up-to-date" | "outdated" | "inconsistent" | "diskless" | "unknown";
  /** The other servers whose replicas were connected and had every write at that moment. */
  together: readonly string[];
  /**
   * Present if the mirror has copied to this replica since its disk was attached, the replicas are in sync, and the
   * other one is not in use.
   */
  resynced?: true;
  /**
   * Present at the first look at a failed disk, if the previous look saw both replicas in sync and unused, and this
   * server has not used the mirror since.
   */
  failedIdle?: true;
  /** True if the mirror acknowledges no writes until it is told to resume. */
  frozen: boolean;
}

/** The cluster settings that a mirror needs in addition to its options. */
export interface MirrorHome {
  /** A directory reserved for this mirror, which persists across restarts of the agent. */
  readonly folder: string;
  /** A secret for this mirror that all servers share. It changes when the cluster key changes. */
  readonly secret: string;
  readonly timing: MirrorTiming;
  /** The group's `stopTime` in milliseconds, if it has one. */
  readonly stopTimeMs?: number | undefined;
  /** The servers that hold a replica, in the group's order, which is the same on every server. */
  readonly servers: readonly MirrorServer[];
  /** Runs `work` under the mirror's lock, which all processes of this server share. `signal` ends the wait for it. */
  exclusively(signal: AbortSignal, work: () => Promise<void>): Promise<void>;
}

/** The cluster timing from which a mirror derives its own timeouts, in milliseconds. */
export interface MirrorTiming {
  detectionMs: number;
  pauseMs: number;
}

/** A server that holds a replica. */
export interface MirrorServer {
  name: string;
  /** The host name of the operating system. */
  hostname: string;
  /** The server's interconnect addresses, in order of preference. */
  addresses: readonly string[];
  /** The resource's options on that server. */
  options: Readonly<Record<string, unknown>>;
}

/** The functions of a resource with mirrored data. `Context` is the context type of the resource's other functions. */
export interface MirroredData<Context> {
  /** The number of replicas, which is also the required number of servers in the group. */
  copies: number;
  /**
   * Brings the mirror up on this server and connects it to the other replicas. Called when the agent starts and
   * periodically after that, so it must be idempotent. It never gives this server access to the data.
   */
  bringUp(context: Context): Promise<void>;
  /** Reads the state of this server's replica. */
  look(context: Context): Promise<CopyLook>;
  /**
   * Resumes writes when the mirror's handler program is no longer waiting for the agent's decision. Resolves when the
   * mirror reports that writes have resumed.
   */
  resumeWrites(context: Context): Promise<void>;
  /** Marks this server's replica as outdated, so that it is not used. */
  outdate(context: Context): Promise<void>;
  /**
   * Returns the options of each volume on a server, with single values instead of lists. If not defined, the mirror has
   * one volume.
   */
  volumes?(options: MirrorServer["options"]): MirrorServer["options"][];
  /**
   * Returns the index of the interconnect address (from 0) and the TCP port on which a server with these options
   * listens.
   */
  listensAt(options: MirrorServer["options"]): { path: number; port: number };
  /** Describes the timeouts derived from the cluster timing, one sentence each, for `baton check`. */
  describeTimes(timing: MirrorTiming): string[];
}
