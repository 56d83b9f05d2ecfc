/**
 * Finds out which of the configured servers this machine is.
 *
 * @module
 */
import type { ServerConfig } from "../config/config.ts";

/** The names and addresses of a machine. */
export interface Machine {
  hostname: string;
  /** The addresses of its NICs. */
  addresses: readonly string[];
}

/** The machine is none of the configured servers, or more than one. */
export class IdentityError extends Error {
  override name = "IdentityError";
}

/** Finds the server by `requested` (the `--server` option), else by the host name, else by an interconnect address. */
export function identify(servers: readonly ServerConfig[], machine: Machine, requested?: string): string {
  const names = servers.map(({ name }) => name).join(", ");
  if (requested !== undefined) {
    if (servers.some(({ name }) => name === requested)) return requested;
    throw new IdentityError(`--server ${requested}: cluster.yaml has no such server; its servers are ${names}`);
  }
  const short = (name: string) => name.split(".")[0]!.toLowerCase();
  const byName = servers.filter((server) => {
    const wanted = (server.hostname ?? server.name).toLowerCase();
    return wanted === machine.hostname.toLowerCase() || wanted === short(machine.hostname);
  });
  if (byName.length === 1) return byName[0]!.name;
  const byAddress = servers.filter((server) =>
    server.interconnect.some(({ host }) => machine.addresses.includes(host))
  );
  if (byAddress.length === 1) return byAddress[0]!.name;
  const found = byAddress.length === 0
    ? `its host name is ${machine.hostname} and its addresses are: ${machine.addresses.join(", ") || "none"}`
    : `its IP addresses match more than one server: ${byAddress.map(({ name }) => name).join(" and ")}`;
  throw new IdentityError(
    `can't determine which of the servers ${names} this machine is: ${found}; ` +
      "specify the server with --server, or set the server's `hostname` in cluster.yaml",
  );
}
