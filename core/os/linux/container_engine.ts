/**
 * Queries a container engine, and the kernel, about containers. The client runs with the unit's user, directory and
 * variables, because they decide which engine it reaches.
 *
 * @module
 */
import { existsSync } from "node:fs";
import { join } from "node:path";
import { checked, commandFault, type CommandLine, exec } from "../exec.ts";
import { readIfThere } from "../machine_files.ts";
import { showUnits } from "./commands.ts";
import { type ClientLines, runsImage, selectionOf, variablesIn } from "./container_commands.ts";
import { ignoreGone, processesOf } from "./freezer.ts";
import { systemctlOutput } from "./systemctl.ts";
import { CGROUP_MOUNTS } from "./unit_family.ts";

/** Engines name the cgroup of a container after its ID. Podman's monitor has a cgroup of its own. */
const CONTAINER_CGROUP = /(?:^|(?<!conmon)[-:])([0-9a-f]{64})(?:\.scope)?$/;
const NOT_RUNNING = /^(?:exited|created|configured|initialized|stopped|dead|remov)/i;
const CONTEXT = ["User", "WorkingDirectory", "Environment", "EnvironmentFiles"];

/** A container that an engine knows. */
export interface Container {
  id: string;
  isRunning: boolean;
  /** `name`: the unit's commands name it. `image`: they only run its image. */
  match?: "name" | "image" | undefined;
}

/** The engine of one unit. Its methods throw if it does not answer. */
export interface ContainerEngine {
  list(signal: AbortSignal): Promise<Container[]>;
  /** Stops containers, and removes them if the unit's own stop would. */
  end(ids: readonly string[], signal: AbortSignal): Promise<void>;
}

export function engineOf(unit: string, lines: ClientLines): ContainerEngine {
  const connect = async (signal: AbortSignal) => {
    const { env, run } = await contextOf(unit, signal);
    const selection = selectionOf(lines, env);
    if (selection === undefined) throw new Error(`the commands of ${unit} run no container`);
    return { selection, run };
  };
  return {
    async list(signal) {
      const { selection, selection: { client, names, listings }, run } = await connect(signal);
      const rows = await run([
        ...client,
        "ps",
        "-a",
        "--no-trunc",
        "--format",
        "{{.ID}} {{.Names}} {{.Image}} {{.Status}}",
      ]);
      const own = [...names, ...(await Promise.all(listings.map(run))).flatMap((ids) => ids.split("\n"))];
      return [...rows.matchAll(/^([0-9a-f]{64}) (\S*) (\S*) (.*)$/gm)].map(([, id, known, image, status]) => {
        const isNamed = [id!, id!.slice(0, 12), ...known!.split(",")].some((name) => own.includes(name));
        const match = isNamed ? "name" : runsImage(selection, image!) ? "image" : undefined;
        return { id: id!, isRunning: !NOT_RUNNING.test(status!), match };
      });
    },
    async end(ids, signal) {
      const { selection: { client, removes }, run } = await connect(signal);
      await run([...client, "stop", ...ids]);
      if (removes) await run([...client, "rm", "-f", ...ids]);
    },
  };
}

/** Returns the processes of each container on this machine that has any, by its ID. */
export async function containerProcesses(): Promise<Map<string, number[]>> {
  const found = new Map<string, number[]>();
  const search = async (directory: string): Promise<void> => {
    const entries = await Array.fromAsync(Deno.readDir(directory)).catch(ignoreGone) ?? [];
    for (const { name } of entries.filter(({ isDirectory }) => isDirectory)) {
      const id = CONTAINER_CGROUP.exec(name)?.[1];
      if (id === undefined) await search(join(directory, name));
      else found.set(id, [...found.get(id) ?? [], ...processesOf(join(directory, name))]);
    }
  };
  for (const mount of CGROUP_MOUNTS) if (existsSync(join(mount, "cgroup.procs"))) await search(mount);
  return new Map(found.entries().filter(([, pids]) => pids.length > 0));
}

async function contextOf(unit: string, signal: AbortSignal) {
  const shown = await systemctlOutput(showUnits([unit], CONTEXT), signal);
  const values = (key: string) => [...shown.matchAll(new RegExp(`^${key}=(.+)$`, "gm"))].map(([, value]) => value!);
  const env: Record<string, string> = {};
  let shell: CommandLine = ["sh", "-s"];
  const [user] = values("User");
  if (user !== undefined && Deno.uid() === 0) {
    const [name, , uid, gid, , home] = (await checked(["getent", "passwd", user], { signal })).split(":");
    Object.assign(env, { USER: name, HOME: home });
    shell = ["setpriv", `--reuid=${uid}`, `--regid=${gid}`, "--init-groups", ...shell];
  }
  Object.assign(env, variablesIn(values("Environment").join(" "), "property"));
  for (const file of values("EnvironmentFiles")) {
    Object.assign(env, variablesIn(await readIfThere(file.replace(/ \(ignore_errors=\w+\)$/, "")) ?? "", "file"));
  }
  const directory = (values("WorkingDirectory")[0] ?? "/").replace(/^!/, "").replace(/^~$/, env["HOME"] ?? "/root");
  const run = async (words: readonly string[]): Promise<string> => {
    // Through the pipe, the variables stay out of the process list, and take effect only after the change of user.
    const stdin = [
      ...Object.entries(env).map(([name, value]) => `command export ${name}=${quoted(value)}`),
      `cd ${quoted(directory)} || cd /`,
      `exec ${words.map(quoted).join(" ")} </dev/null\n`,
    ].join("\n");
    const result = await exec(shell, { stdin, commonOnly: true, signal });
    if (result.status !== 0 || result.truncated) throw commandFault([words[0]!], result);
    return result.stdout;
  };
  return { env, run };
}

function quoted(word: string): string {
  return `'${word.replaceAll("'", `'\\''`)}'`;
}
