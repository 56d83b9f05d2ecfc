/**
 * `baton drill`: rehearses a failover, and compares the outage with what `baton check` promises.
 *
 * @module
 */
import type { DrillHow } from "../../cluster/reasons/drill.ts";
import { duration, noLess } from "../../base/durations.ts";
import { longestOutage } from "../../config/longest_outage.ts";
import { AgentClient } from "../../cli/agent_client.ts";
import { type Command, printMessage, UsageError, WorkError } from "../../cli/command.ts";
import { openConfig } from "../../cli/config_file.ts";
import { drillClient, type DrillWish, rehearse, type Rehearsed } from "./rehearsal.ts";
import { drillText, type DrillVerdict, verdictOf } from "./text.ts";
import { Probe } from "./probe.ts";
import { CONFIG_HELP, durationOf, JSON_HELP, type Options, readOptions, URL_HELP } from "../../cli/options.ts";
import { printResult } from "../../cli/result.ts";
import { onSignals } from "../../cli/signals.ts";
import { folded, styleFor } from "../../base/style.ts";

/** The effect of each kind of drill, for the dry run. */
const DEEDS: Readonly<Record<DrillHow, (carrier: string) => string>> = {
  move: (carrier) => `leave ${carrier} in order`,
  agent: (carrier) => `lose ${carrier}, whose agent would be killed`,
  isolation: (carrier) => `lose ${carrier}, which would be isolated`,
  power: (carrier) => `lose ${carrier}, which the fence would stop`,
};

/** The shortest `--max-outage`, in milliseconds. */
const MIN_OUTAGE_MS = 1_000;

/** The command. */
export const drill: Command = {
  help: `baton drill GROUP --yes [--how move|agent|isolation|power] [--probe PROBE]
            [--max-outage TIME] [--consent-power] [-c FILE [--url URL]] [--json]

Rehearses a failover: clients are without the group for a while. Measures for
how long, tells what each part of the time was needed for, and compares it with
what \`baton check\` promises. Without --yes it only says what would happen.

Refused unless the cluster is well: with a critical problem, without a server
that could take the group, with a frozen group or a drained server.

  --how move         the group moves to the next server, in order; the default
  --how agent        the agent of its server is killed, as by kill -9
  --how isolation    that agent neither sends nor hears anything until another
                     server has taken the group
  --how power        the fence stops its machine; start it again yourself
  --probe PROBE      checks from here, every 100 ms, whether clients are served:
                     tcp:HOST:PORT, http://HOST/PATH, or a program that ends
                     with 0. Without it, the outage comes from the history
  --max-outage TIME  end the drill early if the outage is longer, such as 30s: a
                     group is moved back, an isolation ends. The rest can't be
                     undone. A longer outage also fails the drill
  --consent-power    the machine may end: for --how power, and for other drills
                     of a cluster with a fence or a watchdog
  --yes              begin
${CONFIG_HELP}
${URL_HELP}
${JSON_HELP}

Exit status: 0 the outage was within the promise; 1 it was not, or the drill was
refused; 2 usage error.`,
  options: {
    string: ["config", "url", "how", "probe", "max-outage"],
    boolean: ["yes", "consent-power"],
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
    const { moveMs, lossMs } = longestOutage(config, configured);
    const promisedMs = how === "move" ? moveMs : lossMs;
    const wish: DrillWish = { group, how, maxOutageMs, promisedMs, consentPower: options.boolean("consent-power") };
    if (!options.boolean("yes")) return await dryDrill(client, wish, options);
    const stop = new AbortController();
    const ignore = onSignals(() => stop.abort());
    const rehearsed = await rehearse(drillClient(client), wish, probe, stop.signal).finally(ignore);
    const verdict = verdictOf(wish, rehearsed);
    await keepResult(client, wish, rehearsed, verdict);
    const { told, ...rest } = rehearsed;
    const data = { group, how, promisedMs, ...verdict, ...rest, story: told?.story ?? null };
    printResult(options, data, () => drillText(wish, rehearsed, styleFor(Deno.stdout.isTerminal())));
    return verdict.passed ? 0 : 1;
  },
};

/** Has the result written down, so that `baton why` tells it later. The drill counts also if that fails. */
async function keepResult(
  client: AgentClient,
  { group, how, promisedMs }: DrillWish,
  { carrier, probe }: Rehearsed,
  { outageMs, limitMs }: DrillVerdict,
): Promise<void> {
  const result = { group, how, carrier, probed: probe !== null, outageMs, promisedMs, limitMs };
  await client.post("drill-ended", result).catch((thrown: Error) =>
    printMessage(`warning: the history will not have this result: ${thrown.message}`)
  );
}

function howOf(options: Options): DrillHow {
  const how = options.string("how") ?? "move";
  if (!Object.hasOwn(DEEDS, how)) {
    throw new UsageError(`--how ${how}: write one of ${Object.keys(DEEDS).join(", ")}`);
  }
  if (how === "power" && !options.boolean("consent-power")) {
    throw new UsageError("--how power stops a machine, which somebody has to start again: add --consent-power");
  }
  return how as DrillHow;
}

function maxOutageOf(options: Options): number | null {
  const text = options.string("max-outage");
  if (text === undefined) return null;
  const maxMs = durationOf("max-outage", text, 3_600_000);
  if (maxMs < MIN_OUTAGE_MS) throw new UsageError(`--max-outage ${text}: give at least ${duration(MIN_OUTAGE_MS)}`);
  return maxMs;
}

async function dryDrill(client: AgentClient, wish: DrillWish, options: Options): Promise<number> {
  const { group, how, consentPower, promisedMs } = wish;
  const { carrier, to } = await drillClient(client).drill({ group, how, consentPower, dryRun: true });
  const text = `${group} would ${DEEDS[how](carrier)}, and ${to} would take it. Clients would wait for at most ` +
    `${noLess(promisedMs)} (baton check). Nothing was done; add --yes to begin.`;
  printResult(options, { group, how, promisedMs, carrier, to, begun: false, text }, () => folded(text));
  return 0;
}
