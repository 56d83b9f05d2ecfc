/**
 * Reduces a configuration to its outline, the parts that determine which server may run what, and compares two
 * configurations by their outlines (`core/cluster/reconfiguration/difference.ts`).
 *
 * @module
 */
import { type ConfigOutline, type Difference, differenceOf } from "../cluster/reconfiguration/difference.ts";
import { voterSetOf } from "../cluster/votes/voter_set.ts";
import { claimedBy } from "./claims.ts";
import type { ClusterConfig, ResourceConfig } from "./config.ts";
import { endpointText } from "./servers.ts";
import { toSpec } from "./spec.ts";

/** Compares two configurations. Plugin options are compared only for the servers that are in both. */
export function differenceBetween(before: ClusterConfig, after: ClusterConfig): Difference {
  const common = commonServers(before, after);
  return differenceOf(outlineOf(before, common), outlineOf(after, common));
}

/** Returns the names of the servers that both have. */
export function commonServers(before: ClusterConfig, after: ClusterConfig): string[] {
  return before.servers.map(({ name }) => name).filter((name) => after.servers.some((one) => one.name === name));
}

/**
 * Serializes a value so that equivalent values give equal strings: plugins are compared by type, maps by their sorted
 * entries, and options only for these `servers`.
 */
export function canonicalJson(servers: readonly string[], value: unknown): string {
  return JSON.stringify(value, (key, inner) => {
    if (key === "plugin" && typeof inner?.kind === "string") return undefined;
    if (!(inner instanceof Map)) return inner;
    // It makes no difference whether a default value is written explicitly.
    if (key === "written") return undefined;
    const entries = [...inner].filter(([name]) => key !== "options" || servers.includes(name));
    return Object.fromEntries(entries.sort(([a], [b]) => a < b ? -1 : 1));
  });
}

function outlineOf(config: ClusterConfig, common: readonly string[]): ConfigOutline {
  const { timing, killStopMs, witness, servers, groups } = config;
  return {
    votes: voterSetOf(toSpec(config)),
    witness: witness && canonicalJson(common, { type: witness.type, options: witness.options }),
    addresses: Object.fromEntries(servers.map(({ name, interconnect }) => [name, interconnect.map(endpointText)])),
    times: { timing, ...(killStopMs === undefined ? {} : { killStopMs }) },
    groups: groups.map(({ name, servers, resources }) => ({
      name,
      definition: canonicalJson(common, [
        servers,
        resources.map(({ name, type, options }) => ({ name, type, options })),
      ]),
      resources: resources.map((resource) => ({
        type: resource.type,
        address: resource.address,
        claims: claimedBy(resource, common),
        start: startOf(resource, common),
      })),
    })),
  };
}

/** The start command if the type has one, and otherwise all options. */
function startOf({ options }: ResourceConfig, servers: readonly string[]): string {
  return JSON.stringify([
    ...new Set(servers.flatMap((server) => {
      const own = options.get(server);
      return own ? JSON.stringify(own.start ?? own) : [];
    })),
  ]);
}
