import type { ClusterSpec } from "../cluster/spec.ts";

/** Returns the configuration with another set of servers. A new server may run every group. */
export function withServers(config: ClusterSpec, servers: readonly string[]): ClusterSpec {
  const added = servers.filter((server) => !config.servers.includes(server));
  return {
    ...config,
    servers,
    groups: config.groups.map((group) => ({
      ...group,
      servers: [...group.servers.filter((server) => servers.includes(server)), ...added],
    })),
  };
}
