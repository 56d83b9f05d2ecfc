/**
 * The messages between the two threads of a host: those of the agent, and a few of their own.
 *
 * @module
 */
import type { FromHost, HostPermissions, ToHost } from "./protocol.ts";

/** Starts the plugins' thread. */
export interface ThreadStart {
  /** Carries all other messages. Plugins can reach the thread's own message functions, but not this port. */
  port: MessagePort;
  /** One number: the call whose code is running; 0 when that is not known. */
  running: SharedArrayBuffer;
  permissions: HostPermissions;
  scratch: string;
  /** True when the program can import TypeScript from disk; a thread can't find that out itself. */
  typescript: boolean;
  /** The folder of the simulated machine; empty: the real one. */
  machine: string;
  hostname: string;
}

/** Messages to the plugins' thread. */
export type ToThread = Exclude<ToHost, { t: "hello" }> | { t: "ping" };

/** Messages from the plugins' thread. */
export type FromThread = Exclude<FromHost, { t: "begun" | "ended" }> | { t: "ready" } | { t: "pong" };
