/**
 * The `filesystem` monitor: checks that a file system is mounted, is writable, and responds in time.
 *
 * @module
 */
import { isTimeout, withDeadline } from "../../core/base/deadline.ts";
import { duration } from "../../core/base/durations.ts";
import { FAULT_CODES } from "../../core/base/fault.ts";
import type { Mount } from "../../core/os/volumes.ts";
import type { MonitorPlugin, PluginContext } from "../../core/plugin/contract.ts";
import { faultVerdict, normal, unknownVerdict, type Verdict } from "../../core/plugin/verdict.ts";
import { mountAt, MOUNTED_OPTIONS, type MountedOptions, volumesOf } from "../lib/mounted.ts";
import { notMountedFault } from "./resource.ts";

/** Options of the monitor. */
export interface FilesystemMonitorOptions extends MountedOptions {
  /** How long the file system may take to respond, in milliseconds. */
  answer: number;
}

const filesystem: MonitorPlugin<FilesystemMonitorOptions> = {
  kind: "monitor",
  observes: "storage",
  description: "Checks that a file system is mounted, is writable, and responds in time.",
  options: {
    ...MOUNTED_OPTIONS,
    answer: {
      type: "duration",
      default: "20s",
      min: 100,
      max: 600_000,
      description: "how long the file system may take to respond before it counts as failed",
    },
  },
  defaults: { intervalMs: 30_000, timeoutMs: 30_000, retries: 1, startDelayMs: 0, timing: "active" },

  /** The quick local check. The mount table shows at once if the file system is gone, or was remounted read-only. */
  look: async (context) => {
    const found = await findMount(context);
    return "status" in found ? found : normal(`${found.path} is mounted`);
  },

  async check(context) {
    const { options: { answer, path }, signal } = context;
    const mount = await findMount(context);
    if ("status" in mount) return mount;
    const startedAt = performance.now();
    try {
      await withDeadline(signal, answer, (within) => volumesOf(context).ask(mount, within));
      return normal(`${path} is mounted and responding`, { answerMs: Math.round(performance.now() - startedAt) });
    } catch (error) {
      signal.throwIfAborted();
      if (!isTimeout(error)) return faultVerdict(error);
      const message = `${path} has not responded for ${duration(answer)}: its disk or file server is hanging`;
      return { status: "error", code: FAULT_CODES.fileSystem, symptom: "disk-failed", message };
    }
  },
};

export default filesystem;

/** Returns the mount, or a verdict if it is missing, is unexpectedly read-only, or can't be looked up. */
async function findMount(context: PluginContext<FilesystemMonitorOptions>): Promise<Mount | Verdict> {
  const { options, signal } = context;
  let mount: Mount | undefined;
  try {
    mount = mountAt(await volumesOf(context).mounts(signal), options.path);
  } catch (error) {
    signal.throwIfAborted();
    return unknownVerdict(error);
  }
  if (mount === undefined) return faultVerdict(notMountedFault(options));
  if (!mount.readOnly || options.mountOptions.includes("ro")) return mount;
  const message =
    `${mount.device} at ${mount.path} is read-only; the kernel remounts a file system read-only after disk errors`;
  return { status: "error", code: FAULT_CODES.fileSystem, symptom: "disk-failed", message };
}
