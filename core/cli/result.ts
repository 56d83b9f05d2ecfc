/**
 * Prints the results of commands. Every command takes `--json`, and then prints one JSON document on standard output,
 * or one JSON line per update if it streams. A command that fails prints a {@linkcode Failure}.
 *
 * @module
 */
import { print, printWrapped } from "./command.ts";
import type { Options } from "./options.ts";
import { folded } from "../base/style.ts";

/** The JSON document of a command that fails. Some commands add what they had done up to then. */
export interface Failure {
  /** The problem and the next step. */
  error: string;
  /** The argument for `baton explain`: a numeric code or a journal code. */
  explain: string;
}

/** The result of an operation for one group, server, monitor or mirror. */
export interface Result {
  about: string;
  /**
   * `accepted`: it is being executed, and the command did not wait. `refused`: nothing was done. `failed`: it can't be
   * completed. `unfinished`: it was not completed in time, and continues.
   */
  state: "done" | "accepted" | "refused" | "failed" | "unfinished";
  /** The result as a message. */
  text: string;
  /** The time until this result, in milliseconds. */
  afterMs?: number;
}

/** Prints a result: `data` with `--json`, otherwise the text that `render` returns. */
export function printResult(options: Pick<Options, "boolean">, data: unknown, render: () => string): void {
  print(options.boolean("json") ? JSON.stringify(data, null, 2) : render());
}

/** Prints the result of an operation with a single subject. */
export function printDone(options: Pick<Options, "boolean">, result: Result): void {
  printResult(options, { results: [result] }, () => folded(result.text));
}

/**
 * Prints a partial result immediately. With `--json`, {@linkcode printFinalJson} prints everything at the end instead.
 */
export function printStep(options: Pick<Options, "boolean">, text: string): void {
  if (!options.boolean("json")) printWrapped(text);
}

/** With `--json`, prints the complete result that {@linkcode printStep} otherwise prints piece by piece. */
export function printFinalJson(options: Pick<Options, "boolean">, data: unknown): void {
  if (options.boolean("json")) print(JSON.stringify(data, null, 2));
}
