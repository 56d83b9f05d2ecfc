/**
 * The plugin thread of a host process: loads drop-ins, calls them, and reports the results to the host's main thread.
 * It also keeps the drop-ins that share the thread from tampering with each other.
 *
 * @module
 */
import process from "node:process";
import { inspect } from "node:util";
import type { Plugin, PluginKind } from "../plugin/contract.ts";
import { importDropIn } from "../plugin/loader.ts";
import { checkShape } from "../plugin/shape.ts";
import { importedFiles } from "../plugin/stripped_copy.ts";
import { declarationOf } from "./declaration.ts";
import { errorOf, type Failure, failureOf } from "./failure.ts";
import { withAllowLines } from "./permissions.ts";
import { invoke, type Machine } from "./invoke.ts";
import {
  type FromThread,
  MAX_LINE_LENGTH,
  MAX_RESULT_LENGTH,
  type ThreadStart,
  type ToHost,
  type ToThread,
} from "./protocol.ts";
import { RequestClient } from "./requests.ts";

/** The built-in objects that all code in a thread shares. */
const SHARED_BUILT_INS = {
  "Object.prototype": Object.prototype,
  "Array.prototype": Array.prototype,
  "Function.prototype": Function.prototype,
  "String.prototype": String.prototype,
  "Promise.prototype": Promise.prototype,
  "RegExp.prototype": RegExp.prototype,
  "Set.prototype": Set.prototype,
  "AbortSignal.prototype": AbortSignal.prototype,
  "JSON": JSON,
  "Object": Object,
  "Promise": Promise,
} as const;

/** Saved before any plugin is loaded, because a plugin could replace them. */
const { defineProperty, getOwnPropertyDescriptor } = Object;

/**
 * Locks the objects that transport this thread's messages. A plugin that replaced one of their members could get hold
 * of `port`, and forge the results of other plugins.
 */
function lockMessages(port: MessagePort): void {
  const transports = [Event, EventTarget, MessageEvent, Map].map((each) => each.prototype);
  for (const object of [...transports, Atomics, Reflect]) {
    for (const key of Reflect.ownKeys(object)) {
      const member = getOwnPropertyDescriptor(object, key)!;
      // Node's modules set constructors there when they are first loaded.
      if (key === "constructor" || !member.configurable) continue;
      defineProperty(object, key, { configurable: false, ...("value" in member ? { writable: false } : {}) });
    }
  }
  // The runtime assigns properties of each message, which would call an inherited setter.
  for (const key of Reflect.ownKeys(new MessageEvent("message"))) {
    if (key in MessageEvent.prototype) continue;
    const set = function (this: object, value: unknown) {
      defineProperty(this, key, { value, writable: true, enumerable: true, configurable: true });
    };
    defineProperty(MessageEvent.prototype, key, { set });
  }
  // The method is inherited, so a plugin could otherwise shadow it in the prototype chain.
  defineProperty(port, "dispatchEvent", { value: EventTarget.prototype.dispatchEvent });
}

/** Detects whether a plugin has changed objects that all plugins of its host share. */
class Primordials {
  readonly #before = Object.entries(SHARED_BUILT_INS).map(([name, object]) =>
    [name, object, membersOf(object)] as const
  );

  /** Returns the name of a changed object, or undefined. */
  changed(): string | undefined {
    for (const [name, object, before] of this.#before) {
      const now = membersOf(object);
      if (now.size !== before.size) return name;
      for (const [key, value] of before) if (!now.has(key) || now.get(key) !== value) return `${name}.${String(key)}`;
    }
    return undefined;
  }
}

function membersOf(object: object): Map<PropertyKey, unknown> {
  const members = new Map<PropertyKey, unknown>();
  for (const key of Reflect.ownKeys(object)) {
    const { value, get } = getOwnPropertyDescriptor(object, key)!;
    members.set(key, value ?? get);
  }
  return members;
}

type Call = Extract<ToHost, { t: "call" }>;
type Load = Extract<ToHost, { t: "load" }>;

/** A loaded drop-in. */
interface Loaded {
  plugin: Plugin;
  /** The end of its path in stack traces, also when a copy was loaded. */
  path: string;
}

/** The plugins of one host. */
export class PluginThread {
  readonly #running: Int32Array;
  readonly #plugins = new Map<string, Loaded>();
  readonly #calls = new Map<number, { type: string; controller: AbortController }>();
  readonly #requests: RequestClient;
  readonly #primordials = new Primordials();
  /** Saved before any plugin is loaded, because a plugin could replace it. */
  readonly #stringify = JSON.stringify;
  readonly #post: (message: FromThread) => void;
  /** The call whose code ran last; used for reports that belong to no call. */
  #latest = 0;

  constructor(private readonly start: ThreadStart, private readonly machine: Machine) {
    this.#running = new Int32Array(start.running);
    this.#post = start.port.postMessage.bind(start.port);
    this.#requests = new RequestClient(this.#post);
  }

  begin(): void {
    // A plugin that exits the process would end this thread silently, so that is reported instead.
    const exit = (code?: number | string | null): never => {
      const error = new Error(`it called exit(${code ?? 0})`);
      this.reportFailure("the plugin tried to exit the process", error);
      throw error;
    };
    Object.assign(Deno, { exit });
    Object.assign(process, { exit, reallyExit: exit, abort: exit });
    Object.assign(globalThis, { close: exit });
    lockMessages(this.start.port);
    captureConsole((level, text) =>
      this.#post({ t: "log", call: this.#latest, level, text: text.slice(0, MAX_LINE_LENGTH) })
    );
    this.start.port.onmessage = ({ data }: MessageEvent<ToThread>) => this.#receive(data);
    this.#post({ t: "ready" });
  }

  /**
   * Reports that this thread can't be trusted any more. The stack of the error identifies the drop-in that caused it.
   */
  reportFailure(what: string, error: unknown): void {
    const { message } = failureOf(error);
    const stack = stackOf(error);
    const owner = [...this.#plugins].find(([, { path }]) => stack.includes(path))?.[0];
    this.#post({ t: "fell", reason: `${what}: ${message}`, ...(owner === undefined ? {} : { type: owner }) });
  }

  #receive(message: ToThread): void {
    switch (message.t) {
      case "ping":
        return this.#post({ t: "pong" });
      case "load":
        return void this.#load(message);
      case "call":
        return void this.#call(message);
      case "abort":
        this.#post({ t: "aborting", id: message.id });
        this.#calls.get(message.id)?.controller.abort(errorOf(message.failure));
        return;
      case "reply":
        return this.#requests.onReply(message);
    }
  }

  async #load({ id, type, kind, file, baseDir }: Load): Promise<void> {
    this.#enter(id);
    try {
      const { value, href } = await importDropIn(type, file, this.start.scratch, this.start.typescript);
      checkShape(type, kind === "any" ? kindOf(value) : kind, value, file);
      const plugin = value as Plugin;
      this.#plugins.set(type, { plugin, path: decodeURI(new URL(href).pathname) });
      const changed = this.#primordials.changed();
      if (changed !== undefined) {
        // Fail the host, so that its other drop-ins are not blamed for later errors.
        this.#post({
          t: "fell",
          reason: `while loading, it modified ${changed}, a JavaScript built-in that plugins must not change`,
          type,
        });
        throw new Error(
          `${file} modifies ${changed}, which all drop-in plugins share; define your own helper functions instead`,
        );
      }
      const declaration = declarationOf(plugin, baseDir);
      if (this.#stringify(declaration).length > MAX_RESULT_LENGTH) {
        throw new Error(`the plugin declaration in ${file} exceeds 64 KiB`);
      }
      // Converted to text and back, so that no getter or function in it survives.
      const data = JSON.parse(this.#stringify(declaration));
      this.#post({ t: "loaded", id, declaration: data, files: await importedFiles(file) });
    } catch (error) {
      this.#post({ t: "loaded", id, failure: failureWithRemedy(error, type) });
    }
  }

  async #call(call: Call): Promise<void> {
    const { id, type } = call;
    const controller = new AbortController();
    this.#calls.set(id, { type, controller });
    this.#latest = id;
    const request = this.#requests.senderFor(id);
    try {
      const loaded = this.#plugins.get(type);
      if (!loaded) throw new Error(`the type ${type} is not loaded`);
      this.#enter(id);
      const value = await invoke(loaded.plugin, call, this.machine, controller.signal, request, (level, text) => {
        this.#post({ t: "log", call: id, level, text: text.slice(0, MAX_LINE_LENGTH) });
      });
      const changed = this.#primordials.changed();
      if (changed !== undefined) {
        // No result can be trusted now. Any drop-in whose code was running may be the cause.
        const others = [...this.#calls.values()].some((each) => each.type !== type);
        this.#post({
          t: "fell",
          reason: `it modified ${changed}, a JavaScript built-in that plugins must not change`,
          ...(others ? {} : { type }),
        });
        return;
      }
      const json = value === undefined ? undefined : this.#stringify(value);
      if (json !== undefined && json.length > MAX_RESULT_LENGTH) {
        throw new Error(
          `the drop-in plugin returned ${json.length} characters of JSON; the limit is ${MAX_RESULT_LENGTH}`,
        );
      }
      this.#post({ t: "done", id, ...(json === undefined ? {} : { json }) });
    } catch (error) {
      this.#post({ t: "done", id, failure: failureWithRemedy(error, type) });
    } finally {
      this.#calls.delete(id);
    }
  }

  /** Records which call is running, until the event loop continues. This identifies code that blocks the loop. */
  #enter(id: number): void {
    Atomics.store(this.#running, 0, id);
    setTimeout(() => Atomics.compareExchange(this.#running, 0, id, 0), 0);
  }
}

/** Returns the kind of a default export. If it has no valid kind, returns one for which the shape check fails. */
function kindOf(value: unknown): PluginKind {
  const { kind } = (value ?? {}) as { kind?: unknown };
  return kind === "resource" || kind === "quorum" || kind === "fence" ? kind : "monitor";
}

/** Returns the stack of a thrown value, with its URLs percent-decoded. A plugin may have created or changed it. */
function stackOf(error: unknown): string {
  try {
    if (!(error instanceof Error)) return "";
    return String(error.stack).replace(/(?:%[0-9a-f]{2})+/gi, (text) => {
      try {
        return decodeURIComponent(text);
      } catch {
        return text;
      }
    });
  } catch {
    return "";
  }
}

type Level = "debug" | "info" | "warn";

/** The maximum number of console lines per second. Further lines are only counted. */
const MAX_LINES = 20;
const LEVELS = { debug: "debug", trace: "debug", log: "info", info: "info", warn: "warn", error: "warn" } as const;

/** Redirects the console output of plugins to the log, at most {@linkcode MAX_LINES} lines per second. */
function captureConsole(log: (level: Level, text: string) => void): void {
  let second = 0;
  let lines = 0;
  let lost = 0;
  const line = (level: Level, args: unknown[]) => {
    const now = Math.floor(performance.now() / 1_000);
    if (now !== second) {
      if (lost > 0) log("warn", `${lost} lines of output were dropped`);
      second = now;
      lines = 0;
      lost = 0;
    }
    lines += 1;
    if (lines > MAX_LINES) {
      lost += 1;
      return;
    }
    log(level, args.map((each) => typeof each === "string" ? each : inspect(each, { depth: 2 })).join(" "));
  };
  const functions = Object.entries(LEVELS).map(([name, level]) => [name, (...args: unknown[]) => line(level, args)]);
  Object.assign(globalThis["console"], Object.fromEntries(functions));
}

/** Converts what a drop-in has thrown to data, with the remedy for a missing permission. */
function failureWithRemedy(error: unknown, type: string): Failure {
  const { message, remedy, ...failure } = failureOf(error);
  return { ...failure, message: withAllowLines(message, type), ...remedy && { remedy: withAllowLines(remedy, type) } };
}
