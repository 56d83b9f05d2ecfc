/**
 * The agent's handle on a host, the child process that runs drop-in plugins: sends it calls, serves its requests, and
 * detects misbehaviour.
 *
 * @module
 */
import { AsyncLocalStorage } from "node:async_hooks";
import { later, onAbort } from "../base/callbacks.ts";
import { isTimeout } from "../base/deadline.ts";
import { Fault, FAULT_CODES } from "../base/fault.ts";
import { plainText } from "../base/plain_text.ts";
import type { PluginContext, PluginLog, PreflightContext } from "../plugin/contract.ts";
import type { Declaration } from "./declaration.ts";
import { EC2_CALLS, INSPECTIONS } from "./ec2_calls.ts";
import { errorOf, failureOf } from "./failure.ts";
import { RateLimiter } from "./frames.ts";
import { HostPipe, type HostPipeParts } from "./host_pipe.ts";
import {
  type CallFacts,
  type FromHost,
  type LoadRequest,
  MAX_LINE_LENGTH,
  type PluginRequest,
  type ToHost,
} from "./protocol.ts";
import type { SpawnQueue } from "./spawn_queue.ts";

/** The time that a plugin gets to return after an abort. It is shorter than the agent's own wait. */
const ABORT_GRACE_MS = 180;
/** The additional time before a shared host is killed, because machines are slow at times. */
const SHARED_GRACE_MS = 700;
/** The maximum number of concurrent requests from a host. */
const MAX_CONCURRENT_REQUESTS = 64;
/** The maximum number of a host's log lines per second. */
const MAX_LINES = 20;

/** One call of a drop-in. */
export interface HostCall {
  type: string;
  method: string;
  facts?: CallFacts;
  args: unknown[];
  signal: AbortSignal;
  /** The context in which the plugin's requests are served. */
  context?: PluginContext;
}

/** Receives reports about misbehaviour. */
export interface HostListener {
  /**
   * The host can't continue. `type` is the drop-in that caused it, if known; `suspects` are those whose code was
   * running.
   */
  onFailure(reason: string, type: string | undefined, suspects: string[]): void;
  /** Returns true when several drop-ins use this host. */
  shared(): boolean;
  /** A call to `type` did not return after its abort, although the host itself works. */
  onOverrun(type: string, reason: string): void;
  log: PluginLog;
  /** The queue for requests that start a program. */
  spawnQueue: SpawnQueue;
}

/** A call that the host has not answered. */
interface Pending {
  type: string;
  context?: PluginContext;
  /** Runs work in the caller's asynchronous context, so that the programs of a start are held (`programs.ts`). */
  asCaller: ReturnType<typeof AsyncLocalStorage.snapshot>;
  /** True once the plugin thread has acknowledged the abort. */
  isAbortAcknowledged: boolean;
  /** Called when the host is gone. */
  lost(reason: string): void;
  onAnswer(message: FromHost): void;
}

/** A running host. */
export class HostProcess {
  readonly #pipe: HostPipe;
  readonly #pending = new Map<number, Pending>();
  readonly #requests = new Map<number, AbortController>();
  readonly #lines = new RateLimiter(MAX_LINES, 1_000);
  #droppedLines = 0;
  /** The types that are loaded or being loaded. */
  readonly loaded = new Map<string, Promise<{ declaration: Declaration; files: string[] }>>();
  #next = 1;
  #killReason: string | undefined;

  /** The memory limit, in MiB. */
  readonly memoryMb: number;

  constructor(parts: Omit<HostPipeParts, "onMessage" | "broke" | "line">, private readonly listener: HostListener) {
    this.memoryMb = parts.memoryMb;
    this.#pipe = new HostPipe({
      ...parts,
      onMessage: (message) => this.#receive(message),
      broke: (reason) => this.fail(reason),
      line: (text) => listener.log.debug(text),
    });
  }

  get pid(): number {
    return this.#pipe.pid;
  }

  /** The number of calls in progress. */
  get pendingCalls(): number {
    return this.#pending.size;
  }

  /** Loads a drop-in. Rejects with a `PluginError` when it can't be used. */
  load(
    request: LoadRequest,
    signal: AbortSignal,
  ): Promise<{ declaration: Declaration; files: string[] }> {
    const known = this.loaded.get(request.type);
    if (known) return known;
    const loading = this.#request(
      (id) => ({ t: "load", id, ...request }),
      { type: request.type, method: "load", args: [], signal },
    ) as Promise<{ declaration: Declaration; files: string[] }>;
    this.loaded.set(request.type, loading);
    loading.catch(() => this.loaded.delete(request.type));
    return loading;
  }

  /** Calls a function of a loaded drop-in. */
  call(call: HostCall): Promise<unknown> {
    const { type, method, facts, args } = call;
    return this.#request((id) => ({ t: "call", id, type, method, ...(facts ? { facts } : {}), args }), call);
  }

  /** Kills the host with everything that it has started. Its calls fail with `reason`. */
  kill(reason: string): void {
    this.#killReason ??= reason;
    this.#pipe.kill();
    for (const controller of this.#requests.values()) controller.abort(new DOMException(reason, "AbortError"));
    for (const pending of [...this.#pending.values()]) pending.lost(reason);
  }

  /** Kills the host because it misbehaves, and reports that. `type` is the drop-in that caused it. */
  fail(reason: string, type?: string): void {
    if (this.#killReason !== undefined) return;
    this.#killReason = reason;
    const suspects = [...new Set([...this.#pending.values()].map((pending) => pending.type))];
    this.listener.onFailure(reason, type, suspects);
    this.kill(reason);
  }

  /** Lets the host exit by itself, and kills it if it does not. Resolves when it is gone. */
  async close(): Promise<void> {
    await this.#pipe.close();
    this.kill("the agent shut the process down");
    await this.#pipe.ended;
  }

  /** Resolves when the process and everything that belonged to it are gone. */
  get ended(): Promise<void> {
    return this.#pipe.ended;
  }

  #request(message: (id: number) => ToHost, { type, method, signal, context }: HostCall): Promise<unknown> {
    if (this.#killReason !== undefined) return Promise.reject(lostError(type, this.#killReason, undefined));
    if (signal.aborted) return Promise.reject(signal.reason);
    const id = this.#next++;
    return new Promise((resolve, reject) => {
      let grace: ReturnType<typeof setTimeout> | undefined;
      const settle = () => {
        this.#pending.delete(id);
        clearTimeout(grace);
        off();
      };
      const lost = (reason: string) => {
        settle();
        reject(lostError(type, reason, signal.aborted ? signal.reason : undefined));
      };
      const abort = () => {
        this.#send({ t: "abort", id, failure: failureOf(signal.reason) });
        grace = later("the abort grace period of a drop-in", ABORT_GRACE_MS, () => {
          const reason = `Baton aborted a call to the function \`${method}\`, but the call did not return`;
          reject(lateError(type, reason, signal.reason));
          if (this.listener.shared()) {
            grace = later("the abort grace period of a shared drop-in process", SHARED_GRACE_MS, () => giveUp(reason));
          } else giveUp(reason);
        });
      };
      const giveUp = (reason: string) => {
        if (!pending.isAbortAcknowledged) return this.fail(`${reason}, and the plugin's process is stuck`);
        lost(reason);
        this.listener.onOverrun(type, reason);
      };
      const onAnswer = (answer: FromHost) => {
        settle();
        if (answer.t === "loaded") {
          const { declaration, files = [], failure } = answer;
          if (failure || !declaration) {
            const message = "the drop-in plugin's process did not report the plugin's kind and options";
            reject(errorOf(failure ?? { kind: "error", message }, type));
          } else resolve({ declaration, files });
        } else if (answer.t === "done") {
          if (answer.failure) return reject(signal.aborted ? signal.reason : errorOf(answer.failure, type));
          try {
            resolve(answer.json === undefined ? undefined : JSON.parse(answer.json));
          } catch (error) {
            reject(error);
          }
        }
      };
      const pending: Pending = {
        type,
        asCaller: AsyncLocalStorage.snapshot(),
        isAbortAcknowledged: false,
        lost,
        onAnswer,
        ...(context ? { context } : {}),
      };
      this.#pending.set(id, pending);
      const off = onAbort("the abort of a drop-in call", signal, abort);
      this.#send(message(id), () => {
        settle();
        const message = `the options for the drop-in plugin "${type}" are too large to send to its process`;
        reject(new Fault(FAULT_CODES.internal, message, { symptom: "plugin-failed" }));
      });
    });
  }

  #receive(message: FromHost): void {
    switch (message.t) {
      case "done":
      case "loaded":
        return this.#pending.get(message.id)?.onAnswer(message);
      case "aborting": {
        const pending = this.#pending.get(message.id);
        if (pending) pending.isAbortAcknowledged = true;
        return;
      }
      case "ask":
        return void this.#serve(message);
      case "unask":
        return this.#requests.get(message.id)?.abort(new DOMException("the call was aborted", "AbortError"));
      case "log":
        return this.#log(message);
      case "ran": {
        const { call, program, status, lines } = message;
        return this.#pending.get(call)?.context?.ran?.(String(program), { status, lastLines: lines.map(String) });
      }
      case "fell":
        return this.fail(plainText(String(message.reason), MAX_LINE_LENGTH), message.type);
    }
  }

  /** Logs a line, unless there were too many in this second, to protect the disk and the readers of the log. */
  #log({ call, level, text }: Extract<FromHost, { t: "log" }>): void {
    if (!this.#lines.take(1)) {
      this.#droppedLines += 1;
      return;
    }
    const log = this.#pending.get(call)?.context?.log ?? this.listener.log;
    if (this.#droppedLines > 0) {
      log.warn(
        `dropped ${this.#droppedLines} log lines from drop-in plugins: the limit is ${MAX_LINES} lines per second`,
      );
    }
    this.#droppedLines = 0;
    log[level === "info" || level === "warn" ? level : "debug"](plainText(String(text), MAX_LINE_LENGTH));
  }

  async #serve(request: PluginRequest): Promise<void> {
    const pending = this.#pending.get(request.call);
    const context = pending?.context;
    const abort = new AbortController();
    try {
      if (!context) {
        throw new Error(
          "a function of the drop-in plugin has already ended, but code that it started is still calling Baton; " +
            "check the function for a missing `await`",
        );
      }
      if (this.#requests.size >= MAX_CONCURRENT_REQUESTS) {
        throw new Error(
          `too many concurrent requests from drop-in plugins: ${MAX_CONCURRENT_REQUESTS} are still pending`,
        );
      }
      this.#requests.set(request.id, abort);
      const signal = AbortSignal.any([context.signal, abort.signal]);
      if (startsPrograms(request)) await this.listener.spawnQueue.next(this, signal);
      const value = await pending.asCaller(() => serve(request, context, signal));
      this.#send({ t: "reply", id: request.id, value });
    } catch (error) {
      this.#send({ t: "reply", id: request.id, failure: failureOf(error) });
    } finally {
      this.#requests.delete(request.id);
    }
  }

  #send(message: ToHost, tooLong: () => void = () => {}): void {
    const problem = this.#pipe.send(message);
    if (problem === "too-long") {
      if (message.t === "reply") {
        this.#send({
          t: "reply",
          id: message.id,
          failure: failureOf("the agent's response to a request from the drop-in plugin is too large to deliver"),
        });
      } else tooLong();
    } else if (problem === "unread") this.fail("it stopped reading messages from the agent");
  }
}

/** Returns the error for a call whose host was killed. */
function lostError(type: string, reason: string, aborted: unknown): unknown {
  if (aborted !== undefined) return lateError(type, reason, aborted);
  const message = `the process of the drop-in plugin "${type}" was killed: ${reason}`;
  return new Fault(FAULT_CODES.internal, message, { symptom: "plugin-failed", uncertain: true });
}

/** Returns the error for an aborted call that did not return. */
function lateError(type: string, reason: string, aborted: unknown): unknown {
  if (!isTimeout(aborted)) return aborted;
  return new Fault(FAULT_CODES.timeout, `Timeout occurred: ${aborted.message}; drop-in plugin "${type}": ${reason}`, {
    symptom: "too-slow",
    uncertain: true,
  });
}

// Serves the requests of drop-ins with the clients of the call's context, so that the same deadlines, leases and
// restrictions for fences apply as for built-in types.

/** The `Os` methods that drop-ins may call, with the types of their arguments. */
const OS_CALLS: Readonly<Record<string, readonly ("string" | "number")[]>> = {
  nics: [],
  addAddress: ["string", "string"],
  removeAddress: ["string"],
  whoHas: ["string", "string", "number"],
  announceAddress: ["string", "string"],
  ping: ["string", "number"],
  serviceState: ["string"],
  startService: ["string"],
  stopService: ["string"],
};

/** The `Os` methods that change something. */
const OS_CHANGES: readonly string[] = ["addAddress", "removeAddress", "announceAddress", "startService", "stopService"];

const IMDS_CALLS = ["instanceId", "region", "availabilityZone"];

/** Returns true if the agent has to start a program to serve the request. */
function startsPrograms({ what }: PluginRequest): boolean {
  return what.startsWith("os.");
}

/** Executes a request of a drop-in. `context` is the agent's context of the call. */
async function serve({ what, args }: PluginRequest, context: PluginContext, signal: AbortSignal): Promise<unknown> {
  const [namespace, name = ""] = what.split(".", 2);
  if (namespace === "os" && Object.hasOwn(OS_CALLS, name)) {
    const kinds = OS_CALLS[name]!;
    if (args.length !== kinds.length || !args.every((arg, index) => typeof arg === kinds[index])) {
      throw new TypeError(`${what} expects the arguments (${[...kinds, "signal"].join(", ")})`);
    }
    if (OS_CHANGES.includes(name)) refuseIfReadOnly(what, context);
    return await method(context.os, name)(...args, signal);
  }
  if (namespace === "imds" && IMDS_CALLS.includes(name)) return await method(context.imds, name)({ signal });
  if (namespace === "ec2" && Object.hasOwn(EC2_CALLS, name)) {
    if (EC2_CALLS[name as keyof typeof EC2_CALLS] === "changes") refuseIfReadOnly(what, context);
    const [role, ...given] = args;
    const ec2 = await context.ec2();
    return await method(typeof role === "string" ? ec2.assuming(role) : ec2, name)(...given, { signal });
  }
  if (namespace === "inspect" && Object.hasOwn(INSPECTIONS, name) && "inspect" in context) {
    return await method(await (context as PreflightContext).inspect(), name)(...args, { signal });
  }
  throw new TypeError(`a drop-in plugin can't use ${what.slice(0, 80)}`);
}

/** Refuses changes by monitors and tie-breakers: they have neither a lease nor a fence command to limit them. */
function refuseIfReadOnly(what: string, context: PluginContext): void {
  if ("reason" in context || "target" in context) return;
  throw new Fault(FAULT_CODES.internal, `a drop-in plugin is not allowed to call ${what} from a read-only function`, {
    symptom: "not-allowed",
    remedy: "only fence plugins, and the activate and deactivate functions of resource plugins, are allowed to " +
      "change the system or AWS resources",
    uncertain: true,
  });
}

function method(of: object, name: string): (...args: unknown[]) => Promise<unknown> {
  return (...args) => (of as Record<string, (...args: unknown[]) => Promise<unknown>>)[name]!(...args);
}
