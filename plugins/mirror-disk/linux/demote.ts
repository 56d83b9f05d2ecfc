/**
 * Builds the commands that unmount and demote a DRBD mirror on Linux, so that the other server can use the data.
 *
 * When DRBD suspends writes, everything that touches the file system blocks, and no signal interrupts that. The only
 * way out then is to kill every process that uses the data, so that none sees its disk fail; detach the disk and
 * disconnect, so that nothing more reaches either replica; and fail the suspended writes. None of them was ever
 * acknowledged. A lazy unmount would only hide which processes still use the data.
 *
 * The work is done by a shell script (`demote.sh`), because the dead man's switch, the process that stops a group if
 * the agent dies, has to run it too.
 *
 * @module
 */
import type { DeactivationReason } from "../../../core/plugin/contract.ts";
import type { MirrorHome } from "../../../core/plugin/mirrored.ts";
import { LEAVING_FILE } from "../metadata.ts";
import { excludesSecondWriter } from "../exclusive.ts";
import { isRaw, type MirrorDiskOptions, volumesIn } from "../options.ts";
import { demotionTimes } from "../times.ts";
import SCRIPT from "./demote.sh" with { type: "text" };

/** When the script uses force, that is, kills the users and fails the suspended writes. */
type Mode =
  /** If writes are still suspended when the wait (`patienceMs`) is over. */
  | "patient"
  /** As soon as writes are suspended. A slow unmount gets its normal time. */
  | "fenced"
  /** Also if the unmount is slow, because the other server may use the data soon. */
  | "deadline"
  /** At once, without unmounting or demoting. */
  | "kill"
  /** Like `kill`, but only if writes are suspended. */
  | "abandon";

type Mirror = [name: string, options: MirrorDiskOptions, home: Pick<MirrorHome, "folder" | "timing">];

/** The time for the unmount and the demotion, in addition to `patienceMs`. */
const DEMOTE_TIMEOUT_MS = 6_000;

/** Returns the command that unmounts and demotes the mirror. It succeeds if the mirror is not in use. */
export function demoteCommand(mirror: Mirror, reason: DeactivationReason): [string, ...string[]] {
  const [, options] = mirror;
  const mode = reason !== "emergency-stop" ? "patient" : excludesSecondWriter(options) ? "fenced" : "deadline";
  return ["/bin/sh", "-c", SCRIPT, "baton-mirror", ...argumentsOf(mirror, reason, mode)];
}

/** Returns the command that kills the users of the data, and fails the suspended writes that keep them from exiting. */
export function killUsers(mirror: Mirror): [string, ...string[]] {
  return ["/bin/sh", "-c", SCRIPT, "baton-mirror", ...argumentsOf(mirror, "stop", "kill")];
}

/**
 * Returns the command that runs after a disk has failed. DRBD then suspends all writes, but the voters will never let
 * this replica resume, so the service could never stop.
 */
export function abandonCommand(mirror: Mirror): [string, ...string[]] {
  return ["/bin/sh", "-c", SCRIPT, "baton-mirror", ...argumentsOf(mirror, "stop", "abandon")];
}

/** Returns the same as a script, for DRBD's handler. */
export function abandonScript(mirror: Mirror): string {
  const [name, devices, , ...rest] = argumentsOf(mirror, "stop", "abandon");
  return `# Written by Baton.\nset -- '${name}' '${devices}' "\${0%/*}/${LEAVING_FILE}" ${rest.join(" ")}\n${SCRIPT}`;
}

function argumentsOf(
  [name, options, { folder: directory, timing }]: Mirror,
  reason: DeactivationReason,
  mode: Mode,
): string[] {
  const own = demotionTimes(timing, reason);
  const { patienceMs, closingMs } = mode === "fenced" ? demotionTimes(timing, "stop") : own;
  const tenths = [own.patienceMs, closingMs, patienceMs + DEMOTE_TIMEOUT_MS].map((ms) => String(Math.ceil(ms / 100)));
  const devices = volumesIn(options).map(({ device }) => device).join(" ");
  return [name, devices, `${directory}/${LEAVING_FILE}`, ...tenths, mode, ...isRaw(options) ? ["raw"] : []];
}
