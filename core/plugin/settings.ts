/**
 * The settings of drop-in types: `plugins` in `cluster.yaml`.
 *
 * @module
 */

/** The permissions of a type. A list allows only its entries. Absent: the default. */
export interface Allow {
  /** Hosts, with or without a port. Default: all. */
  net?: boolean | readonly string[];
  /** Programs, by name or path. Default: none. */
  run?: boolean | readonly string[];
  /** Files and directories besides the drop-in's own directory. Default: none. */
  read?: boolean | readonly string[];
  /** Names of environment variables. Default: none. */
  env?: boolean | readonly string[];
}

/** The settings of one type. */
export interface PluginSettings {
  allow: Allow;
  /** The memory limit of its process, in MiB. */
  memoryMb: number;
  /** The parent of the drop-ins' writable directories. Absent: drop-ins can't write. */
  stateDir?: string;
}

/** The default memory limit of a process that runs a drop-in, in MiB. Deno alone needs 60 to 80. */
export const DEFAULT_MEMORY_MB = 256;

/** The settings of a type that `cluster.yaml` does not mention. */
export const DEFAULT_SETTINGS: PluginSettings = { allow: {}, memoryMb: DEFAULT_MEMORY_MB };

/** No permissions: for a drop-in that is only inspected and may come from anyone. */
export const NOTHING_ALLOWED: Allow = { net: false, run: false, read: false, env: false };

/** Adds the defaults to a type's permissions. */
export function allowed({ net = true, run = false, read = false, env = false }: Allow): Required<Allow> {
  return { net, run, read, env };
}
