/**
 * The lines between the supervisor and the processes that it works for. `PID` is that of a group's dead man's switch.
 *
 *     to the agent     started PID      its process id, from the shell that launches it
 *                      ready            its runtime has started
 *     from the agent   plan PID JSON    the plan of a switch; it replaces an earlier one
 *     from a switch    fire PID DEADLINE HURRIED FENCED SETTLED DOWN...
 *                                       the switch has fired: in ticks, three flags (0 or 1), and the resources that
 *                                       are known to be down
 *     to a switch      taken            it has begun
 *                      killed           it has tried its first kill
 *                      why TEXT         a line of the reason for a power action
 *                      because          the reason is complete, and replaces the one before
 *                      done             it has nothing more to do
 *
 * It also sends a switch `by`, `down` and `fenced`, as the agent does (`switch_lines.ts`). A switch that starts a
 * supervisor of its own sends it the plan too.
 *
 * @module
 */
import { ownCommand, SUPERVISOR_COMMAND } from "../../base/own_command.ts";
import type { CommandLine } from "../exec.ts";
import { ownProgram } from "../own_program.ts";

/** The name of the supervisor in the process list. Like that of a switch, it must not contain "baton". */
export const SUPERVISOR_NAME = "stop-supervisor";
/** The pipe from which it reads the orders of the switches (`launch_supervisor.sh`). */
export const ORDERS_PIPE = "/proc/self/fd/4";
/** The argument of a supervisor that serves only the switch that has started it. */
export const FOR_ONE_SWITCH = "once";

/** Returns the command that starts a supervisor of this release, also after the executable was replaced. */
export function supervisorCommand(...args: string[]): CommandLine {
  // Any other name of the runtime ends with the agent.
  return ownCommand([SUPERVISOR_COMMAND, ...args], Deno.build.standalone ? ownProgram() : Deno.execPath());
}
