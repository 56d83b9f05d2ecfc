/**
 * Derives the list of everything that is wrong with the cluster from one server's view. The list is empty if the
 * cluster is healthy. If a group should run and no server runs it, the list always gives a cause and a next step.
 *
 * @module
 */
import { fenceProblems, instanceProblems, ownProblems, serverProblems } from "./servers.ts";
import { configProblems } from "./config.ts";
import { groupProblems } from "./groups.ts";
import { maintenanceProblems } from "./offline.ts";
import { monitorProblems } from "./monitors.ts";
import { type Problem, PROBLEM_KINDS, type Severity } from "./problem.ts";
import type { ObservedState } from "./observed_state.ts";
import { troubleProblems } from "./troubles.ts";
import { voteProblems } from "./votes.ts";

/** The state of the whole cluster, or of one group, in one word. */
export type Verdict = "ok" | "warning" | "critical";

const SEVERITIES: readonly Severity[] = ["critical", "warning", "notice"];

/** Returns all problems, the most urgent first. */
export function problemsOf(observed: ObservedState): Problem[] {
  const found = [
    ...groupProblems(observed),
    ...voteProblems(observed),
    ...fenceProblems(observed),
    ...serverProblems(observed),
    ...instanceProblems(observed),
    ...ownProblems(observed),
    ...configProblems(observed),
    ...monitorProblems(observed),
    ...troubleProblems(observed),
    ...maintenanceProblems(observed),
  ];
  const durations = observed.lasting?.problems ?? {};
  return found
    .map((problem) => ({ ...problem, forMs: problem.forMs ?? durations[keyOf(problem)] ?? null }))
    .sort((a, b) => rank(a) - rank(b));
}

/** Returns the verdict that follows from the problems. Notices do not count. */
export function verdictOf(problems: readonly Problem[]): Verdict {
  const worst = SEVERITIES.find((severity) => problems.some((problem) => problem.severity === severity));
  return worst === undefined || worst === "notice" ? "ok" : worst;
}

/** Returns the problems that concern the group. */
export function problemsAbout(problems: readonly Problem[], group: string): Problem[] {
  return problems.filter(({ subject }) => subject.kind === "group" ? subject.name === group : subject.group === group);
}

/** Returns a key that identifies the problem for as long as it lasts. */
export function keyOf({ kind, subject, facts }: Problem): string {
  // A subject may have several problems of these kinds.
  const which = kind === "path-down"
    ? [facts.path]
    : kind === "group-stuck" || kind === "resource-stray"
    ? [facts.server]
    : [];
  return [kind, subject.kind, subject.name, subject.group ?? "", ...which].join(" ");
}

function rank({ severity, kind }: Problem): number {
  return SEVERITIES.indexOf(severity) * PROBLEM_KINDS.length + PROBLEM_KINDS.indexOf(kind);
}
