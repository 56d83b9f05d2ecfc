/**
 * The lists of `docs/types.md`: every built-in type with its options and its defaults. All of it is what the types
 * declare, but for the remarks in italics on where a default comes from: they are written by hand and kept. The
 * symptoms of failures follow.
 *
 * @module
 */
import { SYMPTOMS } from "../../../core/base/symptom.ts";
import { CODES } from "../../../core/explain/codes.ts";
import type { Plugin, PluginKind } from "../../../core/plugin/contract.ts";
import type { OptionSpec } from "../../../core/plugin/options.ts";
import { builtIns } from "../../../plugins/mod.ts";

/** Where the lists begin; what stands above is written by hand. */
export const MARK = "<!-- The lists below are generated from the type declarations. -->";

const KINDS: readonly (readonly [kind: PluginKind, title: string])[] = [
  ["resource", "Resources"],
  ["monitor", "Monitors"],
  ["quorum", "Witnesses and tie-breakers"],
  ["fence", "Fences"],
];

const EITHER = new Intl.ListFormat("en-GB", { type: "disjunction" });

/** The meaning of each general setting, by `kind name`; for the timing of a monitor, by `kind name value`. */
const MEANINGS: Readonly<Record<string, string>> = {
  "resource activation timeout": "how long a start of the resource may take",
  "resource activation retries": "how many times a failed start is retried on the same server",
  "resource deactivation timeout": "how long a stop of the resource may take",
  "monitor interval": "time between two checks",
  "monitor timeout": "how long one check may take",
  "monitor retries": "how many consecutive failed checks are tolerated before the monitor is in error",
  "monitor start delay": "delay before the first check each time the monitor starts",
  "monitor timing always": "the monitor runs at all times, including on standbys",
  "monitor timing active": "the monitor runs only on the server where the monitored resource or group is active",
  "quorum interval": "time between two probes of the tie-breaker",
  "quorum timeout": "how long one request may take",
  "fence interval": "time between two tests of whether fencing would work",
  "fence timeout": "how long Baton waits for confirmation that the fenced server is off before it tries again",
};

/** Where a default comes from, by `kind type entry`. */
type Origins = ReadonlyMap<string, string>;

/** The origins in a document. */
export function originsIn(document: string): Origins {
  const found = new Map<string, string>();
  let section = "";
  for (const paragraph of document.slice(document.indexOf(MARK)).split(/\n(?=[#\n-])/)) {
    const text = paragraph.replace(/\s+/g, " ").trim();
    const heading = /^### `([^`]+)` \((\w+)\)/.exec(text);
    if (heading) section = `${heading[2]} ${heading[1]}`;
    const [, name, origin] = /^- ([^,:]+)[,:].* _\((.*)\)_$/.exec(text) ?? [];
    if (name !== undefined) found.set(`${section} ${name}`, origin!);
  }
  return found;
}

/** The lists, with the origins as they are in the present document. */
export async function typeLists(origins: Origins): Promise<string> {
  const parts: string[] = [MARK];
  for (const [kind, title] of KINDS) {
    parts.push("", `## ${title}`);
    for (const [type, load] of Object.entries(builtIns[kind]).sort(([a], [b]) => a < b ? -1 : 1)) {
      const plugin = (await load()).default;
      const from = (entry: string) => {
        const origin = origins.get(`${kind} ${type} ${entry}`);
        return origin === undefined ? "" : ` _(${origin})_`;
      };
      parts.push("", `### \`${type}\` (${kind})`, "", plugin.description, ...claimsOf(plugin), "");
      for (const [name, spec] of Object.entries(plugin.options)) {
        parts.push(`- \`${name}\`${defaultOf(spec)}: ${describe(spec)}${from(`\`${name}\``)}`);
      }
      for (const [name, value, what] of timesOf(plugin)) {
        const full = `${name === "timing" ? `\`${value}\`` : value}${what === "" ? "" : ` (or ${what})`}`;
        parts.push(`- ${name}, default ${full}: ${meaningOf(kind, name, value)}${from(name)}`);
      }
    }
  }
  parts.push(...symptomList());
  return parts.join("\n") + "\n";
}

/** The words by which programs recognize failures, each with the causes that `baton explain` names. */
function symptomList(): string[] {
  const lines = SYMPTOMS.map((symptom) => {
    const shown = CODES.flatMap(({ code, causes }) =>
      causes.filter(({ symptoms }) => symptoms?.includes(symptom)).map(({ what }) => ({ code, what }))
    );
    const codes = [...new Set(shown.map(({ code }) => code))];
    const causes = [...new Set(shown.map(({ what }) => what))];
    const code = codes.length === 0 ? "" : `, reported with error code ${EITHER.format(codes.map(String))}`;
    const cause = causes.length > 1
      ? ` Possible causes: ${causes.map((what, index) => `(${index + 1}) ${what}`).join(" ")}`
      : causes.map((what) => ` Likely cause: ${what}`).join("");
    return `- Symptom \`${symptom}\`${code}.${cause}`;
  });
  return [
    "",
    "## Symptoms",
    "",
    "Baton reports each failure with an error code, a human-readable message and a symptom. The symptom is a stable " +
    "name that scripts can match: it is the `symptom` field in `GET /api/v1/status`, in the journal and in the " +
    "output of `baton check --json`. `baton explain` uses it to find the likely cause. Each entry below shows a " +
    "symptom, the [error codes](reference/codes.md) that it occurs with, and its possible causes.",
    "",
    ...lines,
  ];
}

/** A document without what only makes it pretty. */
export function plain(document: string): string {
  return document.split("\n").filter((line) => line.trim() !== "").map((line) => line.replace(/\s+/g, " ").trim())
    .join(" ");
}

function defaultOf(spec: OptionSpec): string {
  if (spec.required) return ", required";
  return spec.default === undefined ? "" : `, default \`${String(spec.default)}\``;
}

function describe(spec: OptionSpec): string {
  const words = spec.oneOf === undefined ? "" : ` (allowed: ${spec.oneOf.map((word) => `\`${word}\``).join(", ")})`;
  const own = spec.distinct ? "; each server needs its own value for this option" : "";
  return `${spec.description}${words}${own}`;
}

/** The things that no two resources may share. */
function claimsOf(plugin: Plugin): string[] {
  const claims = plugin.kind === "resource" ? plugin.claims ?? [] : [];
  const said = [...Map.groupBy(claims, ({ within }) => within)].map(([within, its]) => {
    const things = its.map(({ what, options }) =>
      `${what} (${options.length === 1 ? "option" : "options"} ${options.map((name) => `\`${name}\``).join(", ")})`
    );
    const where = within === "cluster" ? "in the cluster" : "on one server";
    return `No two resources ${where} may use the same ${EITHER.format(things)}.`;
  });
  return said.length === 0 ? [] : ["", `Exclusive use: ${said.join(" ")}`];
}

function meaningOf(kind: PluginKind, name: string, value: string): string {
  const meaning = MEANINGS[`${kind} ${name}`] ?? MEANINGS[`${kind} ${name} ${value}`];
  if (meaning === undefined) throw new Error(`MEANINGS does not explain the ${kind} setting "${name}"`);
  return meaning;
}

/** The times of a type, in words. */
function timesOf(plugin: Plugin): [name: string, value: string, what: string][] {
  const { defaults = {} } = plugin as { defaults?: Record<string, number | string | undefined> };
  const names: Record<string, string> = {
    activateTimeoutMs: "activation timeout",
    activateRetries: "activation retries",
    deactivateTimeoutMs: "deactivation timeout",
    intervalMs: "interval",
    timeoutMs: "timeout",
    retries: "retries",
    startDelayMs: "start delay",
    timing: "timing",
  };
  return Object.entries(names).flatMap(([key, name]) => {
    const value = defaults[key];
    if (value === undefined) return [];
    const what = plugin.kind === "quorum" ? shorterThan(key, plugin.vote === "sound") : "";
    if (what === undefined) return [];
    return [[name, key.endsWith("Ms") ? `${Number(value) / 1_000} s` : String(value), what]] as [
      string,
      string,
      string,
    ][];
  });
}

/** The default time of a tie-breaker or witness; undefined where the time means nothing. */
function shorterThan(key: string, witness: boolean): string | undefined {
  if (!witness) return "the heartbeat interval if that is shorter";
  return key === "intervalMs" ? undefined : "a quarter of the lease time if that is shorter";
}
