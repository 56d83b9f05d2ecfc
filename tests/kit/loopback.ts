/**
 * Real agents on loopback. Every one is a `Machine`, which starts it, keeps its log, asks for its status and ends it.
 * They run from source, and so on the runtime of releases, unless a test gives them an executable.
 *
 * @module
 */
import { DemoCluster } from "../../sandbox/demo/cluster.ts";
import type { Kind } from "../../sandbox/demo/kind.ts";
import { Machine, type MachineParts } from "../../sandbox/demo/machine.ts";
import { freePort } from "../../sandbox/demo/ports.ts";
import type { Times } from "../../sandbox/demo/times.ts";
import { Cluster, type HostFactory } from "./cluster.ts";
import { rejectUnknown } from "./unknown_options.ts";

/** The options of a server on loopback. */
export type LoopbackOptions = Partial<
  Pick<MachineParts, "mac" | "reachable" | "env" | "executable" | "command" | "isReal" | "runOptions">
>;

/** Creates a server whose machine is mocked by a directory. By default, its agent serves the status on a free port. */
export const loopback: HostFactory<Machine, LoopbackOptions> = (name, directory, options = {}) => {
  const statusPort = freePort();
  const {
    mac = "02:00:00:00:00:01",
    reachable = [],
    env = {},
    runOptions = ["--status", `127.0.0.1:${statusPort}`],
    executable,
    command,
    isReal,
    ...unknown
  } = options;
  rejectUnknown(unknown);
  return Machine.make({ name, directory, statusPort, mac, reachable, env, runOptions, executable, command, isReal });
};

/** A cluster on loopback. */
export type LoopbackCluster = Cluster<Machine, LoopbackOptions>;

/** Makes a cluster of the demo, with its mock AWS and its observer, in a new directory. No agent runs yet. */
export async function demoCluster(
  kind: Kind,
  { executable, times, ...unknown }: { executable?: string; times?: Times } = {},
): Promise<DemoCluster & AsyncDisposable & { directory: string }> {
  rejectUnknown(unknown);
  const cluster = await Cluster.on(loopback);
  const demo = await DemoCluster.make(kind, cluster.directory, executable, times);
  return Object.assign(demo, {
    directory: cluster.directory,
    [Symbol.asyncDispose]: () => demo.close().finally(() => cluster.close()),
  });
}
