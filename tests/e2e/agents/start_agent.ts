/**
 * Starts an agent of a demo cluster with a wrapper shell or another main program, which the demo itself never needs.
 */
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import type { DemoCluster } from "../../../sandbox/demo/cluster.ts";
import type { Machine } from "../../../sandbox/demo/machine.ts";

const MAIN = fileURLToPath(new URL("../../../main.ts", import.meta.url));

/** How it is started. */
export interface Start {
  /** A line of shell around it, which ends with `exec "$@"`. */
  shell?: string;
  /** A program in place of `main.ts`, and its first arguments. */
  program?: readonly string[];
}

/** An agent whose output nobody reads. */
export interface StartedAgent {
  status: Promise<Deno.CommandStatus>;
  /** Asks it to shut down gracefully. */
  stop(): void;
  /** Kills it unless it has exited. */
  end(): Promise<void>;
}

/** Starts the agent of `machine`. */
export function startAgent(
  cluster: DemoCluster,
  machine: Machine,
  { shell, program = [MAIN] }: Start,
): StartedAgent {
  const run = ["run", "-c", join(machine.directory, "cluster.yaml"), "--server", machine.name];
  const [first, ...rest] = shell === undefined ? [Deno.execPath()] : ["sh", "-c", shell, "sh", Deno.execPath()];
  const process = new Deno.Command(first, {
    args: [...rest, "run", "-A", "--no-check", "-q", ...program, ...run],
    env: { ...cluster.sandbox.env(machine.name), BATON_SANDBOX: join(machine.directory, "machine"), NO_COLOR: "1" },
    stdin: "null",
    stdout: "piped",
    stderr: "piped",
  }).spawn();
  return {
    status: process.status,
    stop: () => process.kill("SIGTERM"),
    end: async () => {
      try {
        process.kill("SIGKILL");
      } catch {
        // It has already exited.
      }
      await process.status;
      await Promise.all([process.stdout.cancel(), process.stderr.cancel()]);
    },
  };
}
