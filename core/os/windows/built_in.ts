/**
 * Built-in commands that run in-process on Windows. The stop plan of a dead man's switch consists of command lines, and
 * the Windows programs for these tasks are slow to start, or don't wait for the result.
 *
 * @module
 */
import type { ExecResult } from "../exec_result.ts";
import { removeAddress } from "./addresses.ts";
import { killService, stopService } from "./services.ts";
import { unmountVolume } from "./unmount.ts";

/** No file can have these names. */
const COMMANDS = {
  "baton:remove-address": removeAddress,
  "baton:stop-service": stopService,
  "baton:stop-service-only": (name: string, signal: AbortSignal) => stopService(name, signal, { keepsLeftovers: true }),
  "baton:kill-service": killService,
  "baton:unmount": unmountVolume,
} as const;

/** A command with its one argument. */
export type BuiltIn = readonly [keyof typeof COMMANDS, string];

/** Returns whether a command line is one of these. */
export function isBuiltIn(command: readonly string[]): command is BuiltIn {
  return command.length === 2 && Object.hasOwn(COMMANDS, command[0]!);
}

/** Runs it as if it were a program. */
export async function runBuiltIn([name, argument]: BuiltIn, signal: AbortSignal): Promise<ExecResult> {
  const startedMs = performance.now();
  const stderr = await COMMANDS[name](argument, signal).then(() => "", (error: Error) => error.message);
  signal.throwIfAborted();
  return {
    status: stderr === "" ? 0 : 1,
    stdout: "",
    stderr,
    truncated: false,
    elapsedMs: performance.now() - startedMs,
  };
}
