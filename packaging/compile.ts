import { join } from "node:path";
import { RUNTIME_FLAGS } from "../core/base/own_command.ts";
import { BuildError } from "./build_error.ts";
import { outputTail, run } from "./program.ts";
import type { Target } from "./targets.ts";

/** The tools that build an executable. */
export interface Compiler {
  /** The path of the `deno` that compiles. */
  deno: string;
  /** Returns the path of the runtime. Absent: Deno downloads its own. */
  runtimeFor?(target: Target): Promise<string>;
  env: Record<string, string>;
  /** True: the runtime exports to OpenTelemetry (`core/base/telemetry.ts`). */
  telemetry?: boolean;
}

/** The runtime inherits these from the compiler. Traces would contain the URLs of webhooks, with their secrets. */
const EXPORTED = { OTEL_DENO_CONSOLE: "replace", OTEL_DENO_TRACING: "false", OTEL_DENO_METRICS: "false" };

const COMPILE_MS = 10 * 60_000;

/** Compiles the bundled `files` in `directory` into `output`. Includes nothing else. */
export async function compile(
  directory: string,
  files: readonly string[],
  target: Target,
  output: string,
  { deno, runtimeFor, env, telemetry = false }: Compiler,
): Promise<void> {
  const runtime = await runtimeFor?.(target);
  const [entry = "", ...others] = files;
  if (telemetry) await Deno.writeTextFile(join(directory, "telemetry.env"), "BATON_BUILT_WITH_TELEMETRY=1\n");
  const args = [
    "compile",
    "--quiet",
    "--allow-all",
    "--no-check",
    // With the configuration of the project, all of its packages would be included.
    "--no-config",
    "--no-lock",
    ...RUNTIME_FLAGS,
    ...telemetry ? ["--env-file=telemetry.env"] : [],
    `--target=${target.triple}`,
    ...others.flatMap((name) => ["--include", name]),
    "--output",
    output,
    entry,
  ];
  const compiled = await run(deno, args, {
    cwd: directory,
    // Set even if telemetry is off, because the variable may be set in the builder's environment.
    env: {
      ...env,
      OTEL_DENO: String(telemetry),
      ...telemetry && EXPORTED,
      ...(runtime === undefined ? {} : { DENORT_BIN: runtime }),
    },
    timeoutMs: COMPILE_MS,
  });
  if (compiled.status === 0) return;
  if (runtime === undefined) throw new BuildError(noRuntime(target, outputTail(compiled)));
  throw new BuildError(`the executable for ${target.name} can't be compiled:\n${outputTail(compiled)}`);
}

function noRuntime({ name, triple }: Target, compilerOutput: string): string {
  const { deno } = Deno.version;
  return `the executable for ${name} can't be compiled:
${compilerOutput}

Deno ${deno} downloads the target's runtime (denort-${triple}.zip) from Deno's download host. If that is unreachable:
  - download that file for Deno ${deno} on another machine, unpack it here, and run:
    DENORT_BIN=/path/to/denort deno task build --target ${name}
  - or, on Linux x64 and for evaluation only, run: deno task build --runtime registry`;
}

/** Runs the new executable and returns the output of `version`. Deletes an executable that does not run. */
export async function versionOutput(executable: string): Promise<string> {
  const ran = await run(executable, ["version"], { timeoutMs: 30_000, cwd: join(executable, "..") });
  if (ran.status === 0 && ran.stdout.startsWith("baton ")) return ran.stdout.trim();
  await Deno.remove(executable);
  throw new BuildError(
    `${executable} was compiled but does not run, so it was deleted; a runtime in DENORT_BIN must be from exactly ` +
      `Deno ${Deno.version.deno}:\n${outputTail(ran)}`,
  );
}
