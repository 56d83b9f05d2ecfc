/** `deno task suite`: runs one suite of `suites.ts`, or a part of it. */
import { existsSync, globSync } from "node:fs";
import { normalize } from "node:path/posix";
import { suiteOf, SUITES } from "./suites.ts";

const USAGE = `deno task suite PATH [OPTION...]

Runs a suite, or a directory or file of it. A suite that is marked with * is a
program, which lists its options with --help. The others take the options of
deno test, such as --filter.

${Object.entries(SUITES).map(([path, { about, jobs }]) => `${jobs ? " " : "*"} ${path.padEnd(30)} ${about}`).join("\n")}

Exit status: 0 all passed, 1 not all, 2 usage error.`;

function refuse(reason: string): never {
  console.error(`${reason}\n\n${USAGE}`);
  Deno.exit(2);
}

/** Returns the arguments of `deno` that run `path`. */
function commandFor(path: string, suite: string): string[] {
  const isFile = Deno.statSync(path).isFile;
  if (SUITES[suite]!.jobs === undefined) {
    const program = ["run", "-A", `${suite}/main.ts`];
    if (path === suite) return program;
    // A lab prepares the machines for its test files.
    if (suite.startsWith("tests/lab/")) {
      const name = path.slice(suite.length + 1);
      if (!/^\w+_test\.ts$/.test(name)) refuse(`"${path}" can't run alone; run ${suite}`);
      return [...program, "--only", name];
    }
  }
  const files = isFile
    ? [path]
    : globSync(`${path}/**/*_test.ts`).map((file) => file.replaceAll("\\", "/")).filter((file) =>
      suiteOf(file) === suite
    );
  if (files.length === 0) refuse(`"${path}" has no test file`);
  // The short report hides what a test prints.
  const reporter = isFile || Deno.args.some((one) => one.startsWith("--reporter")) ? [] : ["--reporter=dot"];
  const parallel = (SUITES[suite]!.jobs ?? 1) > 1 ? ["--parallel"] : [];
  return ["test", "-A", "--no-check", ...reporter, ...parallel, ...files.sort()];
}

const [typed, ...options] = Deno.args;
if (typed === undefined || typed === "--help" || typed === "-h") {
  console.log(USAGE);
  Deno.exit(0);
}
const path = normalize(typed.replaceAll("\\", "/")).replace(/\/$/, "");
const suite = suiteOf(path) ?? refuse(`"${typed}" is not a suite, nor a part of one`);
if (!existsSync(path)) refuse(`"${typed}" does not exist`);
const child = new Deno.Command(Deno.execPath(), {
  args: [...commandFor(path, suite), ...options],
  env: { DENO_JOBS: Deno.env.get("DENO_JOBS") ?? String(SUITES[suite]!.jobs ?? 1) },
}).spawn();
// The suite cleans up after itself. Ctrl-C reaches it through the terminal, so only SIGTERM is passed on.
Deno.addSignalListener("SIGINT", () => {});
if (Deno.build.os !== "windows") Deno.addSignalListener("SIGTERM", () => child.kill("SIGTERM"));
Deno.exit((await child.status).code);
