/**
 * Derives the layout of an AWS network from a `cluster.yaml`, as input for the CloudFormation template: the subnets of
 * its addresses, the ports that its servers use, and the services that they call.
 *
 * @module
 */
import { defined } from "../../base/defined.ts";
import { canonicalIp, cidrContains, isLoopback } from "../../base/ip_address.ts";
import { type ClusterConfig, type PerServer, volumesOn } from "../../config/config.ts";
import { iamPolicy } from "./iam_policy.ts";
import { WorkError } from "../../cli/command.ts";
import { FAULT_CODES } from "../../base/fault.ts";
import { type RouteServerLayout, routeServersOf } from "./route_servers.ts";
import { witnessBucket, witnessTable } from "./witness.ts";

/** The AWS services that can get an interface VPC endpoint. */
const ENDPOINT_SERVICES = ["ec2", "kms", "secretsmanager", "sns", "sts"];

/** A subnet, with its Availability Zone. */
export interface Subnet {
  /** The prefix of its resources in the template: `ServerSubnet1`. */
  id: string;
  block: string;
  /**
   * The zone named in the configuration, which becomes a parameter (Zone1, ...). Absent: the region's zone with the
   * index `number`.
   */
  zone?: string;
  number: number;
}

/** A server. */
export interface ServerLayout {
  name: string;
  /** The prefix of its resources in the template: `Server1`. */
  id: string;
  ip: string;
  subnet: Subnet;
  /** The network interface ID in the configuration. The interface that the template creates replaces it. */
  eni?: string;
  /** The instance ID in the configuration. */
  instance?: string;
  /** Its additional interconnect addresses. Each gets a network interface. */
  paths: { ip: string; subnet: Subnet }[];
  /** The secondary private addresses of its first interface, with which Elastic IPs are associated. */
  secondaries: string[];
}

/** A data volume of a mirror disk. */
export interface DataVolume {
  /** The name of the mirror disk resource. */
  mirror: string;
  server: ServerLayout;
  /** The prefix of its resources in the template: `Server1Data1`. */
  id: string;
  /** The number of the volume on its server, starting at 1. */
  number: number;
}

/** The whole network. */
export interface Layout {
  cluster: string;
  block: string;
  servers: ServerLayout[];
  serverSubnets: Subnet[];
  /** The zones named in the configuration; Zone1 is the first. */
  zones: string[];
  /** The virtual IPs whose routes Baton changes. */
  vips: string[];
  routeServers: RouteServerLayout[];
  /** True if route tables direct a virtual IP to the servers, whether through `aws-vip` or through a route server. */
  isRouted: boolean;
  /** The allocation IDs of the Elastic IPs in the configuration. */
  allocations: string[];
  vpcId?: string;
  /** The NAT instances to create at the configuration's ping targets, each with its subnet. */
  nats: { id: string; ip: string; subnet: Subnet }[];
  /** The subnets for NAT gateways, when no NAT instance is pinged. */
  gatewaySubnets: Subnet[];
  /** The ports of the interconnect, for UDP and TCP. */
  interconnectPorts: number[];
  /** The volumes of the mirror disks, and their TCP ports. */
  dataVolumes: DataVolume[];
  mirrorPorts: number[];
  /** The TCP ports that the servers connect to, besides 443. */
  outboundPorts: number[];
  /** The port of the first check of a resource, which is probably that of the service. */
  checkedPort: number | undefined;
  /** True if a tie-breaker or a monitor pings. */
  isPinging: boolean;
  /**
   * The AWS services that need a gateway VPC endpoint, without which servers with no public address can't reach them.
   */
  gatewayEndpoints: ("s3" | "dynamodb")[];
  /** The S3 bucket or DynamoDB table of the witness, if it is in AWS. */
  bucket?: string;
  table?: { name: string; key: string };
  /** The route table IDs in the configuration. */
  tables: string[];
  /** The AWS services that the configuration uses and that offer an interface VPC endpoint, such as `sns`. */
  services: string[];
  /**
   * The destinations in the configuration that are outside the VPC and not among `services`, formatted for messages.
   */
  externalHosts: string[];
}

/**
 * Returns the network of a configuration. Throws a {@linkcode WorkError} when the configuration does not describe one.
 */
export function layoutOf(config: ClusterConfig): Layout {
  const addresses = config.servers.map(({ interconnect }) => interconnect[0]!.host);
  const resources = config.groups.flatMap((group) => group.resources);
  const vips = resources.filter(({ type }) => type === "aws-vip");
  const eips = resources.filter(({ type }) => type === "aws-eip");
  const announced = resources.filter(({ type, options }) => type === "bgp" && first(options).routeServer !== undefined);
  if (vips.length + eips.length + announced.length === 0) {
    throw new WorkError(
      "the configuration has no resource of the type aws-vip or aws-eip, and no bgp resource with a routeServer, so " +
        "there is no network to create",
      FAULT_CODES.output,
    );
  }
  const block = `${addresses[0]!.split(".").slice(0, 2).join(".")}.0.0/16`;
  const strayAddress = addresses.find((ip) => !cidrContains(block, ip));
  if (strayAddress !== undefined) {
    throw new WorkError(
      `the server address ${strayAddress} is not in ${block}, the network of ${
        addresses[0]
      }; the template creates one VPC, ` +
        "so all servers need IPv4 addresses in the same /16",
      FAULT_CODES.output,
    );
  }
  const ips = vips.map(({ options }) => String(first(options).ip));
  const inside = [...ips, ...announced.map(({ options }) => String(first(options).ip))].find((ip) =>
    cidrContains(block, ip)
  );
  if (inside !== undefined) {
    throw new WorkError(
      `the virtual IP ${inside} is in ${block}, the CIDR block of the servers' VPC; it must be outside that block`,
      FAULT_CODES.address,
    );
  }
  const zones = config.monitors.find(({ type }) => type === "aws-az")?.options;
  const [serverSubnets, pathSubnets]: [Subnet[], Subnet[]] = [[], []];
  const servers = config.servers.map(({ name }, at): ServerLayout => {
    const ip = addresses[at]!;
    const zone = zones?.get(name)?.zone;
    const subnet = subnetOf(serverSubnets, "ServerSubnet", ip, typeof zone === "string" ? zone : undefined);
    const eni = [...vips, ...eips].map(({ options }) => options.get(name)?.eni).find((one) => one !== undefined);
    const own = [...config.fence ? [config.fence] : [], ...resources].map(({ options }) => options.get(name) ?? {});
    const instance = own.map(({ instance }) => instance).find((one) => /^i-/.test(String(one)));
    const hosts = new Set(config.servers[at]!.interconnect.map(({ host }) => host));
    const paths = [...hosts].slice(1).map((ip) => {
      if (!cidrContains(block, ip)) {
        throw new WorkError(
          `the interconnect address ${ip} of ${name} is not in ${block}, so the stack can't create an interface for it`,
          FAULT_CODES.output,
        );
      }
      const pathSubnet = cidrContains(subnet.block, ip) ? subnet : subnetOf(pathSubnets, "PathSubnet", ip, subnet.zone);
      if (pathSubnet !== subnet) pathSubnet.number = subnet.number;
      return { ip, subnet: pathSubnet };
    });
    const secondaries = eips.map(({ options }) => String(options.get(name)?.privateIp ?? ip)).filter((one) =>
      one !== ip
    );
    const ids = defined({ eni, instance }) as Pick<ServerLayout, "eni" | "instance">;
    return { name, id: `Server${at + 1}`, ip, subnet, paths, secondaries: [...new Set(secondaries)], ...ids };
  });
  const natSubnets: Subnet[] = [];
  // An `ip` monitor that checks connectivity beyond the server's subnet pings the same NAT instances as a tie-breaker.
  const pingers = [
    ...config.quorum.filter(({ type }) => type === "ping"),
    ...config.monitors.filter(({ type }) => type === "ip"),
  ];
  const pinged = eips.length > 0
    ? []
    : pingers.flatMap(({ options }) => first(options).addresses as string[]).filter((ip) => cidrContains(block, ip));
  const nats = [...new Set(pinged)].map((ip, at) => {
    if (serverSubnets.some((subnet) => cidrContains(subnet.block, ip))) {
      throw new WorkError(
        `the ping target ${ip} in cluster.yaml is in a server subnet. So that each ping target inside the VPC ` +
          "responds, the template creates a NAT instance at that address. A NAT instance needs its own public " +
          "subnet. Choose a ping target outside the server subnets",
        FAULT_CODES.output,
      );
    }
    return { id: `Nat${at + 1}`, ip, subnet: subnetOf(natSubnets, "PublicSubnet", ip, serverSubnets[at]?.zone) };
  });
  const bucket = witnessBucket(config);
  const vpc = vips.map(({ options }) => first(options).vpc).find((one) => one !== undefined);
  return {
    cluster: config.cluster,
    block,
    servers,
    serverSubnets,
    zones: [...new Set(serverSubnets.flatMap(({ zone }) => zone ?? []))],
    vips: [...new Set(ips)],
    routeServers: routeServersOf(announced, servers),
    isRouted: vips.length + announced.length > 0,
    allocations: [...new Set(eips.map(({ options }) => String(first(options).allocation)))],
    ...(vpc === undefined ? {} : { vpcId: String(vpc) }),
    nats,
    gatewaySubnets: eips.length > 0 || nats.length > 0 ? [] : freeSubnets(block, serverSubnets, pathSubnets),
    interconnectPorts: [...new Set(config.servers.flatMap(({ interconnect }) => interconnect.map(({ port }) => port)))],
    ...mirrorsOf(config, servers),
    outboundPorts: outboundPorts(config),
    checkedPort: config.monitors.filter(({ checks }) => checks).map(({ options }) => first(options))
      .map(({ port, url }) => port ?? portOf(String(url))).find((port) => typeof port === "number"),
    isPinging: pingers.length > 0,
    gatewayEndpoints: config.witness?.type === "s3" || config.witness?.type === "dynamodb" ? [config.witness.type] : [],
    ...defined({ bucket, table: witnessTable(config) }),
    tables: vips.flatMap(({ options }) => first(options).tables as string[] | undefined ?? []),
    ...destinationsOf(config, block),
  };
}

/** Returns the destinations that the servers must reach, besides each other and the witness. */
function destinationsOf(config: ClusterConfig, block: string): Pick<Layout, "services" | "externalHosts"> {
  const prefixes = new Set(iamPolicy(config, {}).actions.map(({ action }) => action.split(":")[0]!));
  const hosts = [...config.quorum, ...config.witness ? [config.witness] : [], ...config.monitors]
    .flatMap(({ options }) => [...options.values()])
    .flatMap(({ host, url, endpoint, endpoints, addresses }) => [host, url, endpoint, endpoints, addresses].flat());
  const notifyTargets = config.notify.map(({ name, to }) =>
    to.kind === "smtp"
      ? to.server.host
      : to.kind === "webhook" && (typeof to.url === "string" ? to.url : `the notification receiver ${name}`)
  );
  const named = [...hosts, ...notifyTargets].filter((one) => typeof one === "string")
    .map((one) => /^https?:/.test(one) && URL.canParse(one) ? new URL(one).hostname : one)
    .filter((host) => !isLoopback(host) && !(canonicalIp(host) && cidrContains(block, host)));
  // With private DNS, a VPC endpoint makes its service's regional host name resolve inside the VPC.
  const serviceAt = (host: string) =>
    ENDPOINT_SERVICES.find((one) =>
      new RegExp(`^${one}\\.${config.aws.region ?? "[a-z\\d-]+"}\\.amazonaws\\.com$`).test(host)
    );
  const externalHosts = named.filter((host) => serviceAt(host) === undefined);
  return {
    services: ENDPOINT_SERVICES.filter((one) => prefixes.has(one) || named.some((host) => serviceAt(host) === one)),
    externalHosts: [...new Set([...externalHosts, ...prefixes.has("route53") ? ["Route 53"] : []])],
  };
}

/** Throws a {@linkcode WorkError} if a new network could not be created, or would not support the configuration. */
export function refuseImpossible({ servers, nats, serverSubnets, allocations, externalHosts }: Layout): void {
  const fourth = serverSubnets.find(({ zone, number }) => zone === undefined && number > 2);
  if (fourth !== undefined) {
    throw new WorkError(
      `by default, the template puts each server subnet in a different Availability Zone, so ${fourth.block} would ` +
        "need a fourth zone, which many regions lack. To choose the zones yourself, add an aws-az monitor to " +
        "cluster.yaml and set its `zone` option for each server; the template uses those zones",
      FAULT_CODES.output,
    );
  }
  const cutOffServer = allocations.length > 0 && externalHosts.length > 0 &&
    servers.find(({ secondaries }) => secondaries.length === 0);
  if (cutOffServer) {
    throw new WorkError(
      `while ${cutOffServer.name} does not hold the Elastic IP, it has no public IP and can't reach ${
        externalHosts.join(", ")
      }. ` +
        "In the aws-eip resource, set `privateIp` to a secondary private address of each server. The " +
        "Elastic IP then uses that address, and the template attaches a permanent public IP to each server's " +
        "primary address. Alternatively, use --network existing",
      FAULT_CODES.output,
    );
  }
  const reserved = [...servers, ...servers.flatMap(({ paths }) => paths), ...nats].find(({ ip }) =>
    /\.(?:[0-3]|255)$/.test(ip)
  );
  if (reserved === undefined) return;
  throw new WorkError(
    `AWS reserves the address ${reserved.ip} in a /24 subnet; choose an address from .4 to .254`,
    FAULT_CODES.address,
  );
}

/** Returns the volumes that the mirror disks need, and the TCP ports between their servers. */
function mirrorsOf(config: ClusterConfig, servers: readonly ServerLayout[]) {
  const mirrors = config.groups.flatMap((group) =>
    group.resources.filter(({ type }) => type === "mirror-disk").map((resource) => ({ ...resource, on: group.servers }))
  );
  const dataVolumes = servers.flatMap((server) =>
    mirrors.filter(({ on }) => on.includes(server.name)).flatMap((mirror) =>
      volumesOn(mirror, server.name).map((_, index) => index === 0 ? mirror.name : `${mirror.name}-${index + 1}`)
    ).map((mirror, at): DataVolume => ({
      mirror,
      server,
      id: `${server.id}Data${at + 1}`,
      number: at + 1,
    }))
  );
  const ports = mirrors.flatMap(({ options }) => [...options.values()].map(({ port }) => Number(port)));
  return { dataVolumes, mirrorPorts: [...new Set(ports)] };
}

/** Returns the /24 subnet of an address, and adds it to `subnets` if it is not there yet. */
function subnetOf(subnets: Subnet[], prefix: string, ip: string, zone: string | undefined): Subnet {
  const block = `${ip.split(".").slice(0, 3).join(".")}.0/24`;
  const found = subnets.find((one) => one.block === block);
  if (found) return found;
  const number = subnets.length;
  const subnet = { id: `${prefix}${number + 1}`, block, number, ...defined({ zone }) };
  subnets.push(subnet);
  return subnet;
}

/** Returns a public subnet for each subnet of the servers. */
function freeSubnets(block: string, taken: readonly Subnet[], others: readonly Subnet[]): Subnet[] {
  const base = block.split(".").slice(0, 2).join(".");
  const used = new Set([...taken, ...others].map((subnet) => subnet.block));
  const free = Array.from({ length: 256 }, (_, third) => `${base}.${third}.0/24`).filter((one) => !used.has(one));
  return taken.map(({ zone, number }) => ({
    id: `PublicSubnet${number + 1}`,
    block: free[number]!,
    number,
    ...defined({ zone }),
  }));
}

function outboundPorts(config: ClusterConfig): number[] {
  const probedPorts = [...config.quorum, ...(config.witness ? [config.witness] : []), ...config.monitors].flatMap(
    ({ options }) => [...options.values()],
  ).flatMap(({ host, port, url, endpoint, endpoints }): unknown[] => {
    const urls = [url, endpoint, endpoints].flat().filter((one) => typeof one === "string");
    return [...(host === undefined ? [] : [port]), ...urls.map(portOf)];
  });
  const notifyTargets = config.notify.map(({ to }) =>
    to.kind === "smtp" ? to.server.port : to.kind === "webhook" && typeof to.url === "string" && portOf(to.url)
  );
  return [...new Set([...probedPorts, ...notifyTargets])].filter((port): port is number =>
    typeof port === "number" && port > 0 && port !== 443
  );
}

function portOf(url: string): number | undefined {
  if (!URL.canParse(url)) return undefined;
  const { port, protocol } = new URL(url);
  return port === "" ? (protocol === "https:" ? 443 : 80) : Number(port);
}

function first(options: PerServer): Readonly<Record<string, unknown>> {
  return [...options.values()][0] ?? {};
}
