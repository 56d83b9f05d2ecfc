/**
 * Caches which test has detected which mutant. That test runs first, as in the incremental analysis of PIT, because
 * searching for it takes ten times as long as running it. The cache is only a hint: the test has to detect the mutant
 * again, or the search begins.
 *
 * @module
 */
import type { Mutant } from "./select.ts";

/** A test in one of these files. Without a `name`: all of their tests. */
export interface TestRef {
  files: readonly string[];
  name?: string;
}

/** The tests that have detected mutants. */
export class NoticedBy {
  readonly #next = new Map<string, TestRef>();

  private constructor(private readonly path: string | URL, private readonly former: Record<string, TestRef>) {}

  /** Reads them from a JSON file. */
  static async open(path: string | URL): Promise<NoticedBy> {
    return new NoticedBy(path, JSON.parse(await Deno.readTextFile(path)));
  }

  /** Returns the test that has detected this mutant, even if its line has moved since. */
  testOf(mutant: Mutant): TestRef | undefined {
    return this.former[keyOf(mutant)];
  }

  add(mutant: Mutant, test: TestRef): void {
    this.#next.set(keyOf(mutant), test);
  }

  /** Replaces the content of the file with what was added. */
  async write(): Promise<void> {
    const sorted = [...this.#next].sort(([a], [b]) => a < b ? -1 : 1);
    await Deno.writeTextFile(this.path, `${JSON.stringify(Object.fromEntries(sorted), null, 2)}\n`);
  }
}

/**
 * Returns the test that `line` reports as failed in a run of `files`. The result has no name for a test that hangs, and
 * no specific file for a shared test.
 */
export function failedTestIn(line: string, files: readonly string[]): TestRef {
  // The runner appends the names of steps to that of their test.
  const name = /^(.*?)(?: \.\.\. .*)? => \.\/tests\/\S+$/.exec(line)?.[1];
  const named = files.filter((file) => line.includes(file));
  return { files: named.length > 0 ? named : files, ...name === undefined ? {} : { name } };
}

function keyOf({ file, from, to }: Mutant): string {
  return `${file}: ${from.trim()} -> ${to.trim()}`;
}
