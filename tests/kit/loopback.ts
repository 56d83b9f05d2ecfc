import { Machine, type MachineParts } from "../../sandbox/demo/machine.ts";
import { freePort } from "../../sandbox/demo/ports.ts";
import type { HostFactory } from "./cluster.ts";

/** Creates a server whose machine is mocked by a directory, and whose agent is a process on loopback. */
export const loopback: HostFactory<Machine, Partial<MachineParts>> = (name, directory, more) => {
  const statusPort = freePort();
  const runOptions = ["--status", `127.0.0.1:${statusPort}`];
  return Machine.make({
    name,
    directory,
    mac: "02:00:00:00:00:01",
    reachable: [],
    env: {},
    statusPort,
    runOptions,
    ...more,
  });
};
