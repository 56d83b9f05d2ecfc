/**
 * File systems and block devices of this machine. Linux, Windows and the simulated machine implement it.
 *
 * A file system can hang for ever: an NFS server that is gone, a disk that does not answer. So nothing here touches one
 * from within the agent. The tables of the kernel are read directly, and everything else is a program that is killed at
 * its deadline.
 *
 * @module
 */

/** Programs with their arguments; never text for a shell. */
type Command = readonly [string, ...string[]];

/** A file system that is mounted. */
export interface Mount {
  /** The mount point. */
  path: string;
  /** The mounted device, as the system names it: `/dev/nvme1n1`, `10.0.0.5:/export`. */
  device: string;
  /** The number of the device, such as `259:1`; another one when it is no block device. */
  number: string;
  fsType: string;
  /** True also when the kernel has stopped writing because of errors. */
  readOnly: boolean;
}

/** A block device. */
export interface BlockDevice {
  /** The name that the system uses now, such as `/dev/nvme1n1`. */
  name: string;
  /** As in {@linkcode Mount}. */
  number: string;
  /** The serial number of its disk, its own size, and its file system. Only on Windows. */
  serial?: string;
  fsType?: string;
  sizeKiB?: number;
  /** True if Windows mounts it at boot, although other machines may see its disk: iSCSI, Fibre Channel. */
  shared?: boolean;
  /** True if this is a whole disk that Windows does not look into. */
  offline?: boolean;
}

/** A file system to mount, and its place. */
export interface MountPlan {
  device: string;
  path: string;
  /** Absent: the system finds out. */
  fsType?: string;
  /** In the words of the system: `noatime`. */
  options: readonly string[];
}

/** Every method that waits takes a signal and throws its reason soon after it aborts. Failures are `Fault`s. */
export interface Volumes {
  /** True if an unmount closes open files, and succeeds when nothing is mounted. An emergency stop needs no more. */
  readonly unmountsByForce?: boolean;
  /** Returns all mounts, the latest last. */
  mounts(signal: AbortSignal): Promise<Mount[]>;
  /**
   * Returns the block device that `device` means on this machine: a name, a link to one, `UUID=…`, `LABEL=…`, or the id
   * of an EBS volume. Null when it does not mean one (NFS, tmpfs). Throws a `Fault` when the device is not here.
   */
  find(device: string, signal: AbortSignal): Promise<BlockDevice | null>;
  /** Checks the file system on a device that is not mounted, and repairs what can be repaired without questions. */
  repair(device: BlockDevice, fsType: string | undefined, signal: AbortSignal): Promise<void>;
  /** Lets Windows look into the disk that `device` names, until the next boot. Does nothing for the name of a volume. */
  online?(device: string, signal: AbortSignal): Promise<void>;
  /** Takes all paths from its volume, and sets that disk offline. */
  offline?(device: string, signal: AbortSignal): Promise<void>;
  /** Erases a disk, and gives it one partition with an empty file system. Only on Windows. */
  format?(disk: string, fsType: string, signal: AbortSignal): Promise<void>;
  /** Mounts, and creates the folder of the mount point if there is none. */
  mount(plan: MountPlan, signal: AbortSignal): Promise<void>;
  /**
   * Unmounts what was mounted last at `path`. Throws while a process uses it: nothing is left to be written after it
   * has succeeded.
   */
  unmount(path: string, signal: AbortSignal): Promise<void>;
  /** Returns the processes that keep the file system at `path` from being unmounted, by name and number. */
  users(path: string, signal: AbortSignal): Promise<string[]>;
  /** Returns the mounts of a disk, of its partitions, and of what is built on them (LVM, encryption, RAID). */
  mountsOf(device: BlockDevice, signal: AbortSignal): Promise<Mount[]>;
  /**
   * Returns the processes that still have a disk mounted although it is not mounted here any more, by name and number:
   * those of a container that was given the file system. They go on writing to it. So do a mount that was given up
   * and may still succeed, and an unmount that has not written everything yet.
   */
  copies(device: BlockDevice, signal: AbortSignal): Promise<string[]>;
  /**
   * Asks a mounted file system, and its block device, for something that no cache can answer. When one never answers,
   * this ends only with the signal, and at most one such question is left behind, however often it is called.
   */
  ask(mount: Mount, signal: AbortSignal): Promise<void>;
  /** Returns the command line that unmounts without the agent, and ends those of {@linkcode Volumes.copies}. */
  unmountCommand(path: string): Command;
  /**
   * Returns the command line that ends the processes of {@linkcode Volumes.users}: `ask` lets them end by themselves,
   * `force` does not.
   */
  endUsersCommand(path: string, how: "ask" | "force"): Command;
  /** The same for those of {@linkcode Volumes.copies}; none where there are no copies. */
  endCopiesCommands(device: BlockDevice, how: "ask" | "force"): Command[];
}
