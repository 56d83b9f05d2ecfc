/**
 * Starts real processes of a group that are hard to track and kill. All ignore SIGTERM, and exit within half a minute.
 */
import { join } from "node:path";
import { exec } from "../../../core/os/exec.ts";
import { MARK_VARIABLE } from "../../../core/os/marked_processes.ts";
import { until } from "../../kit/wait.ts";

/** Each kind detaches from its parent in a different way. */
const KINDS = ["child", "daemon", "bare child", "child of a daemon", "escaped"] as const;

const SCRIPT = `trap '' TERM HUP
sh -c 'trap "" TERM; echo $$ >"$0"; sleep 30 & wait' "$1/child" &
setsid sh -c 'trap "" TERM; echo $$ >"$0"; sleep 30 & wait' "$1/daemon" &
env -i "$(command -v sh)" -c 'trap "" TERM; echo $$ >"$0"; /bin/sleep 30 & wait' "$1/bare child" &
setsid sh -c 'trap "" TERM
  setsid env -i /bin/sh -c "echo \\$\\$ >\\"\\$0\\"; /bin/sleep 30 & wait" "$0/child of a daemon" & wait' "$1" &
# With no environment, in a session of its own, and its parent gone: nobody's.
env -i /bin/sh -c 'setsid /bin/sh -c "echo \\$\\$ >\\"\\$0\\"; exec /bin/sleep 30" "$0" & exit' "$1/escaped"
exit 0
`;

/**
 * Starts all kinds with the group's mark (an environment variable) and lets their parent exit. Resolves with their
 * process IDs by kind.
 */
export async function startLeftovers(directory: string, mark: string): Promise<Map<string, number>> {
  const command = ["sh", "-c", SCRIPT, "leftovers", directory] as const;
  await exec(command, { env: { [MARK_VARIABLE]: mark }, signal: AbortSignal.timeout(10_000) });
  const pids = new Map<string, number>();
  for (const kind of KINDS) {
    pids.set(
      kind,
      await until(
        "the process starts",
        async () => Number(await Deno.readTextFile(join(directory, kind)).catch(() => "")),
        { withinMs: 60_000 },
      ),
    );
  }
  return pids;
}

/** Returns the kinds that are still running. */
export async function running(pids: ReadonlyMap<string, number>): Promise<string[]> {
  const run: string[] = [];
  for (const [kind, pid] of pids) {
    const status = await Deno.readTextFile(`/proc/${pid}/status`).catch(() => "");
    if (/^State:\s+[^Z\s]/m.test(status)) run.push(kind);
  }
  return run;
}

/** Kills what a test has left, including their sleeping children. */
export async function endLeftovers(pids: ReadonlyMap<string, number>): Promise<void> {
  for (const pid of pids.values()) {
    try {
      Deno.kill(pid, "SIGKILL");
    } catch {
      // It is already dead, as it should be.
    }
  }
  await until("the processes exit", async () => (await running(pids)).length === 0, { withinMs: 60_000 });
}
