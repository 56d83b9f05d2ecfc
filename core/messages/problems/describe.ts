/**
 * Adds readable texts to a problem (`core/problems`): what it is, why it matters, and what to do.
 *
 * @module
 */
import type { Problem, ProblemKind, Problems, Subject } from "../../problems/problem.ts";
import { GROUP_TEXTS } from "./groups.ts";
import { INSTANCE_TEXTS, SERVER_TEXTS } from "./servers.ts";
import { MAINTENANCE_TEXTS } from "./remedies.ts";
import { MONITOR_TEXTS } from "./monitors.ts";
import { LOCAL_TEXTS } from "./local.ts";
import type { ProblemFormatters, ProblemText } from "./problem_text.ts";

const TEXTS: ProblemFormatters<keyof Problems> = {
  ...GROUP_TEXTS,
  ...SERVER_TEXTS,
  ...INSTANCE_TEXTS,
  ...LOCAL_TEXTS,
  ...MONITOR_TEXTS,
  ...MAINTENANCE_TEXTS,
};

/**
 * A problem in the cluster, with its cause and next steps.
 *
 * @api Problem
 */
export type DescribedProblem = Problem & ProblemText;

/** Returns the problem with its texts. */
export function describeProblem(problem: Problem): DescribedProblem {
  const { kind, facts, subject } = problem;
  const format = TEXTS[kind as ProblemKind] as (facts: unknown, subject: Subject) => ProblemText;
  return { ...problem, ...format(facts, subject) };
}
