/**
 * A copy of the repository in which mutants are tried one at a time. Each runs in its own namespaces, so that a mutant
 * of the code that kills processes or powers off machines can't harm this machine.
 *
 * @module
 */
import { dirname, join } from "node:path";
import type { Mutant } from "./select.ts";
import type { TestFinder } from "./test_finder.ts";
import { LinesRun } from "./lines_run.ts";
import { failedTestIn, type TestRef } from "./noticed_by.ts";
import { withFault } from "./operators.ts";

/** Matches the runner's line for a failed test, or for a test file that could not be loaded. */
const RED = / => \.\/tests\/\S+:\d+:\d+$|^\.\/tests\/\w+\/\S+ \(uncaught error\)/;

/**
 * The outcome of a mutant. `test`, `by`: the first test that detected it. `judges`: how many tests executed its line.
 */
export type Outcome = { noticed: true; test: string; by?: TestRef } | { noticed: false; judges: number };

/** The facts about a test file that passes without a mutant. */
interface Baseline {
  /** How long it took, in milliseconds. */
  tookMs: number;
  lines: LinesRun;
}

/** Test file -> its baseline; undefined if it fails even without a mutant. */
export type Known = Map<string, Promise<Baseline | undefined>>;

/** A test file that takes longer than this without a mutant counts as failed. */
const BASELINE_TIMEOUT_MS = 120_000;

/**
 * With a mutant, tests count as hung after this time plus this multiple of their baseline, which allows for a busy
 * machine.
 */
const HANGS = { ms: 10_000, times: 4 };

/** How often a test may fail without a mutant before it is excluded. */
const BASELINE_ATTEMPTS = 3;

/** For a file that much of the program imports: the maximum number of tests that are examined, and that are run. */
const MOST = { looked: 40, judges: 30 };

/**
 * Process 1 of the namespace reaps orphans, and everything ends with it. The kernel's power interface is disabled. The
 * network namespace is nested, so that agents can tell that they run in only a part of a machine.
 */
const ISOLATION = [
  ...["unshare", "-m", "-p", "--fork", "--kill-child", "--mount-proc", "sh", "-c"],
  `if [ -e /proc/sysrq-trigger ]; then mount --bind /dev/null /proc/sysrq-trigger; fi && mount -t tmpfs none /run &&
   unshare -n sh -c 'ip link set lo up && exec "$@"' alone "$@"`,
  "alone",
];

/** The test runner orders the files of one run itself, so the most likely tests get runs of their own. */
const SIZES = [1, 2, 6, MOST.judges] as const;

/** A copy of the files of a repository. */
export class Trial {
  private constructor(
    private readonly directory: string,
    private readonly judges: TestFinder,
    private readonly known: Known,
  ) {}

  /** Copies `files` of `root`. `known` is shared by all copies. */
  static async open(root: string, files: readonly string[], judges: TestFinder, known: Known): Promise<Trial> {
    const directory = await Deno.makeTempDir({ prefix: "baton-mutation-" });
    for (const file of files) {
      await Deno.mkdir(join(directory, dirname(file)), { recursive: true });
      await Deno.copyFile(join(root, file), join(directory, file));
    }
    return new Trial(directory, judges, known);
  }

  async close(): Promise<void> {
    await Deno.remove(this.directory, { recursive: true });
  }

  /**
   * Runs the tests that execute the mutant's line, with the mutant applied, until one fails twice: a single failure may
   * be due to a busy machine. Each of them passed without the mutant. `first` runs before all others.
   */
  async try(mutant: Mutant, first?: TestRef): Promise<Outcome> {
    const again = first && await this.#noticesAgain(first, mutant);
    if (again !== undefined) return { noticed: true, test: again, by: first };
    let judges = 0;
    for await (const { tests, deadlineMs } of this.#inTurn(mutant)) {
      judges += tests.length;
      const red = await this.#with(mutant, () => this.#redTwice(tests, deadlineMs));
      if (red !== undefined) return { noticed: true, test: red, by: failedTestIn(red, tests) };
    }
    return { noticed: false, judges };
  }

  /** Returns the failure line of this test, if it passes without the mutant and fails twice with it. */
  async #noticesAgain({ files, name }: TestRef, mutant: Mutant): Promise<string | undefined> {
    if (!new Set(files).isSubsetOf(new Set(this.judges.testsOf(mutant.file)))) return undefined;
    const only = name === undefined ? [] : [`--filter=${name}`];
    const from = performance.now();
    if (await this.#firstRed(files, BASELINE_TIMEOUT_MS, only) !== undefined) return undefined;
    const deadlineMs = HANGS.ms + HANGS.times * (performance.now() - from);
    const run = () => this.#firstRed(files, deadlineMs, only);
    return await this.#with(mutant, async () => await run() && await run());
  }

  /** Runs `work` with the mutant applied. */
  async #with<T>(mutant: Mutant, work: () => Promise<T>): Promise<T> {
    const path = join(this.directory, mutant.file);
    const source = await Deno.readTextFile(path);
    await Deno.writeTextFile(path, withFault(source, mutant));
    try {
      return await work();
    } finally {
      await Deno.writeTextFile(path, source);
    }
  }

  /** Yields the tests for a mutant, a few at a time. */
  async *#inTurn(mutant: Mutant): AsyncGenerator<{ tests: string[]; deadlineMs: number }> {
    const sizes = [...SIZES];
    const turn = () => ({ tests: [] as string[], deadlineMs: HANGS.ms });
    let [next, judges] = [turn(), 0];
    for (const test of this.judges.testsOf(mutant.file).slice(0, MOST.looked)) {
      const green = await this.#greenOf(test);
      const passes = green?.lines.includes(mutant.file, mutant.line) || this.judges.runsElsewhere(test);
      if (green === undefined || !passes) continue;
      next.tests.push(test);
      next.deadlineMs += HANGS.times * green.tookMs;
      judges++;
      if (next.tests.length === sizes[0] || judges === MOST.judges) {
        yield next;
        sizes.shift();
        next = turn();
      }
      if (judges === MOST.judges) return;
    }
    if (next.tests.length > 0) yield next;
  }

  /** Returns the test that fails twice. After one that fails only once, the others still have to run. */
  async #redTwice(tests: readonly string[], deadlineMs: number): Promise<string | undefined> {
    for (let left = tests; left.length > 0;) {
      const first = await this.#firstRed(left, deadlineMs);
      if (first === undefined) return undefined;
      const file = left.find((test) => first.includes(test));
      const again = await this.#firstRed(file === undefined ? left : [file], deadlineMs);
      if (again !== undefined || file === undefined) return again;
      left = left.filter((test) => test !== file);
    }
    return undefined;
  }

  #greenOf(test: string): Promise<Baseline | undefined> {
    const before = this.known.get(test);
    const green = before ?? this.#baseline(test);
    if (before === undefined) this.known.set(test, green);
    return green;
  }

  /** Runs a test file without a mutant. */
  async #baseline(test: string): Promise<Baseline | undefined> {
    const directory = await Deno.makeTempDir({ prefix: "baton-coverage-" });
    let red: string | undefined;
    try {
      for (let attempt = 0; attempt < BASELINE_ATTEMPTS; attempt++) {
        const from = performance.now();
        red = await this.#firstRed([test], BASELINE_TIMEOUT_MS, [
          `--coverage=${directory}`,
          "--coverage-raw-data-only",
        ]);
        if (red === undefined) return { tookMs: performance.now() - from, lines: await this.#linesOf(directory) };
      }
    } catch (error) {
      red = (error as Error).message;
    } finally {
      await Deno.remove(directory, { recursive: true });
    }
    console.log(`JUDGES NOTHING ${test}, which is red without any fault: ${red}`);
    return undefined;
  }

  async #linesOf(directory: string): Promise<LinesRun> {
    const { success, stdout, stderr } = await new Deno.Command(Deno.execPath(), {
      args: ["coverage", "--lcov", "--include=/(?:core|plugins)/", directory],
      cwd: this.directory,
      env: { NO_COLOR: "1" },
    }).output();
    if (!success) throw new Error(`deno coverage: ${new TextDecoder().decode(stderr).trim()}`);
    const textOf = (file: string) => Deno.readTextFileSync(join(this.directory, file));
    return new LinesRun(new TextDecoder().decode(stdout), this.directory, textOf);
  }

  /** Returns the first test that fails; undefined if all pass. */
  async #firstRed(
    tests: readonly string[],
    deadlineMs: number,
    options: readonly string[] = [],
  ): Promise<string | undefined> {
    const [program = "", ...args] = ISOLATION;
    const run = [Deno.execPath(), "test", "--no-check", "-A", "--quiet", "--fail-fast", ...options, ...tests];
    const child = new Deno.Command(program, {
      args: [...args, ...run],
      cwd: this.directory,
      env: { NO_COLOR: "1" },
      stdin: "null",
      stdout: "piped",
      stderr: "piped",
    }).spawn();
    let late = false;
    const deadline = setTimeout(() => {
      late = true;
      // SIGKILL, because unshare(1) ignores SIGTERM while it waits. Everything that it has started dies with it.
      child.kill("SIGKILL");
    }, deadlineMs);
    const { success, stdout, stderr } = await child.output();
    clearTimeout(deadline);
    if (success) return undefined;
    if (late) return `not done after ${Math.round(deadlineMs / 1_000)} s`;
    const output = new TextDecoder().decode(stdout) + new TextDecoder().decode(stderr);
    const named = output.split("\n").find((line) => RED.test(line));
    // A run that could not even begin must not count as a detection.
    if (named === undefined) throw new Error(`the tests did not run: ${output.trim().slice(-1_000)}`);
    return named.trim();
  }
}
