/**
 * Adds readable texts to a problem (`core/problems`): what it is, why it matters, and what to do.
 *
 * @module
 */
import type { Problem, ProblemKind, Problems, Subject } from "../../problems/problem.ts";
import { GROUP_WORDS } from "./groups.ts";
import { INSTANCE_WORDS, SERVER_WORDS } from "./servers.ts";
import { MAINTENANCE_WORDS } from "./away.ts";
import { MONITOR_WORDS } from "./monitors.ts";
import { OWN_WORDS } from "./own.ts";
import type { ProblemText, Words } from "./told.ts";

const WORDS: Words<keyof Problems> = {
  ...GROUP_WORDS,
  ...SERVER_WORDS,
  ...INSTANCE_WORDS,
  ...OWN_WORDS,
  ...MONITOR_WORDS,
  ...MAINTENANCE_WORDS,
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
  const words = WORDS[kind as ProblemKind] as (facts: unknown, subject: Subject) => ProblemText;
  return { ...problem, ...words(facts, subject) };
}
