/**
 * A preflight check: if the configuration lets a group be paused when it loses quorum, can its processes really be
 * paused on this server? That depends on the machine, so a plain `baton check` has to assume it.
 *
 * @module
 */
import type { ReportedFinding } from "../../agent/reports.ts";
import { formatMaximum } from "../../base/durations.ts";
import { FAULT_CODES } from "../../base/fault.ts";
import { groupTiming } from "../../cluster/timing.ts";
import type { GroupConfig } from "../../config/config.ts";
import { toleratedOutageMs } from "../../config/group_times.ts";
import { warningFinding } from "../../plugin/finding.ts";
import { traitsOf } from "../../plugin/stop_plan.ts";
import type { PreflightParts } from "./parts.ts";

/** The timeout for the queries about one resource. */
const QUERY_TIMEOUT_MS = 5_000;

type Parts = Pick<PreflightParts, "config" | "server" | "os" | "bounded" | "troubles">;

/** Returns a warning for each resource that keeps its group from being paused. */
export async function pauseFindings(parts: Parts): Promise<ReportedFinding[]> {
  const { config, server, os, bounded, troubles } = parts;
  const groups = config.groups.filter(({ servers, maxPauseMs }) =>
    maxPauseMs !== undefined && servers.length > 1 && servers.includes(server)
  );
  const findings: ReportedFinding[] = [];
  for (const group of os.whyUnpausable ? groups : []) {
    for (const resource of group.resources) {
      const { fencedBy, occupies } = traitsOf(resource, server);
      if (fencedBy !== "processes") continue;
      // The preflight of the resource itself reports a service manager that does not answer.
      const why = troubles?.().find(({ kind, name }) => kind === "unpausable" && name === resource.name)?.message ??
        await bounded(QUERY_TIMEOUT_MS, (signal) => os.whyUnpausable!(occupies?.name, signal)).catch(() => undefined);
      if (why !== undefined) findings.push(findingOf(parts, group, resource.name, why));
    }
  }
  return findings;
}

function findingOf({ config }: Parts, { name: group }: GroupConfig, resource: string, why: string): ReportedFinding {
  const machine = config.emergencyStop === "stop-service"
    ? ""
    : ". If that stop is too slow, Baton reboots or shuts down this server";
  const finding = warningFinding(
    resource,
    FAULT_CODES.unpausable,
    `the group ${group} can't count on a pause on this server (${why}). It may run for only ` +
      `${formatMaximum(toleratedOutageMs(groupTiming(config, {})))} without quorum, and is then stopped${machine}`,
    `allow time for the stop: add \`stopTime: 30s\` to the group ${group} in cluster.yaml`,
  );
  return { ...finding, group };
}
