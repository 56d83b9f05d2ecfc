/**
 * Determines which servers could take over a group now (the eligible standbys), and why the others could not. An
 * obstacle is a known reason why a takeover would fail, such as a failed start or preflight check. Each server reports
 * its own in its heartbeats.
 */
import { blockingObstacle, type Obstacle } from "../cluster/protocol/obstacle.ts";
import type { Why } from "../cluster/reasons/why.ts";
import type { GroupView, View } from "../cluster/view.ts";
import { TIE_BREAKER_VOTE, WITNESS_VOTE } from "../cluster/votes/vote_names.ts";
import { offlineServer } from "./offline.ts";
import type { UnreadyServer } from "./problem.ts";
import type { ObservedState } from "./observed_state.ts";

/** A server that a group can be moved to. `unfit`: only with `--force`. */
export interface MoveTarget {
  server: string;
  unfit: boolean;
}

/** A server whose write has waited for this long can't be expected to persist its claim. */
const HUNG_DISK_MS = 10_000;

/** Returns the servers besides `activeServer` that could take over the group. */
export function eligibleStandbysOf(observed: ObservedState, group: GroupView, activeServer: string): string[] {
  if (whyNoFailover(observed, group) !== undefined) return [];
  return group.servers.filter(({ name, ready, status, why }) =>
    name !== activeServer && ready && !isStopping(status) && !obstacleOf(observed.view, group, name) &&
    legacyFinding(observed, group, name) === null && !(why?.kind === "disk-waits" && why.forMs >= HUNG_DISK_MS)
  ).map(({ name }) => name);
}

/** Returns what would keep the group from starting on any standby if its active server lost power now. */
function whyNoFailover(observed: ObservedState, group: GroupView): Why | undefined {
  const { view, isSwitchover } = observed, { carrier: activeServer } = group;
  if (activeServer === null) return undefined;
  const { total, majority: needed } = view.votes;
  // A standby that can't use the external vote reports that as an obstacle.
  const votes = [
    ...votesWithout(view, activeServer),
    ...view.witness ? [WITNESS_VOTE] : view.tieBreaker ? [TIE_BREAKER_VOTE] : [],
  ];
  if (!isSwitchover && !fenceDecides(view) && votes.length < needed) {
    return { kind: "too-few-agree", votes, total, needed, third: [] };
  }
  const lost = awaitedGroup(observed, group, activeServer);
  return lost &&
    { kind: "needs-group", group: lost.name, lostWith: lost.carrier === activeServer ? activeServer : null };
}

/** Returns a group in `startAfter` for which `group` would wait in vain after the loss of `server`. */
function awaitedGroup(observed: ObservedState, group: GroupView, server: string): GroupView | undefined {
  if (group.startAfter.length === 0) return undefined;
  return observed.view.groups.find((one) => {
    if (group.needs?.includes(one.name)) return !outlives(observed, one, server);
    // With `sameServer`, the group waits only for one that is due on a standby, but does not start.
    return group.startAfter.includes(one.name) && !observed.isSwitchover && one.intent.run &&
      (one.carrier ?? server) === server && one.servers.some(({ name, ready }) => ready && name !== server) &&
      (one.byHand || awaitedGroup(observed, one, server) !== undefined);
  });
}

/** Returns whether a group is online after the loss of `server`, for `startAfter`. A frozen one always counts. */
function outlives(observed: ObservedState, group: GroupView, server: string): boolean {
  if (group.frozen?.server) return true;
  if (!group.intent.run || group.carrier === null) return false;
  if (group.carrier !== server || observed.isSwitchover) return true;
  return !group.byHand && eligibleStandbysOf(observed, group, server).length > 0;
}

/** Returns what would make a failover of the group to `server` fail; undefined if nothing is known. */
export function obstacleOf(view: View, group: GroupView, server: string): Obstacle | undefined {
  const all = view.servers.find(({ name }) => name === server)?.obstacles;
  return blockingObstacle(all, group.name) ??
    all?.find((one) =>
      isAboutVotes(one)
        ? one.kind !== "write-untested" && needsExternalVote(view, group)
        : (one.group ?? group.name) === group.name
    );
}

/** Returns the standbys that an operator can move the group to. */
export function moveTargets({ view }: Pick<ObservedState, "view">, group: GroupView): MoveTarget[] {
  return group.servers.filter(({ name, ready }) => ready && name !== group.carrier).map(({ name: server }) => ({
    server,
    unfit: blockingObstacle(view.servers.find(({ name }) => name === server)?.obstacles, group.name) !== undefined,
  }));
}

/** Returns the cluster as it applies to a planned move: the active server still votes, so the witness is not needed. */
export function withoutVoteObstacles(observed: ObservedState): ObservedState {
  const servers = observed.view.servers.map((server) =>
    server.obstacles ? { ...server, obstacles: server.obstacles.filter((one) => !isAboutVotes(one)) } : server
  );
  return { ...observed, isSwitchover: true, view: { ...observed.view, servers } };
}

/** Returns why each of these servers could not take over the group. */
export function unreadyServers(observed: ObservedState, group: GroupView, servers: readonly string[]): UnreadyServer[] {
  const wait = whyNoFailover(observed, group);
  const heldBack = wait ? { kind: "held-back", why: wait } as const : null;
  return group.servers.filter(({ name }) => servers.includes(name)).map(({ name, ready, why, status, errors }) => {
    const obstacle = ready ? obstacleOf(observed.view, group, name) : undefined;
    return {
      server: name,
      is: obstacle ? { kind: "unfit", obstacle } : !ready ? why : isStopping(status) ? { kind: "not-ready" } : heldBack,
      found: ready ? legacyFinding(observed, group, name) : null,
      failed: errors > 0 || status.endsWith("failure"),
      failure: obstacle
        ? null
        : name === observed.view.me
        ? failureOf(group)
        : failedStartOf(observed.view, group, name),
      away: offlineServer(observed, name),
    };
  });
}

/**
 * Such a server is not eligible yet, although it reports itself as ready: it checks its replica of a mirror disk only
 * after the stop.
 */
function isStopping(status: GroupView["servers"][number]["status"]): boolean {
  return status === "offline-pending";
}

function isAboutVotes({ kind }: Obstacle): boolean {
  return kind !== "start" && kind !== "preflight";
}

/** Returns whether the standbys have no quorum by themselves. */
function needsExternalVote(view: View, { carrier: activeServer }: GroupView): boolean {
  return !fenceDecides(view) && votesWithout(view, activeServer).length < view.votes.majority;
}

/** Returns whether a fence makes up for the active server's vote, as it does only between two servers on their own. */
export function fenceDecides({ fence, votes }: View): boolean {
  return fence !== null && votes.total === 2;
}

function votesWithout({ servers }: View, lost: string | null): string[] {
  return servers.filter(({ name, status }) => name !== lost && status === "online").flatMap(({ votes }) => votes);
}

function failureOf({ resources }: GroupView): UnreadyServer["failure"] {
  const failed = resources.find(({ failure }) => failure !== null);
  return failed?.failure ? { resource: failed.name, ...failed.failure } : null;
}

function failedStartOf({ servers }: View, group: GroupView, server: string): UnreadyServer["failure"] {
  const all = servers.find(({ name }) => name === server)?.obstacles;
  const { name, code, message } = all?.find((one) => one.kind === "start" && one.group === group.name) ?? {};
  return name && message ? { resource: name, message, ...code !== undefined && { code } } : null;
}

/** Returns the preflight error of a server whose Baton version is too old to report obstacles; null if it has none. */
function legacyFinding({ view, preflight }: ObservedState, { name }: GroupView, server: string): string | null {
  if (view.servers.find((one) => one.name === server)?.obstacles) return null;
  return preflight?.readiness.find((one) => one.ready === false && one.group === name && one.server === server)
    ?.message ?? null;
}
