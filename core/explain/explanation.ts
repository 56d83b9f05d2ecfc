/**
 * The explanation of one thing in a running cluster.
 *
 * @module
 */
import type { AgentView } from "../agent/agent.ts";
import type { JournalLine } from "../agent/journal.ts";
import type { Problem, ProblemKind } from "../problems/problem.ts";
import { problemsOf } from "../problems/problems.ts";
import { tellProblem } from "../sentences/problems/tell.ts";
import { causesOf, meaningOf } from "./codes.ts";
import type { Failed } from "./entry.ts";
import { reasonOf } from "./reasons.ts";

/** The explanation of one thing. */
export interface Explanation {
  name: string;
  kind: "group" | "resource" | "monitor" | "quorum" | "fence" | "server";
  /** One sentence that says what the thing is. */
  is: string;
  /** Its present state in one or two words, as the asked server sees it. */
  state: string;
  /** Sentences that say why it is in this state. */
  why: string[];
  /** The latest failures, with their numbers. */
  failures: Failed[];
  /** The latest lines of the journal about it, the oldest first. */
  reasons: JournalLine[];
  /** The next steps, the most urgent first; empty if nothing has to be done. */
  todo: string[];
}

/** The largest number of journal lines that are shown. */
const MAX_REASONS = 8;

/** Returns the latest of the lines for which `about` returns true. */
export function reasonsAbout(view: AgentView, about: (line: JournalLine) => boolean): JournalLine[] {
  return view.reasons.filter(about).slice(-MAX_REASONS);
}

/** The problems whose only step is to read this explanation. */
const EXPLAINED: readonly ProblemKind[] = [
  "monitor-error",
  "monitor-unsure",
  "recovery-loop",
  "vote-unreachable",
  "fence-unready",
  "server-unclear",
];

/** Returns the steps for the problems for which `about` returns true, from the one list of problems. */
export function problemTodo(view: AgentView, about: (problem: Problem) => boolean): string[] {
  const problems = problemsOf(view).filter((problem) => !EXPLAINED.includes(problem.kind) && about(problem));
  return [...new Set(problems.flatMap((problem) => tellProblem(problem).todo))];
}

/** Returns the steps that failures and the latest bad reason ask for. */
export function todoOf(failures: readonly Failed[], reasons: readonly JournalLine[]): string[] {
  const todo = failures.flatMap((failed) => {
    const { code } = failed;
    const meaning = meaningOf(code);
    if (!meaning) return [];
    const { shown, others } = causesOf(meaning.entry, failed);
    const [likeliest] = [...shown, ...others];
    return likeliest === undefined ? [] : [`check: ${likeliest.check}`, `remedy: ${likeliest.remedy}`];
  });
  const bad = reasons.findLast(({ level }) => level !== "info");
  const said = bad && reasonOf(bad.code)?.todo;
  return [...new Set(said === undefined || failures.length > 0 ? todo : [...todo, said])];
}
