/**
 * Generates `docs/types.md` from the declarations of the built-in types and the catalogue of error codes.
 *
 * @module
 */
import { SYMPTOMS } from "../core/base/symptom.ts";
import { CODES } from "../core/explain/codes.ts";
import type { Plugin, PluginKind } from "../core/plugin/contract.ts";
import type { OptionSpec } from "../core/plugin/options.ts";
import { builtIns } from "../plugins/mod.ts";

const INTRODUCTION = `# Types

<!-- Made by deno task generate. -->

This page lists the built-in [resources](#resources), [monitors](#monitors),
[witnesses and tie-breakers](#witnesses-and-tie-breakers) and [fences](#fences), and the [symptoms](#symptoms) of their
failures. \`baton help TYPE\` prints the entry of one type, and [Resources](resources.md) explains what the resource
types require. Write the options of a type next to its \`type\` key:

\`\`\`yaml
vip: { type: aws-vip, ip: 10.1.0.20, createRoute: true }
\`\`\`

If you set an option marked "per server", give each server its own value under
[\`individually\`](configuration.md#syntax-and-limits). An _interconnect address_ is a server's address under
\`servers\`, and the [glossary](glossary.md) defines other terms. Each section starts with its types' defaults for the
[general keys](reference/file.md), such as timeouts.`;

/** The part of the page for one kind of type. */
interface Section {
  kind: PluginKind;
  title: string;
  /** The columns of the overview: for each field of a type's `defaults`, its key in cluster.yaml. */
  columns: Readonly<Record<string, string>>;
  /** The text below the overview. */
  legend: string;
}

const SECTIONS: readonly Section[] = [
  {
    kind: "resource",
    title: "Resources",
    columns: {
      activateTimeoutMs: "activation.timeout",
      activateRetries: "activation.retries",
      deactivateTimeoutMs: "deactivation.timeout",
    },
    legend: "Activation is the start of a resource, and deactivation its stop.",
  },
  {
    kind: "monitor",
    title: "Monitors",
    columns: {
      intervalMs: "interval",
      timeoutMs: "timeout",
      retries: "retries",
      startDelayMs: "startDelay",
      timing: "timing",
    },
    legend: "A monitor with the timing `always` also runs on standbys. With `active`, it runs only where the " +
      "monitored resource or group is active. A monitor is in error after more than `retries` consecutive failed " +
      "checks.",
  },
  {
    kind: "quorum",
    title: "Witnesses and tie-breakers",
    columns: { intervalMs: "interval", timeoutMs: "timeout" },
    legend: "These types go under the key [`quorum`](configuration.md#votes). A tie-breaker's default interval and " +
      "timeout are at most the heartbeat interval. A witness's default timeout is at most a quarter of the " +
      "[lease](configuration.md#timing).",
  },
  {
    kind: "fence",
    title: "Fences",
    columns: { intervalMs: "interval", timeoutMs: "timeout" },
    legend: "At each interval, Baton tests whether fencing would work. The timeout is how long it waits for " +
      "confirmation that the fenced server is off before it tries again.",
  },
];

/** The reasons for defaults that are not obvious, by the anchor of the type. */
const REASONS: Readonly<Record<string, string>> = {
  "aws-dns-resource": "The default `ttl` is short, so that a cached record does not outlast a slow failover. " +
    "Route 53 usually propagates a change within the default `sync`. `delete` is off because resolvers would cache " +
    "that the name does not exist.",
  "aws-vip-resource": "`createRoute` is off because " +
    "[NEC's EXPRESSCLUSTER guide](guide.md) has you create the routes manually.",
  "floating-ip-resource": "`force` is off because a duplicate address does more harm than a missing one.",
  "aws-dns-monitor":
    "Before you shorten the interval, note that Route 53 limits an account to five requests per second.",
};

/** A cause of at least this many symptoms is listed once, instead of under each of them. */
const SHARED_CAUSE_SYMPTOMS = 3;

const ALL = new Intl.ListFormat("en-GB", { type: "conjunction" });
const EITHER = new Intl.ListFormat("en-GB", { type: "disjunction" });

/** A built-in type. */
interface Entry {
  name: string;
  plugin: Plugin;
}

const code = (text: string | number): string => `\`${text}\``;
const anchorOf = ({ name, plugin }: Entry): string => `${name}-${plugin.kind}`;

/** Returns the page, before the formatter breaks its paragraphs into lines. */
export async function typesPage(): Promise<string> {
  const parts = [INTRODUCTION];
  const earlier: Entry[] = [];
  for (const section of SECTIONS) {
    const entries: Entry[] = await Promise.all(
      Object.entries(builtIns[section.kind]).sort(([a], [b]) => a < b ? -1 : 1)
        .map(async ([name, load]) => ({ name, plugin: (await load()).default })),
    );
    parts.push(`## ${section.title}`, overview(section, entries), section.legend);
    for (const entry of entries) {
      parts.push(...describeType(entry, earlier));
      earlier.push(entry);
    }
  }
  const unknown = Object.keys(REASONS)
    .filter((anchor) => !earlier.some((entry) => anchorOf(entry) === anchor));
  if (unknown.length > 0) throw new Error(`the page has text for types that do not exist: ${unknown.join(", ")}`);
  return `${[...parts, ...symptomSection()].join("\n\n")}\n`;
}

/** Returns a table whose first row is the header. Markdown can't continue a row, so each is one line of any length. */
function markdownTable(rows: readonly (readonly string[])[]): string {
  const widths = rows[0]!.map((_, column) => Math.max(...rows.map((row) => row[column]!.length)));
  return rows.toSpliced(1, 0, widths.map((width) => "-".repeat(width)))
    .map((row) => `| ${row.map((cell, column) => cell.padEnd(widths[column]!)).join(" | ")} |`).join("\n");
}

/** Returns the table of the types' defaults for the general keys. */
function overview({ columns }: Section, entries: readonly Entry[]): string {
  const row = ({ name, plugin }: Entry): string[] => {
    const { defaults = {} } = plugin as { defaults?: Record<string, number | string | undefined> };
    const isWitness = plugin.kind === "quorum" && plugin.vote === "sound";
    const cells = Object.keys(columns).map((field) => {
      const value = defaults[field];
      if (value === undefined || (isWitness && field === "intervalMs")) return "–";
      if (typeof value === "string") return code(value);
      return field.endsWith("Ms") ? `${value / 1_000}s` : String(value);
    });
    return [code(name), ...cells];
  };
  return markdownTable([["Type", ...Object.values(columns).map(code)], ...entries.map(row)]);
}

/** Returns the paragraphs for a type. An option that an earlier type has too is a link to that type. */
function describeType(entry: Entry, earlier: readonly Entry[]): string[] {
  const { name, plugin } = entry;
  // A monitor refers to the resource of the same name, if there is one.
  const candidates = [...earlier.filter((other) => other.name === name), ...earlier];
  const bySource = Map.groupBy(
    Object.entries(plugin.options),
    ([option, spec]) => candidates.find((other) => isSameOption(option, spec, other.plugin.options[option])),
  );
  const own = bySource.get(undefined) ?? [];
  const shared = [...bySource].flatMap(([source, options]) => {
    if (source === undefined) return [];
    const names = options.map(([option, spec]) => `${code(option)}${spec.required ? " (required)" : ""}`);
    return [`${ALL.format(names)} from [${code(source.name)} (${source.plugin.kind})](#${anchorOf(source)})`];
  });
  const notes = [
    shared.length === 0 ? "" : `This type ${own.length === 0 ? "takes" : "also takes"} ${shared.join(", and ")}.`,
    ...uniqueClaims(plugin),
    REASONS[anchorOf(entry)] ?? "",
  ];
  return [
    `### ${code(name)} (${plugin.kind})`,
    plugin.description,
    own.length === 0 ? "" : markdownTable([["Option", "Default", "Meaning"], ...own.map((one) => optionRow(...one))]),
    notes.filter(Boolean).join(" "),
  ].filter(Boolean);
}

function isSameOption(name: string, spec: OptionSpec, other: OptionSpec | undefined): boolean {
  return other !== undefined && optionRow(name, spec).join() === optionRow(name, other).join();
}

function optionRow(name: string, spec: OptionSpec): string[] {
  const value = spec.required ? "required" : spec.default === undefined ? "" : code(String(spec.default));
  const allowed = spec.oneOf === undefined ? "" : ` (${EITHER.format(spec.oneOf.map(code))})`;
  return [code(name), value, `${spec.description}${allowed}${spec.distinct ? "; per server" : ""}`];
}

/** Returns sentences about what no two resources may share. */
function uniqueClaims(plugin: Plugin): string[] {
  const claims = plugin.kind === "resource" ? plugin.claims ?? [] : [];
  return [...Map.groupBy(claims, ({ within }) => within)].map(([within, inScope]) => {
    const things = inScope.map(({ options }) =>
      `${options.length > 1 ? "combination of " : ""}${ALL.format(options.map(code))}`
    );
    return `No two resources${within === "server" ? " on one server" : ""} may share their ${
      EITHER.format(new Set(things))
    }.`;
  });
}

/** Returns the paragraphs that list the symptoms, each with the causes that `baton explain` gives. */
function symptomSection(): string[] {
  const causes = CODES.flatMap(({ code, causes }) =>
    causes.map(({ what, symptoms }) => ({ code, what, symptoms: SYMPTOMS.filter((one) => symptoms?.includes(one)) }))
  );
  const shared = causes.filter(({ symptoms }) => symptoms.length >= SHARED_CAUSE_SYMPTOMS);
  const entries = SYMPTOMS.map((symptom) => {
    const matches = causes.filter(({ symptoms }) => symptoms.includes(symptom));
    const codes = [...new Set(matches.map(({ code }) => code))];
    const own = [...new Set(matches.filter((cause) => !shared.includes(cause)).map(({ what }) => what))];
    const list = own.map((cause) => own.length === 1 ? ` ${cause}` : `\n  - ${cause}`).join("");
    return { symptom, text: `${codes.length === 0 ? "" : ` (${codes.join(", ")})`}${list && `:${list}`}` };
  });
  // Symptoms with the same codes and causes share an item.
  const items = [...Map.groupBy(entries, ({ text }) => text)]
    .map(([text, alike]) => `- ${alike.map(({ symptom }) => code(symptom)).join(", ")}${text}`);
  return [
    "## Symptoms",
    "A symptom is a stable name for a failure, which scripts can match. It is the `symptom` field in " +
    "`GET /api/v1/status`, in the [journal](history.md) and in the output of `baton check --json`. Each entry gives " +
    "its [error codes](reference/codes.md), and the likely causes that `baton explain` shows.",
    items.join("\n"),
    ...shared.map(({ what, symptoms }) => `${ALL.format(symptoms.map(code))} have one more cause: ${what}`),
  ];
}
