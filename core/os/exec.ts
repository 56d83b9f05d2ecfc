/**
 * Runs programs without a shell and with bounded output. An abort kills the program and all its children.
 *
 * @module
 */
import type { ExecResult } from "./exec_result.ts";
import { later, onAbort } from "../base/callbacks.ts";
import { Fault, FAULT_CODES } from "../base/fault.ts";
import { interpreterProblem } from "../base/interpreter.ts";
import { BoundedOutput } from "./bounded_output.ts";
import { childEnvironment, commonEnvironment } from "./environment.ts";
import { ProgramPipes } from "./kept_output.ts";
import { programBegun } from "./programs.ts";
import { startError, startInSession } from "./session.ts";
import { turnToStart } from "./spawn_pacing.ts";
import { until } from "../base/deadline.ts";
import { killTree } from "./kill_tree.ts";
import { cgroupFor, MARK_VARIABLE } from "./marked_processes.ts";
import { isBuiltIn, runBuiltIn } from "./windows/built_in.ts";
import { type Child, spawn as spawnOnWindows } from "./windows/spawn.ts";

/** A program and its arguments. */
export type CommandLine = readonly [string, ...string[]];

/** A program that runs. */
interface Started {
  child: Child;
  /** Kills it with all that it has started. */
  kill(): void;
}

/** Options of {@linkcode exec}. */
export interface ExecOptions {
  /** True: of the variables of this process it gets only the common ones. */
  commonOnly?: boolean;
  /** Variables besides those that every program gets (`environment.ts`). */
  env?: Record<string, string>;
  cwd?: string;
  /** Text for the program's standard input, which is empty otherwise. */
  stdin?: string;
  signal: AbortSignal;
  /** The dead man's switch does not kill this program when it fires. */
  spared?: boolean;
  /** Is called when the program was killed but hangs in the kernel, with the promise of its end. */
  hangs?: (ended: Promise<unknown>) => void;
}

/**
 * The time for which output is still read after the program has ended, in milliseconds. A daemon that a start script
 * leaves behind inherits the pipes and would keep them open for ever; `kept_output.ts` reads its output from then on.
 */
const OUTPUT_GRACE_MS = 200;
/** The same for a killed program, whose caller has little time left. */
const KILLED_GRACE_MS = 20;
/**
 * The time in which a killed program has to be gone, in milliseconds. A program that hangs in the kernel on a dead disk
 * never ends, and the agent must not wait for it then.
 */
const KILL_GRACE_MS = 1_000;

/**
 * Runs `command` to its end. A non-zero status is a result, not an error. Throws the reason of the signal when that
 * aborts first.
 */
export async function exec(command: CommandLine, options: ExecOptions): Promise<ExecResult> {
  options.signal.throwIfAborted();
  if (isBuiltIn(command)) return await runBuiltIn(command, options.signal);
  const turn = turnToStart();
  if (turn) await until(turn, options.signal);
  options.signal.throwIfAborted();
  const startedAt = performance.now();
  const pipes = new ProgramPipes();
  const started = Deno.build.os === "windows" ? await startOnWindows(command, options) : spawn(command, options);
  const { child } = started;
  pipes.started(child.pid);
  const hasEnded = options.spared ? () => {} : programBegun(child.pid);
  // The readers start before anything is awaited, so that the program never blocks on a full pipe.
  const outputs = [new BoundedOutput(child.stdout), new BoundedOutput(child.stderr)] as const;
  const [stdout, stderr] = outputs;
  let status: { code: number } | undefined;
  try {
    [status] = await Promise.all([endOf(started, options), feed(child, options.stdin)]);
    options.signal.throwIfAborted();
    await letGoOf(outputs, pipes, OUTPUT_GRACE_MS);
    const result = { status: status.code, stdout: stdout.text(), stderr: stderr.text() };
    const notStarted = startError(result, command[0], options.cwd);
    if (notStarted) throw spawnFault(command[0], notStarted, options.env?.["PATH"]);
    return {
      ...result,
      lastLines: outputs.flatMap((output) => output.lastLines()),
      truncated: stdout.truncated || stderr.truncated,
      elapsedMs: performance.now() - startedAt,
    };
  } catch (error) {
    // The children were killed too, so the pipes have ended, unless a process has left the group with them. A program
    // that hangs in the kernel writes nothing more.
    if (status === undefined) await closeAll(outputs);
    else await letGoOf(outputs, pipes, KILLED_GRACE_MS);
    throw error;
  } finally {
    hasEnded();
  }
}

/**
 * Closes the pipes once another process reads them. Otherwise a program that has inherited them would end with its next
 * line.
 */
async function letGoOf(outputs: readonly BoundedOutput[], pipes: ProgramPipes, graceMs: number): Promise<void> {
  const ended = await Promise.all(outputs.map((output) => output.ended(graceMs)));
  if (!ended.includes(false) || await pipes.handOver()) await closeAll(outputs);
  else outputs.forEach((output) => output.leave());
}

async function closeAll(outputs: readonly BoundedOutput[]): Promise<void> {
  await Promise.all(outputs.map((output) => output.close()));
}

function spawn(command: CommandLine, { env, cwd, stdin, commonOnly }: ExecOptions): Started {
  try {
    const pipes = { stdin: stdin === undefined ? "null" : "piped", stdout: "piped", stderr: "piped" } as const;
    const whole = (commonOnly ? commonEnvironment : childEnvironment)(env);
    return startInSession(command, { env: whole, cwd, cgroup: cgroupFor(env), ...pipes });
  } catch (error) {
    throw spawnFault(command[0], error, env?.["PATH"]);
  }
}

/** Windows has no `env` with which a command line could set variables, so its words are understood here. */
async function startOnWindows(command: CommandLine, { signal, cwd, stdin, ...options }: ExecOptions): Promise<Started> {
  const at = command[0] === "env" ? command.findIndex((word, index) => index > 0 && !/^\w+=/.test(word)) : 0;
  const [program = "", ...args] = command.slice(at);
  const set = Object.fromEntries(command.slice(1, at).map((word) => word.split(/=(.*)/s)));
  const env = (options.commonOnly ? commonEnvironment : childEnvironment)({ ...options.env, ...set });
  const starting = spawnOnWindows([program, ...args], { env, cwd, signal, mark: env[MARK_VARIABLE] });
  try {
    const child = await until(starting, signal);
    if (stdin === undefined) await child.stdin.close();
    return { child, kill: () => killTree(child.pid) };
  } catch (error) {
    void discard(starting);
    signal.throwIfAborted();
    throw spawnFault(program, error);
  }
}

/** Ends a program that has begun in the very moment in which it was given up. */
async function discard(starting: Promise<Child>): Promise<void> {
  const child = await starting.catch(() => undefined);
  if (child === undefined) return;
  killTree(child.pid);
  await Promise.allSettled([child.stdin.abort(), child.stdout.cancel(), child.stderr.cancel()]);
}

/**
 * Returns the fault of a program that could not be started. `searched` is the `PATH` it was looked up in, when that is
 * not our own.
 */
export function spawnFault(program: string, error: unknown, searched?: string): Fault {
  const details = { uncertain: true, cause: error };
  if (error instanceof Deno.errors.NotFound) {
    const interpreter = interpreterProblem(program, searched);
    if (interpreter !== undefined) {
      const { said, remedy } = interpreter;
      return new Fault(FAULT_CODES.internal, `the program ${program} exists, but ${said}`, {
        ...details,
        symptom: "program-missing",
        remedy,
      });
    }
    return new Fault(FAULT_CODES.internal, `the program ${program} does not exist on this server`, {
      ...details,
      symptom: "program-missing",
      remedy: "install it, correct its path, or add its folder to PATH",
    });
  }
  if (error instanceof Deno.errors.PermissionDenied) {
    return new Fault(FAULT_CODES.internal, `the program ${program} may not be executed`, {
      ...details,
      symptom: "program-not-executable",
      remedy: `make it executable: chmod +x ${program}`,
    });
  }
  const said = error instanceof Error ? error.message : String(error);
  return new Fault(FAULT_CODES.internal, `the program ${program} could not be started: ${said}`, {
    ...details,
    symptom: "command-failed",
  });
}

async function feed(child: Child, text: string | undefined): Promise<void> {
  if (text === undefined) return;
  const writer = child.stdin.getWriter();
  try {
    await writer.write(new TextEncoder().encode(text));
    await writer.close();
  } catch {
    // A program may end without reading all of its input; its exit status says whether it succeeded.
  }
}

/** Waits for the end of a program. Kills it when the signal aborts, and gives it up when that does not help. */
async function endOf(
  { child, kill: killAll }: Started,
  { signal, hangs }: Pick<ExecOptions, "signal" | "hangs">,
): Child["status"] {
  let timer: ReturnType<typeof setTimeout> | undefined;
  let off = () => {};
  const givenUp = new Promise<never>((_, reject) => {
    const kill = () => {
      killAll();
      timer = later("giving a program up", KILL_GRACE_MS, () => {
        // Rejected first: the caller has a deadline.
        reject(signal.reason);
        hangs?.(child.status);
        letGo(child);
      });
    };
    if (signal.aborted) kill();
    else off = onAbort("the end of a program", signal, kill);
  });
  try {
    return await Promise.race([child.status, givenUp]);
  } finally {
    clearTimeout(timer);
    off();
  }
}

/** Stops waiting for a process. Does nothing for a process that has ended without our knowing. */
function letGo(child: Child & { unref?(): void }): void {
  try {
    child.unref?.();
  } catch {
    // A process with closed pipes keeps nobody waiting.
  }
}
