/**
 * Describes the current state of a group that is not online on any server. It complements the outage report of `baton
 * why`, which says only how the group went down.
 *
 * @module
 */
import type { AgentView } from "../agent/agent.ts";
import { problemsAbout, problemsOf } from "../problems/problems.ts";
import { type DescribedProblem, describeProblem } from "../messages/problems/describe.ts";

/** The current state of such a group, as an agent knows it. */
export interface Present {
  /** True if the group is known to be offline on all servers. A server without quorum cannot know that. */
  certain: boolean;
  /** The problems that keep the group down, with the next steps. */
  problems: DescribedProblem[];
}

/** Returns the current state of `group`, or of all groups. */
export function currentStateOf(status: AgentView, group: string | undefined): Present {
  const groups = status.view.groups.filter(({ name }) => group === undefined || name === group);
  const problems = problemsOf(status);
  return {
    certain: groups.length > 0 && groups.every(({ known }) => known),
    problems: groups.flatMap(({ name }) => problemsAbout(problems, name)).map(describeProblem),
  };
}
