/**
 * The results of commands. Every command takes `--json`. Then it prints one JSON document on standard output, or a line
 * of JSON for each piece of news if it follows something. A command that fails prints an {@linkcode Failure}.
 *
 * @module
 */
import { print, printFolded } from "./command.ts";
import type { Options } from "./options.ts";
import { folded } from "../base/style.ts";

/** The document of a command that fails. Some commands add what they did until then. */
export interface Failure {
  /** The problem and the next step. */
  error: string;
  /** The argument for `baton explain`: a number, or a word of the journal. */
  explain: string;
}

/** The result of an operation for one group, server, monitor or mirror. */
export interface Result {
  about: string;
  /**
   * `accepted`: it is carried out, and nobody waited for the end. `refused`: nothing was done. `failed`: it can't be
   * completed. `unfinished`: it was not completed in time, and goes on.
   */
  state: "done" | "accepted" | "refused" | "failed" | "unfinished";
  /** The same as a sentence. */
  text: string;
  /** The time until then, in milliseconds. */
  afterMs?: number;
}

/** Prints a result: with `--json` as `data`, else the text that `words` returns. */
export function printResult(options: Pick<Options, "boolean">, data: unknown, words: () => string): void {
  print(options.boolean("json") ? JSON.stringify(data, null, 2) : words());
}

/** Prints what an operation on one thing has come to. */
export function printDone(options: Pick<Options, "boolean">, result: Result): void {
  printResult(options, { results: [result] }, () => folded(result.text));
}

/** Prints a part of a result at once. With `--json`, {@linkcode printWhole} prints everything at the end. */
export function printStep(options: Pick<Options, "boolean">, text: string): void {
  if (!options.boolean("json")) printFolded(text);
}

/** Prints, with `--json` only, everything that people have read step by step. */
export function printWhole(options: Pick<Options, "boolean">, data: unknown): void {
  if (options.boolean("json")) print(JSON.stringify(data, null, 2));
}
