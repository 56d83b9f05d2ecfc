/**
 * Starts a program in its own session and process group, so that the whole group can be killed, and Ctrl-C in the
 * agent's terminal does not reach it.
 *
 * `Deno.Command` blocks the calling thread, which renews the leases, until the kernel has loaded the program. That
 * takes for ever if the file is on a disk that hangs. With `detached` it also copies the agent (fork), which takes
 * seconds on an overloaded machine. So the thread only starts `setsid`, which needs no copy (vfork), and that process
 * does the rest:
 *
 *     setsid [env -C DIRECTORY] [sh, which enters a cgroup and drops the agent's OOM protection] [nice -n N] PROGRAM
 *
 * Each of these execs the next, so the process id stays the same. A system without these tools starts the program
 * directly.
 *
 * @module
 */
import { existsSync } from "node:fs";
import { defined } from "../base/defined.ts";
import ENTER from "./linux/enter.sh" with { type: "text" };
import type { ExecResult } from "./exec_result.ts";
import { killTree } from "./kill_tree.ts";
import { niceToOrdinary, ordinaryOomScore, sessionPriority } from "./priority.ts";

/** Options of {@linkcode startInSession}. A stream that is not named is `null`. */
export interface SessionOptions extends Pick<Deno.CommandOptions, "stdin" | "stdout" | "stderr"> {
  /** Its complete environment. */
  env: Record<string, string>;
  cwd?: string | undefined;
  /** The directory of the cgroup in which it starts. */
  cgroup?: string | undefined;
  /** The tag that its descendants inherit (`linux/process_tags.ts`). Only with a cgroup. */
  tag?: number | undefined;
  /** If true, it keeps the agent's priority and its protection from the OOM killer. */
  urgent?: boolean;
  /** The program waits for a first line on its standard input, and never runs if that pipe closes instead. */
  held?: boolean;
}

/** A program that has begun, or is about to. */
export interface Session {
  child: Deno.ChildProcess;
  /** True if it waits for that line. A program that is started directly can't be held. */
  isHeld: boolean;
  /** Kills it and its descendants. */
  kill(): void;
}

/** The exit statuses of these tools for what they could not start. */
const [NO_DIRECTORY, NOT_EXECUTABLE, NOT_FOUND] = [125, 126, 127];

let tools: { setsid: string; env: string; nice: string } | null | undefined;

/** Starts a program. A failure to start either throws, or shows in the exit result: see {@linkcode startError}. */
export function startInSession(command: readonly [string, ...string[]], options: SessionOptions): Session {
  const { cwd, cgroup, tag, urgent = false, held = false, ...rest } = options;
  const common = { stdin: "null", stdout: "null", stderr: "null", ...rest, clearEnv: true } as const;
  if (tools === undefined) tools = findTools();
  const [program, ...args] = command;
  const oomScore = urgent ? undefined : ordinaryOomScore();
  let child: Deno.ChildProcess;
  let isHeld = false;
  // `nice` would take such a name for an option.
  if (tools === null || program.startsWith("-")) {
    child = new Deno.Command(program, { ...common, ...defined({ cwd }), args, detached: true }).spawn();
    if (oomScore !== undefined) setOomScore(child.pid, oomScore);
  } else {
    // Entering any directory other than the root may hang, so `env` does that in the child.
    const [own, enter] = cwd === undefined || cwd === "/" ? [defined({ cwd }), []] : [{}, [tools.env, "-C", cwd]];
    const setup = setupPrefix(options.env, cgroup, oomScore, tag, held ? common.stdin : "");
    // The last tool reports a program that can't be started, and only `setsid` and `nice` do that in a known form.
    const isDirect = urgent && enter.length === 0 && setup.length === 0;
    const lower = isDirect ? [] : [tools.nice, "-n", String(urgent ? 0 : niceToOrdinary())];
    const words = [...enter, ...setup, ...lower, ...command];
    child = new Deno.Command(tools.setsid, { ...common, ...own, ...held && { stdin: "piped" }, args: words }).spawn();
    isHeld = held;
  }
  return {
    child,
    isHeld,
    kill() {
      try {
        // It may not lead its group yet.
        child.kill("SIGKILL");
      } catch {
        // It has exited, but its descendants may still be running.
      }
      killTree(child.pid);
    },
  };
}

/** Returns the command prefix that sets a program's cgroup, OOM score, tag and priority before it can fork. */
function setupPrefix(
  env: Readonly<Record<string, string>>,
  cgroup = "",
  oomScore = "",
  tag?: number,
  hold = "",
): string[] {
  const priority = sessionPriority();
  if (cgroup === "" && oomScore === "" && priority === undefined && hold === "") return [];
  // Shells other than bash drop variables whose names are not valid shell identifiers.
  const hasInvalidNames = Object.keys(env).some((name) => !/^[A-Za-z_]\w*$/.test(name));
  const shell = hasInvalidNames && existsSync("/bin/bash") ? ["/bin/bash", "-p"] : ["/bin/sh"];
  return [...shell, "-c", ENTER, "baton-enter", cgroup, oomScore, String(tag ?? ""), String(priority ?? ""), hold];
}

function setOomScore(pid: number, score: string): void {
  try {
    Deno.writeTextFileSync(`/proc/${pid}/oom_score_adj`, score, { create: false });
  } catch {
    // It has exited already.
  }
}

/** If this result shows that the program never started, returns the error that `Deno.Command` would have thrown. */
export function startError(
  { status, stdout, stderr }: Pick<ExecResult, "status" | "stdout" | "stderr">,
  program: string,
  cwd?: string,
): Error | undefined {
  const [, tool, errorText = ""] = stdout === "" && /^(?:\S*\/)?(env|nice|setsid): (.*)\n$/.exec(stderr) || [];
  if (tool === "env") return status === NO_DIRECTORY && cwd !== undefined ? new Error(errorText) : undefined;
  // The program may run a `nice` of its own. A name with unusual characters is escaped, and can't be compared.
  const named = /[^\w./+-]/.test(program) || errorText.split(/[^\w./+-]+/).includes(program);
  if (tool === undefined || !named) return undefined;
  if (status === NOT_FOUND) return new Deno.errors.NotFound(errorText);
  return status === NOT_EXECUTABLE ? new Deno.errors.PermissionDenied(errorText) : undefined;
}

function findTools(): NonNullable<typeof tools> | null {
  const [setsid, env, nice] = ["setsid", "env", "nice"]
    .map((name) => [`/usr/bin/${name}`, `/bin/${name}`].find((path) => Deno.build.os === "linux" && existsSync(path)));
  return setsid && env && nice ? { setsid, env, nice } : null;
}
