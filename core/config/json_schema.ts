/**
 * Generates the JSON Schema of `cluster.yaml`, for completion and checks in editors, from the declarations that
 * validate the file (its *shapes*, `shape/shape.ts`) and the option declarations of the built-in plugin types. A
 * *drop-in* is a user's own plugin type, whose options are unknown here.
 *
 * @module
 */
import { defined } from "../base/defined.ts";
import type { Plugin, PluginKind } from "../plugin/contract.ts";
import type { OptionSpec, OptionSpecs } from "../plugin/options.ts";
import { DURATION_PATTERN } from "../base/durations.ts";
import type { PluginTable } from "../plugin/registry.ts";
import { CLUSTER_SHAPE } from "./cluster.ts";
import { isValueShape, NAME, type SectionShape, type Shape, type ValueShape } from "./shape/shape.ts";

/** A JSON Schema, draft 2020-12. */
export type JsonSchema = { [key: string]: unknown };

const ADDRESS = "^[0-9A-Fa-f:.]+$";
const ENDPOINT = "^(\\[[^\\]]+\\]|[^:\\s\\[\\]]+):\\d{1,5}$";

type Catalogue = Readonly<Record<PluginKind, readonly (readonly [type: string, plugin: Plugin])[]>>;

/** Returns the schema with the options of all built-in types. For drop-in types it accepts any options. */
export async function jsonSchema(builtIns: PluginTable): Promise<JsonSchema> {
  const catalogue = {
    resource: await loadKind(builtIns, "resource"),
    monitor: await loadKind(builtIns, "monitor"),
    quorum: await loadKind(builtIns, "quorum"),
    fence: await loadKind(builtIns, "fence"),
  };
  return {
    $schema: "https://json-schema.org/draft/2020-12/schema",
    title: "Baton cluster.yaml",
    ...sectionSchema(CLUSTER_SHAPE, catalogue),
  };
}

async function loadKind(builtIns: PluginTable, kind: PluginKind): Promise<[string, Plugin][]> {
  const loaded: [string, Plugin][] = [];
  for (const [type, module] of Object.entries(builtIns[kind]).sort(([a], [b]) => a < b ? -1 : 1)) {
    loaded.push([type, (await module()).default]);
  }
  return loaded;
}

function shapeSchema(shape: Shape, catalogue: Catalogue): JsonSchema {
  if (isValueShape(shape)) return valueSchema(shape);
  switch (shape.form) {
    case "section":
      return sectionSchema(shape, catalogue);
    case "table":
      return {
        type: "object",
        description: shape.description,
        minProperties: shape.required ? 1 : 0,
        propertyNames: { pattern: NAME.test.source },
        additionalProperties: entrySchema(shape.of, catalogue),
      };
    case "word-or-section": {
      const { description: _, ...scalar } = valueSchema(shape.word);
      return { description: shape.description, anyOf: [scalar, sectionSchema(shape.section, catalogue)] };
    }
    case "list": {
      const { description: _, ...scalar } = valueSchema(shape.word);
      const items = [scalar, sectionSchema(shape.section, catalogue)];
      return {
        description: shape.description,
        anyOf: [...items, { type: "array", items: { anyOf: items }, minItems: 1 }],
      };
    }
    case "individually":
      return { type: "object", description: shape.description, additionalProperties: { type: "object" } };
  }
}

function entrySchema(shape: SectionShape, catalogue: Catalogue): JsonSchema {
  const section = sectionSchema(shape, catalogue);
  return shape.short === undefined ? section : { anyOf: [section, shapeSchema(shape.keys[shape.short]!, catalogue)] };
}

function sectionSchema(shape: SectionShape, catalogue: Catalogue): JsonSchema {
  const properties: Record<string, JsonSchema> = {};
  for (const [key, child] of Object.entries(shape.keys)) properties[key] = shapeSchema(child, catalogue);
  const required = Object.entries(shape.keys).filter(([, child]) => child.required).map(([key]) => key);
  const base = { type: "object", description: shape.description, ...(required.length > 0 ? { required } : {}) };
  // `newerKeys` were added in later Baton versions, and an existing drop-in may have an option with the same name. So
  // their values are validated only for built-in types.
  const newerKeySchemas: Record<string, JsonSchema> = {};
  for (const key of shape.newerKeys ?? []) {
    newerKeySchemas[key] = properties[key]!;
    properties[key] = { description: shape.keys[key]!.description };
  }
  if (shape.plugin === undefined) return { ...base, properties, additionalProperties: shape.open ?? false };
  const types = catalogue[shape.plugin];
  const typeNames = types.map(([type, plugin]) => ({ const: type, description: plugin.description }));
  properties.type = { ...properties.type, anyOf: [...typeNames, { type: "string" }] };
  return {
    ...base,
    properties,
    // Because of `additionalProperties: false`, each branch must list the common keys again to allow them.
    allOf: [
      ...types.map(([type, plugin]) => ({
        if: { properties: { type: { const: type } }, required: ["type"] },
        then: optionsSchema(plugin.options, Object.keys(shape.keys), shape.defaultedOptions),
      })),
      ...shape.newerKeys === undefined ? [] : [{
        if: { properties: { type: { enum: types.map(([type]) => type) } }, required: ["type"] },
        then: { properties: newerKeySchemas },
      }],
    ],
  };
}

/** Returns the schema of a built-in type's options, which are written beside the common keys. */
function optionsSchema(
  options: OptionSpecs,
  commonKeys: readonly string[],
  defaultedOptions: readonly string[] = [],
): JsonSchema {
  const properties: Record<string, unknown> = Object.fromEntries(commonKeys.map((key) => [key, true]));
  const optionSchemas: Record<string, JsonSchema> = {};
  for (const [name, spec] of Object.entries(options)) optionSchemas[name] = valueSchema(spec);
  const required = Object.keys(options).filter((name) => options[name]?.required && !defaultedOptions.includes(name));
  return {
    properties: {
      ...properties,
      ...optionSchemas,
      individually: {
        type: "object",
        additionalProperties: { type: "object", properties: optionSchemas, additionalProperties: false },
      },
    },
    additionalProperties: false,
    // A required option may be set under `individually` instead of among the common options.
    ...(required.length > 0 ? { anyOf: [{ required }, { required: ["individually"] }] } : {}),
  };
}

function valueSchema(spec: ValueShape): JsonSchema {
  const description = { description: spec.description };
  const fallback = spec.default === undefined ? {} : { default: spec.default };
  if (spec.type === "map") {
    const single = ["string", "number", "boolean"].map((type) => ({ type }));
    return { ...description, type: "object", additionalProperties: { anyOf: single } };
  }
  const element = ELEMENTS[spec.type] ?? (spec.orList ? spec.type : undefined);
  if (element === undefined) return { ...description, ...scalarSchema(spec, spec.type), ...fallback };
  const items = scalarSchema(spec, element);
  const list = { type: "array", items, minItems: 1 };
  return { ...description, ...(spec.single || spec.orList ? { anyOf: [items, list] } : list), ...fallback };
}

const ELEMENTS: Partial<Record<OptionSpec["type"], OptionSpec["type"]>> = {
  strings: "string",
  addresses: "address",
  endpoints: "endpoint",
  integers: "integer",
};

function scalarSchema(spec: OptionSpec, type: OptionSpec["type"]): JsonSchema {
  const oneOf = spec.oneOf === undefined ? {} : { enum: [...spec.oneOf] };
  switch (type) {
    case "boolean":
      return { type: "boolean" };
    case "integer":
    case "number":
      return {
        type,
        ...defined({ minimum: spec.min, maximum: spec.max }),
        ...oneOf,
      };
    case "duration":
      // Zero needs no unit.
      if (spec.min === 0) return { anyOf: [{ type: "string", pattern: DURATION_PATTERN }, { const: 0 }] };
      return { type: "string", pattern: DURATION_PATTERN };
    case "address":
      return { type: "string", pattern: ADDRESS };
    case "endpoint":
      return { type: "string", pattern: ENDPOINT };
    default:
      return { type: "string", minLength: 1, ...(spec.pattern ? { pattern: spec.pattern.test.source } : {}), ...oneOf };
  }
}
