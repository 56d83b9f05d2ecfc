/**
 * The superblock of DRBD's metadata. `drbdmeta` reads only the format that it is asked for, and calls the other one
 * "no valid meta data", like a blank disk.
 *
 * @module
 */

/** The facts in it. */
export interface Metadata {
  /** The version of DRBD that has this format. */
  version: 8 | 9;
  /** False from its creation until it has data, or begins to get some. */
  isUsed: boolean;
  /** The id that `baton mirror create` has given this copy; undefined if 0.1.0 or somebody else has made it. */
  copyId: string | undefined;
  /** The number of its server. Version 9 writes it when it first uses the disk, and then accepts no other. */
  nodeId?: number;
}

/** DRBD's numbers for the formats. 8.4 has a second one for a disk that was not closed in order. */
const VERSIONS = new Map<number, 8 | 9>([[0x8374026b, 8], [0x8374026c, 8], [0x8374026d, 9]]);
/** The places of the fields, in bytes. */
const AT = { generation: 8, deviceId: { 8: 40, 9: 48 }, magic: 60, nodeId: 92 } as const;
/** The generation of new metadata. Its lowest bit is the role. */
const JUST_CREATED = 4n;
/** DRBD keeps a random id for each device. Those that begin like this are Baton's. */
const COPY_ID = "ba70ba";

/** Reads a superblock. Returns null if it is none. */
export function metadataIn(bytes: Uint8Array): Metadata | null {
  const view = new DataView(bytes.buffer, bytes.byteOffset);
  const version = VERSIONS.get(view.getUint32(AT.magic));
  if (version === undefined) return null;
  const id = view.getBigUint64(AT.deviceId[version]).toString(16);
  const nodeId = version === 9 ? view.getInt32(AT.nodeId) : -1;
  return {
    ...nodeId === 0 || nodeId === 1 ? { nodeId } : {},
    version,
    isUsed: view.getBigUint64(AT.generation) > JUST_CREATED + 1n,
    copyId: id.length === 16 && id.startsWith(COPY_ID) ? id : undefined,
  };
}

/** Returns the id for a new copy. */
export function newCopyId(): string {
  return COPY_ID + crypto.getRandomValues(new Uint8Array(5)).toHex();
}

// The names of the marks in the folder of a mirror.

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
