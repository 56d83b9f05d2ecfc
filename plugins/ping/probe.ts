import { duration } from "../../core/base/durations.ts";
import type { PluginContext } from "../../core/plugin/contract.ts";
import { FAULT_CODES } from "../../core/base/fault.ts";
import { normal, unknownVerdict, type Verdict } from "../../core/plugin/verdict.ts";

/** The number of addresses that have to answer. */
export type PingNeed = "any" | "all";

/**
 * Pings all addresses at the same time, each for at most `timeoutMs`.
 *
 * - `any`: normal when one answers; an error only when all could be asked and none answered.
 * - `all`: an error as soon as one that could be asked does not answer.
 *
 * Unknown when the result depends on addresses that could not be asked.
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
