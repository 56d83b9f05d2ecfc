/**
 * Parses and validates a plugin's options in `cluster.yaml` for each server: the common values, overlaid with the
 * server's own under `individually`.
 *
 * @module
 */
import { AUTO_ENI } from "../aws/own_interfaces.ts";
import type { PluginKind } from "../plugin/contract.ts";
import type { OptionSpecs } from "../plugin/options.ts";
import { parseOption } from "../plugin/option_values.ts";
import type { PluginOf } from "../plugin/registry.ts";
import { FAULT_CODES } from "../base/fault.ts";
import type { PerServer, WrittenOptions } from "./config.ts";
import type { FileContext } from "./context.ts";
import type { Cursor } from "./document.ts";
import type { Place } from "./problem.ts";
import { unknownName } from "./names.ts";
import { readEntries, readValue, unknownKey } from "./shape/read.ts";
import type { IndividuallyShape } from "./shape/shape.ts";

export const INDIVIDUALLY_SHAPE = {
  form: "individually",
  description: "per-server overrides of the type's options, such as { server2: { eni: eni-5a3a7902 } }",
} as const satisfies IndividuallyShape;

/** The parameters of `readPerServer`. */
export interface PerServerRequest {
  /** The section with the options. */
  at: Cursor;
  written: ReadonlyMap<string, Cursor>;
  specs: OptionSpecs;
  /** The servers for which the options are needed. */
  servers: readonly string[];
  /** Keys that can't differ between servers; used for a better message. */
  commonKeys: readonly string[];
  /** Values that are not in the file: those that a resource passes to its companion monitor. */
  given?: PerServer;
  // deno-lint-ignore no-explicit-any -- each plugin has options of its own type; the values were parsed by its own specs.
  validate?: (options: any) => string[] | Promise<string[]>;
}

/** Returns a plugin's validation function, whether the plugin runs in this process or in a drop-in host. */
export function validatorOf(plugin: PluginOf<PluginKind>): PerServerRequest["validate"] {
  return plugin.remote ? plugin.remote.validate : plugin.validate?.bind(plugin);
}

type Values = Record<string, unknown>;

/** Parsed values, and the names of the options whose values are invalid. */
interface Layer {
  values: Values;
  broken: Set<string>;
}

/** Reads the options of a plugin for every server. */
export async function readPerServer(request: PerServerRequest, context: FileContext): Promise<PerServer> {
  const { at, specs, servers } = request;
  const common = readLayer(request.written, specs, context);
  const own = readIndividually(request, context);
  const result = new Map<string, Values>();
  const lacking = new Map<string, string[]>();
  const validServers = new Set<string>();
  const fallback = defaults(specs, at, context);
  for (const server of servers) {
    const layer = own.get(server) ?? { values: {}, broken: new Set() };
    const values: Values = { ...fallback, ...known(specs, request.given?.get(server)), ...common.values };
    Object.assign(values, layer.values);
    let complete = true;
    for (const [name, spec] of Object.entries(specs)) {
      const broken = layer.broken.has(name) || (common.broken.has(name) && !Object.hasOwn(layer.values, name));
      if (broken) complete = false;
      else if (spec.required && values[name] === undefined) {
        complete = false;
        lacking.set(name, [...lacking.get(name) ?? [], server]);
      }
    }
    if (complete) validServers.add(server);
    result.set(server, values);
  }
  for (const [name, missing] of lacking) {
    const description = specs[name]?.description ?? "";
    const everywhere = missing.length === servers.length;
    const message = everywhere
      ? `is missing: ${description}`
      : `is missing for ${missing.join(", ")} (meaning of the key: ${description}). Set the key here for all ` +
        `servers, or under \`individually.${missing[0]}\` for ${missing[0]} alone`;
    context.problems.add(at.missing(name), message);
  }
  reportSharedValues(request, result, context);
  await validateEach(request, result, validServers, context);
  return result;
}

/** Returns, for each server, the options that a section sets explicitly. */
export function writtenOptions(
  { written, specs, servers }: Pick<PerServerRequest, "written" | "specs" | "servers">,
): WrittenOptions {
  return new Map(servers.map((server) => {
    const own = written.get("individually")?.get(server);
    const names = Object.keys(specs).filter((name) => written.has(name) || own?.get(name) !== undefined);
    return [server, new Map(names.map((name) => [name, written.has(name) ? "common" : "individually"]))];
  }));
}

function readLayer(written: ReadonlyMap<string, Cursor>, specs: OptionSpecs, context: FileContext): Layer {
  const layer: Layer = { values: {}, broken: new Set() };
  for (const [name, spec] of Object.entries(specs)) {
    const cursor = written.get(name);
    if (cursor === undefined) continue;
    const value = readValue(cursor, spec, context);
    if (value === undefined) layer.broken.add(name);
    else layer.values[name] = value;
  }
  return layer;
}

function readIndividually(request: PerServerRequest, context: FileContext): Map<string, Layer> {
  const layers = new Map<string, Layer>();
  const at = request.written.get("individually");
  if (at === undefined) return layers;
  for (const { key: server, place, value } of readEntries(at, "a map from servers to options", context)) {
    if (!context.servers.includes(server)) {
      context.problems.add(place, unknownName("server", server, context.servers), FAULT_CODES.fileName);
      continue;
    }
    if (!request.servers.includes(server)) {
      context.warnings.push(
        `${place.keyPath}: these options for ${server} have no effect, because ${request.at.place.keyPath} runs ` +
          `only on ${request.servers.join(", ")}`,
      );
    }
    const written = new Map<string, Cursor>();
    for (const entry of readEntries(value, "a map of options", context)) {
      if (Object.hasOwn(request.specs, entry.key)) written.set(entry.key, entry.value);
      else if (request.commonKeys.includes(entry.key)) {
        context.problems.add(
          entry.place,
          "must be the same on all servers; move this key out of `individually`, which accepts only " +
            "type-specific options",
        );
      } else unknownKey(entry, Object.keys(request.specs), context);
    }
    layers.set(server, readLayer(written, request.specs, context));
  }
  return layers;
}

/** Filters the values passed by a resource down to those that its monitor has options for. */
function known(specs: OptionSpecs, given: Readonly<Values> = {}): Values {
  return Object.fromEntries(
    Object.keys(specs).flatMap((name) => given[name] === undefined ? [] : [[name, given[name]]]),
  );
}

function defaults(specs: OptionSpecs, at: Cursor, context: FileContext): Values {
  const values: Values = {};
  for (const [name, spec] of Object.entries(specs)) {
    if (spec.default === undefined) continue;
    const parsed = parseOption(spec, spec.default, context);
    if (parsed.ok) values[name] = parsed.value;
    else {context.problems.add(
        at.missing(name),
        `has an invalid default in its plugin: ${parsed.problem}`,
        FAULT_CODES.fileType,
      );}
  }
  return values;
}

/** Reports servers that have the same value for an option that must differ between servers. */
function reportSharedValues({ at, specs }: PerServerRequest, values: PerServer, context: FileContext): void {
  for (const [name, spec] of Object.entries(specs)) {
    if (!spec.distinct) continue;
    const shown = (value: unknown) => spec.secret ? "the same value" : String(value);
    const owners = new Map<unknown, string>();
    let shared = false;
    for (const [server, options] of values) {
      const value = options[name];
      if (value === AUTO_ENI) continue;
      const owner = owners.get(value);
      if (value !== undefined && owner !== undefined) {
        shared = true;
        context.problems.add(
          at.missing(name),
          `is ${shown(value)} for both ${owner} and ${server}, but each server needs its own value`,
          FAULT_CODES.fileName,
        );
      } else owners.set(value, server);
    }
    if (shared || typeof spec.distinct !== "string") continue;
    for (const [value, server] of owners) {
      if (value !== undefined) {
        context.distinctValues.claim(spec.distinct, value, shown(value), server, optionPlace(at, name, server));
      }
    }
  }
}

/** Returns the location of the value that an option has for one server. */
export function optionPlace(at: Cursor, option: string, server: string): Place {
  return (at.get("individually")?.get(server)?.get(option) ?? at.get(option))?.place ?? at.missing(option);
}

/** Runs the plugin's own validation. A message that applies to several servers is reported once. */
async function validateEach(
  request: PerServerRequest,
  values: PerServer,
  validServers: Set<string>,
  context: FileContext,
): Promise<void> {
  const serversByMessage = new Map<string, string[]>();
  for (const server of validServers) {
    for (const message of await validateSafely(request, values.get(server) ?? {})) {
      serversByMessage.set(message, [...serversByMessage.get(message) ?? [], server]);
    }
  }
  for (const [message, servers] of serversByMessage) {
    const where = servers.length === request.servers.length ? "" : ` (${servers.join(", ")})`;
    context.problems.add(request.at.keyPlace, `${message}${where}`, FAULT_CODES.fileType);
  }
}

async function validateSafely(request: PerServerRequest, options: Values): Promise<string[]> {
  if (request.validate === undefined) return [];
  try {
    return await request.validate(options);
  } catch (error) {
    // A bug in a drop-in must be reported as a configuration problem, and not crash the agent.
    return [`the plugin's validate function failed: ${error instanceof Error ? error.message : String(error)}`];
  }
}
