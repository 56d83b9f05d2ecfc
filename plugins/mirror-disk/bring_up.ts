/**
 * The operations that the agent runs on each server's replica of a DRBD mirror, active or not: bringing DRBD up,
 * reading the replica's state, marking it outdated, and resuming suspended writes. `core/plugin/mirrored.ts` describes
 * the protocol.
 *
 * @module
 */
import { createHash } from "node:crypto";
import { Fault, FAULT_CODES } from "../../core/base/fault.ts";
import type { PluginContext } from "../../core/plugin/contract.ts";
import type { CopyLook } from "../../core/plugin/mirrored.ts";
import {
  commandFault,
  drbdadmUntil,
  dropConnection,
  procText,
  readState,
  runUntil,
  splitBrainsIn,
} from "./commands.ts";
import { beginPoll } from "./idleness.ts";
import { hasMarker, mirrorSettingsOf, removeMarker } from "./mirror_directory.ts";
import { CREATED_FILE, DISK_FAILED_FILE, LEAVING_FILE, RESYNCED_FILE, SPLIT_BRAIN_FILE } from "./metadata.ts";
import { type MirrorDiskOptions, volumesIn } from "./options.ts";
import { writesResume } from "./progress.ts";
import { isOurs, nodeIdIn, resourceFile } from "./resource_file.ts";
import { isInSync, minorsOf, type MirrorState } from "./state.ts";
import { eachVolume, type MirrorContext } from "./system.ts";
import { systemOf } from "./system_of.ts";

type Context = PluginContext<MirrorDiskOptions>;

/** Brings the mirror up and connects it. Idempotent, and never promotes this server. */
export async function bringUp(context: Context): Promise<void> {
  // DRBD 9.3.3 crashes the kernel if a disk is attached twice, as by the agent and `baton mirror` at once.
  await mirrorSettingsOf(context).exclusively(context.signal, () => attachAndConnect(context));
  await systemOf(context).prepareShutdown?.(context);
}

async function attachAndConnect(context: Context): Promise<void> {
  const text = await writeFiles(context);
  const hasFailed = await hasMarker(context, DISK_FAILED_FILE);
  const state = await readState(context);
  // DRBD's handler does this at once, but not every loss of a disk runs it.
  if (state?.role === "Primary" && state.suspended.some((why) => why === "no-data" || (hasFailed && state.volumes))) {
    if (hasFailed || !await hasMarker(context, LEAVING_FILE)) {
      await context.exec(systemOf(context).abandonCommand(context));
    }
    return;
  }
  // A failed disk is not used again until an operator runs `baton mirror recover`.
  if (hasFailed) return;
  // An attach may outlive the process that ordered it, and so its lock.
  if ((state?.volumes ?? [state]).some((volume) => volume?.disk === "Attaching")) return;
  if (state?.role !== "Primary") await clearLeavingMarker(context);
  const isSplitBrain = await hasMarker(context, SPLIT_BRAIN_FILE);
  const isApplied = appliedFilesIn(context).get(context.name) === text;
  if (state !== undefined && (isSplitBrain || (isComplete(context, state) && isApplied))) return;
  // A primary without a disk is about to be demoted. The disk must not be reattached before that.
  if (state?.role === "Primary" && state.disk !== "UpToDate") return;
  await volumeIdentityOf(context, state === undefined || state.disk === "Diskless");
  if (disconnectedIn(context).has(context.name)) return;
  // Only the connection is missing. `adjust` would also reattach a disk that self-fencing detaches in the meantime.
  if (state?.role === "Primary" && isApplied && hasAllVolumes(context, state)) {
    await drbdadmUntil(context, ["connect"], ({ peer }) => peer.connection !== "StandAlone", { from: state, tries: 1 });
    return;
  }
  if (state === undefined || replicaState(state.disk) === "diskless") {
    // A read-only state disk must not keep the replica detached. This server can't claim a group then.
    await removeMarker(context, RESYNCED_FILE).catch((error: Error) => context.log.warn(error.message));
  }
  if (await adjust(context, state)) appliedFilesIn(context).set(context.name, text);
}

/** Memory key. Maps a resource to the text of the DRBD resource file that this process last applied to the kernel. */
const APPLIED_FILES = {};

function appliedFilesIn({ memory }: Context): Map<string, string> {
  const known = memory.get(APPLIED_FILES) as Map<string, string> | undefined ?? new Map<string, string>();
  memory.set(APPLIED_FILES, known);
  return known;
}

/** Memory key for the resources that `bringUp` must not connect at the moment. */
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

/** The steps of `drbdadm adjust` that interrupt the replication, as after a change of the port or the partition. */
const INTERRUPTING_STEP = /^\S*drbdsetup\S* (?:disconnect|del-path|del-peer|detach|down) /m;

/** Applies the DRBD resource file to the kernel. Returns false if that must wait, and throws if it fails. */
async function adjust(context: Context, before: MirrorState | undefined): Promise<boolean> {
  const { name, exec, log } = context;
  const pendingChanges = async () => (await exec(["drbdadm", "--dry-run", "adjust", name])).stdout.trim();
  const changes = before === undefined ? "" : await pendingChanges();
  if (before?.role === "Primary" && /\bdetach\b/.test(changes)) {
    throw new Fault(
      FAULT_CODES.mirror,
      `the mirror "${name}" can't be moved to another disk partition while it is in use on this server`,
      {
        symptom: "command-failed",
        remedy: "move the group to the other server first",
      },
    );
  }
  if (INTERRUPTING_STEP.test(changes)) {
    await dropOldConnection(context, changes);
    // A new connection must not overlap `resumeWrites`, and DRBD 9 forgets the suspension with a deleted connection.
    const resumed = await writesResume(context);
    // Self-fencing ends a suspension too, and its disk must stay detached.
    if (resumed?.role === "Primary" && resumed.disk !== "UpToDate") return false;
  }
  // A forced demotion has changed these options (`linux/demote.sh`), and may have left writes on this disk alone.
  // DRBD 9 resynchronizes them only for a resource that was down, as after a crash.
  if (before?.role === "Secondary" && before.disk === "Diskless" && / resource-options /.test(changes)) {
    await dropConnection(context);
    const down = await exec(["drbdadm", "down", name]);
    if (down.status !== 0) throw commandFault(["drbdadm", "down", name], down, before);
  }
  const command: [string, ...string[]] = ["drbdadm", "adjust", name];
  const result = await exec(command);
  const state = await readState(context);
  if (state === undefined || !isComplete(context, state)) throw commandFault(command, result, state);
  let left = await pendingChanges();
  // At each handshake, DRBD 8 adopts the peer's resynchronization rate, which may differ from the file's.
  if (left.split("\n").every((step) => /^\S*drbdsetup\S* disk-options /.test(step))) {
    await exec(command);
    left = await pendingChanges();
  }
  if (left !== "") throw commandFault(command, result, state);
  log.info(`the mirror "${name}" is running (disk ${state.disk}, connection ${state.peer.connection})`);
  return true;
}

/** Drops the connection that `changes` replace. `drbdadm` would look for it under its new addresses. */
async function dropOldConnection(context: Context, changes: string): Promise<void> {
  // The brackets of an IPv6 address are escaped for a shell.
  const old = /^\S*drbdsetup\S* (?:disconnect|del-peer) (\S+) (\S+)/m.exec(changes.replaceAll("\\", ""))?.slice(1);
  if (old === undefined) return void await dropConnection(context);
  await runUntil(
    context,
    [["drbdsetup", "disconnect", ...old, "--force"]],
    ({ peer }) => peer.connection === "StandAlone",
  );
}

/**
 * Removes the marker of a demotion, which an interrupted one may have left, because this server uses its disk again.
 */
export async function clearLeavingMarker(context: Context): Promise<void> {
  await removeMarker(context, LEAVING_FILE);
}

/** Returns whether the mirror is fully up on this server, whether or not the peer is connected. */
function isComplete(context: Context, state: MirrorState): boolean {
  return hasAllVolumes(context, state) && state.disk !== "Diskless" && state.peer.connection !== "StandAlone";
}

/** Returns whether DRBD has all volumes. It adds them one at a time, and does not list those that it still lacks. */
export function hasAllVolumes({ options }: Context, { volumes }: MirrorState): boolean {
  return (volumes?.length ?? 1) === volumesIn(options).length;
}

/** Writes DRBD's resource file and handler scripts, and loads its module. Returns the text of the resource file. */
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
  // A replica can't change its node ID, so keep the existing one even if the order of the servers has changed.
  const nodeId = installed.version === 8 ? undefined : context.options.nodeId ??
    nodeIdIn(present ?? "", installed.hostname) ?? await systemOf(context).nodeId(eachVolume(context)[0]!);
  const text = resourceFile({ name, server, home: mirrorSettingsOf(context), nodeId, ...installed });
  if (text === present) return text;
  // The command of an earlier release may have written and applied the other text.
  appliedFilesIn(context).delete(name);
  await files.write(path, text);
  return text;
}

/** Reads the state of this server's replica. */
export async function readReplicaState(context: Context): Promise<CopyLook> {
  const { options, server } = context;
  const { servers } = mirrorSettingsOf(context);
  const endPoll = beginPoll(context);
  const failed = await hasMarker(context, DISK_FAILED_FILE);
  // Read in this order, so that a replica that is being recreated is never reported with its old ID and new state.
  const state = await readState(context);
  const volume = await volumeIdentityOf(context);
  // Also after the state: the marker from before a failure is removed before the disk is attached again.
  const isResynced = await hasMarker(context, RESYNCED_FILE);
  if (await checkSplitBrain(context, state)) splitBrainsIn(context.memory).add(context.name);
  else splitBrainsIn(context.memory).delete(context.name);
  if (state === undefined || !hasAllVolumes(context, state)) {
    return { volume, state: failed ? "diskless" : "unknown", together: [], frozen: false };
  }
  // In asynchronous mode, the peer may lack the latest writes for as long as either server is primary.
  const isUnused = state.role !== "Primary" && state.peer.role !== "Primary";
  const isTogether = !failed && isInSync(state) &&
    (isUnused || (options.mode === "sync" && await isSynchronous(context, state)));
  const wasIdle = endPoll(isTogether && isUnused);
  const replica = failed ? "diskless" : replicaState(state.disk);
  return {
    volume,
    state: replica,
    together: isTogether ? servers.map(({ name }) => name).filter((name) => name !== server) : [],
    frozen: state.suspended.includes("fencing"),
    // A primary peer runs the group under a record that this server may not know, and must not be disturbed.
    ...isTogether && isResynced && state.peer.role !== "Primary" ? { resynced: true } : {},
    ...replica === "diskless" && wasIdle && isUnused ? { failedIdle: true } : {},
  };
}

/**
 * Returns whether the kernel acknowledges a write only when both replicas have it (protocol C). The configuration is no
 * proof, because a change does not reach the kernel at once.
 */
async function isSynchronous(context: Context, { minor }: MirrorState): Promise<boolean> {
  const { exec, name } = context;
  const lines = (await procText(context)).split("\n").map((line) => line.trim());
  const own = lines.find((line) => line.startsWith(`${minor}: `));
  if (own !== undefined) return / ds:\S+ C /.test(own);
  // In DRBD 9, /proc/drbd shows only the version. `drbdsetup show` omits the default, which is protocol C.
  const { status, stdout } = await exec(["drbdsetup", "show", name]);
  return status === 0 && /^\s*net \{/m.test(stdout) && !/^\s*protocol\s+[AB];/m.test(stdout);
}

/**
 * Returns whether a split brain has left each replica with writes that the other lacks. It ends when they reconnect.
 */
export async function checkSplitBrain(context: Context, state: MirrorState | undefined): Promise<boolean> {
  if (!await hasMarker(context, SPLIT_BRAIN_FILE)) return false;
  if (state?.peer.connection !== "Connected") return true;
  await removeMarker(context, SPLIT_BRAIN_FILE);
  return false;
}

function replicaState(disk: string): CopyLook["state"] {
  switch (disk) {
    case "UpToDate":
    // After a start, DRBD does not know whether the peer has newer data. The voters' record of current replicas
    // decides.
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

/** Marks this server's replica as outdated. A connected replica is resynchronized instead, so it needs no mark. */
export async function outdate(context: Context): Promise<void> {
  const state = await readState(context);
  if (state === undefined || state.role === "Primary" || state.peer.connection === "Connected") return;
  if (state.disk !== "UpToDate" && state.disk !== "Consistent") return;
  // `drbdadm outdate` always fails on DRBD 9, because it gives `drbdsetup` the name instead of the minor number.
  const commands = minorsOf(state).map((minor): [string, ...string[]] => ["drbdsetup", "outdate", String(minor)]);
  // The peer may connect in the meantime, and start a resynchronization.
  await runUntil(context, commands, ({ disk, peer }) => disk === "Outdated" || peer.connection === "Connected");
}

/**
 * Resumes the writes that DRBD has suspended after losing its peer. It tries only once: a retry could resume writes
 * after a second loss of the peer, which the voters have not recorded yet.
 *
 * DRBD must not be connecting meanwhile, as it is just after a network outage. If its handshake has found the replicas
 * equal, `resume-io` would complete the suspended writes without sending them, and no resynchronization would follow.
 */
export async function resumeWrites(context: Context): Promise<void> {
  const isResumed = ({ suspended }: MirrorState) => suspended.length === 0;
  const before = await readState(context);
  // A connection resumes the writes by itself. The agent calls this again for as long as they stay suspended.
  if (before === undefined || isResumed(before) || before.peer.connection === "Connected") return;
  await withoutReconnecting(context, async () => {
    const from = await dropConnection(context, { from: before, tries: 1 });
    try {
      await drbdadmUntil(context, ["resume-io"], isResumed, { from, tries: 1 });
    } finally {
      // If this fails, the next `bringUp` connects.
      if (before.peer.connection !== "StandAlone") await context.exec(["drbdadm", "connect", context.name]);
    }
  });
}

/**
 * Memory key. Maps a resource to its volume ID, and to the content of its marker file `created` when the ID was read.
 */
const VOLUME_IDS = {};
/** The maximum length of a volume ID. */
const MAX_VOLUME_ID_LENGTH = 200;

/**
 * Returns an ID of the volume that holds the data. It consists of the ID that `baton mirror create` gave the replica,
 * the serial numbers of its disks (on EC2, the EBS volume ID) and the partition ID, so it changes if the volume is
 * restored from a snapshot or recreated. Returns `unnamed` if the system knows none of these. The ID is cached once it
 * is known, and read again after each `create` or with `refresh`.
 */
export async function volumeIdentityOf(context: MirrorContext, refresh = false): Promise<string> {
  const { name, memory, files } = context;
  const known = memory.get(VOLUME_IDS) as Map<string, { volume: string; created: string | null }> | undefined ??
    new Map();
  memory.set(VOLUME_IDS, known);
  const created = await files.read(`${mirrorSettingsOf(context).folder}/${CREATED_FILE}`);
  const before = known.get(name);
  if (!refresh && before?.volume && before.created === created) return before.volume;
  // Early after boot, the system may not know the disk yet.
  const volumes = eachVolume(context);
  const words: string[] = [];
  let certain = true;
  for (const volume of volumes) {
    const serials = await systemOf(context).identify(volume);
    const id = await systemOf(context).replicaId(volume);
    words.push(...new Set([...id ? [id] : [], ...serials]));
    certain &&= id !== undefined && (serials.length > 0 || id !== null);
  }
  const whole = words.join(" ");
  // Hash a long ID instead of just truncating it, so that a change of the last volume changes the ID too.
  const volume = whole.length <= MAX_VOLUME_ID_LENGTH || volumes.length === 1
    ? whole.slice(0, MAX_VOLUME_ID_LENGTH)
    : `${whole.slice(0, MAX_VOLUME_ID_LENGTH - 17)} ${createHash("sha256").update(whole).digest("hex").slice(0, 16)}`;
  if (certain) known.set(name, { volume, created });
  else known.delete(name);
  return volume || "unnamed";
}
