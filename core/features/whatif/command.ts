/**
 * `baton simulate`: shows what would happen to the cluster of a file.
 *
 * @module
 */
import { defined } from "../../base/defined.ts";
import { basename } from "node:path";
import type { ClusterConfig } from "../../config/config.ts";
import { describeRelease } from "../../config/group_times.ts";
import { toSpec } from "../../config/spec.ts";
import { zonesOf } from "../../config/servers.ts";
import { type Present, presentOf } from "./model/present.ts";
import type { Question } from "./model/question.ts";
import { type Report, report } from "./model/report.ts";
import { askedServers, MAX_ASKED, standardFaults } from "./model/standard.ts";
import { presentOptions, previewQuestion } from "../../compat/commands.ts";
import { AgentClient } from "../../cli/agent_client.ts";
import { type Command, print, printMessage, UsageError } from "../../cli/command.ts";
import { openConfig } from "../../cli/config_file.ts";
import { CONFIG_HELP, type Options, readOptions } from "../../cli/options.ts";
import { FAULT_FLAGS, FAULT_OPTIONS, optionalDuration, readFaults, readTimes } from "./options.ts";
import { renderList, renderReport, reportData, type SimulatedFile } from "./text.ts";
import { folded, type Style, styleFor } from "../../base/style.ts";
import { Waiting } from "../../cli/waiting.ts";

/** Options with times that have no meaning without a fault. */
const WITHOUT_FAULTS = ["at", "after", "heal", "for"] as const;

/** `baton simulate`. */
export const simulate: Command = {
  help: `baton simulate [-c FILE] [--running] [FAULT ...] [--heal TIME]
               [--for TIME] [--json] [--trace]

Runs the engine of the agents on your cluster.yaml in a simulated world. It
shows which server carries which group and when, how long a group is down,
whether two servers could carry it, and which line of the file to change. It
contacts no other server. Without a fault it tries the usual ones, one after the
other.

  --running          begin with the present state, as the agent on this server
                     sees it: "what if server1 dies now?"
  --url URL          the status endpoint of that agent, if not that of the file

Faults of a server:
  --crash SERVER             it loses power
  --servers A,B              several servers lose power
  --az ZONE                  all servers of this zone lose power; the aws-az
                             monitors say which ones these are
  --kill SERVER              its agent is killed (kill -9)
  --hang SERVER=TIME         its agent hangs (kill -STOP); its services run on
  --pause SERVER=TIME        the whole machine stands still
  --suspend SERVER=TIME      the same, and its clock stands still too
Faults of the network:
  --cut A,B                  the link is cut both ways
  --cut 'A>B'                what A sends to B is lost
  --isolate SERVER           the server is cut off from everything
  --third-vote SERVER|all    the server, or all, can't reach the tie-breaker or
                             the witness
Other faults, and what operators do:
  --witness-outage           the witness is down
  --fence-fails              the fence does not work
  --monitor NAME@SERVER=error  a monitor reports this at each of its checks
  --move GROUP=SERVER, --stop GROUP, --leave SERVER

Times:
  --at TIME                  start time of the faults after it; default: at once
  --after TIME               the same, counted from the fault before
  --heal TIME                when everything is repaired, and all servers are up
  --for TIME                 how long to simulate; default: until it has settled
  --activation TIME          time to activate a resource; default: almost none
  --deactivation TIME        time to stop a resource; default: almost none
  --fence-time TIME          time until the fence has stopped a server;
                             default 30s

  --seed N                   other delays, another moment between heartbeats;
                             default 1
  --json                     print the result as JSON
  --trace                    print everything that the engines say
${CONFIG_HELP}

Exit status: 0 never two carriers, and every group is up at the end; 1 not so;
2 the file or the question is wrong.`,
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
  const argv = presentOptions("simulate", written);
  const config = await openConfig(options.string("config"));
  const present = options.boolean("running")
    ? presentOf((await (await AgentClient.find(options)).status()).view)
    : undefined;
  const questions = ask(argv, options, config, present);
  const file: SimulatedFile = {
    label: options.string("config") ?? basename(config.path),
    text: await Deno.readTextFile(config.path),
  };
  // With many servers each answer takes time, so each piece of advice is tested only with the first question that it
  // helps with.
  const made = config.servers.length > MAX_ASKED ? new Set<string>() : undefined;
  const reports = await new Waiting(options.boolean("json")).for("the simulation", () => reportsOf(questions, made));
  const status = reports.some(({ failed }) => failed) ? 1 : 0;
  const trace = options.boolean("trace");
  if (options.boolean("json")) {
    const old = argv.some((arg, index) => arg !== written[index]);
    const told = reports.map((each) => previewQuestion(reportData(each, file, trace), old));
    return { text: JSON.stringify({ file: file.label, seed: questions[0]?.seed, questions: told }, null, 2), status };
  }
  const releases = releaseLines(config, questions).map((line) => `\n${folded(line)}`).join("");
  if (asksFaults(argv)) {
    return { text: reports.map((each) => renderReport(each, file, style, trace)).join("\n\n") + releases, status };
  }
  const count = config.servers.length;
  const asked = askedServers(toSpec(config)).length;
  const note = `Only ${asked} of ${count} servers were simulated; name others with --crash and similar options.`;
  return { text: renderList(reports, file, style) + releases, ...(asked < count ? { note } : {}), status };
}

/** Says which wait follows the death of an agent. The simulation can't know what a start leaves, and takes the longer. */
function releaseLines(config: ClusterConfig, questions: readonly Question[]): string[] {
  if (!questions.some(({ faults }) => faults.some(({ fault }) => fault.kind === "kill"))) return [];
  const lines = config.groups.flatMap((group) => describeRelease(config, group) ?? []);
  return lines.length === 0 ? [] : ["", "For a killed agent the simulation always takes the longer wait.", ...lines];
}

async function reportsOf(questions: readonly Question[], made: Set<string> | undefined): Promise<Report[]> {
  const reports: Report[] = [];
  for (const question of questions) {
    reports.push(report(question, made));
    // Timers have a turn between two simulations.
    await new Promise((resolve) => setTimeout(resolve));
  }
  return reports;
}

/** Parses the options of the command. */
export function simulateOptions(argv: readonly string[]): Options {
  return readOptions("simulate", presentOptions("simulate", argv), simulate.options);
}

function ask(argv: readonly string[], options: Options, config: ClusterConfig, present?: Present): Question[] {
  const spec = toSpec(config);
  const seed = Number(options.string("seed") ?? 1);
  if (!Number.isSafeInteger(seed) || seed < 0) {
    throw new UsageError(`--seed ${options.string("seed")}: give a whole number of 0 or more`);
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
    if (idle !== undefined) throw new UsageError(`--${idle} needs a fault that it applies to`);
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
      `--for ${options.string("for")}: it ends before the last thing has happened; more than ${
        Math.max(last, healMs ?? 0) / 1_000
      }s is needed`,
    );
  }
  return [{
    ...base,
    faults,
    ...defined({ healMs, runMs }),
  }];
}

function asksFaults(argv: readonly string[]): boolean {
  const names: readonly string[] = [...FAULT_OPTIONS, ...FAULT_FLAGS];
  return argv.some((arg) => arg.startsWith("--") && names.includes(arg.slice(2).split("=")[0] ?? ""));
}
