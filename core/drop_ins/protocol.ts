/**
 * The messages between an agent and a host, the child process that runs its drop-in plugins. A host has a main thread,
 * and a plugin thread that runs the plugins' code.
 *
 * @module
 */
import type { PluginKind } from "../plugin/contract.ts";
import type { Declaration } from "./declaration.ts";
import type { Failure } from "./failure.ts";

/** The hidden command that starts the executable as a host. */
export const HOST_COMMAND = "__plugin-host";

/** The maximum number of JSON characters in a plugin's result. */
export const MAX_RESULT_LENGTH = 64 * 1024;
/** The maximum number of characters in a plugin's log line. */
export const MAX_LINE_LENGTH = 1_000;

/**
 * The permissions of the plugins of one host, named as in `Deno.permissions`. True allows everything, a list only its
 * entries.
 */
export interface HostPermissions {
  net: boolean | string[];
  run: boolean | string[];
  read: boolean | string[];
  write: string[];
  env: boolean | string[];
}

/** The parts of a call's context that are sent to the plugin. */
export interface CallFacts {
  options: Record<string, unknown>;
  name: string;
  server: string;
  group?: string;
  servers?: string[];
  /** The remaining lease time when the call began, in milliseconds. Absent when there is no lease to respect. */
  leaseLeftMs?: number;
  lostServer?: string;
  /** For a preflight: the options of all servers. */
  everywhere?: [server: string, options: Record<string, unknown>][];
  thorough?: boolean;
  reason?: string;
  epoch?: number;
  target?: string;
  targetOptions?: Record<string, unknown>;
  /** Variables for every program that is started during the call. */
  environment?: Record<string, string>;
  /** The drop-in's data directory. */
  folder?: string;
}

/** A request to load a drop-in. */
export interface LoadRequest {
  type: string;
  /** The required kind; `any` accepts all. */
  kind: PluginKind | "any";
  file: string;
  /** The base of relative paths in its defaults. */
  baseDir: string;
}

/** Messages from the agent to a host. */
export type ToHost =
  | { t: "hello"; permissions: HostPermissions; scratch: string; nice: number }
  | LoadRequest & { t: "load"; id: number }
  | { t: "call"; id: number; type: string; method: string; facts?: CallFacts; args: unknown[] }
  | { t: "abort"; id: number; failure: Failure }
  | Reply;

/** The response to a {@linkcode PluginRequest}. */
export type Reply = { t: "reply"; id: number; value?: unknown; failure?: Failure };

/** A request of a plugin to the agent, or to the main thread of its host. */
export interface PluginRequest {
  t: "ask";
  id: number;
  /** The call that it belongs to. */
  call: number;
  /** The requested function, such as `ec2.routeTables`. */
  what: string;
  args: unknown[];
}

/** Messages from a host to the agent. */
export type FromHost =
  | { t: "loaded"; id: number; declaration?: Declaration; files?: string[]; failure?: Failure }
  /** `json` is the result of the function; absent when it has none. */
  | { t: "done"; id: number; json?: string; failure?: Failure }
  /** Acknowledges an abort, so that the thread does not count as stuck. */
  | { t: "aborting"; id: number }
  | PluginRequest
  | { t: "unask"; id: number }
  | { t: "log"; call: number; level: "debug" | "info" | "warn"; text: string }
  /** The result of a program that ran for a call, with its last output. */
  | { t: "ran"; call: number; program: string; status: number; lines: string[] }
  /** A program that runs for a plugin has started (`begun`) or exited (`ended`). */
  | { t: "begun"; pid: number }
  | { t: "ended"; pid: number }
  /** The host has failed and can't continue. `type` is the drop-in that caused it, if known. */
  | { t: "fell"; reason: string; type?: string };

// The messages between the two threads of a host: those above, and a few of their own.

/** The message that starts the plugin thread. */
export interface ThreadStart {
  /** Carries all other messages. Plugins can reach the thread's own message functions, but not this port. */
  port: MessagePort;
  /** One integer: the ID of the call whose code is running; 0 if unknown. */
  running: SharedArrayBuffer;
  permissions: HostPermissions;
  scratch: string;
  /** True when the program can import TypeScript from disk; a thread can't find that out itself. */
  typescript: boolean;
  /** The directory of the simulated machine; empty for the real machine. */
  machine: string;
  hostname: string;
  mainModule: string;
}

/** Messages to the plugin thread. */
export type ToThread = Exclude<ToHost, { t: "hello" }> | { t: "ping" };

/** Messages from the plugin thread. */
export type FromThread = Exclude<FromHost, { t: "begun" | "ended" }> | { t: "ready" } | { t: "pong" };
