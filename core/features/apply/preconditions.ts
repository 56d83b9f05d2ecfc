/**
 * Finds the unmet preconditions of a configuration change: what the operator has to do or allow before it is applied.
 * Each server compares the new configuration with the one that it runs itself. The next apply may arrive while one is
 * still being rolled out, and then it requires more of a lagging server than of the coordinator.
 *
 * @module
 */
import type { ApplyObstacle } from "../../cluster/reasons/configuration.ts";
import { lacksData } from "../../cluster/replicas/replica_fitness.ts";
import type { Condition } from "../../cluster/reasons/why.ts";
import type { View } from "../../cluster/view.ts";
import { FIRST_VERSION, REVISIONS_VERSION } from "../../cluster/votes/durable.ts";
import type { Change } from "../../config/change.ts";

/**
 * The operator's consent. `presented`: all agents were restarted with the new configuration, so groups may be stopped
 * as needed.
 */
export interface Consent {
  mayMove: boolean;
  presented?: boolean;
}

/**
 * Returns the unmet preconditions of a change. With `onlyServer`, only the groups that it interrupts on that server
 * need consent. `old` is set if the change gets no configuration revision, the summary of changes that lets groups keep
 * running while servers have different configurations (`core/cluster/reconfiguration/revisions.ts`). It then lists the
 * servers whose cluster (protocol) version is too old for one.
 */
export function unmetPreconditions(
  view: View,
  change: Change,
  { mayMove, presented }: Consent,
  onlyServer?: string,
  old?: readonly string[],
): ApplyObstacle[] {
  // No change is allowed while a group is frozen (in maintenance mode): its agent may be stopped, and must find the
  // group as it was.
  const found: ApplyObstacle[] = view.groups.filter(({ frozen }) => frozen !== undefined).map(({ name }) => ({
    kind: "frozen",
    group: name,
  }));
  const withoutRevision = old === undefined ? [] : [
    { groups: change.timing ? view.groups.map(({ name }) => name) : [], why: "timing" as const, old },
    { groups: change.givers.filter((name) => change.moves.includes(name)), why: "regrouped" as const, old },
  ];
  const down = presented && old === undefined ? [] : change.down.map(({ groups, why }) => ({ groups, why }));
  for (const { groups, ...more } of [...down, ...withoutRevision]) {
    const up = view.groups.filter(({ name, carrier: activeServer, intent, blocked, servers }) =>
      groups.includes(name) && !(blocked && more.why === "removed") &&
      // Without a revision, an agent that restarts would forget the group that it is still cleaning up.
      (activeServer !== null || intent.run ||
        (old !== undefined && servers.some(({ why }) => why?.kind === "sweeping")))
    );
    if (up.length > 0) found.push({ kind: "up", groups: up.map(({ name }) => name), ...more });
  }
  for (const { name: server, status, speaks = FIRST_VERSION } of view.servers) {
    const canLeave = old === undefined && speaks >= REVISIONS_VERSION;
    if (change.gone.includes(server) && status === "online" && !canLeave) found.push({ kind: "still-runs", server });
  }
  for (const copies of change.copies) {
    if (!copies.stay.some((server) => hasAllData(view, copies.group, server))) {
      found.push({ kind: "takes-data", ...copies });
    }
  }
  // `givers` are groups that may lose a resource to other groups. The voters grant a group without a current replica to
  // no server, so its stop could not be confirmed, and the receiving groups would stay down.
  for (
    const { name: group, carrier: activeServer, servers } of view.groups.filter(({ name }) =>
      change.givers.includes(name)
    )
  ) {
    const hasNoReplica = activeServer === null && servers.every(({ why }) => why !== null && lacksData(why));
    if (hasNoReplica) found.push({ kind: "no-valid-copy", group });
  }
  const groups = interruptedGroups(view, change).filter(({ server }) =>
    onlyServer === undefined || server === onlyServer
  );
  const restart = groups.some(({ server }) => restartsOn(view, change, server));
  if (groups.length > 0 && !mayMove) found.push({ kind: "has-to-move", groups, restart });
  return found;
}

/** Returns the only groups that a change stops, with their active servers. */
export function interruptedGroups(view: View, change: Change): { group: string; server: string }[] {
  return view.groups.flatMap(({ name: group, carrier: server, blocked }) =>
    server !== null && blocked?.server !== server &&
      (restartsOn(view, change, server) || change.movesOn[server]?.includes(group))
      ? [{ group, server }]
      : []
  );
}

/** An agent of the first cluster version also restarts for changed servers, timing settings and group membership. */
function restartsOn({ servers, version }: View, change: Change, server: string): boolean {
  const isOld = version !== undefined && servers.find(({ name }) => name === server)?.speaks === FIRST_VERSION;
  const { restarts, added, gone, replaced, timing, givers } = change;
  return restarts.includes(server) ||
    (isOld && (timing || [added, gone, replaced, givers].some((all) => all.length > 0)));
}

/** Conditions that a server reports before it has checked its replica. They say nothing about the data. */
const REPLICA_UNCHECKED: ReadonlySet<Condition["kind"]> = new Set([
  "sweeping",
  "not-ready",
  "stuck",
  "cools-down",
  "copy-unseen",
]);

/** Returns whether a server's replica certainly has every acknowledged write. */
function hasAllData({ servers, groups }: View, name: string, server: string): boolean {
  if (servers.find((one) => one.name === server)?.status !== "online") return false;
  const group = groups.find((one) => one.name === name);
  const seen = group?.servers.find((one) => one.name === server);
  if (group === undefined || seen === undefined) return false;
  if (group.carrier === server || seen.ready) return true;
  return seen.why !== null && !lacksData(seen.why) && !REPLICA_UNCHECKED.has(seen.why.kind);
}
