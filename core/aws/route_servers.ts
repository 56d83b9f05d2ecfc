/**
 * Reads a VPC Route Server: how it is set up, and which routes it has learnt.
 *
 * @module
 */
import { Fault, FAULT_CODES } from "../base/fault.ts";
import type { LearntRoute } from "./ec2.ts";
import type { Ec2Calls } from "./ec2_calls.ts";
import type { RouteServer } from "./inspection.ts";
import { readPages, type SendPage } from "./pages.ts";

/** Returns the configuration of a route server. Throws a `Fault`, also if there is none with this id. */
export async function routeServer(calls: Ec2Calls, id: string, signal: AbortSignal): Promise<RouteServer> {
  const read = <Answer extends object>(action: string, send: SendPage<Answer>) =>
    readPages(calls, { action, subject: id }, signal, send);
  // Sequential on purpose: with parallel calls, the others would keep running after one has failed.
  const servers = await read(
    "DescribeRouteServers",
    ({ client, commands }, page, options) => client.send(new commands.DescribeRouteServersCommand(page), options),
  );
  const server = servers.flatMap(({ RouteServers = [] }) => RouteServers).find((one) => one.RouteServerId === id);
  if (server === undefined) {
    throw new Fault(FAULT_CODES.bgp, `the route server ${id} does not exist in this region`, {
      symptom: "route-server",
      remedy: "correct routeServer or aws.region in cluster.yaml",
    });
  }
  const endpoints = await read(
    "DescribeRouteServerEndpoints",
    ({ client, commands }, page, options) =>
      client.send(new commands.DescribeRouteServerEndpointsCommand(page), options),
  );
  const peers = await read(
    "DescribeRouteServerPeers",
    ({ client, commands }, page, options) => client.send(new commands.DescribeRouteServerPeersCommand(page), options),
  );
  const propagations = await read(
    "GetRouteServerPropagations",
    ({ client, commands }, _, options) =>
      client.send(new commands.GetRouteServerPropagationsCommand({ RouteServerId: id }), options),
  );
  // EC2 keeps listing deleted items for a while.
  const isOurs = (one: { RouteServerId?: string | undefined; State?: string | undefined }) =>
    one.RouteServerId === id && one.State === "available";
  return {
    id,
    state: server.State ?? "",
    asn: server.AmazonSideAsn ?? 0,
    persistsRoutes: server.PersistRoutesState !== "disabled",
    endpoints: endpoints.flatMap(({ RouteServerEndpoints = [] }) => RouteServerEndpoints).filter(isOurs).map((one) => ({
      id: one.RouteServerEndpointId ?? "",
      ip: one.EniAddress ?? "",
      vpcId: one.VpcId ?? "",
      subnetId: one.SubnetId ?? "",
    })),
    peers: peers.flatMap(({ RouteServerPeers = [] }) => RouteServerPeers).filter(isOurs).map((one) => ({
      id: one.RouteServerPeerId ?? "",
      endpointId: one.RouteServerEndpointId ?? "",
      ip: one.PeerAddress ?? "",
      asn: one.BgpOptions?.PeerAsn ?? 0,
      bfd: one.BgpOptions?.PeerLivenessDetection === "bfd",
    })),
    tableIds: propagations.flatMap(({ RouteServerPropagations = [] }) => RouteServerPropagations).filter(isOurs)
      .flatMap(({ RouteTableId }) => RouteTableId ?? []),
  };
}

/** Returns the routes to a CIDR block that a route server has learnt. Throws a `Fault`. */
export async function learntRoutes(
  calls: Ec2Calls,
  { routeServerId: RouteServerId, destination }: { routeServerId: string; destination: string },
  signal: AbortSignal,
): Promise<LearntRoute[]> {
  const answers = await readPages(
    calls,
    { action: "GetRouteServerRoutingDatabase", subject: RouteServerId },
    signal,
    ({ client, commands }, page, options) =>
      client.send(new commands.GetRouteServerRoutingDatabaseCommand({ RouteServerId, ...page }), options),
  );
  const routes = answers.flatMap(({ Routes = [] }) => Routes).filter(({ Prefix }) => Prefix === destination);
  return routes.map(({ NextHopIp = "", RouteStatus, RouteInstallationDetails: tables = [] }) => ({
    nextHop: NextHopIp,
    isChosen: RouteStatus === "in-fib",
    installed: tables.filter((one) => one.RouteInstallationStatus === "installed").map((one) => one.RouteTableId ?? ""),
    rejected: tables.filter((one) => one.RouteInstallationStatus === "rejected")
      .map((one) => ({ tableId: one.RouteTableId ?? "", why: one.RouteInstallationStatusReason ?? "" })),
  }));
}
