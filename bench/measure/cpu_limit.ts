/**
 * Limits a program, with all that it starts, to a share of one core.
 *
 * @module
 */
import { existsSync } from "node:fs";
import { join } from "node:path";
import { happensWithin } from "../../tests/kit/wait.ts";

const PERIOD_US = 100_000;
const V1 = "/sys/fs/cgroup/cpu";
/** The time that killed processes get to leave their cgroup, in milliseconds. */
const EMPTY_TIMEOUT_MS = 10_000;

/** Returns a program that runs `executable` in a new cgroup. Both are removed with `stack`. */
export async function limited(stack: AsyncDisposableStack, executable: string, share: number): Promise<string> {
  const directory = await Deno.makeTempDir({ prefix: "baton-limit-" });
  stack.defer(() => Deno.remove(directory, { recursive: true }));
  // `ip netns exec` mounts a new /sys, so go through the root of the parent process, which runs outside the namespace.
  const [v1, v2] = [V1, "/sys/fs/cgroup"].map((path) => `/proc/${Deno.ppid}/root${path}`) as [string, string];
  const isV1 = existsSync(join(v1, "cpu.cfs_quota_us"));
  const cgroup = await Deno.makeTempDir({ dir: isV1 ? v1 : v2, prefix: "baton-limit-" });
  stack.defer(async () =>
    void await happensWithin(EMPTY_TIMEOUT_MS, () => Deno.remove(cgroup).then(() => true, () => false))
  );
  const quota = Math.round(share * PERIOD_US);
  const settings = isV1
    ? { "cpu.cfs_period_us": PERIOD_US, "cpu.cfs_quota_us": quota }
    : { "cpu.max": `${quota} ${PERIOD_US}` };
  for (const [name, value] of Object.entries(settings)) await Deno.writeTextFile(join(cgroup, name), String(value));
  await Deno.symlink(executable, join(directory, "baton"));
  await Deno.writeTextFile(join(directory, "procs"), join(cgroup, "cgroup.procs"));
  const program = join(directory, "limited");
  const script = '#!/bin/sh\necho $$ >"$(cat "${0%/*}/procs")" && exec "$(readlink "${0%/*}/baton")" "$@"\n';
  await Deno.writeTextFile(program, script, { mode: 0o700 });
  return program;
}
