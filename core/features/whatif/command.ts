/**
 * `baton simulate`: simulates faults against a `cluster.yaml`, and shows what would happen to the cluster.
 *
 * @module
 */
import { defined } from "../../base/defined.ts";
import { basename } from "node:path";
import type { ClusterConfig } from "../../config/config.ts";
import { describeAgentDeath } from "../../config/group_times.ts";
import { toSpec } from "../../config/spec.ts";
import { zonesOf } from "../../config/servers.ts";
import { type StartingState, startingStateOf } from "./model/starting_state.ts";
import type { Scenario } from "./model/scenario.ts";
import { type Report, report } from "./model/report.ts";
import { MAX_FULLY_SIMULATED, simulatedServers, standardFaults } from "./model/standard.ts";
import { previewScenario, withCurrentOptions } from "../../compat/commands.ts";
import { AgentClient } from "../../cli/agent_client.ts";
import { type Command, print, printMessage, UsageError } from "../../cli/command.ts";
import { openConfig } from "../../cli/config_file.ts";
import { CONFIG_HELP, type Options, readOptions } from "../../cli/options.ts";
import { FAULT_FLAGS, FAULT_OPTIONS, optionalDuration, readFaults, readTimes } from "./options.ts";
import { renderList, renderReport, reportData, type SimulatedFile } from "./text.ts";
import { folded, type Style, styleFor } from "../../base/style.ts";
import { WaitReporter } from "../../cli/waiting.ts";

/** Options with times that have no meaning without a fault. */
const WITHOUT_FAULTS = ["at", "after", "heal", "for"] as const;

/** `baton simulate`. */
export const simulate: Command = {
  help: `baton simulate [-c FILE] [--running] [FAULT ...] [--heal TIME]
               [--for TIME] [--json] [--trace]

Simulates faults against your cluster.yaml, using the agents' real decision
logic. Shows which server runs each group and when, how long each outage lasts,
whether a split brain is possible, and which setting to change. No other server
is contacted. If you specify no fault, the standard faults are tried one by one.

  --running          start from the cluster's current state, as the local agent
                     sees it: "what if server1 dies now?"
  --url URL          the local agent's status endpoint, if it differs from the
                     one in cluster.yaml

Server faults:
  --crash SERVER             the server loses power
  --servers A,B              several servers lose power
  --az ZONE                  all servers in this zone lose power; the aws-az
                             monitors define the zones
  --kill SERVER              the server's agent is killed (kill -9)
  --hang SERVER=TIME         the agent hangs (kill -STOP); services keep running
  --pause SERVER=TIME        the whole machine stalls
  --suspend SERVER=TIME      the whole machine stalls, and its clock stops too
Network faults:
  --cut A,B                  the link between A and B fails in both directions
  --cut 'A>B'                packets from A to B are lost
  --isolate SERVER           the server loses all network connectivity
  --third-vote SERVER|all    one server or all servers can't reach the
                             external quorum vote (a witness or a tie-breaker)
Other faults and operator actions:
  --witness-outage           the witness is down
  --fence-fails              fencing fails
  --monitor NAME@SERVER=error  the monitor reports this status at every check
  --move GROUP=SERVER        an operator moves the group
  --stop GROUP               an operator stops the group
  --leave SERVER             the server's agent shuts down gracefully
Timing:
  --at TIME                  when the following faults occur; default: at once
  --after TIME               like --at, but relative to the previous fault
  --heal TIME                when all faults are repaired and all servers start
  --for TIME                 how long to simulate; default: until the cluster
                             is stable
  --activation TIME          time to start a resource; default: almost zero
  --deactivation TIME        time to stop a resource; default: almost zero
  --fence-time TIME          time to fence a server; default 30s
  --seed N                   random seed for delays and for the fault's timing
                             between heartbeats; default 1

  --json                     print the result as JSON
  --trace                    print every event that the simulated agents log
${CONFIG_HELP}

Exit status: 0 no split brain, and every group is up at the end; 1 otherwise;
2 invalid configuration or usage error.`,
  options: {
    string: ["config", "url", ...FAULT_OPTIONS, ...WITHOUT_FAULTS, "seed", "activation", "deactivation", "fence-time"],
    boolean: [...FAULT_FLAGS, "running", "trace"],
  },

  async run(argv) {
    const options = simulateOptions(argv);
    const { text, note, status } = await simulated(argv, options, styleFor(Deno.stdout.isTerminal()));
    print(text);
    if (note !== undefined) printMessage(note);
    return status;
  },
};

/** Returns the output of the command, its remarks, and its exit status. */
export async function simulated(
  written: readonly string[],
  options: Options,
  style: Style,
): Promise<{ text: string; note?: string; status: number }> {
  const argv = withCurrentOptions("simulate", written);
  const config = await openConfig(options.string("config"));
  const present = options.boolean("running")
    ? startingStateOf((await (await AgentClient.find(options)).status()).view)
    : undefined;
  const scenarios = scenariosOf(argv, options, config, present);
  const file: SimulatedFile = {
    label: options.string("config") ?? basename(config.path),
    text: await Deno.readTextFile(config.path),
  };
  // With many servers each simulation is slow, so each piece of advice is tested only with the first scenario in which
  // it helps.
  const givenAdvice = config.servers.length > MAX_FULLY_SIMULATED ? new Set<string>() : undefined;
  const reports = await new WaitReporter(options.boolean("json")).for(
    "the simulation",
    () => reportsOf(scenarios, givenAdvice),
  );
  const status = reports.some(({ failed }) => failed) ? 1 : 0;
  const trace = options.boolean("trace");
  if (options.boolean("json")) {
    const old = argv.some((arg, index) => arg !== written[index]);
    const data = reports.map((each) => previewScenario(reportData(each, file, trace), old));
    return { text: JSON.stringify({ file: file.label, seed: scenarios[0]?.seed, questions: data }, null, 2), status };
  }
  const releases = releaseLines(config, scenarios).map((line) => `\n${folded(line)}`).join("");
  if (hasFaultOptions(argv)) {
    return { text: reports.map((each) => renderReport(each, file, style, trace)).join("\n\n") + releases, status };
  }
  const count = config.servers.length;
  const simulatedCount = simulatedServers(toSpec(config)).length;
  const note = `Faults were simulated on only ${simulatedCount} of ${count} servers; ` +
    "select others with --crash and similar options.";
  return { text: renderList(reports, file, style) + releases, ...(simulatedCount < count ? { note } : {}), status };
}

/**
 * Lists the real takeover delays after the death of an agent. They depend on what a start leaves behind, which the
 * simulation can't know, so it assumes the longer one.
 */
function releaseLines(config: ClusterConfig, scenarios: readonly Scenario[]): string[] {
  if (!scenarios.some(({ faults }) => faults.some(({ fault }) => fault.kind === "kill"))) return [];
  const lines = config.groups.flatMap((group) => describeAgentDeath(config, group) ?? []);
  return lines.length === 0 ? [] : [
    "",
    "For a killed agent, the simulation assumes the worst-case takeover delay. The real delays are:",
    ...lines,
  ];
}

async function reportsOf(scenarios: readonly Scenario[], givenAdvice: Set<string> | undefined): Promise<Report[]> {
  const reports: Report[] = [];
  for (const scenario of scenarios) {
    reports.push(report(scenario, givenAdvice));
    // Yield between two simulations, so that timers can fire.
    await new Promise((resolve) => setTimeout(resolve));
  }
  return reports;
}

/** Parses the options of the command. */
export function simulateOptions(argv: readonly string[]): Options {
  return readOptions("simulate", withCurrentOptions("simulate", argv), simulate.options);
}

function scenariosOf(
  argv: readonly string[],
  options: Options,
  config: ClusterConfig,
  present?: StartingState,
): Scenario[] {
  const spec = toSpec(config);
  const seed = Number(options.string("seed") ?? 1);
  if (!Number.isSafeInteger(seed) || seed < 0) {
    throw new UsageError(`--seed ${options.string("seed")}: specify a whole number of 0 or more`);
  }
  const base = {
    spec,
    seed,
    times: readTimes(options, config),
    monitorIntervals: new Map(config.monitors.map(({ name, intervalMs }) => [name, intervalMs])),
    ...defined({ present }),
  };
  const faults = readFaults(argv, config);
  if (faults.length === 0) {
    const idle = WITHOUT_FAULTS.find((name) => options.string(name) !== undefined);
    if (idle !== undefined) throw new UsageError(`--${idle} requires a fault, such as --crash SERVER`);
    return standardFaults(spec, zonesOf(config)).map((each) => ({
      ...base,
      faults: each.map((fault) => ({ atMs: 0, fault })),
    }));
  }
  const healMs = optionalDuration(options, "heal");
  const runMs = optionalDuration(options, "for");
  const last = faults.at(-1)!.atMs;
  if (runMs !== undefined && runMs <= Math.max(last, healMs ?? 0)) {
    throw new UsageError(
      `--for ${options.string("for")}: the simulation would end before its last event; specify more than ${
        Math.max(last, healMs ?? 0) / 1_000
      }s`,
    );
  }
  return [{
    ...base,
    faults,
    ...defined({ healMs, runMs }),
  }];
}

function hasFaultOptions(argv: readonly string[]): boolean {
  const names: readonly string[] = [...FAULT_OPTIONS, ...FAULT_FLAGS];
  return argv.some((arg) => arg.startsWith("--") && names.includes(arg.slice(2).split("=")[0] ?? ""));
}
