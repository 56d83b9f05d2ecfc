/**
 * Converts between the EC2 SDK's types, in which every field is optional, and Baton's types in `ec2.ts`.
 *
 * @module
 */
import type {
  Address,
  AvailabilityZone as SdkZone,
  NetworkInterface as SdkEni,
  RouteTable as SdkTable,
  Subnet as SdkSubnet,
} from "@aws-sdk/client-ec2";
import type { AvailabilityZone, ElasticIp, NetworkInterface, Route, RouteTable } from "./ec2.ts";

/** Converts a route table, without routes to prefix lists: they have no block to compare with a VIP. */
export function routeTableOf(table: SdkTable): RouteTable {
  const routes: Route[] = [];
  for (const route of table.Routes ?? []) {
    const destination = route.DestinationCidrBlock ?? route.DestinationIpv6CidrBlock;
    if (!destination) continue;
    routes.push({
      destination,
      state: route.State === "blackhole" ? "blackhole" : "active",
      ...(route.NetworkInterfaceId ? { eniId: route.NetworkInterfaceId } : {}),
    });
  }
  const gatewayIds = gatewaysOf(table);
  return {
    id: table.RouteTableId ?? "",
    vpcId: table.VpcId ?? "",
    routes,
    ...(gatewayIds.length === 0 ? {} : { gatewayIds }),
  };
}

/** Returns the gateways that a table is associated with. */
export function gatewaysOf(table: SdkTable): string[] {
  return (table.Associations ?? []).flatMap(({ GatewayId }) => GatewayId ?? []);
}

/** Converts a network interface. */
export function networkInterfaceOf(eni: SdkEni): NetworkInterface {
  const instanceId = eni.Attachment?.Status === "detached" ? undefined : eni.Attachment?.InstanceId;
  return {
    id: eni.NetworkInterfaceId ?? "",
    vpcId: eni.VpcId ?? "",
    subnetId: eni.SubnetId ?? "",
    availabilityZone: eni.AvailabilityZone ?? "",
    mac: (eni.MacAddress ?? "").toLowerCase(),
    privateIp: eni.PrivateIpAddress ?? "",
    privateIps: (eni.PrivateIpAddresses ?? []).map((one) => one.PrivateIpAddress).filter((ip) => ip !== undefined),
    ipv6Addresses: (eni.Ipv6Addresses ?? []).map((one) => canonicalIpv6(one.Ipv6Address ?? "")),
    // EC2's default.
    sourceDestCheck: eni.SourceDestCheck ?? true,
    ...(instanceId ? { instanceId } : {}),
  };
}

/** Converts an Elastic IP. */
export function elasticIpOf(address: Address): ElasticIp {
  return {
    allocationId: address.AllocationId ?? "",
    publicIp: address.PublicIp ?? "",
    ...(address.AssociationId ? { associationId: address.AssociationId } : {}),
    ...(address.NetworkInterfaceId ? { eniId: address.NetworkInterfaceId } : {}),
    ...(address.PrivateIpAddress ? { privateIp: address.PrivateIpAddress } : {}),
  };
}

/** Returns the CIDR blocks of a subnet. */
export function subnetCidrsOf(subnet: SdkSubnet): string[] {
  const ipv6Blocks = (subnet.Ipv6CidrBlockAssociationSet ?? [])
    .filter(({ Ipv6CidrBlockState: state }) => state?.State !== "disassociated" && state?.State !== "disassociating")
    .map((one) => one.Ipv6CidrBlock);
  return [subnet.CidrBlock, ...ipv6Blocks].filter((block): block is string => block !== undefined && block !== "");
}

/** Converts an availability zone. */
export function zoneOf(zone: SdkZone): AvailabilityZone {
  return {
    name: zone.ZoneName ?? "",
    // An unreported state must not count as available.
    state: zone.State ?? "unknown",
    messages: (zone.Messages ?? []).map((one) => one.Message ?? "").filter((message) => message !== ""),
  };
}

/** Returns the parameter for a route's destination: EC2 has one for IPv4 blocks and one for IPv6 blocks. */
export function destinationOf(block: string): { DestinationCidrBlock: string } | { DestinationIpv6CidrBlock: string } {
  return block.includes(":") ? { DestinationIpv6CidrBlock: canonicalBlock(block) } : { DestinationCidrBlock: block };
}

/** Returns the filter for route tables with a route for exactly `block`. */
export function routeFilter(block: string): { Name: string; Values: string[] } {
  return block.includes(":")
    ? { Name: "route.destination-ipv6-cidr-block", Values: [canonicalBlock(block)] }
    : { Name: "route.destination-cidr-block", Values: [block] };
}

/** Returns the filter for network interfaces that have `ip` as a private address. */
export function addressFilter(ip: string): { Name: string; Values: string[] } {
  return ip.includes(":")
    ? { Name: "ipv6-addresses.ipv6-address", Values: [canonicalIpv6(ip)] }
    : { Name: "addresses.private-ip-address", Values: [ip] };
}

/** EC2 compares IPv6 blocks as text, in their shortest form. */
function canonicalBlock(block: string): string {
  const [address = "", prefix] = block.split("/");
  return `${canonicalIpv6(address)}/${prefix ?? "128"}`;
}

/** Returns the shortest form of an address. Other text stays as it is, for EC2 to reject. */
function canonicalIpv6(address: string): string {
  try {
    return new URL(`http://[${address}]/`).hostname.slice(1, -1);
  } catch {
    return address;
  }
}
