/**
 * The interface of `baton` commands, their errors, and the functions that print their output. Results go to standard
 * output, everything else to standard error. Exit status: 0 success, 1 failure, 2 usage error.
 *
 * @module
 */

import { FAULT_CODES, type FaultCode } from "../base/fault.ts";
import { folded } from "../base/style.ts";

/** The options and arguments of a command, besides {@linkcode COMMON_OPTIONS}. */
export interface OptionNames {
  string?: readonly string[];
  boolean?: readonly string[];
  /** Options with a value that can be given several times. */
  list?: readonly string[];
  /**
   * The names of the arguments, for messages and completion. A name that ends in `?` is optional. Lowercase words are
   * literals: `view|operate`.
   */
  args?: readonly string[];
}

/** The options without a value that every command takes. */
export const COMMON_OPTIONS = ["json", "help"] as const;

/** A command of `baton`. */
export interface Command {
  /** The text of `baton help NAME`. */
  help: string;
  /** The options and arguments, also used for shell completion. */
  options: OptionNames;
  /** Returns the exit status. */
  run(args: string[]): Promise<number>;
}

/** A command as `baton help` lists it. */
export interface ListedCommand {
  name: string;
  /** One line for `baton help`. */
  summary: string;
  load(): Promise<Command>;
}

/** The tasks by which `baton help` groups the commands. */
export type TaskName = "see" | "operate" | "set up" | "extend";

/** A task, and the commands for it. */
export interface Task {
  title: string;
  commands: readonly ListedCommand[];
}

/** Invalid arguments. The message says what would be valid. The exit status is 2. */
export class UsageError extends Error {
  override name = "UsageError";
  constructor(message: string, readonly code: FaultCode = FAULT_CODES.arguments) {
    super(message);
  }
}

/**
 * A command failed although its arguments were valid. The exit status is 1. `details` holds the fields that `--json`
 * prints besides the message.
 */
export class WorkError extends Error {
  override name = "WorkError";
  constructor(message: string, readonly code: FaultCode = FAULT_CODES.refused, readonly details: object = {}) {
    super(message);
  }
}

/**
 * Prints a result. A closed pipe is not an error (`baton status | head`): the rest is dropped. Throws a
 * {@linkcode WorkError} when the result can't be written for another reason.
 */
export function print(text: string): void {
  try {
    console.log(text);
  } catch (thrown) {
    if (isBrokenPipe(thrown)) return;
    const why = thrown instanceof Error ? thrown.message : String(thrown);
    throw new WorkError(`cannot write the command's output: ${why}`, FAULT_CODES.output);
  }
}

/** Prints a result for people, wrapping long lines to fit a terminal. For `hang` see {@linkcode folded}. */
export function printWrapped(text: string, hang?: number): void {
  print(folded(text, hang));
}

/** Prints text that is not the result. A failure is ignored, because there is nowhere to report it. */
export function printToStderr(text: string): void {
  try {
    console.error(text);
  } catch {
    // The exit status still reports the outcome.
  }
}

/**
 * Prints a message that is not the result to standard error. It is wrapped only on a terminal, so that programs get one
 * line per message.
 */
export function printMessage(text: string): void {
  printToStderr(Deno.stderr.isTerminal() ? folded(text) : text);
}

/** Returns true when the other end of the pipe is closed. */
function isBrokenPipe(thrown: unknown): boolean {
  return thrown instanceof Deno.errors.BrokenPipe || (thrown as { code?: string } | null)?.code === "EPIPE";
}
