/**
 * Ensures that the local Redis is not a primary. If a primary can't be told so, its process is ended, because Redis
 * always starts as a replica.
 *
 * @module
 */
import { delay, remainingMs } from "../../core/base/deadline.ts";
import type { Fault } from "../../core/base/fault.ts";
import type { DeactivateContext } from "../../core/plugin/contract.ts";
import { asFault, clientOf, type Send } from "./client.ts";
import type { RedisOptions } from "./options.ts";
import { readInfo } from "./state.ts";
import { tenureOf } from "./tenure.ts";
import { endProcess, showUnit } from "./unit.ts";

type Context = DeactivateContext<RedisOptions>;

/** The time that Redis gets to accept the demotion after a failure, and in a planned stop. */
export const URGENT_TIMEOUT_MS = 2_000;
const PLANNED_TIMEOUT_MS = 20_000;
const RETRY_DELAY_MS = 100;

export async function demote(context: Context): Promise<void> {
  const { reason } = context;
  const tenure = tenureOf(context);
  // The dead man's switch has no record of the promotion.
  const mayBePrimary = tenure.runId !== undefined || reason === "emergency-stop";
  const isPlanned = mayBePrimary && (reason === "move" || reason === "stop" || reason === "sweep");
  const timeoutMs = context.killAfterMs ?? (isPlanned ? PLANNED_TIMEOUT_MS : URGENT_TIMEOUT_MS);
  const fault = await ask(context, Math.min(timeoutMs, halfLeftMs(context)));
  if (fault && mayBePrimary) await restart(context, fault, isPlanned);
  tenure.runId = undefined;
}

async function restart(context: Context, fault: Fault, isPlanned: boolean): Promise<void> {
  const unit = await showUnit(context);
  const hasProcess = unit.pid !== undefined && unit.pid !== "0";
  if (hasProcess) {
    // A Redis that is saving its data on the way down is silent too.
    const maySave = context.reason !== "emergency-stop" && (isPlanned || fault.symptom !== "silent" || unit.isStopping);
    context.log.warn(`restarting ${context.options.service}, because Redis can't be demoted: ${fault.message}`);
    await endProcess(context, unit, maySave ? halfLeftMs(context) : 0);
    if (fault.symptom !== "silent") return;
  }
  // If `service` names the wrong unit, the primary is still there.
  const lasting = await ask(context, halfLeftMs(context));
  if (lasting && (!hasProcess || lasting.symptom === "silent")) throw lasting;
}

function halfLeftMs({ signal }: Context): number {
  return (remainingMs(signal) ?? 2 * PLANNED_TIMEOUT_MS) / 2;
}

/** Returns why Redis may still be a primary after `timeoutMs`. */
async function ask(context: Context, timeoutMs: number): Promise<Fault | undefined> {
  const { signal, options: { replicaOf, port } } = context;
  const work = async (send: Send): Promise<undefined> => {
    if ((await readInfo(send)).isPrimary) await send("REPLICAOF", replicaOf, String(port));
  };
  const untilMs = performance.now() + timeoutMs;
  for (let leftMs = timeoutMs;; await delay(RETRY_DELAY_MS, signal)) {
    const fault = await clientOf(context).use(signal, work, Math.ceil(leftMs)).catch(asFault);
    // A process that is loading has just started, so it is not the one that was promoted.
    if (fault === undefined || isNotListening(fault) || fault.symptom === "starting") return undefined;
    leftMs = untilMs - performance.now() - RETRY_DELAY_MS;
    if (leftMs < RETRY_DELAY_MS) return fault;
  }
}

/** A reset connection is no such evidence: a Redis at `maxclients` may cause one. */
function isNotListening({ cause }: Fault): boolean {
  return (cause as { code?: string } | undefined)?.code === "ECONNREFUSED";
}
