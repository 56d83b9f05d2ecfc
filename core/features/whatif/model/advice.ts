/**
 * Tests the configuration changes that `rules.ts` proposes for `baton simulate`. It reruns the same scenario with each
 * change, and only a change with a better outcome becomes advice.
 *
 * @module
 */
import { type Outcome, simulateScenario } from "./outcome.ts";
import type { Scenario } from "./scenario.ts";
import { type Proposal, proposals } from "./rules.ts";

/** An outage counts as better only if it is shorter than this share of the former one. */
const IMPROVEMENT_RATIO = 0.75;

/** A configuration change, and the outcome of the same scenario with it. */
export interface Tried {
  label: string;
  outcome: Outcome;
}

/** The line to change, and why. */
export interface Advice extends Omit<Proposal, "remedies" | "certain"> {
  /** Changes that helped, with their outcomes. */
  tried: Tried[];
}

/**
 * Returns the changes that would have helped. It omits proposals that did not help, and skips those in `givenAdvice`,
 * because testing them is most of the work. It adds its own advice to `givenAdvice`.
 */
export function advise(scenario: Scenario, outcome: Outcome, givenAdvice?: Set<string>): Advice[] {
  return proposals(scenario, outcome).flatMap(({ remedies, certain, ...proposal }) => {
    const key = adviceKey(proposal);
    if (givenAdvice?.has(key)) return [];
    const tried = remedies
      .map(({ label, scenario: changed }) => ({ label, outcome: simulateScenario(changed) }))
      .filter(({ outcome: after }) => certain ? !worse(outcome, after) : better(outcome, after));
    if (tried.length === 0) return [];
    givenAdvice?.add(key);
    return [{ ...proposal, tried }];
  });
}

/** Returns a key that is equal for identical advice. */
export function adviceKey({ keyPath, text }: Pick<Proposal, "keyPath" | "text">): string {
  return JSON.stringify([keyPath, text]);
}

/**
 * Returns the measures by which an outcome is judged, the most important first: split brains and other violations,
 * groups that stay down, and the total outage.
 */
function scoreOf({ groups, broken }: Outcome): number[] {
  const count = (found: readonly unknown[]) => found.length;
  return [
    count(broken) + count(groups.filter(({ two }) => two !== null)),
    count(groups.filter(({ down, stopped }) => down && !stopped)),
    groups.reduce((sum, { outageMs }) => sum + outageMs, 0),
  ];
}

/** Returns whether `after` is better than `before` in the most important measure in which they differ. */
function better(before: Outcome, after: Outcome): boolean {
  const [violationsBefore = 0, downBefore = 0, outageBefore = 0] = scoreOf(before);
  const [violationsAfter = 0, downAfter = 0, outageAfter = 0] = scoreOf(after);
  if (violationsAfter !== violationsBefore) return violationsAfter < violationsBefore;
  if (downAfter !== downBefore) return downAfter < downBefore;
  // The length of an outage that lasts to the end depends on how long the simulation ran.
  return downAfter === 0 && outageAfter < IMPROVEMENT_RATIO * outageBefore;
}

function worse(before: Outcome, after: Outcome): boolean {
  const [violationsBefore = 0, downBefore = 0] = scoreOf(before);
  const [violationsAfter = 0, downAfter = 0] = scoreOf(after);
  return violationsAfter > violationsBefore || (violationsAfter === violationsBefore && downAfter > downBefore);
}
