/**
 * The options of `mirror-disk`, in the words of the guide.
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

/** The most volumes of a mirror: all of them have to be unmounted within one emergency stop. */
export const MAX_VOLUMES = 8;

/** A device file; on Windows the GUID of a volume, or a drive letter. Nothing in it means anything to DRBD's parser. */
const PARTITION = {
  test: /^(?:\/[\w./:@+=-]+|[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}|[A-Z]:)$/,
  expected: "an absolute path of letters, digits and ./:@+=_-; on Windows the GUID of a volume, or a drive such as F:",
} as const;
const MOUNT_POINT = {
  test: /^(?:\/[\w./:@+=-]+|[A-Z]:(?:\\[\w\\.-]*)?)$/,
  expected: "an absolute path of letters, digits and ./:@+=_-; on Windows a drive such as D:, or a folder on one",
} as const;

export const MIRROR_DISK_OPTIONS: OptionSpecs = {
  engine: {
    type: "string",
    oneOf: ["drbd"],
    default: "drbd",
    description: "the driver that mirrors; on Windows this means WinDRBD, with which Baton was never run",
  },
  dataPartition: {
    type: "string",
    required: true,
    orList: true,
    pattern: PARTITION,
    description: "the partition with the data, of the same size on every server; best by its id, /dev/disk/by-id/NAME",
  },
  clusterPartition: {
    type: "string",
    orList: true,
    pattern: PARTITION,
    description: "a partition for the mirror's own records; default: they are at the end of the data partition",
  },
  device: {
    type: "string",
    default: "/dev/drbd0",
    orList: true,
    pattern: { test: /^\/dev\/drbd(?:0|[1-9]\d{0,4})$/, expected: "/dev/drbd and a number" },
    description: "the device of the mirrored data, the same on every server; further volumes get the next numbers",
  },
  mountPoint: {
    type: "string",
    orList: true,
    pattern: MOUNT_POINT,
    description: "the folder or drive in which the data appears; required unless fileSystem is none",
  },
  fileSystem: {
    type: "string",
    default: "ext4",
    pattern: { test: /^[a-z0-9]+$/, expected: "a type that mount knows, such as ext4 or xfs" },
    description: "the type of the file system; on Windows ntfs or refs. none: a raw device, for LVM or iSCSI on top",
  },
  mountOptions: {
    type: "string",
    default: "defaults",
    pattern: { test: /^[\w,=.:/-]+$/, expected: "options of mount with commas between them" },
    description: "options of mount",
  },
  interconnect: {
    type: "integer",
    default: 1,
    min: 1,
    max: 16,
    description: "the path of the mirror: the first, second ... address in the servers' interconnect",
  },
  port: { type: "integer", default: 7788, min: 1, max: 65_535, description: "the TCP port of the mirror" },
  mode: {
    type: "string",
    oneOf: ["sync", "async"],
    default: "sync",
    description:
      "sync: a write is confirmed when both servers have it; async: when this server has it, so after a crash an " +
      "operator must give up the last writes",
  },
  initialCopy: {
    type: "boolean",
    default: true,
    description: "copy the whole partition when the mirror is created; false if both partitions are blank",
  },
  fsck: { type: "boolean", default: false, description: "check the file system before it is mounted" },
  nodeId: {
    type: "integer",
    min: 0,
    max: 1,
    description:
      "DRBD 9: the number of this copy, which it keeps; default for a new one: the place in the group's servers, from 0",
  },
};

/** Returns whether these are the options of a Windows server. */
export function isForWindows({ dataPartition }: MirrorDiskOptions): boolean {
  // It is missing in a configuration that is being refused.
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

/** Returns whether a volume is mounted on a folder of another one. */
export function isInside(inner: VolumeOptions, outer: VolumeOptions): boolean {
  const folder = ({ mountPoint }: VolumeOptions) => `${mountPoint.replaceAll("\\", "/").replace(/\/+$/, "")}/`;
  return !isRaw(inner) && inner.volume !== outer.volume && folder(inner).startsWith(folder(outer));
}

/** Returns a sentence for each option that does not fit the others. */
export function optionProblems(options: MirrorDiskOptions): string[] {
  const volumes = volumesIn(options);
  if (volumes.length > MAX_VOLUMES) return [`a mirror can have ${MAX_VOLUMES} volumes, not ${volumes.length}`];
  const { clusterPartition, device, mountPoint } = options;
  if (isRaw(options) && isForWindows(options)) return ["Windows needs fileSystem: ntfs, or refs"];
  if (isRaw(options) && (mountPoint !== undefined || options.fsck || options.mountOptions !== "defaults")) {
    return ["with fileSystem: none nothing is mounted: leave mountPoint, mountOptions and fsck out"];
  }
  if (!isRaw(options) && mountPoint === undefined) {
    return ["mountPoint is missing: the folder or drive in which the data appears; or set fileSystem: none"];
  }
  const uneven = Object.entries({ clusterPartition, mountPoint, device: Array.isArray(device) ? device : undefined })
    .filter(([, values]) => values !== undefined && [values].flat().length !== volumes.length)
    .map(([key]) => `${key} needs one value for each of dataPartition, which has ${volumes.length}`);
  if (uneven.length > 0) return uneven;
  const problems = volumes.flatMap(volumeProblems);
  for (const [index, earlier] of volumes.entries()) {
    const own = [earlier.dataPartition, earlier.clusterPartition, earlier.device, earlier.mountPoint];
    for (const later of volumes.slice(index + 1)) {
      const twice = [later.dataPartition, later.clusterPartition, later.device, later.mountPoint]
        .find((path) => path && own.includes(path));
      if (twice) problems.push(`two volumes have ${twice}: give each its own`);
      else if (isInside(earlier, later)) {
        problems.push(`${later.mountPoint} would hide ${earlier.mountPoint}: list it first`);
      }
      if (isForWindows(earlier) !== isForWindows(later)) problems.push("dataPartition mixes Linux and Windows");
    }
  }
  return [...new Set(problems)];
}

function volumeProblems(options: VolumeOptions): string[] {
  const { dataPartition, clusterPartition, mountPoint, fileSystem, mountOptions } = options;
  if (dataPartition === clusterPartition) return ["clusterPartition is the same as dataPartition: leave it out"];
  const windows = isForWindows(options);
  const problems = Object.entries({ clusterPartition, mountPoint })
    .filter(([, path]) => path && path.startsWith("/") === windows)
    .map(([key]) => `dataPartition is written for ${windows ? "Windows" : "Linux"}, but ${key} is not`);
  if (!windows) return problems;
  if (fileSystem !== "ntfs" && fileSystem !== "refs") problems.push("Windows needs fileSystem: ntfs, or refs");
  if (mountOptions !== "defaults") problems.push("Windows has no mountOptions: leave them out");
  if (mountPoint !== dataPartition && mountPoint.startsWith(dataPartition)) {
    problems.push(`mountPoint can't be a folder on dataPartition: write ${dataPartition}, or another drive`);
  }
  return problems;
}
