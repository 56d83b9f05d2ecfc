/**
 * Checks whether the stop time is long enough for the number of resources. When its lease expires, a server must stop
 * everything that it runs within the same stop time, however many groups there are. And when a server fails, all its
 * groups move to the next one.
 *
 * @module
 */
import { agentSelfFenceMs, selfFencingBudget } from "../cluster/stopping/stop_budget.ts";
import { SELF_FENCING_SHARE } from "../cluster/stopping/self_fencing.ts";
import { MAX_DETECTION_MS, timingFor } from "../cluster/timing.ts";
import type { ClusterConfig } from "./config.ts";
import { duration, formatMaximum } from "../base/durations.ts";

/**
 * The time that a stop command needs on a busy machine, in milliseconds. Measured with 20 shells at once on two cores:
 * 5 to 10 ms each when idle or under a load of 10, 100 to 190 ms under a load of 25. The stop itself takes additional
 * time.
 */
export const STOP_COMMAND_MS = 50;

/** The most that one server may have to stop. */
export interface StopLoad {
  server: string;
  groups: number;
  /** The stop commands of all its groups: one for each resource that is not an address. */
  commands: number;
}

/**
 * Returns the server that would have the most to stop if it ran every group that it may run. Undefined when there is
 * nothing to stop.
 */
export function largestStopLoad({ servers, groups }: Pick<ClusterConfig, "servers" | "groups">): StopLoad | undefined {
  const loads = servers.map(({ name }): StopLoad => {
    const mine = groups.filter((group) => group.servers.includes(name));
    const commands = mine.flatMap(({ resources }) => resources.filter(({ plugin }) => !plugin.address)).length;
    return { server: name, groups: mine.length, commands };
  });
  const [largest] = loads.filter(({ commands }) => commands > 0).sort((a, b) => b.commands - a.commands);
  return largest;
}

/** Returns the line for `baton check`. */
export function describeStopLoad(config: ClusterConfig): string[] {
  const load = largestStopLoad(config);
  if (load === undefined) return [];
  const haveMs = stopsMsOf(config, config.timing.stopMs);
  return [
    `stop commands after a loss of quorum: ${load.server} may have to stop its resources with ` +
    `${formatLoad(load)}. Launching the commands takes about ${duration(load.commands * STOP_COMMAND_MS)} on a busy ` +
    `machine (${duration(STOP_COMMAND_MS)} each). \`timing.stop\` leaves ${formatMaximum(haveMs)} for them, which is ` +
    `enough to launch ${Math.floor(haveMs / STOP_COMMAND_MS)} commands`,
  ];
}

/** Returns a warning when the stop time is too short for what one server may have to stop. */
export function stopLoadWarnings(config: ClusterConfig): string[] {
  const load = largestStopLoad(config);
  if (load === undefined) return [];
  const needMs = load.commands * STOP_COMMAND_MS;
  const haveMs = stopsMsOf(config, config.timing.stopMs);
  if (needMs <= haveMs) return [];
  const detectionMs = detectionFor(config, needMs);
  const remedy = detectionMs === undefined
    ? "spread the groups over more servers"
    : `set timing: { detection: ${Math.ceil(detectionMs / 1_000)}s }, or spread the groups over more servers`;
  return [
    `timing: if ${load.server} loses quorum, it might not stop its groups in time. It may have to run ` +
    `${formatLoad(load)} within ${formatMaximum(haveMs)} after its lease (permission to run) expires. That leaves ` +
    `${formatMaximum(haveMs / load.commands)} per command, but a busy machine needs about ${
      duration(STOP_COMMAND_MS)
    }. ` +
    `If the groups stop too late, Baton takes the \`emergencyStop\` action (${config.emergencyStop}). ` +
    `The server that takes over would have just as many groups to stop. To fix this, ${remedy}`,
  ];
}

function formatLoad({ groups, commands }: StopLoad): string {
  return `${commands} stop command${commands === 1 ? "" : "s"} for ${groups} group${groups === 1 ? "" : "s"}`;
}

/** Returns the time that all stop scripts and services have together during self-fencing, in milliseconds. */
function stopsMsOf({ emergencyStop: powerAction }: Pick<ClusterConfig, "emergencyStop">, stopMs: number): number {
  return selfFencingBudget(agentSelfFenceMs(Math.floor(stopMs * SELF_FENCING_SHARE), powerAction)).stopsMs;
}

/**
 * Returns the shortest detection time in whole seconds that leaves `needMs` for stopping, or undefined when there is
 * none.
 */
function detectionFor(config: Pick<ClusterConfig, "emergencyStop">, needMs: number): number | undefined {
  for (let ms = 2_000; ms <= MAX_DETECTION_MS; ms += 1_000) {
    if (stopsMsOf(config, timingFor(ms).stopMs) >= needMs) return ms;
  }
  return undefined;
}
