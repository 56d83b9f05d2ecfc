/**
 * Generates the security groups of the CloudFormation template, with exactly the rules that the servers need.
 *
 * @module
 */
import { attribute, ref, type Section, type Value } from "./yaml.ts";
import type { Layout } from "./layout.ts";
import { tags } from "./network.ts";
import { routeServerRules } from "./route_servers.ts";

const ANYWHERE = "0.0.0.0/0";

/**
 * Returns the security groups. With `isNewNetwork`, the template also creates NAT instances and VPC endpoints, which
 * get their own groups.
 */
export function securityGroups(layout: Layout, isNewNetwork: boolean): Section {
  const vpc = isNewNetwork ? ref("Vpc") : ref("VpcId");
  const entries: Section["entries"] = {
    ServerSecurityGroup: {
      Type: "AWS::EC2::SecurityGroup",
      Properties: {
        GroupDescription: `Servers of the cluster ${layout.cluster}`,
        VpcId: vpc,
        SecurityGroupIngress: [{
          Description: "clients to the service",
          IpProtocol: "tcp",
          FromPort: ref("ServicePort"),
          ToPort: ref("ServicePort"),
          CidrIp: ref("ClientBlock"),
        }, ...routeServerRules(layout.routeServers, "in")],
        SecurityGroupEgress: [
          tcp(443, "to the endpoints of AWS"),
          ...layout.outboundPorts.map((port) => tcp(port, "to the hosts that the file names")),
          ...layout.vips.map((ip) => ({
            Description: "to the service, for a test from the standby",
            IpProtocol: "tcp",
            FromPort: ref("ServicePort"),
            ToPort: ref("ServicePort"),
            CidrIp: `${ip}/32`,
          })),
          ...(layout.isPinging || !isNewNetwork ? [ping(layout, "to the hosts that are pinged")] : []),
          ...routeServerRules(layout.routeServers, "out"),
        ],
        Tags: tags(layout, "servers"),
      },
    },
  };
  const between = [
    ...layout.interconnectPorts.flatMap((port) => [
      { name: "Interconnect", port, protocol: "Udp", what: "interconnect, heartbeats" },
      { name: "Interconnect", port, protocol: "Tcp", what: "interconnect, questions" },
    ]),
    ...layout.mirrorPorts.map((port) => ({ name: "Mirror", port, protocol: "Tcp", what: "mirror disk, writes" })),
  ];
  for (const { name, port, protocol, what } of between) {
    const rule = {
      GroupId: attribute("ServerSecurityGroup", "GroupId"),
      IpProtocol: protocol.toLowerCase(),
      FromPort: port,
      ToPort: port,
    };
    entries[`${name}${protocol}In${port}`] = {
      Type: "AWS::EC2::SecurityGroupIngress",
      Properties: {
        Description: `${what} from the other servers`,
        ...rule,
        SourceSecurityGroupId: attribute("ServerSecurityGroup", "GroupId"),
      },
    };
    entries[`${name}${protocol}Out${port}`] = {
      Type: "AWS::EC2::SecurityGroupEgress",
      Properties: {
        Description: `${what} to the other servers`,
        ...rule,
        DestinationSecurityGroupId: attribute("ServerSecurityGroup", "GroupId"),
      },
    };
  }
  if (isNewNetwork && layout.nats.length > 0) entries.NatSecurityGroup = natGroup(layout);
  if (isNewNetwork && layout.allocations.length > 0) {
    entries.EndpointSecurityGroup = {
      Type: "AWS::EC2::SecurityGroup",
      Properties: {
        GroupDescription: `Endpoints for the servers of the cluster ${layout.cluster}`,
        VpcId: vpc,
        SecurityGroupIngress: [{
          Description: "servers",
          ...tcpPort(443),
          SourceSecurityGroupId: attribute("ServerSecurityGroup", "GroupId"),
        }],
        Tags: tags(layout, "endpoints"),
      },
    };
  }
  return { comment: "Security groups: traffic between the servers, from clients, and to the AWS APIs", entries };
}

/** Returns the group of the NAT instances, which forward traffic of the servers and answer their pings. */
function natGroup(layout: Layout): Value {
  const ports = [443, ...layout.outboundPorts];
  const servers = { SourceSecurityGroupId: attribute("ServerSecurityGroup", "GroupId") };
  return {
    Type: "AWS::EC2::SecurityGroup",
    Properties: {
      GroupDescription: `NAT instances of the cluster ${layout.cluster}`,
      VpcId: ref("Vpc"),
      SecurityGroupIngress: [
        ...ports.map((port) => ({ Description: "servers, to be forwarded", ...tcpPort(port), ...servers })),
        { Description: "pings of the servers", IpProtocol: "icmp", FromPort: 8, ToPort: -1, ...servers },
      ],
      SecurityGroupEgress: [
        ...[...new Set([80, ...ports])].map((port) => tcp(port, port === 80 ? "packages" : "traffic of the servers")),
        ...layout.externalHosts.length > 0 ? [ping(layout, "pings of the servers")] : [],
      ],
      Tags: tags(layout, "nats"),
    },
  };
}

function tcp(port: number, description: string): Value {
  return { Description: description, ...tcpPort(port), CidrIp: ANYWHERE };
}

function ping({ block, externalHosts }: Layout, description: string): Value {
  const CidrIp = externalHosts.length > 0 ? ANYWHERE : block;
  return { Description: description, IpProtocol: "icmp", FromPort: 8, ToPort: -1, CidrIp };
}

function tcpPort(port: number): { IpProtocol: string; FromPort: number; ToPort: number } {
  return { IpProtocol: "tcp", FromPort: port, ToPort: port };
}
