/**
 * Lists the units that would stop along with a group's services, for a dry run.
 *
 * @module
 */
import { withDeadline } from "../../base/deadline.ts";
import type { GroupConfig } from "../../config/config.ts";
import type { ServiceControl } from "../../os/service_control.ts";
import { traitsOf } from "../../plugin/stop_plan.ts";

const QUERY_TIMEOUT_MS = 3_000;

/** Returns the dependents of a group that run on this server. */
export async function runningDependents(
  { config, server, os }: { config: { groups: readonly GroupConfig[] }; server: string; os: ServiceControl },
  group: string,
): Promise<string[]> {
  const { resources = [] } = config.groups.find(({ name, servers }) => name === group && servers.includes(server)) ??
    {};
  const found = await withDeadline(
    new AbortController().signal,
    QUERY_TIMEOUT_MS,
    (signal) =>
      Promise.all(resources.map(async (resource) => {
        const { occupies } = traitsOf(resource, server);
        return occupies?.kind === "service" ? await os.runningDependents?.(occupies.name, signal) ?? [] : [];
      })),
  );
  return [...new Set(found.flat())].sort();
}
