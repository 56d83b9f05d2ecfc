/**
 * Parses the options of plugins: from the values in `cluster.yaml` to those that a plugin gets.
 *
 * @module
 */
import { resolve } from "node:path";
import { parseDurationMs } from "../base/durations.ts";
import { canonicalIp } from "../base/ip_address.ts";
import { nearest } from "../base/nearest.ts";
import type { Endpoint, OptionSpec, OptionSpecs, ParsedOption, ParseOptionContext } from "./options.ts";

const LIST_ELEMENTS = {
  strings: "string",
  addresses: "address",
  endpoints: "endpoint",
  integers: "integer",
} as const satisfies Partial<Record<OptionSpec["type"], OptionSpec["type"]>>;

/** The maximum length of a list, because a plugin iterates over it on every check. */
const MAX_LIST = 256;

/**
 * Parses one value by its declaration: durations become milliseconds, endpoints `{ host, port }`, paths absolute,
 * addresses canonical. A problem is a sentence without the name of the option, which the caller adds.
 */
export function parseOption(spec: OptionSpec, value: unknown, context: ParseOptionContext): ParsedOption {
  if (spec.type === "map") return parseMap(spec, value);
  const element = LIST_ELEMENTS[spec.type as keyof typeof LIST_ELEMENTS] ??
    (spec.orList && Array.isArray(value) ? spec.type : undefined);
  if (element === undefined) return parseScalar(spec, value, context);
  if (!Array.isArray(value)) {
    return { ok: false, problem: "must be a list: write [A, B], or one value per line with a leading dash" };
  }
  if (value.length === 0) return { ok: false, problem: "is an empty list: specify at least one value" };
  if (value.length > MAX_LIST) {
    return { ok: false, problem: `has ${value.length} values: at most ${MAX_LIST} are allowed` };
  }
  const parsed: unknown[] = [];
  for (const [index, entry] of value.entries()) {
    const one = parseScalar({ ...spec, type: element }, entry, context);
    if (!one.ok) return { ok: false, problem: `list entry ${index + 1} ${one.problem}` };
    parsed.push(one.value);
  }
  return { ok: true, value: parsed };
}

const MAP_NAME = /^[A-Za-z][A-Za-z0-9_-]{0,62}$/;

/** Parses a map from names to single values. The values become text, because they are passed to programs. */
function parseMap(spec: OptionSpec, value: unknown): ParsedOption {
  if (typeof value !== "object" || value === null || Array.isArray(value)) {
    return { ok: false, problem: "must be a map: write one indented name: value pair per line" };
  }
  const entries = Object.entries(value);
  if (entries.length > MAX_LIST) {
    return { ok: false, problem: `has ${entries.length} entries: at most ${MAX_LIST} are allowed` };
  }
  const parsed: Record<string, string> = {};
  for (const [name, each] of entries) {
    if (!MAP_NAME.test(name)) {
      return {
        ok: false,
        problem: `has the invalid key ${JSON.stringify(name)}: a key must start with a letter, ` +
          "followed by at most 62 letters, digits, - or _",
      };
    }
    const text = typeof each === "string" || typeof each === "boolean" || typeof each === "number"
      ? String(each)
      : null;
    if (text === null || text.includes("\0")) {
      const shown = spec.secret ? "" : ` (got ${(JSON.stringify(each) ?? String(each)).slice(0, 80)})`;
      return { ok: false, problem: `${name} must be a string, a number, true or false${shown}` };
    }
    parsed[name] = text;
  }
  return { ok: true, value: parsed };
}

/** A problem with one option of a plugin. */
export interface OptionProblem {
  option: string;
  problem: string;
}

/** Parses all options of a plugin. Reports unknown and missing ones, and adds defaults. */
export function parseOptions(
  specs: OptionSpecs,
  values: Readonly<Record<string, unknown>>,
  context: ParseOptionContext,
): { values: Record<string, unknown>; problems: OptionProblem[] } {
  const parsed: Record<string, unknown> = {};
  const problems: OptionProblem[] = [];
  for (const option of Object.keys(values)) {
    if (Object.hasOwn(specs, option)) continue;
    const meant = nearest(option, Object.keys(specs));
    problems.push({ option, problem: `is not an option of this type${meant ? `: did you mean ${meant}?` : ""}` });
  }
  for (const [option, spec] of Object.entries(specs)) {
    const written = Object.hasOwn(values, option) ? values[option] : undefined;
    const value = written ?? spec.default;
    if (value === undefined || value === null) {
      if (spec.required) problems.push({ option, problem: `is missing: ${spec.description}` });
      continue;
    }
    const result = parseOption(spec, value, context);
    if (result.ok) parsed[option] = result.value;
    else problems.push({ option, problem: result.problem });
  }
  return { values: parsed, problems };
}

/** Parses a value that is not a list. See `parseOption`. */
function parseScalar(spec: OptionSpec, value: unknown, context: ParseOptionContext): ParsedOption {
  const parsed = parseByType(spec, value, context);
  return parsed.ok ? checkLimits(spec, value, parsed.value) : parsed;
}

function parseByType(spec: OptionSpec, value: unknown, context: ParseOptionContext): ParsedOption {
  switch (spec.type) {
    case "boolean":
      return typeof value === "boolean" ? ok(value) : wrong(spec, value, "must be true or false");
    case "integer":
      return Number.isSafeInteger(value) ? ok(value) : wrong(spec, value, "must be a whole number");
    case "number":
      return typeof value === "number" && Number.isFinite(value) ? ok(value) : wrong(spec, value, "must be a number");
    case "duration":
      return parseDuration(spec, value);
  }
  if (typeof value !== "string") {
    const quoted = typeof value === "number" || typeof value === "boolean" ? ": put quotes around it" : "";
    return wrong(spec, value, `must be a string${quoted}`);
  }
  if (value === "") return problem("is empty: set a value or remove the option");
  if (value.includes("\0")) return problem("contains a NUL character, which no program accepts: remove it");
  if (spec.secretSource && value.startsWith("file:")) return ok(resolve(context.baseDir, value.slice("file:".length)));
  switch (spec.type) {
    case "address":
      return parseAddress(spec, value);
    case "endpoint":
      return parseEndpoint(spec, value);
    case "path":
      return ok(resolve(context.baseDir, value));
    default:
      return ok(value);
  }
}

function parseDuration(spec: OptionSpec, value: unknown): ParsedOption {
  const example = "use a number with a unit, such as 500ms, 5s or 2m";
  if (value === 0 && spec.min === 0) return ok(0);
  if (typeof value === "number") return wrong(spec, value, `has no unit: ${example}`);
  const ms = typeof value === "string" ? parseDurationMs(value.trim()) : undefined;
  return ms === undefined ? wrong(spec, value, `is not a duration: ${example}`) : ok(ms);
}

function parseAddress(spec: OptionSpec, value: string): ParsedOption {
  const [bare = "", prefix] = value.split("/", 2);
  const ip = canonicalIp(bare);
  if (ip === undefined) return wrong(spec, value, "is not an IP address such as 10.1.0.20 or fd00::20");
  if (prefix !== undefined) return problem(`must be an address without a prefix length; write ${ip} instead`);
  return ok(ip);
}

function parseEndpoint(spec: OptionSpec, value: string): ParsedOption {
  const match = /^(?:\[([^\]]+)\]|([^:\s[\]]+)):(\d{1,5})$/.exec(value);
  if (match === null) {
    return wrong(spec, value, "must have the form host:port, such as 10.0.0.1:443 or [fd00::1]:443");
  }
  const [, v6, host, portText] = match;
  const port = Number(portText);
  if (port < 1 || port > 65_535) return wrong(spec, value, "has an invalid port: it must be from 1 to 65535");
  if (v6 !== undefined && !canonicalIp(v6)?.includes(":")) {
    return wrong(spec, value, "must have an IPv6 address between the brackets, as in [fd00::1]:443");
  }
  return ok({ host: v6 === undefined ? host ?? "" : canonicalIp(v6) ?? "", port } satisfies Endpoint);
}

function checkLimits(spec: OptionSpec, written: unknown, value: unknown): ParsedOption {
  if (typeof value === "number") {
    const unit = spec.type === "duration" ? " ms" : "";
    if (spec.min !== undefined && value < spec.min) return wrong(spec, written, `must be at least ${spec.min}${unit}`);
    if (spec.max !== undefined && value > spec.max) return wrong(spec, written, `must be at most ${spec.max}${unit}`);
  }
  if (spec.oneOf !== undefined && !spec.oneOf.includes(value as string | number)) {
    return wrong(spec, written, `must be one of ${spec.oneOf.join(", ")}`);
  }
  if (spec.pattern !== undefined && typeof written === "string") {
    // A sticky or global expression remembers where it stopped, so it has to start afresh for each value.
    spec.pattern.test.lastIndex = 0;
    if (!spec.pattern.test.test(written)) return wrong(spec, written, `must be ${spec.pattern.expected}`);
  }
  return ok(value);
}

function ok(value: unknown): ParsedOption {
  return { ok: true, value };
}

function problem(message: string): ParsedOption {
  return { ok: false, problem: message };
}

/** Returns a problem that quotes the written value, unless it is secret. */
function wrong(spec: OptionSpec, value: unknown, message: string): ParsedOption {
  if (spec.secret) return problem(message);
  const shown = (JSON.stringify(value) ?? String(value)).slice(0, 80);
  return problem(`${message} (got ${shown})`);
}
