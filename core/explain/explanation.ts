/**
 * The result of `baton explain NAME` for a group, resource, monitor, vote, fence or server, and helpers for building
 * it.
 *
 * @module
 */
import type { AgentView } from "../agent/agent.ts";
import type { JournalLine } from "../agent/journal.ts";
import type { Problem, ProblemKind } from "../problems/problem.ts";
import { problemsOf } from "../problems/problems.ts";
import { describeProblem } from "../messages/problems/describe.ts";
import { causesOf, meaningOf } from "./codes.ts";
import type { Failed } from "./entry.ts";
import { reasonOf } from "./reasons.ts";

/** The explanation of one named part of the cluster. */
export interface Explanation {
  name: string;
  kind: "group" | "resource" | "monitor" | "quorum" | "fence" | "server";
  /** One sentence that says what it is. */
  is: string;
  /** Its current state in one or two words, as the queried server sees it. */
  state: string;
  /** Sentences that say why it is in this state. */
  why: string[];
  /** The latest failures, with their numeric codes. */
  failures: Failed[];
  /** The latest journal entries about it, oldest first. */
  reasons: JournalLine[];
  /** The next steps, the most urgent first; empty if nothing has to be done. */
  todo: string[];
}

/** The maximum number of journal entries shown. */
const MAX_REASONS = 8;

/** Returns the latest journal entries for which `about` returns true. */
export function reasonsAbout(view: AgentView, about: (line: JournalLine) => boolean): JournalLine[] {
  return view.reasons.filter(about).slice(-MAX_REASONS);
}

/** The problems whose only next step is to run `baton explain`. They are left out to avoid circular advice. */
const SELF_REFERRING_PROBLEMS: readonly ProblemKind[] = [
  "monitor-error",
  "monitor-unsure",
  "recovery-loop",
  "vote-unreachable",
  "fence-unready",
  "server-unclear",
];

/** Returns the next steps of the current problems for which `about` returns true. */
export function problemTodo(view: AgentView, about: (problem: Problem) => boolean): string[] {
  const problems = problemsOf(view).filter((problem) =>
    !SELF_REFERRING_PROBLEMS.includes(problem.kind) && about(problem)
  );
  return [...new Set(problems.flatMap((problem) => describeProblem(problem).todo))];
}

/** Returns the next steps for the failures or, if there are none, for the latest warning or error in the journal. */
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
  const journalStep = bad && reasonOf(bad.code)?.todo;
  return [...new Set(journalStep === undefined || failures.length > 0 ? todo : [...todo, journalStep])];
}
