/** Finds the servers that are not online, and why. Also reports drained servers and suspended monitors. */
import { type OfflineServer, type Problem, problem } from "./problem.ts";
import type { ObservedState } from "./observed_state.ts";

/** Packets count as still arriving if the latest one is newer than this. */
const RECENT_PACKET_MS = 5_000;

/** Returns what is known about a server that is not online; null if it is online, or is the local server. */
export function offlineServer(observed: ObservedState, name: string): OfflineServer | null {
  const { view } = observed;
  const server = view.servers.find((one) => one.name === name);
  if (server === undefined || name === view.me || server.status === "online") return null;
  const { left, silentMs, unclear } = server;
  return { server: name, left, silentMs, unclear, arriving: left || unclear ? [] : arrivingFrom(observed, name) };
}

/** Returns the addresses from which packets of a server are arriving. */
export function arrivingFrom({ paths = [] }: ObservedState, name: string): string[] {
  return paths.filter(({ server, silentMs }) => server === name && silentMs !== null && silentMs < RECENT_PACKET_MS)
    .map(({ address }) => address);
}

/** Returns all servers that are not online. */
export function offlineServers(observed: ObservedState): OfflineServer[] {
  return observed.view.servers.flatMap(({ name }) => offlineServer(observed, name) ?? []);
}

/** Returns a notice for each drain and suspension that is in force, so that operators don't forget them. */
export function maintenanceProblems({ view: { servers, monitors } }: ObservedState): Problem[] {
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
