/**
 * Parses the `monitors` section of `cluster.yaml`: the periodic checks, and the recovery after their failures. Also
 * derives each monitor's grace period, and warns of surprising defaults.
 *
 * @module
 */
import { defined } from "../base/defined.ts";
import { FAULT_CODES } from "../base/fault.ts";
import type { MonitorDefaults, MonitorPlugin } from "../plugin/contract.ts";
import { traitsOf } from "../plugin/stop_plan.ts";
import type { ClusterConfig, GroupConfig, MonitorConfig } from "./config.ts";
import { observedBy } from "./coverage.ts";
import type { FileContext } from "./context.ts";
import type { Cursor } from "./document.ts";
import { INDIVIDUALLY_SHAPE, readPerServer, validatorOf } from "./per_server.ts";
import { readRecovery, recovers, RECOVERY_SHAPE, serversOfTarget, type TargetGroup } from "./recovery.ts";
import { readServerNames } from "./servers.ts";
import { readTable } from "./shape/read.ts";
import type { SectionShape, ShapeKeys, TableShape } from "./shape/shape.ts";
import { readTyped } from "./typed_section.ts";

/** The default times and counts of a monitor when its plugin has none. In milliseconds. */
const MONITOR_DEFAULTS = {
  intervalMs: 30_000,
  timeoutMs: 30_000,
  retries: 1,
  startDelayMs: 0,
  timing: "always",
} as const satisfies MonitorDefaults;

/** The upper limit of a monitor's durations. */
const DAY_MS = 86_400_000;

/** The keys that companions (the automatic monitors that come with a resource) also have. */
export const COMMON_MONITOR_KEYS = {
  interval: {
    type: "duration",
    min: 100,
    max: DAY_MS,
    description: "time between two checks; default: the monitor type's default, or else 30s",
  },
  timeout: {
    type: "duration",
    min: 100,
    max: DAY_MS,
    description: "timeout for one check (recovery.onTimeout sets what a timeout means); default: the monitor type's " +
      "default, or else 30s",
  },
  retries: {
    type: "integer",
    min: 0,
    max: 999,
    description: "consecutive failed checks that are tolerated before the monitor is in error; default: the monitor " +
      "type's default, or else 1",
  },
  successes: {
    type: "integer",
    min: 1,
    max: 999,
    description: "consecutive passed checks after which the monitor is normal again and its recovery counters are " +
      "reset; default: 1",
  },
  startDelay: {
    type: "duration",
    min: 0,
    max: DAY_MS,
    description:
      "delay before the first check each time the monitor starts; default: the monitor type's default, or else 0s",
  },
  recovery: RECOVERY_SHAPE,
} as const satisfies ShapeKeys;

const KEYS = {
  type: {
    type: "string",
    required: true,
    description: "monitor type: a built-in type, or the name of a drop-in plugin",
  },
  ...COMMON_MONITOR_KEYS,
  individually: INDIVIDUALLY_SHAPE,
  timing: {
    type: "string",
    oneOf: ["always", "active"],
    description: "when the monitor runs. With `always`, it runs at all times, even on standbys. With `active`, " +
      "it runs only where the group or resource that it protects is running. The default is `always`, unless the " +
      "monitor type has its own default",
  },
  servers: { type: "strings", single: true, description: "servers on which the monitor runs; default: all" },
} as const satisfies ShapeKeys;

const MONITOR: SectionShape<typeof KEYS> = {
  form: "section",
  description: "a monitor (periodic health check); set its type and that type's options in this section",
  plugin: "monitor",
  newerKeys: ["successes"],
  keys: KEYS,
};

export const MONITORS_SHAPE = {
  form: "table",
  description: "additional monitors (periodic health checks), each under a name of your choice. Baton's " +
    "automatic monitors need no entry here. Neither does a health check that you define in a resource's " +
    "`check` key",
  of: MONITOR,
} as const satisfies TableShape;

/** Reads `monitors`. */
export async function readMonitors(
  at: Cursor | undefined,
  groups: readonly TargetGroup[],
  context: FileContext,
): Promise<MonitorConfig[]> {
  const monitors: MonitorConfig[] = [];
  for (const { key, place, value } of readTable(at, MONITORS_SHAPE, context)) {
    context.names.claim(key, "monitor", place);
    const monitor = await readMonitor(key, value, groups, context);
    if (monitor !== undefined) monitors.push(monitor);
  }
  return monitors;
}

async function readMonitor(
  name: string,
  at: Cursor,
  groups: readonly TargetGroup[],
  context: FileContext,
): Promise<MonitorConfig | undefined> {
  const { type, plugin, values, written } = await readTyped(at, MONITOR, "monitor", context);
  const { recovery, ...scripts } = readRecovery(written.get("recovery"), { kind: "local-server" }, groups, context);
  const servers = readServerNames(written.get("servers"), context);
  const times = monitorTimes(values, plugin);
  const activeServers = serversOfTarget(recovery.target, groups);
  if (times.timing === "active" && activeServers === undefined && plugin !== undefined) {
    context.problems.add(
      (written.get("timing") ?? at).place,
      "`timing: active` requires a recovery target; set recovery.target to a group or resource",
      FAULT_CODES.fileSense,
    );
  }
  if (plugin === undefined) return undefined;
  const runsOn = servers ?? (times.timing === "active" ? activeServers : undefined) ?? context.servers;
  const options = await readPerServer({
    at,
    written,
    specs: plugin.options,
    servers: runsOn,
    commonKeys: Object.keys(KEYS),
    validate: validatorOf(plugin),
  }, context);
  return {
    name,
    type,
    plugin,
    options,
    companion: false,
    ...times,
    ...defined({ servers, successes: values.successes }),
    recovery,
    ...scripts,
  };
}

/** Returns the times and counts: from the configuration, else from the plugin, else the defaults. */
export function monitorTimes(
  values: {
    interval?: number;
    timeout?: number;
    retries?: number;
    startDelay?: number;
    timing?: "always" | "active";
  },
  plugin: Pick<MonitorPlugin, "defaults"> | undefined,
): Required<MonitorDefaults> {
  const own = plugin?.defaults ?? {};
  return {
    intervalMs: values.interval ?? own.intervalMs ?? MONITOR_DEFAULTS.intervalMs,
    timeoutMs: values.timeout ?? own.timeoutMs ?? MONITOR_DEFAULTS.timeoutMs,
    retries: values.retries ?? own.retries ?? MONITOR_DEFAULTS.retries,
    startDelayMs: values.startDelay ?? own.startDelayMs ?? MONITOR_DEFAULTS.startDelayMs,
    timing: values.timing ?? own.timing ?? MONITOR_DEFAULTS.timing,
  };
}

// The grace period: which monitors a start waits for, and for how long (`core/cluster/recovery/grace.ts`).

/**
 * Returns the monitor with its grace period, which is the activation timeout of its target (for a group, the longest
 * one). Also sets which parts of its recovery may adapt, because no explicit value fixes them.
 */
export function withGrace(monitor: MonitorConfig, groups: readonly GroupConfig[]): MonitorConfig {
  const { name, checks, companion, graceless, startDelayMs, recovery } = monitor;
  const target = checks ?? recovery.target;
  const group = groups.find((one) => "group" in target && one.name === target.group);
  if (group === undefined || graceless || !(checks || recovers(recovery))) return monitor;
  // Such a monitor has to pass on a standby too, so it does not wait for a start.
  if (group.healthy?.monitors.includes(name)) return monitor;
  const resources = group.resources.filter((one) => !("resource" in target) || one.name === target.resource);
  // A `check` that does not pass fails the activation, which may have actions of its own.
  const actsOnFailedStart = checks !== undefined &&
    resources.some((one) => one.activateFailovers !== undefined || one.activateStallAction !== undefined);
  const checksStorage = (checks !== undefined || companion) &&
    resources.every((one) => [...one.options.keys()].some((server) => traitsOf(one, server).storage));
  const adaptive = {
    shortRestart: !actsOnFailedStart && !resources.some(({ explicitTimeout }) => explicitTimeout),
    oneRestart: !monitor.explicitReactivations,
    keepsService: recovery.finalAction === "none" && !actsOnFailedStart && !checksStorage &&
      !observedBy(monitor).isConclusive,
  };
  if (checks || startDelayMs > 0) return { ...monitor, adaptive };
  return { ...monitor, adaptive, graceMs: Math.max(...resources.map(({ activateTimeoutMs }) => activateTimeoutMs)) };
}

// Warnings about service monitors for which a default does what hardly anybody intends. The defaults stay, because
// existing configurations rely on them. Setting the key explicitly, to any value, ends the warning.

/** The options that set the timeout after which a type that connects reports a hang as an error. */
const PROBE_TIMEOUTS: readonly string[] = ["connectTimeout", "requestTimeout"];

/** Returns the warnings about the monitors under `at`, the key `monitors`. */
export function monitorWarnings(at: Cursor | undefined, { monitors, groups }: ClusterConfig): string[] {
  return monitors.flatMap((monitor) => {
    const { name, timing, recovery: { target, onTimeout, onUnknown } } = monitor;
    const written = at?.get(name);
    if (written === undefined || !("group" in target) || !queriesService(monitor)) return [];
    const what = target.kind === "resource" ? target.resource : target.group;
    const path = written.place.keyPath;
    const found: string[] = [];
    const decidesPlacement = groups.some(({ healthy }) => healthy?.monitors.includes(name));
    if (timing === "always" && written.get("timing") === undefined && !decidesPlacement) {
      found.push(
        `${path}: this monitor also runs on standbys, where ${what} is stopped, so it may be permanently in error ` +
          "there; set `timing: active` to run it only on the active server, or `timing: always` if this is intended",
      );
    }
    if (onTimeout === undefined && onUnknown !== "recover" && recovers(monitor.recovery) && waitsForHang(monitor)) {
      found.push(
        `${path}: if ${what} hangs, the check times out but triggers no recovery; set recovery.onTimeout to ` +
          "`recover`, or to `warn` if this is intended",
      );
    }
    return found;
  });
}

/** Returns whether the type may query the service itself, and not its manager, the network or the cloud. */
function queriesService(monitor: MonitorConfig): boolean {
  const { needsService, isConclusive } = observedBy(monitor);
  return needsService && !isConclusive;
}

/** Returns whether a check of a hung service lasts until the monitor's timeout. */
function waitsForHang(monitor: MonitorConfig): boolean {
  const { plugin, options, timeoutMs } = monitor;
  return !observedBy(monitor).connects || plugin.remote !== undefined ||
    [...options.values()].some((values) => PROBE_TIMEOUTS.some((option) => Number(values[option]) >= timeoutMs));
}
