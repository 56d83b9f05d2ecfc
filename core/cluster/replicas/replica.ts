/**
 * The state of this server's replica of a group's mirrored data, as the mirror (DRBD) reports it.
 *
 * @module
 */

/** The state of a replica, in DRBD's terms. */
export type ReplicaState =
  /** It has every write, as far as this replica knows. */
  | "up-to-date"
  /** It is consistent, but other replicas have later writes. */
  | "outdated"
  /** It is being synchronized, or was never initialized, so parts of it are missing. */
  | "inconsistent"
  /** Its disk has failed. */
  | "diskless"
  /** The mirror is not running, or did not respond. */
  | "unknown";

/** One report of the mirror on the local replica of a group's data. */
export interface Replica {
  /** Identifies the volume. The value changes when the volume is replaced or restored from a snapshot. */
  volume: string;
  state: ReplicaState;
  /**
   * The other servers whose replicas were connected to this one, and up to date, at the time of the report. The first
   * report of a failed disk names those from just before the failure.
   */
  together: readonly string[];
  /**
   * Present if the mirror has copied to this replica since its disk was attached, the replicas are in sync, and the
   * other one is not in use.
   */
  resynced?: true;
  /**
   * Present in the first report of a failed disk, if the previous poll saw both replicas in sync and unused, and this
   * server has not used the mirror since.
   */
  failedIdle?: true;
  /**
   * Present if the mirror has lost another replica and is holding back writes. The number identifies that loss, and is
   * higher for each one. The mirror acknowledges no write until it gets the command `resume-writes` with this number.
   */
  held?: number;
  /** The date and time of that loss, for display only. */
  lostAt?: string;
}
