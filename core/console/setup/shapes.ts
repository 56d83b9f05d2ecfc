/**
 * Decides from the JSON Schema of `cluster.yaml` which kind of form field a key gets in the setup wizard. So a new key
 * or type needs no change here.
 *
 * @module
 */

/** The parts of a JSON Schema that `core/config/json_schema.ts` writes. */
export interface Schema {
  type?: string;
  description?: string;
  default?: unknown;
  const?: string;
  enum?: string[];
  required?: string[];
  properties?: Record<string, Schema | true>;
  additionalProperties?: Schema | boolean;
  items?: Schema;
  anyOf?: Schema[];
  allOf?: { if?: { properties: { type: Schema } }; then?: Schema }[];
}

export type Values = Record<string, unknown>;

/** The kind of field for a value. */
export type Shape =
  | { is: "keys"; keys: Record<string, Schema>; required: string[] }
  | { is: "named"; each: Schema }
  | { is: "choice"; choices: (string | boolean)[] }
  /** `single`: a single line is written as a string instead of a list. `json`: a line may be a number or an object. */
  | { is: "lines"; single: boolean; json: boolean }
  | { is: "text" | "number" | "fixed" };

export function isValues(value: unknown): value is Values {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}

const branchesOf = (schema: Schema): Schema[] => schema.type ? [schema] : schema.anyOf?.flatMap(branchesOf) ?? [];

/** Returns the kind of field. If the schema allows several, the current value decides, or else the simplest is used. */
export function shapeOf(schema: Schema, value: unknown): Shape {
  const branches = branchesOf(schema);
  const of = (type: string) => branches.find((branch) => branch.type === type);
  const object = of("object");
  if (object && (isValues(value) || branches.length === 1)) return objectShape(object, isValues(value) ? value : {});
  if (isValues(value)) return { is: "fixed" };
  const list = of("array");
  if (list) {
    const json = branchesOf(list.items ?? {}).some(({ type }) => type !== "string");
    return { is: "lines", single: of("string") !== undefined, json };
  }
  const [first = {}] = branches;
  const choices = first.type === "boolean"
    ? [true, false]
    : first.enum ?? first.anyOf?.flatMap((one) => one.const ?? []);
  // The value may name a drop-in (a user's plugin), which the schema does not list.
  if (choices?.length) {
    return { is: "choice", choices: [...new Set([...choices, ...[value ?? []].flat() as string[]])] };
  }
  return { is: first.type === "integer" || first.type === "number" ? "number" : "text" };
}

function objectShape(schema: Schema, value: Values): Shape {
  const { properties, additionalProperties: each } = schema;
  if (properties === undefined) return typeof each === "object" ? { is: "named", each } : { is: "fixed" };
  const own = schema.allOf?.find((one) => one.if?.properties.type.const === value["type"])?.then ?? {};
  const declared = [...Object.entries(properties), ...Object.entries(own.properties ?? {})];
  const keys: Record<string, Schema> = Object.fromEntries(declared.filter(([, one]) => one !== true)) as never;
  // Include keys that the schema does not know, so that they can be corrected.
  for (const key of Object.keys(value)) keys[key] ??= {};
  const required = [schema, own, ...own.anyOf ?? [], ...own.allOf?.flatMap((one) => (one as Schema).anyOf ?? []) ?? []]
    .flatMap((one) => one.required ?? []).filter((key) => key !== "individually");
  return { is: "keys", keys, required };
}

/** Returns the text of a field for a value. */
export function textOf(value: unknown): string {
  return [value ?? []].flat().map((item) => isValues(item) ? JSON.stringify(item) : item).join("\n");
}

/**
 * Returns the configuration value for a field's text; undefined if it is empty. Invalid values are reported by the
 * later validation.
 */
export function valueOf(text: string, shape: Shape): unknown {
  if (text.trim() === "") return undefined;
  if (shape.is === "choice") return shape.choices.find((choice) => String(choice) === text);
  if (shape.is === "number" && Number.isFinite(Number(text))) return Number(text);
  if (shape.is !== "lines") return text;
  const items = text.split("\n").filter((line) => line.trim() !== "").map((line) => shape.json ? parsed(line) : line);
  return shape.single && items.length === 1 && typeof items[0] === "string" ? items[0] : items;
}

function parsed(line: string): unknown {
  try {
    return JSON.parse(line);
  } catch {
    return line;
  }
}

/** Returns `values` with another value at `path`; undefined removes it. */
export function withValue(values: unknown, [key, ...rest]: readonly string[], value: unknown): unknown {
  if (key === undefined) return value;
  const copy = { ...isValues(values) ? values : {} };
  copy[key] = withValue(copy[key], rest, value);
  if (copy[key] === undefined) delete copy[key];
  return copy;
}
