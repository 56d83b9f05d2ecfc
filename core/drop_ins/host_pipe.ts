/**
 * Starts a host, the child process that runs drop-in plugins, and manages its pipes: messages in both directions, stray
 * output of plugins, and the cleanup after the process has exited.
 *
 * @module
 */
import { later } from "../base/callbacks.ts";
import { plainText } from "../base/plain_text.ts";
import { commonEnvironment } from "../os/environment.ts";
import { killTree } from "../os/kill_tree.ts";
import { killMarked, MARK_VARIABLE } from "../os/marked_processes.ts";
import { trackProgram } from "../os/programs.ts";
import { startInSession } from "../os/session.ts";
import { type Child, spawn } from "../os/windows/spawn.ts";
import { encodeFrame, FrameReader, HEAD_BYTES, RateLimiter } from "./frames.ts";
import type { FromHost, HostPermissions, ToHost } from "./protocol.ts";

/** The launch settings and callbacks of a host. */
export interface HostPipeParts {
  /** The program and its arguments. */
  command: readonly [string, ...string[]];
  permissions: HostPermissions;
  /** The directory for temporary files while drop-ins load; removed when the host has exited. */
  scratch: string;
  memoryMb: number;
  /** Added to its nice value, so that the agent has priority. */
  nice: number;
  /** True if the dead man's switch kills the host first, because it must change nothing while its agent hangs. */
  guarded: boolean;
  onMessage(message: FromHost): void;
  /** Called when the host violates the protocol, or exits unexpectedly. */
  broke(reason: string): void;
  /** Called with each line of output that is not a message. */
  line(text: string): void;
}

/** The maximum number of messages queued for the pipe. */
const MAX_UNSENT = 500;
/** The maximum number of bytes and of messages that a host may send per second. */
const MAX_BYTES = 4 * 1024 * 1024;
const MAX_MESSAGES = 4_000;
/** The maximum number of bytes of stray output (anything but messages) in ten seconds. */
const MAX_STRAY = 512 * 1024;
/** The maximum number of lines of stray output that are logged in ten seconds. */
const MAX_STRAY_LINES = 20;
/** The time that a host gets to exit by itself. */
const CLOSE_TIMEOUT_MS = 500;
/** How long output is still read after the host has exited. */
const FINAL_OUTPUT_TIMEOUT_MS = 100;
/** The exit statuses of a fatal V8 error: SIGTRAP as a shell reports it, and STATUS_BREAKPOINT on Windows. */
const V8_FATAL_STATUSES = [133, 0x8000_0003];
/** The time limit for killing all processes that the host has left behind. */
const KILL_TIMEOUT_MS = 2_000;

/** The process of a host. */
export class HostPipe {
  /** 0 until the process has been created. */
  pid = 0;
  /** Resolves when the process and everything that it has started are gone, and its temporary directory is removed. */
  readonly ended: Promise<void>;
  readonly #child: HostChild;
  readonly #output: ReadableStreamDefaultReader<Uint8Array>;
  readonly #errors: ReadableStreamDefaultReader<Uint8Array>;
  readonly #input: WritableStreamDefaultWriter<Uint8Array>;
  readonly #mark = `plugin-host:${crypto.randomUUID()}`;
  readonly #programs = new Map<number, () => void>();
  readonly #bytes = new RateLimiter(MAX_BYTES, 1_000);
  readonly #messages = new RateLimiter(MAX_MESSAGES, 1_000);
  readonly #stray = new RateLimiter(MAX_STRAY, 10_000);
  readonly #lines = new RateLimiter(MAX_STRAY_LINES, 10_000);
  #unregister = () => {};
  #unsent = 0;
  #isClosed = false;

  constructor(private readonly parts: HostPipeParts) {
    const env = hostEnvironment(parts.permissions.env, {
      [MARK_VARIABLE]: this.#mark,
      DENO_V8_FLAGS: `--max-old-space-size=${parts.memoryMb}`,
      NO_COLOR: "1",
    });
    this.#child = startHost(parts.command, env, (pid) => {
      this.pid = pid;
      if (parts.guarded) this.#unregister = trackProgram(pid).end;
    });
    this.#input = this.#child.stdin.getWriter();
    this.#input.closed.catch(() => {});
    this.#output = this.#child.stdout.getReader();
    this.#errors = this.#child.stderr.getReader();
    const head = crypto.getRandomValues(new Uint8Array(HEAD_BYTES));
    void this.#write(head);
    this.send({ t: "hello", permissions: parts.permissions, scratch: parts.scratch, nice: parts.nice });
    this.ended = this.#end(Promise.all([this.#readMessages(head), this.#readErrors()]));
  }

  /** Sends a message. Returns the reason when that is not possible. */
  send(message: ToHost): "too-long" | "unread" | undefined {
    if (this.#isClosed) return undefined;
    if (this.#unsent >= MAX_UNSENT) return "unread";
    let frame: Uint8Array;
    try {
      frame = encodeFrame(message);
    } catch {
      return "too-long";
    }
    void this.#write(frame);
    return undefined;
  }

  /** Kills the host and the programs that it is running. */
  kill(): void {
    this.#isClosed = true;
    this.#child.kill();
    for (const [pid, ended] of this.#programs) {
      killTree(pid);
      ended();
    }
    this.#programs.clear();
  }

  /** Asks the host to exit, and waits briefly. */
  async close(): Promise<void> {
    this.#isClosed = true;
    let timer: ReturnType<typeof setTimeout> | undefined;
    const timeout = new Promise<void>((resolve) =>
      timer = later("the shutdown of a drop-in process", CLOSE_TIMEOUT_MS, resolve)
    );
    await Promise.race([this.#input.close().catch(() => {}).then(() => this.#child.status), timeout]);
    clearTimeout(timer);
  }

  async #write(bytes: Uint8Array): Promise<void> {
    this.#unsent += 1;
    try {
      await this.#input.write(bytes);
    } catch {
      // The host has exited; `ended` reports it.
    } finally {
      this.#unsent -= 1;
    }
  }

  async #readMessages(head: Uint8Array): Promise<void> {
    const frames = new FrameReader(head, (bytes) => this.#onStrayOutput(bytes));
    for await (const chunk of chunksOf(this.#output)) {
      if (this.#isClosed) continue;
      if (!this.#bytes.take(chunk.length)) return this.#reportFailure("it sent too many messages to the agent");
      try {
        for (const message of frames.add(chunk)) {
          if (!this.#messages.take(1)) return this.#reportFailure("it sent too many messages to the agent");
          this.#receive(message as FromHost);
        }
      } catch (error) {
        return this.#reportFailure(`its messages can't be decoded: ${error instanceof Error ? error.message : error}`);
      }
    }
  }

  async #readErrors(): Promise<void> {
    for await (const chunk of chunksOf(this.#errors)) if (!this.#isClosed) this.#onStrayOutput(chunk);
  }

  #onStrayOutput(bytes: Uint8Array): void {
    if (!this.#stray.take(bytes.length)) {
      return this.#reportFailure("it wrote too much to standard output or standard error");
    }
    const text = new TextDecoder().decode(bytes.subarray(0, 4_096));
    for (const line of text.split("\n")) {
      if (line.trim() === "" || !this.#lines.take(1)) continue;
      this.parts.line(plainText(line, 500));
    }
  }

  #receive(message: FromHost): void {
    if (this.#isClosed) return;
    if (message.t === "begun" && Number.isSafeInteger(message.pid) && message.pid > 1) {
      this.#programs.set(message.pid, trackProgram(message.pid).end);
    } else if (message.t === "ended") {
      this.#programs.get(message.pid)?.();
      this.#programs.delete(message.pid);
    } else this.parts.onMessage(message);
  }

  #reportFailure(reason: string): void {
    if (!this.#isClosed) this.parts.broke(reason);
  }

  async #end(read: Promise<unknown>): Promise<void> {
    const { code, signal } = await this.#child.status;
    this.#unregister();
    // The last output explains more than the exit status. Processes that the host has started may hold the pipes open
    // for ever.
    let timer: ReturnType<typeof setTimeout> | undefined;
    await Promise.race([
      read,
      new Promise<void>((resolve) =>
        timer = later("the final output of a drop-in process", FINAL_OUTPUT_TIMEOUT_MS, resolve)
      ),
    ]).catch(
      () => {},
    );
    clearTimeout(timer);
    if (!this.#isClosed) {
      const how = signal ? `it received the signal ${signal}` : `it exited with status ${code}`;
      const why = V8_FATAL_STATUSES.includes(code >>> 0) || signal === "SIGTRAP" || signal === "SIGILL"
        ? " (the usual cause is a lack of memory)"
        : "";
      this.#reportFailure(how + why);
    }
    this.kill();
    await this.#input.abort().catch(() => {});
    if (this.parts.permissions.run !== false && Deno.build.os === "linux") {
      await killMarked(this.#mark, AbortSignal.timeout(KILL_TIMEOUT_MS)).catch(() => {});
    }
    await Promise.all([this.#output.cancel().catch(() => {}), this.#errors.cancel().catch(() => {})]);
    await read.catch(() => {});
    await Deno.remove(this.parts.scratch, { recursive: true }).catch(() => {});
  }
}

/** Variables that a runtime or the simulated machine needs. */
const RUNTIME_VARIABLES =
  /^(?:DENO_(?!AUTH_TOKENS)[A-Z_]+|XDG_CACHE_HOME|NODE_EXTRA_CA_CERTS|SSL_CERT_(?:FILE|DIR)|BATON_SANDBOX)$/;
/** The proxies for the plugins' own requests. */
const PROXY_VARIABLES = /^(?:https?|all|no)_proxy$/i;

/** Returns the environment of a host. The agent's own may hold credentials, and the host's programs inherit from it. */
function hostEnvironment(allowed: HostPermissions["env"], more: Record<string, string>): Record<string, string> {
  const own = Deno.env.toObject();
  if (allowed === true) return { ...own, ...more };
  const wanted = Object.entries(own).filter(([name]) =>
    RUNTIME_VARIABLES.test(name) || PROXY_VARIABLES.test(name) || (allowed || []).includes(name)
  );
  return commonEnvironment({ ...Object.fromEntries(wanted), ...more }, own);
}

/** Yields the chunks of a stream until it ends or breaks. */
async function* chunksOf(reader: ReadableStreamDefaultReader<Uint8Array>): AsyncGenerator<Uint8Array> {
  for (;;) {
    const { done, value } = await reader.read().catch(() => ({ done: true as const, value: undefined }));
    if (done) return;
    yield value;
  }
}

/** A host that runs, or is about to. */
interface HostChild extends Pick<Child, "stdin" | "stdout" | "stderr"> {
  status: Promise<{ code: number; signal?: string | null }>;
  /** Kills the host and all processes that it has started. */
  kill(): void;
}

/** The exit status of a host that the system could not start, as a shell reports it. */
const NOT_STARTED = 126;

/** Starts a process. `env` is its complete environment. `onStarted` is called before it receives any input. */
type Start = (
  command: readonly [string, ...string[]],
  env: Record<string, string>,
  onStarted: (pid: number) => void,
) => HostChild;

const inOwnGroup: Start = (command, env, onStarted) => {
  const pipes = { stdin: "piped", stdout: "piped", stderr: "piped" } as const;
  const { child: { pid, stdin, stdout, stderr, status }, kill } = startInSession(command, { env, ...pipes });
  onStarted(pid);
  return { stdin, stdout, stderr, status, kill };
};

/**
 * On Windows, `Deno.Command` occupies a thread for each pipe, and Deno has only four per processor. A few hosts would
 * use them all, and the agent could no longer write a vote to disk.
 */
const inOwnJob: Start = (command, env, onStarted) => {
  const [input, output, errors] = [new TransformStream(), new TransformStream(), new TransformStream()];
  const killed = new AbortController();
  let running: number | undefined;
  const run = async () => {
    const { pid, stdin, stdout, stderr, status } = await spawn(command, { env, host: true, signal: killed.signal });
    onStarted(running = pid);
    if (killed.signal.aborted) killTree(pid);
    const pipes = [input.readable.pipeTo(stdin), stdout.pipeTo(output.writable), stderr.pipeTo(errors.writable)];
    // A pipe that breaks closes its other end, where the caller notices it.
    void Promise.allSettled(pipes);
    return await status.finally(() => running = undefined);
  };
  const status = run().catch((error: Error) => {
    const why = new Blob([error.message]).stream();
    void Promise.allSettled([input.readable.cancel(), output.writable.close(), why.pipeTo(errors.writable)]);
    return { code: NOT_STARTED };
  });
  const kill = () => running === undefined ? killed.abort() : killTree(running);
  return { stdin: input.writable, stdout: output.readable, stderr: errors.readable, status, kill };
};

/** Starts a host. */
export const startHost: Start = Deno.build.os === "windows" ? inOwnJob : inOwnGroup;
