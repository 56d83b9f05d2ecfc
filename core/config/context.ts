/**
 * The context shared by the functions that parse the sections of `cluster.yaml`.
 *
 * @module
 */
import type { PluginKind } from "../plugin/contract.ts";
import { loadPlugin, type PluginOf, type PluginSources } from "../plugin/registry.ts";
import type { PluginSettings } from "../plugin/settings.ts";
import type { Names } from "./names.ts";
import type { DistinctValues } from "./distinct_values.ts";
import type { ReadContext } from "./shape/read.ts";

/** Loads the plugin of a type. If it throws, the error message is reported as a configuration problem. */
export type PluginLoader = <Kind extends PluginKind>(
  type: string,
  kind: Kind,
  settings?: PluginSettings,
) => Promise<PluginOf<Kind>>;

/** Returns the loader for built-in types and drop-ins. */
export function pluginLoader(sources: PluginSources): PluginLoader {
  return (type, kind, settings) => loadPlugin(type, kind, sources, settings);
}

/** The state of parsing one `cluster.yaml`. */
export interface FileContext extends ReadContext {
  plugins: PluginLoader;
  /** Returns the settings of a drop-in type. */
  settings(type: string): PluginSettings;
  /** The names of all servers. */
  servers: readonly string[];
  /** The names that must be unique in the cluster. */
  names: Names;
  /** The values that must differ between servers, such as network interfaces. */
  distinctValues: DistinctValues;
  /** Messages that begin with their key path, for `ClusterConfig.warnings`. */
  warnings: string[];
}
