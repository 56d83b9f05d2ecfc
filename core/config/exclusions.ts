/**
 * `exclusions`: groups that should, or must, run on different servers.
 *
 * @module
 */
import { declaredIn } from "../base/defined.ts";
import { EXCLUSION_KEYS } from "../cluster/keys.ts";
import type { ExclusionSpec } from "../cluster/spec.ts";
import { FAULT_CODES } from "../base/fault.ts";
import type { FileContext } from "./context.ts";
import type { Cursor } from "./document.ts";
import { readSection, readTable } from "./shape/read.ts";
import type { SectionShape, ShapeKeys, TableShape } from "./shape/shape.ts";
import { unknownName } from "./unknown_name.ts";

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
  description: "rules that keep groups on different servers, by name",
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
        "a rule needs two groups or more; one alone excludes nothing",
        FAULT_CODES.fileSense,
      );
    }
    rules.push({ name, groups: members, ...declaredIn(EXCLUSION_KEYS, values) });
  }
  return rules;
}
