import { duration } from "../../core/base/durations.ts";
import type { PluginContext } from "../../core/plugin/contract.ts";
import { FAULT_CODES } from "../../core/base/fault.ts";
import { normal, unknownVerdict, type Verdict } from "../../core/plugin/verdict.ts";

/** How many of the addresses have to reply. */
export type PingNeed = "any" | "all";

/**
 * Pings all addresses in parallel, each for at most `timeoutMs`. Used by the `ip` monitor and the `ping` tie-breaker.
 *
 * - `any`: normal if one replies; an error only if all pings could be sent and none got a reply.
 * - `all`: an error if any ping that could be sent got no reply.
 *
 * The verdict is unknown if it depends on pings that could not be sent.
 */
export async function pingAny(
  context: PluginContext,
  addresses: readonly string[],
  timeoutMs: number,
  need: PingNeed = "any",
): Promise<Verdict> {
  const { os, signal } = context;
  const silent: string[] = [];
  const answers = new Map<string, number>();
  let failure: unknown;
  await Promise.all(addresses.map(async (ip) => {
    try {
      const roundTripMs = await os.ping(ip, timeoutMs, signal);
      if (roundTripMs === null) silent.push(ip);
      else answers.set(ip, roundTripMs);
    } catch (error) {
      failure = error;
    }
  }));
  signal.throwIfAborted();
  const quiet = silent.length === 0 ? "" : `; no reply from ${silent.join(", ")}`;
  const enough = need === "any" ? answers.size > 0 : answers.size === addresses.length;
  if (enough) {
    return normal(`${[...answers.keys()].join(", ")} replied to a ping${quiet}`, {
      roundTripMs: Math.min(...answers.values()),
    });
  }
  if (failure !== undefined && (need === "any" || silent.length === 0)) return unknownVerdict(failure);
  return {
    status: "error",
    code: FAULT_CODES.timeout,
    symptom: "ping-silent",
    message: `no ping reply within ${duration(timeoutMs)} from ${silent.join(", ")}`,
  };
}

/** The options of `pingAny`. */
export interface PingOptions {
  addresses: string[];
  pingTimeout: number;
  need?: PingNeed;
}
