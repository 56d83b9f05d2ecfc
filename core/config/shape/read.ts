/**
 * Reads the values, sections and tables of `cluster.yaml` according to their declarations (the shapes of `shape.ts`),
 * and reports whatever does not match.
 *
 * @module
 */
import { nearest } from "../../base/nearest.ts";
import type { OptionSpec } from "../../plugin/options.ts";
import { parseOption } from "../../plugin/option_values.ts";
import type { Cursor, Entry, Form } from "../document.ts";
import { canonicalValue, commandWarning } from "../near_misses.ts";
import type { Problems } from "../problem.ts";
import {
  isValueShape,
  NAME,
  type SectionShape,
  type ShapeKeys,
  type TableShape,
  type ValueShape,
  type ValuesOf,
} from "./shape.ts";

/** The context of every reader. */
export interface ReadContext {
  problems: Problems;
  /** The absolute path of the directory that contains the file. */
  baseDir: string;
  warnings?: string[];
}

/** A section that was read. */
export interface Section<Keys extends ShapeKeys> {
  at: Cursor;
  values: ValuesOf<Keys>;
  /** The YAML node of every key that is present, for further parsing and for locating problems. */
  written: ReadonlyMap<string, Cursor>;
}

const FORM_NAMES: Readonly<Record<Form, string>> = {
  map: "a map of keys",
  list: "a list",
  scalar: "a single value",
  nothing: "empty",
};

/** Reports a value of the wrong form. */
export function wrongForm(cursor: Cursor, wanted: string, context: ReadContext): void {
  if (cursor.broken) return;
  context.problems.add(cursor.place, `is ${FORM_NAMES[cursor.form]}; it must be ${wanted}`);
}

/** Returns the keys of a map. Reports any other value, and returns nothing for it. */
export function readEntries(cursor: Cursor, wanted: string, context: ReadContext): Entry[] {
  if (cursor.form === "map") return cursor.entries();
  wrongForm(cursor, wanted, context);
  return [];
}

/** Parses one value. Reports a wrong one, and returns undefined for it. */
export function readValue(cursor: Cursor, shape: ValueShape, context: ReadContext): unknown {
  const raw = rawValue(cursor, shape, context);
  if (raw === undefined) return undefined;
  const parsed = parseOption(shape, raw, context);
  const canonical = parsed.ok || typeof raw !== "string" ? undefined : canonicalValue(shape, raw);
  const read = canonical === undefined ? parsed : parseOption(shape, canonical, context);
  if (read.ok) {
    const warning = shape.command && commandWarning(read.value as string[]);
    if (warning) context.warnings?.push(`${cursor.place.keyPath}: ${warning}`);
    return read.value;
  }
  const problem = shape.command && typeof raw === "string" && canonical === undefined
    ? "contains shell syntax, but commands run without a shell; use [sh, -c, 'COMMAND LINE'], or a list of the " +
      "program and its arguments"
    : read.problem;
  const suggestion = typeof raw === "string" ? nearest(raw, (shape.oneOf ?? []).map(String)) : undefined;
  context.problems.add(
    cursor.place,
    suggestion === undefined ? problem : `${problem}; did you mean ${suggestion}?`,
  );
  return undefined;
}

/** Options are scalars, or flat lists and maps of them, so nothing nested has to be copied out of the file. */
function rawValue(cursor: Cursor, shape: OptionSpec & ValueShape, context: ReadContext): unknown {
  if (cursor.form === "scalar" && shape.verbatim) return String(cursor.typed);
  if (cursor.form === "scalar") return shape.single ? [cursor.scalar] : cursor.scalar;
  if (cursor.broken) return undefined;
  if (cursor.form === "nothing") {
    context.problems.add(
      cursor.place,
      `has no value; set a value or remove the key (meaning of the key: ${shape.description})`,
    );
    return undefined;
  }
  if (cursor.form === "map" && shape.type === "map") return rawMap(cursor, context);
  if (cursor.form === "map") {
    wrongForm(cursor, `a plain value: ${shape.description}`, context);
    return undefined;
  }
  const items = cursor.items();
  const nested = items.find((item) => item.form !== "scalar");
  if (nested === undefined) return items.map((item) => item.scalar);
  wrongForm(nested, "a single value", context);
  return undefined;
}

function rawMap(cursor: Cursor, context: ReadContext): unknown {
  const entries = cursor.entries();
  const nested = entries.find(({ value }) => value.form !== "scalar");
  if (nested === undefined) return Object.fromEntries(entries.map(({ key, value }) => [key, value.typed]));
  wrongForm(nested.value, "a single value", context);
  return undefined;
}

/** Reports an unknown key, and suggests a similar known one. */
export function unknownKey(entry: Entry, known: Iterable<string>, context: ReadContext): void {
  const names = [...known];
  const suggestion = nearest(entry.key, names);
  const advice = suggestion === undefined ? `the known keys are ${names.join(", ")}` : `did you mean ${suggestion}?`;
  context.problems.add(entry.place, `is not a known key; ${advice}`);
}

/**
 * Reads a section. `pluginOptions` names the options of a plugin that may appear next to the section's own keys; they
 * are only collected in `written`, not parsed. `any` means that the plugin could not be loaded, so that every key is
 * accepted.
 */
export function readSection<const Keys extends ShapeKeys>(
  at: Cursor,
  shape: SectionShape<Keys>,
  context: ReadContext,
  pluginOptions: readonly string[] | "any" = [],
): Section<Keys> {
  const written = new Map<string, Cursor>();
  const known = [...Object.keys(shape.keys), ...(pluginOptions === "any" ? [] : pluginOptions)];
  const isShort = shape.short !== undefined && (at.form === "scalar" || at.form === "list");
  if (isShort) written.set(shape.short!, at);
  for (const entry of isShort ? [] : readEntries(at, `a map of keys: ${shape.description}`, context)) {
    if (known.includes(entry.key)) written.set(entry.key, entry.value);
    else if (pluginOptions !== "any") unknownKey(entry, known, context);
  }
  const values: Record<string, unknown> = {};
  for (const [key, child] of Object.entries(shape.keys)) {
    const cursor = written.get(key);
    if (cursor === undefined && child.required && at.form === "map") {
      context.problems.add(at.missing(key), `is missing: ${child.description}`);
    }
    if (!isValueShape(child)) continue;
    values[key] = cursor === undefined ? undefined : readValue(cursor, child, context);
    if (values[key] === undefined && child.default !== undefined) {
      const parsed = parseOption(child, child.default, context);
      if (parsed.ok) values[key] = parsed.value;
    }
  }
  return { at, values: values as ValuesOf<Keys>, written };
}

/** Returns the entries of a table whose names are valid, and reports the others. */
export function readTable(cursor: Cursor | undefined, shape: TableShape, context: ReadContext): Entry[] {
  if (cursor === undefined || (cursor.form === "nothing" && !shape.required)) return [];
  return readEntries(cursor, `a map of names: ${shape.description}`, context).filter((entry) => {
    if (NAME.test.test(entry.key)) return true;
    context.problems.add(entry.place, `is not a valid name; it must be ${NAME.expected}`);
    return false;
  });
}
