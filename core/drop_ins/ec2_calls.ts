import type { Ec2 } from "../aws/ec2.ts";
import type { Ec2Inspection } from "../aws/inspection.ts";

/**
 * The EC2 calls that drop-ins can request from the agent: `looks` marks read-only calls, `changes` all others.
 * `satisfies` keeps the list equal to the interface.
 */
export const EC2_CALLS = {
  vpcCidrs: "looks",
  subnetCidrs: "looks",
  routeTables: "looks",
  replaceRoute: "changes",
  createRoute: "changes",
  networkInterface: "looks",
  interfaceWithAddress: "looks",
  setSourceDestCheck: "changes",
  assignAddress: "changes",
  unassignAddress: "changes",
  elasticIp: "looks",
  associateAddress: "changes",
  disassociateAddress: "changes",
  availabilityZone: "looks",
  volume: "looks",
  attachVolume: "changes",
  detachVolume: "changes",
  releaseVolume: "changes",
  createSnapshot: "changes",
  instanceState: "looks",
  instanceStatuses: "looks",
  learntRoutes: "looks",
  stopInstance: "changes",
} as const satisfies Record<Exclude<keyof Ec2, "assuming">, "changes" | "looks">;

/** The calls that drop-ins can request during a preflight. Only the keys matter. */
export const INSPECTIONS = {
  endpoint: 1,
  credentials: 1,
  interfaces: 1,
  tables: 1,
  securityGroups: 1,
  networkAcls: 1,
  routeServer: 1,
  attempt: 1,
} as const satisfies Record<keyof Ec2Inspection, 1>;
