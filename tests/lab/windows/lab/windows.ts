/**
 * The Windows of a test file: Wine, in the root directory (`root.ts`) that `main.ts` has entered for this file alone.
 *
 * @module
 */
import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
import { run } from "../../../kit/commands.ts";
import { happensWithin } from "../../../kit/wait.ts";
import { PREFIX, QUIET, WINE_CRASHED, WORK } from "./root.ts";

/** The compiler for Windows. */
export const CC = "x86_64-w64-mingw32-gcc";
/** The drive `C:` as Linux sees it. */
export const DRIVE = `${WORK}/prefix/drive_c`;
/** The variables with which a program starts in this Windows. */
export const WINE_ENV = { ...QUIET, WINEPREFIX: `${WORK}/prefix`, HOME: WORK };
/** Nothing takes this long, also on a busy machine. In milliseconds. */
export const SLOW_MS = 120_000;

/** Returns the path of a program that `main.ts` has built or downloaded. */
export function built(name: "baton-windows-x64.exe" | "baton-linux-x64" | "deno.exe"): string {
  return `${Deno.env.get("BATON_PROGRAMS")}/${name}`;
}

/** Boots Windows, with `tool.exe` in its system directory. It is killed when the test file ends. */
export async function boot({ privateFiles = false } = {}): Promise<void> {
  // On Windows new files inherit the permissions of their directory. Wine takes them from this mask.
  if (privateFiles) Deno.umask(0o077);
  // Programs and libraries never change, so links will do.
  const copy = `cp -as "$0" "$1" && cd "$0" && cp -a --remove-destination *.reg .update-timestamp dosdevices "$1"`;
  await run(["sh", "-c", copy, PREFIX, WINE_ENV.WINEPREFIX], undefined, SLOW_MS);
  const source = fileURLToPath(new URL("./tool.c", import.meta.url));
  await run([CC, "-std=gnu23", "-municode", "-o", `${DRIVE}/windows/system32/tool.exe`, source], undefined, SLOW_MS);
  await startWine();
  // After a crash of Wine's server its programs would wait for ever. Killing this process ends everything in the root.
  const watch = `until grep -q 'wineserver crashed' ${WORK}/services.log; do sleep 2; done; echo "$0"; kill -9 $PPID`;
  new Deno.Command("sh", { args: ["-c", watch, WINE_CRASHED], stdin: "null" }).spawn().unref();
}

/** Kills all Windows programs and Wine's server, and boots again. Files and services stay. */
export async function reboot(): Promise<void> {
  const variables = Object.entries(WINE_ENV).map((pair) => pair.join("="));
  await run(["env", ...variables, "sh", "-c", "wineserver --kill && wineserver --wait"], undefined, SLOW_MS);
  await startWine();
}

async function startWine(): Promise<void> {
  // Wine shuts its services down when no other program runs.
  const line = `setsid -f wine tool.exe sleep idle >${WORK}/services.log 2>&1`;
  await new Deno.Command("sh", { args: ["-c", line], env: { ...WINE_ENV, WINEDEBUG: "-all,+eventlog" } }).output();
  assert.ok(await happensWithin(SLOW_MS, () => processes(/^C:.*sleep idle/).length > 0), "Wine does not start");
}

/** Starts a program. Its output goes to a file, because all that it starts would keep a pipe open. */
export function launch(command: readonly string[], { cwd = WORK, env = {} } = {}) {
  const log = Deno.makeTempFileSync();
  const args = ["-c", 'exec wine "$@" >"$0" 2>&1', log, ...command];
  const child = new Deno.Command("sh", { args, cwd, env: { ...WINE_ENV, ...env }, stdin: "null" }).spawn();
  const output = () => Deno.readTextFileSync(log);
  return { pid: child.pid, output, ended: child.status.then(({ code }) => ({ code, text: output() })) };
}

/**
 * Starts `deno.exe` in the repository, with the packages that Linux has downloaded. Tests that run `baton` get the
 * executable.
 */
export function launchDeno(...args: string[]): ReturnType<typeof launch> {
  const onZ = (path: string) => `Z:${path}`.replaceAll("/", "\\");
  const exe = onZ(built("baton-windows-x64.exe"));
  const env = {
    DENO_DIR: onZ(Deno.env.get("DENO_DIR")!),
    BATON_EXECUTABLE: exe,
    BATON_DEMO_EXECUTABLE: exe,
    BATON_WINE: "1",
  };
  return launch([built("deno.exe"), ...args], { cwd: Deno.cwd(), env });
}

/** Runs a program, and returns its output. Throws if it fails. */
export async function succeed(...command: string[]): Promise<string> {
  const { code, text } = await launch(command).ended;
  assert.equal(code, 0, `${command.join(" ")}: ${text}`);
  return text;
}

/** Returns the processes whose command line matches, as Linux sees them. */
export function processes(pattern: RegExp): { pid: number; line: string }[] {
  return [...Deno.readDirSync("/proc")].filter(({ name }) => /^\d+$/.test(name)).flatMap(({ name }) => {
    try {
      const line = Deno.readTextFileSync(`/proc/${name}/cmdline`).replaceAll("\0", " ").trim();
      return pattern.test(line) ? [{ pid: Number(name), line }] : [];
    } catch {
      return [];
    }
  });
}
