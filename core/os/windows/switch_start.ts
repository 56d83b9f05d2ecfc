/**
 * Starts dead man's switches on Windows, where nothing that ends the agent may reach them:
 *
 * - Its parent ends at once, so `taskkill /T` does not find it in the tree of the agent.
 * - Its file has another name, so `taskkill /IM baton.exe` does not find it either.
 * - It has no console, so it gets no Ctrl-C, and does not end with a window.
 * - It leaves the job of the agent, if that job allows it. Otherwise the agent reports that the two are tied.
 *
 * That takes two starts of the executable. So one switch is always started ahead, and waits for its plan.
 *
 * @module
 */
import { until, withDeadline } from "../../base/deadline.ts";
import { Fault, FAULT_CODES } from "../../base/fault.ts";
import { defined } from "../../base/defined.ts";
import { ownCommand, SWITCH_COMMAND, SWITCH_LAUNCH } from "../../base/own_command.ts";
import { systemFile } from "../../win32/library.ts";
import { ArmedSwitch, reportedPid } from "../dead_mans_switch.ts";
import { childEnvironment } from "../environment.ts";
import type { DeadMansSwitch, SwitchPlan } from "../os.ts";
import { LINES, SWITCH_NAME } from "../switch_lines.ts";
import { sharesOwnJob } from "./jobs.ts";
import { killProcess } from "./processes.ts";
import { secondName } from "./second_name.ts";
import { spawn } from "./spawn.ts";

/** The time for each answer of a switch, in milliseconds. A virus scanner reads a new executable first. */
const ANSWER_MS = 30_000;
const TIED = "the agent's Windows job object does not let child processes run outside the job. Run the " +
  "agent as the Windows service that `baton install` creates";

/** The pipes to a switch. */
interface Pipes {
  pipe: WritableStreamDefaultWriter<Uint8Array>;
  output: ReadableStreamDefaultReader<Uint8Array>;
}

/** The file of the switches, once an agent has given it a name. */
let program: string | undefined;
/** The switch that waits for its plan; undefined if it did not start. It ends with this process. */
let spare: Promise<Pipes | undefined> | undefined;

/** Gives the executable its second name in `folder`, and starts the first switch. Throws if that fails. */
export async function prepareSwitches(folder: string): Promise<void> {
  program ??= await secondName(folder, SWITCH_NAME);
  spare ??= Promise.resolve(await launch());
}

/** Returns a switch that is armed with `plan`. */
export async function armSwitch(plan: SwitchPlan): Promise<DeadMansSwitch> {
  const waiting = spare;
  if (waiting) spare = launch().catch(() => undefined);
  const ready = await waiting;
  // Somebody may have killed it meanwhile.
  return (ready && await arm(ready, plan).catch(() => undefined)) ?? await arm(await launch(), plan);
}

async function launch(): Promise<Pipes> {
  const env = childEnvironment(defined({ DENO_DIR: Deno.env.get("DENO_DIR") }));
  // A process keeps its folder from being removed, and its volume busy.
  const child = await spawn(ownCommand([SWITCH_COMMAND, SWITCH_LAUNCH], program), {
    env,
    cwd: systemFile(""),
    apart: true,
  });
  await child.stderr.cancel();
  const pipes = { pipe: child.stdin.getWriter(), output: child.stdout.getReader() };
  // A broken pipe has no reader any more; the end of the output reports it.
  pipes.pipe.closed.catch(() => {});
  await answer(pipes, Promise.all([reportedPid(pipes.output, "ready"), child.status]));
  return pipes;
}

async function arm({ pipe, output }: Pipes, plan: SwitchPlan): Promise<DeadMansSwitch> {
  const sent = pipe.write(new TextEncoder().encode(`${JSON.stringify(plan)}\n`));
  const [pid] = await answer({ pipe, output }, Promise.all([reportedPid(output, "armed"), sent]));
  return new ArmedSwitch(
    pid,
    pipe,
    output,
    () => void killProcess(pid),
    sharesOwnJob(pid) ? TIED : undefined,
    plan.mark,
  );
}

async function answer<T>({ pipe, output }: Pipes, awaited: Promise<T>): Promise<T> {
  try {
    return await withDeadline(new AbortController().signal, ANSWER_MS, (signal) => until(awaited, signal));
  } catch (cause) {
    // A switch that reads its plan later must not take the end of the pipe for the death of the agent.
    void Promise.allSettled([pipe.write(new TextEncoder().encode(LINES.disarm())), pipe.close(), output.cancel()]);
    throw new Fault(
      FAULT_CODES.internal,
      "a helper process did not start. Baton needs that process to stop the group if the agent dies",
      {
        symptom: "safeguard-failed",
        remedy: `check that this server can start ${program ?? "new processes"} (memory, virus scanner, AppLocker)`,
        uncertain: true,
        cause,
      },
    );
  }
}
