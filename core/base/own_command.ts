/**
 * Builds the command lines with which Baton starts itself as a helper process, for work that must continue without the
 * agent. Each helper is a hidden subcommand.
 *
 * @module
 */
import { join } from "node:path";
import { fileURLToPath, pathToFileURL } from "node:url";

/** The hidden command of the dead man's switch on Windows. */
export const SWITCH_COMMAND = "__deadmans-switch";
/** The argument of that command for the intermediate process, which only starts the switch and exits. */
export const SWITCH_LAUNCH = "launch";
/** The hidden command of the supervisor, which stops groups for the dead man's switches on Linux. */
export const SUPERVISOR_COMMAND = "__supervisor";
/** The hidden command that stops or kills a systemd unit. */
export const SERVICE_COMMAND = "__service";
/** The hidden command with which a dead man's switch notifies the other servers that it has stopped its group. */
export const RELEASE_COMMAND = "__release";
/** The hidden command with which a dead man's switch calls the `deactivate` of a resource. */
export const DEACTIVATE_COMMAND = "__deactivate";
/** The hidden command that WinDRBD starts. */
export const WINDRBD_COMMAND = "__windrbd";
/** The hidden command that runs what-if simulations for the web console. */
export const WHAT_IF_COMMAND = "__what-if";

/** The hidden command of the processes that `baton selftest` starts. */
export const SELFTEST_COMMAND = "__selftest";

/** How this program is distributed: compiled, as the bundle that npm installs next to a runtime, or as a checkout. */
export const DISTRIBUTION: "executable" | "package" | "source" = Deno.build.standalone
  ? "executable"
  : import.meta.url.endsWith(".js")
  ? "package"
  : "source";

/** The flags with which the program runs. */
export const RUNTIME_FLAGS: readonly string[] = [
  // The thread that runs drop-ins gets fewer permissions than the program.
  "--unstable-worker-options",
  // For the sockets of the interconnect.
  "--unstable-net",
  // By default V8 lets the heap grow to several times what is in use (docs/performance.md).
  "--v8-flags=--max-semi-space-size=4,--heap-growing-percent=25",
];

/** The file in the npm package with environment variables for the runtime. */
export const RUNTIME_VARIABLES = "runtime.env";
/** Without this flag, the runtime loads every module that any command could import before it starts. */
export const LAZY_IMPORTS = "--unstable-lazy-dynamic-imports";
/**
 * With these flags, the npm package's runtime loads nothing from the network, the working directory or a code cache.
 */
export const PACKAGE_FLAGS: readonly string[] = [
  ...["run", "--quiet", "--allow-all", "--no-prompt", "--no-config", "--no-lock", "--no-npm", "--no-remote"],
  "--no-code-cache",
  ...RUNTIME_FLAGS,
];

let keptScripts: string | undefined;
let mainModule = Deno.mainModule;

/** Sets the process's main module in a worker thread, where the runtime does not expose it. */
export function useMainModule(url: string): void {
  mainModule = url;
}

/** Makes {@linkcode ownScript} return the copies in `directory`. */
export function useScriptsIn(directory: string): void {
  keptScripts = directory;
}

/** Returns the URL of an entry point of this program. `name` is its source path without the extension. */
export function ownScript(name: string): URL {
  if (DISTRIBUTION === "source") return new URL(`../../${name}.ts`, import.meta.url);
  // The bundler preserves the directories of the entry points.
  return keptScripts ? pathToFileURL(join(keptScripts, `${name}.js`)) : new URL(`./${name}.js`, mainModule);
}

/** Returns the command line that runs `baton` with `args`. `program` is a link to or copy of the running executable. */
export function ownCommand(args: readonly string[], program?: string): [string, ...string[]] {
  if (DISTRIBUTION === "executable") return [program ?? Deno.execPath(), ...args];
  // Without `program`, the command must still work after this process has exited.
  const main = fileURLToPath(program === undefined && DISTRIBUTION === "package" ? mainModule : ownScript("main"));
  const flags = DISTRIBUTION === "source"
    ? ["run", "--quiet", "--allow-all"]
    : [...PACKAGE_FLAGS, `--env-file=${join(main, "..", RUNTIME_VARIABLES)}`];
  // An agent loads all of its scripts at startup, because an upgrade replaces them.
  return [program ?? Deno.execPath(), ...flags, ...args[0] === "run" ? [] : [LAZY_IMPORTS], main, ...args];
}
