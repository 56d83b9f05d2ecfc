import type { ClusterConfig } from "../config/config.ts";
import { endpointText, zonesOf } from "../config/servers.ts";

/** Returns where the servers of a file are. */
export function layoutOf(config: ClusterConfig): Layout {
  const zones = [...zonesOf(config)];
  const port = config.https?.at.port;
  const servers = config.servers.map(({ name, interconnect }) => {
    const { host } = interconnect[0]!;
    return {
      name,
      host,
      zone: zones.find(([, servers]) => servers.includes(name))?.[0] ?? null,
      console: port === undefined ? null : `https://${endpointText({ host, port })}/console`,
    };
  });
  return { servers, statusPort: config.status.port };
}

/** The places of the servers, as `cluster.yaml` has them. */
export interface Layout {
  /** `host`: its first address. `console`: the URL for other machines; null if there is none. */
  servers: { name: string; host: string; zone: string | null; console: string | null }[];
  statusPort: number;
}
