/**
 * The hidden Baton command that does the work of a WinDRBD mirror without the agent: DRBD's event handlers, the
 * demotion, and the removal. It follows the same rules as the shell scripts in `../linux`. `core/plugin/mirrored.ts`
 * describes the files through which it asks the agent whether writes may resume.
 *
 * @module
 */
import { dirname, join } from "node:path";
import { delay } from "../../../core/base/deadline.ts";
import { ownCommand, WINDRBD_COMMAND } from "../../../core/base/own_command.ts";
import { REMOVAL_BATCH } from "../../../core/plugin/mirrored.ts";
import { readState } from "../commands.ts";
import {
  DISK_FAILED_FILE,
  LEAVING_FILE,
  PARTITION_FILE,
  REPLICA_MARKERS,
  RESYNCED_FILE,
  SPLIT_BRAIN_FILE,
  volumeFile,
} from "../metadata.ts";
import { isOurs } from "../resource_file.ts";
import { minorsOf } from "../state.ts";
import { HANDLER_BATCH, RESUME_WRITES_STATUS } from "./batch.ts";
import { abandon, type Mirror, unmountAndDemote } from "./demote.ts";

/** A mirror, and access to the processes of its server. */
export interface HelperParts extends Mirror {
  isRunning(pid: number): boolean;
  /** Starts a program that outlives this one. */
  spawnDetached(command: [string, ...string[]]): Promise<void>;
}

/** The interval between polls for the agent's response. */
const POLL_INTERVAL_MS = 20;

/** Handles an event of DRBD or a task of the agent. Returns the exit status, and throws if it fails. */
export async function runHelper(parts: HelperParts, event: string, argument = ""): Promise<number> {
  const { files, directory } = parts;
  if (event === "fence-peer") return await mayResumeWrites(parts, 1_000 * Number(argument)) ? RESUME_WRITES_STATUS : 1;
  if (event === "leave") await unmountAndDemote(parts, JSON.parse(argument));
  else if (event === "abandon") await abandon(parts);
  else if (event === "read-volumes") await readVolumes(parts);
  else if (event === "remove") await remove(parts, argument);
  else if (event === "adopt-marks") await adoptMarkers(parts);
  else if (event === "local-io-error") await markDiskFailed(parts);
  else if (event === "after-resync-target") await files.write(join(directory, RESYNCED_FILE), "");
  // The agent watches the directory, and reads the state at once when anything in it changes.
  else await files.write(join(directory, event === "split-brain" ? SPLIT_BRAIN_FILE : "news"), "");
  if (event === "unfence-peer") await continueDetached(parts, "read-volumes");
  return 0;
}

/** Starts a task that needs DRBD, which does nothing until its handler has exited. */
function continueDetached({ directory, spawnDetached }: HelperParts, task: string): Promise<void> {
  return spawnDetached(ownCommand([WINDRBD_COMMAND, directory, task]));
}

/** Makes DRBD start a deferred data generation while the peer is connected (`../linux/handler.ts`). */
async function readVolumes(parts: HelperParts): Promise<void> {
  const state = await readState(parts);
  if (state?.role !== "Primary") return;
  for (const volume of minorsOf(state).keys()) {
    const name = await parts.files.read(join(parts.directory, volumeFile(volume)));
    if (name === null) continue;
    // Without its last backslash, the name opens the volume itself, whose reads Windows does not cache.
    using device = await Deno.open(name.replace(/\\$/, ""));
    await device.read(new Uint8Array(4_096));
  }
}

async function mayResumeWrites(
  { files, directory, signal, isRunning }: HelperParts,
  withinMs: number,
): Promise<boolean> {
  const id = crypto.randomUUID();
  const file = (word: string) => join(directory, `${word}.${id}`);
  await Deno.writeTextFile(file("asked"), "");
  try {
    for (
      const untilMs = performance.now() + withinMs;
      performance.now() < untilMs;
      await delay(POLL_INTERVAL_MS, signal)
    ) {
      const agent = Number.parseInt(await files.read(join(directory, "agent")) ?? "");
      if (!(agent > 0 && isRunning(agent)) || await files.stat(file("no"))) return false;
      if (await files.stat(file("yes"))) return true;
    }
    return false;
  } finally {
    for (const word of ["asked", "yes", "no"]) await Deno.remove(file(word)).catch(() => {});
  }
}

async function markDiskFailed(parts: HelperParts): Promise<void> {
  const { files, directory, name, spawnDetached } = parts;
  if (await files.stat(join(directory, LEAVING_FILE))) return;
  try {
    using mark = await Deno.create(join(directory, DISK_FAILED_FILE));
    await mark.sync();
    await Deno.remove(join(directory, RESYNCED_FILE)).catch(() => {});
  } finally {
    // Disconnect, so that the peer suspends its writes. Detached, because DRBD can't disconnect before this handler
    // exits.
    await spawnDetached(["drbdadm", "disconnect", "--force", name]);
    await continueDetached(parts, "abandon");
  }
}

async function remove(parts: HelperParts, path: string): Promise<void> {
  const { files, directory, name, exec } = parts;
  const text = (await files.read(path) ?? "").replaceAll("\\\\", "\\");
  // Another agent on this server may have a mirror of the same name.
  if (!isOurs(text) || !text.includes(`"${join(directory, HANDLER_BATCH)} `)) return;
  const state = await readState(parts);
  if (state?.role === "Primary") throw new Error("this server is still using the mirror's data");
  if (state !== undefined) {
    // By force, so that the other server asks the voters before it writes alone.
    await exec(["drbdadm", "disconnect", "--force", name]);
    const { stderr } = await exec(["drbdsetup", "down", name]);
    if (await readState(parts) !== undefined) throw new Error(`DRBD is still running the mirror: ${stderr.trim()}`);
  }
  await Deno.remove(path);
}

/**
 * Moves the marker files over from a removed mirror on the same partition, so that renaming a mirror does not make a
 * failed disk trusted again.
 */
async function adoptMarkers({ files, directory }: HelperParts): Promise<void> {
  const partition = await files.read(join(directory, PARTITION_FILE));
  for await (const { name, isDirectory } of Deno.readDir(dirname(directory))) {
    const other = join(dirname(directory), name);
    if (!isDirectory || other === directory || await files.stat(join(other, REMOVAL_BATCH))) continue;
    if (await files.read(join(other, PARTITION_FILE)) !== partition) continue;
    for (const mark of REPLICA_MARKERS) {
      if (await files.stat(join(other, mark)) === null) continue;
      await files.write(join(directory, mark), "");
      await Deno.remove(join(other, mark));
    }
  }
}
