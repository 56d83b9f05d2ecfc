/**
 * The status in a few hundred bytes, for `curl` and scripts.
 *
 * @module
 */
import type { GroupReport, ProblemReport, StatusReport } from "./report.ts";

/**
 * A summary of the cluster status.
 *
 * @api Summary
 */
export interface Brief extends Pick<StatusReport, "verdict" | "cluster" | "server"> {
  groups: (Pick<GroupReport, "name" | "state" | "serving"> & {
    /** The server on which the group is running, starting or stopping; null if none is known. */
    active: string | null;
    /** Each entry is a server that could take over now. */
    readyStandbys: string[];
  })[];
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
