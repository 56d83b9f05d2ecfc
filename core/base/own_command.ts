/**
 * Starts this program again, for work that has to go on without the agent.
 *
 * @module
 */
import { join } from "node:path";
import { fileURLToPath, pathToFileURL } from "node:url";

/** The hidden command of the dead man's switch on Windows. */
export const SWITCH_COMMAND = "__deadmans-switch";
/** Its argument in the process that only starts the switch. */
export const SWITCH_LAUNCH = "launch";
/** The hidden command of the supervisor, which stops groups for the dead man's switches on Linux. */
export const SUPERVISOR_COMMAND = "__supervisor";
/** The hidden command that stops or kills a systemd unit. */
export const SERVICE_COMMAND = "__service";
/** The hidden command with which a dead man's switch sends its release. */
export const RELEASE_COMMAND = "__release";
/** The hidden command with which a dead man's switch stops a drop-in resource. */
export const DEACTIVATE_COMMAND = "__deactivate";
/** The hidden command that WinDRBD starts. */
export const WINDRBD_COMMAND = "__windrbd";
/** The hidden command that simulates for the console. */
export const WHAT_IF_COMMAND = "__what-if";

/** The hidden command of the processes that `baton selftest` starts. */
export const SELFTEST_COMMAND = "__selftest";

/** The form of this program: compiled, the bundle that npm installs beside a runtime, or a checkout. */
export const FORM: "executable" | "package" | "source" = Deno.build.standalone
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

/** The file of the package with variables for the runtime. */
export const RUNTIME_VARIABLES = "runtime.env";
/** Without it, the runtime first reads all that any command could import. */
export const LAZY_IMPORTS = "--unstable-lazy-dynamic-imports";
/** With these, the runtime of the package takes nothing from the network, the working folder or a cache of code. */
export const PACKAGE_FLAGS: readonly string[] = [
  ...["run", "--quiet", "--allow-all", "--no-prompt", "--no-config", "--no-lock", "--no-npm", "--no-remote"],
  "--no-code-cache",
  ...RUNTIME_FLAGS,
];

let keptScripts: string | undefined;
let mainModule = Deno.mainModule;

/** Tells a worker thread the entry of its process, which the runtime hides from it. */
export function useMainModule(url: string): void {
  mainModule = url;
}

/** Lets {@linkcode ownScript} return the copies in `folder`. */
export function useScriptsIn(folder: string): void {
  keptScripts = folder;
}

/** Returns an entry of this program, which is named by its path in the source, without the ending. */
export function ownScript(name: string): URL {
  if (FORM === "source") return new URL(`../../${name}.ts`, import.meta.url);
  // The bundler keeps the folders of its entries.
  return keptScripts ? pathToFileURL(join(keptScripts, `${name}.js`)) : new URL(`./${name}.js`, mainModule);
}

/** Returns the command line of `baton` with `args`. `program` is another name of the running file. */
export function ownCommand(args: readonly string[], program?: string): [string, ...string[]] {
  if (FORM === "executable") return [program ?? Deno.execPath(), ...args];
  // Without another name, the command has to work after the end of this process too.
  const main = fileURLToPath(program === undefined && FORM === "package" ? mainModule : ownScript("main"));
  const flags = FORM === "source"
    ? ["run", "--quiet", "--allow-all"]
    : [...PACKAGE_FLAGS, `--env-file=${join(main, "..", RUNTIME_VARIABLES)}`];
  // An agent reads all of its scripts at once, because an upgrade replaces them.
  return [program ?? Deno.execPath(), ...flags, ...args[0] === "run" ? [] : [LAZY_IMPORTS], main, ...args];
}
