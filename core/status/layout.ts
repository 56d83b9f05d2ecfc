import type { ClusterConfig } from "../config/config.ts";
import { endpointText, zonesOf } from "../config/servers.ts";

/** Extracts the layout from a configuration. */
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
  const checks = config.monitors.flatMap(({ name, checks, watches, recovery: { target } }) => {
    const { resource } = checks ?? watches ?? (target.kind === "resource" ? target : { resource: undefined });
    return resource === undefined ? [] : [{ monitor: name, resource }];
  });
  return { servers, checks, statusPort: config.status.port };
}

/**
 * The static facts from `cluster.yaml` that the web console needs: where the servers are, and which monitor checks
 * which resource.
 */
export interface Layout {
  /** `host`: its first address. `console`: the URL for other machines; null if there is none. */
  servers: { name: string; host: string; zone: string | null; console: string | null }[];
  /** The monitors whose target is a resource. */
  checks: { monitor: string; resource: string }[];
  statusPort: number;
}
