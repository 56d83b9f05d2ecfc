import type { ClusterSpec } from "../cluster/spec.ts";

/** Returns the configuration with another set of servers. A new server may run every group. */
export function withServers(file: ClusterSpec, servers: readonly string[]): ClusterSpec {
  const added = servers.filter((server) => !file.servers.includes(server));
  return {
    ...file,
    servers,
    groups: file.groups.map((group) => ({
      ...group,
      servers: [...group.servers.filter((server) => servers.includes(server)), ...added],
    })),
  };
}
