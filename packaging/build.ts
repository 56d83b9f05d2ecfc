/**
 * `deno task build`: builds Baton as one executable for each target.
 *
 * @module
 */
import { join, resolve } from "node:path";
import { fileURLToPath } from "node:url";
import { TASKS } from "../core/app/commands.ts";
import { VERSION } from "../core/cli/version.ts";
import { BuildError } from "./build_error.ts";
import { bundle } from "./bundle.ts";
import { compile, type Compiler, versionOutput } from "./compile.ts";
import { machineOf } from "./executable_format.ts";
import { writeManPages } from "./man_pages.ts";
import { type BuildOptions, HELP, readBuildOptions } from "./options.ts";
import { cached } from "./registries.ts";
import { REGISTRY_COMPILER, REGISTRY_VERSION, registryRuntime } from "./registry_runtime.ts";
import { fileName, hostTarget, type Target, targetOf, TARGETS } from "./targets.ts";
import { packRelease } from "./release.ts";

const ROOT = fileURLToPath(new URL("..", import.meta.url));

/** The file in the executable that `baton version` reads the origin of the runtime from. */
const BUILD_NOTE = "build.json";

/** How to build the executables. */
interface Plan extends Compiler {
  targets: readonly Target[];
  /** The description that is printed to the terminal. */
  description: string;
  /** The content of {@linkcode BUILD_NOTE}. */
  note: string;
}

async function build(options: BuildOptions): Promise<void> {
  const env = { DENO_TLS_CA_STORE: Deno.env.get("DENO_TLS_CA_STORE") ?? "mozilla,system" };
  const plan = options.runtime === "registry" ? await registryPlan(options, env) : await officialPlan(options, env);
  console.log(`runtime: ${plan.description}`);
  const out = resolve(options.out);
  await Deno.mkdir(out, { recursive: true });
  // Outside the repository, so that the compiler finds none of our configuration files in the parent directories.
  const directory = await Deno.makeTempDir({ prefix: "baton-build-" });
  try {
    const bundled = await bundle(ROOT, directory, env);
    const kb = (bytes: number) => `${Math.round(bytes / 1_000)} kB`;
    console.log(`bundle: ${kb(bundled.totalBytes)}, of which ${kb(bundled.eagerBytes)} are loaded at every start`);
    await Deno.writeTextFile(join(directory, BUILD_NOTE), JSON.stringify({ runtime: plan.note }));
    for (const target of plan.targets) {
      const output = join(out, fileName(target));
      await compile(directory, [...bundled.files, BUILD_NOTE], target, output, {
        ...plan,
        telemetry: options.telemetry,
      });
      const size = ((await Deno.stat(output)).size / 1e6).toFixed(1);
      const versionLine = target === hostTarget()
        ? await versionOutput(output)
        : "built for another platform, so it was not run";
      console.log(`${output}: ${size} MB; ${versionLine}`);
    }
    const pages = await writeManPages(join(out, "man"), TASKS, VERSION);
    console.log(`${join(out, "man")}: ${pages.length} manual pages; try man -l ${join(out, "man", "baton.1")}`);
    if (!options.release) return;
    const deno = options.runtime === "registry" ? REGISTRY_VERSION : Deno.version.deno;
    console.log(
      await packRelease({ root: ROOT, out, targets: plan.targets, version: VERSION, deno, packages: bundled.packages }),
    );
  } finally {
    await Deno.remove(directory, { recursive: true });
  }
}

async function registryPlan({ targets }: BuildOptions, env: Record<string, string>): Promise<Plan> {
  if (hostTarget()?.name !== "linux-x64") {
    throw new BuildError(`--runtime registry works on Linux x64 (glibc) only; this is ${Deno.build.target}`);
  }
  return {
    targets: targets.length > 0 ? targets : TARGETS,
    deno: await cached(REGISTRY_COMPILER, console.log),
    runtimeFor: (target) => cached(registryRuntime(target), console.log),
    env,
    description: `Deno ${REGISTRY_VERSION} from npm and PyPI; for evaluation, not for production`,
    note: "from a registry, for trials",
  };
}

async function officialPlan({ targets }: BuildOptions, env: Record<string, string>): Promise<Plan> {
  const deno = Deno.execPath();
  const named = Deno.env.get("DENORT_BIN");
  if (!named) {
    return {
      targets: targets.length > 0 ? targets : TARGETS,
      deno,
      env,
      description: `Deno ${Deno.version.deno}, from its download host`,
      note: "official",
    };
  }
  const machine = await machineOf(named).catch((error: Error) => {
    throw new BuildError(`DENORT_BIN points to ${named}, which can't be read: ${error.message}`);
  });
  if (machine === undefined) {
    throw new BuildError(`DENORT_BIN points to ${named}, which is not a runtime for ${anyTarget()}`);
  }
  const wrong = targets.find(({ name }) => name !== machine);
  if (wrong) {
    throw new BuildError(`DENORT_BIN points to a runtime for ${machine}, which can't be used for ${wrong.name}`);
  }
  return {
    targets: [targetOf(machine)!],
    deno,
    runtimeFor: () => Promise.resolve(resolve(named)),
    env,
    description: `Deno ${Deno.version.deno}, from ${named} (DENORT_BIN)`,
    note: "DENORT_BIN",
  };
}

function anyTarget(): string {
  return TARGETS.map(({ name }) => name).join(", ");
}

if (import.meta.main) {
  try {
    const options = readBuildOptions(Deno.args);
    if (options) await build(options);
    else console.log(HELP);
  } catch (error) {
    if (!(error instanceof BuildError)) throw error;
    console.error(`error: ${error.message}`);
    Deno.exit(1);
  }
}
