/**
 * Runs one simulated history from a seed: a cluster with a random mix of faults. Safety is asserted at every event.
 * Then the faults stop, and liveness is asserted after a bound computed from the timing.
 */
import type { Engine } from "../../core/cluster/engine.ts";
import { Runner } from "./runner.ts";
import type { Action, Plan } from "./plan.ts";
import type { World } from "../../core/simulation/world.ts";
import { Applies } from "./applies.ts";
import { AWS_ACTS, prepareAws, withCloudAddresses } from "./aws_outages.ts";
import { AwsRules } from "./aws_rules.ts";
import { withDatabases } from "./edits.ts";
import { type HistoryFilter, planOf } from "./faults.ts";
import { clusterOf, isKind } from "./kinds.ts";
import { runGreyFailures } from "./grey_failures.ts";
import { maintain } from "./maintenance.ts";
import { withPauses } from "./pause_faults.ts";
import { tryPause } from "./pause_trials.ts";
import { losePower } from "./power_loss.ts";
import { endFaults, settle } from "./liveness.ts";
import { Administration, withAdministration } from "./administration.ts";
import { playFailedStop, withFailedStop } from "./failed_stops.ts";
import { RecoveryStories, withRecovery } from "./recovery.ts";
import { withSlowServices } from "./slow_services.ts";
import { runTrial } from "./trials.ts";
import { CheckedWorld } from "./checked_world.ts";
import { checkNames } from "./plan_names.ts";
import { rejectUnknown } from "../../core/simulation/options.ts";

/** The result of a history. */
export interface HistoryResult {
  plan: Plan;
  simulatedMs: number;
  heartbeats: number;
  /** Undefined: all invariants held. */
  violation?: string;
  world: World;
  /** The plan, with names in place of roles. */
  resolved: Action[];
  /** The number of configurations that were committed. */
  applied: number;
  /** The number of manual edits that were prepared. */
  presented: number;
  /** The number of changes that Baton has undone. */
  undone: number;
}

/** How a history is run. */
export interface PlayOptions {
  keepTrace?: boolean | undefined;
  /** True to record a split brain in the world instead of ending the history. */
  tolerant?: boolean | undefined;
  /** Called after every event. */
  observer?: ((world: World) => void) | undefined;
  /** The real engine of 0.2.0. Default: its servers run the current engine, without the newer features. */
  previousEngine?: typeof Engine | undefined;
}

/** Runs the history of `seed`. */
export function history(seed: number, options: PlayOptions & HistoryFilter = {}): HistoryResult {
  const { keepTrace, tolerant, observer, previousEngine, ...filter } = options;
  return play(planOf(seed, filter), { keepTrace, tolerant, observer, previousEngine });
}

/** Runs a plan. An unknown name is thrown, because as a violation it would count as the detection of a mutant. */
export function play(plan: Plan, options: PlayOptions = {}): HistoryResult {
  rejectUnknown("the options of a history", Object.keys(options), [
    "keepTrace",
    "tolerant",
    "observer",
    "previousEngine",
  ]);
  checkNames(plan);
  const { keepTrace = false, tolerant = false, observer, previousEngine } = options;
  const { kind, groups, cloud, mirrored = false, timed = false } = plan;
  if (!isKind(kind)) throw new Error(`${kind} is no kind of cluster`);
  const cluster = clusterOf(kind, groups, { cloud, mirrored, timed });
  const spec = plan.pauses ? withPauses(cluster) : cluster;
  const file = plan.services
    ? withSlowServices(spec, plan.seed, plan.overlap)
    : plan.recovery
    ? withRecovery(spec, plan.seed)
    : plan.admin
    ? withAdministration(spec, plan.seed)
    : plan.stops
    ? withFailedStop(spec, plan.seed)
    : plan.aws
    ? withCloudAddresses(spec, plan.seed)
    : spec;
  const world = new CheckedWorld(plan.changes ? withDatabases(file) : file, plan.seed);
  const isSteady = plan.actions.some(({ params }) => "or-all-if-acquainted" in params);
  const applies = plan.changes ? new Applies(world, isSteady) : undefined;
  if (plan.services) world.enableServices();
  if (previousEngine) world.previousEngine = previousEngine;
  world.keepTrace = keepTrace;
  world.releases = { lossRate: 0.25, delayRate: 0.2, replayRate: 0.3, spuriousFiringRate: plan.surprises ? 0.1 : 0 };
  if (plan.overlap) world.unfinishedStarts = 0.7;
  if (plan.surprises) world.terminated = 0.3;
  if (observer) world.observer = () => observer(world);
  if (cloud) world.enableCloud();
  if (tolerant) world.tolerated = [];
  if (plan.aws) prepareAws(world, plan.seed);
  const awsRules = plan.aws ? new AwsRules(world) : undefined;
  const runner = new Runner(world, plan.aws ? AWS_ACTS : applies?.acts);
  const resolved: Action[] = [];
  let violation: string | undefined;
  try {
    for (const action of plan.actions) {
      world.runUntil(action.atMs);
      resolved.push(runner.resolved(action));
      runner.perform(action);
      awsRules?.performed(action);
    }
    world.runUntil(plan.quietMs);
    awsRules?.end();
    if (plan.recovery) new RecoveryStories(world, plan.seed).play();
    if (plan.admin) new Administration(world, plan.seed).play();
    if (plan.stops) playFailedStop(world, plan.seed);
    const isScripted = plan.recovery || plan.admin || plan.stops;
    if (isScripted || endFaults(world, applies)) {
      if (!isScripted) settle(world);
      for (const epilogue of epiloguesOf(plan)) {
        epilogue(world);
        settle(world);
      }
      if (plan.blackout) losePower(world);
    }
  } catch (thrown) {
    // This includes failed assertions in the engine.
    if (!(thrown instanceof Error)) throw thrown;
    violation = thrown.message;
  }
  const result = {
    plan,
    simulatedMs: world.nowMs,
    heartbeats: world.heartbeats,
    world,
    resolved,
    applied: applies?.committed ?? 0,
    presented: applies?.presented ?? 0,
    undone: applies?.undone ?? 0,
  };
  return violation === undefined ? result : { ...result, violation };
}

/** Returns the further tests that run once the cluster has settled. */
function epiloguesOf(plan: Plan): ((world: World) => void)[] {
  return [plan.grey && runGreyFailures, plan.maintained && maintain, plan.trial && runTrial, plan.outage && tryPause]
    .filter((epilogue) => typeof epilogue === "function");
}

/** Returns a violation without its names and numbers, so that violations of the same kind compare equal. */
export function kindOf(violation: string): string {
  return violation.split(/[;:]/, 1)[0]!.replace(/(?:server|failover|vip|app|db|part|renamed)\d+/g, "_").replace(
    /\d+(?:\.\d+)?/g,
    "#",
  );
}
