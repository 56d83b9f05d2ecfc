/**
 * Validates at load time that a drop-in (a plugin file that the user supplies) matches the contract in `contract.ts`.
 *
 * @module
 */
import type { PluginKind } from "./contract.ts";
import type { OptionSpec } from "./options.ts";
import { PluginError } from "./loader.ts";
import { SUBJECTS } from "./observes.ts";

const KINDS: readonly PluginKind[] = ["resource", "monitor", "quorum", "fence"];

/** The version of the contract that this program supports. */
const API = 1;

/** Members that every kind may have. */
const PREFLIGHT = { preflight: false, permissions: false } as const;

/** The functions of each kind; `true` for required ones. */
const FUNCTIONS: Readonly<Record<PluginKind, Readonly<Record<string, boolean>>>> = {
  resource: {
    activate: true,
    deactivate: true,
    check: false,
    validate: false,
    prepare: false,
    guard: false,
    kill: false,
    companion: false,
    ...PREFLIGHT,
  },
  monitor: { check: true, look: false, validate: false, ...PREFLIGHT },
  quorum: { probe: false, read: false, write: false, prepare: false, validate: false, ...PREFLIGHT },
  fence: { ready: true, stop: true, prepare: false, validate: false, ...PREFLIGHT },
};

const DATA: Readonly<Record<PluginKind, readonly string[]>> = {
  resource: ["kind", "api", "description", "options", "defaults", "address", "cloudOnly", "claims"],
  monitor: ["kind", "api", "description", "options", "defaults", "observes"],
  quorum: ["kind", "api", "description", "options", "defaults", "vote"],
  fence: ["kind", "api", "description", "options", "defaults"],
};

/** The types of options. `satisfies` keeps this list equal to the contract's. */
const OPTION_TYPES = {
  string: 1,
  integer: 1,
  number: 1,
  boolean: 1,
  duration: 1,
  address: 1,
  endpoint: 1,
  path: 1,
  strings: 1,
  addresses: 1,
  endpoints: 1,
  integers: 1,
  map: 1,
} as const satisfies Record<OptionSpec["type"], 1>;

/**
 * Checks that the default export of a drop-in is a plugin of `kind`, member by member, because no compiler has checked
 * it. Throws a {@linkcode PluginError} that names the first wrong member.
 */
export function checkShape(type: string, kind: PluginKind, plugin: unknown, file: string): void {
  const problem = shapeProblem(type, kind, plugin);
  if (problem !== undefined) throw new PluginError(type, `${file}: ${problem}`, { file });
}

function shapeProblem(type: string, kind: PluginKind, plugin: unknown): string | undefined {
  if (!isRecord(plugin)) return `its default export must be an object with kind, description, options and functions`;
  if (!KINDS.includes(plugin.kind as PluginKind)) {
    return `the property \`kind\` is ${show(plugin.kind)}: it must be one of ${KINDS.map(show).join(", ")}`;
  }
  if (plugin.kind !== kind) {
    return `"${type}" is a ${plugin.kind} plugin, but is used as a ${kind} plugin: set its \`kind\` property to ` +
      show(kind);
  }
  if (plugin.api !== undefined && plugin.api !== API) {
    return `the property \`api\` is ${show(plugin.api)}, but this Baton release supports only version ${API} of ` +
      `the plugin API; use a release that supports that version, or port the plugin to version ${API}`;
  }
  if (typeof plugin.description !== "string" || plugin.description === "") {
    return `the property \`description\` is ${show(plugin.description)}: it must be one sentence that says what ` +
      "the type does";
  }
  for (const [name, required] of Object.entries(FUNCTIONS[kind])) {
    if (plugin[name] === undefined && !required) continue;
    if (typeof plugin[name] !== "function") {
      return `the property \`${name}\` is ${show(plugin[name])}: it must be a function`;
    }
  }
  for (const name of Object.keys(plugin)) {
    if (!(name in FUNCTIONS[kind]) && !DATA[kind].includes(name)) {
      return `\`${name}\` is not a valid property of a ${kind} plugin: the valid properties are ` +
        `${[...DATA[kind], ...Object.keys(FUNCTIONS[kind])].join(", ")}`;
    }
  }
  if (kind === "quorum") {
    const problem = voteProblem(plugin);
    if (problem !== undefined) return problem;
  }
  if (plugin.observes !== undefined && !Object.keys(SUBJECTS).includes(plugin.observes as string)) {
    return `the property \`observes\` is ${show(plugin.observes)}: it must be one of ` +
      Object.keys(SUBJECTS).map(show).join(", ");
  }
  for (const flag of ["address", "cloudOnly"]) {
    const value = plugin[flag];
    if (value !== undefined && typeof value !== "boolean") {
      return `the property \`${flag}\` is ${show(value)}: it must be true or false`;
    }
  }
  return optionsProblem(plugin.options) ?? claimsProblem(plugin.claims, plugin.options) ??
    defaultsProblem(plugin.defaults);
}

/** Checks the members that depend on the kind of vote. */
function voteProblem(plugin: Record<string, unknown>): string | undefined {
  if (plugin.vote !== "weak" && plugin.vote !== "sound") {
    return `the property \`vote\` is ${show(plugin.vote)}: it must be "weak" or "sound". ` +
      'Use "weak" if the plugin only checks reachability (like ping). ' +
      'Use "sound" if the plugin works as a lock in shared storage (like S3)';
  }
  const [needed, others] = plugin.vote === "weak"
    ? [["probe"], ["read", "write", "prepare"]]
    : [["read", "write"], ["probe"]];
  for (const name of needed) {
    if (typeof plugin[name] !== "function") {
      return `the property \`${name}\` is ${show(plugin[name])}: it must be a function`;
    }
  }
  const unexpected = others.find((name) => plugin[name] !== undefined);
  return unexpected === undefined ? undefined : `the plugin declares \`vote: "${plugin.vote}"\`, which means that ` +
    `it ${plugin.vote === "weak" ? "only checks reachability" : "stores votes"}. Such a plugin must not have the ` +
    `property \`${unexpected}\``;
}

function optionsProblem(options: unknown): string | undefined {
  if (!isRecord(options)) {
    return `the property \`options\` is ${show(options)}: it must be an object ({} for no options)`;
  }
  for (const [name, spec] of Object.entries(options)) {
    const at = `options.${name}`;
    if (!isRecord(spec)) return `${at} is ${show(spec)}: it must be an object with type and description`;
    if (typeof spec.type !== "string" || !Object.hasOwn(OPTION_TYPES, spec.type)) {
      return `${at}.type is ${show(spec.type)}: it must be one of ${Object.keys(OPTION_TYPES).join(", ")}`;
    }
    if (typeof spec.description !== "string") {
      return `${at}.description is missing: describe the option in one sentence`;
    }
    if (spec.pattern !== undefined) {
      const isValid = isRecord(spec.pattern) && spec.pattern.test instanceof RegExp &&
        typeof spec.pattern.expected === "string";
      if (!isValid) return `${at}.pattern must have \`test\` (a regular expression) and \`expected\` (its description)`;
    }
    if (spec.distinct !== undefined && typeof spec.distinct !== "boolean" && typeof spec.distinct !== "string") {
      return `${at}.distinct is ${show(spec.distinct)}: it must be a boolean or a string. Use \`true\` if each ` +
        'server needs its own value for this option. A string, such as "network interface", does the same, ' +
        "and also forbids equal values in any two options that set `distinct` to that string";
    }
    if (spec.oneOf !== undefined && !Array.isArray(spec.oneOf)) return `${at}.oneOf must be a list of values`;
    for (const limit of ["min", "max", "deactivationRestMs"] as const) {
      if (spec[limit] !== undefined && typeof spec[limit] !== "number") return `${at}.${limit} must be a number`;
    }
  }
  return undefined;
}

const CLAIMS = "Baton uses `claims` to detect conflicts, such as two resources with the same IP address";

/** Checks the claims. A claim that can't be compared would let two resources use the same thing. */
function claimsProblem(claims: unknown, options: unknown): string | undefined {
  if (claims === undefined) return undefined;
  if (!Array.isArray(claims)) return `the property \`claims\` is ${show(claims)}: it must be a list. ${CLAIMS}`;
  for (const [index, claim] of claims.entries()) {
    const at = `claims[${index}]`;
    if (!isRecord(claim)) {
      return `${at} is ${show(claim)}: it must be an object such as ` +
        `{ what: "IP address", options: ["ip"], within: "cluster" }. ${CLAIMS}`;
    }
    if (typeof claim.what !== "string" || claim.what === "") {
      return `\`${at}.what\` is ${
        show(claim.what)
      }: it must say what two resources cannot share, such as "IP address". ` +
        CLAIMS;
    }
    if (!Array.isArray(claim.options) || claim.options.length === 0) {
      return `\`${at}.options\` is ${show(claim.options)}: it must list at least one option name. ` +
        'For example, ["ip"] means that no two resources may have the same value for the option `ip`';
    }
    const unexpected = claim.options.find((name) =>
      typeof name !== "string" || !Object.hasOwn(options as object, name)
    );
    if (unexpected !== undefined) {
      return `\`${at}.options\` contains ${show(unexpected)}, but the plugin has no such option. Its options are: ` +
        `${Object.keys(options as object).map(show).join(", ")}. ${CLAIMS}`;
    }
    if (claim.within !== "cluster" && claim.within !== "server") {
      return `\`${at}.within\` is ${show(claim.within)}: it must be "cluster" (the value must be unique in the ` +
        `cluster) or "server" (unique on each server). ${CLAIMS}`;
    }
  }
  return undefined;
}

function defaultsProblem(defaults: unknown): string | undefined {
  if (defaults === undefined) return undefined;
  if (!isRecord(defaults)) return `the property \`defaults\` is ${show(defaults)}: it must be an object`;
  for (const [name, value] of Object.entries(defaults)) {
    const isValid = name === "timing"
      ? value === "always" || value === "active"
      : typeof value === "number" && Number.isInteger(value) && value >= 0;
    if (!isValid) {
      return `\`defaults.${name}\` is ${show(value)}: it must be ` +
        (name === "timing" ? '"always" or "active"' : "a non-negative integer (times are in milliseconds)");
    }
  }
  return undefined;
}

function isRecord(value: unknown): value is Record<string, unknown> {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}

function show(value: unknown): string {
  if (value === undefined) return "missing";
  return (JSON.stringify(value) ?? typeof value).slice(0, 60);
}
