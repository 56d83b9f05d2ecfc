/**
 * A mirror disk: a volume with a copy on each server, which DRBD keeps the same. Only the server that carries the group
 * can use the data. Baton decides by votes which copies have every confirmed write, and no other copy is ever used.
 *
 * @module
 */
import { FAULT_CODES } from "../../core/base/fault.ts";
import type { ResourcePlugin } from "../../core/plugin/contract.ts";
import { normal } from "../../core/plugin/verdict.ts";
import { bringUp, look, outdate, resumeWrites } from "./bring_up.ts";
import { readState } from "./commands.ts";
import { MIRROR_DISK_OPTIONS, type MirrorDiskOptions, optionProblems, volumesIn } from "./options.ts";
import { mirrorPreflight } from "./preflight.ts";
import { promote } from "./promote.ts";
import { eachVolume } from "./system.ts";
import { describeTimes } from "./times.ts";
import { systemOf } from "./system_of.ts";
import { takeDown } from "./take_down.ts";

const mirrorDisk: ResourcePlugin<MirrorDiskOptions> = {
  kind: "resource",
  description: "A volume with a copy on each of two servers, mirrored by DRBD; the active server mounts it.",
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

  deactivate: takeDown,

  async check(context) {
    const state = await readState(context);
    const mounted: string[] = [];
    for (const volume of eachVolume(context)) {
      const { device, mountPoint } = volume.options;
      const at = await systemOf(context).mountedAt(volume);
      if (state?.role !== "Primary" || at !== mountPoint) {
        const is = `it is ${state?.role ?? "not running"}, mounted on ${at ?? "nothing"}`;
        const message = `the data of ${context.name} is not in use here: ${is}`;
        return { status: "error", code: FAULT_CODES.mirror, symptom: "not-on-server", message };
      }
      mounted.push(`${device} is mounted on ${mountPoint}`);
    }
    return normal(mounted.join(", "));
  },

  preflight: mirrorPreflight,

  guard: (context) => Promise.resolve([systemOf(context).wayOut(context, "emergency-stop")]),

  kill: (context) => Promise.resolve(systemOf(context).killUsers(context)),

  // A server without its disk can't use the data again, so its group moves at once.
  companion: (_, name) => ({ type: "mirror-disk", everywhere: true, reactivations: 0, options: { mirror: name } }),

  mirrored: {
    copies: 2,
    bringUp,
    look,
    outdate,
    resumeWrites,
    describeTimes,
    volumes: (options) => volumesIn(options as unknown as MirrorDiskOptions).map((volume) => ({ ...volume })),
    listensAt: ({ interconnect, port }) => ({ path: Number(interconnect) - 1, port: Number(port) }),
  },
};

export default mirrorDisk;
