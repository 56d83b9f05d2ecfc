/**
 * Parses the YAML of a configuration file, and keeps the location (`Place`) of every value for error messages.
 *
 * @module
 */
import { type Document, isAlias, isMap, isScalar, isSeq, LineCounter, type Node, parseDocument, visit } from "yaml";
import { FAULT_CODES } from "../base/fault.ts";
import { currentKey } from "../compat/keys.ts";
import { lookAlike, valueWarning } from "./near_misses.ts";
import type { Place, Problems } from "./problem.ts";

/** The size limit of a configuration file: far more than 32 servers with hundreds of resources need. */
export const MAX_FILE_BYTES = 256 * 1024;

/** The form of a value in the file. */
export type Form = "map" | "list" | "scalar" | "nothing";

/** A key of a map with its value. */
export interface Entry {
  key: string;
  /** The location of the key. */
  place: Place;
  value: Cursor;
}

/**
 * The maximum number of maps that one map may merge (`<<`), directly or indirectly. Without a limit, cyclic or repeated
 * merges would never finish.
 */
const MAX_MERGES = 64;

interface Source {
  text: string;
  document: Document;
  /** Alias -> the value of its anchor. */
  anchored: Map<Node, Node | undefined>;
  lines: LineCounter;
  problems: Problems;
}

/** A value in the YAML document, with its location. */
export class Cursor {
  readonly form: Form;
  /** True for an alias whose anchor is missing, which has already been reported. */
  readonly broken: boolean;
  readonly #node: Node | null;
  /** Cached, so that a problem with a key is reported only once however often the map is read. */
  #entries: Entry[] | undefined;

  constructor(
    private readonly source: Source,
    node: Node | null,
    private readonly path: readonly string[],
    private readonly offset: number,
    /** The location of this value's key, for problems with the value as a whole. */
    readonly keyPlace: Place,
  ) {
    this.#node = isAlias(node) ? source.anchored.get(node) ?? null : node;
    this.broken = isAlias(node) && this.#node === null;
    if (isAlias(node) && this.broken) {
      source.problems.add(
        this.place,
        `the alias *${node.source} has no anchor; put &${node.source} before the value that it refers to`,
        FAULT_CODES.fileText,
      );
    }
    this.form = isMap(this.#node)
      ? "map"
      : isSeq(this.#node)
      ? "list"
      : isScalar(this.#node) && this.#node.value !== null
      ? "scalar"
      : "nothing";
  }

  /** The location of the value, or of its key when there is no value. */
  get place(): Place {
    if (this.form === "nothing" && !this.broken) return this.keyPlace;
    return placeAt(this.source, this.offset, this.path);
  }

  /** Returns the location at which to report a key that is missing from this map. */
  missing(key: string): Place {
    return { ...this.keyPlace, keyPath: [...this.path, key].join(".") };
  }

  /** The value of a scalar. */
  get scalar(): string | number | boolean | null {
    if (!isScalar(this.#node)) return null;
    const { value, source } = this.#node;
    if (typeof value === "string" || typeof value === "number" || typeof value === "boolean") return value;
    return source === undefined || value === null ? null : source;
  }

  /** The value of a scalar, but a number as it was typed: `9.10`, `0027`. */
  get typed(): string | boolean | null {
    const { scalar } = this;
    return typeof scalar === "number" ? (isScalar(this.#node) && this.#node.source) || String(scalar) : scalar;
  }

  /** Returns a warning, with its key path, for each string in the document that is probably a mistake. */
  suspiciousValues(): string[] {
    const found: string[] = [];
    visit(this.source.document, {
      Scalar: (role, { value, range }, parents) => {
        if (role === "key" || typeof value !== "string" || !range) return;
        const keys = parents.flatMap((one) => "key" in one && isScalar(one.key) ? [String(one.key.value)] : []);
        const warning = valueWarning(keys.at(-1) ?? "", value, this.source.text.slice(range[0], range[1]));
        if (warning !== undefined) found.push(`${keys.join(".")}: ${warning}`);
      },
    });
    return [...new Set(found)];
  }

  /** Returns the value of a key of a map. */
  get(key: string): Cursor | undefined {
    return this.entries().find((entry) => entry.key === key)?.value;
  }

  /** Returns the elements of a list. */
  items(): Cursor[] {
    if (!isSeq(this.#node)) return [];
    return this.#node.items.map((item, index) => {
      const node = item as Node | null;
      const path = [...this.path, String(index + 1)];
      const offset = node?.range?.[0] ?? this.offset;
      return new Cursor(this.source, node, path, offset, placeAt(this.source, offset, path));
    });
  }

  /**
   * Returns the keys of a map with their values. Reports and drops duplicate keys, and keys that are not plain text.
   */
  entries(): Entry[] {
    this.#entries ??= this.#readEntries();
    return this.#entries;
  }

  #readEntries(merges = { left: MAX_MERGES }): Entry[] {
    if (!isMap(this.#node)) return [];
    const entries = new Map<string, Entry>();
    for (const pair of this.#node.items) {
      const keyNode = pair.key as Node | null;
      const keyOffset = keyNode?.range?.[0] ?? this.offset;
      const written = isScalar(keyNode) ? keyNode.source ?? String(keyNode.value) : undefined;
      if (written === undefined || written === "") {
        this.source.problems.add(
          placeAt(this.source, keyOffset, this.path),
          isMap(keyNode)
            ? "contains an unexpanded template placeholder ({{ }})"
            : "has a key that is empty or not plain text; use the form `name: value`",
          FAULT_CODES.fileText,
        );
        continue;
      }
      const key = currentKey(this.path, written);
      // Problems show the key as it is written, even if that is an outdated name for it.
      const path = [...this.path, written];
      const place = placeAt(this.source, keyOffset, path);
      const first = entries.get(key);
      if (first !== undefined) {
        const message = `is a duplicate key; remove it here or in line ${first.place.line}`;
        this.source.problems.add(place, message);
        continue;
      }
      const node = pair.value as Node | null;
      entries.set(key, {
        key,
        place,
        value: new Cursor(this.source, node, path, node?.range?.[0] ?? keyOffset, place),
      });
    }
    const merged = entries.get("<<");
    if (merged === undefined) return [...entries.values()];
    entries.delete("<<");
    // The map's own keys take precedence, then the merged maps in their order.
    const all = new Map<string, Entry>();
    for (const map of merged.value.form === "list" ? merged.value.items() : [merged.value]) {
      const isMergeable = map.form === "map" && merges.left-- > 0;
      if (!isMergeable && !map.broken && merges.left >= -1) {
        this.source.problems.add(
          merged.place,
          `a YAML merge key accepts only other maps, and at most ${MAX_MERGES} of them`,
        );
      }
      if (!isMergeable) continue;
      const inner = new Cursor(this.source, map.#node, this.path, map.offset, this.keyPlace);
      for (const entry of inner.#readEntries(merges)) if (!all.has(entry.key)) all.set(entry.key, entry);
    }
    return [...new Map([...all, ...entries]).values()];
  }
}

function placeAt(source: Source, offset: number, path: readonly string[]): Place {
  const { line, col } = source.lines.linePos(offset);
  return { line, column: col, keyPath: path.join(".") };
}

/** Converts CR-only line endings to LF, which the YAML parser understands. */
export function withLineFeeds(text: string): string {
  return text.trimEnd().includes("\n") ? text : text.replace(/\r(?!\n)/g, "\n");
}

/** Resolves all aliases in one traversal. The library would traverse the whole document for each alias. */
function anchorsOf(document: Document): Source["anchored"] {
  const [latest, anchored] = [new Map<string, Node>(), new Map<Node, Node | undefined>()];
  visit(document, {
    Node(_, node) {
      if (isAlias(node)) anchored.set(node, latest.get(node.source));
      else if (node.anchor) latest.set(node.anchor, node);
    },
  });
  return anchored;
}

/** Messages for parser errors that name their usual cause. */
const CAUSES: Readonly<Record<string, string>> = {
  MULTIPLE_DOCS: "the file contains more than one YAML document; remove the line ---",
  BAD_DQ_ESCAPE: "a backslash starts an escape sequence in double quotes; put Windows paths in single quotes",
};

/** Returns the top level of a file, or undefined when it is not YAML; `problems` then has the reasons. */
export function parseYaml(saved: string, problems: Problems): Cursor | undefined {
  const text = withLineFeeds(saved);
  const written = text.split("\n");
  problems.causeIn = (line) => lookAlike(written[line - 1]?.replace(/(?:^|\s)#.*/, "") ?? "");
  const lines = new LineCounter();
  let document: Document;
  try {
    // This module checks for duplicate keys itself, so that it can report the location of the first one.
    document = parseDocument(text, { lineCounter: lines, prettyErrors: false, uniqueKeys: false, schema: "core" });
  } catch (error) {
    const reason = error instanceof RangeError ? "it is nested too deeply" : (error as Error).message;
    problems.add(
      { line: 1, column: 1, keyPath: "" },
      `is not valid YAML: ${reason}; see examples/vip.yaml`,
      FAULT_CODES.fileText,
    );
    return undefined;
  }
  const source: Source = { text, document, anchored: anchorsOf(document), lines, problems };
  for (const error of [...document.errors, ...document.warnings]) {
    const reason = CAUSES[error.code] ?? error.message;
    problems.add(placeAt(source, error.pos[0], []), `can't be parsed as YAML: ${reason}`, FAULT_CODES.fileText);
  }
  if (problems.count > 0) return undefined;
  const top = { line: 1, column: 1, keyPath: "" };
  const cursor = new Cursor(source, document.contents, [], document.contents?.range?.[0] ?? 0, top);
  if (cursor.form === "map") return cursor;
  const seen = cursor.form === "nothing" ? "is empty" : `is a ${cursor.form}, not a map of keys`;
  problems.add(
    top,
    `${seen}; it must have the keys cluster, servers and groups, as in examples/vip.yaml`,
    FAULT_CODES.fileText,
  );
  return undefined;
}
