/**
 * The types ("shapes") with which the keys of `cluster.yaml` are declared. The same declarations validate the file and
 * generate the JSON Schema for editors, so that the two can't differ.
 *
 * @module
 */
import type { PluginKind } from "../../plugin/contract.ts";
import type { Endpoint, OptionSpec } from "../../plugin/options.ts";

/** A value, declared like an option of a plugin. */
export interface ValueShape extends OptionSpec {
  /** A list with one value may be written without brackets. */
  single?: boolean;
}

/** A map with known keys. */
export interface SectionShape<Keys extends ShapeKeys = ShapeKeys> {
  form: "section";
  description: string;
  required?: boolean;
  keys: Keys;
  /** The value of this key may be written in place of the whole section. */
  short?: string;
  /** The key `type` names a plugin of this kind, whose options are written beside the other keys. */
  plugin?: PluginKind;
  /** The options of a plugin that is named elsewhere are written beside the other keys. */
  open?: boolean;
  /**
   * Keys that are newer than release 0.1.0. If a plugin has an option with such a name, the option takes precedence and
   * the key is not available.
   */
  newerKeys?: readonly string[];
  /** Options that the plugin requires, but that may be omitted here because Baton supplies a default. */
  defaultedOptions?: readonly string[];
}

/** A map from names that the user chooses to sections. */
export interface TableShape {
  form: "table";
  description: string;
  required?: boolean;
  of: SectionShape;
}

/** A map from server names to options of the plugin. */
export interface IndividuallyShape {
  form: "individually";
  description: string;
  required?: boolean;
}

/** A single value (`word`), or a section. */
export interface WordOrSectionShape {
  form: "word-or-section";
  description: string;
  required?: boolean;
  word: ValueShape;
  section: SectionShape;
}

/** A list whose elements are words or sections. A single element may be written without brackets. */
export interface ListShape {
  form: "list";
  description: string;
  required?: boolean;
  word: ValueShape;
  section: SectionShape;
}

/** The declaration of a key's value. */
export type Shape = ValueShape | SectionShape | TableShape | IndividuallyShape | WordOrSectionShape | ListShape;

/** The declarations of a section's keys. */
export type ShapeKeys = Readonly<Record<string, Shape>>;

/** Returns true for a plain value. */
export function isValueShape(shape: Shape): shape is ValueShape {
  return !("form" in shape);
}

interface TypeOfOption {
  string: string;
  integer: number;
  number: number;
  boolean: boolean;
  duration: number;
  address: string;
  endpoint: Endpoint;
  path: string;
  strings: string[];
  addresses: string[];
  endpoints: Endpoint[];
  integers: number[];
  map: Record<string, string>;
}

type ValueOf<S> = S extends { oneOf: readonly (infer Word)[] } ? Word
  : S extends { type: infer T extends keyof TypeOfOption } ? TypeOfOption[T]
  : never;

/**
 * The parsed values of a section. Those without a default may be undefined: missing, or invalid and already reported.
 */
export type ValuesOf<Keys> = {
  -readonly [K in keyof Keys as Keys[K] extends { form: string } ? never : K]: Keys[K] extends { default: unknown }
    ? ValueOf<Keys[K]>
    : ValueOf<Keys[K]> | undefined;
};

/** The format of the names that users choose for servers, groups, resources, monitors and tie-breakers. */
export const NAME = {
  test: /^[A-Za-z0-9][A-Za-z0-9._-]{0,62}$/,
  expected: "a name of at most 63 letters, digits, dots, dashes and underscores that starts with a letter or digit",
} as const;
