/**
 * The Baton that a lab tests: one program, whose path the lab passes on to its workers in `BATON_EXECUTABLE`.
 *
 * Releases run on the official runtime. Registries have that only as a plain `deno`, which runs the npm package, and
 * not in the form that is compiled into an executable. So the labs test the package where they can.
 *
 * @module
 */
import { basename, dirname, join, resolve } from "node:path";
import { fileURLToPath } from "node:url";
import { LAZY_IMPORTS, PACKAGE_FLAGS, RUNTIME_VARIABLES } from "../../../core/base/own_command.ts";
import manifest from "../../../package.json" with { type: "json" };
import { buildExecutable } from "../../e2e/build/executable.ts";
import { BUILD_MS } from "../cache.ts";
import { run } from "../commands.ts";
import type { Guests } from "./guests.ts";

/** The npm package on the official runtime, or a compiled executable, which has the trial runtime if it is built here. */
export type Distribution = "package" | "executable";

/** The version of Deno in releases. */
export const OFFICIAL_RUNTIME: string = manifest.optionalDependencies.deno;

const BUILDER = fileURLToPath(new URL("../../../packaging/npm/main.ts", import.meta.url));
/** The name of the script that starts a package. */
const LAUNCHER = "baton-package.sh";
/** The directory of the package, beside the launcher and in `/host`. */
const PACKAGE = "package";

/**
 * Returns the path of the program to test, and prints its version and runtime. That is the file `given`, or else a
 * build that `parts` removes. `BATON_EXECUTABLE` only saves the build of an executable.
 */
export async function batonToTest(
  given: string | undefined,
  distribution: Distribution,
  parts: AsyncDisposableStack,
): Promise<string> {
  const path = given
    ? resolve(given)
    : distribution === "package"
    ? await buildPackage(parts)
    : parts.adopt(await buildExecutable(), (built) => built.remove()).path;
  console.log(`Testing ${path.endsWith(".exe") ? path : (await run([path, "version"])).trim()}`);
  return path;
}

/** Returns the path of the launcher of a new package. */
async function buildPackage(parts: AsyncDisposableStack): Promise<string> {
  if (Deno.version.deno !== OFFICIAL_RUNTIME) {
    throw new Error(`this is Deno ${Deno.version.deno}; run the lab with Deno ${OFFICIAL_RUNTIME}, as releases do`);
  }
  const top = parts.adopt(
    await Deno.makeTempDir({ prefix: "baton-package-" }),
    (path) => Deno.remove(path, { recursive: true }),
  );
  const [directory, launcher] = [join(top, PACKAGE), join(top, LAUNCHER)];
  await run([Deno.execPath(), "run", "-A", "-q", BUILDER, directory], undefined, BUILD_MS);
  await Deno.symlink(Deno.execPath(), join(directory, "deno"));
  await Deno.writeTextFile(launcher, launcherOf(directory), { mode: 0o755 });
  return launcher;
}

/** Returns a script that does what `packaging/npm/launcher.cjs` does, because guests have no Node. */
function launcherOf(directory: string): string {
  return `#!/bin/sh
[ "$1" = run ] && lazy= || lazy=${LAZY_IMPORTS}
exec '${directory}/deno' ${PACKAGE_FLAGS.join(" ")} '--env-file=${directory}/${RUNTIME_VARIABLES}' $lazy \\
  '${directory}/main.js' "$@"
`;
}

/** Returns the path of the program that the lab's task has chosen. */
export function testedPath(): string {
  const path = Deno.env.get("BATON_EXECUTABLE");
  if (!path) throw new Error("BATON_EXECUTABLE names no program; the lab's task builds it");
  return path;
}

/** Returns how that program is distributed. */
export function testedDistribution(): Distribution {
  return basename(testedPath()) === LAUNCHER ? "package" : "executable";
}

/** Gives the guests that program as `/host/NAME`. */
export async function bringBaton(guests: Guests, name: string): Promise<void> {
  if (testedDistribution() === "executable") return await guests.bring(testedPath(), name);
  await guests.bring(join(dirname(testedPath()), PACKAGE), PACKAGE);
  await guests.bringScript(launcherOf(`/host/${PACKAGE}`), name);
}
