/**
 * The command lines that stop and kill a service without the agent (`os.stopServiceCommand`). The agent and the
 * supervisor (`supervisor_main.ts`) recognize them, and do the work in-process. Executed anywhere else, they run a
 * hidden subcommand of Baton.
 *
 * @module
 */
import { ownCommand, SERVICE_COMMAND } from "../../base/own_command.ts";
import type { CommandLine } from "../exec.ts";

/** `keep` is a stop that lets leftover processes stay. */
export const SERVICE_ACTIONS = ["stop", "keep", "kill"] as const;
export type ServiceAction = (typeof SERVICE_ACTIONS)[number];

/** The path of the executable differs between processes, so a fixed prefix identifies the command. */
function prefixOf(action: ServiceAction): CommandLine {
  return ["sh", "-c", 'exec "$@"', action === "kill" ? "kill-service" : "stop-service"];
}

export function serviceCommand(action: ServiceAction, service: string): CommandLine {
  return [...prefixOf(action), ...ownCommand([SERVICE_COMMAND, action, service])];
}

/** Parses a command from {@linkcode serviceCommand}; undefined for any other, and for a wrapped one. */
export function parseServiceCommand(command: CommandLine): { action: ServiceAction; service: string } | undefined {
  const [hidden, word, service] = command.slice(-3);
  const action = SERVICE_ACTIONS.find((one) => one === word);
  if (hidden !== SERVICE_COMMAND || action === undefined) return undefined;
  return prefixOf(action).every((one, at) => one === command[at]) ? { action, service: service! } : undefined;
}
