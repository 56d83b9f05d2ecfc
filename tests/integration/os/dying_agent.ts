/**
 * A fake agent that dies right after it has spawned a start program, before its dead man's switch is notified. It
 * prints the program's process ID. The program creates the file given as the first argument.
 */
import { startDeadMansSwitch } from "../../../core/os/dead_mans_switch.ts";
import { exec } from "../../../core/os/exec.ts";
import { shellSwitchProgram } from "../../../core/os/switch_script.ts";
import { activatingFor, watchPrograms } from "../../../core/os/programs.ts";
import { stops } from "./plan.ts";

// Listeners are called in the order of their registration.
watchPrograms({
  begun(pid) {
    Deno.stdout.writeSync(new TextEncoder().encode(`${pid}\n`));
    Deno.kill(Deno.pid, "SIGKILL");
  },
  ended() {},
});
await startDeadMansSwitch(shellSwitchProgram(stops([["true"]], 1_000)), {
  leaveCgroup: () => Promise.resolve(undefined),
});
await activatingFor(undefined, () => exec(["touch", Deno.args[0]], { signal: AbortSignal.timeout(60_000) }));
