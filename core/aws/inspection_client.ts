/**
 * Implements `Ec2Inspection`, the read-only EC2 queries and dry runs of a preflight, on the shared SDK client.
 *
 * @module
 */
import type {
  IpPermission,
  NetworkAcl as SdkAcl,
  NetworkAclEntry,
  NetworkInterface as SdkEni,
  Route as SdkRoute,
  RouteTable as SdkTable,
  SecurityGroup as SdkGroup,
  Tag,
} from "@aws-sdk/client-ec2";
import { defined } from "../base/defined.ts";
import { Fault, FAULT_CODES } from "../base/fault.ts";
import type { AwsCall } from "./aws_fault.ts";
import type { CallOptions } from "./ec2.ts";
import { Ec2Calls, type Send } from "./ec2_calls.ts";
import type { Ec2Sdk, LoadedSdk } from "./ec2_sdk.ts";
import { classify } from "./failure.ts";
import type {
  AclEntry,
  Credentials,
  Ec2Inspection,
  GroupRule,
  InspectedInterface,
  InspectedRoute,
  InspectedTable,
  NetworkAcl,
  RouteServer,
  SecurityGroup,
  TrialCall,
} from "./inspection.ts";
import { readPages } from "./pages.ts";
import { routeServer } from "./route_servers.ts";
import { destinationOf, gatewaysOf } from "./shapes.ts";

/** Creates an `Ec2Inspection`. The SDK is not loaded before the first call. */
export function createInspection(sdk: Ec2Sdk): Ec2Inspection {
  return new Inspection(sdk);
}

/**
 * The error codes that prove that a dry run was permitted. EC2 reports that an address or a volume is in use, or that a
 * volume is not attached, only to callers who may change that.
 */
const PERMITTED_CODES: ReadonlySet<string> = new Set([
  "DryRunOperation",
  "Resource.AlreadyAssociated",
  "VolumeInUse",
  "IncorrectState",
  "InvalidAttachment.NotFound",
]);

class Inspection implements Ec2Inspection {
  readonly #calls: Ec2Calls;

  constructor(private readonly sdk: Ec2Sdk) {
    // Simulates an expired lease, so that any call that would change something is refused before it is sent.
    this.#calls = new Ec2Calls(sdk, () => 0);
  }

  endpoint({ signal }: CallOptions): Promise<{ host: string; port: number; region: string }> {
    return this.#read("GetEndpoint", "this server", signal, async (loaded) => {
      const { protocol, hostname, port } = await resolveEndpoint(loaded);
      return { host: hostname, port: port ?? (protocol === "http:" ? 80 : 443), region: loaded.region };
    });
  }

  credentials({ signal }: CallOptions): Promise<Credentials> {
    return this.#read("GetCredentials", "this server", signal, async ({ client }) => {
      const found = await client.config.credentials();
      const source = Object.keys((found as { $source?: object }).$source ?? {});
      return {
        kind: kindOf(source, found.sessionToken !== undefined),
        hint: found.accessKeyId.slice(-4),
        ...(found.expiration === undefined ? {} : { expiresAtMs: found.expiration.getTime() }),
      };
    });
  }

  async interfaces(
    query: { ids: string[] } | { privateIps: string[] },
    { signal }: CallOptions,
  ): Promise<InspectedInterface[]> {
    const input = "ids" in query
      ? { NetworkInterfaceIds: query.ids }
      : { Filters: [{ Name: "addresses.private-ip-address", Values: query.privateIps }] };
    const subject = ("ids" in query ? query.ids : query.privateIps).join(", ");
    const answer = await this.#read(
      "DescribeNetworkInterfaces",
      subject,
      signal,
      ({ client, commands }, abortSignal) =>
        client.send(new commands.DescribeNetworkInterfacesCommand(input), { abortSignal }),
    );
    return (answer.NetworkInterfaces ?? []).map(inspectedInterface);
  }

  async tables(vpcId: string, { signal }: CallOptions): Promise<InspectedTable[]> {
    const call = { action: "DescribeRouteTables", subject: vpcId };
    const Filters = [{ Name: "vpc-id", Values: [vpcId] }];
    const pages = await readPages(
      this.#calls,
      call,
      signal,
      ({ client, commands }, page, options) =>
        client.send(new commands.DescribeRouteTablesCommand({ Filters, ...page }), options),
    );
    return pages.flatMap(({ RouteTables = [] }) => RouteTables).map(inspectedTable);
  }

  async securityGroups(ids: readonly string[], { signal }: CallOptions): Promise<SecurityGroup[]> {
    const input = { GroupIds: [...ids] };
    const answer = await this.#read(
      "DescribeSecurityGroups",
      ids.join(", "),
      signal,
      ({ client, commands }, abortSignal) =>
        client.send(new commands.DescribeSecurityGroupsCommand(input), { abortSignal }),
    );
    return (answer.SecurityGroups ?? []).map(securityGroupOf);
  }

  async networkAcls(subnetIds: readonly string[], { signal }: CallOptions): Promise<NetworkAcl[]> {
    const input = { Filters: [{ Name: "association.subnet-id", Values: [...subnetIds] }] };
    const answer = await this.#read(
      "DescribeNetworkAcls",
      subnetIds.join(", "),
      signal,
      ({ client, commands }, abortSignal) =>
        client.send(new commands.DescribeNetworkAclsCommand(input), { abortSignal }),
    );
    return (answer.NetworkAcls ?? []).map(networkAclOf);
  }

  routeServer(id: string, { signal }: CallOptions): Promise<RouteServer> {
    return routeServer(this.#calls, id, signal);
  }

  async attempt(trial: TrialCall, { signal }: CallOptions): Promise<void> {
    const call = { action: trial.action, subject: subjectOf(trial) };
    const role = "roleArn" in trial ? trial.roleArn : undefined;
    const calls = role === undefined ? this.#calls : new Ec2Calls(this.sdk.assuming(role), () => 0);
    try {
      await calls.read(call, signal, (loaded, abortSignal) => sendDryRun(loaded, trial, abortSignal));
    } catch (error) {
      const code = error instanceof Fault ? classify(error.cause).code : "";
      if (PERMITTED_CODES.has(code)) return;
      throw error;
    }
    throw new Fault(
      FAULT_CODES.requestFailed,
      `the EC2 endpoint executed ${trial.action}, although the request was a dry run`,
      {
        symptom: "answer-strange",
        uncertain: true,
        remedy: "use an endpoint that honours DryRun",
      },
    );
  }

  #read<T>(action: string, subject: string, signal: AbortSignal, send: Send<T>): Promise<T> {
    const call: AwsCall = { action, subject };
    return this.#calls.read(call, signal, send);
  }
}

interface Destination {
  protocol: string;
  hostname: string;
  port?: number;
}

/**
 * Returns the EC2 endpoint. It depends on the environment, the shared AWS files and the region, so this builds a real
 * request, and aborts it before it is signed and sent.
 */
async function resolveEndpoint({ client, commands }: LoadedSdk): Promise<Destination> {
  const command = new commands.DescribeAvailabilityZonesCommand({});
  let found: Destination | undefined;
  const sentinel = new Error("the destination is known");
  command.middlewareStack.add(
    () => (args) => {
      found = args.request as Destination;
      throw sentinel;
    },
    { step: "build", priority: "low", name: "batonDestination" },
  );
  try {
    await client.send(command);
  } catch (error) {
    if (error !== sentinel || found === undefined) throw error;
    return found;
  }
  throw new Error("internal error: the request for the endpoint lookup was sent instead of aborted");
}

function sendDryRun({ client, commands }: LoadedSdk, trial: TrialCall, abortSignal: AbortSignal): Promise<unknown> {
  const DryRun = true;
  switch (trial.action) {
    case "ReplaceRoute":
    case "CreateRoute": {
      const { tableId: RouteTableId, eniId: NetworkInterfaceId, destination } = trial;
      const input = { RouteTableId, NetworkInterfaceId, ...destinationOf(destination), DryRun };
      return trial.action === "ReplaceRoute"
        ? client.send(new commands.ReplaceRouteCommand(input), { abortSignal })
        : client.send(new commands.CreateRouteCommand(input), { abortSignal });
    }
    case "AssociateAddress": {
      const { allocationId: AllocationId, eniId: NetworkInterfaceId, privateIp } = trial;
      // An endpoint that ignores DryRun must not move an address that is in use.
      const input = {
        AllocationId,
        NetworkInterfaceId,
        ...defined({ PrivateIpAddress: privateIp }),
        AllowReassociation: false,
        DryRun,
      };
      return client.send(new commands.AssociateAddressCommand(input), { abortSignal });
    }
    case "DisassociateAddress":
      return client.send(new commands.DisassociateAddressCommand({ AssociationId: trial.associationId, DryRun }), {
        abortSignal,
      });
    case "AttachVolume": {
      const { volumeId: VolumeId, instanceId: InstanceId, device: Device } = trial;
      return client.send(new commands.AttachVolumeCommand({ VolumeId, InstanceId, Device, DryRun }), { abortSignal });
    }
    case "DetachVolume": {
      const { volumeId: VolumeId, instanceId: InstanceId } = trial;
      return client.send(new commands.DetachVolumeCommand({ VolumeId, InstanceId, DryRun }), { abortSignal });
    }
    case "CreateSnapshot":
      return client.send(new commands.CreateSnapshotCommand({ VolumeId: trial.volumeId, DryRun }), { abortSignal });
    case "ModifyNetworkInterfaceAttribute": {
      // Harmless even if the endpoint ignores DryRun, because the check is already on.
      const input = { NetworkInterfaceId: trial.eniId, SourceDestCheck: { Value: true }, DryRun };
      return client.send(new commands.ModifyNetworkInterfaceAttributeCommand(input), { abortSignal });
    }
  }
}

function subjectOf(trial: TrialCall): string {
  switch (trial.action) {
    case "ReplaceRoute":
    case "CreateRoute":
      return `${trial.destination} in ${trial.tableId} to ${trial.eniId}`;
    case "AssociateAddress":
      return `${trial.allocationId} with ${trial.eniId}`;
    case "DisassociateAddress":
      return trial.associationId;
    case "AttachVolume":
    case "DetachVolume":
      return `${trial.volumeId} on ${trial.instanceId}`;
    case "CreateSnapshot":
      return trial.volumeId;
    case "ModifyNetworkInterfaceAttribute":
      return trial.eniId;
  }
}

/** The SDK records the source of all credentials except those of the instance's role. */
function kindOf(source: readonly string[], temporary: boolean): Credentials["kind"] {
  if (source.some((one) => /STS|SSO|ASSUME/.test(one))) return "assumed";
  if (source.some((one) => /ENV_VARS|PROFILE|CODE/.test(one))) return temporary ? "other" : "keys";
  return temporary ? "role" : "keys";
}

// Converts the SDK's types, in which every field is optional, to those of a preflight.

/** Converts a network interface. */
export function inspectedInterface(eni: SdkEni): InspectedInterface {
  const addresses = [...(eni.PrivateIpAddresses ?? [])].sort((a, b) => Number(b.Primary ?? 0) - Number(a.Primary ?? 0));
  const ipv6Addresses = (eni.Ipv6Addresses ?? []).flatMap(({ Ipv6Address }) => Ipv6Address ?? []);
  const instanceId = eni.Attachment?.Status === "detached" ? undefined : eni.Attachment?.InstanceId;
  return {
    id: eni.NetworkInterfaceId ?? "",
    vpcId: eni.VpcId ?? "",
    subnetId: eni.SubnetId ?? "",
    mac: (eni.MacAddress ?? "").toLowerCase(),
    privateIps: [...addresses.flatMap(({ PrivateIpAddress }) => PrivateIpAddress ?? []), ...ipv6Addresses],
    associations: addresses.flatMap(({ PrivateIpAddress, Association }) =>
      PrivateIpAddress === undefined || !Association?.PublicIp ? [] : [{
        privateIp: PrivateIpAddress,
        publicIp: Association.PublicIp,
        ...(Association.AllocationId ? { allocationId: Association.AllocationId } : {}),
      }]
    ),
    sourceDestCheck: eni.SourceDestCheck ?? true,
    securityGroupIds: (eni.Groups ?? []).flatMap(({ GroupId }) => GroupId ?? []),
    tags: tagsOf(eni.TagSet),
    ...(eni.Association?.PublicIp ? { publicIp: eni.Association.PublicIp } : {}),
    ...(eni.Association?.AllocationId ? { allocationId: eni.Association.AllocationId } : {}),
    ...(instanceId ? { instanceId } : {}),
  };
}

/** Converts a route table. */
export function inspectedTable(table: SdkTable): InspectedTable {
  const associations = table.Associations ?? [];
  return {
    id: table.RouteTableId ?? "",
    main: associations.some(({ Main }) => Main === true),
    subnetIds: associations.flatMap(({ SubnetId }) => SubnetId ?? []),
    gatewayIds: gatewaysOf(table),
    routes: (table.Routes ?? []).flatMap(inspectedRoute),
  };
}

/** Converts a security group with its rules for both directions. */
export function securityGroupOf(group: SdkGroup): SecurityGroup {
  return {
    id: group.GroupId ?? "",
    name: group.GroupName ?? "",
    rules: [
      ...(group.IpPermissions ?? []).map((rule) => groupRule(rule, false)),
      ...(group.IpPermissionsEgress ?? []).map((rule) => groupRule(rule, true)),
    ],
  };
}

/** Converts a network ACL, with its entries in the order in which they are tried. */
export function networkAclOf(acl: SdkAcl): NetworkAcl {
  return {
    id: acl.NetworkAclId ?? "",
    subnetIds: (acl.Associations ?? []).flatMap(({ SubnetId }) => SubnetId ?? []),
    entries: (acl.Entries ?? []).map(aclEntry).sort((a, b) => a.number - b.number),
  };
}

function inspectedRoute(route: SdkRoute): InspectedRoute[] {
  const destination = route.DestinationCidrBlock ?? route.DestinationIpv6CidrBlock;
  if (!destination) return [];
  const target = route.NetworkInterfaceId ?? route.NatGatewayId ?? route.TransitGatewayId ??
    route.VpcPeeringConnectionId ?? route.EgressOnlyInternetGatewayId ?? route.GatewayId ?? "";
  const state = route.State === "blackhole" ? "blackhole" : "active";
  return [{ destination, target, state, ...route.Origin === "Advertisement" && { advertised: true } }];
}

function groupRule(rule: IpPermission, egress: boolean): GroupRule {
  return {
    egress,
    protocol: rule.IpProtocol ?? "-1",
    fromPort: rule.FromPort ?? -1,
    toPort: rule.ToPort ?? -1,
    blocks: [
      ...(rule.IpRanges ?? []).flatMap(({ CidrIp }) => CidrIp ?? []),
      ...(rule.Ipv6Ranges ?? []).flatMap(({ CidrIpv6 }) => CidrIpv6 ?? []),
    ],
    groupIds: (rule.UserIdGroupPairs ?? []).flatMap(({ GroupId }) => GroupId ?? []),
    lists: (rule.PrefixListIds ?? []).flatMap(({ PrefixListId }) => PrefixListId ?? []),
  };
}

function aclEntry(entry: NetworkAclEntry): AclEntry {
  return {
    number: entry.RuleNumber ?? 32_767,
    egress: entry.Egress ?? false,
    allow: entry.RuleAction === "allow",
    protocol: entry.Protocol ?? "-1",
    block: entry.CidrBlock ?? entry.Ipv6CidrBlock ?? "",
    fromPort: entry.PortRange?.From ?? -1,
    toPort: entry.PortRange?.To ?? -1,
  };
}

function tagsOf(tags: Tag[] | undefined): Record<string, string> {
  return Object.fromEntries((tags ?? []).flatMap(({ Key, Value }) => Key ? [[Key, Value ?? ""]] : []));
}
