/**
 * Volumes of Windows: each has a name of its own (`\\?\Volume{…}\`), and is mounted on a drive letter or a directory.
 *
 * PowerShell finds and prepares them. Only the unmount has to be quick, and needs no program (`unmount.ts`).
 *
 * @module
 */
import { delay, withDeadline } from "../../base/deadline.ts";
import { Fault, FAULT_CODES } from "../../base/fault.ts";
import type { Symptom } from "../../base/symptom.ts";
import { commandFault, type CommandLine, exec } from "../exec.ts";
import type { BlockDevice, Mount, MountPlan, Volumes } from "../volumes.ts";
import {
  FIND_VOLUME,
  FORMAT_DISK,
  LIST_MOUNTS,
  PowerShell,
  READ_DIRECTORY,
  REPAIR_VOLUME,
  SET_OFFLINE,
  SET_ONLINE,
} from "./volume_scripts.ts";

/** The timeout for taking a volume offline after its repair, even an aborted one. */
const OFFLINE_TIMEOUT_MS = 10_000;

/** After a disk comes online, its volume is polled for this many times (`looks`), at this interval (`intervalMs`). */
const VOLUME_POLL = { polls: 40, intervalMs: 250 } as const;

/** The volumes of this machine. */
export class WindowsVolumes implements Volumes {
  readonly unmountsByForce = true;

  constructor(private readonly shell = new PowerShell(), private readonly run = runProgram) {}

  async mounts(signal: AbortSignal): Promise<Mount[]> {
    const mounts = await this.shell.run<Mount>(LIST_MOUNTS, {}, signal).catch(failed("list the volumes", signal));
    return mounts.map((mount) => ({ ...mount, path: mount.path.replace(/(?<!:)\\$/, "") }));
  }

  async find(device: string, signal: AbortSignal): Promise<BlockDevice> {
    const [found] = await this.shell.run<BlockDevice>(FIND_VOLUME, { device }, signal).catch(
      failed(`find ${device}`, signal),
    );
    if (found === undefined) throw absent(device);
    return found;
  }

  async online(device: string, signal: AbortSignal): Promise<void> {
    if (!namesDisk(device)) return;
    const set = await this.shell.run(SET_ONLINE, { device }, signal).catch(failed(`set ${device} online`, signal));
    if (set.length === 0) return;
    // Its volumes appear a moment later, and Windows may give one a letter before it is checked.
    for (let attempt = 1;; attempt++) {
      const [found] = await this.shell.run<BlockDevice>(FIND_VOLUME, { device }, signal).catch(
        failed(`find ${device}`, signal),
      );
      if (found && !found.offline) return await this.#removePaths(found, signal);
      if (attempt === VOLUME_POLL.polls) throw absent(device);
      await delay(VOLUME_POLL.intervalMs, signal);
    }
  }

  async offline(device: string, signal: AbortSignal): Promise<void> {
    if (!namesDisk(device)) return;
    const [found] = await this.shell.run<BlockDevice>(FIND_VOLUME, { device }, signal).catch(
      failed(`find ${device}`, signal),
    );
    if (found === undefined || found.offline) return;
    // Removes any letter that Windows has assigned automatically. Only removing the last path can take a volume
    // offline.
    const [last, ...others] = await this.mountsOf(found, signal);
    for (const { path } of others) await this.run(["mountvol.exe", path, "/D"], "still-used", signal);
    if (last) await this.unmount(last.path, signal);
    await this.shell.run(SET_OFFLINE, { device }, signal).catch(failed(`set ${device} offline`, signal));
  }

  async #removePaths(volume: BlockDevice, signal: AbortSignal): Promise<void> {
    for (const { path } of await this.mountsOf(volume, signal)) {
      await this.run(["mountvol.exe", path, "/D"], "mount-failed", signal);
    }
  }

  async format(device: string, fsType: string, signal: AbortSignal): Promise<void> {
    const made = await this.shell.run(FORMAT_DISK, { device, fsType }, signal).catch(
      failed(`format ${device}`, signal),
    );
    if (made.length === 0) throw absent(device);
  }

  /** A volume without a path is offline, and can't be read. So it is mounted on a temporary directory. */
  async repair({ name }: BlockDevice, _fsType: string | undefined, signal: AbortSignal): Promise<void> {
    const path = await Deno.makeTempDir({ prefix: "baton-repair-" });
    await using after = new AsyncDisposableStack();
    after.defer(() => Deno.remove(path));
    await this.mount({ device: name, path, options: [] }, signal);
    after.defer(() => withDeadline(new AbortController().signal, OFFLINE_TIMEOUT_MS, (own) => this.unmount(path, own)));
    await this.shell.run(REPAIR_VOLUME, { name }, signal).catch(failed(`repair ${name}`, signal, "mount-failed"));
  }

  async mount({ device, path }: MountPlan, signal: AbortSignal): Promise<void> {
    const volume = await this.find(device, signal);
    // Windows gives a new volume the next free letter. With a second path, it could not be taken offline.
    await this.#removePaths(volume, signal);
    if (!/^[a-z]:\\?$/i.test(path)) await Deno.mkdir(path, { recursive: true });
    await this.run(["mountvol.exe", path, volume.name], "mount-failed", signal);
  }

  async unmount(path: string, signal: AbortSignal): Promise<void> {
    await this.run(this.unmountCommand(path), "still-used", signal);
  }

  async mountsOf({ name }: BlockDevice, signal: AbortSignal): Promise<Mount[]> {
    return (await this.mounts(signal)).filter(({ device }) => device === name);
  }

  /** Always empty: the unmount closes open files. */
  users(): Promise<string[]> {
    return Promise.resolve([]);
  }

  /** Always empty: the whole machine has one mount table. */
  copies(): Promise<string[]> {
    return Promise.resolve([]);
  }

  async ask({ path }: Mount, signal: AbortSignal): Promise<void> {
    await this.shell.run(READ_DIRECTORY, { path }, signal).catch(failed(`read ${path}`, signal, "disk-failed"));
  }

  unmountCommand(path: string): CommandLine {
    return ["baton:unmount", path];
  }

  endUsersCommand(path: string): CommandLine {
    return this.unmountCommand(path);
  }

  endCopiesCommands(): CommandLine[] {
    return [];
  }
}

/** Only a disk can be found while it is offline, not a volume. */
function namesDisk(device: string): boolean {
  return /^(?:vol-[0-9a-f]+|DISK=\w+)$/.test(device);
}

function absent(device: string): Fault {
  return new Fault(FAULT_CODES.fileSystem, `this server has no volume ${device}`, {
    symptom: "not-on-server",
    remedy: "correct `device`; mountvol lists the available volumes",
  });
}

function failed(purpose: string, signal: AbortSignal, symptom: Symptom = "command-failed"): (error: Error) => never {
  return ({ message }) => {
    signal.throwIfAborted();
    throw new Fault(FAULT_CODES.fileSystem, `PowerShell can't ${purpose}: ${message.slice(0, 400)}`, { symptom });
  };
}

async function runProgram(command: CommandLine, symptom: Symptom, signal: AbortSignal): Promise<void> {
  const result = await exec(command, { signal });
  if (result.status === 0) return;
  throw new Fault(FAULT_CODES.fileSystem, commandFault(command, result).message, { symptom });
}
