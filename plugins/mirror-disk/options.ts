/**
 * The options of the `mirror-disk` resource, a volume that DRBD replicates between two servers. Their names follow
 * EXPRESSCLUSTER: its "cluster partition" is the partition for the metadata.
 *
 * @module
 */
import { defined } from "../../core/base/defined.ts";
import type { OptionSpecs } from "../../core/plugin/options.ts";

/** The options of one server. Lists have a value for each volume. */
export interface MirrorDiskOptions {
  dataPartition: string | string[];
  clusterPartition?: string | string[];
  device: string | string[];
  mountPoint?: string | string[];
  fileSystem: string;
  mountOptions: string;
  interconnect: number;
  port: number;
  mode: "sync" | "async";
  initialCopy: boolean;
  fsck: boolean;
  nodeId?: number;
}

/** The options of one volume of the mirror. */
export interface VolumeOptions extends MirrorDiskOptions {
  /** Its number in DRBD's resource, from 0. */
  volume: number;
  dataPartition: string;
  clusterPartition?: string;
  device: string;
  /** Empty without a file system. */
  mountPoint: string;
}

/** The maximum number of volumes in a mirror: self-fencing has to unmount all of them within its time limit. */
export const MAX_VOLUMES = 8;

/** A device file; on Windows, a volume GUID or a drive letter. Allows no character that is special to DRBD's parser. */
const PARTITION = {
  test: /^(?:\/[\w./:@+=-]+|[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}|[A-Z]:)$/,
  expected: "an absolute path that contains only letters, digits and the characters `./:@+=_-`. " +
    "On Windows, use a volume GUID or a drive such as `F:`",
} as const;
const MOUNT_POINT = {
  test: /^(?:\/[\w./:@+=-]+|[A-Z]:(?:\\[\w\\.-]*)?)$/,
  expected: "an absolute path that contains only letters, digits and the characters `./:@+=_-`. " +
    "On Windows, use a drive such as `D:` or a directory on a drive",
} as const;

export const MIRROR_DISK_OPTIONS: OptionSpecs = {
  engine: {
    type: "string",
    oneOf: ["drbd"],
    default: "drbd",
    description: "the replication driver; on Windows, drbd means WinDRBD, with which Baton is untested",
  },
  dataPartition: {
    type: "string",
    required: true,
    orList: true,
    pattern: PARTITION,
    description: "the partition that holds the data, the same size on both servers; preferably a stable path, " +
      "/dev/disk/by-id/NAME",
  },
  clusterPartition: {
    type: "string",
    orList: true,
    pattern: PARTITION,
    description:
      "a separate partition for DRBD's metadata; default: the metadata is stored at the end of dataPartition",
  },
  device: {
    type: "string",
    default: "/dev/drbd0",
    orList: true,
    pattern: {
      test: /^\/dev\/drbd(?:0|[1-9]\d{0,4})$/,
      expected: "/dev/drbd followed by a number, such as /dev/drbd0",
    },
    description:
      "the DRBD device for the mirrored data, the same on both servers; additional volumes use the next device numbers",
  },
  mountPoint: {
    type: "string",
    orList: true,
    pattern: MOUNT_POINT,
    description: "the directory or drive where the mirror is mounted; required unless `fileSystem: none` is set",
  },
  fileSystem: {
    type: "string",
    default: "ext4",
    pattern: { test: /^[a-z0-9]+$/, expected: "a file system type that mount supports, such as ext4 or xfs" },
    description:
      "the file system type (on Windows, `ntfs` or `refs`); set the value `none` to get a raw device without a " +
      "file system, for example for LVM or iSCSI",
  },
  mountOptions: {
    type: "string",
    default: "defaults",
    pattern: { test: /^[\w,=.:/-]+$/, expected: "a comma-separated list of mount options" },
    description: "comma-separated mount options",
  },
  interconnect: {
    type: "integer",
    default: 1,
    min: 1,
    max: 16,
    description: "which of each server's interconnect addresses to use for replication: 1 for the first, 2 for the " +
      "second, and so on",
  },
  port: { type: "integer", default: 7788, min: 1, max: 65_535, description: "the TCP port for replication" },
  mode: {
    type: "string",
    oneOf: ["sync", "async"],
    default: "sync",
    description:
      "sync acknowledges a write when both servers have it; async acknowledges it when the active server has it, so " +
      "after a crash an operator must accept the loss of unreplicated writes before the group fails over",
  },
  initialCopy: {
    type: "boolean",
    default: true,
    description: "copy the whole partition when the mirror is created; can be false if both partitions are blank",
  },
  fsck: { type: "boolean", default: false, description: "check the file system before it is mounted" },
  nodeId: {
    type: "integer",
    min: 0,
    max: 1,
    description:
      "DRBD 9 only: the permanent node id of this server's replica; default for a new replica: the one that the other " +
      "replica leaves free, or else the server's position in the group's `servers` list, counting from 0",
  },
};

/** Returns whether these are the options of a Windows server. */
export function isForWindows({ dataPartition }: MirrorDiskOptions): boolean {
  // `dataPartition` may be missing in an invalid configuration.
  return [dataPartition].flat()[0]?.startsWith("/") === false;
}

/** Returns whether the mirror has no file system of its own, so that later resources use its device. */
export function isRaw({ fileSystem }: MirrorDiskOptions): boolean {
  return fileSystem === "none";
}

/** Returns the number of the device: 0 for `/dev/drbd0`. */
export function minorOf({ device }: Pick<VolumeOptions, "device">): number {
  return Number(device.slice("/dev/drbd".length));
}

/** Returns the options of each volume. */
export function volumesIn(options: MirrorDiskOptions): VolumeOptions[] {
  const { dataPartition, clusterPartition, device, mountPoint, ...common } = options;
  return [dataPartition].flat().map((dataPartition, volume) => ({
    ...common,
    volume,
    dataPartition,
    ...defined({ clusterPartition: [clusterPartition].flat()[volume] }),
    device: Array.isArray(device) ? device[volume] ?? "" : `/dev/drbd${minorOf({ device }) + volume}`,
    mountPoint: [mountPoint].flat()[volume] ?? "",
  }));
}

/** Returns whether a volume is mounted on a directory inside another one. */
export function isInside(inner: VolumeOptions, outer: VolumeOptions): boolean {
  const directory = ({ mountPoint }: VolumeOptions) => `${mountPoint.replaceAll("\\", "/").replace(/\/+$/, "")}/`;
  return !isRaw(inner) && inner.volume !== outer.volume && directory(inner).startsWith(directory(outer));
}

/** Returns an error message for each inconsistency between the options. */
export function optionProblems(options: MirrorDiskOptions): string[] {
  const volumes = volumesIn(options);
  if (volumes.length > MAX_VOLUMES) return [`a mirror can have at most ${MAX_VOLUMES} volumes, not ${volumes.length}`];
  const { clusterPartition, device, mountPoint } = options;
  if (isRaw(options) && isForWindows(options)) return ["on Windows, fileSystem must be ntfs or refs"];
  if (isRaw(options) && (mountPoint !== undefined || options.fsck || options.mountOptions !== "defaults")) {
    return ["nothing is mounted with `fileSystem: none`, so remove `mountPoint`, `mountOptions` and `fsck`"];
  }
  if (!isRaw(options) && mountPoint === undefined) {
    return [
      "mountPoint is missing; set it to the directory or drive on which to mount the mirror, or set `fileSystem: none`",
    ];
  }
  const uneven = Object.entries({ clusterPartition, mountPoint, device: Array.isArray(device) ? device : undefined })
    .filter(([, values]) => values !== undefined && [values].flat().length !== volumes.length)
    .map(([key]) => `${key} needs one value for each entry of dataPartition, which has ${volumes.length}`);
  if (uneven.length > 0) return uneven;
  const problems = volumes.flatMap(volumeProblems);
  for (const [index, earlier] of volumes.entries()) {
    const own = [earlier.dataPartition, earlier.clusterPartition, earlier.device, earlier.mountPoint];
    for (const later of volumes.slice(index + 1)) {
      const twice = [later.dataPartition, later.clusterPartition, later.device, later.mountPoint]
        .find((path) => path && own.includes(path));
      if (twice) {
        problems.push(`two volumes use ${twice}; each volume needs its own partitions, device and mount point`);
      } else if (isInside(earlier, later)) {
        problems.push(
          `mounting ${later.mountPoint} would hide ${earlier.mountPoint}; list ${later.mountPoint} first`,
        );
      }
      if (isForWindows(earlier) !== isForWindows(later)) problems.push("dataPartition mixes Linux and Windows paths");
    }
  }
  return [...new Set(problems)];
}

function volumeProblems(options: VolumeOptions): string[] {
  const { dataPartition, clusterPartition, mountPoint, fileSystem, mountOptions } = options;
  if (dataPartition === clusterPartition) {
    return ["clusterPartition is the same as dataPartition; remove clusterPartition"];
  }
  const windows = isForWindows(options);
  const problems = Object.entries({ clusterPartition, mountPoint })
    .filter(([, path]) => path && path.startsWith("/") === windows)
    .map(([key]) => `dataPartition is a ${windows ? "Windows" : "Linux"} path, but ${key} is not`);
  if (!windows) return problems;
  if (fileSystem !== "ntfs" && fileSystem !== "refs") problems.push("on Windows, fileSystem must be ntfs or refs");
  if (mountOptions !== "defaults") problems.push("mountOptions is not supported on Windows; remove it");
  if (mountPoint !== dataPartition && mountPoint.startsWith(dataPartition)) {
    problems.push(
      `mountPoint can't be a directory on the data partition (${dataPartition}); ` +
        `set mountPoint to ${dataPartition} itself, to another drive letter, or to a directory on another drive`,
    );
  }
  return problems;
}
