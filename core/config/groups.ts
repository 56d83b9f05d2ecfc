/**
 * Parses and validates the `groups` section of `cluster.yaml`.
 *
 * @module
 */
import { declaredIn, defined } from "../base/defined.ts";
import { GROUP_KEYS, HEALTHY_KEYS } from "../cluster/keys.ts";
import type { HealthySpec } from "../cluster/spec.ts";
import { FAULT_CODES } from "../base/fault.ts";
import { type GroupConfig, type MonitorConfig, volumesOn } from "./config.ts";
import type { FileContext } from "./context.ts";
import {
  checkDependencies,
  readStartAfter,
  readStopAfter,
  START_AFTER_SHAPE,
  STOP_AFTER_SHAPE,
} from "./dependencies.ts";
import type { Cursor, Entry } from "./document.ts";
import { MAX_PAUSE_SHAPE, selfFencingOf, STOP_TIME_SHAPE } from "./group_times.ts";
import { activationOrder, type ReadResource, readResource, RESOURCES_SHAPE } from "./resources.ts";
import { readServerNames } from "./servers.ts";
import { readSection, readTable } from "./shape/read.ts";
import type { SectionShape, ShapeKeys, TableShape } from "./shape/shape.ts";
import { unknownName } from "./names.ts";

const HEALTHY_SECTION_KEYS = {
  monitors: {
    type: "strings",
    single: true,
    required: true,
    description: "names of the monitors that decide whether a server is healthy; they must also run on the standbys " +
      "(timing: always)",
  },
  ...HEALTHY_KEYS,
} as const satisfies ShapeKeys;

const HEALTHY: SectionShape<typeof HEALTHY_SECTION_KEYS> = {
  form: "section",
  description:
    "health condition for placement: the group starts only on servers where the listed monitors are not in error",
  keys: HEALTHY_SECTION_KEYS,
};

const KEYS = {
  servers: {
    type: "strings",
    single: true,
    description: "servers that may run the group, in order of preference; default: all servers, in the order in " +
      "which they are defined",
  },
  ...GROUP_KEYS,
  healthy: HEALTHY,
  startAfter: START_AFTER_SHAPE,
  stopAfter: STOP_AFTER_SHAPE,
  stopTime: STOP_TIME_SHAPE,
  maxPause: MAX_PAUSE_SHAPE,
  resources: RESOURCES_SHAPE,
} as const satisfies ShapeKeys;

const GROUP: SectionShape<typeof KEYS> = { form: "section", description: "a failover group", keys: KEYS };

export const GROUPS_SHAPE = {
  form: "table",
  description: "failover groups, by name; the resources of a group run on one server and fail over together",
  required: true,
  of: GROUP,
} as const satisfies TableShape;

/** A parsed group, with the YAML nodes needed later to build the monitors that Baton adds for its resources. */
export interface ReadGroup {
  config: GroupConfig;
  resources: ReadResource[];
  /** The names of all resources, including those that could not be read. */
  resourceNames: string[];
}

/** Reads `groups`. */
export async function readGroups(at: Cursor | undefined, context: FileContext): Promise<ReadGroup[]> {
  const groups: ReadGroup[] = [];
  const entries = readTable(at, GROUPS_SHAPE, context);
  if (at?.form === "map" && entries.length === 0) context.problems.add(at.place, "is empty; define at least one group");
  for (const entry of entries) groups.push(await readGroup(entry, context));
  checkDependencies(at, groups.map(({ config }) => config), context);
  return groups;
}

async function readGroup({ key: name, place, value }: Entry, context: FileContext): Promise<ReadGroup> {
  context.names.claim(name, "group", place);
  const { values, written } = readSection(value, GROUP, context);
  const servers = readServerNames(written.get("servers"), context) ?? [...context.servers];
  const healthy = readHealthy(written.get("healthy"), context);
  const resources: ReadResource[] = [];
  const resourcesAt = written.get("resources");
  const entries = readTable(resourcesAt, RESOURCES_SHAPE, context);
  if (resourcesAt?.form === "map" && entries.length === 0) {
    context.problems.add(resourcesAt.place, "is empty; define at least one resource");
  }
  for (const entry of entries) {
    context.names.claim(entry.key, "resource", entry.place);
    const resource = await readResource(entry.key, entry.place, entry.value, { name, servers }, context);
    if (resource !== undefined) resources.push(resource);
  }
  const order = activationOrder(
    resources.map(({ config, dependsOn, dependsOnAt }) => ({ name: config.name, dependsOn, at: dependsOnAt })),
    entries.map((entry) => entry.key),
    context,
  );
  resources.sort((a, b) => order.indexOf(a.config.name) - order.indexOf(b.config.name));
  const mirrored = isMirrored(resources, servers, context);
  const startAfter = readStartAfter(written.get("startAfter"), context);
  const stopAfter = readStopAfter(written.get("stopAfter"), context);
  return {
    config: {
      name,
      servers,
      ...declaredIn(GROUP_KEYS, values),
      ...defined({ healthy }),
      ...(startAfter.length === 0 ? {} : { startAfter }),
      ...defined({ stopAfter, stopTimeMs: values.stopTime }),
      ...selfFencingOf(resources.map(({ config }) => config), values),
      resources: resources.map((resource) => resource.config),
      ...(mirrored ? { mirrored: true as const } : {}),
    },
    resources,
    resourceNames: entries.map((entry) => entry.key),
  };
}

/** Returns whether the group has mirrored data. Reports configurations that a mirror does not support. */
function isMirrored(resources: readonly ReadResource[], servers: readonly string[], context: FileContext): boolean {
  const [first, ...others] = resources.filter(({ config }) => config.plugin.mirrored !== undefined);
  if (first === undefined) return false;
  const { type, plugin } = first.config;
  const { copies } = plugin.mirrored!;
  if (servers.length !== copies) {
    context.problems.add(
      first.typeAt.place,
      `${type} requires exactly ${copies} servers, one for each replica of the data, but the group has ` +
        `${servers.length}; list exactly ${copies} in the group's \`servers\` key`,
      FAULT_CODES.fileSense,
    );
  }
  const counts = new Set([...first.config.options.keys()].map((server) => volumesOn(first.config, server).length));
  if (counts.size > 1) {
    const problem = "the servers have different numbers of volumes; `dataPartition` must list equally many volumes " +
      "for every server";
    context.problems.add(first.typeAt.place, problem, FAULT_CODES.fileSense);
  }
  for (const { typeAt } of others) {
    context.problems.add(
      typeAt.place,
      `a group can have only one mirror disk, and the resource "${first.config.name}" is already one; list both ` +
        "volumes in that resource: dataPartition: [A, B], mountPoint: [C, D]",
      FAULT_CODES.fileSense,
    );
  }
  return true;
}

function readHealthy(at: Cursor | undefined, context: FileContext): HealthySpec | undefined {
  if (at === undefined) return undefined;
  const { values } = readSection(at, HEALTHY, context);
  return { monitors: values.monitors ?? [], otherwise: values.otherwise };
}

/** Reports monitors in `healthy` that do not exist, or that can't check a standby server. */
export function checkHealthy(at: Cursor | undefined, monitors: readonly MonitorConfig[], context: FileContext): void {
  for (const { value } of at?.form === "map" ? at.entries() : []) {
    const listAt = value.get("healthy")?.get("monitors");
    if (listAt === undefined) continue;
    for (const item of listAt.form === "list" ? listAt.items() : [listAt]) {
      const name = item.form === "scalar" ? String(item.typed) : "";
      const monitor = monitors.find((candidate) => candidate.name === name);
      if (monitor === undefined) {
        context.problems.add(
          item.place,
          unknownName("monitor", name, monitors.map((known) => known.name)),
          FAULT_CODES.fileName,
        );
      } else if (monitor.timing === "active") {
        context.problems.add(
          item.place,
          `the monitor "${name}" has \`timing: active\`, so it runs only on the active server and can't check a ` +
            "standby; set `timing: always`",
          FAULT_CODES.fileSense,
        );
      }
    }
  }
}
