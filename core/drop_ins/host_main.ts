/**
 * The main thread of a host, the child process that runs drop-in plugins. It relays messages between the agent and the
 * plugin thread, runs the programs that plugins request, and detects a blocked plugin thread.
 *
 * @module
 */
import { fileURLToPath } from "node:url";
import { measured } from "../base/durations.ts";
import os from "node:os";
import { DISTRIBUTION, ownScript } from "../base/own_command.ts";
import { SANDBOX_VARIABLE } from "../os/mod.ts";
import type { Os } from "../os/os.ts";
import { watchPrograms } from "../os/programs.ts";
import { Fault, FAULT_CODES } from "../base/fault.ts";
import { importsTypeScript } from "../plugin/strip_types.ts";
import { encodeFrame } from "./frames.ts";
import { failureOf } from "./failure.ts";
import { mayRun, unsafeVariable } from "./permissions.ts";
import type {
  FromHost,
  FromThread,
  HostPermissions,
  PluginRequest,
  ThreadStart,
  ToHost,
  ToThread,
} from "./protocol.ts";
import { PingTracker } from "./ping_tracker.ts";
import { killTree } from "../os/kill_tree.ts";

/** The interval between pings, which check that the event loop of the plugin thread runs. */
const PING_INTERVAL_MS = 500;
/** The thread counts as stuck when it has not answered pings for this long. */
const PING_TIMEOUT_MS = 3_000;
/** The thread also counts as stuck when it has not acknowledged an abort for this long. */
const ABORT_ACK_TIMEOUT_MS = 600;
/**
 * The maximum number of messages queued for the pipe to the agent. Further log lines are dropped; any other message
 * marks the host as failed.
 */
const MAX_UNSENT = 1_000;
/** How long an exiting host waits for its last message to be written. */
const FLUSH_TIMEOUT_MS = 200;

/** The main thread of a host. */
export class HostMain {
  readonly #output = Deno.stdout.writable.getWriter();
  readonly #running = new SharedArrayBuffer(4);
  readonly #types = new Map<number, string>();
  readonly #environments = new Map<number, Record<string, string>>();
  /** The running programs, by the request that started them. */
  readonly #programs = new Map<number, AbortController>();
  /** Aborts that the plugin thread has not acknowledged yet. */
  readonly #aborting = new Map<number, ReturnType<typeof setTimeout>>();
  readonly #pids = new Set<number>();
  #permissions: HostPermissions = { net: false, run: false, read: [], write: [], env: false };
  #scratch = "";
  #thread: Worker | undefined;
  #port: MessagePort | undefined;
  #unsent = 0;
  #sent: Promise<void> = Promise.resolve();
  readonly #pings = new PingTracker(PING_INTERVAL_MS);
  #pinging: ReturnType<typeof setInterval> | undefined;
  #hasFailed = false;

  constructor(private readonly head: Uint8Array, private readonly machine: Os) {
    watchPrograms({
      begun: (pid) => {
        this.#pids.add(pid);
        this.#send({ t: "begun", pid });
      },
      ended: (pid) => {
        this.#pids.delete(pid);
        this.#send({ t: "ended", pid });
      },
    });
  }

  /** Handles a message from the agent. */
  receive(message: ToHost): void {
    switch (message.t) {
      case "hello":
        return this.#begin(message);
      case "load":
        this.#types.set(message.id, message.type);
        break;
      case "call":
        this.#types.set(message.id, message.type);
        if (message.facts?.environment) this.#environments.set(message.id, message.facts.environment);
        break;
      case "abort":
        this.#aborting.set(message.id, setTimeout(() => this.#reportStuck(ABORT_ACK_TIMEOUT_MS), ABORT_ACK_TIMEOUT_MS));
    }
    this.#sendToThread(message);
  }

  /** Reports to the agent, once, that this host can't continue. */
  reportFailure(reason: string, type?: string): void {
    if (this.#hasFailed) return;
    this.#hasFailed = true;
    this.#send({ t: "fell", reason, ...(type === undefined ? {} : { type }) });
  }

  /** Kills the programs that plugins are running. */
  async end(): Promise<void> {
    clearInterval(this.#pinging);
    for (const pid of this.#pids) killTree(pid);
    // Normally the agent removes the directory, but it can't if it was killed.
    if (this.#scratch !== "") await Deno.remove(this.#scratch, { recursive: true }).catch(() => {});
    const timeout = new Promise<void>((resolve) => setTimeout(resolve, FLUSH_TIMEOUT_MS));
    await Promise.race([this.#sent, timeout]);
  }

  #begin({ permissions, scratch, nice }: Extract<ToHost, { t: "hello" }>): void {
    this.#permissions = permissions;
    this.#scratch = scratch;
    try {
      if (nice > 0) os.setPriority(nice);
      // When memory runs out, the kernel should kill a monitor and its programs before the agent and the service.
      if (nice > 0 && Deno.build.os === "linux") Deno.writeTextFileSync("/proc/self/oom_score_adj", "500");
    } catch {
      // Not required for the host to work.
    }
    // The thread loads parts of the package when it needs them.
    const own = DISTRIBUTION === "package" ? [fileURLToPath(new URL(".", Deno.mainModule))] : [];
    const read = typeof permissions.read === "boolean" ? permissions.read : [...permissions.read, ...own];
    const options = {
      type: "module",
      name: "plugins",
      deno: { permissions: { ...permissions, read, sys: false, ffi: false, import: false } },
    };
    const thread = this.#thread = new Worker(ownScript("core/drop_ins/worker"), options as WorkerOptions);
    thread.addEventListener("error", (raised) => {
      raised.preventDefault();
      this.reportFailure(`the plugin thread crashed: ${raised.message}`);
    });
    const { port1, port2 } = new MessageChannel();
    this.#port = port1;
    port1.onmessage = ({ data }: MessageEvent<FromThread>) => this.#onThreadMessage(data);
    const start: ThreadStart = {
      port: port2,
      running: this.#running,
      permissions,
      scratch,
      typescript: importsTypeScript(),
      machine: Deno.env.get(SANDBOX_VARIABLE) ?? "",
      hostname: this.machine.hostname(),
      mainModule: Deno.mainModule,
    };
    thread.postMessage(start, [port2]);
  }

  #ping(): void {
    const silentMs = this.#pings.pinged();
    if (silentMs >= PING_TIMEOUT_MS) this.#reportStuck(silentMs);
    this.#sendToThread({ t: "ping" });
  }

  #reportStuck(silentMs: number): void {
    const type = this.#types.get(Atomics.load(new Int32Array(this.#running), 0));
    this.reportFailure(`plugin code blocked the event loop for ${measured(silentMs)}`, type);
  }

  #sendToThread(message: ToThread): void {
    this.#port?.postMessage(message);
  }

  /**
   * Handles a message from the plugin thread. Drops unexpected messages, because a plugin may have found a way to send
   * one.
   */
  #onThreadMessage(message: FromThread): void {
    switch (message.t) {
      case "ready":
        this.#pinging = setInterval(() => this.#ping(), PING_INTERVAL_MS);
        return;
      case "pong":
        return this.#pings.answered();
      case "fell":
        return this.reportFailure(message.reason, message.type);
      case "ask":
        if (message.what === "exec") return void this.#exec(message);
        break;
      case "unask":
        if (this.#programs.has(message.id)) {
          return this.#programs.get(message.id)!.abort(new DOMException("the call was aborted", "AbortError"));
        }
        break;
      case "aborting":
        clearTimeout(this.#aborting.get(message.id));
        this.#aborting.delete(message.id);
        break;
      case "done":
      case "loaded":
        this.#types.delete(message.id);
        this.#environments.delete(message.id);
        break;
      case "log":
        break;
      default:
        // In particular "begun", because the agent kills the processes that this message names.
        return;
    }
    this.#send(message);
  }

  async #exec({ id, call, args }: PluginRequest): Promise<void> {
    const abort = new AbortController();
    this.#programs.set(id, abort);
    try {
      const [command, options] = args as [[string, ...string[]], { env?: Record<string, string>; stdin?: string }];
      if (!Array.isArray(command) || !command.every((each) => typeof each === "string") || command.length === 0) {
        throw new Fault(FAULT_CODES.internal, "exec requires an array of strings: the program and its arguments", {
          symptom: "plugin-failed",
        });
      }
      if (!mayRun(this.#permissions.run, command[0])) {
        throw new Fault(FAULT_CODES.internal, `the drop-in plugin is not allowed to run ${command[0]}`, {
          symptom: "not-allowed",
          remedy: `allow it in cluster.yaml: plugins: { TYPE: { allow: { run: [${command[0]}] } } }`,
          uncertain: true,
        });
      }
      const unsafe = unsafeVariable(this.#permissions.run, options?.env ?? {});
      if (unsafe !== undefined) {
        throw new Fault(
          FAULT_CODES.internal,
          `the drop-in plugin is not allowed to set the environment variable ${unsafe} for ${command[0]}`,
          {
            symptom: "not-allowed",
            remedy: "remove the variable from the exec call; it could be used to bypass allow.run",
            uncertain: true,
          },
        );
      }
      const env = { ...this.#allowedEnvironment(), ...options?.env, ...this.#environments.get(call) };
      const stdin = typeof options?.stdin === "string" ? { stdin: options.stdin } : {};
      const value = await this.machine.exec(command, { env, commonOnly: true, ...stdin, signal: abort.signal });
      this.#send({ t: "ran", call, program: command[0], status: value.status, lines: value.lastLines ?? [] });
      this.#sendToThread({ t: "reply", id, value });
    } catch (error) {
      this.#sendToThread({ t: "reply", id, failure: failureOf(error) });
    } finally {
      this.#programs.delete(id);
    }
  }

  /** Returns the environment variables that the plugins may read. Their programs get the same ones. */
  #allowedEnvironment(): Record<string, string> {
    const { env } = this.#permissions;
    if (env === true) return Deno.env.toObject();
    const found = (env || []).map((name) => [name, Deno.env.get(name)] as const);
    return Object.fromEntries(found.filter((pair): pair is readonly [string, string] => pair[1] !== undefined));
  }

  #send(message: FromHost): void {
    // The failure report is sent only once, so it may exceed the limit.
    if (this.#unsent >= MAX_UNSENT && message.t !== "fell") {
      if (message.t !== "log") this.reportFailure("it sent too many messages to the agent");
      return;
    }
    let frame: Uint8Array;
    try {
      frame = encodeFrame(message, this.head);
    } catch (error) {
      if (message.t === "ask") this.#sendToThread({ t: "reply", id: message.id, failure: failureOf(error) });
      else if (message.t === "done") this.#send({ t: "done", id: message.id, failure: failureOf(error) });
      else if (message.t === "loaded") this.#send({ t: "loaded", id: message.id, failure: failureOf(error) });
      return;
    }
    this.#unsent += 1;
    this.#sent = this.#output.write(frame).then(
      () => void (this.#unsent -= 1),
      () => void (this.#unsent -= 1),
    );
  }
}
