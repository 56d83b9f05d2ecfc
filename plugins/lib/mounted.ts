/**
 * Options and helpers for mounts, shared by the `filesystem` resource, its monitor, and `aws-ebs`.
 *
 * @module
 */
import { Fault, FAULT_CODES } from "../../core/base/fault.ts";
import type { BlockDevice, Mount, Volumes } from "../../core/os/volumes.ts";
import type { PluginContext } from "../../core/plugin/contract.ts";
import type { OptionSpecs } from "../../core/plugin/options.ts";

/** The options for a mounted file system. */
export interface MountedOptions {
  device: string;
  path: string;
  fsType?: string;
  mountOptions: string[];
}

/** The options that the resource and its monitor share. */
export const MOUNTED_OPTIONS: OptionSpecs = {
  device: {
    type: "string",
    required: true,
    description: "what to mount: a block device such as /dev/sdb1, UUID=…, the id of an EBS volume, or an export " +
      "such as 10.0.0.5:/export",
  },
  path: {
    type: "path",
    required: true,
    description: "mount point, without symbolic links; on Windows a drive letter or a directory",
  },
  fsType: {
    type: "string",
    description: "type of the file system, such as xfs, nfs4 or efs; default: detected automatically",
    pattern: { test: /^[a-z][\w.-]*$/i, expected: "a file system type, such as xfs" },
  },
  mountOptions: {
    type: "strings",
    default: ["defaults"],
    description: "mount options, such as noatime",
    pattern: { test: /^[^,\s][^,]*$/, expected: "a single mount option without commas, such as noatime" },
  },
};

/** Network file systems whose export appears in the mount table exactly as it was passed to `mount`. */
const NETWORK_FS_TYPES = /^(?:nfs4?|cifs|smb3)$/;

/** Returns the volumes of this machine. */
export function volumesOf({ os }: Pick<PluginContext, "os">): Volumes {
  if (os.volumes !== undefined) return os.volumes;
  throw new Fault(FAULT_CODES.internal, "Baton can mount file systems only on Linux and Windows", {
    symptom: "system-unsupported",
  });
}

/** Returns true when a mount is the one that the options describe. `block` is the device, if it is a block device. */
export function isWanted(mount: Mount, options: MountedOptions, block: BlockDevice | null): boolean {
  const { device, fsType } = options;
  if (block !== null) return mount.number === block.number;
  if (NETWORK_FS_TYPES.test(mount.fsType) && (fsType === undefined || NETWORK_FS_TYPES.test(fsType))) {
    return withoutSlash(mount.device) === withoutSlash(device);
  }
  // A helper such as mount.efs mounts under another name, but never from a local disk. A local directory or image file
  // does appear as one: the table shows the directory's disk, or the file's loop device.
  return !mount.device.startsWith("/dev/") || /^\/(?!\/)/.test(device);
}

/** Returns the mount at `path`; the topmost one if there are several. */
export function mountAt(mounts: readonly Mount[], path: string): Mount | undefined {
  return mounts.findLast((mount) => normalizePath(mount.path) === normalizePath(path));
}

/** Normalizes a path: Windows ignores case and a trailing backslash. */
function normalizePath(path: string): string {
  return /^[a-z]:/i.test(path) ? path.replace(/\\$/, "").toLowerCase() : path;
}

function withoutSlash(device: string): string {
  return device.replace(/(?<=[^:])\/+$/, "");
}
