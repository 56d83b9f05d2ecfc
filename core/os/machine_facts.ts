/**
 * Facts that distinguish a machine from its clone, and a volume from an older snapshot. They are read from the kernel
 * and from cloud-init's files, so they depend on no service. Identifying values are stored as hashes (fingerprints).
 *
 * @module
 */
import { createHash } from "node:crypto";
import { join } from "node:path";
import { defined } from "../base/defined.ts";
import { parseMounts } from "./linux/mount_table.ts";
import type { MachineFacts } from "./os.ts";
import type { Mount } from "./volumes.ts";
import { kernel32 } from "../win32/kernel32.ts";

/** The file with the id of an EC2 instance; Nitro instances only, readable by everybody. */
const ASSET_TAG = "sys/class/dmi/id/board_asset_tag";
/**
 * The instance id that cloud-init found: at this boot, then at the last one. These exist on Xen and in containers too.
 */
const CLOUD_INIT = ["run/cloud-init/.instance-id", "var/lib/cloud/data/instance-id"];
/** Ids that the hypervisor gives a machine; each clone gets a new one. The first is readable by root only. */
const UUIDS = ["sys/class/dmi/id/product_uuid", "sys/hypervisor/uuid", "proc/device-tree/vm,uuid"];
/** Ids that are made when a system is installed, or when an image starts for the first time. */
const INSTALLATIONS = ["etc/machine-id", "var/lib/dbus/machine-id"];
/** The files with the serial number of a disk, on EC2 the id of its volume: NVMe, virtio, SCSI. */
const SERIALS = ["device/serial", "serial", "wwid", "device/wwid"];
/** The maximum number of stacked devices (LVM, RAID, encryption) to follow. */
const MAX_DEPTH = 8;

/** Returns the facts of this machine and of the volume that holds `dir`, without those that can't be read. */
export function machineFacts(dir: string, root = "/"): MachineFacts {
  const instance = [ASSET_TAG, ...CLOUD_INIT].map((path) => idOf(read(root, path))).find((id) => id !== undefined);
  const uuid = first(root, UUIDS, isUuid);
  const installation = first(root, INSTALLATIONS, (text) => /^[0-9a-f]{32}$/i.test(text));
  const volumes = volumesUnder(dir, root);
  return {
    ...defined({ instance }),
    ...(uuid === undefined ? {} : { uuid: fingerprint(uuid) }),
    ...(installation === undefined ? {} : { installation: fingerprint(installation) }),
    ...(volumes.length === 0 ? {} : { volumes: volumes.map(fingerprint) }),
  };
}

function idOf(text: string | undefined): string | undefined {
  return /^i-[0-9a-f]{8,17}$/.exec(text ?? "")?.[0];
}

function first(root: string, paths: readonly string[], isValid: (text: string) => boolean): string | undefined {
  return paths.map((path) => read(root, path)).find((text) => text !== undefined && text !== "" && isValid(text));
}

/** Returns the serial numbers of the disks that hold `dir`. */
function volumesUnder(dir: string, root: string): string[] {
  const mount = mountOf(dir, read(root, "proc/self/mountinfo") ?? "");
  if (!mount) return [];
  // Some file systems (btrfs) have their own device number instead of that of their device.
  const paths = [`sys/dev/block/${mount.number}`, `sys/class/block/${mount.source.split("/").at(-1)}`];
  for (const path of paths) {
    const device = real(join(root, path));
    if (device !== undefined) return [...new Set(serialsOf(device, 0))].sort();
  }
  return [];
}

/** Returns the mount that holds `dir`: the nearest one, and the latest of several at the same place. */
export function mountOf(dir: string, mountinfo: string): { number: string; source: string } | undefined {
  let found: Mount | undefined;
  for (const mount of parseMounts(mountinfo)) {
    const { path } = mount;
    if (!(dir === path || dir.startsWith(path.endsWith("/") ? path : `${path}/`))) continue;
    if (!found || path.length >= found.path.length) found = mount;
  }
  return found && { number: found.number, source: found.device };
}

function serialsOf(device: string, depth: number): string[] {
  if (depth >= MAX_DEPTH) return [];
  const below = names(join(device, "slaves"));
  if (below.length > 0) {
    return below.flatMap((name) => {
      const slave = real(join(device, "slaves", name));
      return slave === undefined ? [] : serialsOf(slave, depth + 1);
    });
  }
  // The directory of a partition is inside that of its disk.
  const disk = read(device, "partition") === undefined ? device : join(device, "..");
  const serial = SERIALS.map((path) => read(disk, path)).find((text) => text !== undefined && text !== "");
  return serial === undefined ? [] : [serial];
}

/** Returns false for a placeholder, such as all zeros or all Fs. */
export function isUuid(text: string): boolean {
  return !/^[0f-]*$/i.test(text);
}

/** Returns a fingerprint of an identifying value, for files and messages. */
export function fingerprint(text: string): string {
  return createHash("sha256").update(`Baton knows this machine\0${text}`).digest("hex").slice(0, 16);
}

function read(root: string, path: string): string | undefined {
  try {
    return Deno.readTextFileSync(join(root, path)).replaceAll("\0", "").trim();
  } catch {
    // The file does not exist, or this account may not read it.
    return undefined;
  }
}

function real(path: string): string | undefined {
  try {
    return Deno.realPathSync(path);
  } catch {
    return undefined;
  }
}

function names(path: string): string[] {
  try {
    return [...Deno.readDirSync(path)].map(({ name }) => name);
  } catch {
    return [];
  }
}

// The uptime clock, which all processes of a machine share. It keeps running while the machine sleeps.

/** Returns the time since the boot in milliseconds, to some hundredths of a second; NaN if it is unavailable. */
export function uptimeMs(): number {
  if (Deno.build.os === "windows") return Number(kernel32().GetTickCount64());
  try {
    return Number.parseFloat(Deno.readTextFileSync("/proc/uptime")) * 1_000;
  } catch {
    return NaN;
  }
}
