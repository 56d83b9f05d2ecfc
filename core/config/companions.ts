/**
 * Builds the companion monitors of a configuration. A companion is a monitor that Baton adds automatically for a
 * resource. The resource's type defines it, and the resource's `monitor` key in `cluster.yaml` can adjust or disable
 * it.
 *
 * @module
 */
import type { MonitorConfig, PerServer, ResourceConfig } from "./config.ts";
import type { CompanionMonitor, MonitorPlugin } from "../plugin/contract.ts";
import { FAULT_CODES } from "../base/fault.ts";
import { defined } from "../base/defined.ts";
import type { FileContext } from "./context.ts";
import { monitorTimes } from "./monitors.ts";
import { readPerServer, validatorOf } from "./per_server.ts";
import { readRecovery, serversOfTarget, type TargetGroup } from "./recovery.ts";
import { COMPANION, COMPANION_SHAPE, type ReadResource } from "./resources.ts";
import { readValue } from "./shape/read.ts";
import { loadOrReport, readWithPluginOptions } from "./typed_section.ts";
import { traitsOf } from "../plugin/stop_plan.ts";

/**
 * Returns the name of the companion: the resource's name with a `w` before the final digits (`awsvip1`: `awsvipw1`).
 */
export function companionName(resource: string): string {
  return resource.replace(/\d*$/, (digits) => `w${digits}`);
}

/** A companion as the resource's type requests it, with its options for each server. */
type CompanionRequest = Omit<CompanionMonitor, "options"> & { options: PerServer };

/**
 * Builds the companions of all resources. `written` holds the monitors that the user defined. All other names must
 * already be registered, because some companions give way to the user's definitions: one whose type sets `yieldsBy` is
 * dropped if the user has defined an equivalent monitor, and takes another name if its own is in use.
 */
export async function readCompanions(
  resources: readonly ReadResource[],
  written: readonly MonitorConfig[],
  groups: readonly TargetGroup[],
  context: FileContext,
): Promise<MonitorConfig[]> {
  const wanted: { resource: ReadResource; request: CompanionRequest | undefined; name: string }[] = [];
  for (const resource of resources) {
    if (!hasCompanion(resource, context)) continue;
    const request = resource.isValid ? await requestCompanion(resource.config, resource, context) : undefined;
    if (request && resource.monitorAt === undefined && written.some((monitor) => replaces(monitor, request))) continue;
    wanted.push({ resource, request, name: companionName(resource.config.name) });
  }
  const givesWay = ({ request }: { request: CompanionRequest | undefined }) =>
    request === undefined || request.yieldsBy !== undefined;
  for (const one of [...wanted.filter((one) => !givesWay(one)), ...wanted.filter(givesWay)]) {
    while (givesWay(one) && context.names.get(one.name)) one.name += "w";
    const { place } = one.resource;
    context.names.claim(one.name, "automatic monitor", { ...place, keyPath: `${place.keyPath}.monitor` });
  }
  const companions: MonitorConfig[] = [];
  for (const { name, resource, request } of wanted) {
    const companion = await readCompanion(name, resource, request, written, groups, context);
    if (companion !== undefined) companions.push(companion);
  }
  return companions;
}

/**
 * Returns whether a user-defined monitor makes a companion redundant: it has the same type, and the same values for the
 * `yieldsBy` options on all of the companion's servers.
 */
function replaces(monitor: MonitorConfig, { type, options, yieldsBy }: CompanionRequest): boolean {
  return yieldsBy !== undefined && monitor.type === type && [...options].every(([server, values]) => {
    const theirs = monitor.options.get(server);
    return theirs && yieldsBy.every((option) => JSON.stringify(theirs[option]) === JSON.stringify(values[option]));
  });
}

/** Returns whether the companion of a resource runs the `monitor` action of the resource's own program. */
function runsMonitorAction(resource: ResourceConfig): boolean {
  return [...resource.options.keys()].some((server) => traitsOf(resource, server).monitorsItself);
}

/** Returns whether a monitor runs the program of a resource with the same options, on all its servers. */
function runsSameProgram(monitor: MonitorConfig, { type, options }: ResourceConfig): boolean {
  return replaces(monitor, { type, options, yieldsBy: [...options.values()].flatMap(Object.keys) });
}

/** Returns whether the type of a resource has a companion, and the configuration does not disable it. */
function hasCompanion({ config, monitorAt }: ReadResource, context: FileContext): boolean {
  if (monitorAt?.form === "scalar" && readValue(monitorAt, COMPANION_SHAPE.word, context) !== true) return false;
  if (config.plugin.companion === undefined && config.plugin.remote?.companion === undefined) {
    if (monitorAt !== undefined) {
      context.problems.add(
        monitorAt.keyPlace,
        `Baton adds no monitor for resources of type "${config.type}"; remove this key, or define a monitor ` +
          `under the key \`monitors\``,
        FAULT_CODES.fileSense,
      );
    }
    return false;
  }
  return true;
}

/**
 * Builds one companion. `request` is undefined if the type could not be queried; the function then only reports errors
 * in the `monitor` section.
 */
async function readCompanion(
  name: string,
  resource: ReadResource,
  request: CompanionRequest | undefined,
  written: readonly MonitorConfig[],
  groups: readonly TargetGroup[],
  context: FileContext,
): Promise<MonitorConfig | undefined> {
  const { config, monitorAt } = resource;
  const plugin = request && await loadOrReport(request.type, "monitor", resource.typeAt, context);
  const at = monitorAt?.form === "scalar" ? undefined : monitorAt;
  const section = at && readWithPluginOptions(at, COMPANION, plugin, context);
  const defaultTarget = { kind: "resource", group: config.group, resource: config.name } as const;
  const recoveryAt = section?.written.get("recovery");
  const { recovery, ...scripts } = readRecovery(recoveryAt, defaultTarget, groups, context, request?.reactivations);
  if (serversOfTarget(recovery.target, groups) === undefined) {
    context.problems.add(
      (section?.written.get("recovery") ?? resource.typeAt).place,
      "in a resource's own monitor, `recovery.target` must be a group or a resource; set it to the group " +
        `${config.group} or one of that group's resources`,
      FAULT_CODES.fileSense,
    );
  }
  if (request === undefined || plugin === undefined) return undefined;
  const { timing: _, ...times } = monitorTimes(section?.values ?? {}, plugin as MonitorPlugin);
  // An address or a mirror is in place as soon as its activation ends. If it is not, a grace period would only prolong
  // the outage.
  const graceless = request.grace === false || config.address || config.plugin.mirrored !== undefined;
  const hasExplicitTiming = section?.values.interval !== undefined || section?.values.retries !== undefined;
  const checksEarlyOnCrash = !hasExplicitTiming && runsMonitorAction(config) &&
    !written.some((monitor) => runsSameProgram(monitor, config));
  // If the configuration specifies the first recovery steps, add no in-place repair to them.
  const hasExplicitSteps = ["target", "script", "reactivations", "before"].some((key) =>
    recoveryAt?.get(key) !== undefined
  );
  const symptoms = hasExplicitSteps ? undefined : config.plugin.repair?.symptoms;
  const toleratedFailures = section?.values.retries ?? 0;
  return {
    name,
    type: request.type,
    plugin,
    companion: true,
    companionOf: config.name,
    options: await readPerServer({
      at: at ?? resource.typeAt,
      written: section?.written ?? new Map(),
      specs: plugin.options,
      servers: [...config.options.keys()],
      commonKeys: [],
      given: request.options,
      validate: validatorOf(plugin),
    }, context),
    ...times,
    ...defined({ successes: section?.values.successes, graceless: graceless || undefined }),
    ...runsMonitorAction(config) ? { trustsStart: true } : {},
    ...checksEarlyOnCrash ? { watches: { group: config.group, resource: config.name } } : {},
    ...(plugin as MonitorPlugin).events && !hasExplicitTiming && !hasExplicitSteps ? { followsEvents: true } : {},
    ...symptoms && { repairs: { group: config.group, resource: config.name, symptoms, tolerated: toleratedFailures } },
    timing: request.everywhere ? "always" : "active",
    servers: [...config.options.keys()],
    recovery,
    ...scripts,
  };
}

/** Queries the resource's plugin for its companion on each server. */
async function requestCompanion(
  config: ResourceConfig,
  resource: ReadResource,
  context: FileContext,
): Promise<CompanionRequest | undefined> {
  const options = new Map<string, Record<string, unknown>>();
  const types = new Set<string>();
  let rest: Omit<CompanionMonitor, "type" | "options"> = {};
  for (const [server, values] of config.options) {
    let companion: CompanionMonitor | undefined;
    try {
      companion = await (config.plugin.remote ?? config.plugin).companion?.(values, config.name);
    } catch (error) {
      const errorText = error instanceof Error ? error.message : String(error);
      context.problems.add(
        resource.typeAt.place,
        `the plugin "${config.type}" failed in its function \`companion\`, which defines the monitor for this ` +
          `resource: ${errorText}`,
        FAULT_CODES.fileType,
      );
      return undefined;
    }
    if (companion === undefined) return undefined;
    const { type, options: own, ...others } = companion;
    types.add(type);
    options.set(server, own);
    rest = others;
  }
  const [type, ...others] = types;
  if (type === undefined) return undefined;
  if (others.length > 0) {
    const message = `the plugin "${config.type}" defines the monitor for this resource in its function ` +
      "`companion`. That function must return the same monitor type for all servers, but returned: " +
      [...types].join(", ");
    context.problems.add(resource.typeAt.place, message, FAULT_CODES.fileType);
    return undefined;
  }
  return { ...rest, type, options };
}
