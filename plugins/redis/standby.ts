/** Finds out why a standby's Redis is not ready for a switchover. */
import { isTimeout, withDeadline } from "../../core/base/deadline.ts";
import { Fault } from "../../core/base/fault.ts";
import type { PluginContext } from "../../core/plugin/contract.ts";
import { asFault, clientOf } from "./client.ts";
import { reaches } from "./handover.ts";
import type { RedisOptions } from "./options.ts";
import { readInfo } from "./state.ts";

/** The limit for each of the three steps. The agent ignores a test that takes 3 s. */
const STEP_TIMEOUT_MS = 900;

/** `primaryHost` is undefined while no server runs the group. No replica has a link then. */
export async function standbyFault(
  context: PluginContext<RedisOptions>,
  primaryHost: string | undefined,
): Promise<string | undefined> {
  const { signal, options: { host, port, replicaOf } } = context;
  const read = (from: string) => clientOf(context, from).use(signal, readInfo, STEP_TIMEOUT_MS).catch(asFault);
  const own = await read(host);
  if (own instanceof Fault) return own.message;
  if (own.isLoading) return "Redis is loading its data";
  if (primaryHost === undefined) return undefined;
  if (own.source !== replicaOf) return `Redis is not a replica of ${replicaOf}; send it REPLICAOF ${replicaOf} ${port}`;
  if (own.isSyncing) return "Redis is synchronizing with the primary";
  if (!own.isLinked) return "Redis is not connected to the primary; its log says why";
  // Redis reports a silent link as up for a minute, so only progress proves that it works.
  const primary = await read(primaryHost);
  if (primary instanceof Fault) {
    return primary.symptom === "overloaded" ? undefined : `the primary can't be queried: ${primary.message}`;
  }
  try {
    await withDeadline(signal, STEP_TIMEOUT_MS, (within) => reaches({ ...context, signal: within }, host, primary));
    return undefined;
  } catch (error) {
    return isTimeout(error) ? "Redis lags behind the primary, or is cut off from it" : asFault(error).message;
  }
}
