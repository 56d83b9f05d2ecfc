/**
 * `baton drill`: rehearses a failover, and compares the outage with the worst case that `baton check` calculates.
 *
 * @module
 */
import type { Took } from "../../agent/operations.ts";
import type { DrillMethod } from "../../cluster/reasons/drill.ts";
import { duration, formatMinimum } from "../../base/durations.ts";
import { longestOutage } from "../../config/longest_outage.ts";
import { AgentClient } from "../../cli/agent_client.ts";
import { type Command, printMessage, UsageError, WorkError } from "../../cli/command.ts";
import { openConfig } from "../../cli/config_file.ts";
import { drillClient, type DrillParams, type DrillRun, runDrill } from "./run_drill.ts";
import { drillText, type DrillVerdict, expectedOutageMs, isProbed, limitOf, verdictOf } from "./text.ts";
import { Probe } from "./probe.ts";
import { CONFIG_HELP, durationOf, JSON_HELP, type Options, readOptions, URL_HELP } from "../../cli/options.ts";
import { printResult } from "../../cli/result.ts";
import { onSignals } from "../../cli/signals.ts";
import { folded, styleFor } from "../../base/style.ts";

/** The effect of each kind of drill, for the dry run. */
const EFFECT_TEXT: Readonly<Record<DrillMethod, (activeServer: string) => string>> = {
  move: (activeServer) => `stop gracefully on ${activeServer}`,
  agent: (activeServer) => `lose its active server ${activeServer}, whose agent would be killed`,
  isolation: (activeServer) => `lose its active server ${activeServer}, whose cluster traffic would be blocked`,
  power: (activeServer) => `lose its active server ${activeServer}, which would be powered off by fencing`,
};

/** The shortest `--max-outage`, in milliseconds. */
const MIN_OUTAGE_MS = 1_000;

/** `baton drill`. */
export const drill: Command = {
  help: `baton drill GROUP --yes [--how move|agent|isolation|power] [--probe PROBE]
            [--max-outage TIME] [--consent-power] [--verbose]
            [-c FILE [--url URL]] [--json]

Rehearses a failover, which causes real downtime. The drill measures the outage,
shows how long each phase took, and compares the result with a limit: Baton's
own times, twice the group's latest stop and start, and 10 s. Without --yes, the
command only describes what would happen.

  --how move         switch the group over to the next standby; the default
  --how agent        kill the active server's agent, as with kill -9
  --how isolation    block that agent's cluster traffic for long enough that a
                     standby takes over
  --how power        power the active server off by fencing; you must start it
                     again yourself
  --probe PROBE      test the service from this machine every 100 ms:
                     tcp:HOST:PORT, http://HOST/PATH, or a program that exits
                     with status 0. Default: take the outage from the history
  --max-outage TIME  fail the drill if the outage exceeds TIME, such as 30s. At
                     that point a move is reversed and an isolation is lifted;
                     agent and power drills can't be cut short
  --consent-power    allow the active server to be powered off or reset.
                     Required for power drills, for agent and isolation drills
                     with fencing, and for agent drills with a watchdog
  --yes              start the drill
  --verbose          show the timeline in full, as baton why --verbose does
${CONFIG_HELP}
${URL_HELP}
${JSON_HELP}

Every drill is refused if:
- the cluster has a critical problem, or another drill is in progress;
- the group is not online, is frozen, or has no eligible standby;
- any server is drained, or the agent that you ask is shutting down;
- the probe already fails before the drill starts.

The agent, isolation and power drills fail over every group on the active
server, so they are also refused if:
- any of these groups is frozen, has no eligible standby, or has
  failover: manual;
- a server is unreachable or has left, or a server or its disk is slow;
- the witness, the tie-breaker or fencing is not working;
- the remaining servers would have no quorum, and the cluster has no fencing.

A power drill also requires fencing, and is refused if the agent that you ask,
or the standby that would do the fencing, runs with --no-power.

Exit status: 0 the outage was within the limit; 1 it was not, or the drill was
refused; 2 usage error.`,
  options: {
    string: ["config", "url", "how", "probe", "max-outage"],
    boolean: ["yes", "consent-power", "verbose"],
    args: ["GROUP"],
  },

  async run(argv) {
    const options = readOptions("drill", argv, drill.options);
    const [group = ""] = options.args;
    const how = howOf(options);
    const maxOutageMs = maxOutageOf(options);
    const text = options.string("probe");
    const probe = text === undefined ? undefined : new Probe(text);
    const client = await AgentClient.find(options);
    const config = await openConfig(options.string("config"));
    const configured = config.groups.find(({ name }) => name === group);
    if (configured === undefined) throw new WorkError(`${config.path} has no group ${group}`);
    const longest = longestOutage(config, configured);
    const promisedMs = how === "move" ? longest.moveMs : longest.lossMs;
    const expectedMs = Math.min(promisedMs, expectedOutageMs(longest, how, await latestDurations(client, group)));
    const consentPower = options.boolean("consent-power");
    const params: DrillParams = { group, how, maxOutageMs, promisedMs, expectedMs, consentPower };
    if (!options.boolean("yes")) return await dryDrill(client, params, options);
    const stop = new AbortController();
    const removeSignalHandlers = onSignals(() => stop.abort());
    const run = await runDrill(drillClient(client), params, probe, stop.signal).finally(removeSignalHandlers);
    const verdict = verdictOf(params, run);
    await recordResult(client, params, run, verdict);
    const { whyReport, ...rest } = run;
    const data = { group, how, promisedMs, ...verdict, ...rest, story: whyReport?.story ?? null };
    printResult(
      options,
      data,
      () => drillText(params, run, styleFor(Deno.stdout.isTerminal()), options.boolean("verbose")),
    );
    return verdict.passed ? 0 : 1;
  },
};

/** Returns how long the latest start and stop of a group took on its active server. */
async function latestDurations(client: AgentClient, group: string): Promise<Took | undefined> {
  return await client.operate("start", { group, dryRun: true }).then(({ took }) => took, () => undefined);
}

/** Records the result in the history, for `baton why`. A failure to record it does not fail the drill. */
async function recordResult(
  client: AgentClient,
  { group, how, promisedMs }: DrillParams,
  run: DrillRun,
  { outageMs, limitMs }: DrillVerdict,
): Promise<void> {
  const result = { group, how, carrier: run.carrier, probed: isProbed(run), outageMs, promisedMs, limitMs };
  await client.post("drill-ended", result).catch((thrown: Error) =>
    printMessage(`warning: the drill's result could not be recorded in the history: ${thrown.message}`)
  );
}

function howOf(options: Options): DrillMethod {
  const how = options.string("how") ?? "move";
  if (!Object.hasOwn(EFFECT_TEXT, how)) {
    throw new UsageError(`--how ${how}: specify one of ${Object.keys(EFFECT_TEXT).join(", ")}`);
  }
  if (how === "power" && !options.boolean("consent-power")) {
    throw new UsageError(
      "--how power powers off a server, which you must then start again; add --consent-power to confirm",
    );
  }
  return how as DrillMethod;
}

function maxOutageOf(options: Options): number | null {
  const text = options.string("max-outage");
  if (text === undefined) return null;
  const maxMs = durationOf("max-outage", text, 3_600_000);
  if (maxMs < MIN_OUTAGE_MS) throw new UsageError(`--max-outage ${text}: specify at least ${duration(MIN_OUTAGE_MS)}`);
  return maxMs;
}

async function dryDrill(client: AgentClient, params: DrillParams, options: Options): Promise<number> {
  const { group, how, consentPower, promisedMs } = params;
  const limitMs = limitOf(params);
  const { carrier: activeServer, to } = await drillClient(client).drill({ group, how, consentPower, dryRun: true });
  const text =
    `${group} would ${EFFECT_TEXT[how](activeServer)}, and ${to} would take over. The outage would last at most ` +
    `${formatMinimum(promisedMs)} (from baton check --verbose), and the drill passes within ${
      formatMinimum(limitMs)
    }. Nothing was done; add --yes to start the drill.`;
  printResult(
    options,
    { group, how, promisedMs, limitMs, carrier: activeServer, to, begun: false, text },
    () => folded(text),
  );
  return 0;
}
