/**
 * The options of the AWS resource types and their monitors, as they are written in `cluster.yaml`.
 *
 * @module
 */
import { AUTO_ENI, AUTO_VPC } from "../../core/aws/own_interfaces.ts";
import type { OptionSpec, OptionSpecs } from "../../core/plugin/options.ts";
import type { VipRoute } from "../aws-vip/plan.ts";

/** Options of `aws-vip`. */
export interface AwsVipOptions extends VipRoute {
  nic?: string;
  sourceDestCheck?: "warn" | "disable";
}

/** Options of `aws-secondary-ip`. */
export interface AwsSecondaryIpOptions {
  ip: string;
  eni: string;
  nic?: string;
}

/** Options of `aws-eip`. */
export interface AwsEipOptions {
  allocation: string;
  eni: string;
  privateIp?: string;
}

/** Options that the resource `aws-ebs` and its monitor share. */
export interface AwsEbsOptions {
  volume: string;
  instance: string;
  device: string;
  /** Only the resource has it. */
  snapshot?: "never" | "failover";
}

/** The id of a VPC. */
const VPC: OptionSpec = {
  type: "string",
  default: AUTO_VPC,
  description: "id of the VPC, such as vpc-0a1b2c3d; by default the VPC of the network interface (option eni)",
  pattern: { test: /^vpc-[0-9a-z]+$/, expected: "the id of a VPC, such as vpc-0a1b2c3d" },
};

/** The id of this server's ENI. */
export const ENI: OptionSpec = {
  type: "string",
  default: AUTO_ENI,
  description: "id of the elastic network interface of this server, such as eni-0a1b2c3d; by default the interface " +
    "that has the server's interconnect address",
  pattern: { test: /^eni-[0-9a-z]+$/, expected: "the id of a network interface, such as eni-0a1b2c3d" },
  distinct: "network interface",
};

/** The allocation id of an Elastic IP. */
const ALLOCATION: OptionSpec = {
  type: "string",
  required: true,
  description: "allocation id of the Elastic IP, such as eipalloc-0a1b2c3d",
  pattern: { test: /^eipalloc-[0-9a-z]+$/, expected: "an allocation id, such as eipalloc-0a1b2c3d" },
};

/** The virtual IP address. */
const VIP: OptionSpec = {
  type: "address",
  required: true,
  description: "the virtual IP address; must be outside every CIDR block of the VPC",
};

/** The name of the NIC, for machines where the hardware address does not identify it. */
export const NIC: OptionSpec = {
  type: "string",
  description:
    "OS name of the network interface that gets the address; default: the interface with the MAC address of the " +
    "ENI in the option eni",
};

/** The options that the resource and its monitor share: the VIP and its route tables. */
export const VIP_OPTIONS: OptionSpecs = {
  ip: VIP,
  vpc: VPC,
  eni: ENI,
  nic: NIC,
  tables: {
    type: "strings",
    description: "route tables in this AWS account that Baton updates; default: all tables of the VPC that have a " +
      "route for the VIP",
    pattern: { test: /^rtb-[0-9a-z]+$/, expected: "the id of a route table, such as rtb-0a1b2c3d" },
  },
  assumeRole: {
    type: "strings",
    description: "IAM roles for route tables in other AWS accounts. Each entry is a role ARN followed by route table " +
      "ids, separated by spaces; without ids, Baton uses every table that is visible to the role and has a route " +
      "for the VIP",
    pattern: {
      test: /^arn:aws[a-z-]*:iam::\d{12}:role\/[\w+=,.@/-]+( +rtb-[0-9a-z]+)*$/,
      expected: "a role ARN, optionally followed by space-separated route table IDs, such as " +
        '"arn:aws:iam::123456789012:role/baton-routes rtb-0a1b2c3d"',
    },
  },
  createRoute: {
    type: "boolean",
    default: false,
    description: "create the route for the VIP where it is missing: in the route tables listed in `tables` or, " +
      "if none are listed, in all tables of the VPC, including the main table",
  },
};

/** The private address of a secondary IP. */
export const SECONDARY_IP: OptionSpec = {
  type: "address",
  required: true,
  description:
    "the private IP address that moves with the group; the network interfaces of all servers must be in its subnet",
};

/** The options that the resource and its monitor share: the EIP and where to associate it. */
export const EIP_OPTIONS: OptionSpecs = {
  allocation: ALLOCATION,
  eni: ENI,
  privateIp: {
    type: "address",
    description:
      "private IPv4 address of the network interface to associate the Elastic IP with; default: the primary address",
  },
};

/** The ID of a server's EC2 instance. */
export const INSTANCE = {
  type: "string",
  required: true,
  distinct: true,
  description: "id of this server's EC2 instance, such as i-0a1b2c3d4e5f60718",
  pattern: { test: /^i-[0-9a-z]+$/, expected: "the id of an instance, such as i-0a1b2c3d4e5f60718" },
} as const satisfies OptionSpecs[string];

/** The options that the resource and its monitor share: the EBS volume and where to attach it. */
export const EBS_OPTIONS: OptionSpecs = {
  volume: {
    type: "string",
    required: true,
    description: "id of the EBS volume, such as vol-0a1b2c3d4e5f60718",
    pattern: { test: /^vol-[0-9a-f]+$/, expected: "the id of a volume, such as vol-0a1b2c3d4e5f60718" },
  },
  instance: INSTANCE,
  device: {
    type: "string",
    default: "/dev/sdf",
    description:
      "device name under which EC2 attaches the volume; two volumes on one server must not use the same name; " +
      "on Nitro instances the operating system shows the disk under an NVMe name instead",
    pattern: { test: /^(?:\/dev\/(?:sd|xvd)[b-z][a-z0-9]?|xvd[b-z][a-z]?)$/, expected: "a name such as /dev/sdf" },
  },
};
