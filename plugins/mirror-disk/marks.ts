/**
 * The names of the marks in the folder of a mirror.
 *
 * @module
 */

/** Exists while both copies have writes that the other one lacks. */
export const TWO_HISTORIES_FILE = "two-histories";
/** Exists while this server's copy is out of use because its disk has failed. */
export const DISK_FAILED_FILE = "disk-failed";

/** Gets another text with each `baton mirror create`, so that the agent asks the disk for its name again. */
export const CREATED_FILE = "created";

/** Exists while the data is taken from this server. A disk that is detached for that has not failed. */
export const LEAVING_FILE = "leaving";

/** Has the name of the partition of this copy. */
export const PARTITION_FILE = "partition";
/** Has the name that Windows gave a volume on the mirror. */
export const volumeFile = (volume: number): string => volume > 0 ? `volume.${volume}` : "volume";

/** The marks that belong to the copy, whatever the name of its mirror is. */
export const COPY_MARKS = [CREATED_FILE, DISK_FAILED_FILE, TWO_HISTORIES_FILE] as const;
