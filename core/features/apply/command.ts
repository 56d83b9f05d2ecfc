/**
 * `baton apply`: puts a new cluster.yaml on every server, or on none.
 *
 * @module
 */
import { dropInsOf } from "./drop_in_files.ts";
import { duration, measured } from "../../base/durations.ts";
import type { ApplyOutcome } from "./coordinator.ts";
import { changeOf, keyChangeLine, keyChanges, secretOptions } from "../../config/change.ts";
import type { ClusterConfig } from "../../config/config.ts";
import { FAULT_CODES } from "../../base/fault.ts";
import { AgentClient, type Status } from "../../cli/agent_client.ts";
import { describeChange } from "./change_text.ts";
import { type Command, printMessage, printToStderr, UsageError, WorkError } from "../../cli/command.ts";
import { openConfig, warningLines } from "../../cli/config_file.ts";
import { CONFIG_HELP, JSON_HELP, type Options, readOptions, URL_HELP } from "../../cli/options.ts";
import { printResult, printStep, printWhole, type Result } from "../../cli/result.ts";
import { folded } from "../../base/style.ts";

/** The time between two checks of the outcome, in milliseconds. */
const POLL_MS = 200;

/** The command. */
export const apply: Command = {
  help: `baton apply NEW [-c FILE [--url URL]] [--without SERVER,...] [--allow-restart]
            [--gone SERVER,...] [--dry-run] [--wait SECONDS] [--json]

Checks the file NEW, shows how it differs from the file of the running cluster
and what has to start again, and sends it to every server, with the drop-ins
that it names. Either all of them accept the file, or none uses it.

What happens next depends on what has changed:
- servers, times, monitors, rules, tie-breakers, new groups, drop-ins: the
  running agents take them up, and no group moves;
- the resources of a group, or their options: this group moves once;
- everything else: the agents start again, one after the other, those without
  groups first. Another server takes the groups of an agent before it leaves.
The last two need --allow-restart when a group has to move. If a server can't
start with the new file, all servers go back to the former one.

${CONFIG_HELP}
  --without SERVER   servers that are down; they fetch the file when they return
  --gone SERVER      servers that are down, and whose machines never return
  --allow-restart    allow that groups move, each of them once
  --dry-run          only show what would be done, or why it would be refused
  --wait SECONDS     how long to wait until all servers run the file and all
                     groups are online again; 0: do not wait; default 300
${URL_HELP}
${JSON_HELP}

Exit status: 0 success, 1 refused or not done in time, 2 a file is wrong.`,
  options: {
    string: ["config", "without", "gone", "wait", "url"],
    boolean: ["allow-restart", "dry-run"],
    args: ["NEW"],
  },

  async run(argv) {
    const options = readOptions("apply", argv, apply.options);
    const waitMs = Number(options.string("wait") ?? 300) * 1_000;
    if (!Number.isFinite(waitMs) || waitMs < 0) throw new UsageError("--wait: give a number of seconds");
    const path = options.args[0]!;
    const text = await readText(path);
    const before = await openConfig(options.string("config"));
    const after = await openConfig(path);
    const oldText = await readText(before.path);
    const told = toldChange(before, after, oldText, text);
    const warnings = warningLines(after.path, text, after.warnings);
    printStep(options, told.words);
    for (const line of warnings) printMessage(`warning: ${line}`);
    const { refusals, warnings: shown } = told.change;
    if (refusals.length > 0) throw new WorkError(refusals.join("; "), FAULT_CODES.refused, told.data);
    const done = (data: object) => {
      printWhole(options, { ...told.data, fileWarnings: warnings, ...data });
      return 0;
    };
    const dropIns = await dropInsOf(after);
    const sent = Object.keys(dropIns.files);
    if (sent.length > 0) printStep(options, `Drop-ins that go to all servers: ${sent.join(", ")}`);
    for (const path of dropIns.left) printMessage(`warning: ${path} is too large or no text; copy it to each server`);
    const [without, gone] = ["without", "gone"].map((name) => (options.string(name) ?? "").split(",").filter(Boolean));
    const ask = (client: AgentClient, { view }: Status, dryRun: boolean) => {
      if (view.version === undefined && gone!.length > 0) {
        throw new WorkError("--gone needs a newer agent on this server");
      }
      const more = view.version === undefined ? {} : { gone: gone!, dropIns: dropIns.files, dryRun };
      const asked = { file: text, without, mayMove: options.boolean("allow-restart"), ...more };
      const answer = client.post("apply", asked, { timeoutMs: 60_000, what: "all servers to check the file" });
      return answer.then((answer) => (answer as { outcome: ApplyOutcome }).outcome);
    };
    if (options.boolean("dry-run")) return done({ applied: null, ...await rehearse(options, ask) });
    const client = await AgentClient.find(options);
    const earlier = await client.status();
    const runs = earlier.file?.running;
    if (runs !== undefined && runs !== before.digest) {
      printToStderr(
        `warning: the agent here runs another file than ${before.path}, so the real changes differ from those shown`,
      );
    }
    const applied = await ask(client, earlier, false);
    printStep(options, `All servers have generation ${applied.generation}${notYet(applied)}.`);
    // The agent may run another file than the one that was compared here.
    for (const warning of applied.warnings) if (!shown.includes(warning)) printMessage(`warning: ${warning}`);
    if (waitMs === 0) return done({ applied });
    const results = await taken(client, applied, carriersIn(earlier), waitMs, (text) => printStep(options, text));
    return done({ applied, results });
  },
};

/** Asks the agent for its decision, and prints it. Without an agent that can tell, the differences are all. */
async function rehearse(
  options: Options,
  ask: (client: AgentClient, status: Status, dryRun: true) => Promise<ApplyOutcome>,
): Promise<{ stops?: ApplyOutcome["stops"]; refused?: string }> {
  const client = await AgentClient.find(options).catch(() => undefined);
  const status = await client?.status().catch(() => undefined);
  // An agent of 0.1.0 knows no dry run, and would apply the file.
  if (!client || status?.view.version === undefined) return {};
  try {
    const { stops } = await ask(client, status, true);
    const named = stops.map(({ group, server }) => `${group} on ${server}`).join(", ");
    printStep(options, `It can be applied now. ${named === "" ? "No group stops." : `These stop once: ${named}.`}`);
    return { stops };
  } catch (error) {
    if (!(error instanceof WorkError)) throw error;
    printStep(options, `It would be refused now: ${error.message}`);
    return { refused: error.message };
  }
}

/** Returns a change as words, and as data for `--json`. */
function toldChange(before: ClusterConfig, after: ClusterConfig, oldText: string, newText: string) {
  const keys = keyChanges(oldText, newText, secretOptions(before, after));
  const change = changeOf(before, after);
  const words = [...keys.map(keyChangeLine), describeChange(before, after)].join("\n");
  return { change, words, data: { keys, change } };
}

/** Names the servers that have not confirmed the file, with the reason. */
function notYet({ late }: Pick<ApplyOutcome, "late">): string {
  if (late.length === 0) return "";
  return `, except ${late.map(({ server, why }) => `${server} (${why})`).join(", ")}, which will fetch it later`;
}

/** Returns the server on which each group is online, or undefined when there is none. */
function carriersIn({ view }: Pick<Status, "view">): Map<string, string | undefined> {
  const groups = view?.groups ?? [];
  return new Map(groups.map(({ name, servers }) => [name, servers.find(({ status }) => status === "online")?.name]));
}

/**
 * Waits until every server of `order` runs the file, and until all new groups and those that were online before are
 * online. `say` is told what has become true.
 */
async function taken(
  client: AgentClient,
  { digest, generation, order }: Pick<ApplyOutcome, "digest" | "generation" | "order">,
  before: ReadonlyMap<string, string | undefined>,
  waitMs: number,
  say: (text: string) => void,
): Promise<Result[]> {
  const startedMs = performance.now();
  const done = new Set<string>();
  const results: Result[] = [];
  const note = (about: string, text: string) => {
    const afterMs = performance.now() - startedMs;
    results.push({ about, state: "done", text, afterMs: Math.round(afterMs) });
    say(`${text} after ${measured(afterMs)}`);
  };
  let last = "";
  let down: string[] = [];
  while (performance.now() - startedMs < waitMs) {
    // The agent of this server restarts meanwhile, and does not answer then.
    const seen = await client.status().catch(() => undefined);
    if (seen?.file) {
      if (seen.file.digest !== digest && seen.file.generation > generation) {
        throw new WorkError(
          `the file was replaced: all servers now have generation ${seen.file.generation}, applied by ${seen.file.by}`,
          FAULT_CODES.refused,
          { results },
        );
      }
      const running = new Map(seen.file.others.map((other) => [other.server, other.running]));
      running.set(seen.server, seen.file.running);
      for (const server of order) {
        if (done.has(server) || running.get(server) !== digest) continue;
        done.add(server);
        note(server, `${server} runs the new file`);
      }
      last = seen.file.waits ? ` ${seen.server} waits: ${seen.file.waits.text}.` : "";
      const retimes = seen.view.files?.retimes ?? [];
      if (retimes.length > 0) last = ` The new timing waits for ${retimes.join(", ")}.`;
      else if (order.every((server) => done.has(server))) {
        const now = carriersIn(seen);
        const wanted = seen.view.groups.filter(({ name, intent }) =>
          intent.run && (!before.has(name) || before.get(name) !== undefined)
        ).map(({ name }) => name);
        down = wanted.filter((name) => now.get(name) === undefined);
        if (down.length === 0) {
          for (const name of wanted) {
            const server = now.get(name)!;
            if (before.get(name) !== server) note(name, `${name} is online on ${server}`);
          }
          return results;
        }
      }
    }
    await new Promise((resolve) => setTimeout(resolve, POLL_MS));
  }
  const open = order.filter((server) => !done.has(server));
  const within = `within ${duration(waitMs)}`;
  if (open.length === 0 && down.length === 0) {
    throw new WorkError(
      `all servers run the new file, but it is not in full use ${within}.${last}`,
      FAULT_CODES.refused,
      { results },
    );
  }
  if (open.length > 0) {
    const message = `all servers have the file, but ${open.join(", ")} did not start to use it ${within}.${last}`;
    throw new WorkError(message, FAULT_CODES.refused, { results });
  }
  throw new WorkError(
    `all servers run the new file, but ${down.join(", ")} did not come online again ${within}: see \`baton status\``,
    FAULT_CODES.refused,
    { results },
  );
}

/** `baton diff`. */
export const diff: Command = {
  help: `baton diff OLD NEW [--json]

Shows the keys that differ, and what \`baton apply\` would have to do in a running
cluster to get from OLD to NEW. It changes nothing.

${JSON_HELP}

Exit status: 0 both files mean the same, 1 they differ, 2 a file is wrong.`,
  options: { args: ["OLD", "NEW"] },

  async run(argv) {
    const options = readOptions("diff", argv, diff.options);
    const [oldPath, newPath] = options.args as [string, string];
    const [before, after]: ClusterConfig[] = [await openConfig(oldPath), await openConfig(newPath)];
    const { change, words, data } = toldChange(before!, after!, await readText(oldPath), await readText(newPath));
    printResult(options, data, () => folded(words));
    return change.reach === "nothing" ? 0 : 1;
  },
};

async function readText(path: string): Promise<string> {
  try {
    return await Deno.readTextFile(path);
  } catch (error) {
    throw new UsageError(`${path} can't be read: ${(error as Error).message}`, FAULT_CODES.fileText);
  }
}
