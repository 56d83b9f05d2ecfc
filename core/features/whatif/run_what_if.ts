/**
 * The agent's side of the console's what-if simulation: it builds the scenario from the cluster's current state, and
 * runs `hidden_command.ts` on it in a child process.
 *
 * @module
 */
import { serialize } from "node:v8";
import { duration } from "../../base/durations.ts";
import { defined } from "../../base/defined.ts";
import { ownCommand, WHAT_IF_COMMAND } from "../../base/own_command.ts";
import type { View } from "../../cluster/view.ts";
import type { ClusterConfig } from "../../config/config.ts";
import { toSpec } from "../../config/spec.ts";
import { ownProgram } from "../../os/own_program.ts";
import { hasRight } from "../../http/access.ts";
import type { ConsoleQuery } from "../../http/feature.ts";
import { faultsIn, type WhatIf, type WhatIfResult } from "./request.ts";
import { Refused } from "../../http/refusal.ts";
import { exec } from "../../os/exec.ts";
import { startingStateOf } from "./model/starting_state.ts";
import { DEFAULT_TIMES, type Scenario } from "./model/scenario.ts";

declare module "../../agent/extension.ts" {
  interface AgentApi {
    /** Simulates faults in the cluster as it is now. */
    whatIf(request: WhatIf): Promise<WhatIfResult>;
  }
}

/** The agents that have a simulation in progress. */
const busy = new WeakSet<object>();

/** Handles the query of the console's what-if panel. */
export const whatIfQuery: ConsoleQuery = async ({ agent, caller, historyQueryLimit }, { faults: text = "", group }) => {
  const faults = faultsIn(text, agent.layout().servers.map(({ name }) => name));
  if (busy.has(agent) || (!hasRight(caller, "operate") && !historyQueryLimit.take(performance.now()))) {
    throw new Refused(429, "too many simulations at once; try again in 5 s", { headers: { "Retry-After": "5" } });
  }
  busy.add(agent);
  try {
    return await agent.whatIf({ faults, group });
  } finally {
    busy.delete(agent);
  }
};

/** The timeout of a simulation. The console waits for a minute. */
const SIMULATION_TIMEOUT_MS = 50_000;

/** Simulates the faults in the cluster of `view`. Throws a {@linkcode Refused} if the simulation fails. */
export async function runWhatIf(config: ClusterConfig, view: View, { faults, group }: WhatIf): Promise<WhatIfResult> {
  const question: Scenario = {
    spec: toSpec(config),
    present: startingStateOf(view),
    faults: faults.map((fault) => ({ atMs: 0, fault })),
    seed: 1,
    times: { ...DEFAULT_TIMES, fenceTimeoutMs: config.fence?.timeoutMs ?? DEFAULT_TIMES.fenceTimeoutMs },
    monitorIntervals: new Map(config.monitors.map(({ name, intervalMs }) => [name, intervalMs])),
  };
  const signal = AbortSignal.timeout(SIMULATION_TIMEOUT_MS);
  const failed = (why: string) => new Refused(500, `the simulation ${why}; run baton simulate --running instead`);
  const { status, stdout, stderr, truncated } = await exec(ownCommand([WHAT_IF_COMMAND], ownProgram()), {
    stdin: serialize({ question, group }).toString("base64"),
    env: defined({ DENO_DIR: Deno.env.get("DENO_DIR") }),
    signal,
    spared: true,
  }).catch((error: Error) => {
    throw failed(
      signal.aborted ? `took longer than ${duration(SIMULATION_TIMEOUT_MS)}` : `did not start: ${error.message}`,
    );
  });
  if (status !== 0) throw failed(`exited with status ${status}: ${stderr.trim().split("\n")[0]}`);
  if (truncated) throw failed("produced too much output");
  return JSON.parse(stdout);
}
