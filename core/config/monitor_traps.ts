/**
 * Warns of monitors of a service for which a default does what hardly anybody means. The defaults stay, because files
 * rely on them. To write the key, with any value, ends the warning.
 *
 * @module
 */
import type { ClusterConfig, MonitorConfig } from "./config.ts";
import type { Cursor } from "./document.ts";

/** Built-in types that take a service that does not answer for an error by themselves. */
const PROBES: readonly string[] = ["tcp", "http"];
/** The options with the time after which they do. */
const PROBE_TIMEOUTS: readonly string[] = ["connectTimeout", "requestTimeout"];

/** Returns the warnings about the monitors under `at`, the key `monitors`. */
export function monitorTraps(at: Cursor | undefined, { monitors, groups }: ClusterConfig): string[] {
  return monitors.flatMap((monitor) => {
    const { name, timing, recovery: { target, onTimeout, onUnknown } } = monitor;
    const written = at?.get(name);
    if (written === undefined || !("group" in target) || !asksService(monitor)) return [];
    const what = target.kind === "resource" ? target.resource : target.group;
    const path = written.place.keyPath;
    const found: string[] = [];
    const ofStandby = groups.some(({ healthy }) => healthy?.monitors.includes(name));
    if (timing === "always" && written.get("timing") === undefined && !ofStandby) {
      found.push(
        `${path}: it also runs on the standby, where ${what} is down, and may be in error there all the time; set ` +
          "timing: active, or timing: always if that is meant",
      );
    }
    if (onTimeout === undefined && onUnknown !== "recover" && recovers(monitor) && waitsForHang(monitor)) {
      found.push(
        `${path}: if ${what} hangs, the check only times out, and nothing is recovered; set ` +
          "recovery.onTimeout: recover, or warn if that is meant",
      );
    }
    return found;
  });
}

/** Returns whether the type may ask the service itself, and not the network or the cloud. */
function asksService({ type, plugin }: MonitorConfig): boolean {
  return [...PROBES, "script", "exec"].includes(type) || type.startsWith("ocf:") || plugin.remote !== undefined;
}

function recovers(
  { recovery: { maxScripts = 0, maxReactivations, maxFailovers, finalAction } }: MonitorConfig,
): boolean {
  return maxScripts + maxReactivations + maxFailovers > 0 || finalAction !== "none";
}

/** Returns whether a check of a service that hangs lasts until the time-out of the monitor. */
function waitsForHang({ type, options, timeoutMs }: MonitorConfig): boolean {
  return !PROBES.includes(type) ||
    [...options.values()].some((values) => PROBE_TIMEOUTS.some((option) => Number(values[option]) >= timeoutMs));
}
