/**
 * Parses the superblock of DRBD's on-disk metadata, and names a mirror's marker files. `drbdmeta` can't be used for
 * parsing: it reads only the format (8 or 9) that it is given, and reports the other one as "no valid meta data", like
 * a blank disk.
 *
 * @module
 */

/** The fields of the superblock that Baton uses. */
export interface Metadata {
  /** The version of DRBD that has this format. */
  version: 8 | 9;
  /** False from its creation until the replica has data, or starts to receive some. */
  isUsed: boolean;
  /** The ID that `baton mirror create` gave this replica; undefined if Baton 0.1.0 or another tool created it. */
  replicaId: string | undefined;
  /** The DRBD node ID. Version 9 writes it when it first uses the disk, and then accepts no other. */
  nodeId?: number;
}

/** The magic numbers of the formats. DRBD 8.4 has a second one for a disk that was not closed cleanly. */
const VERSIONS = new Map<number, 8 | 9>([[0x8374026b, 8], [0x8374026c, 8], [0x8374026d, 9]]);
/** The byte offsets of the fields. */
const OFFSETS = { generation: 8, deviceId: { 8: 40, 9: 48 }, magic: 60, nodeId: 92 } as const;
/** The data generation (UUID) of new metadata. Its lowest bit is the role. */
const JUST_CREATED = 4n;
/** DRBD stores a random ID for each device. Baton's replica IDs have this prefix. */
const REPLICA_ID_PREFIX = "ba70ba";

/** Parses a superblock. Returns null if the bytes are not one. */
export function parseMetadata(bytes: Uint8Array): Metadata | null {
  const view = new DataView(bytes.buffer, bytes.byteOffset);
  const version = VERSIONS.get(view.getUint32(OFFSETS.magic));
  if (version === undefined) return null;
  const id = view.getBigUint64(OFFSETS.deviceId[version]).toString(16);
  const nodeId = version === 9 ? view.getInt32(OFFSETS.nodeId) : -1;
  return {
    ...nodeId === 0 || nodeId === 1 ? { nodeId } : {},
    version,
    isUsed: view.getBigUint64(OFFSETS.generation) > JUST_CREATED + 1n,
    replicaId: id.length === 16 && id.startsWith(REPLICA_ID_PREFIX) ? id : undefined,
  };
}

/** Returns the ID for a new replica. */
export function newReplicaId(): string {
  return REPLICA_ID_PREFIX + crypto.getRandomValues(new Uint8Array(5)).toHex();
}

// The marker files in a mirror's directory.

/** Exists during a split brain: each replica has writes that the other lacks. */
export const SPLIT_BRAIN_FILE = "two-histories";
/** Exists while this server's replica is out of use because its disk has failed. */
export const DISK_FAILED_FILE = "disk-failed";

/** Exists if this replica has been resynchronized from the other one since its disk failed or was attached. */
export const RESYNCED_FILE = "resynced";

/** Its content changes with each `baton mirror create`, so that the agent reads the volume's ID from the disk again. */
export const CREATED_FILE = "created";

/** Exists during a forced demotion, to show that the disk was detached on purpose and has not failed. */
export const LEAVING_FILE = "leaving";

/** Contains the name of this replica's partition. */
export const PARTITION_FILE = "partition";
/** Contains the name that Windows gave to a volume of the mirror. */
export const volumeFile = (volume: number): string => volume > 0 ? `volume.${volume}` : "volume";

/** The markers that describe the replica itself, and so follow it when its mirror is renamed. */
export const REPLICA_MARKERS = [CREATED_FILE, DISK_FAILED_FILE, SPLIT_BRAIN_FILE] as const;
