/**
 * Determines from one server's view of the cluster whether an operation on a group, or a drain, is done, in progress,
 * or has failed or been superseded. This lets a command stop waiting as soon as its goal can no longer be met.
 *
 * @module
 */
import { reportsBlock } from "../../cluster/stopping/failed_stops.ts";
import { mayBeActive } from "../../cluster/groups/status.ts";
import type { Why } from "../../cluster/reasons/why.ts";
import { whereIs } from "../../explain/where.ts";
import { obstacleText } from "../../messages/obstacle.ts";
import { resetStep } from "../../messages/problems/remedies.ts";
import { clause } from "../../messages/why.ts";
import type { DescribedDrain, DescribedGroup, DescribedView, WithText } from "../../messages/view.ts";
import { list, quoted } from "../../messages/format.ts";

/** The requested operation. */
export type GroupRequest = { op: "start" } | { op: "stop" } | { op: "move"; to: string } | { op: "freeze" } | {
  op: "thaw";
};

/** The state of an operation. `over` means failed or superseded. The texts have no full stop. */
export type Progress =
  /** `warning`: something that the operator should know, although the goal is reached. */
  | { is: "done"; text: string; warning?: string }
  /** `final` is false if the failure may be temporary. */
  | { is: "over"; text: string; final: boolean }
  /**
   * `brief` replaces `text` in a progress line without `--verbose`. `isAdvancing`: a start or stop is under way, which
   * has a timeout of its own.
   */
  | { is: "in progress"; text: string; brief?: string; isAdvancing?: true };

/** The reasons for a server not being ready that don't go away by themselves. */
const PERSISTENT_REASONS: readonly string[] = ["drained", "left", "removed", "stuck", "excluded"];

/** Returns the state of `request` for the group `name`. `nowMs` is the wall-clock time of the view. */
export function progressOf(view: DescribedView, name: string, request: GroupRequest, nowMs: number): Progress {
  const { groups } = view;
  const group = groups.find((candidate) => candidate.name === name);
  if (!group) return { is: "over", text: `group ${name} no longer exists: the configuration has changed`, final: true };
  const status = group.servers.find((server) => server.name === group.carrier)?.status ?? "offline";
  const where = group.carrier === null ? "" : ` on ${group.carrier}, epoch ${group.epoch}`;
  if (request.op === "freeze") return freezeProgress(group);
  if (request.op === "thaw") return thawProgress(view, group);
  const cleaning = request.op === "stop" && !group.intent.run && !group.blocked ? cleaningUp(group) : undefined;
  if (cleaning !== undefined) return { is: "in progress", text: `${cleaning} is still cleaning up ${name}` };
  if (isDone(group, request, status)) return { is: "done", text: `${name} is ${status}${where}` };
  const replaced = supersededMessage(group, request);
  if (replaced !== undefined) return { is: "over", text: replaced, final: true };
  const blockedOn = group.blocked?.server ?? group.servers.find(({ why }) => reportsBlock(why))?.name;
  if (blockedOn !== undefined) {
    const text = `${name} is blocked on ${blockedOn}, where a resource failed to stop: see baton status`;
    return { is: "over", text, final: false };
  }
  const failed = failureMessage(view, group, request, status, nowMs);
  if (failed !== undefined) return { is: "over", text: failed, final: false };
  const held = request.op === "stop" || group.carrier !== null ? undefined : blockedMessage(group, groups);
  if (held !== undefined) return { is: "over", text: held, final: false };
  const place = group.carrier === null ? whereIs(group, nowMs) : `${status} on ${group.carrier}`;
  const text = `${place}; ${(group.waiting ?? group.why).text}`;
  return { is: "in progress", text, brief: briefState(group, status) ?? text, ...advanceOf([group]) };
}

/** The short forms of a group's status on its active server. A failure has none, because it needs its reason. */
const BRIEF_STATUS: Readonly<Record<string, string>> = {
  "online-pending": "starting",
  "offline-pending": "stopping",
  "online": "still online",
};

/** Returns the short form of a group's state, such as `starting on b`; undefined if only the full text will do. */
function briefState(group: DescribedGroup, status: string): string | undefined {
  const { carrier: activeServer, known, intent, paused, waiting, why } = group;
  const wait = waiting === null ? undefined : briefWait(waiting);
  if (activeServer === null) {
    if (!intent.run || "failure" in why) return undefined;
    return wait ?? (known ? "waiting for a server to take over" : undefined);
  }
  const state = paused ? "paused" : BRIEF_STATUS[status];
  return state && `${state} on ${activeServer}${wait === undefined ? "" : `; ${wait}`}`;
}

/** Returns what a group is waiting for; undefined if that only repeats where the group is. */
function briefWait(waiting: WithText<Why>): string | undefined {
  switch (waiting.kind) {
    case "carried":
    case "not-its-server":
    case "asked-for":
    case "first":
    case "had-it-last":
      return undefined;
    case "awaits-monitors":
      return `waiting for ${list(waiting.monitors)} to pass`;
    case "awaits-aws":
      return `waiting for AWS to move the address ${waiting.resource} ${quoted(waiting.failure)}`;
    case "starts-after":
      return `waiting for ${waiting.group} to come online`;
    case "stops-after":
      return `waiting for ${list(waiting.groups)} to stop`;
    case "may-be-active":
      return `waiting until ${waiting.holder} is considered down`;
    case "too-few-agree":
      return `waiting for votes (${waiting.votes.length} of ${waiting.total}, ${waiting.needed} needed)`;
    default:
      return waiting.text;
  }
}

/**
 * Returns the server that is still cleaning up after its previous agent, which ran the group. The group's status there
 * is already `offline`.
 */
function cleaningUp({ voteRecord: { holder, released }, servers }: DescribedGroup): string | undefined {
  return released ? undefined : servers.find(({ name, why }) => name === holder && why?.kind === "sweeping")?.name;
}

function advanceOf(groups: readonly DescribedGroup[]): { isAdvancing?: true } {
  const isMoving = groups.some(({ servers, paused }) =>
    !paused && servers.some(({ status }) => status.endsWith("pending"))
  );
  return isMoving ? { isAdvancing: true } : {};
}

/** Returns the state of a thaw. It is done once a majority has stored it, whether or not a standby is ready. */
function thawProgress(view: DescribedView, group: DescribedGroup): Progress {
  const { name, frozen, thawUnconfirmed, intent, waiting } = group;
  if (frozen?.ending) {
    return { is: "in progress", text: waiting?.text ?? `${name} is still frozen on ${frozen.server}` };
  }
  if (frozen) return { is: "over", text: `${intent.by} has frozen ${name} again in the meantime`, final: true };
  if (thawUnconfirmed) {
    return { is: "in progress", text: `${name} can't fail over until a majority of the votes has stored the thaw` };
  }
  const unready = unreadyStandbys(view, group);
  const warning = `${list(unready)} may be unable to take over ${name}: see baton status`;
  return { is: "done", text: `${name} is no longer frozen`, ...unready.length > 0 && { warning } };
}

/** Returns the standbys that are unreachable, not eligible, or report an obstacle. */
function unreadyStandbys(
  view: DescribedView,
  { name: group, carrier: activeServer, servers }: DescribedGroup,
): string[] {
  const hasObstacle = (server: string): boolean =>
    view.servers.some(({ name, obstacles = [] }) =>
      name === server && obstacles.some((one) => one.kind !== "write-untested" && (one.group ?? group) === group)
    );
  return servers.filter(({ name, status, ready }) =>
    name !== activeServer && (status === "unknown" || (activeServer !== null && (!ready || hasObstacle(name))))
  ).map(({ name }) => name);
}

/** Returns the state of a freeze. */
function freezeProgress({ name, frozen, intent, waiting }: DescribedGroup): Progress {
  if (frozen === undefined || frozen.ending) {
    const { because, by } = intent;
    const refused = because?.kind === "freeze-refused";
    const text = refused
      ? `${name} can't be frozen: ${clause(because.why)}`
      : `${by} has thawed ${name} in the meantime`;
    return { is: "over", text, final: true };
  }
  const where = `${name} is frozen on ${frozen.server}`;
  if (frozen.confirmed) return { is: "done", text: `${where}: you can now stop or restart the agent there` };
  return { is: "in progress", text: waiting?.text ?? "the active server has not confirmed the freeze yet" };
}

/** An operation that changes where the group runs. */
export type PlacementRequest = Exclude<GroupRequest, { op: "freeze" | "thaw" }>;

function isDone(
  { carrier: activeServer, known, intent }: DescribedGroup,
  request: PlacementRequest,
  status: string,
): boolean {
  // A server without quorum that sees no active server can't know that there is none.
  if (request.op === "stop") return activeServer === null && known && !intent.run;
  return status === "online" && activeServer !== null && (request.op === "start" || activeServer === request.to);
}

/** Returns a message if a later request has superseded this one. */
function supersededMessage(
  { name, intent: { run, to, by } }: DescribedGroup,
  request: PlacementRequest,
): string | undefined {
  if (run !== (request.op !== "stop")) return `${by} has ${run ? "started" : "stopped"} ${name} in the meantime`;
  if (request.op !== "move" || to === request.to) return undefined;
  return to === undefined
    ? `your request was superseded, because ${by} has since asked Baton to start ${name} on any server`
    : `your request was superseded, because ${by} has since asked Baton to move ${name} to ${to}`;
}

/** Returns a message if the group can't start without further action by an operator. */
function blockedMessage(
  { name, startAfter, servers }: DescribedGroup,
  groups: DescribedView["groups"],
): string | undefined {
  const stopped = groups.find((other) => startAfter.includes(other.name) && !other.intent.run);
  const waits = groups.find((one) => one.name === name)?.waiting;
  if (stopped && (waits?.kind === "starts-after" || servers.every(({ ready }) => ready))) {
    return `${name} must start after ${stopped.name}, which ${stopped.intent.by} has stopped: ` +
      `run baton start ${stopped.name}`;
  }
  if (!servers.every(({ ready, why }) => !ready && why !== null && PERSISTENT_REASONS.includes(why.kind))) {
    return undefined;
  }
  return `no server can start ${name}: ${servers.map(({ name, why }) => `${name} ${why!.text}`).join("; ")}`;
}

/** Returns a message if the operation was attempted and can't succeed. */
function failureMessage(
  view: DescribedView,
  group: DescribedGroup,
  request: PlacementRequest,
  status: string,
  nowMs: number,
): string | undefined {
  const { name, carrier: activeServer, servers } = group;
  if (request.op === "stop") {
    return status === "offline-failure"
      ? `${name} could not be stopped on ${activeServer}: run baton explain ${name} on that server`
      : undefined;
  }
  if (request.op === "start") return undefined;
  const target = servers.find((server) => server.name === request.to);
  if (!target || target.ready || (target.status !== "unknown" && mayBeActive(target.status))) return undefined;
  const failedStart = target.why?.kind !== "cools-down" ? undefined : view.servers
    .find((server) => server.name === request.to)?.obstacles?.find((one) => one.kind === "start" && one.group === name);
  return `${name} can't move to ${request.to}, which ${target.why?.text ?? "is not ready"}; ${name} is ` +
    `${whereIs(group, nowMs)}${failedStart ? `\n${request.to} ${obstacleText(failedStart)}` : ""}`;
}

/**
 * Returns the state of a drain. With `keepWaiting`, it also waits for groups that no other server can take over now.
 */
export function drainProgress({ servers, groups, votes }: DescribedView, name: string, keepWaiting: boolean): Progress {
  const server = servers.find((each) => each.name === name);
  if (!server?.drained) return { is: "over", text: `${name} has been undrained in the meantime`, final: true };
  const { left, known } = server.drained;
  const isFrozen = (name: string) => groups.some((group) => group.name === name && group.frozen?.ending === false);
  const lines = left.map(({ group, why }) => {
    if (isFrozen(group)) {
      return `${group} stays on ${name} while the group is in maintenance mode: run baton thaw ${group}`;
    }
    if (why === null) return `${group} is moving to another server`;
    const reset = resetStep(group, why);
    return `${group} stays on ${name}: ${why.text}${reset === undefined ? "" : `; ${reset}`}`;
  });
  if (left.length > 0) {
    const text = left.every(({ why }) => why === null) ? movingText(left.map(({ group }) => group)) : lines.join("\n");
    const brief = left.some(({ group }) => isFrozen(group)) ? undefined : briefDrain(left);
    return !keepWaiting && left.every(({ why }) => why?.kind === "no-other-able")
      ? { is: "over", text: `${text}\nThe drain continues as soon as another server can take over`, final: false }
      : { is: "in progress", text, brief: brief ?? text, ...advanceOf(groups) };
  }
  // An unreachable server may keep running a group with the witness's vote, or until its lease expires.
  const held = groups.filter((group) => server.status !== "online" && mayRunUnseenOn(name, group, votes.quorum));
  if (held.length > 0) {
    return {
      is: "in progress",
      text: `${name} is unreachable, and may still run ${list(held.map((one) => one.name))}`,
    };
  }
  const uncleaned = groups.filter((group) => cleaningUp(group) === name).map((group) => group.name);
  if (uncleaned.length > 0) return { is: "in progress", text: `${name} is still cleaning up ${list(uncleaned)}` };
  if (!known && server.status === "online") {
    return { is: "in progress", text: `${name} has not confirmed the drain request yet` };
  }
  const down = groups.filter(({ carrier: activeServer, intent }) => activeServer === null && intent.run);
  const nowhere = down.map((group) => `${group.name} is down: ${(group.waiting ?? group.why).text}\n`).join("");
  return { is: "done", text: `${nowhere}${name} is drained: it runs no groups` };
}

/** Returns whether a server that is unreachable may run the group. */
function mayRunUnseenOn(name: string, group: DescribedGroup, hasQuorum: boolean): boolean {
  const { carrier: activeServer, known, intent, voteRecord: { holder, released }, servers } = group;
  if (!servers.some((one) => one.name === name) || servers.some(({ status }) => status === "online")) return false;
  const hasVote = holder === name && !released;
  if (activeServer === null) return !known || (intent.run && hasVote);
  // The server that seems active may only be self-fencing, and have been replaced. A quorum alone does not rule that out.
  const hasLostLease = mayBeActive(group.status) && group.leaseLeftMs === null && !group.blocked;
  return !hasQuorum || hasVote || hasLostLease || group.paused !== undefined;
}

/** Returns the short form of a drain's state; undefined if a group is held up by more than the order of the moves. */
function briefDrain(left: DescribedDrain["left"]): string | undefined {
  if (left.some(({ why }) => why !== null && why.kind !== "drains-after")) return undefined;
  const moving = left.filter(({ why }) => why === null).map(({ group }) => group);
  const queued = left.filter(({ why }) => why !== null).map(({ group }) => group);
  return [
    ...moving.length > 0 ? [`moving ${list(moving)}`] : [],
    ...queued.length > 0 ? [`${list(queued)} will move next`] : [],
  ].join("; ");
}

function movingText(groups: readonly string[]): string {
  return `${list(groups)} ${groups.length === 1 ? "is" : "are"} moving to another server`;
}
