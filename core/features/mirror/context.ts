/**
 * The values that a mirror needs besides its options, from the configuration and the key of the cluster.
 *
 * @module
 */
import { createHmac } from "node:crypto";
import { join } from "node:path";
import type { ClusterConfig, GroupConfig, ResourceConfig } from "../../config/config.ts";
import type { MirrorHome } from "../../plugin/mirrored.ts";

/** Returns the resource of a group whose data is mirrored; `check` allows one. */
export function mirroredIn({ resources }: GroupConfig): ResourceConfig | undefined {
  return resources.find(({ plugin }) => plugin.mirrored !== undefined);
}

/** Returns the surroundings of a mirror. `key` returns the first key of the cluster, which may change. */
export function mirrorHome(
  { cluster, servers, stateDir, timing }: Pick<ClusterConfig, "cluster" | "servers" | "stateDir" | "timing">,
  key: () => Uint8Array,
  group: GroupConfig,
  { name, options }: ResourceConfig,
): MirrorHome {
  return {
    folder: join(stateDir, "mirrors", name),
    get secret() {
      return createHmac("sha256", key()).update(`the mirror ${name} of ${cluster}`).digest("hex").slice(0, 48);
    },
    timing: { detectionMs: timing.detectionMs, pauseMs: timing.pauseMs },
    servers: group.servers.map((server) => {
      const { hostname = server, interconnect } = servers.find((each) => each.name === server)!;
      return { name: server, hostname, addresses: interconnect.map(({ host }) => host), options: options.get(server)! };
    }),
  };
}
