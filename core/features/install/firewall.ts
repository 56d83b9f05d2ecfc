/**
 * Manages Baton's rules in the Windows firewall, which drops all inbound traffic by default.
 *
 * @module
 */
import { type ClusterConfig, volumesOn } from "../../config/config.ts";
import { checked, exec } from "../../os/exec.ts";

const FIREWALL = ["netsh.exe", "advfirewall", "firewall"] as const;
const RULE = "name=baton-install";

/** Allows inbound heartbeats, RPCs and mirror replication. Replaces the rules of an earlier call. */
export async function openFirewall({ servers, groups }: ClusterConfig, signal: AbortSignal): Promise<void> {
  const interconnect = servers.flatMap((server) => server.interconnect.map(({ port }) => port));
  const mirrors = groups.flatMap(({ resources }) => resources).flatMap((resource) =>
    servers.flatMap(({ name }) => volumesOn(resource, name))
      .flatMap((options) => resource.plugin.mirrored?.listensAt(options).port ?? [])
  );
  await closeFirewall(signal);
  const allow = (protocol: string, ports: readonly number[], ...more: string[]) => {
    const what = [`protocol=${protocol}`, `localport=${[...new Set(ports)]}`, ...more];
    return checked([...FIREWALL, "add", "rule", RULE, "dir=in", "action=allow", ...what], { signal });
  };
  // The interconnect is open to any address, because it is authenticated and a joining server has a new address. Mirror
  // traffic is not authenticated, so it is limited to the servers.
  for (const protocol of ["UDP", "TCP"]) await allow(protocol, interconnect);
  const hosts = servers.flatMap((server) => server.interconnect.map(({ host }) => host));
  if (mirrors.length > 0) await allow("TCP", mirrors, `remoteip=${hosts}`);
}

/** Removes the rules. Succeeds even if there are none. */
export async function closeFirewall(signal: AbortSignal): Promise<void> {
  await exec([...FIREWALL, "delete", "rule", RULE], { signal });
}
