/** A fake agent for `priority_test.ts`. Prints the priorities of its own session, its switch's and a script's. */
import os from "node:os";
import { startDeadMansSwitch } from "../../../core/os/dead_mans_switch.ts";
import { exec } from "../../../core/os/exec.ts";
import { shellSwitchProgram } from "../../../core/os/switch_script.ts";
import { raisePriority } from "../../../core/os/priority.ts";
import { stops } from "./plan.ts";

const niceIn = (text: string) => Number(text.split(" ").at(-1));
const niceOf = (pid: number) => niceIn(Deno.readTextFileSync(`/proc/${pid}/autogroup`));

if (Deno.args[0] === "threads") {
  const before = os.getPriority(0);
  raisePriority();
  const script = await exec(["nice"], { signal: AbortSignal.timeout(10_000) });
  const threads = [...Deno.readDirSync("/proc/self/task")].map(({ name }) => os.getPriority(Number(name)));
  console.log(JSON.stringify({ before, threads: [...new Set(threads)], script: Number(script.stdout) }));
  Deno.exit();
}

const before = niceOf(Deno.pid);
raisePriority();
const armed = await startDeadMansSwitch(shellSwitchProgram(stops([["true"]], 1_000)));
const script = await exec(["cat", "/proc/self/autogroup"], { signal: AbortSignal.timeout(10_000) });
const raised = { agent: niceOf(Deno.pid) < before, switch: niceOf(armed.pid) < 0, script: niceIn(script.stdout) < 0 };
console.log(JSON.stringify(raised));
await armed.disarm();
