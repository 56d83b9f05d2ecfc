/**
 * Generates the network resources of the CloudFormation template: VPC, subnets, gateways, and route tables with a route
 * for each virtual IP. They follow chapters 4-1 and 5-1 of NEC's guide (docs/guide.md).
 *
 * @module
 */
import { attribute, ref, type Section, sub, type Value } from "./yaml.ts";
import { instanceWithLaunchTemplate } from "./launch.ts";
import type { Layout, Subnet } from "./layout.ts";
import { gatewayEndpoint } from "./witness.ts";

const ANYWHERE = "0.0.0.0/0";

/** Returns a name tag. */
export function tags(layout: Layout, what: string): Value {
  return [{ Key: "Name", Value: `${layout.cluster}-${what}` }];
}

/** Returns the resources of a new network. */
export function newNetwork(layout: Layout): Section[] {
  const isPublic = layout.allocations.length > 0;
  const publicSubnets = isPublic
    ? layout.serverSubnets
    : [...new Map(layout.nats.map(({ subnet }) => [subnet.id, subnet])).values(), ...layout.gatewaySubnets];
  return [
    { comment: "VPC and subnets", entries: vpcAndSubnets(layout, publicSubnets, isPublic) },
    { comment: "Internet gateway", entries: gateway(layout) },
    ...(layout.nats.length > 0 ? [{ comment: NAT_COMMENT, entries: natInstances(layout) }] : []),
    ...(layout.gatewaySubnets.length > 0
      ? [{ comment: "NAT gateways, through which the servers reach the EC2 API", entries: natGateways(layout) }]
      : []),
    { comment: TABLES_COMMENT, entries: routeTables(layout, publicSubnets, isPublic) },
    { comment: ENDPOINT_COMMENT, entries: endpoints(layout, isPublic) },
  ];
}

/** Returns the routes for the virtual IPs in existing route tables, which are the parameters RouteTable1 and so on. */
export function routesInExistingTables(layout: Layout, tables: number): Section {
  const entries = Array.from({ length: tables }, (_, at) => vipRoutes(layout, `RouteTable${at + 1}`));
  return { comment: ROUTES_COMMENT, entries: Object.assign({}, ...entries) };
}

const NAT_COMMENT = `NAT instances, through which the servers reach the EC2 API.
The IP addresses of these instances are the ping targets in cluster.yaml.`;
const ROUTES_COMMENT =
  `The route for each virtual IP points to the first server until Baton starts. From then on Baton manages it, so
never change these routes through CloudFormation while the cluster is running.`;
const TABLES_COMMENT = `Route tables. ${ROUTES_COMMENT}`;
const ENDPOINT_COMMENT =
  `VPC endpoints. They let a server reach the AWS APIs while it has no Elastic IP, and thus no public address.
If the cluster uses S3 or DynamoDB as a quorum vote (the witness), they also make that store reachable without a NAT.`;

function vpcAndSubnets(layout: Layout, publicSubnets: readonly Subnet[], isPublic: boolean): Section["entries"] {
  const entries: Section["entries"] = {
    Vpc: {
      Type: "AWS::EC2::VPC",
      Properties: {
        CidrBlock: layout.block,
        EnableDnsSupport: true,
        EnableDnsHostnames: true,
        Tags: tags(layout, "vpc"),
      },
    },
  };
  const paths = layout.servers.flatMap(({ paths }) => paths.map(({ subnet }) => subnet));
  for (const subnet of [...layout.serverSubnets, ...paths, ...isPublic ? [] : publicSubnets]) {
    entries[subnet.id] = {
      Type: "AWS::EC2::Subnet",
      Properties: {
        VpcId: ref("Vpc"),
        CidrBlock: subnet.block,
        AvailabilityZone: subnet.zone !== undefined
          ? ref(`Zone${layout.zones.indexOf(subnet.zone) + 1}`)
          : { "Fn::Select": [subnet.number, { "Fn::GetAZs": "" }] },
        // NAT instances need a public address of their own; servers get only the Elastic IP.
        ...(subnet.id.startsWith("Public") ? { MapPublicIpOnLaunch: true } : {}),
        Tags: tags(layout, subnet.id),
      },
    };
  }
  return entries;
}

function gateway(layout: Layout): Section["entries"] {
  return {
    InternetGateway: { Type: "AWS::EC2::InternetGateway", Properties: { Tags: tags(layout, "igw") } },
    InternetGatewayAttachment: {
      Type: "AWS::EC2::VPCGatewayAttachment",
      Properties: { VpcId: ref("Vpc"), InternetGatewayId: ref("InternetGateway") },
    },
  };
}

/**
 * The first-boot script of a NAT instance, which forwards and masquerades traffic from the VPC. It installs only the
 * distribution's own packages.
 */
const NAT_SCRIPT = `#!/bin/sh
set -e
# Without a signal, the stack fails at its time limit.
trap '/opt/aws/bin/cfn-signal -e $? --stack \${AWS::StackName} --region \${AWS::Region} --resource SELF' EXIT
echo 'net.ipv4.ip_forward = 1' >/etc/sysctl.d/90-nat.conf
sysctl -p /etc/sysctl.d/90-nat.conf
# At the first boot, the way out or the package manager may not be ready yet.
for attempt in $(seq 30); do dnf install -y iptables-services aws-cfn-bootstrap && break; sleep 10; done
systemctl enable --now iptables
iptables -F FORWARD
iptables -t nat -A POSTROUTING -s BLOCK -j MASQUERADE
service iptables save
`;

/** The parameters with which NAT instances are launched. They run Amazon Linux, whatever the servers run. */
export const NAT_LAUNCH = { image: "NatImageId", type: "NatInstanceType" } as const;

function natInstances(layout: Layout): Section["entries"] {
  const all = layout.nats.map(({ id, ip, subnet }) =>
    instanceWithLaunchTemplate(id, {
      ...NAT_LAUNCH,
      userData: NAT_SCRIPT.replace("BLOCK", layout.block).replace("SELF", id),
    }, {
      DependsOn: ["PublicDefaultRoute", `${subnet.id}Routes`],
      CreationPolicy: { ResourceSignal: { Timeout: "PT15M" } },
      Properties: {
        SubnetId: ref(subnet.id),
        PrivateIpAddress: ip,
        SecurityGroupIds: [attribute("NatSecurityGroup", "GroupId")],
        SourceDestCheck: false,
        Tags: tags(layout, id),
      },
    })
  );
  return Object.assign({}, ...all);
}

function natGateways(layout: Layout): Section["entries"] {
  const entries: Section["entries"] = {};
  for (const { id, number } of layout.gatewaySubnets) {
    entries[`NatAddress${number + 1}`] = {
      Type: "AWS::EC2::EIP",
      DependsOn: ["InternetGatewayAttachment"],
      Properties: { Domain: "vpc", Tags: tags(layout, `nat${number + 1}`) },
    };
    entries[`NatGateway${number + 1}`] = {
      Type: "AWS::EC2::NatGateway",
      Properties: {
        SubnetId: ref(id),
        AllocationId: attribute(`NatAddress${number + 1}`, "AllocationId"),
        Tags: tags(layout, `nat${number + 1}`),
      },
    };
  }
  return entries;
}

function routeTables(layout: Layout, publicSubnets: readonly Subnet[], isPublic: boolean): Section["entries"] {
  const entries: Section["entries"] = { PublicRoutes: table(layout, "public") };
  entries.PublicDefaultRoute = {
    Type: "AWS::EC2::Route",
    DependsOn: ["InternetGatewayAttachment"],
    Properties: {
      RouteTableId: ref("PublicRoutes"),
      DestinationCidrBlock: ANYWHERE,
      GatewayId: ref("InternetGateway"),
    },
  };
  for (const { id } of publicSubnets) entries[`${id}Routes`] = association(id, "PublicRoutes");
  Object.assign(entries, vipRoutes(layout, "PublicRoutes"));
  if (isPublic) return entries;
  for (const { id, number } of layout.serverSubnets) {
    const name = privateRoutes(number);
    // With fewer NATs than subnets, the last subnets share one.
    const nat = layout.nats.length > 0 ? layout.nats[Math.min(number, layout.nats.length - 1)]!.id : undefined;
    entries[name] = table(layout, `private${number + 1}`);
    entries[`${name}Default`] = {
      Type: "AWS::EC2::Route",
      Properties: {
        RouteTableId: ref(name),
        DestinationCidrBlock: ANYWHERE,
        ...(nat === undefined ? { NatGatewayId: ref(`NatGateway${number + 1}`) } : { InstanceId: ref(nat) }),
      },
    };
    entries[`${id}Routes`] = association(id, name);
    Object.assign(entries, vipRoutes(layout, name));
  }
  return entries;
}

function table(layout: Layout, name: string): Value {
  return { Type: "AWS::EC2::RouteTable", Properties: { VpcId: ref("Vpc"), Tags: tags(layout, name) } };
}

function association(subnet: string, routes: string): Value {
  return {
    Type: "AWS::EC2::SubnetRouteTableAssociation",
    Properties: { SubnetId: ref(subnet), RouteTableId: ref(routes) },
  };
}

/** Returns the routes for the virtual IPs in the route table named `routes`. */
function vipRoutes({ vips, servers }: Layout, routes: string): Section["entries"] {
  return Object.fromEntries(vips.map((ip, at) => [`${routes}Vip${at + 1}`, {
    Type: "AWS::EC2::Route",
    Properties: {
      RouteTableId: ref(routes),
      DestinationCidrBlock: `${ip}/32`,
      NetworkInterfaceId: ref(`${servers[0]!.id}Interface`),
    },
  }]));
}

/** Returns the names of the route tables of a new network. */
export function newTables({ allocations, serverSubnets }: Layout): string[] {
  return ["PublicRoutes", ...(allocations.length > 0 ? [] : serverSubnets.map(({ number }) => privateRoutes(number)))];
}

function endpoints(layout: Layout, isPublic: boolean): Section["entries"] {
  const tables = newTables(layout);
  const stores = layout.gatewayEndpoints.map((service) => gatewayEndpoint(service, ref("Vpc"), tables.map(ref)));
  return Object.assign(
    {},
    ...(isPublic ? layout.services.map((service) => interfaceEndpoint(layout, service)) : []),
    ...stores,
  );
}

function interfaceEndpoint(layout: Layout, service: string): Section["entries"] {
  return {
    [`${service[0]!.toUpperCase()}${service.slice(1)}Endpoint`]: {
      Type: "AWS::EC2::VPCEndpoint",
      Properties: {
        VpcId: ref("Vpc"),
        VpcEndpointType: "Interface",
        ServiceName: sub(`com.amazonaws.\${AWS::Region}.${service}`),
        PrivateDnsEnabled: true,
        // An endpoint accepts only one subnet per zone.
        SubnetIds: layout.serverSubnets.filter(({ zone }, at, all) =>
          zone === undefined || all.findIndex((other) => other.zone === zone) === at
        ).map(({ id }) => ref(id)),
        SecurityGroupIds: [attribute("EndpointSecurityGroup", "GroupId")],
      },
    },
  };
}

function privateRoutes(number: number): string {
  return `PrivateRoutes${number + 1}`;
}
