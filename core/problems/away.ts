/** Finds the servers whose votes are missing, and why. */
import { type Away, type Problem, problem } from "./problem.ts";
import type { Seen } from "./seen.ts";

/** If the last packet is not older than this, packets still arrive. In milliseconds. */
const ARRIVING_MS = 5_000;

/** Returns what is known of a server that is not online; null if it is online, or the viewing server itself. */
export function awayServer({ view, paths = [] }: Seen, name: string): Away | null {
  const server = view.servers.find((one) => one.name === name);
  if (server === undefined || name === view.me || server.status === "online") return null;
  const { left, silentMs, unclear } = server;
  const arriving = left || unclear
    ? []
    : paths.filter((path) => path.server === name && path.silentMs !== null && path.silentMs < ARRIVING_MS).map((
      { address },
    ) => address);
  return { server: name, left, silentMs, unclear, arriving };
}

/** Returns all servers that are not online. */
export function awayServers(seen: Seen): Away[] {
  return seen.view.servers.flatMap(({ name }) => awayServer(seen, name) ?? []);
}

// Finds the requests that operators left in force: drained servers and suspended monitors.

/** Returns the drains and suspensions, so that nobody forgets them. */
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
