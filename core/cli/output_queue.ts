/**
 * Non-blocking output for a running agent. A pipe that nobody reads is full after 64 KiB and then blocks its writer
 * forever, and a blocked agent renews no lease. So the agent's lines wait in a bounded queue. One write is in progress
 * at a time, never on the agent's own thread. Lines that do not fit are dropped and counted.
 *
 * @module
 */
import process from "node:process";
import { inspect } from "node:util";
import { printToStderr } from "./command.ts";

/** The capacity of a queue. */
const MAX_WAITING_BYTES = 256 * 1024;
/**
 * How long an exiting agent waits for a slow reader. It is short because the dead man's switches, which stop the
 * agent's groups if necessary, act only once the agent is gone.
 */
const FLUSH_TIMEOUT_MS = 100;

/** Writes bytes. Returns how many were accepted. */
export type Sink = (bytes: Uint8Array) => Promise<number>;

/** Prints lines to an output that may be slow, full or closed. */
export class OutputQueue {
  #waiting: string[] = [];
  #waitingBytes = 0;
  #dropped = 0;
  #writing: Promise<void> | null = null;

  constructor(private readonly sink: Sink, private readonly maxBytes = MAX_WAITING_BYTES) {}

  /** Queues a line, or drops it if the queue is full. Never throws. */
  put(line: string): void {
    if (this.#waitingBytes + line.length > this.maxBytes) {
      this.#dropped += 1;
      return;
    }
    this.#waiting.push(line);
    this.#waitingBytes += line.length + 1;
    this.#writing ??= this.#write();
  }

  /** Resolves when all lines have been written or dropped. */
  async written(): Promise<void> {
    await this.#writing;
  }

  async #write(): Promise<void> {
    // Lines queued in the same tick are written together.
    await Promise.resolve();
    while (this.#waiting.length > 0) {
      const lines = this.#waiting;
      const dropped = this.#dropped;
      this.#waiting = [];
      this.#waitingBytes = 0;
      this.#dropped = 0;
      const first = dropped === 0 ? [] : [`(${dropped} log lines were dropped here because the output was blocked)`];
      try {
        const bytes = new TextEncoder().encode([...first, ...lines, ""].join("\n"));
        for (let taken = 0; taken < bytes.length;) taken += await this.sink(bytes.subarray(taken));
      } catch {
        // The output is full or closed. The next successful write reports how many lines are missing.
        this.#dropped += dropped + lines.length;
      }
    }
    // This must happen in the same tick as the last check of the queue.
    this.#writing = null;
  }
}

/** The severity of a line. */
export type Level = "info" | "warning" | "error";

const queues: OutputQueue[] = [];
let byLevel: Readonly<Record<Level, OutputQueue>> | undefined;

/** Creates a queue that {@linkcode outputWritten} waits for. */
export function openOutputQueue(sink: Sink): OutputQueue {
  const queue = new OutputQueue(sink);
  queues.push(queue);
  return queue;
}

/** Prints a line of the log: to standard error, unless the levels have sinks of their own. */
export function printLog(level: Level, line: string): void {
  if (byLevel) byLevel[level].put(line);
  else printToStderr(line);
}

/**
 * Redirects the console through queues, so that nothing in this process blocks on standard output or standard error: no
 * command, no library, and no runtime warning. `sinkFor` sends the lines of each level elsewhere.
 */
export function makeOutputNonBlocking(sinkFor?: (level: Level) => Sink): void {
  if (queues.length > 0) return;
  const out = new OutputQueue(sinkFor?.("info") ?? ((bytes) => Deno.stdout.write(bytes)));
  const err = new OutputQueue(sinkFor?.("error") ?? ((bytes) => Deno.stderr.write(bytes)));
  const warnings = sinkFor ? new OutputQueue(sinkFor("warning")) : err;
  if (sinkFor) byLevel = { info: out, warning: warnings, error: err };
  queues.push(out, warnings, err);
  const to = (queue: OutputQueue) => (...args: unknown[]) =>
    queue.put(args.map((part) => typeof part === "string" ? part : inspect(part)).join(" "));
  Object.assign(console, {
    log: to(out),
    info: to(out),
    debug: to(out),
    error: to(err),
    warn: to(warnings),
    trace: to(err),
  });
  process.removeAllListeners("warning");
  process.on("warning", (warning: Error) => err.put(`${warning.name}: ${warning.message}`));
}

/** Resolves when all output is written, or after a short timeout. */
export async function outputWritten(): Promise<void> {
  let timer: ReturnType<typeof setTimeout> | undefined;
  const timeout = new Promise<void>((resolve) => timer = setTimeout(resolve, FLUSH_TIMEOUT_MS));
  await Promise.race([Promise.all(queues.map((queue) => queue.written())), timeout]);
  clearTimeout(timer);
}
