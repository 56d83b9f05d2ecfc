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
  ip: {
    type: "address",
    required: true,
    description: "the virtual IP address to announce; must be outside all subnets",
  },
  peers: {
    type: "addresses",
    required: true,
    description: "IP addresses of the BGP peers: routers, or the endpoints of a VPC Route Server",
  },
  socket: { type: "path", default: "/run/bird/bird.ctl", description: "path of BIRD's control socket" },
  routeServer: {
    type: "string",
    description: "id of the VPC Route Server, if Baton should check its configuration and routes; a failover never " +
      "waits for these checks",
    pattern: { test: /^rs-[0-9a-f]+$/, expected: "the id of a route server, such as rs-0a1b2c3d4e5f6a7b8" },
  },
};

export const BGP_OPTIONS: OptionSpecs = {
  ...ANNOUNCEMENT_OPTIONS,
  asn: { ...ASN, description: "BGP autonomous system number (ASN) of this server" },
  peerAsn: { ...ASN, description: "BGP autonomous system number (ASN) of the peers" },
  source: {
    type: "address",
    distinct: true,
    description: "this server's source address for BGP sessions with peers in other subnets (multihop); omit it for " +
      "directly connected peers",
  },
  bfd: {
    type: "boolean",
    default: true,
    description: "use BFD so that the peers quickly detect a failure of this server",
  },
  // The default is the interval that VPC Route Server uses.
  bfdInterval: {
    type: "duration",
    default: "300ms",
    min: 50,
    max: 10_000,
    description: "interval between BFD packets; a peer withdraws the route after three missed packets",
  },
  folder: {
    type: "path",
    default: "/etc/bird-baton",
    description: "directory in which Baton writes its BIRD configuration files",
  },
};

/** Returns the validation errors for the addresses in the options. */
export function addressProblems({ ip, peers, source }: AnnouncementOptions & { source?: string }): string[] {
  const others = [...peers, ...source === undefined ? [] : [source]];
  const mixed = others.filter((other) => other.includes(":") !== ip.includes(":"));
  return [
    ...[unusable(ip) ?? []].flat(),
    ...mixed.map((other) => `${other} and ${ip} have different IP versions; use only IPv4 or only IPv6 addresses`),
  ];
}
