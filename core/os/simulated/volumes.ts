/**
 * File systems of a simulated machine. Nothing of the real one is mounted.
 *
 *     mounts/<path>   a mounted file system: its device and its type, a line each; "ro" as the third line: read-only
 *     users/<path>    the processes that keep it from being unmounted, a line each
 *     copies/<name>   the processes of containers that still have this device mounted, a line each
 *     silent/<path>   exists: the file system does not respond
 *     missing/<name>  exists: the machine has no such device; all others are there
 *
 * Paths are URL-encoded into one file name: `%2Fsrv%2Fdata`.
 *
 * @module
 */
import { join } from "node:path";
import { Fault, FAULT_CODES } from "../../base/fault.ts";
import { delay } from "../../base/deadline.ts";
import { confirmStart } from "../../base/stalls.ts";
import type { CommandLine } from "../exec.ts";
import { entryNames, readIfThere, removeIfThere } from "../machine_files.ts";
import { removeCommand } from "./commands.ts";
import type { BlockDevice, Mount, MountPlan, Volumes } from "../volumes.ts";

/** How long the probe of an unresponsive file system hangs. */
const FOR_EVER_MS = 86_400_000;

/** The volumes of the simulated machine in a directory. */
export class SimulatedVolumes implements Volumes {
  constructor(private readonly machine: string) {}

  async mounts(signal: AbortSignal): Promise<Mount[]> {
    signal.throwIfAborted();
    const names = await entryNames(join(this.machine, "mounts"));
    const found = await Promise.all(
      names.sort().map(async (name) => {
        const text = await readIfThere(join(this.machine, "mounts", name));
        const [device = "", fsType = "", mode] = (text ?? "").split("\n");
        const path = decodeURIComponent(name);
        return text === undefined ? [] : [{ path, device, number: device, fsType, readOnly: mode === "ro" }];
      }),
    );
    return found.flat();
  }

  async find(device: string, signal: AbortSignal): Promise<BlockDevice | null> {
    signal.throwIfAborted();
    if (!/^\/dev\/|^vol-/.test(device)) return null;
    if (await readIfThere(this.#file("missing", device)) === undefined) return { name: device, number: device };
    throw new Fault(FAULT_CODES.fileSystem, `this server has no block device ${device}`, {
      symptom: "not-on-server",
      remedy: "correct `device`, or attach the disk to this server",
    });
  }

  repair(_device: BlockDevice, _fsType: string | undefined, signal: AbortSignal): Promise<void> {
    return delay(0, signal);
  }

  async mount({ device, path, fsType, options }: MountPlan, signal: AbortSignal): Promise<void> {
    signal.throwIfAborted();
    await Deno.mkdir(join(this.machine, "mounts"), { recursive: true });
    const lines = [device, fsType ?? "ext4", ...(options.includes("ro") ? ["ro"] : [])];
    confirmStart(signal);
    Deno.writeTextFileSync(this.#file("mounts", path), lines.join("\n"));
  }

  async unmount(path: string, signal: AbortSignal): Promise<void> {
    if ((await this.users(path, signal)).length > 0) {
      throw new Fault(FAULT_CODES.fileSystem, `${path}: target is busy`, { symptom: "still-used" });
    }
    await removeIfThere(this.#file("mounts", path));
  }

  users(path: string, signal: AbortSignal): Promise<string[]> {
    return this.#lines("users", path, signal);
  }

  async mountsOf({ name }: BlockDevice, signal: AbortSignal): Promise<Mount[]> {
    return (await this.mounts(signal)).filter(({ device }) => device === name);
  }

  copies({ name }: BlockDevice, signal: AbortSignal): Promise<string[]> {
    return this.#lines("copies", name, signal);
  }

  async ask({ path }: Mount, signal: AbortSignal): Promise<void> {
    signal.throwIfAborted();
    if (await readIfThere(this.#file("silent", path)) !== undefined) await delay(FOR_EVER_MS, signal);
  }

  unmountCommand(path: string): CommandLine {
    return removeCommand(this.#file("mounts", path), this.#file("users", path));
  }

  endUsersCommand(path: string): CommandLine {
    return removeCommand(this.#file("users", path));
  }

  endCopiesCommands({ name }: BlockDevice): CommandLine[] {
    return [removeCommand(this.#file("copies", name))];
  }

  async #lines(directory: string, name: string, signal: AbortSignal): Promise<string[]> {
    signal.throwIfAborted();
    return ((await readIfThere(this.#file(directory, name))) ?? "").split("\n").filter((line) => line !== "");
  }

  #file(directory: string, name: string): string {
    return join(this.machine, directory, encodeURIComponent(name));
  }
}
