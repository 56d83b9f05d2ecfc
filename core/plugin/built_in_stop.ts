/** Builds a command with which the dead man's switch calls the `deactivate` of a built-in type. */
import { DEACTIVATE_COMMAND, ownCommand } from "../base/own_command.ts";
import type { PluginContext } from "./contract.ts";

/** The command's argument, as JSON. After an upgrade a later Baton version reads it, so only add to it. */
export interface BuiltInStop {
  type: string;
  name: string;
  server: string;
  options: object;
}

/** Returns the command. The process list shows the options, so they may locate a secret, but not contain one. */
export function builtInStop(type: string, { name, server, options }: PluginContext<object>): [string, ...string[]] {
  return ownCommand([DEACTIVATE_COMMAND, JSON.stringify({ type, name, server, options } satisfies BuiltInStop)]);
}
