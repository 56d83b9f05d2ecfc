/**
 * A plan says which cluster an episode runs on, and what happens to it. As text, it looks like this:
 *
 *     debian 12, 2 servers, simple+exec; partition n1 +3; move simple n2 on n1 +0.5
 *
 * A plan for Windows begins with `windows` instead. One on AWS names its type of address after the shape, as in
 * `simple, aws-vip`. Each step has a verb, the group and the server that it concerns, the server on which a command is
 * typed, and the seconds until the next step begins. Steps overlap, because none waits for an earlier one to end.
 *
 * @module
 */
import type { Release } from "../../kit/guests/image.ts";
import { isApiFault } from "./api_faults.ts";
import { type Shape, SHAPES } from "./catalogue.ts";
import { shapeOf } from "./drawn_shapes.ts";
import { WINDOWS_SHAPES } from "./windows/catalogue.ts";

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
  // The login of a group's check is refused on all servers, until they are healed.
  "refuse-login": ["group"],
  // Faults of the EC2 API, which last until the end of the plan.
  "api-down": [],
  "api-throttle": [],
  "api-hang": [],
  "api-no-reads": [],
  "api-no-changes": [],
  "api-late": [],
  "api-cut": ["server"],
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
  // An administrator's work on Windows.
  "agent-stop": ["server"],
  "service-stop": ["group", "on"],
  "redeploy": ["group", "on"],
  "iisreset": ["group", "on"],
  "upgrade": ["group", "on"],
} as const satisfies Record<string, readonly Operand[]>;
export type Verb = keyof typeof VERBS;

/** The verbs that only one system has. */
export const ONLY_ON: Readonly<Record<"linux" | "windows", readonly Verb[]>> = {
  linux: ["reboot", "stall", "edit", "typo", "agent-restart", "daemon-reload", "daemon-reexec", "manual-start"],
  windows: ["refuse-login", "agent-stop", "service-stop", "redeploy", "iisreset", "upgrade"],
};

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

export type CloudAddress = "aws-vip" | "aws-eip";

export interface Plan {
  /** The system of its servers: a release of Debian, or Windows under Wine. */
  release: Release | "windows";
  /** Two servers have a witness. */
  servers: 2 | 3;
  /** Each is a group of that name. The first prefers the first server, the others the last one. */
  shapes: readonly string[];
  /** On AWS: the type of its only group's address. Its witness is then an S3 bucket. */
  aws?: CloudAddress;
  steps: readonly Step[];
}

/** Returns the steps, each with the time at which it begins. */
export function timedSteps({ steps }: Plan): (Step & { atMs: number })[] {
  return steps.map((step, at) => ({ ...step, atMs: steps.slice(0, at).reduce((sum, { gapMs }) => sum + gapMs, 0) }));
}

export function isWindows({ release }: Partial<Pick<Plan, "release">>): boolean {
  return release === "windows";
}

/** Returns the shape of this name on a plan's system, by default Linux. */
export function shapeIn(plan: Partial<Pick<Plan, "release">>, name: string): Shape | undefined {
  if (!isWindows(plan)) return shapeOf(name);
  return Object.hasOwn(WINDOWS_SHAPES, name) ? WINDOWS_SHAPES[name] : undefined;
}

export function systemText(plan: Pick<Plan, "release">): string {
  return isWindows(plan) ? "windows" : `debian ${plan.release}`;
}

/** Returns the names of a plan's servers. */
export function serversOf({ servers }: Pick<Plan, "servers">): string[] {
  return ["n1", "n2", "n3"].slice(0, servers);
}

export function stepText(step: Step): string {
  const operands = VERBS[step.verb].map((operand) => `${operand === "on" ? "on " : ""}${step[operand]}`);
  return [step.verb, ...operands].join(" ");
}

export function planText({ release, servers, shapes, aws, steps }: Plan): string {
  const cluster = `${systemText({ release })}, ${servers} servers, ${shapes.join("+")}${aws ? `, ${aws}` : ""}`;
  return [cluster, ...steps.map((step) => `${stepText(step)} +${step.gapMs / 1_000}`)].join("; ");
}

/** Reads the text of a plan. Throws with the part that is wrong. */
export function parsePlan(text: string): Plan {
  const [cluster = "", ...steps] = text.split(";").map((part) => part.trim());
  const [, release, servers, names, aws] =
    /^(?:debian (12|13)|windows), ([23]) servers, (\S+)(?:, (aws-[ve]ip))?$/.exec(cluster) ?? [];
  if (names === undefined) throw new Error(`"${cluster}" must look like "debian 12, 2 servers, simple+exec"`);
  const shapes = names.split("+");
  const system: Plan["release"] = release === undefined ? "windows" : Number(release) as Release;
  const plan = { release: system, servers: Number(servers) as 2 | 3, shapes, ...aws && { aws: aws as CloudAddress } };
  const unknown = shapes.find((name) => shapeIn(plan, name) === undefined);
  if (unknown !== undefined) {
    const known = isWindows(plan) ? Object.keys(WINDOWS_SHAPES) : [...Object.keys(SHAPES), "drawn-N"];
    throw new Error(`there is no shape "${unknown}"; these exist: ${known}`);
  }
  if (aws && (isWindows(plan) || plan.servers !== 2 || shapes.length > 1 || !isOneService(shapeIn(plan, names)!))) {
    throw new Error(`${aws} needs Debian, 2 servers, and one shape that is one group and answers clients`);
  }
  const parsed = steps.map((step) => parseStep(step, shapes, serversOf(plan)));
  const foreign = parsed.find(({ verb }) => ONLY_ON[isWindows(plan) ? "linux" : "windows"].includes(verb));
  if (foreign) throw new Error(`there is no verb "${foreign.verb}" on ${systemText(plan)}`);
  const fault = parsed.find(({ verb }) => isApiFault(verb));
  if (fault && !aws) throw new Error(`"${fault.verb}" needs a cluster like "debian 12, 2 servers, simple, aws-vip"`);
  return { ...plan, steps: parsed };
}

function isOneService({ database, copies, isPeriodic }: Shape): boolean {
  return !database && !copies && !isPeriodic;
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
