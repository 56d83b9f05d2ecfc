/**
 * The EC2 calls that a preflight uses to test whether a server could run its groups. They return more detail than
 * `Ec2`, and change nothing.
 *
 * @module
 */
import type { CallOptions } from "./ec2.ts";

/** A network interface with everything that decides which machines can reach it. */
export interface InspectedInterface {
  id: string;
  vpcId: string;
  subnetId: string;
  /** In lower case, separated by colons. */
  mac: string;
  /** The private addresses, the primary one first. */
  privateIps: string[];
  /** The public address of the primary private address. `allocationId` is set if it is an Elastic IP. */
  publicIp?: string;
  allocationId?: string;
  /** The public address of each private address that has one. `allocationId` is set for an Elastic IP. */
  associations: { privateIp: string; publicIp: string; allocationId?: string }[];
  /** False: the interface accepts packets that are not addressed to it. */
  sourceDestCheck: boolean;
  instanceId?: string;
  securityGroupIds: string[];
  tags: Record<string, string>;
}

/** A route with any kind of target. */
export interface InspectedRoute {
  destination: string;
  /** `local`, or the id of a network interface, gateway, NAT gateway, endpoint or peering; empty when it has none. */
  target: string;
  state: "active" | "blackhole";
  /** True if a route server has installed it. */
  advertised?: true;
}

/** A route table with the subnets that use it. */
export interface InspectedTable {
  id: string;
  /** The main table, used by subnets without a table of their own. */
  main: boolean;
  subnetIds: string[];
  /** The gateways whose inbound traffic it routes. */
  gatewayIds: string[];
  routes: InspectedRoute[];
}

/** The traffic that a rule of a security group allows. */
export interface GroupRule {
  egress: boolean;
  /** `tcp`, `udp`, `icmp` or a number; `-1` is all traffic. */
  protocol: string;
  /** -1 for all ports. */
  fromPort: number;
  toPort: number;
  blocks: string[];
  groupIds: string[];
  /** The IDs of prefix lists. Their CIDR blocks are not resolved. */
  lists: string[];
}

/** A security group. */
export interface SecurityGroup {
  id: string;
  name: string;
  rules: GroupRule[];
}

/** An entry of a network ACL. */
export interface AclEntry {
  /** Entries are tried in the order of their numbers; the first that matches decides. */
  number: number;
  egress: boolean;
  allow: boolean;
  /** The protocol number: 17 is UDP, -1 all traffic. */
  protocol: string;
  block: string;
  fromPort: number;
  toPort: number;
}

/** A network ACL. */
export interface NetworkAcl {
  id: string;
  subnetIds: string[];
  entries: AclEntry[];
}

/** A VPC Route Server, with those of its endpoints, peers and propagations that are in the state `available`. */
export interface RouteServer {
  id: string;
  state: string;
  asn: number;
  /** True if it keeps its routes for a while when all sessions are down. */
  persistsRoutes: boolean;
  endpoints: { id: string; ip: string; vpcId: string; subnetId: string }[];
  /** The machines that may have a session with an endpoint. */
  peers: { id: string; endpointId: string; ip: string; asn: number; bfd: boolean }[];
  /** The route tables to which it propagates. */
  tableIds: string[];
}

/** The source of the credentials. `role`: the instance's IAM role; `keys`: an access key that does not expire. */
export interface Credentials {
  kind: "role" | "assumed" | "keys" | "other";
  /** The last four characters of the access key. */
  hint: string;
  /** The time of expiry in wall clock milliseconds. Absent: they don't expire. */
  expiresAtMs?: number;
}

/**
 * The calls whose permission can be tested with a dry run. The calls for private addresses don't support one. `roleArn`
 * is the role that would make the call; by default, this server's own.
 */
export type TrialCall =
  | { action: "ReplaceRoute"; tableId: string; destination: string; eniId: string; roleArn?: string }
  | { action: "CreateRoute"; tableId: string; destination: string; eniId: string; roleArn?: string }
  | { action: "AssociateAddress"; allocationId: string; eniId: string; privateIp?: string }
  | { action: "DisassociateAddress"; associationId: string }
  | { action: "AttachVolume"; volumeId: string; instanceId: string; device: string }
  | { action: "DetachVolume"; volumeId: string; instanceId: string }
  | { action: "CreateSnapshot"; volumeId: string }
  /** Only for an interface whose source/destination check is on: the request leaves it on. */
  | { action: "ModifyNetworkInterfaceAttribute"; eniId: string };

/** The EC2 queries and dry runs of a preflight. Each failure is a `Fault`. */
export interface Ec2Inspection {
  /** Returns the EC2 endpoint to which calls are sent. */
  endpoint(options: CallOptions): Promise<{ host: string; port: number; region: string }>;
  credentials(options: CallOptions): Promise<Credentials>;
  /**
   * Returns the interfaces with these ids, or with one of these private addresses. An id that does not exist is a
   * fault.
   */
  interfaces(query: { ids: string[] } | { privateIps: string[] }, options: CallOptions): Promise<InspectedInterface[]>;
  tables(vpcId: string, options: CallOptions): Promise<InspectedTable[]>;
  securityGroups(ids: readonly string[], options: CallOptions): Promise<SecurityGroup[]>;
  /** Returns the network ACLs of these subnets. */
  networkAcls(subnetIds: readonly string[], options: CallOptions): Promise<NetworkAcl[]>;
  /** Returns a VPC Route Server. An id that does not exist is a fault. */
  routeServer(id: string, options: CallOptions): Promise<RouteServer>;
  /**
   * Tests a call with a dry run, which changes nothing. Resolves when EC2 would accept it, and rejects with the `Fault`
   * otherwise.
   */
  attempt(call: TrialCall, options: CallOptions): Promise<void>;
}
