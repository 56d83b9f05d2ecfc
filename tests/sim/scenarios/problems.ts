/** The output of the scenario command `problems`: the problems that a server reports, with their next steps. */
import { problemsOf } from "../../../core/problems/problems.ts";
import { describeProblem } from "../../../core/messages/problems/describe.ts";
import type { Machine } from "../../../core/simulation/machine.ts";

/** A few lines for each problem. */
export function problemsAt({ name, engine }: Machine): string[] {
  if (!engine) return [`the agent of ${name} is down`];
  const troubles = engine.queries.troubles().map((trouble) => ({ ...trouble, server: name }));
  const problems = problemsOf({ view: engine.view(), troubles }).map(describeProblem);
  if (problems.length === 0) return [`${name} knows of no problem`];
  return problems.flatMap(({ kind, severity, what, why, todo }) => [
    `${severity} ${kind}: ${what}`,
    `  ${why}`,
    ...todo.map((step) => `  - ${step}`),
  ]);
}
