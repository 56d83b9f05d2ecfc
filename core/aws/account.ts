/**
 * Reads the EC2 inventory of one region (VPCs, subnets, route tables, instances, Elastic IPs), for setting up a new
 * cluster. Changes nothing.
 *
 * @module
 */
import { defined } from "../base/defined.ts";
import type { Instance, Tag } from "@aws-sdk/client-ec2";
import type { CallOptions } from "./ec2.ts";
import { Ec2Calls } from "./ec2_calls.ts";
import type { Ec2Sdk } from "./ec2_sdk.ts";
import { readPages, type SendPage } from "./pages.ts";

/** An instance with its first network interface. */
export interface AccountInstance {
  id: string;
  /** The value of its tag Name; empty when it has none. */
  name: string;
  state: string;
  zone: string;
  vpcId: string;
  subnetId: string;
  privateIp: string;
  eniId: string;
  sourceDestCheck: boolean;
  /** The name of its instance profile; absent if it has none. */
  profile?: string;
  /** The IDs of its EBS volumes, except the root volume. */
  dataVolumes: string[];
}

/** A route table. */
export interface AccountTable {
  id: string;
  vpcId: string;
  /** The main table, used by subnets without a table of their own. */
  main: boolean;
  subnetIds: string[];
  /**
   * `destination`: a CIDR block, or the id of a prefix list. `target`: an id such as `eni-...`, `igw-...`, or `local`.
   */
  routes: { destination: string; target: string }[];
}

/** The inventory of one region. */
export interface Account {
  region: string;
  vpcs: { id: string; name: string; blocks: string[] }[];
  subnets: { id: string; vpcId: string; zone: string; block: string }[];
  tables: AccountTable[];
  instances: AccountInstance[];
  addresses: { allocationId: string; publicIp: string; name: string; eniId?: string }[];
}

/** Reads everything in parallel. Throws a `Fault`. */
export async function readAccount(sdk: Ec2Sdk, options: CallOptions): Promise<Account> {
  const reader = new AccountReader(new Ec2Calls(sdk, () => 0), options.signal);
  const [{ region }, vpcs, subnets, tables, instances, addresses] = await Promise.all([
    sdk.load(),
    reader.vpcs(),
    reader.subnets(),
    reader.tables(),
    reader.instances(),
    reader.addresses(),
  ]);
  return { region, vpcs, subnets, tables, instances, addresses };
}

class AccountReader {
  constructor(private readonly calls: Ec2Calls, private readonly signal: AbortSignal) {}

  async vpcs(): Promise<Account["vpcs"]> {
    const pages = await this.#pages(
      "DescribeVpcs",
      "all VPCs",
      ({ client, commands }, page, options) => client.send(new commands.DescribeVpcsCommand(page), options),
    );
    return pages.flatMap(({ Vpcs = [] }) => Vpcs).map((vpc) => ({
      id: vpc.VpcId ?? "",
      name: nameOf(vpc.Tags),
      blocks: [
        ...new Set(
          [vpc.CidrBlock, ...(vpc.CidrBlockAssociationSet ?? []).map(({ CidrBlock }) => CidrBlock)]
            .filter((block) => block !== undefined),
        ),
      ],
    }));
  }

  async subnets(): Promise<Account["subnets"]> {
    const pages = await this.#pages(
      "DescribeSubnets",
      "all subnets",
      ({ client, commands }, page, options) => client.send(new commands.DescribeSubnetsCommand(page), options),
    );
    return pages.flatMap(({ Subnets = [] }) => Subnets).map((subnet) => ({
      id: subnet.SubnetId ?? "",
      vpcId: subnet.VpcId ?? "",
      zone: subnet.AvailabilityZone ?? "",
      block: subnet.CidrBlock ?? "",
    }));
  }

  async tables(): Promise<AccountTable[]> {
    const pages = await this.#pages(
      "DescribeRouteTables",
      "all route tables",
      ({ client, commands }, page, options) => client.send(new commands.DescribeRouteTablesCommand(page), options),
    );
    return pages.flatMap(({ RouteTables = [] }) => RouteTables).map((table) => ({
      id: table.RouteTableId ?? "",
      vpcId: table.VpcId ?? "",
      main: (table.Associations ?? []).some(({ Main }) => Main === true),
      subnetIds: (table.Associations ?? []).flatMap(({ SubnetId }) => SubnetId ?? []),
      routes: (table.Routes ?? []).flatMap((route) => {
        const destination = route.DestinationCidrBlock ?? route.DestinationIpv6CidrBlock ??
          route.DestinationPrefixListId;
        const target = route.NetworkInterfaceId ?? route.NatGatewayId ?? route.TransitGatewayId ??
          route.VpcPeeringConnectionId ?? route.EgressOnlyInternetGatewayId ?? route.GatewayId ?? "";
        return destination === undefined ? [] : [{ destination, target }];
      }),
    }));
  }

  /** Includes stopped instances: a cluster may be set up before they are started. */
  async instances(): Promise<AccountInstance[]> {
    const Filters = [{ Name: "instance-state-name", Values: ["pending", "running", "stopping", "stopped"] }];
    const pages = await this.#pages(
      "DescribeInstances",
      "all instances",
      ({ client, commands }, page, options) =>
        client.send(new commands.DescribeInstancesCommand({ ...page, Filters }), options),
    );
    return pages.flatMap(({ Reservations = [] }) => Reservations).flatMap(({ Instances = [] }) => Instances).map(
      instanceOf,
    );
  }

  async addresses(): Promise<Account["addresses"]> {
    const { Addresses = [] } = await this.calls.read(
      { action: "DescribeAddresses", subject: "all addresses" },
      this.signal,
      ({ client, commands }, abortSignal) => client.send(new commands.DescribeAddressesCommand({}), { abortSignal }),
    );
    return Addresses.map((address) => ({
      allocationId: address.AllocationId ?? "",
      publicIp: address.PublicIp ?? "",
      name: nameOf(address.Tags),
      ...(address.NetworkInterfaceId ? { eniId: address.NetworkInterfaceId } : {}),
    }));
  }

  #pages<Answer extends object>(action: string, subject: string, send: SendPage<Answer>): Promise<Answer[]> {
    return readPages(this.calls, { action, subject }, this.signal, send);
  }
}

function instanceOf(instance: Instance): AccountInstance {
  const enis = instance.NetworkInterfaces ?? [];
  const first = enis.find(({ Attachment }) => Attachment?.DeviceIndex === 0) ?? enis[0];
  const profile = instance.IamInstanceProfile?.Arn?.split("/").at(-1);
  return {
    id: instance.InstanceId ?? "",
    name: nameOf(instance.Tags),
    state: instance.State?.Name ?? "unknown",
    zone: instance.Placement?.AvailabilityZone ?? "",
    vpcId: instance.VpcId ?? "",
    subnetId: instance.SubnetId ?? "",
    privateIp: instance.PrivateIpAddress ?? "",
    eniId: first?.NetworkInterfaceId ?? "",
    sourceDestCheck: first?.SourceDestCheck ?? true,
    dataVolumes: (instance.BlockDeviceMappings ?? []).filter(({ DeviceName }) => DeviceName !== instance.RootDeviceName)
      .flatMap(({ Ebs }) => Ebs?.VolumeId ?? []),
    ...defined({ profile }),
  };
}

function nameOf(tags: Tag[] | undefined): string {
  return tags?.find(({ Key }) => Key === "Name")?.Value ?? "";
}
