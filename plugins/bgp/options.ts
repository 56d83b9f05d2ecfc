/**
 * The options that the resource `bgp` and its monitor share.
 *
 * @module
 */
import { unusable } from "../../core/base/ip_address.ts";
import type { OptionSpecs } from "../../core/plugin/options.ts";

/** The options of the monitor. */
export interface AnnouncementOptions {
  ip: string;
  peers: readonly string[];
  socket: string;
  routeServer?: string;
}

/** The options of the resource. */
export interface BgpOptions extends AnnouncementOptions {
  asn: number;
  peerAsn: number;
  source?: string;
  bfd: boolean;
  /** In milliseconds. */
  bfdInterval: number;
  folder: string;
}

const ASN = { type: "integer", required: true, min: 1, max: 4_294_967_294 } as const;

export const ANNOUNCEMENT_OPTIONS: OptionSpecs = {
  ip: { type: "address", required: true, description: "the virtual IP address; outside of all subnets" },
  peers: { type: "addresses", required: true, description: "the routers, or the endpoints of a VPC Route Server" },
  socket: { type: "path", default: "/run/bird/bird.ctl", description: "the control socket of BIRD" },
  routeServer: {
    type: "string",
    description: "id of the VPC Route Server, so that Baton checks it; a failover never waits for that",
    pattern: { test: /^rs-[0-9a-f]+$/, expected: "the id of a route server, such as rs-0a1b2c3d4e5f6a7b8" },
  },
};

export const BGP_OPTIONS: OptionSpecs = {
  ...ANNOUNCEMENT_OPTIONS,
  asn: { ...ASN, description: "number of the autonomous system of this server" },
  peerAsn: { ...ASN, description: "number of the autonomous system of the peers" },
  source: {
    type: "address",
    distinct: true,
    description: "the address of this server, for peers in other subnets (multihop); default: they are neighbours",
  },
  bfd: { type: "boolean", default: true, description: "let the peers notice by BFD that this server is gone" },
  // The interval of VPC Route Server.
  bfdInterval: {
    type: "duration",
    default: "300ms",
    min: 50,
    max: 10_000,
    description: "time between two BFD packets; after three that are missing, a peer withdraws the route",
  },
  folder: { type: "path", default: "/etc/bird-baton", description: "where Baton writes the files for BIRD" },
};

/** Returns the mistakes in the addresses. */
export function addressProblems({ ip, peers, source }: AnnouncementOptions & { source?: string }): string[] {
  const others = [...peers, ...source === undefined ? [] : [source]];
  const mixed = others.filter((other) => other.includes(":") !== ip.includes(":"));
  return [
    ...[unusable(ip) ?? []].flat(),
    ...mixed.map((other) => `${other} is not of the same IP version as ${ip}; use IPv4 for all, or IPv6`),
  ];
}
