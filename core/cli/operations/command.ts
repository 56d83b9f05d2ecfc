/**
 * Builds the CLI command for an operation, such as `baton move` or `baton drain`, from its entry in
 * `core/operations/table.ts`. The command parses the options, sends the request to the agent, and waits for the result.
 *
 * @module
 */
import { localClock } from "../../base/local_time.ts";
import { monitorsMatching } from "../../cluster/protocol/standing.ts";
import type { MonitorView, SuspensionView } from "../../cluster/view.ts";
import { type CommandSpec, type Fields, MAX_FOR_MS, type Values } from "../../operations/operation.ts";
import { OPERATIONS } from "../../operations/table.ts";
import type { DescribedView } from "../../messages/view.ts";
import { list } from "../../messages/format.ts";
import { AgentClient } from "../agent_client.ts";
import { type Command, printMessage, UsageError, WorkError } from "../command.ts";
import {
  CONFIG_HELP,
  durationOf,
  JSON_HELP,
  type Options,
  readOptions,
  type RunFlag,
  URL_HELP,
  VERBOSE_PROGRESS,
} from "../options.ts";
import { withJournalOnExit } from "../journal_tail.ts";
import { printDone, type Result } from "../result.ts";
import { awaitAndPrintGoals, type Goal, groupGoal, waitOf } from "./goals.ts";
import { drainProgress, type GroupRequest } from "./progress.ts";

/** How long to wait for all running servers to confirm the suspension of a monitor. */
const CONFIRM_TIMEOUT_MS = 3_000;
const POLL_INTERVAL_MS = 100;
/** The width of a help text, and the column in which an option's description begins. */
const WIDTH = 80;
const COLUMN = 21;

/** An option as it is typed, such as `--for TIME`, and its help. */
type Option = readonly [typed: string, help: string];

/** Returns the command of the operation with this name. */
export function commandOf(name: string, runFlag: RunFlag): Command {
  const operation = OPERATIONS[name]!;
  const spec = operation.command!;
  const args = Object.values(operation.fields).flatMap((field) => field.kind === "name" ? [field.arg] : []);
  const own = optionsOf(operation.fields, spec);
  const named = (takesValue: boolean) =>
    own.filter(([typed]) => typed.includes(" ") === takesValue).map(([typed]) => typed.slice(2).split(" ")[0]!);
  const options = {
    string: ["config", "url", ...named(true)],
    boolean: named(false),
    args: spec.all ? ["GROUP?"] : args,
  };
  return {
    help: helpOf(name, spec, args, own),
    options,
    run: async (argv) => await run(name, readOptions(name, argv, options), runFlag),
  };
}

function waits({ waitsFor }: CommandSpec): boolean {
  return waitsFor === "group" || waitsFor === "drain";
}

function optionsOf(fields: Fields, spec: CommandSpec): Option[] {
  const { all, consent, opposite, dryRun, on = "the server that handles the request; default: this server" } = spec;
  const options: (Option | false | undefined)[] = [
    all && ["--all", "apply the command to all groups"],
    consent && ["--yes", consent.help],
    opposite && [`--${opposite.name}`, opposite.help],
    dryRun !== undefined && ["--dry-run", dryRun],
    ...Object.entries(fields).map(([name, field]): Option | false =>
      field.kind !== "name" &&
      [{ flag: `--${name}`, time: "--for TIME", reason: "--reason TEXT" }[field.kind], field.help]
    ),
    on !== null && ["--on SERVER", on],
    waits(spec) &&
    [
      "--wait SECONDS",
      "how long to wait for the result; 0: don't wait. Default:\nwhile groups stop and start, and 60 s more",
    ],
    waits(spec) && ["--verbose", VERBOSE_PROGRESS],
  ];
  return options.filter((option) => !!option);
}

function helpOf(name: string, spec: CommandSpec, args: readonly string[], options: readonly Option[]): string {
  const shown = options.flatMap(([typed]) => typed === "--all" ? [] : typed === "--yes" ? typed : `[${typed}]`);
  const head = `baton ${name}`;
  const usage = [head];
  for (const part of [...spec.all ? ["GROUP|--all"] : args, ...shown, "[-c FILE [--url URL]]", "[--json]"]) {
    if (usage.at(-1)!.length + 1 + part.length > WIDTH) usage.push(" ".repeat(head.length));
    usage[usage.length - 1] += ` ${part}`;
  }
  const lines = options.map(([typed, help]) =>
    `  ${typed}`.padEnd(COLUMN) + help.replaceAll("\n", "\n".padEnd(COLUMN + 1))
  );
  const usual = waits(spec)
    ? "0 done (with --wait 0: accepted); 1 refused or not done in time\n(the reason is printed); 2 usage error."
    : "0 accepted; 1 refused (the reason is printed); 2 usage error.";
  return [
    ...usage,
    "",
    spec.help,
    "",
    ...lines,
    CONFIG_HELP,
    URL_HELP,
    JSON_HELP,
    "",
    `Exit status: ${spec.exit ?? usual}`,
  ]
    .join("\n");
}

/** Returns the values of the operation's fields from the command line. Throws a {@linkcode UsageError}. */
function valuesOf(fields: Fields, options: Options): Values {
  const args = [...options.args];
  const time = options.string("for");
  return Object.fromEntries(
    Object.entries(fields).map(([name, { kind }]) => {
      if (kind === "time") return [name, time === undefined ? undefined : durationOf("for", time, MAX_FOR_MS)];
      // Omit a flag that is not set, because an agent of an earlier release may not know it.
      if (kind === "flag") return [name, options.boolean(name) || undefined];
      return [name, kind === "name" ? args.shift() : options.string(name)];
    }),
  );
}

async function run(name: string, options: Options, runFlag: RunFlag): Promise<number> {
  const { fields, command } = OPERATIONS[name]!;
  const { all, consent, opposite, waitsFor, accepted } = command!;
  if (all && options.boolean("all") === (options.args.length > 0)) {
    throw new UsageError(`baton ${name} needs either a GROUP or --all (see baton help ${name})`);
  }
  const waitMs = waitOf(options);
  const values = valuesOf(fields, options);
  if (consent && !options.boolean("yes")) throw new UsageError(consent.refusal(values));
  const dryRun = options.boolean("dry-run");
  if (dryRun && waitsFor === "group") return await runFlag(`${name} --dry-run`, options);
  const client = await AgentClient.find(options);
  const reversed = opposite !== undefined && options.boolean(opposite.name);
  const operate = (more = {}) =>
    client.operate(reversed ? opposite.name : name, {
      ...values,
      ...more,
      on: options.string("on"),
      ...dryRun && { dryRun },
    });
  const [about = ""] = options.args;
  return await withJournalOnExit(client, async () => {
    if (waitsFor === "group") {
      return await operateOnGroups(client, { ...values, op: name } as GroupRequest, operate, waitMs, options);
    }
    const { on } = await operate();
    if (waitsFor === "drain") {
      const progress = (view: DescribedView) => drainProgress(view, about, options.string("wait") !== undefined);
      return await awaitAndPrintGoals(
        client,
        [{ about, missing: `${about} is not drained`, progress }],
        waitMs,
        options,
      );
    }
    if (waitsFor === "suspension") await printSuspension(client, about, options);
    else if (waitsFor === "resumption") await printResumption(client, about, options);
    else if (waitsFor === "version") await printVersion(client, options);
    else {printDone(options, {
        about,
        state: "accepted",
        text: accepted?.(values, on, reversed) ?? "the request was accepted",
      });}
    return 0;
  });
}

/** Requests the operation for the named group, or for all groups, and waits for the results. */
async function operateOnGroups(
  client: AgentClient,
  request: GroupRequest,
  operate: (fields: { group: string }) => Promise<unknown>,
  waitMs: number,
  options: Options,
): Promise<number> {
  const groups = options.boolean("all") ? inStopOrder((await client.status()).view.groups) : options.args.slice(0, 1);
  const refused: Result[] = [];
  const goals: Goal[] = [];
  for (const group of groups) {
    try {
      await operate({ group });
      goals.push(groupGoal(group, request));
    } catch (thrown) {
      if (!(thrown instanceof WorkError)) throw thrown;
      const { why } = thrown.details as { why?: { kind: string } };
      // `thaw --all` has reached its goal for a group that is not frozen.
      if (options.boolean("all") && why?.kind === "not-frozen") goals.push(groupGoal(group, request));
      else if (groups.length === 1) throw thrown;
      else refused.push({ about: group, state: "refused", text: `${group}: ${thrown.message}` });
    }
  }
  return await awaitAndPrintGoals(client, goals, waitMs, options, refused);
}

/**
 * Returns the names, each after the groups in its `stopAfter`. The order matters because a group waits only for groups
 * that have also been asked to stop.
 */
function inStopOrder(groups: readonly { name: string; stopAfter?: readonly string[] }[]): string[] {
  const [seen, names] = [new Set<string>(), [] as string[]];
  const add = (name: string): void => {
    if (seen.has(name)) return;
    seen.add(name);
    groups.find((group) => group.name === name)?.stopAfter?.forEach(add);
    names.push(name);
  };
  for (const { name } of groups) add(name);
  return names;
}

async function printVersion(client: AgentClient, options: Options): Promise<void> {
  const { cluster, view: { version } } = await client.status();
  const text = version?.couldUse
    ? `the cluster "${cluster}" can be raised to cluster version ${version.couldUse}; nothing was changed`
    : `the cluster "${cluster}" uses cluster version ${version?.uses}`;
  printDone(options, { about: cluster, state: "done", text });
}

async function printResumption(client: AgentClient, name: string, options: Options): Promise<void> {
  const affected = monitorsMatching((await client.status()).view.monitors, name);
  const other = affected.find(({ suspended }) => suspended);
  const text = other?.suspended?.with
    ? `monitor ${other.name} stays suspended, because it is suspended together with monitor ` +
      `${other.suspended.with}; resume ${other.suspended.with} to resume both`
    : other?.suspended && other.name !== name
    ? `${other.name} stays suspended ${suspensionText(other.suspended, Date.now())}`
    : affected.some((one) => one.name !== name)
    ? `${name} is monitored again`
    : `monitor ${name} runs again`;
  printDone(options, { about: name, state: "accepted", text });
}

async function printSuspension(client: AgentClient, name: string, options: Options): Promise<void> {
  const monitors = await client.waiting.for(
    "all servers to confirm the suspension",
    () => awaitSuspensionConfirmed(client, name),
  );
  const affected = monitorsMatching(monitors, name);
  // Report the shortest suspension: a monitor that another suspension also covers may stay suspended for longer.
  const leftMs = ({ suspended }: MonitorView): number => suspended?.leftMs ?? Number.MAX_VALUE;
  const suspended = affected.toSorted((a, b) => leftMs(a) - leftMs(b))[0]?.suspended;
  const names = (some: readonly MonitorView[]) => list(some.map((one) => one.name));
  const also = monitors.filter((one) =>
    one.name !== name && affected.some((other) => other === one || other.name === one.suspended?.with)
  );
  const text = suspended === undefined
    ? `${name} is no longer suspended`
    : `${name} is suspended ${suspensionText(suspended, Date.now())}${
      also.length > 0 ? ` (includes ${names(also)})` : ""
    }`;
  const unconfirmed = [...new Set(affected.flatMap((one) => one.suspended?.unheard ?? []))];
  printDone(options, { about: name, state: unconfirmed.length === 0 ? "done" : "accepted", text });
  const resource = affected.find((one) => one.name === name)?.covers?.at(-1);
  const left = resource === undefined ? [] : monitorsMatching(monitors, resource).filter((one) => !one.suspended);
  if (suspended && left.length > 0) {
    printMessage(
      `${names(left)} can still trigger a recovery of ${resource}; to prevent that, run baton suspend ${resource}`,
    );
  }
  if (unconfirmed.length > 0) {
    printMessage(
      `the suspension is not yet confirmed by ${
        list(unconfirmed)
      }; a server receives it as soon as its agent is reachable`,
    );
  }
}

/** Describes who suspended a monitor, until when and why. `nowMs` is the wall-clock time of the view. */
function suspensionText({ by, reason, leftMs }: SuspensionView, nowMs: number): string {
  const until = leftMs === null ? "until an operator resumes it" : `until ${localClock(nowMs + leftMs)}`;
  return `by ${by}, ${until}${reason === null ? "" : `: ${reason}`}`;
}

/** Waits briefly for all servers to confirm the suspension. Returns the latest state of all monitors. */
async function awaitSuspensionConfirmed(client: AgentClient, name: string): Promise<readonly MonitorView[]> {
  const untilMs = performance.now() + CONFIRM_TIMEOUT_MS;
  for (;;) {
    const { view } = await client.status();
    const waits = monitorsMatching(view.monitors, name).some(({ suspended }) => suspended?.unheard.length !== 0);
    if (!waits || performance.now() >= untilMs) return view.monitors;
    await new Promise((resolve) => setTimeout(resolve, POLL_INTERVAL_MS));
  }
}
