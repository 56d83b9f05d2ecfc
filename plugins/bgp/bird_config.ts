/**
 * Generates Baton's part of the configuration of the BIRD routing daemon (BIRD 2 User's Guide, "Direct", "BGP" and
 * "BFD").
 *
 * BIRD announces the address whenever it is on the loopback interface, and only then. So BIRD need not be notified of a
 * failover: the dead man's switch (the process that stops a group if the agent dies) withdraws the route by removing
 * the address, and a restarted BIRD reads the current state from the kernel. The sessions are up on the standby too.
 * The routes stay in separate tables, and nothing is imported from the peers.
 *
 * @module
 */
import type { BgpOptions } from "./options.ts";

/** The interface that gets the address. */
export const LOOPBACK = "lo";

const HEAD = "# Written by Baton from cluster.yaml. Changes here are lost.\n";
/** The number of missed BFD packets after which a peer counts as down. */
const BFD_MULTIPLIER = 3;

/** Returns the address as a route. */
export function hostRoute(ip: string): string {
  return `${ip}/${ip.includes(":") ? 128 : 32}`;
}

/** Returns the name of the session with a peer. All resources with this peer share it. */
export function sessionOf(peer: string): string {
  return symbol("peer", peer);
}

/** Returns the line that `bird.conf` needs. */
export function includeLine(directory: string): string {
  return `include "${directory}/*.conf";`;
}

/** Returns the files by their names. BIRD reads them in the order of the names, so the tables come first. */
export function filesOf(options: BgpOptions): Record<string, string> {
  const { ip, peers } = options;
  const channel = ip.includes(":") ? "ipv6" : "ipv4";
  const table = `table baton_${channel};`;
  const direct = `protocol direct ${symbol("ip", ip)} {
  interface "${LOOPBACK}";
  ${channel} { ${table} import where net = ${hostRoute(ip)}; };
}\n`;
  return {
    "all.conf": `${HEAD}ipv4 table baton_ipv4;\nipv6 table baton_ipv6;\nprotocol bfd baton_bfd {}\n`,
    [`${symbol("ip", ip)}.conf`]: HEAD + direct,
    ...Object.fromEntries(peers.map((peer) => [
      `${sessionOf(peer)}.conf`,
      HEAD + session(peer, options, `${channel} { ${table} import none; export all; next hop self; };`),
    ])),
  };
}

function session(peer: string, { asn, peerAsn, source, bfd, bfdInterval }: BgpOptions, channel: string): string {
  const lines = [
    `local ${source === undefined ? "" : `${source} `}as ${asn};`,
    `neighbor ${peer} as ${peerAsn};`,
    source === undefined ? "direct;" : "multihop;",
    ...bfd ? [`bfd { interval ${bfdInterval} ms; multiplier ${BFD_MULTIPLIER}; };`] : [],
    // With graceful restart, a peer would keep the route of a failed server.
    "graceful restart off;",
    // By default BIRD waits for up to five minutes after an error, and the standby could not take over meanwhile.
    "connect delay time 1;",
    "connect retry time 5;",
    "error wait time 1, 5;",
    channel,
  ];
  return `protocol bgp ${sessionOf(peer)} {\n${lines.map((line) => `  ${line}\n`).join("")}}\n`;
}

function symbol(kind: string, address: string): string {
  return `baton_${kind}_${address.replaceAll(/\W/g, "_")}`;
}
