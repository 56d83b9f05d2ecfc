import { Machine, type MachineParts } from "../../sandbox/demo/machine.ts";
import { freePort } from "../../sandbox/demo/ports.ts";
import type { Ground } from "./cluster.ts";

/** The ground on which a server is a folder that stands for its machine, and its agent a process on loopback. */
export const loopback: Ground<Machine, Partial<MachineParts>> = (name, folder, more) => {
  const statusPort = freePort();
  const runOptions = ["--status", `127.0.0.1:${statusPort}`];
  return Machine.make({
    name,
    folder,
    mac: "02:00:00:00:00:01",
    reachable: [],
    env: {},
    statusPort,
    runOptions,
    ...more,
  });
};
