/**
 * Measures the start of a cluster that is too much for its machine: 16 agents with 100 groups, and all that they start,
 * share one core.
 *
 * @module
 */
import { join } from "node:path";
import { run } from "../../tests/kit/commands.ts";
import { sleep } from "../../tests/kit/wait.ts";
import { LocalAgent, onlineSince } from "../measure/local_agent.ts";
import type { Bench } from "../part.ts";
import { clusterFile, LARGE, serverNames } from "./real_agents.ts";

const RUNS = 3;
/** The limit for the start, the time for which the cluster is watched afterwards, and the interval between counts. */
const [WAIT_MS, WATCH_MS, COUNT_MS] = [600_000, 60_000, 2_000];
/** Matches the journal lines of a server that self-fences a group, or would take a power action. */
const HARM = /^(lease-lost|switch-fired|emergency-stop|final-action|power-(action|withheld))/;

/** Reports how long the start takes. Throws unless the number of online groups only grows, until all are online. */
export async function overload({ executable, report }: Bench): Promise<void> {
  await using stack = new AsyncDisposableStack();
  // `ip netns exec` mounts a /sys of its own, without the cgroups that a server has.
  await run(["mount", "-t", "cgroup2", "cgroup2", "/sys/fs/cgroup"]);
  stack.defer(async () => void await run(["umount", "--lazy", "/sys/fs/cgroup"]));
  const program = await onOneCore(stack, executable);
  const values: number[] = [];
  for (let count = 1; count <= RUNS; count++) {
    values.push(await start(program));
    console.log(`run ${count}: all groups are online after ${Math.round(values.at(-1)! / 1_000)} s`);
  }
  report.add({ what: "all online after", who: "16 servers, 100 groups, one core", unit: "ms", values });
}

/** Returns a program that runs `executable` on the last core. Unlike a cgroup's quota, no child can leave that limit. */
async function onOneCore(stack: AsyncDisposableStack, executable: string): Promise<string> {
  const directory = await Deno.makeTempDir({ prefix: "baton-core-" });
  stack.defer(() => Deno.remove(directory, { recursive: true }));
  const [, core] = /^Cpus_allowed_list:.*?(\d+)$/m.exec(await Deno.readTextFile("/proc/self/status"))!;
  await Deno.symlink(executable, join(directory, "baton"));
  const program = join(directory, "pinned");
  const script = `#!/bin/sh\nexec taskset -c ${core} "$(readlink "\${0%/*}/baton")" "$@"\n`;
  await Deno.writeTextFile(program, script, { mode: 0o700 });
  return program;
}

/** Returns the time until all groups were online, in milliseconds. */
async function start(program: string): Promise<number> {
  await using stack = new AsyncDisposableStack();
  const all = stack.adopt([] as LocalAgent[], async (all) => {
    await Promise.all(all.map((agent) => agent[Symbol.asyncDispose]()));
  });
  const [yaml, startedMs] = [clusterFile(LARGE), Date.now()];
  for (const name of serverNames(LARGE)) all.push(await LocalAgent.start(program, name, yaml));
  for (let before = 0;; await sleep(COUNT_MS)) {
    const journals = all.map((agent) => agent.journal());
    const since = journals.flatMap(onlineSince);
    const harm = journals.flat().find(({ kind }) => HARM.test(kind));
    const state = `after ${Math.round((Date.now() - startedMs) / 1_000)} s, ${since.length} groups are online`;
    if (harm !== undefined) throw new Error(`${state}: ${harm.text}`);
    if (since.length < before) throw new Error(`${state}; it was ${before}`);
    before = since.length;
    if (before < LARGE.groups && Date.now() - startedMs > WAIT_MS) throw new Error(state);
    if (before < LARGE.groups || Date.now() - Math.max(...since) < WATCH_MS) continue;
    const failure = (await Promise.all(all.map((agent) => agent.failure()))).find(Boolean);
    if (failure !== undefined) throw new Error(`${state}, but an agent has failed: ${failure}`);
    return Math.max(...since) - startedMs;
  }
}
