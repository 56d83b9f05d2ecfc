/**
 * Runs one plan (see `plan.ts`) on a new cluster: executes its steps, heals its faults, does what the manual asks of an
 * operator, and records all that the oracle needs.
 *
 * @module
 */
import { nowMs } from "../../kit/commands.ts";
import { happensWithin, sleep } from "../../kit/wait.ts";
import { logsOf } from "../services/journal.ts";
import { aftermathMs, CHANCE_MS, chancesOf, isServed } from "./api_rules.ts";
import type { Cluster } from "./cluster.ts";
import { SINGLE } from "./controls.ts";
import { failoversDue } from "./expectations.ts";
import { filled } from "./groups.ts";
import { leftoversOf } from "./leftovers.ts";
import { awaitNeighbors, startNeighbors } from "./neighbors.ts";
import { Operator } from "./operator.ts";
import { isWindows, type Plan, type Step } from "./plan.ts";
import type { EpisodeRecord, Sample } from "./record.ts";
import { GONE_MS } from "./impact.ts";
import { commandOf, editedText, Steps } from "./steps.ts";

const START_MS = 90_000;
/** A service that needs more starts than this before the first step is not waited for. */
const MOST_STARTS = 3;
/** The time for a failover after the last step, and for the recovery after the healing. */
const RECOVERY_MS = 50_000;
/** Baton's default for the start of a service, and for its stop. */
const TIMEOUT_MS = 120_000;
/** How long a fault still lasts after the failover, so that an overlap shows. */
const OVERLAP_MS = 3_000;
/** Baton gives leftover processes 10 s. */
const CLEANUP_MS = 15_000;
const POLL_MS = 250;
const RETRY_MS = 3_000;

/** All agents ran, but a group did not become healthy. */
export class NoStart extends Error {}

/**
 * Runs a plan. `sabotage` runs before the first step. A control leaves out the parts that only the oracle needs. Throws
 * if the cluster does not start.
 */
export async function playEpisode(
  cluster: Cluster,
  plan: Plan,
  sabotage?: (cluster: Cluster) => Promise<unknown>,
): Promise<EpisodeRecord> {
  const { watch, guests, groups, power } = cluster;
  const isJudged = cluster.control === undefined;
  await awaitStart(cluster);
  await placeGroups(cluster);
  const { served: before, agents } = watch.samples.at(-1)!;
  const predictions = isJudged ? await cluster.predictions(Object.values(agents)) : {};
  await startNeighbors(cluster, before);
  const [steps, zeroMs] = [new Steps(cluster), nowMs()];
  await sabotage?.(cluster);
  const taken: Promise<void>[] = [];
  for (const [place, step] of plan.steps.entries()) {
    taken.push(steps.take(step, place));
    await sleep(step.gapMs);
  }
  await awaitFailovers(cluster, plan);
  const apiHealedMs = plan.aws && await endApiFaults(cluster, plan, steps, zeroMs);
  const healedMs = nowMs();
  const healAll = () => Promise.all(guests.all.map((guest) => steps.heal(guest)));
  await Promise.all([healAll(), ...taken]);
  // A step that was still under way may have left a fault.
  await healAll();
  let unhealthy = await recover(cluster, plan, steps);
  await awaitNeighbors(cluster);
  if (watch.unhealthy(0) !== undefined) unhealthy ??= await recover(cluster, plan, steps);
  const settled = watch.samples.at(-1)!;
  let leftovers: string[] = [];
  if (unhealthy === undefined) {
    for (const group of groups) {
      if (group.shape.job) await steps.everywhere(`${filled(group, group.shape.job)}; sleep 1`);
    }
    if (isJudged) {
      await happensWithin(
        CLEANUP_MS,
        async () => (leftovers = await leftoversOf(cluster, settled)).length === 0,
        RETRY_MS,
      );
    }
  }
  const configuration = await guests.guest(1).run(`cat ${cluster.backend.configuration}`).catch(() => "");
  const since = (ms: number): number => Math.round(ms - zeroMs);
  const observed = {
    ...apiHealedMs && {
      api: {
        healedMs: since(apiHealedMs),
        calls: cluster.region!.calls().map((one) => ({ ...one, atMs: since(one.atMs) })).filter(({ atMs }) =>
          atMs >= 0
        ),
      },
    },
    earlyPowerActions: power.actions.map(({ name }) => name),
    runs: (await watch.runs()).map((run) => ({ ...run, actsMs: run.actsMs.map(since) })),
    samples: watch.samples.map((one) => ({ ...one, atMs: since(one.atMs) })).filter(({ atMs }) => atMs >= 0),
    commands: steps.commands.map((one) => ({
      ...one,
      ...{ fromMs: since(one.fromMs), toMs: since(one.toMs) },
      isApplied: configuration.includes(editedText(plan.steps.indexOf(one.step))),
    })),
  };
  const takeovers = unhealthy === undefined && cluster.control !== SINGLE
    ? await takeOver(cluster, steps, settled)
    : [];
  const logs = [...Object.values(await logsOf(guests)), ...steps.commands.map(({ output }) => output)].join("\n");
  const powerActions = power.actions.map(({ name }) => name);
  return {
    ...{ plan, predictions, before, ...observed, powerActions, logs, healedMs: since(healedMs), leftovers, takeovers },
    zero: new Date(zeroMs).toISOString(),
    ...unhealthy !== undefined && { unhealthy },
  };
}

async function awaitStart({ watch, guests, groups }: Cluster): Promise<void> {
  const keepsRestarting = async (): Promise<boolean> => {
    const apps = (await watch.runs()).filter(({ role }) => role === "app");
    return groups.some(({ name, shape }) =>
      !shape.isPeriodic && apps.filter(({ group }) => group === name).length > MOST_STARTS
    );
  };
  await happensWithin(START_MS, async () => watch.unhealthy(0) === undefined || await keepsRestarting(), POLL_MS);
  if (watch.unhealthy(0) === undefined) return;
  const message = `the cluster did not start: ${watch.unhealthy(0)}`;
  const haveAnswered = guests.all.every(({ name }) => watch.samples.some(({ agents }) => name in agents));
  throw haveAnswered ? new NoStart(message) : new Error(message);
}

/** A slow boot can start a group on another server. The steps would then mean something else than in a control. */
async function placeGroups(cluster: Cluster): Promise<void> {
  const { watch, groups } = cluster;
  if (cluster.control === SINGLE) return;
  for (const { name: group, shape, servers: [server = ""] } of groups) {
    if (shape.failsOnce || watch.servedBy(group) === server) continue;
    await cluster.server(server).run(commandOf({ verb: "move", group, server, gapMs: 0 }), START_MS);
    // The processes that this move has ended must not count as harmed by a step.
    await sleep(GONE_MS);
    const movedMs = nowMs();
    if (!await happensWithin(START_MS, () => watch.unhealthy(movedMs) === undefined, POLL_MS)) {
      throw new Error(`${group} did not settle on ${server}: ${watch.unhealthy(movedMs)}`);
    }
  }
}

async function awaitFailovers({ watch, power }: Cluster, plan: Plan): Promise<void> {
  const due = () => failoversDue(plan, power.actions.map(({ name }) => name));
  if (due().length === 0) return;
  const stepsMs = nowMs();
  // A later step may still take the new server's service down for a while.
  const isDone = () =>
    nowMs() > stepsMs + OVERLAP_MS &&
    watch.samples.slice(watch.samples.findLastIndex(({ atMs }) => atMs < nowMs() - OVERLAP_MS))
      .every(({ served }) => due().every(({ group, from }) => (served[group] ?? from) !== from));
  await happensWithin(RECOVERY_MS, isDone, POLL_MS);
}

/**
 * Ends the API faults, and returns when it did. Before and after that, it waits for as long as clients are not served
 * although they could be, so that the next repair can't hide it.
 */
async function endApiFaults({ watch, guests }: Cluster, plan: Plan, steps: Steps, zeroMs: number): Promise<number> {
  const isSettled = (): boolean => {
    const sample = watch.samples.at(-1)!;
    return isServed(sample) ||
      guests.all.every(({ name }) => chancesOf(plan, { ...sample, atMs: sample.atMs - zeroMs }, name).length === 0);
  };
  await happensWithin(CHANCE_MS.reaches + OVERLAP_MS, isSettled, POLL_MS);
  await steps.healApi();
  const healedMs = nowMs();
  await sleep(aftermathMs(plan));
  await happensWithin(CHANCE_MS.reaches, () => isServed(watch.samples.at(-1)!), POLL_MS);
  return healedMs;
}

/** Waits until the cluster is healthy, while an operator cleans up. Returns why it did not get there in time. */
async function recover(cluster: Cluster, plan: Plan, steps: Steps): Promise<string | undefined> {
  const { watch, power } = cluster;
  const operator = new Operator(cluster, plan, steps);
  let sinceMs = nowMs();
  const isHealthy = async (): Promise<boolean> => {
    power.restore();
    if (await operator.cleanUp()) sinceMs = nowMs();
    return !operator.awaitsStatus && watch.unhealthy(sinceMs) === undefined;
  };
  if (await happensWithin(RECOVERY_MS, isHealthy, POLL_MS)) return undefined;
  // A service that hangs before its first check has passed looks like a slow start. On Windows a hang has a limit of
  // its own, and the wait shows what the timeout of the stop leads to.
  const awaitsTimeout = plan.steps.some(({ verb, group }) =>
    verb === "hang" && (isWindows(plan) || watch.unhealthy(0)?.includes(`${group} is starting on`))
  );
  if (awaitsTimeout && await happensWithin(TIMEOUT_MS, isHealthy, POLL_MS)) return undefined;
  return watch.unhealthy(0) ?? "it needs an operator again";
}

/** Moves each group, but not its copies, to a standby that the status lists. */
async function takeOver(
  { watch, groups }: Cluster,
  steps: Steps,
  { agents }: Sample,
): Promise<EpisodeRecord["takeovers"]> {
  if (groups.some(({ shape }) => shape.failsOnce)) await steps.everywhere("rm -f /var/lib/shape/*.dies");
  const takeovers: EpisodeRecord["takeovers"] = [];
  for (const { name: group, readyStandbys: [server = ""] } of agents.n1!.groups) {
    if (groups.some(({ name, copyOf }) => name === group && copyOf)) continue;
    const step: Step = { verb: "move", group, server, on: server, gapMs: 0 };
    const { status, output } = await steps.type(server, commandOf(step));
    const isServed = status === 0 && await happensWithin(CLEANUP_MS, () => watch.servedBy(group) === server);
    takeovers.push({ group, server, ...!isServed && { failure: status === 0 ? "it does not serve" : output } });
  }
  return takeovers;
}
