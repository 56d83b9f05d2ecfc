/**
 * Takes the mirrored data from this server: unmounts it, and lets the other server use it.
 *
 * A mirror that holds back writes also holds up everything that touches the file system, and no signal ends that. Then
 * there is one way out: kill every process that uses the data, so that none sees its disk fail; detach the disk and
 * disconnect, so that nothing more reaches either copy; and let the waiting writes fail. None of them was ever
 * acknowledged. A lazy unmount would only hide who still uses the data.
 *
 * It is a shell script, because the dead man's switch has to run it too.
 *
 * @module
 */
import type { DeactivationReason } from "../../../core/plugin/contract.ts";
import type { MirrorHome } from "../../../core/plugin/mirrored.ts";
import { LEAVING_FILE } from "../metadata.ts";
import { excludesSecondWriter } from "../exclusive.ts";
import { isRaw, type MirrorDiskOptions, volumesIn } from "../options.ts";
import { leavingTimes } from "../times.ts";
import SCRIPT from "./demote.sh" with { type: "text" };

/** When the script uses force. */
type Mode =
  /** When writes are still held at the end of its patience. */
  | "patient"
  /** As soon as writes are held. A slow unmount has its normal time. */
  | "fenced"
  /** Also when the unmount is slow, because the other server may use the data soon. */
  | "deadline"
  /** It only kills the users, and fails held writes. */
  | "kill"
  /** The same, but it does nothing unless writes are held. */
  | "abandon";

type Mirror = [name: string, options: MirrorDiskOptions, home: Pick<MirrorHome, "folder" | "timing">];

/** The time for the unmount and the demotion after the patience, in milliseconds. */
const REST_MS = 6_000;

/** Returns the command that takes the data from this server. It succeeds if there is nothing to take. */
export function wayOut(mirror: Mirror, reason: DeactivationReason): [string, ...string[]] {
  const [, options] = mirror;
  const mode = reason !== "emergency-stop" ? "patient" : excludesSecondWriter(options) ? "fenced" : "deadline";
  return ["/bin/sh", "-c", SCRIPT, "baton-mirror", ...argumentsOf(mirror, reason, mode)];
}

/** Returns the command that kills the users of the data, and lets them exit if they wait for held writes. */
export function killUsers(mirror: Mirror): [string, ...string[]] {
  return ["/bin/sh", "-c", SCRIPT, "baton-mirror", ...argumentsOf(mirror, "stop", "kill")];
}

/**
 * Returns the script for the moment after one of several disks has failed. DRBD holds back the writes to all volumes
 * for the sake of the healthy ones, but no vote will let this copy go on, and the service could never stop.
 */
export function abandonScript(mirror: Mirror): string {
  const [name, devices, , ...rest] = argumentsOf(mirror, "stop", "abandon");
  return `# Written by Baton.\nset -- '${name}' '${devices}' "\${0%/*}/${LEAVING_FILE}" ${rest.join(" ")}\n${SCRIPT}`;
}

function argumentsOf([name, options, { folder, timing }]: Mirror, reason: DeactivationReason, mode: Mode): string[] {
  const own = leavingTimes(timing, reason);
  const { patienceMs, closingMs } = mode === "fenced" ? leavingTimes(timing, "stop") : own;
  const tenths = [own.patienceMs, closingMs, patienceMs + REST_MS].map((ms) => String(Math.ceil(ms / 100)));
  const devices = volumesIn(options).map(({ device }) => device).join(" ");
  return [name, devices, `${folder}/${LEAVING_FILE}`, ...tenths, mode, ...isRaw(options) ? ["raw"] : []];
}
