/**
 * The task of a lab whose tests run guests. It installs what they need, builds Baton, and runs each test file
 * in a network namespace of its own. With `--guests` it opens the console instead.
 *
 * @module
 */
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { inDirectory } from "../directory.ts";
import { runTestFiles } from "../test_counts.ts";
import { whyUnsupported } from "../tools.ts";
import { consoleOfGuests } from "./console.ts";
import type { Guests } from "./guests.ts";
import { JOB } from "./kernel.ts";
import { inNamespace } from "./namespace.ts";
import { bundlePrograms, VARIABLE } from "./programs.ts";
import { batonToTest, type Distribution } from "./tested.ts";

const SERVICE_CALLS = fileURLToPath(new URL("programs/service_calls.ts", import.meta.url));

/** The options of every such task. `inside` is for its own child in the namespace. */
export const LAB_OPTIONS = {
  only: { type: "string" },
  except: { type: "string" },
  jobs: { type: "string", default: "2" },
  guests: { type: "string" },
  executable: { type: "string" },
  inside: { type: "boolean", default: false },
} as const;

/** The help for {@linkcode LAB_OPTIONS}. */
export const OPTIONS_HELP = `  --only TEXT    only test files with this text in their name
  --except TEXT  not those with this text
  --jobs N       how many test files run at once; default 2
  --guests N     run no tests: start N guests (1 to 3) and read commands for
                 them from the standard input
  --executable FILE
                 test this executable instead`;

/** The end of every such task's help. */
export const CLOSING_HELP = `By default, tests run the npm package on the official runtime. Those that need a
kernel or the single file run BATON_EXECUTABLE, or else a trial build.

Exit status: 0 all passed, 1 not all, 2 usage error.`;

interface Options {
  only?: string;
  except?: string;
  jobs: string;
  guests?: string;
  executable?: string;
  inside: boolean;
}

/** The differences between labs. */
export interface TestLab {
  /** The path of the task's program. The test files are beside it. */
  main: string;
  /** Name prefixes of the slowest test files, which start first. */
  longest: readonly string[];
  /** The variables of each kind of guest, by its name. Each file runs on all kinds; the console uses the first. */
  kinds: Readonly<Record<string, Record<string, string>>>;
  /** The source files of the lab's own programs for guests. */
  programs?: readonly string[];
  /** Returns the distribution that a test file needs, if only one will do. The console has the empty name. */
  needs(file: string): Distribution | undefined;
  /** Installs the tools and builds the images. */
  prepare(): Promise<void>;
  /** Starts the guests of the console. */
  start(count: number): Promise<Guests>;
}

/** Runs the task, and returns its exit status. */
export async function runLab(lab: TestLab, options: Options): Promise<number> {
  const count = options.guests === undefined ? undefined : Number(options.guests);
  const jobs = Number(options.jobs);
  if ((count !== undefined && ![1, 2, 3].includes(count)) || !Number.isSafeInteger(jobs) || jobs < 1) {
    return refuse("--guests is 1, 2 or 3; --jobs is a whole number of at least 1");
  }
  if (options.inside) {
    await using guests = await lab.start(count ?? 1);
    await consoleOfGuests(guests);
    return 0;
  }
  const reason = whyUnsupported();
  if (reason !== undefined) return refuse(reason);
  const files = testFiles(lab, options);
  if (files.length === 0) return refuse("--only and --except leave no test file");
  await lab.prepare();
  await using parts = new AsyncDisposableStack();
  // A build beside running tests would disturb them.
  const tested = new Map<Distribution, string>();
  const distributionOf = (file: string) => lab.needs(file) ?? (options.executable ? "executable" : "package");
  for (const distribution of new Set((count === undefined ? files : [""]).map(distributionOf))) {
    const given = distribution === "executable" ? options.executable : undefined;
    tested.set(distribution, await batonToTest(given, distribution, parts));
  }
  return await inDirectory(async (programs) => {
    await bundlePrograms([SERVICE_CALLS, ...lab.programs ?? []], programs);
    const envOf = (file: string) => ({
      BATON_EXECUTABLE: tested.get(distributionOf(file))!,
      [VARIABLE]: programs,
      NO_COLOR: "1",
    });
    if (count !== undefined) {
      const args = ["run", "-A", "-q", lab.main, "--inside", ...Deno.args];
      return (await inNamespace(args, { ...envOf(""), ...Object.values(lab.kinds)[0] }, "inherit")).code;
    }
    const runs = new Map<string, { file: string; variables: Record<string, string> }>(
      files.flatMap((file) =>
        Object.entries(lab.kinds).map(([kind, variables]) =>
          [`${file} on ${kind} (${distributionOf(file)})`, { file, variables }] as const
        )
      ),
    );
    return await runTestFiles([...runs.keys()], jobs, (name, job) => {
      const { file, variables } = runs.get(name)!;
      const args = ["test", "-A", "--no-check", join(dirname(lab.main), file)];
      return inNamespace(args, { ...envOf(file), ...variables, [JOB]: String(job) }, "piped");
    });
  });
}

/** Prints a usage error, and returns its exit status. */
export function refuse(reason: string): number {
  console.error(reason);
  return 2;
}

function testFiles({ main, longest }: TestLab, { only = "", except }: Options): string[] {
  const place = (name: string) => (longest.findIndex((word) => name.startsWith(word)) + 1) || longest.length + 1;
  return [...Deno.readDirSync(dirname(main))].map(({ name }) => name)
    .filter((name) => name.endsWith("_test.ts") && name.includes(only) && !(except && name.includes(except)))
    .sort((a, b) => place(a) - place(b) || a.localeCompare(b));
}
