/**
 * The reactions that a plan allows and demands. In doubt, these rules favor Baton: a violation must be certain.
 *
 * @module
 */
import { isApiFault } from "./api_faults.ts";
import { type Group, groupsOf } from "./groups.ts";
import { OUTAGE_MS, type Plan, type Step, type Verb } from "./plan.ts";
import type { EpisodeRecord } from "./record.ts";

/** The faults that keep a server from running its groups for as long as they last. */
const DISABLING: readonly Verb[] = ["power", "partition", "agent-hang"];
/** The steps that make a server give up its groups. */
export const EVICTING: readonly Verb[] = [...DISABLING, "reboot", "agent-kill", "agent-stop", "drain"];
/** The steps that cost the cluster a vote or a link, at least for a moment. */
const WEAKENING: readonly Verb[] = [
  ...[...DISABLING, "reboot", "agent-kill", "cut-peer", "cut-witness"] as const,
  ...["short-outage", "long-outage", "agent-restart", "baton-restart", "agent-stop"] as const,
];
/** The steps that replace a server's agent. */
const REPLACING: readonly Verb[] = ["reboot", "agent-kill", "agent-restart", "baton-restart"];
/** The steps that restart a group, or ask for that. */
export const RESTARTING: readonly Verb[] = [
  "crash",
  "hang",
  "move",
  "stop",
  "service-restart",
  "resource-restart",
  "manual-start",
];
/** The steps after which the manual allows a group to wait for an operator, or for the lost server. */
const HOLDING: readonly Verb[] = ["freeze", "stop", "suspend", "drain", "baton-restart", "edit", "typo"];
/** The steps that replace this many processes of their group. Baton must add no restart of its own. */
const REPLACED: Readonly<Partial<Record<Verb, number>>> = { "service-stop": 1, redeploy: 1, iisreset: 2, upgrade: 1 };
/** A service that was stopped cleanly is left alone for 60 s. The lab notes the time of the request, with a margin. */
const LEFT_ALONE_MS = 55_000;
/** A hung service that can be killed serves again within this. */
const HANG_MS = 30_000;

const outageMs = ({ verb }: Step): number | undefined => OUTAGE_MS[verb as keyof typeof OUTAGE_MS];

/** Returns whether several steps together may have cost this server its quorum. Faults of one other server can't. */
export function mayCombine({ steps }: Plan, server: string): boolean {
  const weakening = steps.filter(({ verb }) => WEAKENING.includes(verb));
  const struck = new Set(weakening.map((step) => step.server));
  return weakening.length > 1 && (struck.size > 1 || struck.has(server) || struck.has(undefined));
}

/** Returns whether a step gave Baton a reason to restart a group, which no prediction had ruled out. */
export function justifiesRestart({ plan, before, predictions }: EpisodeRecord, name: string): boolean {
  const { shape } = groupsOf(plan).find((group) => group.name === name)!;
  const { toleratesMs, pauses } = predictions[name]!;
  return mayCombine(plan, before[name]!) || plan.steps.some((step) => {
    if (step.verb === "crash" && (shape.recoversInPlace || shape.replaysAfterCrash)) return false;
    if (step.verb === "stall") return step.group === name && shape.stalls === "hung";
    if (RESTARTING.includes(step.verb)) return step.group === name;
    if (EVICTING.includes(step.verb)) return step.server === before[name];
    return !pauses && (outageMs(step) ?? 0) > toleratesMs;
  });
}

/** Returns how many new processes the steps call for in a group, where they justify no further restart. */
export function newProcessesDue({ steps }: Plan, { name, shape }: Group): number {
  return steps.filter(({ group }) => group === name)
    .reduce((sum, { verb }) => sum + (verb === "crash" && shape.replaysAfterCrash ? 1 : REPLACED[verb] ?? 0), 0);
}

/** Returns the time before which no new process of a group may begin, because an administrator has stopped it. */
export function leftAloneUntilMs({ steps }: Plan, name: string): number {
  return steps.length === 1 && steps[0]!.verb === "service-stop" && steps[0]!.group === name ? LEFT_ALONE_MS : 0;
}

/** Returns the longest wait that Baton promises the clients of a group in this plan. */
export function promisedWaitMs({ steps }: Plan, { name, shape }: Group): number {
  const onlyHangs = steps.length === 1 && steps[0]!.verb === "hang" && steps[0]!.group === name;
  return onlyHangs && shape.isOnlyProcesses ? HANG_MS : Infinity;
}

/** Returns whether a step halts an agent, whose dead man's switches must then fire. */
export function haltsAgent({ steps }: Plan): boolean {
  return steps.some(({ verb }) => verb === "agent-hang");
}

/** Returns whether an operator's own restart starts a second daemon on one server, as it would without Baton. */
export function restartsBesideItself(plan: Plan, name: string): boolean {
  return groupsOf(plan).some((group) => group.name === name && group.shape.outlivesUnit) &&
    plan.steps.some(({ verb, group }) => verb === "service-restart" && group === name);
}

/** Returns whether a step made this server self-fence, and the operator had been warned of what that may cost. */
export function justifiesPowerAction({ plan, predictions }: EpisodeRecord, server: string): boolean {
  const selfFences = mayCombine(plan, server) ||
    plan.steps.some((step) =>
      outageMs(step) !== undefined ||
      step.server === server && ["partition", "agent-hang", "agent-kill"].includes(step.verb)
    );
  // A hung service that can't be paused can't be stopped gracefully either, whatever its `stopTime`.
  const hangs = (name: string) => plan.steps.some(({ verb, group }) => verb === "hang" && group === name);
  // No warning excuses a power action where killing processes would do.
  return selfFences && groupsOf(plan).filter(({ shape }) => !shape.isOnlyProcesses).some(({ name }) => {
    const { warnsOfPower, pauses } = predictions[name]!;
    return warnsOfPower || !pauses && hangs(name);
  });
}

/** Returns the groups that another server must serve while the fault of the server `from` lasts. */
export function failoversDue(plan: Plan, powerActions: readonly string[]): { group: string; from: string }[] {
  const { steps } = plan;
  // The rule `api-wait` says who can serve then.
  if (steps.some(({ verb }) => isApiFault(verb))) return [];
  const last = steps.findLastIndex(({ verb }) => DISABLING.includes(verb));
  const from = steps[last]?.server;
  if (from === undefined || steps[last]!.verb === "agent-hang" && powerActions.includes(from)) return [];
  // A hung agent is also healed by anything that replaces it, even if that began earlier.
  const isHealed = steps.some(({ verb, server }, at) =>
    server === from && (verb === "heal" ? at > last : steps[last]!.verb === "agent-hang" && REPLACING.includes(verb))
  );
  if (isHealed || steps.some(({ verb, server }) => WEAKENING.includes(verb) && server !== from)) return [];
  const isHeld = (name: string) =>
    steps.some(({ verb, group = name }) => HOLDING.includes(verb) && (verb === "edit" || name.startsWith(group)));
  return groupsOf(plan).filter(({ name }) => !isHeld(name)).map(({ name }) => ({ group: name, from }));
}
