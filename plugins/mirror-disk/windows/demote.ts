/**
 * Takes the mirrored data from a Windows server. `../linux/demote.ts` explains the order.
 *
 * @module
 */
import { join } from "node:path";
import { atMost, pause } from "../../../core/base/deadline.ts";
import { readState, type Running } from "../commands.ts";
import { LEAVING_FILE, volumeFile } from "../metadata.ts";

/** A mirror and its folder. */
export interface Mirror extends Running {
  folder: string;
}

interface Volume {
  minor: number;
  mountPoint: string;
}

/** The first volume, the others, and the times of `leavingTimes`. */
interface LeavingPlan extends Volume {
  more?: Volume[];
  patienceMs: number;
  closingMs: number;
  emergency: boolean;
}

/** The pause between two looks, in milliseconds. */
const LOOK_MS = 100;
/** The time for the rest once the patience has ended, in milliseconds. Windows has to eject the disk. */
const REST_MS = 30_000;

/** The states of a disk that gets no more writes, and is not closed yet. */
const CLOSING: readonly (string | undefined)[] = ["Failed", "Detaching"];

/** Unmounts and demotes. Succeeds if there is nothing to take, and throws if the data is still in use. */
export async function leave(mirror: Mirror, plan: LeavingPlan): Promise<void> {
  const { folder, signal } = mirror;
  const startedMs = performance.now();
  for (const { name } of await Array.fromAsync(Deno.readDir(folder)).catch(() => [])) {
    // On a full disk the question ends at its deadline.
    if (name.startsWith("asked.")) await Deno.writeTextFile(join(folder, `no.${name.slice(6)}`), "").catch(() => {});
  }
  let demoting: Promise<string> | undefined;
  let [gaveUp, refusal] = [false, "the command did not finish"];
  let state = await readState(mirror);
  for (; state?.role === "Primary"; state = await readState(mirror)) {
    const overMs = performance.now() - startedMs - plan.patienceMs;
    if (overMs > REST_MS) throw new Error(`DRBD could not switch to the secondary role (${refusal})`);
    const held = state.suspended.length > 0;
    // DRBD may not have noticed yet that the other server is lost. An orderly stop waits for a slow disk.
    if (held ? plan.emergency || overMs >= 0 : plan.emergency && overMs >= 0 && demoting && !gaveUp) {
      await giveUp(mirror, plan);
      gaveUp = true;
    }
    // Beside this loop: nothing ends it while it waits for a write.
    demoting ??= demote(mirror, plan);
    if (!await atMost(LOOK_MS, demoting)) continue;
    [refusal, demoting] = [await demoting, undefined];
    if (refusal !== "") await pause(LOOK_MS, signal);
  }
  // There is also no state if its program fails.
  const [left] = state === undefined ? await mounted(mirror, plan) : [];
  if (left) throw new Error(`WinDRBD does not report its state, and ${left} is still mounted`);
  await Deno.remove(join(folder, LEAVING_FILE)).catch(() => {});
}

/** Returns the complaint of Windows or DRBD, if there is one. */
async function demote(mirror: Mirror, plan: LeavingPlan): Promise<string> {
  const { name, exec } = mirror;
  for (const mountPoint of await mounted(mirror, plan)) {
    const { status, stdout } = await exec(["mountvol.exe", mountPoint, "/P"]);
    // WinDRBD demotes also under a mounted volume, which then loses what it has not written yet.
    if (status !== 0 && !plan.emergency) return `${mountPoint} can't be unmounted: ${stdout.trim()}`;
  }
  return (await exec(["drbdadm", "secondary", name])).stderr.trim();
}

/**
 * Returns the mount points that are in use, the last one first. A letter may be that of another volume, if the mount has
 * failed for this reason.
 */
async function mounted({ folder, files, exec }: Mirror, plan: LeavingPlan): Promise<string[]> {
  const found: string[] = [];
  for (const [volume, { mountPoint }] of [plan, ...plan.more ?? []].entries()) {
    const there = (await exec(["mountvol.exe", mountPoint, "/L"])).stdout.trim();
    if (there === await files.read(join(folder, volumeFile(volume)))) found.unshift(mountPoint);
  }
  return found;
}

/** Lets the waiting writes fail. They go on only when they can reach neither disk. */
async function giveUp(mirror: Mirror, { minor, more = [], closingMs }: LeavingPlan): Promise<void> {
  const { name, folder, exec, signal } = mirror;
  await Deno.writeTextFile(join(folder, LEAVING_FILE), "").catch(() => {});
  const minors = [minor, ...more.map(({ minor }) => minor)].map(String);
  for (const minor of minors) await exec(["drbdsetup", "detach", minor, "--force"]);
  // Of the disk that is furthest from being closed.
  const diskNow = async () => {
    const state = await readState(mirror);
    const open = (state?.volumes ?? []).map(({ disk }) => disk).filter((disk) => disk !== "Diskless");
    return open.find((disk) => !CLOSING.includes(disk)) ?? open[0] ?? state?.disk;
  };
  let disk = await diskNow();
  for (const untilMs = performance.now() + closingMs; CLOSING.includes(disk) && performance.now() < untilMs;) {
    await pause(LOOK_MS, signal);
    disk = await diskNow();
  }
  if (!CLOSING.includes(disk) && disk !== "Diskless") {
    await Deno.remove(join(folder, LEAVING_FILE)).catch(() => {});
    throw new Error(`DRBD did not detach the local disk even when forced (disk state ${disk})`);
  }
  await exec(["drbdadm", "disconnect", "--force", name]);
  for (const minor of minors) await exec(["drbdsetup", "resume-io", minor]);
}
