/** The record of an episode as text, for the analysis of a violation. */
import { planText, stepText, timedSteps } from "./plan.ts";
import type { EpisodeRecord, Sample } from "./record.ts";

function stateOf({ agents, served, leadsTo }: Sample): string {
  const verdicts = Object.entries(agents).map(([server, { verdict, problems }]) =>
    `${server} ${verdict} [${problems.map(({ kind }) => kind)}]`
  );
  return `served ${JSON.stringify(served)}${leadsTo ? `, address at ${leadsTo}` : ""}; ${verdicts.join(", ")}`;
}

/** Returns the steps, commands, processes, requested changes in EC2 and changes of state in the order of time. */
export function timeline({ plan, zero, predictions, runs, samples, commands, healedMs, api }: EpisodeRecord): string {
  const states = samples.map((sample): [number, string] => [sample.atMs, stateOf(sample)]);
  const lines: [number, string][] = [
    ...timedSteps(plan).map((step): [number, string] => [step.atMs, `STEP ${stepText(step)}`]),
    ...api ? [[api.healedMs, "the API recovers"] as [number, string]] : [],
    ...(api?.calls ?? []).filter(({ kind }) => kind !== "read").map((call): [number, string] => [
      call.atMs,
      `${call.server} calls ${call.action} (${call.kind}): ${call.outcome}`,
    ]),
    [healedMs, "all faults are healed"],
    ...commands.map(({ step, toMs, status, output }): [number, string] => [
      toMs,
      `"${stepText(step)}" ends with ${status}: ${output.trim()}`,
    ]),
    ...runs.flatMap(({ group, role, server, actsMs }): [number, string][] => [
      [actsMs[0]!, `${group} ${role} begins on ${server}`],
      [actsMs.at(-1)!, `${group} ${role} last acts on ${server}`],
    ]),
    ...states.filter(([, state], at) => state !== states[at - 1]?.[1]),
  ];
  const text = lines.sort(([a], [b]) => a - b).map(([ms, line]) => `${(ms / 1_000).toFixed(2).padStart(7)} ${line}\n`);
  return `${planText(plan)}\n${JSON.stringify(predictions)}\nSecond 0 is ${zero}.\n${text.join("")}`;
}
