/**
 * Activates a `mirror-disk` resource: checks this server's replica, promotes it to DRBD primary, and mounts the file
 * system.
 *
 * DRBD allows more promotions than are safe. It promotes a replica that is still resynchronizing, as long as the peer
 * serves the missing blocks, and with `--force` it promotes any replica. So the replica is checked here first, and
 * force is used only if an operator has chosen to discard the writes of the other server.
 *
 * @module
 */
import type { ActivateContext } from "../../core/plugin/contract.ts";
import { Fault, FAULT_CODES } from "../../core/base/fault.ts";
import { delay } from "../../core/base/deadline.ts";
import { clearLeavingMarker, hasAllVolumes, withoutReconnecting } from "./bring_up.ts";
import { drbdadmUntil, dropConnection, procText, readState } from "./commands.ts";
import { beginUse } from "./idleness.ts";
import { hasMarker } from "./mirror_directory.ts";
import { SPLIT_BRAIN_FILE } from "./metadata.ts";
import type { MirrorDiskOptions } from "./options.ts";
import { isResyncing, minorsOf, type MirrorState } from "./state.ts";
import { eachVolume } from "./system.ts";
import { systemOf } from "./system_of.ts";

/** The interval between polls while the peer is still being demoted. */
const POLL_INTERVAL_MS = 200;

/** Promotes this server's replica and mounts it. Idempotent. */
export async function promote(context: ActivateContext<MirrorDiskOptions>): Promise<void> {
  const { log, name } = context;
  const before = await readState(context);
  if (before === undefined || !hasAllVolumes(context, before)) {
    throw new Fault(FAULT_CODES.mirror, `the mirror "${name}" is not running on this server`, {
      symptom: "mirror-down",
      remedy: "run baton mirror status; if the mirror was never created, run baton mirror create",
    });
  }
  // Prevent reconnection: a peer that has paused its group is still primary, and DRBD would refuse the promotion.
  const state = before.role === "Primary"
    ? before
    : await withoutReconnecting(context, () => becomePrimary(context, before));
  if (!isUsablePrimary(state)) assertUsable(state, name);
  beginUse(context);
  // DRBD 8 promotes one volume at a time, and an earlier attempt may have been interrupted between two.
  if (before.role === "Primary" && before.volumes) await context.exec(["drbdadm", "primary", name]);
  for (const volume of eachVolume(context)) await systemOf(context).mount(volume);
  if (state.peer.connection !== "StandAlone" || await hasMarker(context, SPLIT_BRAIN_FILE)) return;
  // The connection was cut for the promotion. Clients are waiting, so the agent's next `bringUp` verifies the result.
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
  const free = await waitForPeerDemotion(context, before);
  if (!mayForce(free, discards)) assertUsable(free, name);
  await clearLeavingMarker(context);
  await emptyActivityLog(context, free);
  const from = await stopConnecting(context, free);
  const force = mayForce(from, discards);
  if (!force) assertUsable(from, name);
  // Force applies only to the state that was just checked, so it is not retried.
  const up = force
    ? await drbdadmUntil(context, ["primary", "--force"], isUsablePrimary, { from, tries: 1 })
    : await drbdadmUntil(context, ["primary"], isUsablePrimary, { from });
  log.info(
    `this server is now primary for the mirror "${name}" (local replica ${up.disk}, peer replica ${up.peer.disk})`,
  );
  return up;
}

/** Another size of the activity log, and then DRBD's default, which `drbdadm disk-options` would not restore. */
const LOG_SIZES = [1_231, 1_237];
/** DRBD refuses to resize the log while a request is in flight. */
const RESIZE_ATTEMPTS = 3;

/**
 * DRBD's activity log names the regions to resynchronize after a crash. A secondary of DRBD 9 updates it only in
 * memory, and as a primary it would not record those regions either, so a crash could leave the replicas different
 * without a sign. Resizing the log empties it. A failure is no reason to keep clients waiting.
 */
async function emptyActivityLog(context: ActivateContext<MirrorDiskOptions>, state: MirrorState): Promise<void> {
  if ((await procText(context)).startsWith("version: 8")) return;
  for (const minor of minorsOf(state)) for (const size of LOG_SIZES) await resizeActivityLog(context, minor, size);
}

async function resizeActivityLog(
  context: ActivateContext<MirrorDiskOptions>,
  minor: number,
  size: number,
): Promise<void> {
  for (let attempt = 1;; attempt++) {
    const { status, stderr } = await context.exec(["drbdsetup", "disk-options", String(minor), `--al-extents=${size}`]);
    if (status === 0) return;
    if (attempt === RESIZE_ATTEMPTS) {
      return context.log.warn(`the activity log of the mirror "${context.name}" can't be emptied: ${stderr.trim()}`);
    }
    await delay(POLL_INTERVAL_MS, context.signal);
  }
}

/**
 * Cancels a pending attempt to connect to the peer. It may have been started with `--discard-my-data`, and DRBD would
 * then discard this replica's writes on connecting, even after the replica was used again. A new attempt does not have
 * that flag.
 */
async function stopConnecting(context: ActivateContext<MirrorDiskOptions>, state: MirrorState): Promise<MirrorState> {
  if (state.peer.connection === "Connected") return state;
  return await dropConnection(context, { from: state });
}

function isUsablePrimary({ role, disk }: MirrorState): boolean {
  return role === "Primary" && disk === "UpToDate";
}

/**
 * Waits until the peer is no longer primary. If that server was lost, it is fenced but may still be primary, so the
 * connection is cut; DRBD's handler then consults the voters (`linux/handler.ts`). A dead server is no longer
 * connected, because DRBD notices its loss within the detection time (`times.ts`).
 */
async function waitForPeerDemotion(
  context: ActivateContext<MirrorDiskOptions>,
  before: MirrorState,
): Promise<MirrorState> {
  let state = before;
  while (state.peer.connection === "Connected" && state.peer.role === "Primary") {
    if (context.lostServer !== undefined) {
      return await drbdadmUntil(context, ["disconnect", "--force"], ({ peer }) => peer.connection !== "Connected");
    }
    await delay(POLL_INTERVAL_MS, context.signal);
    state = await readState(context) ?? before;
  }
  return state;
}

/**
 * Returns whether an outdated replica may be promoted by force. An inconsistent one never may, whatever an operator
 * allows: it mixes blocks from different points in time.
 */
function mayForce({ disk, peer }: MirrorState, discards: readonly string[]): boolean {
  return discards.length > 0 && disk === "Outdated" && peer.connection !== "Connected";
}

function assertUsable(state: MirrorState, name: string): void {
  const { disk, peer } = state;
  if (disk === "UpToDate" || disk === "Consistent") return;
  const missing = `it is missing ${peer.differingKiB} KiB`;
  const [symptom, why] = disk === "Outdated" ? ["copy-old", "it is outdated"] as const : disk === "Inconsistent"
    ? [
      isResyncing(state) ? "copying" : "copy-old",
      isResyncing(state) ? `it is still being synchronized, and ${missing}` : missing,
    ] as const
    : ["disk-failed", `its disk is ${disk}`] as const;
  throw new Fault(FAULT_CODES.mirror, `this server's replica of the mirror "${name}" can't be used: ${why}`, {
    symptom,
    remedy: "if a synchronization is running, wait until it finishes. Otherwise, start the server that has the " +
      "up-to-date data. See `baton mirror status`",
  });
}
