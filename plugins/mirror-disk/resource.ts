/**
 * The `mirror-disk` resource: a volume with a replica on each of two servers, which DRBD keeps in sync. Only the active
 * server can use the data. A majority of the voters records which replicas have every acknowledged write, and no other
 * replica is ever used.
 *
 * @module
 */
import { Fault, FAULT_CODES } from "../../core/base/fault.ts";
import type { DeactivateContext, PreflightContext, ResourcePlugin } from "../../core/plugin/contract.ts";
import { errorFinding, type Finding, findingOfThrown, okFinding, warningFinding } from "../../core/plugin/finding.ts";
import { normal } from "../../core/plugin/verdict.ts";
import { bringUp, outdate, readReplicaState, resumeWrites } from "./bring_up.ts";
import { readState } from "./commands.ts";
import { excludesSecondWriter } from "./exclusive.ts";
import { assessMirror } from "./health.ts";
import { isRaw, MIRROR_DISK_OPTIONS, type MirrorDiskOptions, optionProblems, volumesIn } from "./options.ts";
import { promote } from "./promote.ts";
import { eachVolume } from "./system.ts";
import { systemOf } from "./system_of.ts";
import { describeTimes } from "./times.ts";

const mirrorDisk: ResourcePlugin<MirrorDiskOptions> = {
  kind: "resource",
  description: "A volume that DRBD replicates between two servers; the active server mounts it.",
  claims: [
    { what: "block device", options: ["dataPartition"], within: "server" },
    { what: "block device", options: ["clusterPartition"], within: "server" },
    { what: "block device", options: ["device"], within: "server" },
    { what: "mount point", options: ["mountPoint"], within: "server" },
    { what: "TCP port", options: ["port"], within: "server" },
  ],
  options: MIRROR_DISK_OPTIONS,
  defaults: { activateTimeoutMs: 120_000, deactivateTimeoutMs: 120_000, activateRetries: 5 },

  validate: optionProblems,

  activate: promote,

  deactivate: demote,

  async check(context) {
    const state = await readState(context);
    const mounted: string[] = [];
    for (const volume of eachVolume(context)) {
      const { device, mountPoint } = volume.options;
      const at = await systemOf(context).mountedAt(volume);
      if (state?.role !== "Primary" || (at !== mountPoint && !isRaw(volume.options))) {
        const is = `DRBD is ${state?.role ?? "not running"}, and the device is ${
          at ? `mounted on ${at}` : "not mounted"
        }`;
        const message = `the mirror "${context.name}" is not in use on this server: ${is}`;
        return { status: "error", code: FAULT_CODES.mirror, symptom: "not-on-server", message };
      }
      mounted.push(isRaw(volume.options) ? `${device} is writable` : `${device} is mounted on ${mountPoint}`);
    }
    return normal(mounted.join(", "));
  },

  preflight: mirrorPreflight,

  stopTraits: (options) => ({
    fencedBy: excludesSecondWriter(options) ? "exclusive-storage" : "stop",
    storage: true,
    occupies: isRaw(options)
      ? { kind: "volume", name: volumesIn(options)[0]!.device }
      : { kind: "mount", name: String([options.mountPoint].flat()[0]) },
  }),

  stopPlan(context) {
    const system = systemOf(context);
    return Promise.resolve({
      stop: [system.demoteCommand(context, "emergency-stop")],
      kill: system.killUsers(context),
    });
  },

  // A server that has lost its disk can't use the data again, so its group fails over without local restarts.
  companion: (_, name) => ({ type: "mirror-disk", everywhere: true, reactivations: 0, options: { mirror: name } }),

  mirrored: {
    copies: 2,
    bringUp,
    look: readReplicaState,
    outdate,
    resumeWrites,
    describeTimes,
    volumes: (options) => volumesIn(options as unknown as MirrorDiskOptions).map((volume) => ({ ...volume })),
    listensAt: ({ interconnect, port }) => ({ path: Number(interconnect) - 1, port: Number(port) }),
  },
};

export default mirrorDisk;

/** Checks whether this server could use the mirrored data: programs, partition, mount point, and the replica itself. */
export async function mirrorPreflight(context: PreflightContext<MirrorDiskOptions>): Promise<Finding[]> {
  const { name, options, signal } = context;
  const findings: Finding[] = [];
  const wrong = (message: string, remedy: string) =>
    findings.push(errorFinding(name, FAULT_CODES.mirror, message, remedy, "not-on-server"));
  const system = systemOf(context);
  try {
    for (const missing of await system.missingPrerequisites(context)) wrong(...missing);
    for (const each of context.mirror?.servers ?? []) {
      if (each.addresses[options.interconnect - 1] !== undefined) continue;
      wrong(
        `the mirror's option \`interconnect\` is ${options.interconnect}, so each server must list at least ` +
          `${options.interconnect} IP addresses, but ${each.name} lists only ${each.addresses.length}`,
        "correct the option `interconnect`, or add another address for that server under the key `servers`",
      );
    }
    if (findings.length > 0) return findings;
    const state = await readState(context);
    const { status, message } = assessMirror(state);
    const found = status === "normal" ? okFinding(name, message) : warningFinding(
      name,
      FAULT_CODES.mirror,
      `the mirror "${name}" has the status "${status}": ${message}`,
      "see baton mirror status",
    );
    const volume = { sizeKiB: 0, usedKiB: state?.sizeKiB ?? 0 };
    for (const each of eachVolume(context)) volume.sizeKiB += await system.partitionKiB(each);
    return [volume.sizeKiB > 0 ? { ...found, volume } : found, ...await system.otherUsers(context)];
  } catch (thrown) {
    signal.throwIfAborted();
    return [...findings, findingOfThrown(name, thrown)];
  }
}

/**
 * Unmounts and demotes the mirror. DRBD keeps running, so that this replica receives the next active server's writes.
 */
export async function demote(context: DeactivateContext<MirrorDiskOptions>): Promise<void> {
  const { name, reason, exec, log } = context;
  const system = systemOf(context);
  const { status, stderr } = await exec(system.demoteCommand(context, reason));
  if (status === 0) return log.info(`the mirror "${name}" is no longer in use on this server`);
  throw new Fault(
    FAULT_CODES.mirror,
    `Baton could not release the mirror "${name}": ${stderr.trim().split("\n").at(-1) ?? ""}`,
    {
      symptom: "command-failed",
      remedy: `to find the processes that use the mirror, ${system.findUsersHint(context)}`,
    },
  );
}
