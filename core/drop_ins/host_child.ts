/**
 * Starts the process of a host.
 *
 * @module
 */
import { killTree } from "../os/kill_tree.ts";
import { startInSession } from "../os/session.ts";
import { type Child, spawn } from "../os/windows/spawn.ts";

/** A host that runs, or is about to. */
export interface HostChild extends Pick<Child, "stdin" | "stdout" | "stderr"> {
  status: Promise<{ code: number; signal?: string | null }>;
  /** Kills it with all that it has started. */
  kill(): void;
}

/** The exit status of a host that the system could not start, as a shell reports it. */
const NOT_STARTED = 126;

/** `env` has all of its variables. `begun` is called before it gets any input. */
type Start = (
  command: readonly [string, ...string[]],
  env: Record<string, string>,
  begun: (pid: number) => void,
) => HostChild;

const inOwnGroup: Start = (command, env, begun) => {
  const pipes = { stdin: "piped", stdout: "piped", stderr: "piped" } as const;
  const { child: { pid, stdin, stdout, stderr, status }, kill } = startInSession(command, { env, ...pipes });
  begun(pid);
  return { stdin, stdout, stderr, status, kill };
};

/**
 * On Windows `Deno.Command` keeps a thread for each pipe, and Deno has only four for each processor. A few hosts would
 * take them all, and the agent could not write a vote any more.
 */
const inOwnJob: Start = (command, env, begun) => {
  const [input, output, errors] = [new TransformStream(), new TransformStream(), new TransformStream()];
  const killed = new AbortController();
  let running: number | undefined;
  const run = async () => {
    const { pid, stdin, stdout, stderr, status } = await spawn(command, { env, host: true, signal: killed.signal });
    begun(running = pid);
    if (killed.signal.aborted) killTree(pid);
    const pipes = [input.readable.pipeTo(stdin), stdout.pipeTo(output.writable), stderr.pipeTo(errors.writable)];
    // A pipe that breaks closes its other end, where the caller notices it.
    void Promise.allSettled(pipes);
    return await status.finally(() => running = undefined);
  };
  const status = run().catch((error: Error) => {
    const why = new Blob([error.message]).stream();
    void Promise.allSettled([input.readable.cancel(), output.writable.close(), why.pipeTo(errors.writable)]);
    return { code: NOT_STARTED };
  });
  const kill = () => running === undefined ? killed.abort() : killTree(running);
  return { stdin: input.writable, stdout: output.readable, stderr: errors.readable, status, kill };
};

/** Starts a host. */
export const startHost: Start = Deno.build.os === "windows" ? inOwnJob : inOwnGroup;
