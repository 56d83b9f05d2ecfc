/**
 * Finds the tests that can detect a mutant of a file: those in `tests/unit` and `tests/integration` that import it,
 * directly or indirectly. The most likely to detect it come first: those with a similar path, and among them the
 * nearest in the import graph.
 *
 * @module
 */
import { dirname, join, normalize } from "node:path/posix";
import { importsOf } from "../../unit/source_scanner.ts";

/** Matches the eligible tests: those of packages, not of whole agents. The project's rule tests check no behaviour. */
const ELIGIBLE_TEST = /^tests\/(?:unit|integration)\/.+\/.+_test\.ts$/;

/** Coverage misses some of what such a test runs: programs that are killed, or that don't inherit its environment. */
const USES_SUBPROCESS = /\bDeno\.execPath\(\)|\/core\/drop_ins\//;

/** Finds the tests of the files below `root`. */
export class TestFinder {
  /** The files that import a file at run time. */
  readonly #importers = new Map<string, string[]>();
  /** Tests and their helpers that run parts of the program in other processes. */
  readonly #elsewhere = new Set<string>();

  private constructor() {}

  /** Reads the imports of all files. */
  static async of(root: string, files: readonly string[]): Promise<TestFinder> {
    const finder = new TestFinder();
    const known = new Set(files);
    for (const file of files) {
      if (!file.endsWith(".ts")) continue;
      const source = await Deno.readTextFile(join(root, file));
      if (file.startsWith("tests/") && USES_SUBPROCESS.test(source)) finder.#elsewhere.add(file);
      for (const { specifier, typeOnly } of importsOf(source)) {
        if (typeOnly || !specifier.startsWith(".")) continue;
        const target = normalize(join(dirname(file), specifier));
        if (!known.has(target)) continue;
        const importers = finder.#importers.get(target);
        if (importers) importers.push(file);
        else finder.#importers.set(target, [file]);
      }
    }
    for (const file of finder.#elsewhere) {
      for (const importer of finder.#importers.get(file) ?? []) {
        if (importer.startsWith("tests/")) finder.#elsewhere.add(importer);
      }
    }
    return finder;
  }

  /** True when a test runs parts of the program in other processes. */
  runsElsewhere(test: string): boolean {
    return this.#elsewhere.has(test);
  }

  /** Returns the tests of a file, the most likely to detect a mutant first. */
  testsOf(file: string): string[] {
    const seen = new Set([file]);
    const tests: string[] = [];
    let ring = [file];
    while (ring.length > 0) {
      const next = [...new Set(ring.flatMap((each) => this.#importers.get(each) ?? []))].filter((each) =>
        !seen.has(each)
      );
      for (const each of next) seen.add(each);
      // A test that imports the file through a helper counts too.
      tests.push(...next.filter((each) => ELIGIBLE_TEST.test(each)).sort());
      ring = next;
    }
    // The sort is stable, so ties stay in import order.
    return tests.sort((a, b) => wordsInCommon(file, b) - wordsInCommon(file, a));
  }
}

/** Returns how many words the paths of a file and a test share. */
function wordsInCommon(file: string, test: string): number {
  const words = new Set(wordsOf(file));
  return new Set(wordsOf(test)).intersection(words).size;
}

function wordsOf(path: string): string[] {
  return path.replace(/^(?:core|tests\/unit|tests\/integration(?:\/environment)?)\//, "").replace(
    /(?:_test)?\.ts$/,
    "",
  ).split(/[/_.-]/);
}
