/**
 * The command lines that stop and kill the family of a unit without the agent. Their text is fixed; names are arguments.
 *
 * @module
 */
import type { CommandLine } from "../exec.ts";
import { ENGINE_CLIENTS } from "../engine_clients.ts";
import { PACKAGE_LOCKS } from "./package_manager.ts";
import { BARS_DIR, PACKAGE_BARS_DIR } from "./unit_bar.ts";
import { CGROUP_MOUNTS } from "./unit_family.ts";
import { holdOf } from "./unit_order.ts";
import SCRIPT from "./unit_stop.sh" with { type: "text" };

/** Returns the command that stops a family, and waits until none of its processes is left, unless they may stay. */
export function stopCommand(service: string, keepsLeftovers: boolean): CommandLine {
  return command("stop-service", keepsLeftovers ? "keep" : "stop", service);
}

/** Returns the command that kills all processes of a family, which also ends a stop in progress. */
export function killCommand(service: string): CommandLine {
  return command("kill-service", "kill", service);
}

function command(name: string, action: string, service: string): CommandLine {
  const lists = [CGROUP_MOUNTS.join(" "), ENGINE_CLIENTS.join(" "), PACKAGE_LOCKS.join(" ")];
  return ["sh", "-c", SCRIPT, name, action, service, holdOf(service), BARS_DIR, ...lists, PACKAGE_BARS_DIR];
}
