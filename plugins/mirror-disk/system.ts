/**
 * The interface for the OS-specific part of the `mirror-disk` resource: DRBD on Linux, and WinDRBD. Both have the same
 * commands and states.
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
  /** The host name of this machine, by which DRBD finds its own section in the resource file. */
  hostname: string;
  /** The major version in the kernel. Version 9 has settings that version 8 rejects. */
  version: 8 | 9;
  /** True if DRBD has the setting `on-suspended-primary-outdated`. */
  canDemoteItself?: boolean;
  /** True if suspended writes can neither be failed nor have their writers killed. */
  cannotAbandon?: boolean;
  /**
   * The handler command, which DRBD runs with the name of an event, as written between the quotes in the resource file.
   */
  handler: string;
  /** False if the kernel has no HMAC algorithm with which the servers could authenticate each other. */
  authenticates: boolean;
  /** The names by which DRBD opens the data partitions here. Default: the names in the configuration. */
  partitions?: string[];
}

/** A partition, as read from the disk. */
export interface Partition {
  path: string;
  serials: string[];
  sizeKiB: number;
  /** File systems, partition tables and the like; not DRBD's own. */
  signatures: string[];
  /** Describes each mount, and each device that is stacked on it. */
  users: string[];
}

/**
 * The partitions of a mirror on this server. `cluster` is the separate metadata partition; `metadata` is null if there
 * is no DRBD metadata.
 */
export interface Disks {
  data: Partition;
  cluster: Partition | undefined;
  metadata: Pick<Metadata, "isUsed"> & Partial<Metadata> | null;
}

/** DRBD on one operating system. Failures are `Fault`s. */
export interface DrbdSystem {
  /** Writes the mirror's scripts into its directory, and loads DRBD. */
  install(context: MirrorContext): Promise<Installation>;
  /** Arranges for a standby to close its mirror connection when the machine shuts down. */
  prepareShutdown?(context: MirrorContext): Promise<void>;
  /** Inspects the partitions. Throws if they can't be read. */
  inspect(context: VolumeContext): Promise<Disks>;
  /**
   * Returns the serial numbers and ids of the data partition and its disks; empty if the system does not know them yet.
   */
  identify(context: VolumeContext): Promise<string[]>;
  /** Returns the id that `writeReplicaId` has written; null if there is none, undefined if the disk can't be read. */
  replicaId(context: VolumeContext): Promise<string | null | undefined>;
  /** Returns the node ID that DRBD 9 has written into the metadata, on systems that can read it. */
  nodeId(context: VolumeContext): Promise<number | undefined>;
  /** Returns the size of the data partition, or 0 if the system does not report it. */
  partitionKiB(context: VolumeContext): Promise<number>;
  /** Throws if `format` would fail. Called before any data is erased. */
  checkFormat(context: MirrorContext): Promise<void>;
  /** Removes the signatures from the partitions, so that nothing takes them for data. */
  erase(context: VolumeContext): Promise<void>;
  /** Writes the id of a new replica into its metadata, on systems that can read it back. */
  writeReplicaId(context: VolumeContext, id: string): Promise<void>;
  /** Makes an empty file system on the promoted mirror. */
  format(context: VolumeContext): Promise<void>;
  /** Returns where the data is mounted, or undefined. */
  mountedAt(context: VolumeContext): Promise<string | undefined>;
  /** Mounts the promoted mirror, unless it is mounted. */
  mount(context: VolumeContext): Promise<void>;
  /** Returns the command that unmounts and demotes the mirror. It works without the agent. */
  demoteCommand(context: MirrorContext, reason: DeactivationReason): [string, ...string[]];
  /**
   * Returns the commands that kill the users of the data, and fail the suspended writes that keep them from exiting.
   */
  killUsers(context: MirrorContext): [string, ...string[]][];
  /** Returns the command that fails the writes which DRBD suspends after a primary has lost a disk. */
  abandonCommand(context: MirrorContext): [string, ...string[]];
  /** Returns a hint for operators on how to find these users. */
  findUsersHint(context: MirrorContext): string;
  /** Returns the prerequisites that this server lacks, each with its remedy. */
  missingPrerequisites(context: MirrorContext): Promise<[message: string, remedy: string][]>;
  /** Returns warnings about this server's setup, such as programs that would claim the devices before Baton. */
  otherUsers(context: MirrorContext): Promise<Finding[]>;
}
