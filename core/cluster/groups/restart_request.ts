/**
 * An operator's restart of a group or resource in place. It takes the path of a recovery's local restart, under the
 * same lease, so a start that fails leads to a failover.
 *
 * @module
 */
import type { OperatorRequest } from "../events.ts";
import type { FreezeRequests } from "../freeze/freeze_requests.ts";
import type { LocalContext } from "../local_context.ts";
import { info } from "../reasons.ts";
import type { Why } from "../reasons/why.ts";
import type { CandidateServers } from "./candidate_servers.ts";
import type { GroupRun } from "./group.ts";

/** The parts of the engine that a restart needs. */
interface RestartParts {
  local: LocalContext;
  groups: readonly GroupRun[];
  candidateServers: Pick<CandidateServers, "onlineServer">;
  freezeRequests: Pick<FreezeRequests, "refusal">;
}

/** Begins the restart. Returns the reason if it is refused. */
export function restartInPlace(
  { local, groups, candidateServers, freezeRequests }: RestartParts,
  { target, by }: Extract<OperatorRequest, { op: "restart" }>,
): Why | undefined {
  const namesOf = ({ name, spec }: GroupRun): string[] => [name, ...spec.resources.map((resource) => resource.name)];
  const run = groups.find((one) => namesOf(one).includes(target));
  if (run === undefined) return { kind: "no-restart-target", target, targets: groups.flatMap(namesOf) };
  const group = run.name;
  const refusal = freezeRequests.refusal(group);
  if (refusal !== undefined) return refusal;
  if (run.status !== "online") {
    return { kind: "not-online-here", group, server: candidateServers.onlineServer(run) ?? null };
  }
  const resource = target === group ? undefined : target;
  if (resource !== undefined && !run.isResourceUp(resource)) return { kind: "not-whole", resources: [resource] };
  local.log(info({ kind: "operator-restarts", group, target, by }));
  run.reactivate(resource, { kind: "restart-requested", target, by });
  return undefined;
}
