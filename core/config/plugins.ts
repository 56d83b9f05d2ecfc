/**
 * Parses the `plugins` section of `cluster.yaml`: the permissions and memory limits of drop-ins (user-supplied
 * plugins).
 *
 * @module
 */
import { join } from "node:path";
import { type Allow, DEFAULT_MEMORY_MB, type PluginSettings } from "../plugin/settings.ts";
import type { Cursor } from "./document.ts";
import { type ReadContext, readSection, readTable } from "./shape/read.ts";
import type { SectionShape, ShapeKeys, TableShape } from "./shape/shape.ts";

/** Keywords that may be written instead of a list. */
const WORDS: Readonly<Record<string, boolean>> = { all: true, none: false };

const ALLOW_KEYS = {
  net: {
    type: "strings",
    single: true,
    description:
      "hosts that the drop-in plugin may connect to: a list such as [db1, db2:5432], all, or none; default: all",
  },
  run: {
    type: "strings",
    single: true,
    description: "programs that the drop-in plugin may run, spelled exactly as in its exec calls: a list, " +
      "all, or none; default: none",
  },
  read: {
    type: "strings",
    single: true,
    description: "absolute paths that the drop-in plugin may read in addition to its own directory: a list, " +
      "all, or none; default: none",
  },
  env: {
    type: "strings",
    single: true,
    description: "environment variables that the drop-in plugin may read: a list, all, or none; default: none",
  },
} as const satisfies ShapeKeys;

const ALLOW: SectionShape<typeof ALLOW_KEYS> = {
  form: "section",
  description: "permissions granted to the drop-in plugin",
  keys: ALLOW_KEYS,
};

const KEYS = {
  allow: ALLOW,
  memory: {
    type: "integer",
    min: 96,
    max: 16_384,
    default: DEFAULT_MEMORY_MB,
    description: `memory limit of the drop-in plugin's process in MiB, of which the runtime uses about 60; ` +
      `default: ${DEFAULT_MEMORY_MB}`,
  },
} as const satisfies ShapeKeys;

export const PLUGINS_SHAPE = {
  form: "table",
  description: "permissions and memory limits of drop-in plugins (plugins that you add yourself), by type name; " +
    "built-in types need no entry",
  of: {
    form: "section",
    description: "permissions and memory limit of one drop-in plugin",
    keys: KEYS,
  } as SectionShape<
    typeof KEYS
  >,
} as const satisfies TableShape;

/** The settings of each drop-in type. */
export class PluginTypes {
  readonly #written = new Map<string, PluginSettings>();
  readonly #unused = new Set<string>();

  constructor(at: Cursor | undefined, private readonly stateDir: string, context: ReadContext) {
    for (const { key, value } of readTable(at, PLUGINS_SHAPE, context)) {
      const { values, written } = readSection(value, PLUGINS_SHAPE.of, context);
      const allowAt = written.get("allow");
      const allow = allowAt === undefined ? {} : readAllow(allowAt, context);
      this.#written.set(key, { allow, memoryMb: values.memory, ...this.#directories() });
      this.#unused.add(key);
    }
  }

  /** The settings of the types that are listed under `plugins`. */
  get written(): ReadonlyMap<string, PluginSettings> {
    return this.#written;
  }

  /** Returns the settings of a type. */
  settings(type: string): PluginSettings {
    this.#unused.delete(type);
    return this.#written.get(type) ?? { allow: {}, memoryMb: DEFAULT_MEMORY_MB, ...this.#directories() };
  }

  /** Returns a warning for each listed type that nothing uses. */
  warnings(): string[] {
    return [...this.#unused].map((type) => `plugins.${type}: nothing in the configuration uses the type ${type}`);
  }

  #directories(): { stateDir: string } {
    return { stateDir: join(this.stateDir, "plugins") };
  }
}

function readAllow(at: Cursor, context: ReadContext): Allow {
  const { values } = readSection(at, ALLOW, context);
  const allow: { -readonly [Key in keyof Allow]: Allow[Key] } = {};
  for (const name of ["net", "run", "read", "env"] as const) {
    const list = values[name];
    if (list === undefined) continue;
    const word = list.length === 1 ? WORDS[list[0]!] : undefined;
    allow[name] = word ?? list;
  }
  return allow;
}
