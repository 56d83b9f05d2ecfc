/** Runs a batch of simulated histories, and collects their statistics. */
import { history } from "./history.ts";
import type { HistoryFilter } from "./faults.ts";
import { loadPreviousEngine } from "./previous_engine.ts";

/** A seed that broke an invariant. */
export interface Failure {
  seed: number;
  kind: string;
  violation: string;
}

/** The statistics of some histories. */
export interface Stats {
  seeds: number;
  simulatedMs: number;
  heartbeats: number;
  /** The CPU time that they took. */
  busyMs: number;
  failures: Failure[];
  /** Kind of cluster -> histories; action -> how often. */
  kinds: Record<string, number>;
  faults: Record<string, number>;
}

/** The task of a worker. */
export interface BatchRequest extends HistoryFilter {
  first: number;
  seeds: number;
}

/** Returns empty statistics. */
export function emptyStats(): Stats {
  return { seeds: 0, simulatedMs: 0, heartbeats: 0, busyMs: 0, failures: [], kinds: {}, faults: {} };
}

/** Runs `seeds` histories, one after the other. */
export async function runBatch({ first, seeds, ...filter }: BatchRequest): Promise<Stats> {
  const previousEngine = filter.pauses || filter.recovery ? await loadPreviousEngine() : undefined;
  const startedMs = performance.now();
  const figures = emptyStats();
  for (let seed = first; seed < first + seeds; seed++) {
    const { plan, simulatedMs, heartbeats, violation, applied, presented, world } = history(seed, {
      ...filter,
      previousEngine,
    });
    figures.seeds += 1;
    figures.simulatedMs += simulatedMs;
    figures.heartbeats += heartbeats;
    count(figures.kinds, plan.kind);
    for (const { what } of plan.actions) count(figures.faults, what);
    for (const [what, times] of Object.entries(world.fenceInvariants.counts)) count(figures.faults, what, times);
    if (plan.mirrored) count(figures.faults, "histories with mirrors");
    if (plan.actions.some(({ what }) => what === "previous-release") || world.machines.some((one) => one.isPrevious)) {
      count(figures.faults, "histories with 0.2.0");
    }
    if (applied > 0) count(figures.faults, "files that counted", applied);
    if (presented > 0) count(figures.faults, "edits by hand that were prepared", presented);
    if (violation !== undefined) figures.failures.push({ seed, kind: plan.kind, violation });
  }
  figures.busyMs = performance.now() - startedMs;
  return figures;
}

/** Adds the statistics `more` to `sum`. */
export function add(sum: Stats, more: Stats): void {
  sum.seeds += more.seeds;
  sum.simulatedMs += more.simulatedMs;
  sum.heartbeats += more.heartbeats;
  sum.busyMs += more.busyMs;
  sum.failures.push(...more.failures);
  for (const [kind, times] of Object.entries(more.kinds)) count(sum.kinds, kind, times);
  for (const [fault, times] of Object.entries(more.faults)) count(sum.faults, fault, times);
}

function count(counts: Record<string, number>, key: string, times = 1): void {
  counts[key] = (counts[key] ?? 0) + times;
}
