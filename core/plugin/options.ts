/**
 * The declaration of one option of a plugin. It validates the configuration, is the source of the JSON Schema for
 * editors, and is printed by `baton help TYPE`.
 */
export interface OptionSpec {
  /**
   * The type of the value:
   *
   * - `duration` is written `500ms`, `5s`, `2m` and becomes milliseconds.
   * - `address` is an IPv4 or IPv6 address without a prefix.
   * - `endpoint` is `host:port` and becomes `{ host, port }`.
   * - `path` is relative to the folder of `cluster.yaml`.
   * - `strings`, `addresses`, `endpoints` and `integers` are lists with at least one value.
   * - `map` is a map from names to single values, which become text.
   */
  type:
    | "string"
    | "integer"
    | "number"
    | "boolean"
    | "duration"
    | "address"
    | "endpoint"
    | "path"
    | "strings"
    | "addresses"
    | "endpoints"
    | "integers"
    | "map";
  /** One sentence: the meaning of the option, with its unit. */
  description: string;
  /** True for a required option. Absent: optional. */
  required?: boolean;
  /** The default, as it would be written in the file. */
  default?: unknown;
  /** The allowed values. */
  oneOf?: readonly (string | number)[];
  /** The smallest and the largest number (durations: in milliseconds). */
  min?: number;
  max?: number;
  /**
   * For a duration that a resource waits while it is deactivated: the milliseconds that it needs after that. `check`
   * refuses a time limit of the deactivation that is too short for both.
   */
  deactivationRestMs?: number;
  /** The format of a text, and its description for people. */
  pattern?: { test: RegExp; expected: string };
  /**
   * True when no two servers may have the same value, because it names something that each server has for itself. A
   * word for that thing, such as `network interface`, compares the value with all options of the file that have the
   * same word.
   */
  distinct?: boolean | string;
  /** True for `strings` that are a program and its arguments. They may be written as one line without shell signs. */
  command?: boolean;
  /** True for a single value that may also be a list of such values. The plugin gets the form that was written. */
  orList?: boolean;
  /** True for a value that is never logged or shown. */
  secret?: boolean;
  /** Only for built-in types. True for a text that locates a secret: `file:PATH` becomes the absolute path. */
  secretSource?: boolean;
  /** Only for built-in types. True for a text that may be written like a number, or as true or false. */
  verbatim?: boolean;
}

/** The options of one plugin, by name. */
export type OptionSpecs = Readonly<Record<string, OptionSpec>>;

/** A parsed `endpoint` option. */
export interface Endpoint {
  host: string;
  port: number;
}

/** A parsed value, or one sentence that says what is wrong and what would be right. */
export type ParsedOption = { ok: true; value: unknown } | { ok: false; problem: string };

/** The context of parsing. */
export interface ParseOptionContext {
  /** The absolute path of the folder of `cluster.yaml`, the base of relative `path` options. */
  baseDir: string;
}
