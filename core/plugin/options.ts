/**
 * The declaration of one plugin option. Baton uses it to validate the configuration, to generate the JSON Schema for
 * editors, and to print `baton help TYPE`.
 */
export interface OptionSpec {
  /**
   * The type of the value:
   *
   * - `duration` is written `500ms`, `5s`, `2m` and becomes milliseconds.
   * - `address` is an IPv4 or IPv6 address without a prefix.
   * - `endpoint` is `host:port` and becomes `{ host, port }`.
   * - `path` is relative to the directory of `cluster.yaml`.
   * - `strings`, `addresses`, `endpoints` and `integers` are lists with at least one value.
   * - `map` is a map from names to single values, which become strings.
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
  /** One sentence that describes the option, including its unit. */
  description: string;
  /** True if the option is required. Default: false. */
  required?: boolean;
  /** The default value, as it would be written in `cluster.yaml`. */
  default?: unknown;
  /** The allowed values. */
  oneOf?: readonly (string | number)[];
  /** `min` and `max` are the smallest and largest allowed values (in milliseconds for durations). */
  min?: number;
  max?: number;
  /**
   * For a duration that the resource waits during deactivation: how many more milliseconds the deactivation needs after
   * that wait. `baton check` rejects a deactivation timeout that is too short for both.
   */
  deactivationRestMs?: number;
  /** A regular expression that a string value must match, and a description of the format for error messages. */
  pattern?: { test: RegExp; expected: string };
  /**
   * True if every server must have a different value. Set it to the kind of thing that the value identifies, such as
   * `network interface`, to also compare it with all other options in `cluster.yaml` that declare the same kind.
   */
  distinct?: boolean | string;
  /**
   * True for a `strings` option that holds a program and its arguments. Users may then write it as a single string, if
   * it contains no shell syntax.
   */
  command?: boolean;
  /** True if the option accepts either one value or a list of values. The plugin receives the form that was written. */
  orList?: boolean;
  /** True if the value must never be logged or displayed. */
  secret?: boolean;
  /** Only for built-in types. True for a string that locates a secret: `file:PATH` becomes the absolute path. */
  secretSource?: boolean;
  /** Only for built-in types. True for a string that may be written as an unquoted number, true or false. */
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
  /** The absolute path of the directory of `cluster.yaml`, the base of relative `path` options. */
  baseDir: string;
}
