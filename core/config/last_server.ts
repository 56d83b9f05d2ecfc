/**
 * Parses the `lastServer` key of `cluster.yaml`: whether final actions run when no other server could run the group.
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
    description: "whether a failed monitor may trigger its `finalAction` (such as a reboot) on the last " +
      "server that can run the groups. The value `act` allows the action. With the value `keep`, Baton leaves the " +
      "server running and only reports the failure",
  },
  activation: {
    ...CHOICE,
    default: "act",
    description: "whether a failed resource start may trigger its `finalAction` (such as a reboot) on the last " +
      "server that can run the groups. The value `act` allows the action. With the value `keep`, Baton leaves the " +
      "server running and only reports the failure",
  },
  deactivation: {
    ...CHOICE,
    default: "act",
    description: "whether a failed resource stop may trigger its `finalAction` (such as a reboot) on the last " +
      "server that can run the groups. The value `act` allows the action. With the value `keep`, Baton leaves the " +
      "server running and only reports the failure",
  },
} as const satisfies ShapeKeys;

const SECTION: SectionShape<typeof KEYS> = {
  form: "section",
  description: "whether Baton may take a final action (such as a reboot) on the last server that can run the " +
    "groups. There is one key for each kind of failure: `monitor`, `activation` (a failed start) and " +
    "`deactivation` (a failed stop). Set a key to `act` to allow the action. Set it to `keep` to keep the " +
    "server running and only report the failure",
  keys: KEYS,
};

export const LAST_SERVER_SHAPE = {
  form: "word-or-section",
  description: "what to do with a final action (the last step of a recovery, such as a reboot) if no other server " +
    "could run the groups. With the value `act` (the default), Baton takes the action, but reboots instead of " +
    "shutting down. With the value `keep`, Baton only reports the action",
  word: {
    ...CHOICE,
    description: "what to do with a final action (such as a reboot) if no other server could run the groups. " +
      "With the value `act`, Baton takes the action. With the value `keep`, Baton only reports the action",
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
