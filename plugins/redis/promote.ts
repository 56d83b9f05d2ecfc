/** Promotes the local Redis, once the data rules (`data_rules.ts`) allow it. */
import { join } from "node:path";
import { atMost, delay, until } from "../../core/base/deadline.ts";
import { Fault, FAULT_CODES } from "../../core/base/fault.ts";
import type { ActivateContext, GroupPeer } from "../../core/plugin/contract.ts";
import { asFault, clientOf, REQUEST_TIMEOUT_MS, type Send } from "./client.ts";
import { ErrorReply } from "./connection.ts";
import { decide, type Decision, formerCopyOf, isEmpty, type Reading, type Situation } from "./data_rules.ts";
import { replicateFrom } from "./handover.ts";
import type { RedisOptions } from "./options.ts";
import { readSetting, readState, type State } from "./state.ts";
import { tenureOf } from "./tenure.ts";

type Context = ActivateContext<RedisOptions>;

const POLL_INTERVAL_MS = 200;
/** A server that is out of the cluster is probably off, and every failover waits this long for its Redis. */
const LOST_PEER_TIMEOUT_MS = 500;
const DISK_TIMEOUT_MS = 1_000;
/** An order to force expires, so that a forgotten one can't erase data later. */
const FORCE_TTL_MS = 600_000;

export async function promote(context: Context): Promise<void> {
  const { signal, log } = context;
  const startedMs = performance.now();
  for (let logged = "";; await delay(POLL_INTERVAL_MS, signal)) {
    const situation = await survey(context, performance.now() - startedMs);
    const decision = decide(situation);
    if (decision.do !== "promote") tenureOf(context).former = formerCopyOf(situation);
    if (decision.do === "fail") throw decision.fault;
    if (decision.do === "refuse") throw refusal(context, decision, situation);
    if (decision.do === "wait") {
      const message = `waiting for Redis on ${decision.server ?? context.server} to start and load its data`;
      if (logged !== message) log.info(logged = message);
    } else if (await takeOver(context, decision.own, situation)) {
      if (decision.discards) log.warn(`any writes that only Redis on ${decision.discards} has are discarded`);
      return log.info(`Redis is the primary${situation.isForced ? ", as an operator has forced" : ""}`);
    }
  }
}

async function survey(context: Context, waitedMs: number): Promise<Situation> {
  const { signal, reason } = context;
  const read = (host?: string, timeoutMs?: number): Promise<Reading> =>
    clientOf(context, host).use(signal, readState, timeoutMs).catch(asFault);
  const peers = await Promise.all((context.cluster?.().peers ?? []).map(async (peer) => ({
    ...peer,
    reading: await read(peer.host, readTimeoutMs(peer)),
  })));
  // Last, because the local Redis may still be applying what it has received.
  const own = await read();
  const isVolatile = !(own instanceof Fault) && isEmpty(own) &&
    await clientOf(context).use(signal, persistsNothing).catch(asFault) === true;
  const { stampMs: writtenMs, former } = tenureOf(context), isForced = await hasForceOrder(context);
  return { reason, own, peers, writtenMs, former, isVolatile, isForced, nowMs: Date.now(), waitedMs };
}

/** A drained former primary may have the only copy of the latest writes, even if its agent is off. */
function readTimeoutMs({ isCandidate, isDrained, wasActive }: GroupPeer): number {
  return isCandidate || (isDrained && wasActive) ? REQUEST_TIMEOUT_MS : LOST_PEER_TIMEOUT_MS;
}

async function persistsNothing(send: Send): Promise<boolean> {
  return await readSetting(send, "appendonly") === "no" && await readSetting(send, "save") === "";
}

/** Returns false if the local Redis no longer holds the data that was judged. */
async function takeOver(context: Context, judged: State, { peers, isForced }: Situation): Promise<boolean> {
  const { signal, options, log } = context;
  const tenure = tenureOf(context);
  const others = peers.flatMap(({ host, reading }) => reading instanceof Fault ? [] : [{ host, ...reading }]);
  const isPromoted = await clientOf(context).use(signal, async (send) => {
    const state = await readState(send);
    if (state.runId !== judged.runId || state.isLoading || isEmpty(state) !== isEmpty(judged)) return false;
    // Recorded first, because a command that times out may still take effect.
    tenure.runId = state.runId;
    await send("REPLICAOF", "NO", "ONE").catch((error) => {
      if (error instanceof ErrorReply && !state.isPrimary) tenure.runId = undefined;
      throw error;
    });
    // A Redis that is out of memory refuses the stamp, but still serves.
    await tenure.stamp(send, state, Math.max(0, ...others.map(({ stampMs }) => stampMs)))
      .catch((error) => log.warn(asFault(error).message));
    return true;
  });
  if (!isPromoted) return false;
  tenure.former = undefined;
  if (isForced) await until(Deno.remove(forceFile(context)!), signal);
  // An interrupted handover leaves replicas attached to the former primary.
  const misdirected = others.filter(({ isPrimary, source }) => !isPrimary && source !== options.replicaOf);
  await Promise.all(misdirected.map(({ host }) => replicateFrom(context, host, options.replicaOf).catch(asFault)));
  return true;
}

function forceFile({ cluster, name }: Context): string | undefined {
  return cluster && join(cluster().stateDir, `${name}.force`);
}

async function hasForceOrder(context: Context): Promise<boolean> {
  const path = forceFile(context);
  if (path === undefined) return false;
  const facts = context.files.stat(path).catch(() => null);
  return await atMost(DISK_TIMEOUT_MS, facts) && Math.abs(Date.now() - ((await facts)?.modifiedMs ?? 0)) < FORCE_TTL_MS;
}

function refusal(context: Context, { why, server }: Decision & { do: "refuse" }, { own, peers }: Situation): Fault {
  const { reading, isDrained } = peers.find(({ name }) => name === server)!;
  const cause = (one: Reading): string => one instanceof Fault ? one.message : "it is loading its data";
  const fact = {
    unavailable: `is not ready (${cause(own)}), while the one on ${server} is`,
    // A restarted Redis has forgotten its offset.
    behind: `${!(own instanceof Fault) && own.offset === 0 ? "may have" : "has"} older data than the one on ${server}`,
    empty: `is empty, and the one on ${server} ` +
      (reading instanceof Fault ? `may have data (${cause(reading)})` : "has data"),
    unverified: `can't be compared with the one on ${server} (${cause(reading)})`,
  }[why];
  const keep = isDrained
    ? `run \`baton undrain ${server}\` once Redis and Baton both run there`
    : `let ${server} run the group`;
  const remedy = why === "unavailable" ? "" : `${keep}, or discard its data: on ${context.server}, ` +
    `run \`touch ${forceFile(context)}\` and start the group there`;
  return new Fault(FAULT_CODES.requestFailed, `Redis on ${context.server} ${fact}`, {
    symptom: "replica-behind",
    remedy,
  });
}
