/**
 * Generates the random plan of a campaign episode from its seed. A change to this file or to the catalogue changes the
 * plans, and so outdates the seeds in `known_failures.txt`.
 *
 * @module
 */
import { randomOf } from "../../kit/random.ts";
import { API_FAULTS, type ApiFault } from "./api_faults.ts";
import { SHAPES } from "./catalogue.ts";
import { pickerOf } from "./drawn_shapes.ts";
import { groupsOf, unitOf } from "./groups.ts";
import { type Plan, serversOf, type Step, UNDO, type Verb, VERBS } from "./plan.ts";

const LASTING: readonly Verb[] = ["power", "partition", "cut-peer", "cut-witness", "agent-hang"];
const FAULTS: readonly Verb[] = [...LASTING, "reboot", "agent-kill", "short-outage", "long-outage", "crash", "hang"];
const WORK: readonly Verb[] = [
  ...["move", "move", "drain", "freeze", "suspend", "stop", "edit", "edit", "typo"] as const,
  ...["agent-restart", "baton-restart", "daemon-reload", "daemon-reexec", "service-restart"] as const,
];
/** The steps in which Baton or systemd acts on a service's units. A stop, a restart and a pause weigh most. */
const ON_UNITS: readonly Verb[] = [
  ...["move", "move", "move", "crash", "crash", "crash", "long-outage", "long-outage", "long-outage"] as const,
  ...["partition", "agent-kill", "agent-restart", "hang", "stop"] as const,
  ...["service-restart", "resource-restart", "daemon-reload"] as const,
];
/** The events during an API fault. Their number shares no factor with that of the faults, nor with 2. */
const ON_AWS: readonly (readonly Verb[])[] = [
  ...[[], ["move"], ["drain"], ["reboot"], ["power"], ["crash"], ["agent-restart", "crash"], [
    "power",
    "heal",
  ]] as const,
  ...[["resource-restart"], ["partition"], ["agent-kill"], ["agent-restart", "move"], ["long-outage"]] as const,
];
const SECOND_ON_AWS: readonly Verb[] = ["move", "drain", "reboot", "crash", "agent-restart", "service-restart"];
/** Units that start and stop quickly, so that a wait of the clients is due to the API. */
const QUICK_SHAPES = ["simple", "notify", "forking", "binds-to"];
const LONGEST_GAP_MS = 12_000;

/** Returns whether a verb makes sense for a shape. */
export function applies(verb: Verb, name: string, release: Plan["release"] = 12): boolean {
  const group = groupsOf({ release, servers: 2, shapes: [name] }).find((group) => group.name === name)!;
  const { check, isPeriodic, files, stalls } = group.shape;
  if (verb === "hang" || verb === "edit") return check !== false;
  if (verb === "stall") return stalls !== undefined;
  if (verb === "crash") return !isPeriodic;
  if (verb === "refuse-login") return check !== false && check?.startsWith("type: sql-server") === true;
  if (verb === "iisreset") return "NAME-first" in (group.shape.services ?? {});
  if (["service-restart", "service-stop", "redeploy"].includes(verb)) return unitOf(group) !== undefined;
  return verb !== "manual-start" || unitOf(group) === name && "NAME.service" in files;
}

/**
 * Returns two to four steps. Most concern one group and its first server, and follow closely, so that they interact.
 */
export function drawPlan(seed: number): Plan {
  const random = randomOf(seed);
  const pick = pickerOf(random);
  // Without the step `stall`, which only the matrix takes, those shapes are like `simple`.
  const names = Object.keys(SHAPES).filter((name) => !SHAPES[name]!.stalls);
  const cluster = {
    release: pick([12, 13] as const),
    servers: pick([2, 2, 3] as const),
    // The shapes take turns, so that chance leaves none out.
    shapes: [...new Set([names[seed % names.length]!, ...pick([false, false, true]) ? [pick(names)] : []])],
  };
  const steps: Step[] = [];
  for (let left = pick([2, 3, 4]); left > 0; left--) {
    const gapMs = 100 * Math.round(LONGEST_GAP_MS / 100 * random() ** 2);
    const standing = steps.filter(({ verb }) => UNDO[verb] || LASTING.includes(verb));
    if (standing.length > 0 && random() < 0.2) {
      const step = pick(standing);
      steps.push({ ...step, verb: UNDO[step.verb] ?? "heal", gapMs });
      continue;
    }
    const group = random() < 0.7 ? cluster.shapes[0]! : pick(cluster.shapes);
    const verb = pick((random() < 0.5 ? FAULTS : WORK).filter((verb) => applies(verb, group)));
    const [first, ...others] = groupsOf(cluster).find(({ name }) => name === group)!.servers;
    const server = random() < (verb === "move" ? 0.1 : 0.65) ? first! : pick(others);
    const operands = { group, server, on: pick(serversOf(cluster)) };
    steps.push({ verb, ...Object.fromEntries(VERBS[verb].map((name) => [name, operands[name]])), gapMs });
  }
  return { ...cluster, steps };
}

/** Returns the shape `drawn-SEED` with one or two steps. The variety is in the units, so the plan is short. */
export function drawUnitsPlan(seed: number): Plan {
  // The shape has used the numbers of the seed itself.
  const pick = pickerOf(randomOf(~seed));
  const group = `drawn-${seed}`;
  const verbs = [...new Set(Array.from({ length: pick([1, 1, 1, 2]) }, () => pick(ON_UNITS)))];
  const steps = verbs.map((verb, at): Step => {
    const operands = { group, server: verb === "move" ? "n2" : "n1", on: pick(["n1", "n2"]) };
    const gapMs = at === verbs.length - 1 ? 0 : pick([1_000, 3_000, 6_000]);
    return { verb, ...Object.fromEntries(VERBS[verb].map((name) => [name, operands[name]])), gapMs };
  });
  return { release: pick([12, 13]), servers: 2, shapes: [group], steps };
}

/**
 * Returns a fault of the EC2 API with up to three other steps. The types of address, the faults and the events take
 * turns, so that consecutive seeds never repeat a combination until they have had all.
 */
export function drawAwsPlan(seed: number): Plan {
  const random = randomOf(seed);
  const pick = pickerOf(random);
  const [release, group] = [pick([12, 13] as const), pick(QUICK_SHAPES)];
  const stepOf = (verb: Verb, server: string, gapMs: number): Step => {
    const operands = { group, server, on: pick(["n1", "n2"]) };
    return { verb, ...Object.fromEntries(VERBS[verb].map((name) => [name, operands[name]])), gapMs };
  };
  const gap = (): number => pick([1_000, 3_000, 6_000, LONGEST_GAP_MS]);
  const steps = ON_AWS[seed % ON_AWS.length]!.map((verb) => stepOf(verb, verb === "move" ? "n2" : "n1", gap()));
  if (steps.length > 0 && random() < 0.3) steps.push(stepOf(pick(SECOND_ON_AWS), pick(["n1", "n2"]), gap()));
  const faults = Object.keys(API_FAULTS) as ApiFault[];
  const fault = stepOf(faults[seed % faults.length]!, pick(["n1", "n2", "n2"]), pick([500, 2_000]));
  if (steps.length > 0 && random() < 0.2) {
    // The fault begins while Baton reacts to the first event.
    steps[0]!.gapMs = pick([100, 300, 1_000]);
    steps.splice(1, 0, fault);
  } else steps.unshift(fault);
  // A lost server is replaced only after the detection time. Alone, a fault must outlast a check of the address.
  const isSlow = steps.some(({ verb }) => verb === "long-outage" || LASTING.includes(verb));
  steps.at(-1)!.gapMs = steps.length === 1 ? 35_000 : isSlow ? pick([23_000, 30_000]) : pick([10_000, 20_000]);
  return { release, servers: 2, shapes: [group], aws: seed % 2 === 1 ? "aws-vip" : "aws-eip", steps };
}
