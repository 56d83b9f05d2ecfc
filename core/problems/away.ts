/** Finds the servers that are not online, and why. Also reports drained servers and suspended monitors. */
import { type Away, type Problem, problem } from "./problem.ts";
import type { Seen } from "./seen.ts";

/** Packets count as still arriving if the latest one is newer than this. */
const ARRIVING_MS = 5_000;

/** Returns what is known about a server that is not online; null if it is online, or is the local server. */
export function awayServer(seen: Seen, name: string): Away | null {
  const { view } = seen;
  const server = view.servers.find((one) => one.name === name);
  if (server === undefined || name === view.me || server.status === "online") return null;
  const { left, silentMs, unclear } = server;
  return { server: name, left, silentMs, unclear, arriving: left || unclear ? [] : arrivingFrom(seen, name) };
}

/** Returns the addresses from which packets of a server are arriving. */
export function arrivingFrom({ paths = [] }: Seen, name: string): string[] {
  return paths.filter(({ server, silentMs }) => server === name && silentMs !== null && silentMs < ARRIVING_MS)
    .map(({ address }) => address);
}

/** Returns all servers that are not online. */
export function awayServers(seen: Seen): Away[] {
  return seen.view.servers.flatMap(({ name }) => awayServer(seen, name) ?? []);
}

/** Returns a notice for each drain and suspension that is in force, so that operators don't forget them. */
export function maintenanceProblems({ view: { servers, monitors } }: Seen): Problem[] {
  return [
    ...servers.flatMap(({ name, drained }) =>
      drained ? [problem("server-drained", { kind: "server", name }, drained)] : []
    ),
    ...monitors.flatMap(({ name, group, suspended }) =>
      suspended && !suspended.with
        ? [problem("monitor-suspended", { kind: "monitor", name, ...(group ? { group } : {}) }, suspended)]
        : []
    ),
  ];
}
