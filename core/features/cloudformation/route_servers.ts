/**
 * Generates the CloudFormation resources for the VPC Route Servers that `bgp` resources use, with their endpoints,
 * peers and propagations.
 *
 * @module
 */
import { FAULT_CODES } from "../../base/fault.ts";
import { cidrContains } from "../../base/ip_address.ts";
import type { ResourceConfig } from "../../config/config.ts";
import { WorkError } from "../../cli/command.ts";
import { attribute, ref, type Section, type Value } from "./yaml.ts";

/** The facts about a cluster server that a route server needs. */
interface BgpNeighbor {
  name: string;
  id: string;
  ip: string;
  subnet: { id: string; block: string };
}

/** A route server. Each `id` is a name in the template. */
export interface RouteServerLayout {
  id: string;
  /** Its ID in the configuration. The route server that the template creates replaces it. */
  configured: string;
  asn: number;
  /**
   * `configured` is the placeholder address in the configuration; AWS chooses the real one. `subnetServer` is a server
   * in the endpoint's subnet.
   */
  endpoints: { id: string; configured: string; subnetServer: BgpNeighbor }[];
  peers: { id: string; endpoint: string; ip: string; asn: number; bfd: boolean; isMultihop: boolean }[];
}

/**
 * Returns the route servers that these resources use. Throws a {@linkcode WorkError} if an endpoint is in no server's
 * subnet.
 */
export function routeServersOf(
  resources: readonly ResourceConfig[],
  servers: readonly BgpNeighbor[],
): RouteServerLayout[] {
  const all: RouteServerLayout[] = [];
  const sessions = resources.filter(({ type }) => type === "bgp").flatMap(({ options }) =>
    servers.map((server) => ({ server, options: options.get(server.name) ?? {} }))
  );
  for (const { server, options: { routeServer: configured, peers, asn, peerAsn, bfd, source } } of sessions) {
    if (typeof configured !== "string") continue;
    const fresh = { id: `RouteServer${all.length + 1}`, configured, asn: Number(peerAsn), endpoints: [], peers: [] };
    const routeServer = findOrAdd(all, (one) => one.configured === configured, fresh);
    for (const address of peers as string[]) {
      const subnetServer = servers.find(({ subnet }) => cidrContains(subnet.block, address));
      if (subnetServer === undefined) {
        throw new WorkError(
          `the BGP peer ${address} is not in any server subnet. The peer will be a route server endpoint ` +
            "that the stack creates, so its real address is not known yet. In cluster.yaml, enter any address in " +
            `${server.subnet.block} as a placeholder, which selects the endpoint's subnet. After you create the ` +
            "stack, replace the placeholder with the real address from the stack's outputs",
          FAULT_CODES.output,
        );
      }
      const next = {
        id: `${routeServer.id}Endpoint${routeServer.endpoints.length + 1}`,
        configured: address,
        subnetServer,
      };
      const endpoint = findOrAdd(routeServer.endpoints, (one) => one.configured === address, next).id;
      const [id, ip] = [`${endpoint}${server.id}`, String(source ?? server.ip)];
      const peer = { id, endpoint, ip, asn: Number(asn), bfd: bfd === true, isMultihop: source !== undefined };
      findOrAdd(routeServer.peers, (one) => one.id === id, peer);
    }
  }
  return all;
}

/** Returns the first item that fits, after adding `fresh` if there is none. */
function findOrAdd<Item>(items: Item[], fits: (item: Item) => boolean, fresh: Item): Item {
  if (!items.some(fits)) items.push(fresh);
  return items.find(fits)!;
}

/** The logical IDs of the VPC, route tables and subnets that a route server is attached to. */
export interface Attachments {
  vpc: string;
  tables: readonly string[];
  subnetOf(server: BgpNeighbor): string;
}

/** Returns the template resources for these route servers. */
export function routeServerSection(all: readonly RouteServerLayout[], { vpc, tables, subnetOf }: Attachments): Section {
  const entries: Section["entries"] = {};
  const put = (id: string, kind: string, Properties: Value, after?: string) =>
    entries[id] = { Type: `AWS::EC2::RouteServer${kind}`, ...after && { DependsOn: [after] }, Properties };
  for (const { id, asn, endpoints, peers } of all) {
    const [RouteServerId, association] = [attribute(id, "Id"), `${id}Association`];
    put(id, "", { AmazonSideAsn: asn, PersistRoutes: "disable" });
    put(association, "Association", { RouteServerId, VpcId: ref(vpc) });
    for (const table of tables) {
      put(id + table, "Propagation", { RouteServerId, RouteTableId: ref(table) }, association);
    }
    for (const one of endpoints) {
      put(one.id, "Endpoint", { RouteServerId, SubnetId: ref(subnetOf(one.subnetServer)) }, association);
    }
    for (const { id, endpoint, ip, asn, bfd } of peers) {
      put(id, "Peer", {
        RouteServerEndpointId: attribute(endpoint, "Id"),
        PeerAddress: ip,
        BgpOptions: { PeerAsn: asn, PeerLivenessDetection: bfd ? "bfd" : "bgp-keepalive" },
      });
    }
  }
  return { comment: "The VPC Route Server. AWS charges hourly for each endpoint", entries };
}

/** Returns the rules of the servers' security group for BGP and BFD, in one direction. */
export function routeServerRules(all: readonly RouteServerLayout[], direction: "in" | "out"): Value[] {
  const rules = all.flatMap(({ endpoints, peers }) =>
    peers.flatMap(({ endpoint, bfd, isMultihop }) => {
      const CidrIp = endpoints.find(({ id }) => id === endpoint)!.subnetServer.subnet.block;
      const rule = (what: string, IpProtocol: string, port: number) => ({
        Description: `${what} with the route server`,
        IpProtocol,
        FromPort: port,
        ToPort: port,
        CidrIp,
      });
      return [
        ...direction === "out" ? [rule("BGP", "tcp", 179)] : [],
        ...bfd ? [rule("BFD", "udp", isMultihop ? 4784 : 3784)] : [],
      ];
    })
  );
  return [...new Map(rules.map((rule) => [JSON.stringify(rule), rule])).values()];
}
