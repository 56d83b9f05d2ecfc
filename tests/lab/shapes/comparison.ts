/**
 * The rule `worse`: an episode harms nothing that its control spares, and its clients don't wait clearly longer.
 *
 * @module
 */
import { DETECTION_MS } from "../services/manager.ts";
import { EXCEPTIONS } from "./exceptions.ts";
import { groupsOf } from "./groups.ts";
import type { Difference, Impact } from "./impact.ts";
import { OUTAGE_MS, type Plan, stepText, type Verb } from "./plan.ts";

/** A wait is clearly longer if it exceeds this multiple of the control's by the margin. */
const FACTOR = 1.5;
const MARGIN_MS = 5_000;
/** A difference counts if it shows in this many pairs of plays. */
const ROUNDS = 3;
/** No release serves without quorum beyond the detection time. The samples may miss a second of that wait. */
const OUTAGE_WAIT_MS = OUTAGE_MS["long-outage"] - DETECTION_MS - 1_000;
/** The steps that end the service's process under any control. */
const ENDING: readonly Verb[] = [
  "crash",
  "move",
  "stop",
  "service-restart",
  "resource-restart",
  "service-stop",
  "redeploy",
  "iisreset",
];

/** Returns the ways in which `tested` is worse than `control`, apart from the exceptions. */
export function differences(plan: Plan, tested: Impact, control: Impact): Difference[] {
  // A command can race with a fault. The side that obeyed it is not worse for ending what it was told to end.
  const requested = plan.steps.filter((step) =>
    ENDING.includes(step.verb) && control.refused?.includes(stepText(step)) && !tested.refused?.includes(stepText(step))
  ).map(({ group }) => `${group} app ended`);
  const harms = tested.harms.filter((harm) => ![...control.harms, ...requested].includes(harm)).map((harm) => ({
    harm,
    text: harm,
  }));
  const waits = Object.entries(tested.waitsMs).map(([group, waitMs]) => {
    const [harm, controlMs] = [`${group} clients wait`, control.waitsMs[group] ?? 0];
    const text = `${harm} ${waitMs} ms instead of ${controlMs} ms`;
    return { harm, text, excessMs: waitMs - FACTOR * controlMs - MARGIN_MS };
  }).filter(({ excessMs }) => excessMs > 0);
  const exceptions = EXCEPTIONS.filter(({ events }) => plan.steps.some(({ verb }) => events.includes(verb)));
  return [...harms, ...waits].filter((difference) =>
    // Nothing of a group kept working in a control that lost its service for good.
    !control.harms.includes(`${difference.harm.split(" ")[0]} app down`) &&
    !exceptions.some(({ covers }) => covers(difference, plan, control))
  );
}

/** Returns whether any control could do better. If not, none needs to be played. */
export function couldBeWorse(plan: Plan, tested: Impact): boolean {
  // Only the first step is sure to find the service running.
  const [first] = plan.steps;
  const ended = groupsOf(plan).filter(({ name, shape, servers }) =>
    first?.group === name && ENDING.includes(first.verb) && first.server !== servers[0] && !shape.recoversInPlace
  );
  const waitMs = first?.verb === "long-outage" ? OUTAGE_WAIT_MS : 0;
  const waitsMs = Object.fromEntries(groupsOf(plan).map(({ name, shape }) => [name, shape.isPeriodic ? 0 : waitMs]));
  return differences(plan, tested, { harms: ended.map(({ name }) => `${name} app ended`), waitsMs }).length > 0;
}

/**
 * Returns the differences that remain when both sides are played again. Each must separate every play of the tested
 * side from every play of the control, which a race or a burst of load hardly does.
 */
export async function confirmed(
  plan: Plan,
  first: Record<"tested" | "control", Impact>,
  play: Record<"tested" | "control", () => Promise<Impact>>,
): Promise<Difference[]> {
  const plays = { tested: [first.tested], control: [first.control] };
  let left = differences(plan, first.tested, first.control);
  while (left.length > 0 && plays.control.length < ROUNDS) {
    const side = plays.tested.length > plays.control.length ? "control" : "tested";
    plays[side].push(await play[side]());
    const pairs = plays.tested.flatMap((tested) => plays.control.map((control) => differences(plan, tested, control)));
    left = left.filter(({ harm }) => pairs.every((found) => found.some((one) => one.harm === harm)));
  }
  return left;
}
