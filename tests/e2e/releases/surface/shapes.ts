/**
 * Adds JSON Schemas and samples of JSON to a surface (a description of Baton's public interface, see `lines.ts`).
 *
 * @module
 */
import { ANY, DEFAULT, type Surface } from "./lines.ts";

/** Keys whose content is the same for each type or resource, and would only repeat lines. */
const REPEATING = /\.individually\.\*$/;

/** Adds what `schema` allows. `root` is the document in which its references lie. */
export function addSchema(surface: Surface, path: string, schema, root, above: readonly unknown[] = []): void {
  if (typeof schema !== "object" || above.includes(schema)) return;
  const add = (path: string, inner) => addSchema(surface, path, inner, root, [...above, schema]);
  if (schema.$ref) return add(path, schema.$ref.split("/").slice(1).reduce((node, key) => node[key], root));
  const forms = [...schema.anyOf ?? [], ...schema.oneOf ?? [], ...schema.allOf ?? []];
  const values = "const" in schema ? [schema.const] : schema.enum;
  if (values) surface.add(path, ...values.map((value) => JSON.stringify(value)));
  else if (schema.type) surface.add(path, ...[schema.type].flat());
  else if (schema.properties) surface.add(path, "object");
  else if (forms.length === 0 && !schema.if && !schema.required) surface.add(path, ANY);
  if ("default" in schema) surface.add(path + DEFAULT, JSON.stringify(schema.default));
  for (const form of forms) add(path, form);
  if (REPEATING.test(path)) return;
  for (const [key, inner] of Object.entries(schema.properties ?? {})) {
    // `true` stands for a key that the section around it describes.
    if (inner === true) continue;
    add(`${path}.${key}`, inner);
    if (!schema.required?.includes(key)) surface.add(`${path}.${key}`, "absent");
  }
  add(`${path}.*`, schema.additionalProperties);
  add(`${path}[]`, schema.items);
  const type = schema.if?.properties?.type?.const;
  if (type !== undefined) add(`${path}<${type}>`, schema.then);
}

/** Adds the fields of a sample. `tables`: the paths of objects whose keys are names. */
export function addSample(surface: Surface, path: string, value: unknown, tables: RegExp): void {
  if (value === null) return surface.add(path, "null");
  surface.add(path, Array.isArray(value) ? "array" : typeof value);
  if (typeof value !== "object") return;
  for (const [key, inner] of Object.entries(value)) {
    addSample(surface, path + (Array.isArray(value) ? "[]" : tables.test(path) ? ".*" : `.${key}`), inner, tables);
  }
}
