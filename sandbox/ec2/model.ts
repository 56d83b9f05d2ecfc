/**
 * The state of one simulated region. Plain data, so that it can be copied (stale reads) and returned (control
 * endpoint).
 *
 * @module
 */

/** The whole state of one region. */
export interface Region {
  name: string;
  /** The account that owns everything. */
  accountId: string;
  zones: Zone[];
  vpcs: Vpc[];
  /** Internet gateways that are not attached to a VPC. */
  detachedGateways: string[];
  subnets: Subnet[];
  routeTables: RouteTable[];
  networkInterfaces: NetworkInterface[];
  securityGroups: SecurityGroup[];
  networkAcls: NetworkAcl[];
  addresses: ElasticAddress[];
  instances: Instance[];
  volumes: Volume[];
  snapshots: Snapshot[];
  /** Absent: none. */
  routeServers?: RouteServer[];
  /** The counter for new ids, so that each run creates the same ids. */
  nextId: number;
}

/** The tags of a thing. */
export type Tags = Record<string, string>;

/** An availability zone. */
export interface Zone {
  name: string;
  id: string;
  state: "available" | "information" | "impaired" | "unavailable" | "constrained";
  messages: string[];
}

/** A virtual private cloud. */
export interface Vpc {
  id: string;
  /** The IPv4 blocks, the primary one first. */
  cidrBlocks: string[];
  ipv6CidrBlocks: string[];
  /** The attached internet gateway. */
  internetGatewayId?: string;
  tags: Tags;
}

/** A subnet. */
export interface Subnet {
  id: string;
  vpcId: string;
  cidrBlock: string;
  /** Absent: none. */
  ipv6CidrBlocks?: string[];
  zone: string;
  tags: Tags;
}

/** A route table with its routes and the subnets that use it. */
export interface RouteTable {
  id: string;
  vpcId: string;
  /** The only account that can see and change it. Absent: the account of the region. */
  ownerId?: string;
  /** The main table, used by subnets without a table of their own. */
  main: boolean;
  associations: { id: string; subnetId: string }[];
  /** The gateway whose inbound traffic it routes. Such a table can only have routes inside the VPC. */
  gatewayId?: string;
  routes: Route[];
  tags: Tags;
}

/** A route. Its state (active or blackhole) is computed on each read. */
export interface Route {
  /** An IPv4 or IPv6 block in canonical form. */
  destination: string;
  /** `local`, or an internet gateway. */
  gatewayId?: string;
  eniId?: string;
  origin: "CreateRouteTable" | "CreateRoute";
}

/** An elastic network interface. */
export interface NetworkInterface {
  id: string;
  vpcId: string;
  subnetId: string;
  mac: string;
  /** The primary one first. */
  privateIps: string[];
  /** Absent: none. */
  ipv6Addresses?: string[];
  sourceDestCheck: boolean;
  /** The ids of its security groups. */
  groups?: string[];
  /** The public address that it has without an Elastic IP. */
  publicIp?: string;
  description: string;
  attachment?: { id: string; instanceId: string; deviceIndex: number };
  tags: Tags;
}

/** A security group. The sandbox does not filter traffic by it. */
export interface SecurityGroup {
  id: string;
  vpcId: string;
  name: string;
  rules: GroupRule[];
}

/** The traffic that a rule of a security group allows. */
export interface GroupRule {
  egress: boolean;
  /** `tcp` or `udp`; `-1` is all traffic, without ports. */
  protocol: string;
  fromPort?: number;
  toPort?: number;
  cidr?: string;
  groupId?: string;
}

/** A network ACL. Traffic that no entry allows is denied. */
export interface NetworkAcl {
  id: string;
  vpcId: string;
  subnetIds: string[];
  entries: {
    number: number;
    egress: boolean;
    allow: boolean;
    protocol: string;
    cidr: string;
    fromPort?: number;
    toPort?: number;
  }[];
}

/** An Elastic IP address, and its association. */
export interface ElasticAddress {
  allocationId: string;
  publicIp: string;
  association?: { id: string; eniId: string; privateIp: string };
  /** True when a service of AWS uses it, such as a NAT gateway: then it can't be moved. */
  managed?: boolean;
  tags: Tags;
}

/** The states of an instance. */
export type InstanceState = "pending" | "running" | "stopping" | "stopped" | "shutting-down" | "terminated";

/** An instance. Its interfaces are those that are attached to it. */
export interface Instance {
  id: string;
  instanceType: string;
  zone: string;
  state: InstanceState;
  /**
   * The next states, with their times in milliseconds of the sandbox's clock. `held`: waits for the process that
   * simulates the instance.
   */
  transitions: { state: InstanceState; at: number; held?: boolean }[];
  /** The reason of the latest change in EC2's format. Absent: none. */
  transitionReason?: string;
  /** Stop protection: its attribute disableApiStop. */
  stopProtection?: boolean;
  /** The kind of its Spot request. Absent: not a Spot instance. */
  spot?: "one-time" | "persistent";
  /** True when its operating system does not shut down on request, so that only force stops it. */
  wedged?: boolean;
  /** The status checks that fail. Absent: none. */
  impaired?: ("system" | "instance" | "attachedEbs")[];
  /** The scheduled events, with times in ISO 8601. Absent: none. */
  events?: { code: string; description: string; notBefore: string }[];
  /** The IAM role in its instance profile; empty when it has none. */
  role: string;
  /** The number of reboots. */
  reboots: number;
  tags: Tags;
}

/** The states of an attachment. `busy`: the instance's operating system does not release the volume. */
export type AttachmentState = "attaching" | "attached" | "detaching" | "busy";

/** An EBS volume. */
export interface Volume {
  id: string;
  zone: string;
  sizeGiB: number;
  /** The ARN of the key that encrypts it. */
  key?: string;
  /** The time at which it is created, in milliseconds of the sandbox's clock. */
  readyAt: number;
  attachment?: {
    instanceId: string;
    device: string;
    state: AttachmentState;
    /** The time at which EC2 has finished attaching or detaching it. */
    doneAt: number;
  };
  /** True while a file system on it is mounted: then it can't be detached from an instance that runs. */
  mounted?: boolean;
  tags: Tags;
}

/** A snapshot of an EBS volume. */
export interface Snapshot {
  id: string;
  volumeId: string;
  sizeGiB: number;
  description: string;
  /** Times in milliseconds of the sandbox's clock. */
  startedAt: number;
  doneAt: number;
  tags: Tags;
}

/** A VPC Route Server. It speaks no BGP: a test writes its `routes`. */
export interface RouteServer {
  id: string;
  asn: number;
  persistsRoutes?: boolean;
  endpoints: { id: string; vpcId: string; subnetId: string; ip: string }[];
  peers: { id: string; endpointId: string; ip: string; asn: number; bfd: boolean }[];
  /** The route tables to which it propagates. */
  tableIds: string[];
  /** The routes that it has learnt. Of those with one destination it chooses the first. */
  routes: { destination: string; nextHop: string }[];
}

/** Returns an empty region. */
export function emptyRegion(name: string, zones: string[], accountId = "123456789012"): Region {
  return {
    name,
    accountId,
    zones: zones.map((zone, index) => ({ name: zone, id: `apne1-az${index + 1}`, state: "available", messages: [] })),
    vpcs: [],
    detachedGateways: [],
    subnets: [],
    routeTables: [],
    networkInterfaces: [],
    securityGroups: [],
    networkAcls: [],
    addresses: [],
    instances: [],
    volumes: [],
    snapshots: [],
    nextId: 1,
  };
}

/** Returns a new id such as `rtb-0000000000000000a`, in EC2's long form. */
export function newId(region: Region, prefix: string): string {
  return `${prefix}-${(region.nextId++).toString(16).padStart(17, "0")}`;
}

/** Moves instances and volumes to the states that are due at `now` (milliseconds of the sandbox's clock). */
export function settle(region: Region, now: number): void {
  for (const instance of region.instances) {
    while (instance.transitions[0] && !instance.transitions[0].held && instance.transitions[0].at <= now) {
      instance.state = instance.transitions.shift()!.state;
    }
  }
  for (const volume of region.volumes) settleAttachment(region, volume, now);
}

function settleAttachment(region: Region, volume: Volume, now: number): void {
  const { attachment } = volume;
  if (attachment === undefined || attachment.state === "attached" || now < attachment.doneAt) return;
  if (attachment.state === "attaching") {
    attachment.state = "attached";
    return;
  }
  const instance = region.instances.find((one) => one.id === attachment.instanceId);
  // An instance that is off can't hold on to a volume.
  const held = volume.mounted && instance?.state !== "stopped" && instance?.state !== "terminated";
  if (held) attachment.state = "busy";
  else delete volume.attachment;
}

/** A route to an interface without a running instance is a blackhole. */
export function routeState(region: Region, route: Route): "active" | "blackhole" {
  if (route.eniId === undefined) return "active";
  const eni = region.networkInterfaces.find((one) => one.id === route.eniId);
  const instance = region.instances.find((one) => one.id === eni?.attachment?.instanceId);
  if (!instance) return "blackhole";
  return instance.state === "stopped" || instance.state === "terminated" ? "blackhole" : "active";
}
