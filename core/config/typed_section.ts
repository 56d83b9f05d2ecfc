/**
 * Reads the sections of `cluster.yaml` whose `type` key names a plugin, such as resources and monitors. The plugin's
 * options are written next to the section's common keys.
 *
 * @module
 */
import type { Plugin, PluginKind } from "../plugin/contract.ts";
import type { PluginOf } from "../plugin/registry.ts";
import { isScriptType } from "../plugin/script_types.ts";
import { FAULT_CODES } from "../base/fault.ts";
import type { FileContext } from "./context.ts";
import type { Cursor } from "./document.ts";
import { readSection, type Section } from "./shape/read.ts";
import type { SectionShape, ShapeKeys } from "./shape/shape.ts";

/** A section with its plugin. */
export interface TypedSection<Keys extends ShapeKeys, Kind extends PluginKind> extends Section<Keys> {
  type: string;
  /** Undefined when the plugin could not be loaded, which is reported. */
  plugin: PluginOf<Kind> | undefined;
}

/** Loads the plugin that `type` names, and reads the section. */
export async function readTyped<const Keys extends ShapeKeys, Kind extends PluginKind>(
  at: Cursor,
  shape: SectionShape<Keys>,
  kind: Kind,
  context: FileContext,
): Promise<TypedSection<Keys, Kind>> {
  const typeAt = at.get("type");
  const written = typeAt?.form === "scalar" ? typeAt.scalar : undefined;
  // Type names are lowercased, except those of a family (`ocf:heartbeat:Dummy`), which may contain capital letters.
  const type = typeof written === "string" && !written.includes(":") ? written.toLowerCase() : written;
  let plugin: PluginOf<Kind> | undefined;
  if (typeof type === "string" && type !== "" && typeAt !== undefined) {
    plugin = await loadOrReport(type, kind, typeAt, context);
    if (isScriptType(plugin)) {
      plugin = plugin.withOptions(keysIn(at), Object.keys(shape.keys)) as Plugin as PluginOf<Kind>;
    }
    const clash = Object.keys(plugin?.options ?? {}).find((name) =>
      Object.hasOwn(shape.keys, name) && !shape.newerKeys?.includes(name)
    );
    if (clash !== undefined) {
      context.problems.add(
        typeAt.place,
        `the plugin "${type}" declares an option named \`${clash}\`, but Baton reserves that key for every ${kind}; ` +
          "rename the option in the plugin",
        FAULT_CODES.fileType,
      );
    }
  }
  return { ...readWithPluginOptions(at, shape, plugin, context), type: typeof type === "string" ? type : "", plugin };
}

/** Returns the keys of a section, including those under `individually`. */
function keysIn(at: Cursor): string[] {
  const entries = (map: Cursor | undefined) => map?.form === "map" ? map.entries() : [];
  return [...entries(at), ...entries(at.get("individually")).flatMap(({ value }) => entries(value))].map(({ key }) =>
    key
  );
}

/**
 * Reads a section that contains the options of `plugin` next to its own keys. `plugin` is undefined if it could not be
 * loaded.
 */
export function readWithPluginOptions<const Keys extends ShapeKeys>(
  at: Cursor,
  shape: SectionShape<Keys>,
  plugin: Pick<PluginOf<PluginKind>, "options"> | undefined,
  context: FileContext,
): Section<Keys> {
  const isOption = (key: string) => shape.newerKeys?.includes(key) && (!plugin || Object.hasOwn(plugin.options, key));
  const keys = Object.fromEntries(Object.entries(shape.keys).filter(([key]) => !isOption(key))) as Keys;
  return readSection(at, { ...shape, keys }, context, plugin === undefined ? "any" : Object.keys(plugin.options));
}

/** Loads a plugin. Reports a failure as a problem at `at`, where its type is named. */
export async function loadOrReport<Kind extends PluginKind>(
  type: string,
  kind: Kind,
  at: Pick<Cursor, "place">,
  context: FileContext,
): Promise<PluginOf<Kind> | undefined> {
  try {
    return await context.plugins(type, kind, context.settings(type));
  } catch (error) {
    // A drop-in may throw anything while it loads; every error must become a configuration problem.
    context.problems.add(at.place, error instanceof Error ? error.message : String(error), FAULT_CODES.fileType);
    return undefined;
  }
}
