/**
 * The differences between DRBD on Linux and WinDRBD. Both have the same commands and states.
 *
 * @module
 */
import type { DeactivationReason, PluginContext } from "../../core/plugin/contract.ts";
import type { Finding } from "../../core/plugin/finding.ts";
import type { Metadata } from "./metadata.ts";
import { type MirrorDiskOptions, type VolumeOptions, volumesIn } from "./options.ts";

/** The context of a mirror disk. */
export type MirrorContext = PluginContext<MirrorDiskOptions>;

/** The context of one of its volumes. */
export type VolumeContext = PluginContext<VolumeOptions>;

/** Returns the context of each volume, in the order in which they are mounted. */
export function eachVolume(context: MirrorContext): VolumeContext[] {
  return volumesIn(context.options).map((options) => ({ ...context, options }));
}

/** DRBD as it is installed on this server. */
export interface Installation {
  /** The path of the mirror's `.res` file. */
  path: string;
  /** The host name of this machine, by which DRBD finds its own part of the file. */
  hostname: string;
  /** The version in the kernel. Version 9 has settings that version 8 refuses. */
  version: 8 | 9;
  /** The command that DRBD starts with the name of an event, as it stands between the quotes in the file. */
  handler: string;
  /** False if the kernel has no algorithm with which the servers could prove the secret. */
  authenticates: boolean;
  /** The names by which DRBD opens the data partitions here. Absent: as the configuration has them. */
  partitions?: string[];
}

/** A partition, as the disk itself has it. */
export interface Partition {
  path: string;
  serials: string[];
  sizeKiB: number;
  /** File systems, partition tables and the like; not DRBD's own. */
  signatures: string[];
  /** A clause for each mount, and for each device that is built on it. */
  users: string[];
}

/** The partitions of a mirror on this server, and DRBD's metadata on them; null if there is none. */
export interface Disks {
  data: Partition;
  cluster: Partition | undefined;
  metadata: Pick<Metadata, "isUsed"> & Partial<Metadata> | null;
}

/** DRBD on one operating system. Failures are `Fault`s. */
export interface DrbdSystem {
  /** Writes the programs of the mirror into its folder, and loads DRBD. */
  install(context: MirrorContext): Promise<Installation>;
  /** Arranges for a standby to close its mirror connection when the machine shuts down. */
  prepareShutdown?(context: MirrorContext): Promise<void>;
  /** Looks at the partitions. Throws if they can't be read. */
  inspect(context: VolumeContext): Promise<Disks>;
  /** Returns the serial numbers and ids of the data partition and its disks; none if the system knows none yet. */
  identify(context: VolumeContext): Promise<string[]>;
  /** Returns the id that `nameCopy` has written; null if there is none, undefined if the disk can't be read. */
  copyId(context: VolumeContext): Promise<string | null | undefined>;
  /** Returns the number that DRBD 9 has written into the copy, on systems that can read it. */
  nodeId(context: VolumeContext): Promise<number | undefined>;
  /** Returns the size of the data partition, or 0 if the system does not say it. */
  partitionKiB(context: VolumeContext): Promise<number>;
  /** Throws if `format` could not work, before anything is lost. */
  checkFormat(context: MirrorContext): Promise<void>;
  /** Removes the signatures from the partitions, so that nothing takes them for data. */
  erase(context: VolumeContext): Promise<void>;
  /** Writes the id of a new copy into its metadata, on systems that can read it back. */
  nameCopy(context: VolumeContext, id: string): Promise<void>;
  /** Makes an empty file system on the promoted mirror. */
  format(context: VolumeContext): Promise<void>;
  /** Returns where the data is mounted, or undefined. */
  mountedAt(context: VolumeContext): Promise<string | undefined>;
  /** Mounts the promoted mirror, unless it is mounted. */
  mount(context: VolumeContext): Promise<void>;
  /** Returns the command that takes the data from this server. It needs no agent. */
  wayOut(context: MirrorContext, reason: DeactivationReason): [string, ...string[]];
  /** Returns the commands that kill the users of the data, and fail the held writes that keep them from exiting. */
  killUsers(context: MirrorContext): [string, ...string[]][];
  /** Says how an operator finds these users. */
  findUsers(context: MirrorContext): string;
  /** Returns what this server lacks, each with its remedy. */
  lacks(context: MirrorContext): Promise<[message: string, remedy: string][]>;
  /** Returns a warning for each program that would take the devices before Baton. */
  otherUsers(context: MirrorContext): Promise<Finding[]>;
}
