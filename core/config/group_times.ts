/**
 * The times that differ from group to group: `stopTime`, and the long lease of groups that need little time to stop
 * (`groupTiming` in `core/cluster/timing.ts`).
 *
 * @module
 */
import { duration, noMore } from "../base/durations.ts";
import { FAULT_CODES } from "../base/fault.ts";
import { runsPrograms } from "../cluster/stopping/sight.ts";
import { groupTiming, HURRY, MAX_DETECTION_MS, ROUND_TRIP_MS, type Timing } from "../cluster/timing.ts";
import { isReleasedBySwitch } from "../cluster/votes/switch_release.ts";
import type { ClusterConfig, GroupConfig, ResourceConfig } from "./config.ts";
import type { FileContext } from "./context.ts";
import type { Cursor } from "./document.ts";
import { survivesLoss } from "./longest_outage.ts";
import { toSpec } from "./spec.ts";
import { STOP_COMMAND_MS } from "./stop_load.ts";

export const STOP_TIME_SHAPE = {
  type: "duration",
  min: 100,
  max: MAX_DETECTION_MS,
  description: "time for the stop commands in an emergency; after a silence, the failover of this group waits that " +
    "much longer; default: their share of timing.stop",
} as const;

/**
 * The least time to kill a group and confirm it, with the final action, in milliseconds; and its least share of the
 * detection time. At `standard` it leaves a lease that outlasts a blip of 6 s, which may begin two intervals after the
 * latest heartbeat that was confirmed.
 */
const KILL_STOP = { ms: 680, share: 0.068 } as const;
/** The part of that time that does not depend on the number of resources, in milliseconds. */
const KILL_BASE_MS = 280;

/** The types for which the dead man's switch has no command. */
const IN_THE_CLOUD: readonly string[] = ["aws-dns", "aws-ebs", "aws-eip"];

/**
 * Returns whether Baton can end these resources at once. The start of a unit may still show that it can't. A resource
 * with a stop program is down only when that has succeeded, which takes the program's time, and often fails after a kill.
 */
export function endsAtOnce(resources: readonly ResourceConfig[]): boolean {
  return resources.every(({ address, type }) => address || type === "service");
}

/** Returns the stop time that is enough to kill a group; undefined if the file states its times, which then hold. */
export function killStopMs(
  timingAt: Cursor | undefined,
  timing: Timing,
  groups: readonly GroupConfig[],
): number | undefined {
  if (timingAt?.form === "map" && (timingAt.get("lease") ?? timingAt.get("stop")) !== undefined) return undefined;
  // One server may have to end all groups at once, each resource with a kill and a stop.
  const loadMs = KILL_BASE_MS + 2 * STOP_COMMAND_MS * groups.flatMap(({ resources }) => resources).length;
  return Math.max(KILL_STOP.ms, Math.round(KILL_STOP.share * timing.detectionMs), loadMs);
}

/** Reports a `stopTime` that voters can't wait for. */
export function checkStopTimes(
  at: Cursor | undefined,
  timing: Timing,
  groups: readonly GroupConfig[],
  context: FileContext,
): void {
  for (const group of groups) {
    const overMs = groupTiming({ timing }, group).detectionMs - MAX_DETECTION_MS;
    const place = at?.get(group.name)?.get("stopTime")?.place;
    if (overMs <= 0 || place === undefined) continue;
    const mostS = Math.floor((group.stopTimeMs! - overMs) / 1_000);
    context.problems.add(
      place,
      `with the detection time this is more than the ${duration(MAX_DETECTION_MS)} that a server waits at most; write ${
        mostS > 0 ? `${mostS}s or less` : "a shorter detection time"
      }`,
      FAULT_CODES.fileTimes,
    );
  }
}

/** Returns the line of `check` about the times of a group. */
export function describeGroupTimes(config: ClusterConfig, group: GroupConfig): string {
  const times = groupTiming(config, group);
  const { leaseMs, stopMs, detectionMs, stopTimeMs, killsFirst } = times;
  const stops = stopTimeMs > 0
    ? `its stop commands get ${duration(stopTimeMs)} in an emergency`
    : killsFirst
    ? "in an emergency it is killed at once (a unit that only starts a container has the times of the cluster); " +
      "stopTime would let it stop first"
    : `stopTime would give its stop commands their own time in an emergency${gain(config, times)}`;
  return `group ${group.name}: lease ${duration(leaseMs)}, stop ${
    duration(stopMs)
  }, another server may take it after ` +
    `${duration(detectionMs)}; it runs through ${noMore(blipMs(times))} without any vote; ${stops}`;
}

/** Returns the line about the wait after the death of a carrier's agent; undefined if no other server would follow. */
export function describeRelease(config: ClusterConfig, group: GroupConfig): string | undefined {
  if (group.servers.length < 2 || !survivesLoss(config, group)) return undefined;
  const head = `group ${group.name}: if its agent dies, another server`;
  const wait = duration(groupTiming(config, group).detectionMs);
  if (group.mirrored) return `${head} waits ${wait}, because its data is mirrored`;
  if (!isReleasedBySwitch(toSpec(config), group)) {
    return `${head} waits ${wait}; with a witness or a third server, and no wait for a fence, it need not`;
  }
  const cloud = group.resources.find(({ type, plugin }) => plugin.guard === undefined || IN_THE_CLOUD.includes(type));
  if (cloud) return `${head} waits ${wait}, because the dead man's switch can't take down ${cloud.name}`;
  const named = (counts: (resource: ResourceConfig) => boolean) =>
    group.resources.filter(counts).map(({ name }) => name).join(", ");
  const programs = named(({ type, plugin }) => (runsPrograms(type) || type === "service") && !plugin.isDown);
  const checked = named(({ plugin }) => plugin.isDown !== undefined);
  const seen = programs && `the processes of ${programs} stay in its cgroup (no container, no su), and `;
  const said = checked && `the monitor action of ${checked} says "not running", and `;
  return `${head} takes it as soon as it is down, if ${seen}${said}it has no drop-in; else after ${wait}`;
}

function gain(config: ClusterConfig, now: Timing): string {
  const then = groupTiming(config, { stopTimeMs: 1 });
  return then.leaseMs > now.leaseMs ? `, and let it run through ${noMore(blipMs(then))}` : "";
}

/** Returns the longest time without any vote that ends no lease, in milliseconds. */
function blipMs(times: Timing & { killsFirst?: boolean }): number {
  // The latest confirmation may be two intervals old. Afterwards heartbeats go at their usual pace, or hurry.
  const afterMs = times.killsFirst ? times.intervalMs / HURRY : times.intervalMs;
  return Math.max(0, Math.floor(times.leaseMs - 2 * times.intervalMs - afterMs - ROUND_TRIP_MS));
}
