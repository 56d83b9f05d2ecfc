/**
 * Runs programs without a shell and with bounded output. An abort kills the program and all its children.
 *
 * @module
 */
import { Buffer } from "node:buffer";
import { later, onAbort } from "../base/callbacks.ts";
import { atMost, elapsed, until } from "../base/deadline.ts";
import { Fault, FAULT_CODES } from "../base/fault.ts";
import { interpreterProblem } from "../base/interpreter.ts";
import { symptomIn } from "../base/outside_text.ts";
import { catchUp } from "../base/stalls.ts";
import { childEnvironment, commonEnvironment } from "./environment.ts";
import type { ExecResult } from "./exec_result.ts";
import { ProgramPipes } from "./kept_output.ts";
import { killTree } from "./kill_tree.ts";
import { cgroupFor, jobMarksFor, loginLabel, RESOURCE_VARIABLE, tagFor } from "./marked_processes.ts";
import { isActivating, mustHoldProgram, trackProgram } from "./programs.ts";
import { startError, startInSession } from "./session.ts";
import { turnToStart } from "./spawn_pacing.ts";
import { isBuiltIn, runBuiltIn } from "./windows/built_in.ts";
import { openOutputFiles, type OutputFiles } from "./windows/output_files.ts";
import { type Child, spawn as spawnOnWindows } from "./windows/spawn.ts";
import { consoleText } from "../win32/texts.ts";

/** A program and its arguments. */
export type CommandLine = readonly [string, ...string[]];

/** A program that runs. */
interface Started {
  child: Child;
  /** True if it does not start until it receives a first line of input (`SessionOptions.held`). */
  isHeld?: boolean;
  /** The files that take its output in place of the child's streams. */
  files?: OutputFiles | undefined;
  /** Kills it and its descendants. */
  kill(): void;
}

/** Options of {@linkcode exec}. */
export interface ExecOptions {
  /** If true, it inherits only the common environment variables (`environment.ts`). */
  commonOnly?: boolean;
  /** Variables besides those that every program gets (`environment.ts`). */
  env?: Record<string, string>;
  cwd?: string;
  /** Text for the program's standard input, which is empty otherwise. */
  stdin?: string;
  signal: AbortSignal;
  /** The dead man's switch does not kill this program when it fires. */
  spared?: boolean;
  /**
   * For Baton's own short commands that start no service: the program keeps the agent's priority, which saves loading
   * two wrappers (`session.ts`). A `query` changes nothing, so it need not be held either (`programs.ts`).
   */
  brief?: "query" | "change" | undefined;
  /** Called if the program was killed but hangs in the kernel. `ended` resolves when it finally exits. */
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
 * The time in which a killed program must exit, in milliseconds. A program that hangs in the kernel on a dead disk
 * never ends, and the agent must not wait for it then.
 */
const KILL_GRACE_MS = 1_000;
/**
 * The maximum time for which a program's start waits until the dead man's switch has its process id (`programs.ts`).
 * The switch's pipe may be full.
 */
const HOLD_TIMEOUT_MS = 1_000;

/**
 * Runs `command` to its end. A non-zero status is a result, not an error. Throws the reason of the signal when that
 * aborts first.
 */
export function exec(command: CommandLine, options: ExecOptions): Promise<ExecResult> {
  return run(command, options, MAX_OUTPUT_BYTES);
}

async function run(command: CommandLine, options: ExecOptions, maxStdoutBytes: number): Promise<ExecResult> {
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
  const tracked = options.spared ? undefined : trackProgram(child.pid);
  // The readers start before anything is awaited, so that the program never blocks on a full pipe.
  const outputs = [new BoundedOutput(child.stdout, maxStdoutBytes), new BoundedOutput(child.stderr)] as const;
  let status: { code: number } | undefined;
  try {
    [status] = await Promise.all([waitForExit(started, options), feed(started, options.stdin, tracked?.reported)]);
    options.signal.throwIfAborted();
    await releasePipes(outputs, pipes, OUTPUT_GRACE_MS);
    const [stdout, stderr] = started.files ? await readFiles(started.files, options.signal) : outputs;
    const result = { status: status.code, stdout: stdout.text(), stderr: stderr.text() };
    const notStarted = startError(result, command[0], options.cwd);
    if (notStarted) throw spawnFault(command[0], notStarted, options.env?.["PATH"]);
    return {
      ...result,
      lastLines: [stdout, stderr].flatMap((output) => output.lastLines()),
      truncated: stdout.truncated || stderr.truncated,
      elapsedMs: performance.now() - startedAt,
    };
  } catch (error) {
    // The children were killed too, so the pipes have ended, unless a process has left the group with them. A program
    // that hangs in the kernel writes nothing more.
    if (status === undefined) await closeAll(outputs);
    else await releasePipes(outputs, pipes, KILLED_GRACE_MS);
    throw error;
  } finally {
    tracked?.end();
  }
}

/**
 * Closes the pipes, after handing those that are still open over to another reader. Otherwise a daemon that has
 * inherited them would die on its next write.
 */
async function releasePipes(outputs: readonly BoundedOutput[], pipes: ProgramPipes, graceMs: number): Promise<void> {
  const ended = await Promise.all(outputs.map((output) => output.ended(graceMs)));
  if (!ended.includes(false) || await pipes.handOver()) await closeAll(outputs);
  else outputs.forEach((output) => output.discardRest());
}

/** Reads the output files of a program that has exited. As with pipes, that includes the first words of its daemon. */
async function readFiles(files: OutputFiles, signal: AbortSignal): Promise<[BoundedOutput, BoundedOutput]> {
  await elapsed(OUTPUT_GRACE_MS, signal);
  const [stdout, stderr] = await files.read(signal);
  const outputs: [BoundedOutput, BoundedOutput] = [
    new BoundedOutput(stdout.stream()),
    new BoundedOutput(stderr.stream()),
  ];
  await Promise.all(outputs.map((output) => output.ended(OUTPUT_GRACE_MS)));
  return outputs;
}

async function closeAll(outputs: readonly BoundedOutput[]): Promise<void> {
  await Promise.all(outputs.map((output) => output.close()));
}

function spawn(command: CommandLine, { env, cwd, stdin, commonOnly, brief }: ExecOptions): Started {
  try {
    const pipes = { stdin: stdin === undefined ? "null" : "piped", stdout: "piped", stderr: "piped" } as const;
    const fullEnv = (commonOnly ? commonEnvironment : childEnvironment)({ ...loginLabel(env), ...env });
    const [held, urgent] = [brief !== "query" && mustHoldProgram(), brief !== undefined];
    return startInSession(command, {
      env: fullEnv,
      cwd,
      cgroup: cgroupFor(env),
      tag: tagFor(env),
      held,
      urgent,
      ...pipes,
    });
  } catch (error) {
    throw spawnFault(command[0], error, env?.["PATH"]);
  }
}

/** Windows has no `env` program, so a leading `env NAME=VALUE ...` is interpreted here. */
async function startOnWindows(command: CommandLine, { signal, cwd, stdin, ...options }: ExecOptions): Promise<Started> {
  const at = command[0] === "env" ? command.findIndex((word, index) => index > 0 && !/^\w+=/.test(word)) : 0;
  const [program = "", ...args] = command.slice(at);
  const set = Object.fromEntries(command.slice(1, at).map((word) => word.split(/=(.*)/s)));
  const env = (options.commonOnly ? commonEnvironment : childEnvironment)({ ...options.env, ...set });
  const resource = isActivating() ? env[RESOURCE_VARIABLE] : undefined;
  const files = resource ? await openOutputFiles(resource, signal) : undefined;
  const starting = spawnOnWindows([program, ...args], { env, cwd, signal, marks: jobMarksFor(env) }, files);
  try {
    const child = await until(starting, signal);
    if (stdin === undefined) await child.stdin.close();
    return { child, files, kill: () => killTree(child.pid) };
  } catch (error) {
    void discard(starting);
    signal.throwIfAborted();
    throw spawnFault(program, error);
  }
}

/** Kills a program that started just as its start was aborted. */
async function discard(starting: Promise<Child>): Promise<void> {
  const child = await starting.catch(() => undefined);
  if (child === undefined) return;
  killTree(child.pid);
  await Promise.allSettled([child.stdin.abort(), child.stdout.cancel(), child.stderr.cancel()]);
}

/**
 * Returns the fault for a program that could not be started. `searchPath` is the `PATH` that was used, if it differs
 * from the agent's.
 */
export function spawnFault(program: string, error: unknown, searchPath?: string): Fault {
  const details = { uncertain: true, cause: error };
  if (error instanceof Deno.errors.NotFound) {
    const interpreter = interpreterProblem(program, searchPath);
    if (interpreter !== undefined) {
      const { description, remedy } = interpreter;
      return new Fault(FAULT_CODES.internal, `the program ${program} exists, but ${description}`, {
        ...details,
        symptom: "program-missing",
        remedy,
      });
    }
    return new Fault(FAULT_CODES.internal, `the program ${program} does not exist on this server`, {
      ...details,
      symptom: "program-missing",
      remedy: "install it, correct its path, or add its directory to PATH",
    });
  }
  if (error instanceof Deno.errors.PermissionDenied) {
    return new Fault(FAULT_CODES.internal, `the program ${program} is not executable`, {
      ...details,
      symptom: "program-not-executable",
      remedy: `make it executable: chmod +x ${program}`,
    });
  }
  const detail = error instanceof Error ? error.message : String(error);
  return new Fault(FAULT_CODES.internal, `the program ${program} could not be started: ${detail}`, {
    ...details,
    symptom: "command-failed",
  });
}

/** Writes a program's input. A held program gets the line that lets it start once `registered` resolves. */
async function feed({ child, isHeld }: Started, input?: string, registered?: Promise<unknown>): Promise<void> {
  if (isHeld) {
    await atMost(HOLD_TIMEOUT_MS, Promise.race([registered, child.status]));
    // If this aborts the start, the program is killed before it gets its line.
    catchUp();
  }
  const text = isHeld ? `\n${input ?? ""}` : input;
  if (text === undefined) return;
  const writer = child.stdin.getWriter();
  try {
    await writer.write(new TextEncoder().encode(text));
    await writer.close();
  } catch {
    // A program may end without reading all of its input; its exit status says whether it succeeded.
  }
}

/** Waits for a program to exit. Kills it when the signal aborts, and abandons it if it still does not exit. */
async function waitForExit(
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
        unrefChild(child);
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

/** Lets this process exit without waiting for a child. Does nothing if the child has already exited. */
function unrefChild(child: Child & { unref?(): void }): void {
  try {
    child.unref?.();
  } catch {
    // A child whose pipes are closed does not keep this process alive.
  }
}

/** The maximum number of bytes kept from the beginning of a stream. */
export const MAX_OUTPUT_BYTES = 64 * 1024;

/** Bytes that are also kept from its end. */
const TAIL_BYTES = 4 * 1024;
/** Lines that are reported from that end. */
const LAST_LINES = 5;
/** The most that a stall of this process can deduct from a grace period. */
const STEP_MS = 20;

/** Reads a pipe to its end, so that the writer never blocks, and keeps its first `maxBytes`. */
export class BoundedOutput {
  readonly #reader: ReadableStreamDefaultReader<Uint8Array>;
  readonly #kept: Uint8Array[] = [];
  #length = 0;
  #tail: Uint8Array = new Uint8Array(0);
  #isDiscarding = false;
  readonly #done: Promise<void>;
  /** True when the stream had more than was kept. */
  truncated = false;

  constructor(stream: ReadableStream<Uint8Array>, private readonly maxBytes = MAX_OUTPUT_BYTES) {
    this.#reader = stream.getReader();
    this.#done = this.#read();
  }

  async #read(): Promise<void> {
    try {
      for (;;) {
        const { done, value } = await this.#reader.read();
        if (done) return;
        if (this.#isDiscarding) continue;
        this.#tail = tailOf(this.#tail, value);
        const kept = value.slice(0, this.maxBytes - this.#length);
        if (kept.length > 0) this.#kept.push(kept);
        this.#length += kept.length;
        if (kept.length < value.length) this.truncated = true;
      }
    } catch {
      // A broken pipe counts as ended.
    }
  }

  /**
   * Waits for the end of the stream for `graceMs`, not counting stalls of this process. Returns false if it is still
   * open.
   */
  async ended(graceMs: number): Promise<boolean> {
    // After a stall of this process, one long timer would fire before the pipe is read, and the output would be lost.
    for (let leftMs = graceMs; leftMs > 0; leftMs -= STEP_MS) {
      if (await atMost(Math.min(STEP_MS, leftMs), this.#done)) return true;
    }
    return false;
  }

  /** Closes the stream. A program that still writes gets a broken pipe. */
  async close(): Promise<void> {
    await this.#reader.cancel().catch(() => {});
    await this.#done;
  }

  /** Keeps reading for as long as there is a writer, but discards the data. */
  discardRest(): void {
    this.#isDiscarding = true;
  }

  /** Returns the kept output. A character that was cut at the limit becomes a replacement character. */
  text(): string {
    return textOf(new Uint8Array(Buffer.concat(this.#kept)));
  }

  /** Returns the last lines without empty ones. The first of them may be incomplete. */
  lastLines(): string[] {
    return textOf(this.#tail).split("\n").map((line) => line.trim()).filter((line) => line !== "")
      .slice(-LAST_LINES);
  }
}

function tailOf(before: Uint8Array, chunk: Uint8Array): Uint8Array {
  if (chunk.length >= TAIL_BYTES) return chunk.slice(-TAIL_BYTES);
  const kept = before.subarray(Math.max(0, before.length + chunk.length - TAIL_BYTES));
  const tail = new Uint8Array(kept.length + chunk.length);
  tail.set(kept);
  tail.set(chunk, kept.length);
  return tail;
}

function textOf(bytes: Uint8Array): string {
  return Deno.build.os === "windows" ? consoleText(bytes) : new TextDecoder().decode(bytes);
}

/** Runs a command of the operating system and returns up to `maxBytes` of output. Throws a fault unless its status is 0. */
export async function checked(
  command: CommandLine,
  options: ExecOptions,
  maxBytes = MAX_OUTPUT_BYTES,
): Promise<string> {
  const result = await run(command, options, maxBytes);
  if (result.status !== 0) throw commandFault(command, result);
  return result.stdout;
}

/** Returns the fault of a failed command: its line, its status, and its output. */
export function commandFault(command: CommandLine, result: ExecResult): Fault {
  const output = (result.stderr.trim() || result.stdout.trim()).split("\n").slice(-3).join(" ").slice(0, 400);
  const line = command.join(" ").slice(0, 200);
  return new Fault(
    FAULT_CODES.internal,
    `"${line}" failed with status ${result.status}: ${output || "no output"}`,
    symptomIn(output) === "no-rights"
      ? { symptom: "no-rights", remedy: "run the agent as an administrator (root)" }
      : { symptom: "command-failed" },
  );
}
