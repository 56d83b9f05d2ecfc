/**
 * Runs Deno with its own network namespace, temporary directory and cgroup for containers, and removes them with their
 * contents afterwards, however Deno exited.
 *
 * @module
 */
import { run, signalTo } from "../commands.ts";
import { removeNamespaces } from "../../lab/network/network.ts";
import { CGROUP, makeCgroup, removeCgroup } from "./cgroup.ts";
import { NAMESPACE } from "./network.ts";

/** Longer than any test file takes on a busy machine. In milliseconds. */
const LIMIT_MS = 20 * 60_000;

let made = 0;

/** Returns the `piped` output, the standard output and the errors one after the other. */
export async function inNamespace(
  args: readonly string[],
  env: Record<string, string>,
  output: "piped" | "inherit",
  limitMs = LIMIT_MS,
): Promise<{ code: number; out: string }> {
  made += 1;
  // The trailing dash keeps the name from being a prefix of another.
  const namespace = `${NAMESPACE}${Deno.pid}-${made}-`;
  const directory = await Deno.makeTempDir({ prefix: "baton-guests-" });
  const cgroup = await makeCgroup(`baton-${namespace}`);
  let child: Deno.ChildProcess | undefined;
  const end = () => {
    if (child) signalTo(child.pid, "SIGTERM");
  };
  const limit = setTimeout(end, limitMs);
  for (const signal of ["SIGINT", "SIGTERM"] as const) Deno.addSignalListener(signal, end);
  try {
    await run(["ip", "netns", "add", namespace]);
    await run(["ip", "-n", namespace, "link", "set", "lo", "up"]);
    child = new Deno.Command("ip", {
      args: ["netns", "exec", namespace, Deno.execPath(), ...args],
      env: { ...env, TMPDIR: directory, ...cgroup && { [CGROUP]: cgroup } },
      stdin: output === "piped" ? "null" : "inherit",
      stdout: output,
      stderr: output,
      // In a session of its own it gets a fair share of the CPU beside its guests, but can't use a terminal.
      detached: output === "piped",
    }).spawn();
    if (output === "inherit") return { code: (await child.status).code, out: "" };
    const { code, stdout, stderr } = await child.output();
    return { code, out: new TextDecoder().decode(stdout) + new TextDecoder().decode(stderr) };
  } finally {
    clearTimeout(limit);
    for (const signal of ["SIGINT", "SIGTERM"] as const) Deno.removeSignalListener(signal, end);
    await removeNamespaces(namespace);
    if (cgroup) await removeCgroup(cgroup);
    await Deno.remove(directory, { recursive: true });
  }
}
