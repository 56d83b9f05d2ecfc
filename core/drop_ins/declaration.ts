/**
 * The declaration of a drop-in plugin as plain data: everything except its functions. The plugin is loaded in a
 * separate host process, which sends this declaration to the agent.
 *
 * @module
 */
import type { Claim, MonitorDefaults, MonitorSubject, Plugin, PluginKind } from "../plugin/contract.ts";
import { parseOption } from "../plugin/option_values.ts";
import type { OptionSpec, OptionSpecs } from "../plugin/options.ts";

/** An option, with its regular expression as text. */
type OptionData = Omit<OptionSpec, "pattern"> & { pattern?: { source: string; flags: string; expected: string } };

/** The declaration of a plugin. */
export interface Declaration {
  kind: PluginKind;
  description: string;
  options: Record<string, OptionData>;
  defaults?: MonitorDefaults;
  observes?: MonitorSubject;
  address?: boolean;
  claims?: readonly Claim[];
  vote?: "weak" | "sound";
  /** The names of its functions. */
  functions: string[];
  /** The parsed defaults of its options. */
  fallback: Record<string, unknown>;
}

/** Returns the declaration of a plugin whose shape has been checked. `baseDir` is the base of relative paths. */
export function declarationOf(plugin: Plugin, baseDir: string): Declaration {
  const { kind, description, options, defaults, observes, address, claims, vote } = plugin as unknown as Declaration & {
    options: OptionSpecs;
  };
  const fallback: Record<string, unknown> = {};
  for (const [name, spec] of Object.entries(options)) {
    const parsed = spec.default === undefined ? undefined : parseOption(spec, spec.default, { baseDir });
    if (parsed?.ok) fallback[name] = parsed.value;
  }
  return {
    kind,
    description,
    options: Object.fromEntries(Object.entries(options).map(([name, spec]) => [name, optionData(spec)])),
    ...(defaults === undefined ? {} : { defaults }),
    ...(observes === undefined ? {} : { observes }),
    ...(address === undefined ? {} : { address }),
    ...(claims === undefined ? {} : { claims }),
    ...(vote === undefined ? {} : { vote }),
    functions: Object.entries(plugin).filter(([, value]) => typeof value === "function").map(([name]) => name).sort(),
    fallback,
  };
}

function optionData({ pattern, ...spec }: OptionSpec): OptionData {
  if (pattern === undefined) return spec;
  return { ...spec, pattern: { source: pattern.test.source, flags: pattern.test.flags, expected: pattern.expected } };
}

/**
 * Returns the option specs with which the agent parses the configuration. They omit the regular expressions, which
 * could run for ever; the host checks those (`validateOptions`).
 */
export function optionSpecs({ options }: Declaration): OptionSpecs {
  return Object.fromEntries(Object.entries(options).map(([name, { pattern: _, ...spec }]) => [name, spec]));
}

/** Returns true when the options have rules that only the host can check. */
export function hasOwnRules({ functions, options }: Declaration): boolean {
  return functions.includes("validate") || Object.values(options).some(({ pattern }) => pattern !== undefined);
}

/**
 * Returns why an agent that parsed its configuration with the declaration `before` can't continue with `now`, or
 * undefined if it can. New optional options, changed descriptions and changed default times are compatible.
 */
export function incompatibility(before: Declaration, now: Declaration): string | undefined {
  for (const member of ["kind", "vote", "observes", "address", "claims"] as const) {
    if (show(before[member]) !== show(now[member])) {
      return `the property \`${member}\` is now ${show(now[member])} instead of ${show(before[member])}`;
    }
  }
  const changed = [...before.functions, ...now.functions]
    .find((name) => before.functions.includes(name) !== now.functions.includes(name));
  if (changed !== undefined) {
    return now.functions.includes(changed)
      ? `the function \`${changed}\` was added`
      : `the function \`${changed}\` was removed`;
  }
  for (const [name, spec] of Object.entries(before.options)) {
    const other = now.options[name];
    if (other === undefined) return `the option \`${name}\` was removed`;
    if (rules(spec) !== rules(other)) return `the declaration of the option \`${name}\` has changed`;
  }
  const newRequired = Object.entries(now.options)
    .find(([name, { required }]) => required && !Object.hasOwn(before.options, name));
  return newRequired && `the required option \`${newRequired[0]}\` was added`;
}

/** Serializes an option without its description, so that options with equal rules compare equal. */
function rules({ description: _, ...spec }: OptionData): string {
  return JSON.stringify(Object.entries(spec).sort(([a], [b]) => a < b ? -1 : 1));
}

function show(value: unknown): string {
  return value === undefined ? "missing" : JSON.stringify(value);
}
