/**
 * `baton rollback` applies a configuration that was committed earlier.
 *
 * @module
 */
import { localTime } from "../../base/local_time.ts";
import { plainText } from "../../base/plain_text.ts";
import { type Command, UsageError, WorkError } from "../../cli/command.ts";
import { configPath, openConfig } from "../../cli/config_file.ts";
import { type Options, readOptions } from "../../cli/options.ts";
import { printFinalJson, printResult, printStep } from "../../cli/result.ts";
import { keyChangeLine, keyChanges, secretOptions } from "../../config/change.ts";
import type { ClusterConfig } from "../../config/config.ts";
import { endingWith, type LogEntry, readLog } from "./config_log.ts";
import type { ConfigContent } from "./config_store.ts";
import { writeDropIns } from "./drop_in_files.ts";
import {
  agentOf,
  compareWithCommitted,
  dryRunApply,
  followRollout,
  OPTIONS,
  OPTIONS_HELP,
  type Plan,
  printPlan,
  sendApply,
  waitMsOf,
} from "./cli_steps.ts";
import { readServerFiles } from "./startup.ts";

export const rollback: Command = {
  help: `baton rollback [GENERATION] [-c FILE [--url URL]] [--without SERVER,...]
               [--allow-restart] [--gone SERVER,...] [--force] [--dry-run]
               [--wait SECONDS] [--verbose] [--json]
baton rollback --list [-c FILE] [--json]

Applies an earlier configuration and its drop-in plugins to all servers, like
baton apply. By default, that is the latest one that differs from the current
one, unless Baton has undone it. Each server keeps the last ten configurations.

  --list             show them with their time, operator and changes
${OPTIONS_HELP}`,
  options: { ...OPTIONS, boolean: [...OPTIONS.boolean, "list"], args: ["GENERATION?"] },

  async run(argv) {
    const options = readOptions("rollback", argv, rollback.options);
    const waitMs = waitMsOf(options);
    const path = await configPath(options.string("config"));
    const entries = await entriesOf(path);
    if (options.boolean("list")) return await printList(options, path, entries);
    const entry = chooseEntry(entries, options.args[0]);
    const after = { config: await load(path, entry), text: entry.text };
    const plan: Plan = {
      ...await compareWithCommitted(options, after, { files: entry.dropIns, left: [] }),
      warnings: [],
    };
    const { before, description } = plan;
    printStep(options, `Rolling back to ${titleOf(entry)}`);
    printPlan(options, plan);
    const data = { ...description?.data, restores: entry.generation };
    if (options.boolean("dry-run")) {
      printFinalJson(options, { ...data, applied: null, ...await dryRunApply(options, plan) });
      return 0;
    }
    const { client, status } = await agentOf(options, before?.config);
    const applied = await sendApply(options, plan, client, status, { ifChangedSince: entries.at(-1)!.generation });
    printFinalJson(options, {
      ...data,
      applied,
      results: await followRollout(options, plan, { client, status, applied }, waitMs),
    });
    return 0;
  },
};

/** Returns the configurations of this server. The last one is the committed one. */
async function entriesOf(path: string): Promise<LogEntry[]> {
  const { store, committed } = await readServerFiles(path);
  if (committed === undefined) {
    throw new WorkError(
      `${store.committedPath} is missing or can't be read. Run the command as the agent's user, on a server of the cluster`,
    );
  }
  const [logged, applied] = [await readLog(store.stateDir), await store.readApplied()];
  // Baton 0.3.0 kept no log, only the previous configuration.
  const previous = logged.length === 0 && committed.previous && applied.generation > 0 &&
    { ...committed.previous, generation: applied.plan?.after ?? applied.generation - 1, at: null, by: "" };
  return endingWith(previous ? [{ ...previous, undone: applied.back }] : logged, applied, committed);
}

function chooseEntry(entries: readonly LogEntry[], named: string | undefined): LogEntry {
  const contentOf = ({ text, dropIns }: ConfigContent): string =>
    JSON.stringify([text, Object.entries(dropIns).sort()]);
  const entry = named === undefined
    ? entries.findLast((one) => !one.undone && contentOf(one) !== contentOf(entries.at(-1)!))
    : entries.find(({ generation }) => String(generation) === named);
  if (entry) return entry;
  if (named === undefined) throw new WorkError("there is no earlier configuration; see baton rollback --list");
  const kept = entries.map(({ generation }) => generation).join(", ");
  throw new UsageError(`this server has no configuration of generation ${named}; it has ${kept}`);
}

/** Loads a configuration with its own drop-ins. */
async function load(path: string, { text, dropIns }: ConfigContent): Promise<ClusterConfig> {
  const dir = await Deno.makeTempDir({ prefix: "baton-rollback-" });
  try {
    await writeDropIns(dir, dropIns);
    return await openConfig(path, undefined, { text, staged: { dir } });
  } finally {
    await Deno.remove(dir, { recursive: true });
  }
}

async function printList(options: Options, path: string, entries: readonly LogEntry[]): Promise<number> {
  const configs: (ClusterConfig | undefined)[] = [];
  for (const entry of entries) configs.push(await load(path, entry).catch(() => undefined));
  const configurations = entries.map((entry, index) => {
    const { generation, at, by, undone = false, text, dropIns } = entry;
    const [before, old, next] = [entries[index - 1], configs[index - 1], configs[index]];
    // Which values are secret is known only for a configuration that loads.
    const keys = before && old && next ? keyChanges(before.text, text, secretOptions(old, next)) : null;
    const files = Object.keys(dropIns).filter((file) => before && before.dropIns[file] !== dropIns[file]);
    return { generation, at, by, undone, current: index === entries.length - 1, keys, dropIns: files };
  }).reverse();
  printResult(options, { configurations }, () =>
    configurations.flatMap((one) => [
      `${titleOf(one)}${one.current ? " (current)" : one.undone ? " (undone)" : ""}`,
      ...one.keys?.map((change) => `  ${keyChangeLine(change)}`) ?? [],
      ...one.dropIns.map((file) => `  ~ plugins/${file}`),
    ]).join("\n"));
  return 0;
}

function titleOf({ generation, at, by }: Pick<LogEntry, "generation" | "at" | "by">): string {
  return plainText(`generation ${generation}${at ? `, ${localTime(Date.parse(at))}` : ""}${by ? `, by ${by}` : ""}`);
}
