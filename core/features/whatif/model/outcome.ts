/**
 * Simulates a fault scenario, and computes the outcome for each group, with the engines' own reasons for it.
 *
 * @module
 */
import { TIE_BREAKER_VOTE } from "../../../cluster/votes/vote_names.ts";
import type { Why } from "../../../cluster/reasons/why.ts";
import { list } from "../../../messages/format.ts";
import { clause, voters } from "../../../messages/why.ts";
import { type Line, textOf } from "../../../simulation/trace.ts";
import type { World } from "../../../simulation/world.ts";
import type { ServingSpan, Span, SplitBrainSpan } from "./ledger.ts";
import type { Scenario } from "./scenario.ts";
import { settleMs, SimulatedCluster } from "./simulated_cluster.ts";

/** A split brain: the time in which two or more servers held a group at once. */
export interface SplitBrainOutcome {
  servers: string[];
  /** From the first moment to the last, in milliseconds after the beginning; null if it lasted to the end. */
  fromMs: number;
  untilMs: number | null;
  totalMs: number;
  /** For how much of `totalMs` one of them was stalled, so that only the other was active. */
  stillMs: number;
  /** The cause. `weak vote`: both sides had the tie-breaker's vote. `standstill`: a machine stalled. */
  why: "weak vote" | "standstill" | "unforeseen";
}

/**
 * The outcome for one group. Times are milliseconds after the beginning. `before` and `after` are the servers that
 * serve it, `carried` the periods of service, and `two` the split brain, if any.
 */
export interface GroupOutcome {
  group: string;
  before: string[];
  after: string[];
  carried: ServingSpan[];
  /** Periods in which no server serves the group. The last one ends with null if it lasts to the end. */
  outages: Span[];
  outageMs: number;
  /** True if no server serves the group at the end. */
  down: boolean;
  /** True if an operator wanted it to be down. */
  stopped: boolean;
  two: SplitBrainOutcome | null;
  /** A message that explains the group's final state, usually from an engine. */
  decides: string;
  /** Why each server does not run the group at the end. */
  waits: { server: string; why: Why }[];
}

/** The result of a simulation. */
export interface Outcome {
  groups: GroupOutcome[];
  /** Times are milliseconds after the beginning. */
  trace: Line[];
  /**
   * Groups that were down before the first fault until an operator started them, with the reasons for which they
   * waited.
   */
  startedByHand: ReadonlyMap<string, Why | null>;
  /** Servers whose agent does not run at the end. */
  off: string[];
  /** How long the simulation ran, in milliseconds. */
  runMs: number;
  /** Other guarantees of the engine that were violated. There should be none. */
  broken: string[];
}

/** Simulates a scenario. `watch` is called after each simulated event. */
export function simulateScenario(scenario: Scenario, watch?: (world: World) => void): Outcome {
  const cluster = new SimulatedCluster(scenario, watch);
  const { world, ledger } = cluster;
  const zeroMs = cluster.settle();
  const steps = scenario.faults.map(({ atMs, fault }) => ({ atMs, act: () => cluster.inject(fault) }));
  const { healMs } = scenario;
  if (healMs !== undefined) steps.push({ atMs: healMs, act: () => cluster.heal() });
  steps.sort((a, b) => a.atMs - b.atMs);
  const runMs = scenario.runMs ?? lastMs(scenario) + settleMs(scenario);
  for (const { atMs, act } of steps) {
    if (atMs > runMs) break;
    world.runUntil(zeroMs + atMs);
    act();
  }
  world.runUntil(zeroMs + runMs);
  ledger.update();
  const trace = world.trace.filter(({ ms }) => ms >= zeroMs).map((line) => ({ ...line, ms: line.ms - zeroMs }));
  return {
    groups: world.spec.groups.map(({ name }) => groupOutcome(cluster, scenario, name, { zeroMs, runMs, trace })),
    trace,
    startedByHand: cluster.startedByHand,
    off: world.machines.filter(({ running }) => !running).map(({ name }) => name),
    runMs,
    broken: (world.tolerated ?? []).flatMap(({ kind, text }) => kind === "two-carriers" ? [] : [text]),
  };
}

/**
 * Returns whether a guarantee was violated, there was a split brain, or a group stays down that no operator stopped.
 */
export function failed({ groups, broken }: Outcome): boolean {
  return broken.length > 0 || groups.some(({ two, down, stopped }) => two !== null || (down && !stopped));
}

/** Returns when the last fault has occurred and, if it has a duration, has ended. */
function lastMs({ faults, healMs = 0, monitorIntervals, spec }: Scenario): number {
  const ends = faults.map(({ atMs, fault }) => {
    if ("forMs" in fault) return atMs + fault.forMs;
    if (fault.kind !== "monitor") return atMs;
    const monitor = spec.monitors.find(({ name }) => name === fault.monitor);
    const { maxReactivations = 0, maxFailovers = 0 } = monitor?.recovery ?? {};
    const checks = ((monitor?.retries ?? 0) + 1) * (maxReactivations + maxFailovers + 2);
    // A service that stays broken uses up the grace period of each restart.
    const gracesMs = fault.status === "normal" ? 0 : (monitor?.graceMs ?? 0) * (maxReactivations + maxFailovers);
    return atMs + checks * (monitorIntervals.get(fault.monitor) ?? 0) + gracesMs;
  });
  return Math.max(healMs, 0, ...ends);
}

interface SimulationRun {
  zeroMs: number;
  runMs: number;
  trace: readonly Line[];
}

function groupOutcome(cluster: SimulatedCluster, scenario: Scenario, group: string, run: SimulationRun): GroupOutcome {
  const { before, carried, outages, splitBrains } = cluster.ledger.account(group);
  const { zeroMs, runMs } = run;
  const moved = <S extends Span>(span: S): S => ({
    ...span,
    fromMs: span.fromMs - zeroMs,
    untilMs: span.untilMs === null ? null : span.untilMs - zeroMs,
  });
  const gaps = outages.map(moved).filter(({ fromMs, untilMs }) => untilMs !== fromMs);
  const after = cluster.ledger.serving(group);
  const stopped = scenario.faults.some(({ fault }) => fault.kind === "stop" && fault.group === group);
  const two = splitBrainOf(splitBrains.map(moved), group, run);
  const waits = cluster.waiting(group);
  const base = { group, before, after, stopped, two, waits, down: after.length === 0 };
  return {
    ...base,
    carried: carried.map(moved),
    outages: gaps,
    outageMs: gaps.reduce((sum, { fromMs, untilMs }) => sum + (untilMs ?? runMs) - fromMs, 0),
    decides: explanationOf(cluster, base, run.trace),
  };
}

function splitBrainOf(
  spans: readonly SplitBrainSpan[],
  group: string,
  { trace, runMs }: SimulationRun,
): SplitBrainOutcome | null {
  const first = spans[0];
  const last = spans.at(-1);
  if (!first || !last) return null;
  const won = trace.findLast((line) => line.ms <= first.fromMs && line.reason.code === "won" && isAbout(line, group));
  return {
    servers: first.servers,
    fromMs: first.fromMs,
    untilMs: last.untilMs,
    totalMs: spans.reduce((sum, { fromMs, untilMs }) => sum + (untilMs ?? runMs) - fromMs, 0),
    stillMs: spans.reduce((sum, { stillMs }) => sum + stillMs, 0),
    why: first.stalledServers.length > 0
      ? "standstill"
      : won?.reason.kind === "won" && won.reason.votes.includes(TIE_BREAKER_VOTE)
      ? "weak vote"
      : "unforeseen",
  };
}

type Base = Pick<GroupOutcome, "group" | "before" | "after" | "stopped" | "two" | "waits" | "down">;

function explanationOf(
  cluster: SimulatedCluster,
  { group, before, after, two, waits, down, stopped }: Base,
  trace: readonly Line[],
): string {
  const latest = (code: Line["reason"]["code"], untilMs = Infinity) => {
    const line = trace.findLast((line) => line.ms <= untilMs && line.reason.code === code && isAbout(line, group));
    return line && textOf(line);
  };
  if (stopped && down) return latest("deactivating") ?? "An operator stopped the group.";
  const [wait] = waits;
  if (down && wait) return `${wait.server} is waiting: ${clause(wait.why)}.`;
  if (down) {
    return before.length === 0
      ? `${group} was not running before the fault either.`
      : `No running server could take over ${group}.`;
  }
  const won = two ? latest("won", two.fromMs) : latest("won");
  if (won !== undefined) return won;
  const keeper = after[0]!;
  const votes = cluster.world.machine(keeper).engine?.view().votes;
  return votes
    ? `${keeper} keeps running ${group}. ${keeper} has ${votes.visible.length} of ${votes.total} quorum votes, from ${
      list(voters(votes.visible))
    }.`
    : `${keeper} still serves group ${group}, although the Baton agent on ${keeper} is not running.`;
}

function isAbout({ reason }: Line, group: string): boolean {
  return reason.group === group;
}
