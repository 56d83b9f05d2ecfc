/**
 * Part of the preflight of the `bgp` resource: checks that a VPC Route Server would accept this server's BGP sessions,
 * and route the clients here.
 *
 * @module
 */
import type { InspectedInterface, InspectedTable, RouteServer } from "../../core/aws/inspection.ts";
import { FAULT_CODES } from "../../core/base/fault.ts";
import { hostBlock } from "../../core/base/ip_address.ts";
import type { PreflightContext } from "../../core/plugin/contract.ts";
import { errorFinding, type Finding, okFinding, warningFinding } from "../../core/plugin/finding.ts";
import { type Filters, pathFindings } from "../../core/plugin/packet_filters.ts";
import { ec2Arn, onAllResources, type Permission } from "../../core/plugin/permission.ts";
import type { BgpOptions } from "./options.ts";

type Context = PreflightContext<BgpOptions>;
type Endpoint = RouteServer["endpoints"][number];

/** The port of BGP, and those of BFD between neighbours (RFC 5881) and over several hops (RFC 5883). */
const [BGP_PORT, BFD_PORT, MULTIHOP_BFD_PORT] = [179, 3784, 4784];

/** Returns the findings about the route server `id`. Throws a `Fault` if EC2 can't be read. */
export async function routeServerFindings(context: Context, id: string): Promise<Finding[]> {
  const { name, options, os, signal } = context;
  const inspection = await context.inspect();
  const server = await inspection.routeServer(id, { signal });
  // Test this permission here, because the monitor passes even if it may not read the routes.
  await (await context.ec2()).learntRoutes({ routeServerId: id, destination: hostBlock(options.ip) }, { signal });
  const own = (await os.nics(signal)).flatMap(({ addresses }) => addresses.map(({ ip }) => ip));
  const findings = serverFindings(context, server);
  let vpcId: string | undefined;
  for (const ip of options.peers) {
    const endpoint = server.endpoints.find((one) => one.ip === ip);
    const peer = server.peers.find((one) =>
      one.endpointId === endpoint?.id && (options.source ? one.ip === options.source : own.includes(one.ip))
    );
    if (!endpoint || !peer) {
      findings.push(endpoint ? noPeer(context, endpoint) : noEndpoint(context, server, ip));
      continue;
    }
    findings.push(...peerFindings(context, peer));
    // Other VPCs may have the same address.
    const eni = (await inspection.interfaces({ privateIps: [peer.ip] }, { signal })).find(({ vpcId }) =>
      vpcId === endpoint.vpcId
    );
    if (!eni) continue;
    vpcId = eni.vpcId;
    const groups = await inspection.securityGroups(eni.securityGroupIds, { signal });
    const acls = await inspection.networkAcls([...new Set([eni.subnetId, endpoint.subnetId])], { signal });
    findings.push(...connectivityFindings(context, { ip: peer.ip, eni }, endpoint, { groups, acls }));
  }
  if (vpcId !== undefined) findings.push(...tableFindings(context, server, await inspection.tables(vpcId, { signal })));
  // Remove duplicates: several endpoints yield the same findings about this server's interface.
  const wrong = new Map(findings.filter(({ status }) => status !== "ok").map((one) => [one.message, one]));
  if (wrong.size > 0) return [...wrong.values()];
  return [
    okFinding(
      name,
      `the route server ${id} accepts this server as a peer, and propagates routes to ${server.tableIds.join(", ")}`,
    ),
  ];
}

function error({ name }: Context, message: string, remedy: string): Finding {
  return errorFinding(name, FAULT_CODES.bgp, message, remedy, "route-server");
}

function warning({ name }: Context, message: string, remedy: string): Finding {
  return warningFinding(name, FAULT_CODES.bgp, message, remedy, "route-server");
}

function serverFindings(context: Context, { id, state, asn, persistsRoutes, tableIds }: RouteServer): Finding[] {
  const { peerAsn } = context.options;
  return [
    state !== "available" &&
    warning(
      context,
      `the route server ${id} is ${state}`,
      "wait until the route server is available, or create a new one",
    ),
    asn !== peerAsn &&
    error(
      context,
      `the route server ${id} has the ASN ${asn}, but \`peerAsn\` is ${peerAsn}`,
      `set \`peerAsn\` to ${asn}`,
    ),
    persistsRoutes && warning(
      context,
      `the route server ${id} has route persistence enabled, so it may keep the route to a failed server`,
      `to disable persistence, run: aws ec2 modify-route-server --route-server-id ${id} --persist-routes disable`,
    ),
    tableIds.length === 0 &&
    error(
      context,
      `the route server ${id} does not propagate routes to any route table`,
      `run: ${propagate(id, "TABLE")}`,
    ),
  ].filter((finding) => finding !== false);
}

function noEndpoint(context: Context, { id, endpoints }: RouteServer, ip: string): Finding {
  const others = endpoints.map((one) => `${one.ip} (${one.subnetId})`).join(", ");
  return error(
    context,
    `the VPC Route Server ${id} has no available BGP endpoint with the address ${ip}`,
    others === ""
      ? "create a route server endpoint in the subnet of this server"
      : `set \`peers\` to one or more of ${others}`,
  );
}

function noPeer(context: Context, { id, ip }: Endpoint): Finding {
  const { source, asn, bfd } = context.options;
  return error(
    context,
    `${source ?? "this server"} is not an available BGP peer of the route server endpoint ${id} (${ip})`,
    `to add the peer, run${source ? "" : " this command with this server's private IP address as ADDRESS"}: ` +
      `aws ec2 create-route-server-peer --route-server-endpoint-id ${id} --peer-address ${source ?? "ADDRESS"} ` +
      `--bgp-options PeerAsn=${asn},PeerLivenessDetection=${bfd ? "bfd" : "bgp-keepalive"}`,
  );
}

function peerFindings(context: Context, { id, asn, bfd }: RouteServer["peers"][number]): Finding[] {
  const { options } = context;
  return [
    asn !== options.asn &&
    error(
      context,
      `the route server peer ${id} expects the ASN ${asn}, but the option asn is ${options.asn}`,
      `set asn to ${asn}`,
    ),
    bfd && !options.bfd &&
    warning(context, `the route server peer ${id} expects BFD, but the option bfd is false`, "remove bfd: false"),
    !bfd && warning(
      context,
      `the route server peer ${id} does not use BFD, so it keeps the route to a failed server until the BGP hold ` +
        "time expires",
      "recreate the route server peer with PeerLivenessDetection=bfd",
    ),
  ].filter((finding) => finding !== false);
}

function connectivityFindings(
  context: Context,
  { ip, eni }: { ip: string; eni: InspectedInterface },
  endpoint: Endpoint,
  filters: Filters,
): Finding[] {
  const { name, server, options: { source, bfd } } = context;
  const here = (port: number) => ({ server, ip, port, eni });
  const there = (port: number) => ({
    server: endpoint.id,
    ip: endpoint.ip,
    port,
    eni: { ...endpoint, securityGroupIds: [] },
    managed: true as const,
  });
  const bfdPort = source === undefined ? BFD_PORT : MULTIHOP_BFD_PORT;
  // This server opens the BGP session. BFD runs in both directions, each with its own source port.
  const paths = [
    ...pathFindings(here(BGP_PORT), there(BGP_PORT), filters, ["TCP"]),
    ...bfd ? pathFindings(here(bfdPort), there(bfdPort), filters, ["UDP"]) : [],
    ...bfd ? pathFindings(there(bfdPort), here(bfdPort), filters, ["UDP"]) : [],
  ];
  return [
    ...paths.map((finding) => ({ ...finding, subject: name })),
    eni.sourceDestCheck && error(
      context,
      `the source/destination check of ${eni.id} is on, so packets for the virtual address are dropped`,
      "to turn the check off, run: " +
        `aws ec2 modify-network-interface-attribute --network-interface-id ${eni.id} --no-source-dest-check`,
    ),
    source === undefined && eni.subnetId !== endpoint.subnetId &&
    error(
      context,
      `the BGP peer ${endpoint.ip} is not in the subnet of this server, so the session needs a source address`,
      `set \`source\` to ${ip} for ${server}`,
    ),
  ].filter((finding) => finding !== false);
}

function tableFindings(context: Context, { id, tableIds }: RouteServer, tables: readonly InspectedTable[]): Finding[] {
  const block = hostBlock(context.options.ip);
  return tables.flatMap((table) => {
    if (table.routes.some(({ destination, advertised }) => destination === block && !advertised)) {
      const message = `the route table ${table.id} has a static route for ${block}, which overrides the BGP route ` +
        `from the VPC Route Server ${id}`;
      return [error(context, message, `delete the static route from ${table.id}`)];
    }
    if (tableIds.length === 0 || tableIds.includes(table.id) || table.subnetIds.length === 0) return [];
    const message = `the route server ${id} does not propagate to ${table.id}, so clients in ${
      table.subnetIds.join(", ")
    } have no route`;
    return [warning(context, message, `if those subnets contain clients, run: ${propagate(id, table.id)}`)];
  });
}

function propagate(id: string, table: string): string {
  return `aws ec2 enable-route-server-propagation --route-server-id ${id} --route-table-id ${table}`;
}

// The IAM permissions for reading a VPC Route Server. Baton changes nothing there.

/** Returns the permissions that the preflight needs; none without a route server. */
export function preflightPermissions({ routeServer }: { routeServer?: string }): Permission[] {
  if (routeServer === undefined) return [];
  const purpose = "checking the route server (preflight)";
  const listed = [
    "RouteServers",
    "RouteServerEndpoints",
    "RouteServerPeers",
    "RouteTables",
    "NetworkInterfaces",
    "SecurityGroups",
    "NetworkAcls",
  ];
  const resources = [ec2Arn(`route-server/${routeServer}`), ec2Arn("route-table/*")];
  return [
    ...listed.map((things) => onAllResources(`ec2:Describe${things}`, purpose)),
    { action: "ec2:GetRouteServerPropagations", resources, purpose },
    ...monitorPermissions({ routeServer }),
  ];
}

/** Returns the permissions that the monitor needs; none without a route server. */
export function monitorPermissions({ routeServer }: { routeServer?: string }): Permission[] {
  if (routeServer === undefined) return [];
  const resources = [ec2Arn(`route-server/${routeServer}`)];
  return [{ action: "ec2:GetRouteServerRoutingDatabase", resources, purpose: "checking the installed route" }];
}
