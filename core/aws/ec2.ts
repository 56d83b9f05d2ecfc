/**
 * The part of EC2 that Baton uses. Each call has a deadline, and each failure is a `Fault` with a numeric code.
 *
 * The implementation loads `@aws-sdk/client-ec2` on first use, so that a cluster without AWS resources does not pay for
 * it.
 *
 * @module
 */

/** A route table and its routes. */
export interface RouteTable {
  id: string;
  vpcId: string;
  routes: Route[];
  /**
   * The gateways whose inbound traffic it routes (edge association). In such a table, EC2 accepts only routes inside
   * the VPC. Absent when there are none.
   */
  gatewayIds?: string[];
}

/** A route; without `eniId` its target is not a network interface. */
export interface Route {
  /** An IPv4 or IPv6 CIDR block. */
  destination: string;
  eniId?: string;
  /** `blackhole`: the target does not exist any more. */
  state: "active" | "blackhole";
}

/** An elastic network interface. */
export interface NetworkInterface {
  id: string;
  vpcId: string;
  subnetId: string;
  availabilityZone: string;
  /** In lower case, separated by colons. */
  mac: string;
  privateIp: string;
  /** All IPv4 addresses, the primary one first. */
  privateIps: string[];
  ipv6Addresses: string[];
  sourceDestCheck: boolean;
  /** The instance that it is attached to. */
  instanceId?: string;
}

/** An Elastic IP. */
export interface ElasticIp {
  allocationId: string;
  publicIp: string;
  associationId?: string;
  eniId?: string;
  /** The private address that it maps to. */
  privateIp?: string;
}

/** Selects the route tables of a VPC; with `destination`, only those with a route for exactly that CIDR block. */
export interface TableQuery {
  vpcId: string;
  destination?: string;
  /** Only tables with these ids. Ids that do not exist are ignored. */
  tableIds?: readonly string[];
}

/** A private address, and the ENI to which it is assigned or from which it is removed. */
export interface AddressTarget {
  eniId: string;
  /** The VPC of the ENI. */
  vpcId: string;
  ip: string;
}

/** An availability zone, as AWS reports it. */
export interface AvailabilityZone {
  name: string;
  state: "available" | "information" | "impaired" | "unavailable" | string;
  messages: string[];
}

/** An EBS volume. It can only be attached to instances of its own availability zone. */
export interface EbsVolume {
  id: string;
  availabilityZone: string;
  /** `creating`, `available`, `in-use`, `deleting`, `deleted`, `error`. */
  state: string;
  /** The ARN of the key that encrypts it. */
  key?: string;
  /** True if EC2 allows attaching it to several instances at once. */
  multiAttach?: true;
  /** The instances that it is attached to. State `busy`: the instance's operating system has not released it. */
  attachments: { instanceId: string; device: string; state: string }[];
}

/** The states of an instance. `unknown`: EC2 reported a state that Baton doesn't know. */
export type InstanceStateName =
  | "pending"
  | "running"
  | "stopping"
  | "stopped"
  | "shutting-down"
  | "terminated"
  | "unknown";

/** The state of an instance. EC2 is eventually consistent, so it may be stale. */
export interface InstanceState {
  id: string;
  name: InstanceStateName;
  /** EC2's reason for this state; empty if it gives none. */
  reason: string;
  /** For example `t3.small`; empty if EC2 does not report it. */
  instanceType: string;
  /**
   * Why EC2 can't stop the instance even with permission (for example, a one-time Spot request), as a clause for a
   * message. Absent if it can.
   */
  unstoppable?: string;
  /** Why it could not be determined whether EC2 can stop the instance. */
  doubt?: string;
}

/** The health of an instance, as EC2 sees it. A read can be older than the latest change. */
export interface InstanceStatus {
  /** The EC2 instance ID that the server reports in its heartbeats. */
  id: string;
  /**
   * The state of the instance.
   *
   * @open
   */
  state: InstanceStateName;
  /**
   * Each entry is a failing EC2 status check.
   *
   * @open
   */
  impaired: ("system" | "instance" | "attached EBS")[];
  /** The events that AWS has scheduled, such as `instance-retirement`, each with its time in ISO 8601. */
  events: {
    /** An event that AWS has scheduled. */
    code: string;
    /** The earliest start of the event (ISO 8601). */
    notBefore: string;
  }[];
}

/** A route that a VPC Route Server has learnt. */
export interface LearntRoute {
  nextHop: string;
  /** True if the route server has selected this route. */
  isChosen: boolean;
  /** The route tables in which the route is installed. */
  installed: string[];
  rejected: { tableId: string; why: string }[];
}

/** The options for stopping an instance. */
export interface StopOptions {
  /** Powers the instance off even if its operating system does not shut down within EC2's time limit. */
  force: boolean;
  /** Skips the shutdown of the operating system, which saves minutes. Instance types on Xen don't support it. */
  skipOsShutdown: boolean;
  /** Only checks whether EC2 would do it. */
  dryRun?: boolean;
}

/**
 * EC2's response to a stop request. The states come from the call itself, so they are never stale. `would-stop`: a dry
 * run succeeded. `skip-refused`: this instance can't skip the shutdown of its operating system; nothing was done.
 */
export type StopAnswer =
  | { kind: "accepted"; previous: InstanceStateName; current: InstanceStateName }
  | { kind: "would-stop" }
  | { kind: "skip-refused"; message: string };

/** Options of every call. */
export interface CallOptions {
  signal: AbortSignal;
}

/**
 * The EC2 calls. Reads are retried within the deadline. `replaceRoute`, `createRoute`, `associateAddress`,
 * `assignAddress`, `setSourceDestCheck`, `attachVolume` and `detachVolume` could undo the work of the next active
 * server, because EC2 has no compare-and-swap. They are therefore sent only while the caller holds the group's lease,
 * with a deadline no later than its expiry.
 *
 * `stopInstance` is the exception: a server that fences an unreachable one has no lease yet. The call needs none, and
 * only a fence may make it (see `Ec2Binding`).
 */
export interface Ec2 {
  /** Returns a client that assumes an IAM role, for example in the account that owns the route tables. */
  assuming(roleArn: string): Ec2;
  vpcCidrs(vpcId: string, options: CallOptions): Promise<string[]>;
  /** Returns the IPv4 and IPv6 blocks of a subnet. */
  subnetCidrs(subnetId: string, options: CallOptions): Promise<string[]>;
  routeTables(query: TableQuery, options: CallOptions): Promise<RouteTable[]>;
  replaceRoute(route: { tableId: string; destination: string; eniId: string }, options: CallOptions): Promise<void>;
  createRoute(route: { tableId: string; destination: string; eniId: string }, options: CallOptions): Promise<void>;
  networkInterface(eniId: string, options: CallOptions): Promise<NetworkInterface>;
  /** Returns the ENI that has `ip` as a private address, or null when none has. */
  interfaceWithAddress(where: { vpcId: string; ip: string }, options: CallOptions): Promise<NetworkInterface | null>;
  setSourceDestCheck(eniId: string, on: boolean, options: CallOptions): Promise<void>;
  /** Moves a private address to the ENI from wherever it is; both must be in one subnet. */
  assignAddress(target: AddressTarget, options: CallOptions): Promise<void>;
  /**
   * Removes a private address from the ENI. Succeeds if the ENI does not have it. Can't affect the next active server,
   * because the call names the ENI.
   */
  unassignAddress(target: AddressTarget, options: CallOptions): Promise<void>;
  elasticIp(allocationId: string, options: CallOptions): Promise<ElasticIp>;
  /**
   * Moves the EIP to the ENI from wherever it is: to `privateIp`, or else to the ENI's primary private address. Returns
   * the association id.
   */
  associateAddress(
    target: { allocationId: string; eniId: string; privateIp?: string },
    options: CallOptions,
  ): Promise<string>;
  /**
   * Removes an association. Succeeds if it is already gone. Can't affect the next active server, because association
   * IDs are never reused.
   */
  disassociateAddress(associationId: string, options: CallOptions): Promise<void>;
  availabilityZone(name: string, options: CallOptions): Promise<AvailabilityZone>;
  volume(volumeId: string, options: CallOptions): Promise<EbsVolume>;
  /** Requests that a volume be attached; poll `volume` for completion. `device` is a name such as `/dev/sdf`. */
  attachVolume(target: { volumeId: string; instanceId: string; device: string }, options: CallOptions): Promise<void>;
  /**
   * Requests that a volume be detached from another server, never by force. Succeeds if it is not attached there. Xen
   * instances keep a mounted disk, but Nitro instances lose it, so the caller must know that it is not in use. `heir`
   * is the attachment that the caller will make next: if a dry run of it is denied, nothing is detached.
   */
  detachVolume(
    target: { volumeId: string; instanceId: string; heir?: { instanceId: string; device: string } },
    options: CallOptions,
  ): Promise<void>;
  /**
   * Like `detachVolume`, for this server's own instance. Needs no lease: the call names the instance, so it can't take
   * the volume from the next active server.
   */
  releaseVolume(target: { volumeId: string; instanceId: string }, options: CallOptions): Promise<void>;
  /** Starts a point-in-time snapshot of a volume and returns its ID, without waiting for it to complete. */
  createSnapshot(volumeId: string, description: string, options: CallOptions): Promise<string>;
  /**
   * Returns the state of an instance, or null when EC2 does not know it. Null does not prove that it was terminated:
   * EC2 also does not know an instance that was launched a moment ago, one of another region, or a misspelt id. A
   * terminated instance is still known for an hour.
   */
  instanceState(instanceId: string, options: CallOptions): Promise<InstanceState | null>;
  /** Returns the health of up to 100 instances. Those that EC2 does not know are left out. */
  instanceStatuses(instanceIds: readonly string[], options: CallOptions): Promise<InstanceStatus[]>;
  /** Returns the routes to a CIDR block that a VPC Route Server has learnt. */
  learntRoutes(query: { routeServerId: string; destination: string }, options: CallOptions): Promise<LearntRoute[]>;
  /**
   * Requests that the instance be stopped; poll `instanceState` for completion. Retried only if the first request
   * certainly did not arrive.
   */
  stopInstance(instanceId: string, how: StopOptions, options: CallOptions): Promise<StopAnswer>;
}
