/**
 * Creates a DRBD mirror from two partitions. This runs only on an operator's request (`baton mirror create`).
 *
 * @module
 */
import { Fault, FAULT_CODES } from "../../core/base/fault.ts";
import type { PluginContext } from "../../core/plugin/contract.ts";
import { bringUp, writeFiles } from "./bring_up.ts";
import { drbdadmUntil, dropConnection, readState } from "./commands.ts";
import { mirrorSettingsOf, removeMarker } from "./mirror_directory.ts";
import { CREATED_FILE, DISK_FAILED_FILE, newReplicaId, SPLIT_BRAIN_FILE } from "./metadata.ts";
import type { MirrorDiskOptions } from "./options.ts";
import type { MirrorState } from "./state.ts";
import { eachVolume } from "./system.ts";
import { systemOf } from "./system_of.ts";

type Context = PluginContext<MirrorDiskOptions>;

const NO_SPACE_REMEDY =
  "the existing data is unchanged. DRBD needs 32 MiB per TiB plus 1 MiB for its metadata after the " +
  "end of the file system: enlarge the volume without growing the file system, or set clusterPartition to a " +
  "separate partition for the metadata";

/**
 * Turns this server's partition into a replica. Its content is lost, unless `keepData` makes it the data of the mirror.
 * The caller must have run the checks in `overwrite_guard.ts`.
 */
export async function createReplica(context: Context, keepData = false): Promise<void> {
  await mirrorSettingsOf(context).exclusively(context.signal, () => writeMetadata(context, keepData));
  await bringUp(context);
}

async function writeMetadata(context: Context, keepData: boolean): Promise<void> {
  const { name, exec, files } = context;
  const { folder: directory } = mirrorSettingsOf(context);
  const volumes = eachVolume(context);
  const drbdadm = async (args: string[], what = name, remedy = "") => {
    const { status, stderr } = await exec(["drbdadm", ...args, what]);
    if (status === 0) return;
    const message = `the replica of the mirror "${name}" can't be created: ` +
      `drbdadm reported "${stderr.trim().replace(/\s+/g, " ").slice(0, 400)}"`;
    throw new Fault(FAULT_CODES.mirror, message, { symptom: "command-failed", remedy });
  };
  const running = await readState(context);
  // Before the resource file changes, through which `drbdadm` finds the connection.
  if (running !== undefined) await dropConnection(context, { from: running });
  await writeFiles(context);
  // This marker keeps the agent from bringing the replica up if this is interrupted. Until its generation is set below,
  // kept data would be mistaken for a blank replica.
  await files.write(`${directory}/${DISK_FAILED_FILE}`, "");
  if (running !== undefined) await drbdadm(["down"]);
  const targetOf = (index: number) => volumes.length === 1 ? name : `${name}/${index}`;
  for (const [index, volume] of volumes.entries()) {
    if (!keepData) await systemOf(context).erase(volume);
    await drbdadm(["create-md", "--force"], targetOf(index), keepData ? NO_SPACE_REMEDY : "").catch(async (fault) => {
      if (keepData && index === 0) await removeMarker(context, DISK_FAILED_FILE);
      throw fault;
    });
  }
  const id = newReplicaId();
  for (const [index, volume] of volumes.entries()) {
    await systemOf(context).writeReplicaId(volume, id);
    // Sets a data generation and the flags "consistent" and "up to date", so that a blank peer gets a full resync.
    if (keepData) await drbdadm(["--", "--force", `${id.slice(0, -1)}0:0:0:0:1:1`, "set-gi"], targetOf(index));
  }
  await files.write(`${directory}/${CREATED_FILE}`, id);
  for (const mark of [DISK_FAILED_FILE, SPLIT_BRAIN_FILE]) await removeMarker(context, mark);
}

/**
 * Initializes the mirror from two new replicas, with an empty file system. Refuses if either has valid data. This is
 * the only place that forces a replica to become the current one.
 */
export async function initializeMirror(context: Context): Promise<void> {
  const { name, options: { initialCopy: initialReplica }, exec } = context;
  const state = await readState(context);
  if (state === undefined || !isNew(state)) {
    const now = state === undefined
      ? "is not running"
      : `has the disk states ${state.disk}/${state.peer.disk} and the connection state ${state.peer.connection}`;
    throw new Fault(
      FAULT_CODES.mirror,
      `the mirror "${name}" can't be initialized, because it ${now}. Both servers need a new, empty replica`,
      {
        symptom: "mirror-down",
        remedy: "create the replica on both servers first, and check that the mirror's port is open between them",
      },
    );
  }
  // Skips the initial resynchronization. This command needs the volume number after the name.
  for (const { options: { volume } } of initialReplica ? [] : eachVolume(context)) {
    await exec(["drbdadm", "new-current-uuid", "--clear-bitmap", `${name}/${volume}`]);
  }
  await drbdadmUntil(context, initialReplica ? ["primary", "--force"] : ["primary"], ({ role }) => role === "Primary");
  try {
    for (const volume of eachVolume(context)) await systemOf(context).format(volume);
  } finally {
    await drbdadmUntil(context, ["secondary"], ({ role }) => role === "Secondary", { tries: 10 });
  }
}

/** Returns whether both replicas are new: connected, and without valid data. */
export function isNew({ role, disk, volumes = [], peer }: MirrorState): boolean {
  return role === "Secondary" && [{ disk }, ...volumes].every(({ disk }) => disk === "Inconsistent") &&
    peer.connection === "Connected" &&
    peer.disk === "Inconsistent" && peer.role === "Secondary";
}
