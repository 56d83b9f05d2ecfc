/**
 * Parses and validates the relations between groups in `cluster.yaml`: `startAfter` and `stopAfter` (the groups that a
 * group waits for), and `exclusions`.
 *
 * @module
 */
import { declaredIn } from "../base/defined.ts";
import { FAULT_CODES } from "../base/fault.ts";
import { EXCLUSION_KEYS, START_AFTER_KEYS } from "../cluster/keys.ts";
import type { ExclusionSpec, StartAfter, StopAfter } from "../cluster/spec.ts";
import type { FileContext } from "./context.ts";
import type { Cursor } from "./document.ts";
import { findCycle } from "./resources.ts";
import { readSection, readTable, readValue, wrongForm } from "./shape/read.ts";
import type { ListShape, SectionShape, ShapeKeys, TableShape, WordOrSectionShape } from "./shape/shape.ts";
import { unknownName } from "./names.ts";

const DAY_MS = 86_400_000;
const TIMEOUT = { type: "duration", min: 1_000, max: DAY_MS, default: "30m" } as const;
/** The same as the `default` above. */
const DEFAULT_TIMEOUT_MS = 1_800_000;

const START_KEYS = {
  group: { type: "string", required: true, description: "name of the group that must be online first" },
  ...START_AFTER_KEYS,
  timeout: { ...TIMEOUT, description: "how long to wait for the other group before onTimeout applies" },
} as const satisfies ShapeKeys;

const START: SectionShape<typeof START_KEYS> = {
  form: "section",
  description: "a group that must be online before this group starts",
  keys: START_KEYS,
};

const NAME = { type: "string", description: "the name of a group" } as const;

export const START_AFTER_SHAPE = {
  form: "list",
  description: "groups that must be online before this group starts; each entry is a group name, or a map with the " +
    "key group and further settings",
  word: NAME,
  section: START,
} as const satisfies ListShape;

const STOP_KEYS = {
  groups: { type: "strings", single: true, required: true, description: "names of the groups that must be down first" },
  at: {
    type: "strings",
    single: true,
    description: "when this group waits for the groups in `stopAfter.groups` to stop first. Values: `group` (when an " +
      "operator stops this group), `server` (when the agent on its server shuts down), `cluster` (when the whole " +
      "cluster shuts down); default: `cluster`",
  },
  timeout: {
    ...TIMEOUT,
    description: "how long to wait for the other groups; after this time, the group stops anyway",
  },
} as const satisfies ShapeKeys;

const STOP: SectionShape<typeof STOP_KEYS> = {
  form: "section",
  description: "which groups must stop before this group, how long to wait for them, and for which kinds of stop " +
    "(operator request, agent shutdown or cluster shutdown)",
  keys: STOP_KEYS,
};

export const STOP_AFTER_SHAPE = {
  form: "word-or-section",
  description: "groups that must be down before this group stops gracefully",
  word: {
    type: "strings",
    single: true,
    description: "groups that must stop before this group does when the whole cluster shuts down",
  },
  section: STOP,
} as const satisfies WordOrSectionShape;

/** The defaults for a `startAfter` entry that is just a group name. */
const START_DEFAULTS = {
  sameServer: START_AFTER_KEYS.sameServer.default,
  onTimeout: START_AFTER_KEYS.onTimeout.default,
};

/** Reads `startAfter`. */
export function readStartAfter(at: Cursor | undefined, context: FileContext): StartAfter[] {
  if (at === undefined) return [];
  if (at.form === "nothing") wrongForm(at, "a list of groups", context);
  const found: StartAfter[] = [];
  for (const item of at.form === "list" ? at.items() : at.form === "nothing" ? [] : [at]) {
    if (item.form === "map") {
      const { values } = readSection(item, START, context);
      if (values.group === undefined) continue;
      found.push({ group: values.group, timeoutMs: values.timeout, ...declaredIn(START_AFTER_KEYS, values) });
      continue;
    }
    const group = readValue(item, NAME, context);
    if (typeof group !== "string") continue;
    found.push({ group, timeoutMs: DEFAULT_TIMEOUT_MS, ...START_DEFAULTS });
  }
  return found;
}

/** Reads `stopAfter`. */
export function readStopAfter(at: Cursor | undefined, context: FileContext): StopAfter | undefined {
  if (at === undefined) return undefined;
  if (at.form !== "map") {
    const groups = readValue(at, STOP_AFTER_SHAPE.word, context) as string[] | undefined;
    const occasions = { group: false, server: false, cluster: true };
    return groups && { groups, at: occasions, timeoutMs: DEFAULT_TIMEOUT_MS };
  }
  const { values, written } = readSection(at, STOP, context);
  const occasions = values.at ?? ["cluster"];
  const wrong = occasions.find((occasion) => !["group", "server", "cluster"].includes(occasion));
  if (wrong !== undefined) {
    context.problems.add(
      (written.get("at") ?? at).place,
      `must be one or more of group, server, cluster (got "${wrong}")`,
    );
  }
  if (values.groups === undefined) return undefined;
  return {
    groups: values.groups,
    at: {
      group: occasions.includes("group"),
      server: occasions.includes("server"),
      cluster: occasions.includes("cluster"),
    },
    timeoutMs: values.timeout,
  };
}

/** A group and the groups that it waits for. */
export interface GroupDependencies {
  name: string;
  startAfter?: readonly StartAfter[];
  stopAfter?: StopAfter;
}

/** Reports groups that do not exist, and groups that would wait for each other. `at` is the table of groups. */
export function checkDependencies(
  at: Cursor | undefined,
  groups: readonly GroupDependencies[],
  context: FileContext,
): void {
  const names = groups.map(({ name }) => name);
  const awaited = {
    startAfter: (name: string) =>
      groups.find((group) => group.name === name)?.startAfter?.map(({ group }) => group) ?? [],
    stopAfter: (name: string) => groups.find((group) => group.name === name)?.stopAfter?.groups ?? [],
  };
  for (const key of ["startAfter", "stopAfter"] as const) {
    const reported = new Set<string>();
    for (const name of names) {
      const place = at?.get(name)?.get(key)?.place;
      if (place === undefined) continue;
      const unknown = awaited[key](name).find((other) => !names.includes(other));
      if (unknown !== undefined) {
        context.problems.add(place, unknownName("group", unknown, names), FAULT_CODES.fileName);
      }
      const path = findCycle(name, awaited[key]);
      if (path[0] !== name || path.some((member) => reported.has(member))) continue;
      for (const member of path) reported.add(member);
      context.problems.add(
        place,
        `forms a dependency cycle: ${path.join(" waits for ")}; remove one of these dependencies`,
        FAULT_CODES.fileSense,
      );
    }
  }
}

// `exclusions`: groups that should, or must, run on different servers.

const KEYS = {
  groups: {
    type: "strings",
    required: true,
    description: "two or more groups that must or should run on different servers",
  },
  ...EXCLUSION_KEYS,
} as const satisfies ShapeKeys;

const RULE: SectionShape<typeof KEYS> = { form: "section", description: "an exclusion rule", keys: KEYS };

export const EXCLUSIONS_SHAPE = {
  form: "table",
  description: "exclusion rules, by name; each rule keeps a set of groups on different servers",
  of: RULE,
} as const satisfies TableShape;

/** Reads `exclusions`. `groups` are the names of all groups. */
export function readExclusions(
  at: Cursor | undefined,
  groups: readonly string[],
  context: FileContext,
): ExclusionSpec[] {
  const rules: ExclusionSpec[] = [];
  for (const { key: name, place, value } of readTable(at, EXCLUSIONS_SHAPE, context)) {
    context.names.claim(name, "exclusion rule", place);
    const { values, written } = readSection(value, RULE, context);
    const listAt = written.get("groups")?.place ?? place;
    const members = [...new Set(values.groups ?? [])];
    for (const member of members) {
      if (groups.includes(member)) continue;
      context.problems.add(listAt, unknownName("group", member, groups), FAULT_CODES.fileName);
    }
    if (values.groups !== undefined && members.length < 2) {
      context.problems.add(
        listAt,
        "an exclusion rule requires at least two different groups",
        FAULT_CODES.fileSense,
      );
    }
    rules.push({ name, groups: members, ...declaredIn(EXCLUSION_KEYS, values) });
  }
  return rules;
}
