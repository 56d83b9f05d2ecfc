/**
 * The operator's tasks on a DRBD mirror, behind the `baton mirror` commands. Each task does only the part of the server
 * on which it runs.
 *
 * @module
 */
import { Fault, FAULT_CODES } from "../../core/base/fault.ts";
import type { PluginContext } from "../../core/plugin/contract.ts";
import { bringUp, writeFiles } from "./bring_up.ts";
import { drbdadmUntil, dropConnection, procText, readState } from "./commands.ts";
import { createReplica, initializeMirror, isNew } from "./create.ts";
import { mirrorSettingsOf, removeMarker } from "./mirror_directory.ts";
import { type Consent, guardOverwrite } from "./overwrite_guard.ts";
import { DISK_FAILED_FILE, SPLIT_BRAIN_FILE } from "./metadata.ts";
import type { MirrorDiskOptions } from "./options.ts";
import { connectedState, isConnectionRejected } from "./progress.ts";
import { isResyncing, type MirrorState } from "./state.ts";
import { eachVolume } from "./system.ts";
import { systemOf } from "./system_of.ts";

type Context = PluginContext<MirrorDiskOptions>;

/** A task. `will` describes to the operator what it is about to do, and `run` does it. */
export interface MirrorTask {
  will(context: Context, consent: Consent): string | Promise<string>;
  /** Returns the outcome, as a clause. */
  run(context: Context, consent?: Consent): Promise<string>;
}

/** The tasks, by name. */
export const MIRROR_TASKS: Readonly<
  Record<"create" | "recover" | "verify" | "pause" | "resume" | "resize", MirrorTask>
> = {
  create: {
    async will(context, consent) {
      if (await mustCreateReplica(context, consent)) return await guardOverwrite(context, consent);
      return "Baton keeps this server's existing replica. Baton creates an empty file system " +
        `(${context.options.fileSystem}) on the mirror only if neither server's replica holds usable data.`;
    },
    async run(context, consent = {}) {
      if (await mustCreateReplica(context, consent)) {
        await guardOverwrite(context, consent);
        // Detect a missing program before any data is erased.
        if (!consent.keepData) await systemOf(context).checkFormat(context);
        await createReplica(await withFreeNodeId(context, consent), consent.keepData);
      }
      if (consent.keepData) {
        return "this replica contains the existing data; now run baton mirror create --yes on the other server";
      }
      const state = await joinedState(context, consent);
      if (state && (isResyncing(state) || state.peer.disk === "UpToDate")) {
        return "this replica is being synchronized from the other server";
      }
      if (state && state.disk !== "Inconsistent") {
        return `this server already has a replica (${state.disk}), which is kept`;
      }
      if (!state || !isNew(state)) return "this replica is ready; now run the same command on the other server";
      await assertNoPartialReplica(context);
      // This marker keeps the agent away from the replica, which it could otherwise mount before it has a file system.
      await context.files.write(`${mirrorSettingsOf(context).folder}/${DISK_FAILED_FILE}`, "");
      try {
        await initializeMirror(context);
      } finally {
        await removeMarker(context, DISK_FAILED_FILE);
      }
      return "the mirror is created; the agent can now start the group";
    },
  },
  recover: {
    will: () =>
      "Baton will reattach this server's disk and reconnect the two replicas. The outdated replica will receive the " +
      "missing writes. If a verification found differing blocks, they will be copied too. This does not resolve a " +
      "split brain. For that, use --discard with the server whose writes you want to discard.",
    async run(context) {
      await removeMarker(context, DISK_FAILED_FILE);
      await removeMarker(context, SPLIT_BRAIN_FILE);
      const before = await readState(context);
      if (before !== undefined && differs(before)) await resyncDifferingBlocks(context, before);
      await bringUp(context);
      return "the mirror will connect as soon as the other server is reachable";
    },
  },
  verify: {
    will: () =>
      "Baton will compare both replicas block by block while they are in use. This takes a long time, and puts load " +
      "on the disks and the network.",
    async run(context) {
      await drbdadmUntil(context, ["verify"], ({ peer }) => /^Verify/.test(peer.replication));
      return "the verification is running; the mirror's monitor will report any differences";
    },
  },
  pause: {
    will: () => "Baton will pause resynchronizing the mirror. New writes will still go to both servers.",
    async run(context) {
      const state = await drbdadmUntil(context, ["pause-sync"], ({ peer }) => peer.paused);
      return isResyncing(state) ? "the resynchronization is paused" : "future resynchronizations are paused";
    },
  },
  resume: {
    will: () => "Baton will resume resynchronizing the mirror, from the current replica to the outdated one.",
    async run(context) {
      await drbdadmUntil(context, ["resume-sync"], ({ peer }) => !peer.paused);
      return "resynchronization is no longer paused";
    },
  },
  resize: {
    will: () =>
      "Baton will grow the mirror to fill its partitions. Both partitions must already have been enlarged. The file " +
      "system is not resized.",
    async run(context) {
      const before = await readState(context);
      // DRBD reports success when one of the partitions is still small.
      const { sizeKiB } = await drbdadmUntil(context, ["resize"], (state) => state.sizeKiB > (before?.sizeKiB ?? 0));
      return `the mirror is now ${sizeKiB} KiB; when both replicas are in sync, grow the file system`;
    },
  },
};

/**
 * Resolves a split brain by discarding the writes that only the replica of `victim` has. Must run there first, then on
 * the other server.
 */
export async function discard(context: Context, victim: string): Promise<string> {
  const state = await readState(context);
  if (context.server !== victim) {
    await removeMarker(context, SPLIT_BRAIN_FILE);
    await bringUp(context);
    if (await isConnectionRejected(context)) {
      throw new Fault(
        FAULT_CODES.mirror,
        `DRBD refuses to connect to the replica on ${victim}, so the data on ${victim} can't be discarded and replaced`,
        {
          symptom: "two-histories",
          remedy:
            `run the same command on ${victim} first. If you have already done so, the replicas contain unrelated ` +
            `data, for example after an old snapshot was restored. In that case, run ` +
            `baton mirror create --overwrite on ${victim}. That command DESTROYS the replica on ${victim}, ` +
            `then copies all data from ${context.server} to ${victim}`,
        },
      );
    }
    return `${context.server} keeps its data, and ${victim} will be resynchronized from it as soon as they connect`;
  }
  if (state === undefined || state.role === "Primary") {
    throw new Fault(
      FAULT_CODES.mirror,
      `${victim} ${state === undefined ? "is not running the mirror" : "is still using the mirror"}`,
      {
        symptom: "mirror-down",
        remedy: "stop the group first, so that the data to be discarded is not in use",
      },
    );
  }
  await dropConnection(context, { from: state });
  await drbdadmUntil(context, ["connect", "--discard-my-data"], ({ peer }) => peer.connection !== "StandAlone");
  // The agent does not reconnect the mirror for as long as this marker exists.
  await removeMarker(context, SPLIT_BRAIN_FILE);
  const peer = context.mirror?.servers.find(({ name }) => name !== victim)?.name ?? `the mirror peer of ${victim}`;
  return `the writes that only ${victim} had will be discarded; now run the same command on ${peer}`;
}

/** Returns whether a verification has found blocks that differ. DRBD does not copy them by itself. */
function differs(state: MirrorState): boolean {
  return state.peer.connection === "Connected" && state.peer.differingKiB > 0 && !isResyncing(state);
}

async function resyncDifferingBlocks(context: Context, { role, peer }: MirrorState): Promise<void> {
  if (role !== "Primary" && peer.role !== "Primary") {
    throw new Fault(
      FAULT_CODES.mirror,
      `the replicas differ by ${peer.differingKiB} KiB. The repair copies data from the active server, ` +
        "but neither server is active",
      {
        symptom: "mirror-down",
        remedy: "start the group that contains this mirror, then run the command again",
      },
    );
  }
  // DRBD 9 resynchronizes nothing on a reconnect. Since 9.0.29 it has a command for the out-of-sync blocks.
  if (!/^version: 8/.test(await procText(context))) {
    const command = role === "Primary" ? "invalidate-remote" : "invalidate";
    if ((await context.exec(["drbdadm", command, "--reset-bitmap=no", context.name])).status === 0) return;
  }
  await dropConnection(context);
}

/** Returns the context for a new replica, with the node ID that the other replica has left free. */
async function withFreeNodeId(context: Context, consent: Consent): Promise<Context> {
  const nodeId = context.options.nodeId ?? await consent.expectedNodeId?.();
  return nodeId === undefined ? context : { ...context, options: { ...context.options, nodeId } };
}

/** Waits for the connection. Throws if an empty replica can't reach one that the cluster knows to be running. */
async function joinedState(context: Context, consent: Consent): Promise<MirrorState | undefined> {
  const isAlone = (state: MirrorState | undefined) =>
    state?.disk === "Inconsistent" && state.peer.connection !== "Connected";
  const first = await connectedState(context);
  if (!isAlone(first) || !await consent.peerHasAllWrites?.()) return first;
  // The other agent may not have reconnected yet.
  const second = await connectedState(context);
  if (!isAlone(second)) return second;
  throw new Fault(FAULT_CODES.mirror, "this replica is created, but it does not connect to the other server's", {
    symptom: "one-copy",
    remedy: `check that TCP port ${context.options.port} is open between the servers. On DRBD 9, the replicas also ` +
      "need different node IDs: correct this server's option `nodeId`, and repeat the command with --overwrite",
  });
}

/** Returns whether `create` has to create this server's replica. Throws if it may not, because the data is in use. */
async function mustCreateReplica(context: Context, { keepData, overwrite }: Consent): Promise<boolean> {
  const state = await readState(context);
  if (state?.role === "Primary" && (keepData || overwrite || state.disk === "Diskless")) {
    throw new Fault(FAULT_CODES.mirror, "nothing was changed: this server is using the mirror", {
      symptom: "has-data",
      remedy: "move the group to the other server first",
    });
  }
  const makes = state === undefined || state.disk === "Diskless" || keepData === true || overwrite === true;
  // WinDRBD's tools find the disk through the resource file.
  if (makes && context.os.name === "windows") await writeFiles(context);
  return makes;
}

/** Throws if a partition has data. A partly synchronized replica looks like a new one, but may still be salvageable. */
async function assertNoPartialReplica(context: Context): Promise<void> {
  // WinDRBD's tools can't read the metadata of a running mirror.
  if (context.os.name === "windows") return;
  for (const volume of eachVolume(context)) {
    const { data, metadata } = await systemOf(context).inspect(volume);
    if (!metadata?.isUsed && data.signatures.length === 0) continue;
    throw new Fault(
      FAULT_CODES.mirror,
      `Baton did not create a file system, because ${data.path} already holds data, possibly an incomplete replica`,
      {
        symptom: "has-data",
        remedy:
          "if the data is an intact file system, repeat the command with --keep-data to keep it. If the data is " +
          "incomplete, restore a backup, or reattach a volume that still has a complete copy",
      },
    );
  }
}
