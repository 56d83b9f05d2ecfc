/**
 * `baton apply` and `baton reload` put a configuration on every server, or on none. `baton diff` compares two.
 *
 * @module
 */
import { existsSync } from "node:fs";
import { FAULT_CODES } from "../../base/fault.ts";
import { AgentClient, type Status } from "../../cli/agent_client.ts";
import { type Command, printMessage, printToStderr, UsageError, WorkError } from "../../cli/command.ts";
import { configPath, openConfig, warningLines } from "../../cli/config_file.ts";
import { CONFIG_HELP, JSON_HELP, type Options, readOptions, URL_HELP } from "../../cli/options.ts";
import { printResult, printStep, printWhole, type Result } from "../../cli/result.ts";
import { folded } from "../../base/style.ts";
import { Waiting } from "../../cli/waiting.ts";
import type { FileRefusal } from "../../cluster/reasons/file.ts";
import { lacksCommittedConfiguration } from "../../compat/committed_configuration.ts";
import { changeOf, keyChangeLine, keyChanges, secretOptions } from "../../config/change.ts";
import type { ClusterConfig } from "../../config/config.ts";
import { describeChange } from "./change_text.ts";
import type { Content } from "./config_store.ts";
import type { ApplyOutcome } from "./coordinator.ts";
import { type DropInFiles, dropInsOf } from "./drop_in_files.ts";
import { find } from "./startup.ts";
import { activeServersIn, answering, taken } from "./taken.ts";

/** A reload tries this long while another apply is under way, with random pauses of up to the second time. */
const CONTENTION_MS = { inAll: 90_000, pause: 1_000 };

const OPTIONS = {
  string: ["config", "without", "gone", "wait", "url"],
  boolean: ["allow-restart", "dry-run"],
} as const;

const OPTIONS_HELP = `${CONFIG_HELP}
  --without SERVER   skip servers that are down; they fetch the configuration
                     when they return
  --gone SERVER      skip servers that are down and will never return
  --allow-restart    let Baton move groups (none more than once)
  --dry-run          only show what would be done, or why it would be refused
  --wait SECONDS     how long to wait until all servers use the configuration
                     and all groups are online; 0: do not wait; default 300
${URL_HELP}
${JSON_HELP}

Exit status: 0 success, 1 refused or timed out, 2 invalid configuration.`;

/** `baton apply`. */
export const apply: Command = {
  help: `baton apply NEW [-c FILE [--url URL]] [--without SERVER,...] [--allow-restart]
            [--gone SERVER,...] [--dry-run] [--wait SECONDS] [--json]

Validates the configuration file NEW, shows how it differs from the committed
configuration and what must restart, and sends it to every server together with
its drop-in plugins. Either all servers accept the new configuration, or none
uses it.

What happens next depends on what has changed:
- servers, timing, monitors, rules, tie-breakers, new groups, plugins: the
  running agents apply the change, and no group moves;
- the resources of a group, or their options: that group moves once;
- anything else: the agents restart one at a time, standbys first. An active
  server moves its groups to another server before its agent restarts.
The last two require --allow-restart if a group must move. If an agent can't
start with the new configuration, all servers roll back to the previous one.

${OPTIONS_HELP}`,
  options: { ...OPTIONS, args: ["NEW"] },

  async run(argv) {
    const options = readOptions("apply", argv, apply.options);
    const waitMs = waitOf(options);
    const plan = await planOf(options, options.args[0]!);
    printPlan(options, plan);
    const { told, warnings: fileWarnings } = plan;
    if (options.boolean("dry-run")) {
      printWhole(options, { ...told?.data, fileWarnings, applied: null, ...await rehearse(options, plan) });
      return 0;
    }
    const { client, status } = await agentOf(options, plan.before?.config);
    if (plan.before && status.file && status.file.running !== plan.before.config.digest) {
      printToStderr(
        "warning: the changes shown are relative to the configuration stored on disk, but the local agent is " +
          "running a different one, so the actual changes will differ",
      );
    }
    const applied = await send(options, plan, client, status);
    const results = await follow(options, plan, { client, status, applied }, waitMs);
    printWhole(options, { ...told?.data, fileWarnings, applied, results });
    return 0;
  },
};

/** `baton reload`. */
export const reload: Command = {
  help: `baton reload [-c FILE [--url URL]] [--without SERVER,...] [--allow-restart]
             [--gone SERVER,...] [--dry-run] [--wait SECONDS] [--json]

Applies this server's edited cluster.yaml and its drop-in plugins to all
servers, like baton apply. If the cluster already uses them, nothing changes,
and --json reports "changed": false. It is safe to run this on all servers at
once. systemctl reload baton does the same, but never moves a group.

${OPTIONS_HELP}`,
  options: OPTIONS,

  async run(argv) {
    const options = readOptions("reload", argv, reload.options);
    const waitMs = waitOf(options);
    const path = await configPath(options.string("config"));
    const { plan, ...sent } = await reloadWhenFree(options, path);
    const { changed, stops, raisesVersion } = sent.applied;
    if (changed) printPlan(options, plan);
    else printStep(options, "Nothing has changed.");
    const isDry = options.boolean("dry-run");
    if (isDry && changed) printRehearsal(options, sent.applied);
    const outcome = isDry
      ? { applied: null, stops, raisesVersion }
      : { applied: sent.applied, results: await follow(options, plan, sent, waitMs) };
    printWhole(options, { ...plan.told?.data, fileWarnings: plan.warnings, changed, ...outcome });
    return 0;
  },
};

/** A configuration with its text. */
interface Version {
  config: ClusterConfig;
  text: string;
}

/** A new configuration, compared with the committed one. */
interface Plan {
  /** Undefined if it can't be loaded here. The agent compares in any case. */
  before: Version | undefined;
  after: Version;
  told: ReturnType<typeof toldChange> | undefined;
  warnings: string[];
  dropIns: { files: DropInFiles; left: string[] };
}

/** A file that an agent has accepted, and its status before. */
interface Sent {
  client: AgentClient;
  status: Status;
  applied: ApplyOutcome;
}

function waitOf(options: Options): number {
  const waitMs = Number(options.string("wait") ?? 300) * 1_000;
  if (!Number.isFinite(waitMs) || waitMs < 0) throw new UsageError("--wait: specify a number of seconds");
  return waitMs;
}

async function planOf(options: Options, path: string): Promise<Plan> {
  const text = await readText(path);
  const config = await openConfig(path);
  const [before, after] = [await committedVersion(options), { config, text }];
  const warnings = warningLines(config.path, text, config.warnings);
  return { before, after, told: before && toldChange(before, after), warnings, dropIns: await dropInsOf(config) };
}

/** Returns the committed configuration of this server. Earlier releases keep none, so it is their file then. */
async function committedVersion(options: Options): Promise<Version | undefined> {
  const path = await configPath(options.string("config"));
  const { committed, provisional, store: { dropInsDir: dir } } = await find(path);
  const open = ({ text }: Content): Promise<Version | undefined> => {
    const source = { text, staged: existsSync(dir) ? { dir } : undefined };
    return openConfig(path, undefined, source).then((config) => ({ config, text }), () => undefined);
  };
  const unstored = provisional && await open(provisional);
  if (unstored && await agentHas(unstored, options)) return unstored;
  return committed ? await open(committed) : { config: await openConfig(path), text: await readText(path) };
}

/** Returns whether the agent is running, and treats this version as its committed one. */
async function agentHas({ config }: Version, options: Options): Promise<boolean> {
  return (await answering([AgentClient.of(config, options)]))?.status.file?.digest === config.digest;
}

/** Prints what differs. Throws if that is not possible in a running cluster. */
function printPlan(options: Options, { told, warnings, dropIns }: Plan): void {
  if (told) printStep(options, told.words);
  for (const line of warnings) printMessage(`warning: ${line}`);
  if (told?.change.refusals.length) {
    throw new WorkError(told.change.refusals.join("; "), FAULT_CODES.refused, told.data);
  }
  const sent = Object.keys(dropIns.files);
  if (sent.length > 0) printStep(options, `Drop-in plugins to copy to all servers: ${sent.join(", ")}`);
  for (const path of dropIns.left) {
    printMessage(`warning: ${path} is too large or is not text; copy it to each server yourself`);
  }
}

/** Finds the agent. An edit may have given the file another address than the one at which it listens. */
async function agentOf(options: Options, committed?: ClusterConfig): Promise<Omit<Sent, "applied">> {
  const found = committed && options.string("url") === undefined &&
    await answering([AgentClient.of(committed, options)]);
  if (found) return found;
  const client = await AgentClient.find(options);
  return { client, status: await client.status() };
}

async function send(
  options: Options,
  plan: Plan,
  client: AgentClient,
  { view }: Status,
  more = {},
): Promise<ApplyOutcome> {
  const [without, gone] = ["without", "gone"].map((name) => (options.string(name) ?? "").split(",").filter(Boolean));
  if (view.version === undefined && gone!.length > 0) {
    throw new WorkError("the local agent is too old to support --gone; upgrade it first");
  }
  const later = view.version === undefined
    ? {}
    : { gone, dropIns: plan.dropIns.files, dryRun: options.boolean("dry-run") };
  const asked = { file: plan.after.text, without, mayMove: options.boolean("allow-restart"), ...later, ...more };
  const answer = await client.post("apply", asked, {
    timeoutMs: 60_000,
    what: "all servers to validate the configuration",
  });
  return (answer as { outcome: ApplyOutcome }).outcome;
}

/** Sends the file in place. It is read anew for each try, because the apply of another server may have replaced it. */
async function reloadWhenFree(options: Options, path: string): Promise<Sent & { plan: Plan }> {
  const committed = (await committedVersion(options))?.config;
  const waiting = new Waiting(options.boolean("json"));
  for (let [untilMs, hasAnswered] = [performance.now() + CONTENTION_MS.inAll, false];;) {
    try {
      const { client, status } = await agentOf(options, committed);
      hasAnswered = true;
      if (!status.file || lacksCommittedConfiguration(status.version)) {
        throw new WorkError("baton reload needs a newer agent on this server; use baton apply");
      }
      const plan = await planOf(options, path);
      const applied = await send(options, plan, client, status, { ifChangedSince: status.file.generation });
      return { client, status, applied, plan };
    } catch (thrown) {
      if (!(thrown instanceof WorkError) || !hasAnswered || performance.now() > untilMs) throw thrown;
      // The agent may be restarting for the apply of another server.
      if (thrown.code !== FAULT_CODES.noAgent && !isContention((thrown.details as { why?: FileRefusal }).why)) {
        throw thrown;
      }
    }
    waiting.tell("a configuration change from another server to finish");
    await new Promise((resolve) => setTimeout(resolve, Math.random() * CONTENTION_MS.pause));
  }
}

function isContention(why: FileRefusal | undefined): boolean {
  if (why?.kind === "not-accepted") return why.servers.every((one) => isContention(one.why));
  if (why?.kind === "not-stamped") return why.overtaken;
  return ["applying", "busy", "outdated", "agent-stopping"].includes(why?.kind ?? "");
}

/** Prints what was applied, and waits until the cluster runs it. */
async function follow(
  options: Options,
  { told, after }: Plan,
  { client, status, applied }: Sent,
  waitMs: number,
): Promise<Result[] | undefined> {
  if (applied.changed !== false) {
    printStep(options, `All servers have configuration generation ${applied.generation}${notYet(applied)}.`);
  }
  if (applied.raisesVersion) printStep(options, raiseText(applied.raisesVersion));
  // The agent may run another file than the one that was compared here.
  for (const warning of applied.warnings) {
    if (!told?.change.warnings.includes(warning)) printMessage(`warning: ${warning}`);
  }
  if (waitMs === 0) return undefined;
  const clients = [client, AgentClient.of(after.config, options)];
  const say = (text: string) => applied.changed === false ? undefined : printStep(options, text);
  return await taken(clients, applied, activeServersIn(status), waitMs, say);
}

/** Asks the agent for its decision, and prints it. Without an agent that can tell, the differences are all. */
async function rehearse(
  options: Options,
  plan: Plan,
): Promise<Partial<Pick<ApplyOutcome, "stops" | "raisesVersion">> & { refused?: string }> {
  const agent = await agentOf(options, plan.before?.config).catch(() => undefined);
  // An agent of 0.1.0 knows no dry run, and would apply the file.
  if (agent?.status.view.version === undefined) return {};
  try {
    const outcome = await send(options, plan, agent.client, agent.status);
    printRehearsal(options, outcome);
    return { stops: outcome.stops, raisesVersion: outcome.raisesVersion ?? null };
  } catch (error) {
    if (!(error instanceof WorkError)) throw error;
    printStep(options, `Applying the change now would fail with the error "${error.message}".`);
    return { refused: error.message };
  }
}

function printRehearsal(options: Options, { stops, raisesVersion }: ApplyOutcome): void {
  const named = stops.map(({ group, server }) => `${group} on ${server}`).join(", ");
  printStep(
    options,
    `The change can be applied now. ${
      named === "" ? "No group stops." : `These groups will stop: ${named}. ` +
        "Each starts again, on the same or another server, unless the change removes it."
    }`,
  );
  if (raisesVersion) printStep(options, raiseText(raisesVersion));
}

function raiseText(version: number): string {
  return `This change raises the cluster version (the agents' protocol version) to ${version}. ` +
    "After that, no server can be downgraded to Baton 0.1.0.";
}

/** Returns a change as words, and as data for `--json`. */
function toldChange(before: Version, after: Version) {
  const keys = keyChanges(before.text, after.text, secretOptions(before.config, after.config));
  const change = changeOf(before.config, after.config);
  const words = [...keys.map(keyChangeLine), describeChange(before.config, after.config)].join("\n");
  return { change, words, data: { keys, change } };
}

/** Names the servers that have not confirmed the file, with the reason. */
function notYet({ late }: Pick<ApplyOutcome, "late">): string {
  if (late.length === 0) return "";
  return `, except ${late.map(({ server, why }) => `${server} (${why})`).join(", ")}. ` +
    "If a server has an older configuration, it will catch up automatically";
}

/** `baton diff`. */
export const diff: Command = {
  help: `baton diff OLD NEW [--json]

Compares two configuration files. Shows the keys that differ, and what
\`baton apply\` would have to do to take a running cluster from OLD to NEW.
This command changes nothing.

${JSON_HELP}

Exit status: 0 the files are equivalent, 1 they differ, 2 a file is invalid.`,
  options: { args: ["OLD", "NEW"] },

  async run(argv) {
    const options = readOptions("diff", argv, diff.options);
    const [oldPath, newPath] = options.args as [string, string];
    const [before, after]: ClusterConfig[] = [await openConfig(oldPath), await openConfig(newPath)];
    const { change, words, data } = toldChange({ config: before!, text: await readText(oldPath) }, {
      config: after!,
      text: await readText(newPath),
    });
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
