/**
 * Reads from a coverage report which lines a test run has executed. A test that never reaches a line can't detect a
 * mutant of it, and need not be run.
 *
 * @module
 */
import { relative } from "node:path";

/** Matches a line that may have run in part: the report shows 0 as soon as one part did not run. */
const BRANCH = /\b(?:if|for|while|switch|case)\b|\?|&&|\|\||=>/;

/** The lines that a run has executed. */
export class LinesRun {
  /** For each loaded file, the lines that did not run. */
  readonly #idle = new Map<string, Set<number>>();

  /** Reads a report of `deno coverage --lcov` about files below `root`; `textOf` has the sources. */
  constructor(lcov: string, root: string, textOf: (file: string) => string) {
    for (const record of lcov.split("end_of_record")) {
      const path = /^SF:(.*)$/m.exec(record)?.[1];
      if (path === undefined) continue;
      const file = relative(root, path);
      const said = new Map([...record.matchAll(/^DA:(\d+),(\d+)$/gm)].map(([, line, count]) => [Number(line), count]));
      this.#idle.set(file, idleLines(said, textOf(file).split("\n")));
    }
  }

  /** True when the line, counted from 1, or a part of it was run, and also when the report does not say. */
  includes(file: string, line: number): boolean {
    const idle = this.#idle.get(file);
    return idle !== undefined && !idle.has(line);
  }
}

/** Returns the lines with a count of 0, except those whose condition may have been evaluated. */
function idleLines(counts: ReadonlyMap<number, string | undefined>, lines: readonly string[]): Set<number> {
  const indent = (line: number) => lines[line - 1]!.search(/\S|$/);
  const wasRun = (line: number): boolean => {
    if (counts.get(line) !== "0") return true;
    if (!BRANCH.test(lines[line - 1]!)) return false;
    // The preceding line in its block decides, or else the enclosing block.
    for (let before = line - 1; before > 0; before--) {
      const text = lines[before - 1]!;
      if (!counts.has(before) || indent(before) > indent(line) || /^\s*[})\]]/.test(text)) continue;
      const alike = indent(before) === indent(line) && counts.get(before) === "0" && BRANCH.test(text);
      if (!alike) return wasRun(before);
    }
    return true;
  };
  return new Set([...counts.keys()].filter((line) => line <= lines.length && !wasRun(line)));
}
