/**
 * Writes edited values, such as those from a form in the console, back into a YAML text. Unchanged parts keep their
 * comments and their position.
 *
 * @module
 */
import { isDeepStrictEqual } from "node:util";
import { type Document, isMap, parseDocument, stringify, visit } from "yaml";
import { withLineFeeds } from "./document.ts";

/**
 * Returns the values in a YAML text, with the servers expanded to their long form. Returns `{}` for an empty text, and
 * throws if the text is not YAML.
 */
export function valuesIn(text: string): unknown {
  const document = parsed(text);
  if (document.errors.length > 0) throw document.errors[0];
  const values = document.toJS() ?? {};
  if (!isRecord(values.servers)) return values;
  const long = (one: unknown) => typeof one === "string" || Array.isArray(one) ? { interconnect: one } : one;
  const servers = Object.entries(values.servers).map(([name, one]) => [name, long(one)]);
  return { ...values, servers: Object.fromEntries(servers) };
}

/** Returns `text`, edited so that it contains `values`. */
export function editedText(text: string, values: unknown): string {
  const before = valuesIn(text);
  if (isDeepStrictEqual(before, values)) return text;
  const document = parsed(text);
  edit(document, [], before, values);
  try {
    const edited = document.toString({ lineWidth: 0 });
    if (isDeepStrictEqual(valuesIn(edited), values)) return edited;
  } catch {
    // The edit removed an anchor that an alias needs.
  }
  // The edit affected an anchor, and so its aliases too. Rewrite the text, because correct values matter more than
  // comments.
  return stringify(values, { lineWidth: 0 });
}

/**
 * Parses a text. A number that would be serialized differently, such as `0027`, becomes a string, so that it stays as
 * typed.
 */
function parsed(text: string): Document {
  const document: Document = parseDocument(withLineFeeds(text), { merge: true });
  visit(document, {
    Scalar(_, node) {
      const isChanged = typeof node.value === "number" && /^[\d.]+$/.test(node.source ?? "") &&
        String(node.value) !== node.source;
      if (isChanged) node.value = node.source;
    },
  });
  return document;
}

function edit(document: Document, path: string[], before: unknown, after: unknown): void {
  if (isDeepStrictEqual(before, after)) return;
  const node = path.length === 0 ? document.contents : document.getIn(path, true);
  if (isMap(node) && isRecord(before) && isRecord(after)) {
    for (const key of Object.keys(before)) if (!Object.hasOwn(after, key)) node.delete(key);
    for (const [key, value] of Object.entries(after)) edit(document, [...path, key], before[key], value);
  } else if (path.length === 0) document.contents = document.createNode(after);
  // A scalar is stored in the existing node, which keeps its comment.
  else document.setIn(path, typeof after === "object" ? document.createNode(after) : after);
}

function isRecord(value: unknown): value is Record<string, unknown> {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}
