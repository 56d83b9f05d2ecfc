/**
 * `lastServer`: whether final actions run when no other server could carry the group.
 *
 * @module
 */
import type { LastServerSpec } from "../cluster/spec.ts";
import type { Cursor } from "./document.ts";
import { type ReadContext, readSection, readValue } from "./shape/read.ts";
import type { SectionShape, ShapeKeys, WordOrSectionShape } from "./shape/shape.ts";

const CHOICE = { type: "string", oneOf: ["act", "keep"] } as const;

const KEYS = {
  monitor: {
    ...CHOICE,
    default: "act",
    description: "whether the last available server takes (act) or only reports (keep) the final action of a " +
      "failed monitor",
  },
  activation: {
    ...CHOICE,
    default: "act",
    description:
      "whether the last available server takes (act) or only reports (keep) the final action after a resource " +
      "fails to start",
  },
  deactivation: {
    ...CHOICE,
    default: "act",
    description:
      "whether the last available server takes (act) or only reports (keep) the final action after a resource " +
      "fails to stop",
  },
} as const satisfies ShapeKeys;

const SECTION: SectionShape<typeof KEYS> = {
  form: "section",
  description: "a separate lastServer setting for each cause of a final action",
  keys: KEYS,
};

export const LAST_SERVER_SHAPE = {
  form: "word-or-section",
  description: "whether final actions are taken on the last server that could run the groups. act (default): take " +
    "them, but reboot instead of shutting down; keep: only report them",
  word: {
    ...CHOICE,
    description: "whether the last available server takes (act) or only reports (keep) final actions",
  },
  section: SECTION,
} as const satisfies WordOrSectionShape;

/** Reads `lastServer`. */
export function readLastServer(at: Cursor | undefined, context: ReadContext): LastServerSpec {
  if (at?.form === "map") return readSection(at, SECTION, context).values;
  const word = at && readValue(at, LAST_SERVER_SHAPE.word, context);
  const choice = word === "keep" ? "keep" : "act";
  return { monitor: choice, activation: choice, deactivation: choice };
}
