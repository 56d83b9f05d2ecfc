/**
 * Collects the problems of a configuration file, to report all of them at once, one line each, with their locations.
 *
 * @module
 */

import { explained, FAULT_CODES, type FaultCode } from "../base/fault.ts";

/** A location in the file. Lines and columns are counted from 1. */
export interface Place {
  line: number;
  column: number;
  /** The keys that lead there, joined with dots. Empty for the file as a whole. */
  keyPath: string;
}

/** One problem of a file. */
export interface Problem extends Place {
  /** The file, as the caller named it. */
  file: string;
  /** Says what is wrong and what would be valid, on one line. */
  message: string;
  /** The code for `baton explain`. */
  code: FaultCode;
}

/** Formats a problem as a line that editors can jump to: `file:line:column: key.path: message (explain 301)`. */
export function problemLine(problem: Problem): string {
  const key = problem.keyPath === "" ? "" : `${problem.keyPath}: `;
  return explained(`${problem.file}:${problem.line}:${problem.column}: ${key}${problem.message}`, problem.code);
}

/** An invalid configuration, with which an agent must not start. */
export class ConfigError extends Error {
  override name = "ConfigError";
  constructor(readonly problems: readonly Problem[]) {
    super(problems.map(problemLine).join("\n"));
  }

  /** Returns one line for each problem. */
  override toString(): string {
    return this.message;
  }
}

/** Collects the problems of one file. */
export class Problems {
  readonly #found: Problem[] = [];
  /**
   * Describes an invisible or look-alike character on a line of the file, which may be the cause of that line's
   * problems.
   */
  causeIn: (line: number) => string | undefined = () => undefined;
  constructor(readonly file: string) {}

  /** Adds a problem. `code` says what kind of problem it is; by default, a wrong key or value. */
  add(place: Place, message: string, code: FaultCode = FAULT_CODES.fileValue): void {
    // A message may quote the file or a library's error. Keep each problem on one line, whatever those contain.
    // deno-lint-ignore no-control-regex -- control characters are what has to go.
    const line = message.replace(/[\x00-\x1f\x7f\u2028\u2029]+/g, " ");
    const cause = this.causeIn(place.line);
    this.#found.push({
      file: this.file,
      line: place.line,
      column: place.column,
      keyPath: place.keyPath,
      message: cause === undefined ? line : `${line}; this line contains ${cause}`,
      code,
    });
  }

  get count(): number {
    return this.#found.length;
  }

  /** Throws one error with all problems in the order of the file, if there are any. */
  throwIfAny(): void {
    if (this.count === 0) return;
    throw new ConfigError(this.#found.toSorted((a, b) => a.line - b.line || a.column - b.column));
  }
}
