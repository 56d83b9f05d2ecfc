/**
 * Lets this server use the mirrored data: checks its copy, promotes it, and mounts the file system.
 *
 * DRBD promotes more than is safe. A copy that is still being made is promoted as long as the other server serves its
 * missing parts. With `--force` any copy is. So the copy is judged here first, and force is used only if an operator
 * has given up the writes of the other server.
 *
 * @module
 */
import type { ActivateContext } from "../../core/plugin/contract.ts";
import { Fault, FAULT_CODES } from "../../core/base/fault.ts";
import { pause } from "../../core/base/deadline.ts";
import { hasAllVolumes, returned, withoutReconnecting } from "./bring_up.ts";
import { reach, readState } from "./commands.ts";
import { isMarked } from "./folder.ts";
import { TWO_HISTORIES_FILE } from "./metadata.ts";
import type { MirrorDiskOptions } from "./options.ts";
import { isCopying, type MirrorState } from "./state.ts";
import { eachVolume } from "./system.ts";
import { systemOf } from "./system_of.ts";

/** The pause between two looks at a server that is still giving the data up, in milliseconds. */
const LOOK_MS = 200;

/** Promotes the copy of this server and mounts it. Does only what is missing. */
export async function promote(context: ActivateContext<MirrorDiskOptions>): Promise<void> {
  const { log, name } = context;
  const before = await readState(context);
  if (before === undefined || !hasAllVolumes(context, before)) {
    throw new Fault(FAULT_CODES.mirror, `the mirror "${name}" is not running on this server`, {
      symptom: "mirror-down",
      remedy: "run baton mirror status; if the mirror was never created, run baton mirror create",
    });
  }
  // A paused primary on the other server would accept a new connection, and DRBD would then refuse the promotion.
  const state = before.role === "Primary"
    ? before
    : await withoutReconnecting(context, () => becomePrimary(context, before));
  if (!inUse(state)) refuseBad(state, name);
  // Version 8 promotes one volume after the other, and an earlier try may have ended between them.
  if (before.role === "Primary" && before.volumes) await context.exec(["drbdadm", "primary", name]);
  for (const volume of eachVolume(context)) await systemOf(context).mount(volume);
  if (state.peer.connection !== "StandAlone" || await isMarked(context, TWO_HISTORIES_FILE)) return;
  // The connection was cut for this. Clients wait meanwhile, so the result is left to the agent's next `bringUp`.
  const { status, stderr } = await context.exec(["drbdadm", "connect", name]);
  if (status !== 0) {
    log.warn(
      `Baton could not reconnect the mirror "${name}" to the remote server, and will try again. ` +
        `The output of drbdadm was "${stderr.trim()}"`,
    );
  }
}

async function becomePrimary(context: ActivateContext<MirrorDiskOptions>, before: MirrorState): Promise<MirrorState> {
  const { discards = [], name, log } = context;
  const free = await released(context, before);
  if (!mayForce(free, discards)) refuseBad(free, name);
  await returned(context);
  const from = await cutOff(context, free);
  const force = mayForce(from, discards);
  if (!force) refuseBad(from, name);
  // Force is for the copy that was judged, so it gets no second try.
  const up = force
    ? await reach(context, ["primary", "--force"], inUse, { from, tries: 1 })
    : await reach(context, ["primary"], inUse, { from });
  log.info(
    `this server is now primary for the mirror "${name}" (local replica ${up.disk}, peer replica ${up.peer.disk})`,
  );
  return up;
}

/**
 * Ends the search for a server that is not connected. DRBD may have been told to give up this copy's writes when it
 * finds that server, and would do so even after the copy was used again. A new search does not know that.
 */
async function cutOff(context: ActivateContext<MirrorDiskOptions>, state: MirrorState): Promise<MirrorState> {
  if (state.peer.connection === "Connected") return state;
  return await reach(context, ["disconnect", "--force"], ({ peer }) => peer.connection === "StandAlone", {
    from: state,
  });
}

function inUse({ role, disk }: MirrorState): boolean {
  return role === "Primary" && disk === "UpToDate";
}

/**
 * Waits until the other server has given the data up. If that server was lost, it is fenced but may be primary, so the
 * connection is cut: the mirror then asks the votes (`handler.ts`). A dead server is not connected any more, because
 * its loss is noticed within the detection time (`times.ts`).
 */
async function released(context: ActivateContext<MirrorDiskOptions>, before: MirrorState): Promise<MirrorState> {
  let state = before;
  while (state.peer.connection === "Connected" && state.peer.role === "Primary") {
    if (context.lostServer !== undefined) {
      return await reach(context, ["disconnect", "--force"], ({ peer }) => peer.connection !== "Connected");
    }
    await pause(LOOK_MS, context.signal);
    state = await readState(context) ?? before;
  }
  return state;
}

/**
 * Returns whether a copy that is known to be old may be used. A copy with parts of two different times is no data, so
 * nobody can consent to it.
 */
function mayForce({ disk, peer }: MirrorState, discards: readonly string[]): boolean {
  return discards.length > 0 && disk === "Outdated" && peer.connection !== "Connected";
}

function refuseBad(state: MirrorState, name: string): void {
  const { disk, peer } = state;
  if (disk === "UpToDate" || disk === "Consistent") return;
  const missing = `it is missing ${peer.differingKiB} KiB`;
  const [symptom, why] = disk === "Outdated" ? ["copy-old", "it is outdated"] as const : disk === "Inconsistent"
    ? [
      isCopying(state) ? "copying" : "copy-old",
      isCopying(state) ? `it is still being synchronized, and ${missing}` : missing,
    ] as const
    : ["disk-failed", `its disk is ${disk}`] as const;
  throw new Fault(FAULT_CODES.mirror, `this server's replica of the mirror "${name}" can't be used: ${why}`, {
    symptom,
    remedy: "if a synchronization is running, wait until it finishes. Otherwise, start the server that has the " +
      "up-to-date data. See `baton mirror status`",
  });
}
