/**
 * Decides whether a service that passes its check on loopback is out of reach on its group's address.
 *
 * The checked port need not be the one for clients: it may be a health or admin port, sit behind a proxy, or be
 * published by DNAT. So there is a finding only if clients of the address can reach nothing that could be the service.
 *
 * @module
 */
import { canonicalIp, type Listener, mayRedirect, readListeners } from "../../os/linux/listeners.ts";
import type { Os } from "../../os/os.ts";

/** The ports of system daemons that commonly listen on all addresses, and that give no access to another service. */
const SYSTEM_PORTS: Readonly<Record<Listener["protocol"], readonly number[]>> = {
  // SSH, rpcbind, LLMNR, BGP, Munin, NRPE, Checkmk, node_exporter, mysqld_exporter, postgres_exporter, Zabbix
  tcp: [22, 111, 5355, 179, 4949, 5666, 6556, 9100, 9104, 9187, 10050],
  // DHCP clients, rpcbind, NTP, SNMP, mDNS, LLMNR, StatsD
  udp: [68, 546, 111, 123, 161, 5353, 5355, 8125],
};
/** UDP clients that have not connected their socket look like listeners. They get a port from this range. */
const EPHEMERAL = { from: 32_768, to: 60_999 } as const;

/** Returns the one of the checked `ports` that should listen on `addresses`, judging by the sockets alone. */
export function unboundPort(
  listeners: readonly Listener[],
  addresses: readonly string[],
  ports: readonly number[],
): number | undefined {
  const mayServe = ({ protocol, ip, port }: Listener): boolean => {
    if (!ports.includes(port) && SYSTEM_PORTS[protocol].includes(port)) return false;
    if (addresses.includes(ip)) return true;
    if (protocol === "udp" && port >= EPHEMERAL.from && port <= EPHEMERAL.to) return false;
    return ip === "::" || (ip === "0.0.0.0" && addresses.some((address) => !address.includes(":")));
  };
  // If a port passes its check without a listening socket, it must be redirected.
  const hasSocket = (port: number): boolean => listeners.some((one) => one.protocol === "tcp" && one.port === port);
  return ports.every(hasSocket) && !listeners.some(mayServe) ? ports[0] : undefined;
}

/** Returns the one of the checked `ports` that clients of `addresses` can't reach on this machine, if any. */
export async function findUnreachablePort(
  os: Pick<Os, "exec">,
  addresses: readonly string[],
  ports: readonly number[],
  signal: AbortSignal,
): Promise<number | undefined> {
  const canonical = addresses.map(canonicalIp);
  const port = unboundPort(await readListeners(signal), canonical, ports);
  return port === undefined || await mayRedirect(os, canonical, signal) ? undefined : port;
}
