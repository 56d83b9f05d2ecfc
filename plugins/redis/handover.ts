/**
 * Delivers a primary's last writes to its replicas in a graceful stop. The group's address is gone by then, and their
 * links with it, so they replicate from this server's own address for a moment.
 *
 * @module
 */
import { delay, remainingMs, withDeadline } from "../../core/base/deadline.ts";
import type { PluginContext } from "../../core/plugin/contract.ts";
import { asFault, clientOf, REQUEST_TIMEOUT_MS } from "./client.ts";
import type { RedisOptions } from "./options.ts";
import { type Info, readInfo, readState } from "./state.ts";
import { tenureOf } from "./tenure.ts";

type Context = PluginContext<RedisOptions>;

/** Clients wait at most this long for the replicas, before the demotion and again after it. */
const CATCH_UP_TIMEOUT_MS = 3_000;
/** The share of the stop's remaining time that each step may take. A slow replica must not make the stop fail. */
const STEP_SHARE = 0.25;
const POLL_INTERVAL_MS = 10;

/** Runs `demote` while the replicas are attached. Only a failure of `demote` is an error. */
export async function withHandover(context: Context, demote: () => Promise<void>): Promise<void> {
  const cluster = context.cluster?.();
  const own = cluster && await attempt(context, REQUEST_TIMEOUT_MS, stampPrimary);
  if (!cluster || !own) return await demote();
  const attached: string[] = [], linked: string[] = [];
  await Promise.all(cluster.peers.map(({ host }) =>
    attempt(context, CATCH_UP_TIMEOUT_MS, async (step) => {
      const { isPrimary, isSyncing, history } = await clientOf(step, host).use(step.signal, readInfo);
      // Any other Redis would need a full copy, for which there is no time.
      if (isPrimary || isSyncing || ![own.history, own.formerHistory].includes(history)) return;
      attached.push(host);
      await replicateFrom(step, host, cluster.host);
      // A demoted primary keeps its replicas, but accepts no new ones.
      await reaches(step, host, own);
      linked.push(host);
    })
  ));
  await demote();
  await Promise.all(linked.map((host) =>
    attempt(context, CATCH_UP_TIMEOUT_MS, async (step) => {
      await reaches(step, host, await clientOf(step).use(step.signal, readInfo));
    })
  ));
  const { replicaOf } = context.options;
  await Promise.all(
    attached.map((host) => attempt(context, REQUEST_TIMEOUT_MS, (step) => replicateFrom(step, host, replicaOf))),
  );
}

/** Makes the Redis on `host` a replica of `source`. */
export async function replicateFrom(context: Context, host: string, source: string): Promise<void> {
  await clientOf(context, host).use(context.signal, (send) => send("REPLICAOF", source, String(context.options.port)));
}

/** Waits until the replica on `host` has all the data of `goal`. The context's signal limits the wait. */
export async function reaches(context: Context, host: string, goal: Info): Promise<void> {
  for (;; await delay(POLL_INTERVAL_MS, context.signal)) {
    const { isLinked, history, offset } = await clientOf(context, host).use(context.signal, readInfo);
    if (isLinked && history === goal.history && offset >= goal.offset) return;
  }
}

/** Returns undefined unless the local Redis is the primary that Baton has promoted. No other may be copied. */
async function stampPrimary(context: Context): Promise<Info | undefined> {
  const tenure = tenureOf(context);
  if (tenure.runId === undefined) return undefined;
  return await clientOf(context).use(context.signal, async (send) => {
    const state = await readState(send);
    if (!state.isPrimary || state.runId !== tenure.runId) return undefined;
    await tenure.stamp(send, state).catch(asFault);
    return await readInfo(send);
  });
}

async function attempt<Result>(
  context: Context,
  timeoutMs: number,
  work: (step: Context) => Promise<Result>,
): Promise<Result | undefined> {
  const limitMs = Math.min(timeoutMs, STEP_SHARE * (remainingMs(context.signal) ?? Infinity));
  try {
    return await withDeadline(context.signal, limitMs, (signal) => work({ ...context, signal }));
  } catch (error) {
    context.signal.throwIfAborted();
    context.log.info(`a replica may lack the last writes: ${(error as Error).message}`);
    return undefined;
  }
}
