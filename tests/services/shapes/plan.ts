/**
 * A plan says which cluster an episode runs on, and what happens to it. As text, it looks like this:
 *
 *     debian 12, 2 servers, simple+exec; partition n1 +3; move simple n2 on n1 +0.5
 *
 * Each step has a verb, the group and the server that it concerns, the server on which a command is typed, and the
 * seconds until the next step begins. Steps overlap, because none waits for an earlier one to end.
 *
 * @module
 */
import type { Release } from "../../guests/image.ts";
import { SHAPES } from "./catalogue.ts";
import { shapeOf } from "./drawn_shapes.ts";

/** The operands of a verb: `group`, `server`, and `on`, the server on which an operator types it. */
type Operand = "group" | "server" | "on";

/** The verbs with their operands. `steps.ts` says what they do. */
export const VERBS = {
  // Faults of a server, which last until it is healed.
  "power": ["server"],
  "partition": ["server"],
  "cut-peer": ["server"],
  "cut-witness": ["server"],
  "agent-hang": ["server"],
  "heal": ["server"],
  // Faults that end by themselves.
  "reboot": ["server"],
  "agent-kill": ["server"],
  "short-outage": [],
  "long-outage": [],
  "crash": ["group"],
  "hang": ["group"],
  "stall": ["group"],
  // Requests to the cluster.
  "move": ["group", "server", "on"],
  "drain": ["server", "on"],
  "undrain": ["server", "on"],
  "freeze": ["group", "on"],
  "thaw": ["group", "on"],
  "suspend": ["group", "on"],
  "resume": ["group", "on"],
  "stop": ["group", "on"],
  "start": ["group", "on"],
  "resource-restart": ["group", "on"],
  "edit": ["group", "on"],
  "typo": ["on"],
  // Routine work.
  "agent-restart": ["server"],
  "baton-restart": ["server"],
  "daemon-reload": ["server"],
  "daemon-reexec": ["server"],
  "service-restart": ["group"],
  "manual-start": ["group"],
} as const satisfies Record<string, readonly Operand[]>;
export type Verb = keyof typeof VERBS;

/** The lengths of the outages in which no server has quorum, in milliseconds. */
export const OUTAGE_MS = { "short-outage": 5_000, "long-outage": 15_000 } as const;

/** The requests that last until an operator ends them, each with the verb that does so. */
export const UNDO: Readonly<Partial<Record<Verb, Verb>>> = {
  freeze: "thaw",
  drain: "undrain",
  suspend: "resume",
  stop: "start",
};

export interface Step extends Partial<Record<Operand, string>> {
  verb: Verb;
  gapMs: number;
}

export interface Plan {
  release: Release;
  /** Two servers have a witness. */
  servers: 2 | 3;
  /** Each is a group of that name. The first prefers the first server, the others the last one. */
  shapes: readonly string[];
  steps: readonly Step[];
}

/** Returns the names of a plan's servers. */
export function serversOf({ servers }: Pick<Plan, "servers">): string[] {
  return ["n1", "n2", "n3"].slice(0, servers);
}

export function stepText(step: Step): string {
  const operands = VERBS[step.verb].map((operand) => `${operand === "on" ? "on " : ""}${step[operand]}`);
  return [step.verb, ...operands].join(" ");
}

export function planText({ release, servers, shapes, steps }: Plan): string {
  const cluster = `debian ${release}, ${servers} servers, ${shapes.join("+")}`;
  return [cluster, ...steps.map((step) => `${stepText(step)} +${step.gapMs / 1_000}`)].join("; ");
}

/** Reads the text of a plan. Throws with the part that is wrong. */
export function parsePlan(text: string): Plan {
  const [cluster = "", ...steps] = text.split(";").map((part) => part.trim());
  const [, release, servers, names] = /^debian (12|13), ([23]) servers, (\S+)$/.exec(cluster) ?? [];
  if (names === undefined) throw new Error(`"${cluster}" must look like "debian 12, 2 servers, simple+exec"`);
  const shapes = names.split("+");
  const unknown = shapes.find((name) => shapeOf(name) === undefined);
  if (unknown !== undefined) {
    throw new Error(`there is no shape "${unknown}"; these exist: ${Object.keys(SHAPES)},drawn-N`);
  }
  const plan = { release: Number(release) as Release, servers: Number(servers) as 2 | 3, shapes };
  return { ...plan, steps: steps.map((step) => parseStep(step, shapes, serversOf(plan))) };
}

function parseStep(text: string, groups: readonly string[], servers: readonly string[]): Step {
  const [verb = "", ...words] = text.split(/\s+/).filter((word) => word !== "on");
  if (!Object.hasOwn(VERBS, verb)) throw new Error(`there is no verb "${verb}"; these exist: ${Object.keys(VERBS)}`);
  const operands: readonly Operand[] = VERBS[verb as Verb];
  const gap = /^\+(\d+(?:\.\d+)?)$/.exec(words.pop() ?? "")?.[1];
  const isKnown = (operand: Operand, at: number) => (operand === "group" ? groups : servers).includes(words[at]!);
  if (gap === undefined || words.length !== operands.length || !operands.every(isKnown)) {
    const wanted = operands.map((operand) => operand === "on" ? "on SERVER" : operand.toUpperCase());
    throw new Error(`"${text}" must be "${[verb, ...wanted].join(" ")} +SECONDS", with names of this cluster`);
  }
  const values = Object.fromEntries(operands.map((operand, at) => [operand, words[at]]));
  return { verb: verb as Verb, ...values, gapMs: Math.round(1_000 * Number(gap)) };
}
