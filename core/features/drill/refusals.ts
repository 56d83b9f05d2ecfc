/**
 * Decides whether a drill (a rehearsed failover) may begin. A drill really takes the group away from its active server,
 * so the cluster must be healthy enough for a failover.
 *
 * @module
 */
import { measured } from "../../base/durations.ts";
import type { DrillMethod } from "../../cluster/reasons/drill.ts";
import type { Why } from "../../cluster/reasons/why.ts";
import type { GroupView } from "../../cluster/view.ts";
import type { Problem, ProblemKind } from "../../problems/problem.ts";
import { problemsOf } from "../../problems/problems.ts";
import { eligibleStandbysOf, fenceDecides, withoutVoteObstacles } from "../../problems/standbys.ts";
import type { ObservedState } from "../../problems/observed_state.ts";
import { describeProblem } from "../../messages/problems/describe.ts";
import { clause } from "../../messages/why.ts";
import { list } from "../../messages/format.ts";

/** The reason why a drill is refused. `carrier` is the group's active server. */
export type DrillRefusal =
  | { kind: "no-group"; group: string; groups: string[] }
  /** The drill that `by` has begun may take another server down, so it has to finish first. */
  | { kind: "other-drill"; group: string; by: string; leftMs: number }
  | { kind: "problem"; problem: Problem }
  /** The group has no eligible standby. */
  | { kind: "alone"; group: string; carrier: string }
  /** Without `carrier`, only these votes are left of `total`, and a failover needs more. */
  | { kind: "votes"; carrier: string; left: string[]; needed: number; total: number }
  /** The group does not fail over automatically (`failover: manual`). */
  | { kind: "by-hand"; group: string }
  /** The drill would get `carrier` powered off by fencing, or reset by its watchdog. */
  | { kind: "power"; carrier: string; by: "fence" | "watchdog" }
  | { kind: "no-fence" }
  /** The agent runs with `--no-power`, so it can't power off a machine. */
  | { kind: "no-power" }
  /** `actor` would have to fence `carrier`, and runs with `--no-power`. */
  | { kind: "actor-no-power"; actor: string; carrier: string }
  | { kind: "request"; why: Why };

/** The servers of a drill. */
export interface DrillPlan {
  carrier: string;
  /** The eligible standbys, in the order of the group's policy. */
  standbys: string[];
}

/** Non-critical problems of a group that rule out a drill of it. */
const GROUP_PROBLEMS: readonly ProblemKind[] = ["no-reserve", "group-stopped", "group-frozen"];
/** Problems of any server that rule out a drill, because they indicate maintenance. */
const MAINTENANCE_PROBLEMS: readonly ProblemKind[] = ["server-drained", "leaving"];
/** Problems that rule out taking a server down, because a vote or fencing might then be unavailable. */
const SERVER_LOSS_PROBLEMS: readonly ProblemKind[] = [
  "vote-unreachable",
  "witness-read-only",
  "fence-failed",
  "fence-unready",
  "server-unclear",
  "server-silent",
  "server-left",
  "disk-slow",
  "server-late",
  "answers-late",
];

/** Returns the servers of a drill, or why it may not begin. */
export function planDrill(all: ObservedState, name: string, how: DrillMethod): DrillPlan | DrillRefusal {
  const seen = how === "move" ? withoutVoteObstacles(all) : all;
  const { groups } = seen.view;
  const group = groups.find((each) => each.name === name);
  if (group === undefined) return { kind: "no-group", group: name, groups: groups.map((each) => each.name) };
  const activeServer = onlineOn(group);
  // A drill that takes a server down affects all its groups.
  const lost = how === "move" ? [group] : groups.filter((each) => each === group || onlineOn(each) === activeServer);
  // Missing votes have a refusal of their own.
  const problem = problemsOf({ ...seen, isSwitchover: true }).find(({ kind, severity, subject }) =>
    severity === "critical" || MAINTENANCE_PROBLEMS.includes(kind) ||
    (how !== "move" && SERVER_LOSS_PROBLEMS.includes(kind)) ||
    (GROUP_PROBLEMS.includes(kind) && lost.some((each) => each.name === subject.name))
  );
  if (problem !== undefined) return { kind: "problem", problem };
  if (activeServer === undefined) return { kind: "request", why: { kind: "not-online", group: name } };
  const votes = how === "move" ? undefined : votesWithout(seen, activeServer);
  if (votes !== undefined) return votes;
  const manual = how === "move" ? undefined : lost.find((each) => each.byHand);
  if (manual !== undefined) return { kind: "by-hand", group: manual.name };
  const standbys = eligibleStandbysOf(seen, group, activeServer);
  return standbys.length === 0
    ? { kind: "alone", group: name, carrier: activeServer }
    : { carrier: activeServer, standbys };
}

/** Returns a refusal if too few votes are left without the active server. */
function votesWithout(
  { view, view: { votes, servers } }: ObservedState,
  activeServer: string,
): DrillRefusal | undefined {
  const lost = servers.find(({ name }) => name === activeServer)?.votes ?? [];
  const left = votes.visible.filter((vote) => !lost.includes(vote));
  if (fenceDecides(view) || left.length >= votes.majority) return undefined;
  return { kind: "votes", carrier: activeServer, left, needed: votes.majority, total: votes.total };
}

function onlineOn({ servers }: GroupView): string | undefined {
  return servers.find(({ status }) => status === "online")?.name;
}

/** Describes a refusal, with what to do about it. */
export function drillRefusalText(refusal: DrillRefusal): string {
  switch (refusal.kind) {
    case "no-group":
      return `there is no group ${refusal.group}; the groups are ${list(refusal.groups)}`;
    case "other-drill": {
      const { group, by, leftMs } = refusal;
      return `drill refused: ${by} has already started a drill of ${group}, which will finish within ${
        measured(leftMs)
      }`;
    }
    case "problem": {
      const { what, todo } = describeProblem(refusal.problem);
      const [next] = todo;
      return `drill refused: ${what}${next === undefined ? "" : `; next step: ${next}`}`;
    }
    case "alone":
      return `drill refused: no standby is eligible to take over ${refusal.group} from ${refusal.carrier}`;
    case "votes": {
      const { carrier: activeServer, left, needed, total } = refusal;
      return `drill refused: without ${activeServer}, ${left.length} of ${total} votes remain; a failover needs ${needed}`;
    }
    case "by-hand":
      return `drill refused: ${refusal.group} does not fail over automatically (failover: manual)`;
    case "power": {
      const { carrier: activeServer, by } = refusal;
      return `this drill would power off or reset ${activeServer}, because ${
        by === "fence" ? "the other servers would fence it once it is unreachable" : "its watchdog would expire"
      }; to allow that, add --consent-power`;
    }
    case "no-fence":
      return "cluster.yaml has no `fence` key, so Baton can't power off another server";
    case "no-power":
      return "this agent runs with --no-power, so it can't power off a server";
    case "actor-no-power":
      return `drill refused: ${refusal.actor} would have to fence ${refusal.carrier}, but its agent runs with ` +
        "--no-power; restart that agent without --no-power";
    case "request":
      return clause(refusal.why);
  }
}
