/**
 * File systems and block devices of this machine. Linux, Windows and the simulated machine implement it.
 *
 * A file system can hang for ever: an NFS server that is gone, a disk that does not respond. So nothing here touches
 * one from within the agent. The tables of the kernel are read directly, and everything else is a program that is
 * killed at its deadline.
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
  /** The device number, such as `259:1`; a synthetic number if it is not a block device. */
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
  /** True for a whole disk that is offline in Windows, so that its volumes are not visible. */
  offline?: boolean;
}

/** A file system to mount, and its place. */
export interface MountPlan {
  device: string;
  path: string;
  /** Absent: the system detects it. */
  fsType?: string;
  /** The system's mount options, such as `noatime`. */
  options: readonly string[];
}

/** Every method that waits takes a signal and throws its reason soon after it aborts. Failures are `Fault`s. */
export interface Volumes {
  /** True if an unmount closes open files, and succeeds when nothing is mounted. That is enough for self-fencing. */
  readonly unmountsByForce?: boolean;
  /** Returns all mounts, the latest last. */
  mounts(signal: AbortSignal): Promise<Mount[]>;
  /**
   * Returns the block device that `device` means on this machine: a name, a link to one, `UUID=…`, `LABEL=…`, or the id
   * of an EBS volume. Null when it does not mean one (NFS, tmpfs). Throws a `Fault` when the device is not here.
   */
  find(device: string, signal: AbortSignal): Promise<BlockDevice | null>;
  /** Checks the file system on a device that is not mounted, and repairs what can be repaired non-interactively. */
  repair(device: BlockDevice, fsType: string | undefined, signal: AbortSignal): Promise<void>;
  /**
   * Brings the Windows disk that `device` names online until the next boot. Does nothing if `device` names a volume.
   */
  online?(device: string, signal: AbortSignal): Promise<void>;
  /** Removes all mount paths of the disk's volume, and takes the disk offline. */
  offline?(device: string, signal: AbortSignal): Promise<void>;
  /** Erases a disk, and gives it one partition with an empty file system. Only on Windows. */
  format?(disk: string, fsType: string, signal: AbortSignal): Promise<void>;
  /** Mounts, and creates the mount point if it does not exist. */
  mount(plan: MountPlan, signal: AbortSignal): Promise<void>;
  /**
   * Unmounts what was mounted last at `path`. Throws while a process uses it: nothing is left to be written after it
   * has succeeded.
   */
  unmount(path: string, signal: AbortSignal): Promise<void>;
  /** Returns the processes that keep the file system at `path` from being unmounted, each as `NAME (process PID)`. */
  users(path: string, signal: AbortSignal): Promise<string[]>;
  /** Returns the mounts of a disk, of its partitions, and of what is built on them (LVM, encryption, RAID). */
  mountsOf(device: BlockDevice, signal: AbortSignal): Promise<Mount[]>;
  /**
   * Returns what may still write to a disk after it was unmounted here: the processes of a container that has its own
   * copy of the mount (each as `NAME (process PID)`), an abandoned mount attempt that may still succeed, or an unmount
   * that is still flushing.
   */
  copies(device: BlockDevice, signal: AbortSignal): Promise<string[]>;
  /**
   * Probes a mounted file system and its block device, bypassing all caches. If either hangs, this ends only when the
   * signal aborts. At most one hung probe is left behind, however often this is called.
   */
  ask(mount: Mount, signal: AbortSignal): Promise<void>;
  /** Returns the command line that unmounts without the agent, and kills the {@linkcode Volumes.hiddenUsers}. */
  unmountCommand(path: string): Command;
  /**
   * Returns the command line that terminates the {@linkcode Volumes.users}: gracefully with `ask`, forcibly with
   * `force`.
   */
  endUsersCommand(path: string, how: "ask" | "force"): Command;
  /** The same for the {@linkcode Volumes.hiddenUsers}; empty on systems that have none. */
  endCopiesCommands(device: BlockDevice, how: "ask" | "force"): Command[];
}
