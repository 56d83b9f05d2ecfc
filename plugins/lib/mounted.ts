/**
 * Functions that `filesystem`, its monitor and `aws-ebs` share.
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

/** File systems of other machines whose export the kernel's table shows as `mount` was given it. */
const SERVED = /^(?:nfs4?|cifs|smb3)$/;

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
  if (SERVED.test(mount.fsType) && (fsType === undefined || SERVED.test(fsType))) {
    return withoutSlash(mount.device) === withoutSlash(device);
  }
  // What a program such as mount.efs mounts has another name in the table, but is never a disk of this server. A folder
  // or an image file of this server is: the table names the disk of the folder, or the loop device of the file.
  return !mount.device.startsWith("/dev/") || /^\/(?!\/)/.test(device);
}

/** Returns what is mounted at `path`, on top if there are several. */
export function mountAt(mounts: readonly Mount[], path: string): Mount | undefined {
  return mounts.findLast((mount) => plainPath(mount.path) === plainPath(path));
}

/** Windows ignores the case, and a backslash at the end. */
function plainPath(path: string): string {
  return /^[a-z]:/i.test(path) ? path.replace(/\\$/, "").toLowerCase() : path;
}

function withoutSlash(device: string): string {
  return device.replace(/(?<=[^:])\/+$/, "");
}
