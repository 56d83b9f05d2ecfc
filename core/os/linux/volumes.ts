/**
 * File systems and block devices of Linux, with the programs of util-linux.
 *
 * @module
 */
import { basename, join } from "node:path";
import { delay } from "../../base/deadline.ts";
import { Fault, FAULT_CODES } from "../../base/fault.ts";
import { symptomIn } from "../../base/outside_text.ts";
import type { Symptom } from "../../base/symptom.ts";
import { commandFault, type CommandLine, exec } from "../exec.ts";
import { entryNames, readIfThere } from "../machine_files.ts";
import type { BlockDevice, Mount, MountPlan, Volumes } from "../volumes.ts";
import { escaped, parseMounts } from "./mount_table.ts";
import COPIES from "./mount_copies.sh" with { type: "text" };
import USERS from "./mount_users.sh" with { type: "text" };
import UNMOUNT from "./unmount.sh" with { type: "text" };

/** Messages are shown to operators who may search for them. */
const ENGLISH = { LC_ALL: "C" };
/** The directories in /dev/disk, by the tag that `mount` and `fstab` use for them. */
const LINKS: Readonly<Record<string, string>> = {
  UUID: "by-uuid",
  LABEL: "by-label",
  ID: "by-id",
  PARTUUID: "by-partuuid",
  PARTLABEL: "by-partlabel",
};
/** The file system types that have an entry for each mounted device in /sys/fs. */
const SINGLE_DEVICE_TYPES = ["ext4", "xfs", "f2fs"];
/** Longer than any caller's timeout. */
const FOR_EVER_MS = 86_400_000;
/** The highest exit status of `fsck` that leaves the file system usable: 1 is "errors were corrected". */
const FSCK_CORRECTED = 1;

/** The volumes of this machine; `root` differs from `/` only in tests. */
export class LinuxVolumes implements Volumes {
  /** The mount points whose last probe hangs in the kernel. */
  readonly #hanging = new Set<string>();

  /** The devices of each `mount` that was abandoned but hangs in the kernel, where it may still succeed. */
  readonly #stuckMounts = new Map<Promise<unknown>, string>();

  constructor(private readonly root = "/") {}

  async mounts(signal: AbortSignal): Promise<Mount[]> {
    signal.throwIfAborted();
    const mounts = parseMounts(await Deno.readTextFile(join(this.root, "proc/self/mountinfo")));
    return await Promise.all(mounts.map(async (mount) => {
      // btrfs has a number of its own in the table, instead of that of its device.
      if (!mount.number.startsWith("0:") || !mount.device.startsWith("/dev/")) return mount;
      return { ...mount, number: (await this.#blockAt(mount.device))?.number ?? mount.number };
    }));
  }

  async mountsOf({ name }: BlockDevice, signal: AbortSignal): Promise<Mount[]> {
    const names = [basename(name)];
    const numbers = new Set<string>();
    // The list grows during the loop: partitions are subdirectories of their disk, and stacked devices are in
    // `holders`.
    for (const one of names) {
      const directory = join(this.root, "sys/class/block", one);
      const number = await readIfThere(join(directory, "dev"));
      if (number !== undefined) numbers.add(number.trim());
      const parts = (await entryNames(directory)).filter((entry) => entry.startsWith(one));
      names.push(
        ...[...parts, ...await entryNames(join(directory, "holders"))].filter((next) => !names.includes(next)),
      );
    }
    return (await this.mounts(signal)).filter((mount) => numbers.has(mount.number));
  }

  async find(device: string, signal: AbortSignal): Promise<BlockDevice | null> {
    signal.throwIfAborted();
    const path = await this.#pathOf(device);
    if (path === null) return null;
    const found = path === undefined ? undefined : await this.#blockAt(path);
    if (found !== undefined) return found;
    throw new Fault(FAULT_CODES.fileSystem, `this server has no block device ${device}`, {
      symptom: "not-on-server",
      remedy: "correct `device`, or attach the disk to this server; lsblk lists the available devices",
    });
  }

  async repair(device: BlockDevice, fsType: string | undefined, signal: AbortSignal): Promise<void> {
    const command: CommandLine = ["fsck", "-a", ...(fsType === undefined ? [] : ["-t", fsType]), device.name];
    const result = await exec(command, { env: ENGLISH, signal });
    if (result.status <= FSCK_CORRECTED) return;
    const { message } = commandFault(command, result);
    throw new Fault(FAULT_CODES.fileSystem, message, {
      symptom: "mount-failed",
      remedy: `repair the file system manually: fsck ${device.name}`,
    });
  }

  async mount({ device, path, fsType, options }: MountPlan, signal: AbortSignal): Promise<void> {
    await run(["mkdir", "-p", "--", path], "mount-failed", signal);
    const { stdout } = await exec(["readlink", "-f", "--", path], { env: ENGLISH, signal });
    const resolved = stdout.replace(/\n$/, "");
    if (resolved !== path) {
      throw new Fault(FAULT_CODES.fileSystem, `${path} resolves to ${resolved}`, {
        symptom: "mount-failed",
        remedy: `set \`path\` to ${resolved}, because the system would list the mount under that path`,
      });
    }
    const type = fsType === undefined ? [] : ["-t", fsType];
    const hangs = (ended: Promise<unknown>) => {
      this.#stuckMounts.set(ended, device);
      ended.finally(() => this.#stuckMounts.delete(ended)).catch(() => {});
    };
    await run(["mount", ...type, "-o", options.join(","), "--", device, path], "mount-failed", signal, hangs);
  }

  async unmount(path: string, signal: AbortSignal): Promise<void> {
    await run(["umount", "--", path], "still-used", signal);
  }

  users(path: string, signal: AbortSignal): Promise<string[]> {
    return this.#processes(listUsers(path), signal);
  }

  async copies({ name, number }: BlockDevice, signal: AbortSignal): Promise<string[]> {
    const stuck = [...this.#stuckMounts.values()].includes(name)
      ? ["an earlier mount attempt that is stuck in the kernel"]
      : [];
    const found = [...stuck, ...await this.#processes(listHiddenUsers(number), signal)];
    if (found.length > 0 || !await this.#isHeldByKernel(basename(name))) return found;
    return ["the kernel, which is still flushing writes"];
  }

  /**
   * Returns true while the kernel still holds the file system of a device. `umount` removes it from the mount table
   * first, and then flushes it. That can take minutes, and continues even if `umount` is killed.
   */
  async #isHeldByKernel(device: string): Promise<boolean> {
    const types = join(this.root, "sys/fs");
    const disks = (await entryNames(join(types, "btrfs"))).map((id) => join("btrfs", id, "devices"));
    const places = [...SINGLE_DEVICE_TYPES, ...disks].map((directory) => isThere(join(types, directory, device)));
    return (await Promise.all(places)).includes(true);
  }

  async #processes(list: CommandLine, signal: AbortSignal): Promise<string[]> {
    const { stdout } = await exec(list, { signal });
    const pids = [...new Set(stdout.split("\n"))].filter((pid) => pid !== "");
    const named = await Promise.all(pids.map(async (pid) => {
      const name = await readIfThere(join(this.root, "proc", pid, "comm")).catch(() => undefined);
      return name === undefined ? [] : [`${name.trim()} (process ${pid})`];
    }));
    return named.flat();
  }

  /**
   * `statfs` of a network file system always contacts its server. For a local one it is served from memory, so the
   * first block of the device is also read, bypassing all caches. `stat` fails once XFS has shut itself down.
   */
  async ask({ path, device, number }: Mount, signal: AbortSignal): Promise<void> {
    // Checks that the device still exists, because cached files remain readable long after it is gone.
    const devices = await entryNames(join(this.root, "sys/dev/block"));
    if (device.startsWith("/dev/") && !number.startsWith("0:") && devices.length > 0 && !devices.includes(number)) {
      throw new Fault(FAULT_CODES.fileSystem, `${device} no longer exists, but is still mounted at ${path}`, {
        symptom: "disk-failed",
        remedy: "find out what detached the disk",
      });
    }
    // An earlier probe still hangs in the kernel, and another one would too.
    if (this.#hanging.has(path)) return await delay(FOR_EVER_MS, signal);
    const hangs = (ended: Promise<unknown>) => {
      this.#hanging.add(path);
      ended.finally(() => this.#hanging.delete(path)).catch(() => {});
    };
    await run(["stat", "-f", "--", path], "disk-failed", signal, hangs);
    await run(["stat", "--", path], "disk-failed", signal, hangs);
    // In a container the table may name a device that only the host has, or may read.
    if (!device.startsWith("/dev/") || !await isThere(join(this.root, device))) return;
    const read: CommandLine = ["dd", `if=${device}`, "of=/dev/null", "bs=4096", "count=1", "iflag=direct"];
    try {
      await run(read, "disk-failed", signal, hangs);
    } catch (error) {
      if (signal.aborted || !(error instanceof Fault) || symptomIn(error.message) !== "no-rights") throw error;
    }
  }

  unmountCommand(path: string): CommandLine {
    return unmountAndKillCommand(path);
  }

  endUsersCommand(path: string, how: "ask" | "force"): CommandLine {
    return endUsers(path, how === "ask" ? "TERM" : "KILL");
  }

  endCopiesCommands({ number }: BlockDevice, how: "ask" | "force"): CommandLine[] {
    return [endHiddenUsers(number, how === "ask" ? "TERM" : "KILL")];
  }

  /** Returns the block device that a path leads to, if it is here. */
  async #blockAt(path: string): Promise<BlockDevice | undefined> {
    const name = await Deno.realPath(join(this.root, path)).catch(() => undefined);
    const number = name && await readIfThere(join(this.root, "sys/class/block", basename(name), "dev"));
    return name && number ? { name: `/dev/${basename(name)}`, number: number.trim() } : undefined;
  }

  /** Returns the path of a block device, undefined when it is not here, or null when `device` does not mean one. */
  async #pathOf(device: string): Promise<string | undefined | null> {
    if (device.startsWith("/dev/")) return device;
    const [word = "", ...value] = device.split("=");
    const directory = Object.hasOwn(LINKS, word) ? LINKS[word] : undefined;
    if (directory !== undefined) return join("/dev/disk", directory, linkName(value.join("=").replaceAll('"', "")));
    if (!/^vol-[0-9a-f]+$/.test(device)) return null;
    // NVMe disks of EC2 have the id of their volume as the serial number, without the hyphen.
    for (const name of await entryNames(join(this.root, "sys/class/block"))) {
      const serial = await readIfThere(join(this.root, "sys/class/block", name, "device/serial"));
      if (serial?.trim() === device.replace("-", "")) return `/dev/${name}`;
    }
    return undefined;
  }
}

/** Writes a label as udev does in the name of its link. */
function linkName(label: string): string {
  return label.replace(
    /[^\w#+.:=@\u0080-\uffff-]/g,
    (found) => `\\x${found.charCodeAt(0).toString(16).padStart(2, "0")}`,
  );
}

async function isThere(path: string): Promise<boolean> {
  return await Deno.lstat(path).catch(() => undefined) !== undefined;
}

async function run(
  command: CommandLine,
  symptom: Symptom,
  signal: AbortSignal,
  hangs?: (ended: Promise<unknown>) => void,
): Promise<void> {
  const result = await exec(command, { env: ENGLISH, signal, ...(hangs === undefined ? {} : { hangs }) });
  if (result.status === 0) return;
  throw new Fault(FAULT_CODES.fileSystem, commandFault(command, result).message, { symptom });
}

/** Returns the command line with which the dead man's switch unmounts. */
function unmountAndKillCommand(path: string): CommandLine {
  return ["sh", "-c", UNMOUNT + COPIES, "mount-end", escaped(path), path, String(Deno.pid)];
}

/**
 * Returns the command line that prints, one per line, the processes that have the disk mounted in another namespace.
 */
function listHiddenUsers(number: string): CommandLine {
  return ["sh", "-c", COPIES, "mount-copies", number, String(Deno.pid), ""];
}

/** Returns the command line that sends them a signal. */
function endHiddenUsers(number: string, signal: "TERM" | "KILL"): CommandLine {
  return ["sh", "-c", COPIES, "mount-copies", number, String(Deno.pid), signal];
}

/** Returns the command line that prints, one per line, the processes that use the file system at `path`. */
function listUsers(path: string): CommandLine {
  return command(path, "");
}

/** Returns the command line that sends them a signal. This process is spared. */
function endUsers(path: string, signal: "TERM" | "KILL"): CommandLine {
  return command(path, signal);
}

function command(path: string, signal: string): CommandLine {
  const pattern = path.replace(/[\\*?[\]]/g, "\\$&");
  return ["sh", "-c", USERS, "mount-users", escaped(path), pattern, path, String(Deno.pid), signal];
}
