/**
 * The line protocol of the supervisor (`supervisor_main.ts`), which stops a group when its dead man's switch fires. In
 * `plan` and `fire`, `PID` is the process id of the switch.
 *
 *     to the agent     started PID      the supervisor's process id, from the shell that launches it
 *                      ready            its runtime has started
 *     from the agent   plan PID JSON    the stop plan of a switch; it replaces an earlier one
 *     from a switch    fire PID DEADLINE HURRIED FENCED SETTLED DOWN...
 *                                       the switch has fired: its deadline in ticks, three flags (0 or 1, see
 *                                       `switch_lines.ts`), and the resources that are known to be down
 *     to a switch      taken PID        this supervisor has begun the stop; repeated as a sign of life
 *                      killed           it has tried its first kill
 *                      why TEXT         one line of the reason for a power action
 *                      because          the reason is complete, and replaces the previous one
 *                      done             it has nothing more to do
 *
 * The supervisor also sends a switch `by`, `down` and `fenced`, as the agent does. A switch that starts its own
 * supervisor also sends it the plan.
 *
 * @module
 */
import { ownCommand, SUPERVISOR_COMMAND } from "../../base/own_command.ts";
import type { CommandLine } from "../exec.ts";
import { ownProgram } from "../own_program.ts";

/** The name of the supervisor in the process list. Like that of a switch, it must not contain "baton". */
export const SUPERVISOR_NAME = "stop-supervisor";
/** The pipe from which the supervisor reads the `fire` lines of the switches (`launch_supervisor.sh`). */
export const FIRE_PIPE = "/proc/self/fd/4";
/** The argument of a supervisor that serves only the switch that has started it. */
export const FOR_ONE_SWITCH = "once";

/** Returns the command that starts a supervisor of this release, also after the executable was replaced. */
export function supervisorCommand(...args: string[]): CommandLine {
  // For the plain runtime, `ownProgram()` is a path in /proc that disappears when the agent exits.
  return ownCommand([SUPERVISOR_COMMAND, ...args], Deno.build.standalone ? ownProgram() : Deno.execPath());
}
