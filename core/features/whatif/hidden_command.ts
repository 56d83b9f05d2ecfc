/**
 * The internal command that runs a what-if simulation for the console. A simulation computes for seconds, so it runs in
 * its own low-priority process. It reads the scenario from standard input, and prints the result as JSON.
 *
 * @module
 */
import os from "node:os";
import { deserialize } from "node:v8";
import { withFullStop } from "../../messages/format.ts";
import { buildWhyReport } from "../history/outage/report.ts";
import { describeOutage } from "../history/outage/text.ts";
import { type GroupOutcome, simulateScenario } from "./model/outcome.ts";
import { nameOf, type Scenario } from "./model/scenario.ts";
import { afterText, outageText, splitBrainText } from "./model/describe.ts";
import type { WhatIfResult } from "./request.ts";
import { SimulatedHistory } from "./simulated_history.ts";

/** Runs the command. Returns the exit status. */
export async function main(): Promise<number> {
  os.setPriority(0, os.constants.priority.PRIORITY_LOW);
  const { question, group } = deserialize(Uint8Array.fromBase64(await new Response(Deno.stdin.readable).text()));
  await new Blob([JSON.stringify(simulateWhatIf(question, group))]).stream().pipeTo(Deno.stdout.writable);
  return 0;
}

/**
 * Simulates a scenario, and returns the outcome for each group. `wanted`: the group that gets an outage report;
 * default: the worst affected outcome.
 */
export function simulateWhatIf(scenario: Scenario, wanted?: string): WhatIfResult {
  const history = new SimulatedHistory(() => 0);
  const { groups, runMs, off: serversOff } = simulateScenario(scenario, (world) => history.follow(world));
  const harm = (outcome: GroupOutcome): number => harmOf(outcome, runMs);
  const chosen = groups.find(({ group }) => group === wanted) ?? groups.toSorted((a, b) => harm(b) - harm(a))[0];
  const { nowMs } = history.world!;
  const reporter = scenario.spec.servers.find((server) => !serversOff.includes(server)) ?? scenario.spec.servers[0]!;
  const { story: outageReport } = buildWhyReport(history.records, reporter, {
    nowMs,
    ...chosen && { group: chosen.group },
  });
  // The simulated history also has the cluster's initial start, which is not the outage of interest.
  const hasNewOutage = outageReport !== null && chosen !== undefined && chosen.outages.length > 0 &&
    chosen.before.length > 0;
  return {
    question: withFullStop(nameOf(scenario)),
    groups: groups.map((outcome) => ({
      name: outcome.group,
      before: outcome.before.join(" and ") || "no server",
      after: afterText(outcome),
      outage: outageText(outcome),
      // The API calls split brain `two`.
      two: splitBrainText(outcome.two),
      verdict: verdictOf(outcome),
    })),
    chosen: chosen === undefined ? null : {
      group: chosen.group,
      decides: withFullStop(chosen.decides),
      story: hasNewOutage ? { ...describeOutage(outageReport, true), because: [] } : null,
    },
  };
}

/** Ranks outcomes: a split brain is the worst, then a group that stays down, then the longer outage. */
function harmOf(
  { two: splitBrain, down, stopped: isStoppedByOperator, outageMs }: GroupOutcome,
  runMs: number,
): number {
  if (splitBrain !== null) return 3 * runMs;
  if (isStoppedByOperator) return 0;
  return down ? 2 * runMs : outageMs;
}

function verdictOf(outcome: GroupOutcome): WhatIfResult["groups"][number]["verdict"] {
  const { two: splitBrain, down, stopped: isStoppedByOperator, outageMs } = outcome;
  if (splitBrain !== null || (down && !isStoppedByOperator)) return "critical";
  return outageMs > 0 ? "warning" : "ok";
}
