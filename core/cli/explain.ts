/**
 * `baton explain`: explains a numeric error code, a journal code such as `lease-lost`, or a named part of the running
 * cluster, and says what to do.
 *
 * @module
 */
import { modulesOf, type ModuleView } from "../agent/view.ts";
import { FAULT_CODES } from "../base/fault.ts";
import { nearest } from "../base/nearest.ts";
import { currentCode, withPreviewCodes, withPreviewFacts } from "../compat/journal.ts";
import type { ClusterConfig } from "../config/config.ts";
import { byArea } from "../explain/areas.ts";
import { causesOf, CODES, type Meaning, meaningOf } from "../explain/codes.ts";
import { type Cause, type Failed, guideRow } from "../explain/entry.ts";
import type { Explanation } from "../explain/explanation.ts";
import { type ReasonEntry, reasonOf, REASONS } from "../explain/reasons.ts";
import { explainName, knownNames } from "../explain/subject.ts";
import { AgentClient, type Status } from "./agent_client.ts";
import { type Command, print, UsageError, WorkError } from "./command.ts";
import { openConfig } from "./config_file.ts";
import { journalTail, printJournalTail } from "./journal_tail.ts";
import { CONFIG_HELP, JSON_HELP, type Options, readOptions } from "./options.ts";
import { printResult } from "./result.ts";
import { folded, type Style, styleFor, wrapped } from "../base/style.ts";

/** The command. */
export const explain: Command = {
  help: `baton explain [NUMBER | WORD | NAME] [-c FILE | --url URL] [--json]

  baton explain             list the error codes; messages show 5 as (5 : ...)
  baton explain 5           show a code's meaning, causes, checks and remedies
  baton explain lease-lost  explain a journal code (the "code" field in the
                            output of baton journal --json)
  baton explain awsvip1     describe a group, resource, monitor, tie-breaker or
                            server of the running cluster: its state and the
                            reason, its journal entries, and what to do next

${CONFIG_HELP}
  --url URL          an agent's API address, such as http://127.0.0.1:7711
${JSON_HELP}

Codes are explained without an agent. If no agent is running, a name is
described from cluster.yaml, after the last journal entries on this server. If a
name in the cluster is also a journal code, add -c or --url to select the name.

Exit status: 0 success; 1 unknown name, or no agent responded at --url;
2 unknown numeric code.`,
  options: { string: ["config", "url"], args: ["WHAT?"] },

  async run(argv) {
    const options = readOptions("explain", argv, explain.options);
    const style = styleFor(Deno.stdout.isTerminal());
    const json = options.boolean("json");
    const what = options.args[0];
    if (what === undefined) {
      printResult(
        options,
        { codes: CODES.map(withGuideRows), reasons: withPreviewCodes(REASONS) },
        () => folded(renderCodes(style)),
      );
      return 0;
    }
    // A name in the cluster may also be a numeric or journal code. The code wins unless `-c` or `--url` is given.
    const clusterGiven = options.string("config") !== undefined || options.string("url") !== undefined;
    const known = explainCode(what, json, style);
    if (known !== undefined && !clusterGiven) {
      print(known);
      return 0;
    }
    if (/^\d+$/.test(what) && !clusterGiven) throw new UsageError(unknownCodeMessage(Number(what)));
    const found = await explainFromCluster(options, what, known !== undefined);
    if (known !== undefined && found.length === 0) {
      print(known);
      return 0;
    }
    const data = found.map((each) => ({
      ...each,
      reasons: each.reasons.map(withPreviewFacts),
      codes: each.failures.map(codeOf),
    }));
    printResult(options, data, () => folded(found.map((each) => renderExplanation(each, style)).join("\n\n")));
    return 0;
  },
};

/** Explains a numeric code or a journal code. Returns undefined if `what` is neither. */
function explainCode(what: string, json: boolean, style: Style): string | undefined {
  const code = /^\d+$/.test(what) ? Number(what) : undefined;
  const meaning = code === undefined ? undefined : meaningOf(code);
  if (meaning) {
    const { entry, warning } = meaning;
    return json
      ? JSON.stringify({ ...withGuideRows(entry), code, warning }, null, 2)
      : folded(renderCode(meaning, code!, style));
  }
  const word = reasonOf(currentCode(what));
  if (word) {
    return json
      ? JSON.stringify({ word: what, ...word }, null, 2)
      : folded(renderReason(currentCode(what), word, style));
  }
  return undefined;
}

/**
 * Explains every part of the cluster with this name. Throws if there is none, unless `optional`. Without an agent, it
 * falls back to the configuration.
 */
async function explainFromCluster(options: Options, name: string, optional: boolean): Promise<Explanation[]> {
  const client = await AgentClient.find(options).catch((error) => {
    // A misspelt journal code looks like a name, and then the missing configuration is not the real problem.
    if (!(error instanceof UsageError) || options.string("config") !== undefined) throw error;
    throw new UsageError(
      `${name} is not a numeric code or a journal code, and cannot be looked up as a name in the cluster: ` +
        error.message,
    );
  });
  let view: Status;
  try {
    view = await client.status();
  } catch (error) {
    if (!(error instanceof WorkError) || options.string("url") !== undefined) throw error;
    return await explainFromConfig(options, name, optional);
  }
  const journal = client.stateDir ? await journalTail(client.stateDir) : [];
  // The journal file has all the entries that the status has, and more. But it may belong to another agent.
  const reasons = journal.some(({ server }) => server === view.server) ? journal : view.reasons;
  const found = explainName({ ...view, reasons }, name, Date.now());
  if (found.length > 0 || optional) return found;
  const known = knownNames(view);
  const suggestion = nearest(name, [...known, ...Object.keys(REASONS)]);
  throw new WorkError(
    `cluster ${view.cluster} has nothing named ${name}${
      suggestion ? `; did you mean ${suggestion}?` : ""
    } (known names: ` +
      `${known.join(", ")})`,
    FAULT_CODES.arguments,
  );
}

async function explainFromConfig(options: Options, name: string, optional: boolean): Promise<Explanation[]> {
  const config = await openConfig(options.string("config"));
  const found = describeName(config, name);
  if (found.length > 0) await printJournalTail(config.stateDir);
  if (found.length > 0 || optional) return found;
  const suggestion = nearest(name, [...namesIn(config), ...Object.keys(REASONS)]);
  throw new WorkError(
    `${name} is not a numeric code, a journal code or a name in ${config.path}` +
      `${suggestion ? `; did you mean ${suggestion}?` : ""}`,
    FAULT_CODES.arguments,
  );
}

function unknownCodeMessage(code: number): string {
  return `${code} is not a built-in code: it is a script's exit status, or a code of one of your drop-in plugins. ` +
    `The built-in codes are ${CODES.map(({ code }) => code).join(", ")} (add 100 to a code for its warning form)`;
}

function codeOf({ code }: { code: number }) {
  const meaning = meaningOf(code);
  return meaning ? { ...withGuideRows(meaning.entry), code, warning: meaning.warning } : { code };
}

/** Returns an entry for JSON output, with the ids in `guide` replaced by their rows. */
function withGuideRows(entry: (typeof CODES)[number]) {
  return {
    ...entry,
    guide: entry.guide.map(guideRow),
  };
}

// Describes a name from `cluster.yaml` alone, when no agent is running.

const KINDS: Readonly<Record<ModuleView["kind"], string>> = {
  resource: "a resource",
  monitor: "a monitor",
  quorum: "a tie-breaker or witness",
  fence: "the fencing method,",
};

/** Returns a description of everything in the configuration that has this name. */
export function describeName(config: ClusterConfig, name: string): Explanation[] {
  const { groups, servers, path } = config;
  const from = (kind: Explanation["kind"], is: string): Explanation => ({
    name,
    kind,
    is,
    state: "not known",
    why: [`No agent is running on this server, so this description comes only from ${path}.`],
    failures: [],
    reasons: [],
    todo: ["start the agent with baton run to see the current state"],
  });
  return [
    ...groups.filter((group) => group.name === name).map(({ resources, servers }) =>
      from(
        "group",
        `a failover group with the resources ${resources.map(({ name }) => name).join(", ")}, ` +
          `which can run on ${servers.join(", ")}`,
      )
    ),
    ...modulesOf(config).filter((module) => module.name === name).map(({ kind, type, description, group }) =>
      from(
        kind,
        `${KINDS[kind]} of type ${type}${group === undefined ? "" : ` in group ${group}`}: ${description}`,
      )
    ),
    ...servers.filter((server) => server.name === name).map(() => from("server", "a server of the cluster")),
  ];
}

/** Returns all names in the configuration. */
export function namesIn(config: ClusterConfig): string[] {
  return [...new Set([...config.groups, ...modulesOf(config), ...config.servers].map(({ name }) => name))];
}

// Formats explanations as text.

/** Lists all numeric codes, one per line. */
export function renderCodes(style: Style): string {
  return [
    "Error codes, which messages show as (5 : ...) or (explain 301).",
    "A warning has the code of the corresponding error plus 100.",
    "",
    ...CODES.map(({ code, title }) => `  ${style.bold(String(code).padStart(3))}  ${title}`),
    "",
    "baton explain NUMBER  lists the possible causes of a code",
    "baton explain NAME    shows the state of a group, resource, monitor, tie-breaker",
    "                      or server of the running cluster",
    "baton explain WORD    explains a journal code, such as lease-lost",
  ].join("\n");
}

/**
 * Describes one numeric code: all known causes, or those of the plugin type that reported it. Causes that match the
 * failure's symptom come first.
 */
export function renderCode(
  { entry, warning }: Meaning,
  code: number,
  style: Style,
  failed: Partial<Failed> = {},
): string {
  const { shown, others } = causesOf(entry, failed);
  const from = entry.from.includes("every") ? "every plugin type, and the agent" : entry.from.join(", ");
  return [
    `${style.bold(String(code))}: ${entry.title}${warning ? ` (the warning form of code ${entry.code})` : ""}`,
    "",
    ...wrapped(entry.meaning, "  "),
    ...wrapped(`Reported by: ${from}.`, "  "),
    ...(shown.length === 0 ? [] : ["", style.bold("Causes that match the symptom:"), ...shown.flatMap(renderCause)]),
    ...(others.length === 0
      ? []
      : shown.length === 0
      ? ["", style.bold("Possible causes, most likely first:"), ...renderCauses(others)]
      : ["", `For the other causes of this code, run: baton explain ${code}`]),
    "",
    `Useful commands: ${entry.commands.join("; ")}`,
    ...(entry.guide.length === 0 ? [] : [
      "If you are migrating from NEC EXPRESSCLUSTER, see chapter 7 of Baton's docs/guide.md. " +
      "It compares this error code with the following EXPRESSCLUSTER problems: " +
      entry.guide.map((id) => `"${guideRow(id).symptom}"`).join(", "),
    ]),
  ].join("\n");
}

/** Describes a journal code. */
export function renderReason(word: string, { meaning, todo }: ReasonEntry, style: Style): string {
  return [`${style.bold(word)}: ${meaning}`, ...(todo === undefined ? [] : ["", `What to do: ${todo}`])].join("\n");
}

/** Describes a named part of the cluster. */
export function renderExplanation(explanation: Explanation, style: Style): string {
  const { name, is, state, why, failures, reasons, todo } = explanation;
  const lines = [...wrapped(`${style.bold(name)} is ${is}`, "  ", ""), "", `State: ${style.bold(state)}`];
  for (const message of why) lines.push(...wrapped(message, "  "));
  for (const failed of failures) {
    const { of, code, message } = failed;
    const meaning = meaningOf(code);
    lines.push("", ...wrapped(style.bad(`${of === undefined ? "" : `${of} `}(${code} : ${message})`), "  ", ""));
    lines.push(
      "",
      meaning
        ? renderCode(meaning, code, style, failed)
        : `${code} is not a built-in code: it is a script's exit status, or a code of one of your drop-in plugins.`,
    );
  }
  if (reasons.length > 0) {
    lines.push("", style.bold("From the journal:"));
    for (const { time, text } of reasons) lines.push(`  ${time.slice(0, 19).replace("T", " ")} ${text}`);
  }
  lines.push("", style.bold("What to do now:"));
  lines.push(...(todo.length === 0 ? ["  nothing"] : todo.flatMap((step) => wrapped(step, "    ", "  - "))));
  return lines.join("\n");
}

/** Groups the causes under headings if they span several areas, as for a code that many plugin types report. */
function renderCauses(causes: readonly Cause[]): string[] {
  const parts = byArea(causes);
  if (parts.length === 1) return causes.flatMap(renderCause);
  return parts.flatMap(({ heading, causes }) => [
    ...(heading === undefined ? [] : [`  ${heading}:`]),
    ...causes.flatMap(renderCause),
  ]);
}

function renderCause({ what, check, remedy }: Cause): string[] {
  return [
    ...wrapped(what, "    ", "  - "),
    ...wrapped(`check: ${check}`, "      ", "    "),
    ...wrapped(`remedy: ${remedy}`, "      ", "    "),
  ];
}
