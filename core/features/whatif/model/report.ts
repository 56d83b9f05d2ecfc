/**
 * The report of `baton simulate` for a scenario: its outcome, and the configuration changes that would have helped.
 *
 * @module
 */
import { type Advice, adviceKey, advise } from "./advice.ts";
import { failed, type Outcome, simulateScenario } from "./outcome.ts";
import { nameOf, type Scenario } from "./scenario.ts";
import { splitBrainGroups } from "./describe.ts";

/** A scenario with its outcome. */
export interface Report {
  /** The faults in a few words. */
  name: string;
  scenario: Scenario;
  outcome: Outcome;
  advice: Advice[];
  /** True if a guarantee was violated, there was a split brain, or a group stays down that no operator stopped. */
  failed: boolean;
}

/**
 * Simulates a scenario and tests the changes that could help, except those in `givenAdvice`, which were tested before.
 */
export function report(scenario: Scenario, givenAdvice?: Set<string>): Report {
  const outcome = simulateScenario(scenario);
  const advice = advise(scenario, outcome, givenAdvice);
  return { name: nameOf(scenario), scenario, outcome, advice, failed: failed(outcome) };
}

/** The advice of several reports, without repetitions. */
export interface CommonAdvice {
  keyPath: readonly string[];
  near: readonly string[];
  text: string;
  /**
   * Each change, and the scenarios in which it was tested. `splitGroups`: the groups that had a split brain without it.
   */
  changes: { label: string; tried: { name: string; splitGroups: readonly string[]; outcome: Outcome }[] }[];
}

/** Groups the advice by the line to change and the reason. */
export function gather(reports: readonly Report[]): { common: CommonAdvice[]; numbers: number[][] } {
  const common: CommonAdvice[] = [];
  const numbers = reports.map(({ name, advice, outcome }) =>
    advice.map(({ keyPath, near, text, tried }) => {
      const key = adviceKey({ keyPath, text });
      let index = common.findIndex((each) => adviceKey(each) === key);
      if (index < 0) index = common.push({ keyPath, near, text, changes: [] }) - 1;
      const { changes } = common[index]!;
      const splitGroups = splitBrainGroups(outcome);
      for (const { label, outcome } of tried) {
        let change = changes.find((each) => each.label === label);
        if (!change) changes.push(change = { label, tried: [] });
        change.tried.push({ name, splitGroups, outcome });
      }
      return index + 1;
    })
  );
  return { common, numbers };
}
