/**
 * Brings a mirror up on its server, and looks at the copy there.
 *
 * @module
 */
import { createHash } from "node:crypto";
import { Fault, FAULT_CODES } from "../../core/base/fault.ts";
import type { PluginContext } from "../../core/plugin/contract.ts";
import type { CopyLook } from "../../core/plugin/mirrored.ts";
import { apartIn, commandFault, procText, reach, readState } from "./commands.ts";
import { forget, homeOf, isMarked } from "./folder.ts";
import { CREATED_FILE, DISK_FAILED_FILE, LEAVING_FILE, TWO_HISTORIES_FILE } from "./metadata.ts";
import { type MirrorDiskOptions, volumesIn } from "./options.ts";
import { isOurs, nodeIdIn, resourceFile } from "./resource_file.ts";
import { isTogether, type MirrorState } from "./state.ts";
import { eachVolume, type MirrorContext } from "./system.ts";
import { systemOf } from "./system_of.ts";

type Context = PluginContext<MirrorDiskOptions>;

/** Brings the mirror up, and connects it. Does only what is missing, and never lets this server use the data. */
export async function bringUp(context: Context): Promise<void> {
  await attachAndConnect(context);
  await systemOf(context).prepareShutdown?.(context);
}

async function attachAndConnect(context: Context): Promise<void> {
  const text = await writeFiles(context);
  // A disk that has failed has the mirror's trust again when an operator says so.
  if (await isMarked(context, DISK_FAILED_FILE)) return await abandon(context);
  const state = await readState(context);
  if (state?.role !== "Primary") await returned(context);
  const apart = await isMarked(context, TWO_HISTORIES_FILE);
  const isFollowed = followedIn(context).get(context.name) === text;
  if (state !== undefined && (apart || (isComplete(context, state) && isFollowed))) return;
  // While the data is in use without a disk, its end is in flight: the disk must not come back before that.
  if (state?.role === "Primary" && state.disk !== "UpToDate") return;
  await volumeOf(context, state === undefined || state.disk === "Diskless");
  if (disconnectedIn(context).has(context.name)) return;
  // Only the connection is missing. `adjust` would also attach a disk that an emergency stop detaches meanwhile.
  if (state?.role === "Primary" && isFollowed && hasAllVolumes(context, state)) {
    await reach(context, ["connect"], ({ peer }) => peer.connection !== "StandAlone", { from: state, tries: 1 });
    return;
  }
  await adjust(context, state?.role === "Primary");
  followedIn(context).set(context.name, text);
}

/** Lets writes fail that wait for the sake of a sound volume beside a failed one. On Linux the handler has done it. */
async function abandon(context: Context): Promise<void> {
  const state = context.os.name === "windows" ? await readState(context) : undefined;
  if (!state?.volumes || state.role !== "Primary" || state.suspended.length === 0) return;
  await context.exec(systemOf(context).wayOut(context, "emergency-stop"));
}

/** Resource -> the text of its file that the kernel follows, as far as this process has seen. */
const FOLLOWED = {};

function followedIn({ memory }: Context): Map<string, string> {
  const known = memory.get(FOLLOWED) as Map<string, string> | undefined ?? new Map<string, string>();
  memory.set(FOLLOWED, known);
  return known;
}

/** The resources that `bringUp` must not connect now. */
const DISCONNECTED = {};

function disconnectedIn({ memory }: Context): Set<string> {
  const known = memory.get(DISCONNECTED) as Set<string> | undefined ?? new Set<string>();
  memory.set(DISCONNECTED, known);
  return known;
}

/** Runs work that may drop the connection on purpose, and keeps `bringUp` from restoring it meanwhile. */
export async function withoutReconnecting<Result>(context: Context, work: () => Promise<Result>): Promise<Result> {
  const names = disconnectedIn(context);
  if (names.has(context.name)) return await work();
  names.add(context.name);
  try {
    return await work();
  } finally {
    names.delete(context.name);
  }
}

/** DRBD's errors when the agent and `baton mirror` attach the same disk at once: it is busy, or attached already. */
const COLLISION = /Failure: \((?:104|124)\)|Device or resource busy/;
const ADJUST_TRIES = 3;

/** Lets the kernel do what the file of the mirror says. Throws if something is still to be done. */
async function adjust(context: Context, inUse: boolean): Promise<void> {
  const { name, exec, log } = context;
  const args = ["adjust"];
  const missing = async () => (await exec(["drbdadm", "--dry-run", ...args, name])).stdout.trim();
  if (inUse && /\bdetach\b/.test(await missing())) {
    throw new Fault(
      FAULT_CODES.mirror,
      `the mirror "${name}" can't be moved to another disk partition while it is in use on this server`,
      {
        symptom: "command-failed",
        remedy: "move the group to the other server first",
      },
    );
  }
  let said = await exec(["drbdadm", ...args, name]);
  for (let tries = 1; tries < ADJUST_TRIES && !inUse && COLLISION.test(said.stderr); tries++) {
    said = await exec(["drbdadm", ...args, name]);
  }
  const state = await readState(context);
  if (state === undefined || !isComplete(context, state) || await missing() !== "") {
    throw commandFault(args, name, said, state);
  }
  log.info(`the mirror "${name}" is running (disk ${state.disk}, connection ${state.peer.connection})`);
}

/** Notes that this server uses its disk again, also if the last way out was interrupted. */
export async function returned(context: Context): Promise<void> {
  await forget(context, LEAVING_FILE);
}

/** Returns whether nothing is missing but the other server. */
function isComplete(context: Context, state: MirrorState): boolean {
  return hasAllVolumes(context, state) && state.disk !== "Diskless" && state.peer.connection !== "StandAlone";
}

/** DRBD gets its volumes one after the other, and says nothing of those that it has not got yet. */
export function hasAllVolumes({ options }: Context, { volumes }: MirrorState): boolean {
  return (volumes?.length ?? 1) === volumesIn(options).length;
}

/** Writes what DRBD reads and runs, and loads its module. Returns the text of its file. */
export async function writeFiles(context: Context): Promise<string> {
  const { files, name, server } = context;
  const { path, ...installed } = await systemOf(context).install(context);
  const present = await files.read(path);
  if (present !== null && !isOurs(present)) {
    throw new Fault(FAULT_CODES.mirror, `${path} exists and was not written by Baton, so Baton does not overwrite it`, {
      symptom: "file-unusable",
      remedy: "move the file elsewhere, or rename the resource",
    });
  }
  // A copy that has had one number does not run with another, whatever the order of the servers is now.
  const nodeId = installed.version === 8 ? undefined : context.options.nodeId ??
    nodeIdIn(present ?? "", installed.hostname) ?? await systemOf(context).nodeId(eachVolume(context)[0]!);
  const text = resourceFile({ name, server, home: homeOf(context), nodeId, ...installed });
  if (text !== present) await files.write(path, text);
  return text;
}

/** Reads the state of the copy on this server. */
export async function look(context: Context): Promise<CopyLook> {
  const { options, server } = context;
  const { servers } = homeOf(context);
  const failed = await isMarked(context, DISK_FAILED_FILE);
  // In this order, a copy that is being made anew never has its former name with its new state.
  const state = await readState(context);
  const volume = await volumeOf(context);
  if (await areApart(context, state)) apartIn(context.memory).add(context.name);
  else apartIn(context.memory).delete(context.name);
  if (state === undefined || !hasAllVolumes(context, state)) {
    return { volume, state: failed ? "diskless" : "unknown", together: [], frozen: false };
  }
  // In asynchronous mode, the other copy may lack the last writes for as long as somebody writes.
  const certain = (options.mode === "sync" && await isSynchronous(context, state)) ||
    (state.role !== "Primary" && state.peer.role !== "Primary");
  return {
    volume,
    state: failed ? "diskless" : copyState(state.disk),
    together: !failed && certain && isTogether(state)
      ? servers.map(({ name }) => name).filter((name) => name !== server)
      : [],
    frozen: state.suspended.includes("fencing"),
  };
}

/**
 * Returns whether the kernel confirms a write only when both copies have it. A changed file does not reach it at once.
 */
async function isSynchronous(context: Context, { minor }: MirrorState): Promise<boolean> {
  const { exec, name } = context;
  const lines = (await procText(context)).split("\n").map((line) => line.trim());
  const own = lines.find((line) => line.startsWith(`${minor}: `));
  if (own !== undefined) return / ds:\S+ C /.test(own);
  // Version 9 says no more than its number there, and leaves out what is the default.
  return !/^\s*protocol\s+[AB];/m.test((await exec(["drbdsetup", "show", name])).stdout);
}

/** Returns whether each copy has writes that the other one lacks. This is over when they are connected again. */
export async function areApart(context: Context, state: MirrorState | undefined): Promise<boolean> {
  if (!await isMarked(context, TWO_HISTORIES_FILE)) return false;
  if (state?.peer.connection !== "Connected") return true;
  await forget(context, TWO_HISTORIES_FILE);
  return false;
}

function copyState(disk: string): CopyLook["state"] {
  switch (disk) {
    case "UpToDate":
    // After a start, DRBD does not know whether the other copy is later. The votes do.
    case "Consistent":
      return "up-to-date";
    case "Outdated":
      return "outdated";
    case "Inconsistent":
      return "inconsistent";
    case "Diskless":
    case "Failed":
      return "diskless";
    default:
      return "unknown";
  }
}

/** Marks the copy of this server as older than others. A connected one is brought up to date, so it needs no mark. */
export async function outdate(context: Context): Promise<void> {
  const state = await readState(context);
  if (state === undefined || state.role === "Primary" || state.peer.connection === "Connected") return;
  if (state.disk !== "UpToDate" && state.disk !== "Consistent") return;
  // The other server may connect meanwhile, and begin to copy.
  await reach(context, ["outdate"], ({ disk, peer }) => disk === "Outdated" || peer.connection === "Connected");
}

/**
 * Lets writes go on that the mirror holds back. A second try could meet another loss, which the votes do not know yet.
 *
 * DRBD must not be connecting meanwhile, as it is just after a network outage. If its handshake has found the copies
 * equal, `resume-io` would complete the held writes without sending them, and no resynchronization would follow.
 */
export async function resumeWrites(context: Context): Promise<void> {
  const flows = ({ suspended }: MirrorState) => suspended.length === 0;
  const isAlone = ({ peer }: MirrorState) => peer.connection === "StandAlone";
  const before = await readState(context);
  // A connection releases the writes by itself. The agent asks again while they are held.
  if (before === undefined || flows(before) || before.peer.connection === "Connected") return;
  await withoutReconnecting(context, async () => {
    const from = await reach(context, ["disconnect", "--force"], isAlone, { from: before, tries: 1 });
    try {
      await reach(context, ["resume-io"], flows, { from, tries: 1 });
    } finally {
      // If this fails, the next `bringUp` connects.
      if (!isAlone(before)) await context.exec(["drbdadm", "connect", context.name]);
    }
  });
}

/** Resource -> the name of its volume, and the text of its mark `created` when that was read. */
const VOLUMES = {};
/** The most characters of a name. */
const LONGEST = 200;

/**
 * Returns the name of the volume with the data: the id that `create` has given the copy, the serial numbers of its disks
 * (on EC2, the id of the EBS volume) and the id of its partition. A volume that was restored from a snapshot, or made
 * anew, has another one. `unnamed` if the system knows none. The disk is asked until it has a name, after each
 * `create`, and `anew` if that is wanted.
 */
export async function volumeOf(context: MirrorContext, anew = false): Promise<string> {
  const { name, memory, files } = context;
  const known = memory.get(VOLUMES) as Map<string, { volume: string; created: string | null }> | undefined ?? new Map();
  memory.set(VOLUMES, known);
  const created = await files.read(`${homeOf(context).folder}/${CREATED_FILE}`);
  const before = known.get(name);
  if (!anew && before?.volume && before.created === created) return before.volume;
  // Early after the start of the system, it may not know the disk yet.
  const volumes = eachVolume(context);
  const words: string[] = [];
  let certain = true;
  for (const volume of volumes) {
    const serials = await systemOf(context).identify(volume);
    const id = await systemOf(context).copyId(volume);
    words.push(...new Set([...id ? [id] : [], ...serials]));
    certain &&= id !== undefined && (serials.length > 0 || id !== null);
  }
  const whole = words.join(" ");
  // The last of several volumes must count as much as the first.
  const volume = whole.length <= LONGEST || volumes.length === 1
    ? whole.slice(0, LONGEST)
    : `${whole.slice(0, LONGEST - 17)} ${createHash("sha256").update(whole).digest("hex").slice(0, 16)}`;
  if (certain) known.set(name, { volume, created });
  else known.delete(name);
  return volume || "unnamed";
}
