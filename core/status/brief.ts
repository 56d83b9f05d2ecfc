/**
 * The status in a few hundred bytes, for `curl` and scripts.
 *
 * @module
 */
import type { GroupReport, ProblemReport, StatusReport } from "./report.ts";

/** The body of `GET /api/v1/summary`. */
export interface Brief extends Pick<StatusReport, "verdict" | "cluster" | "server"> {
  groups: (Pick<GroupReport, "name" | "state" | "serving"> & { active: string | null; readyStandbys: string[] })[];
  problems: Pick<ProblemReport, "kind" | "severity" | "what">[];
}

/** Returns the essentials of a report. */
export function briefOf({ verdict, cluster, server, groups, problems }: StatusReport): Brief {
  return {
    verdict,
    cluster,
    server,
    groups: groups.map(({ name, state, serving, servers: [active = null], reserve: readyStandbys }) => (
      { name, state, serving, active, readyStandbys }
    )),
    problems: problems.map(({ kind, severity, what }) => ({ kind, severity, what })),
  };
}
