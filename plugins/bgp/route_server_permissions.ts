/**
 * The permissions with which Baton reads a VPC Route Server. It changes nothing there.
 *
 * @module
 */
import { ec2Arn, everywhere, type Permission } from "../../core/plugin/permission.ts";

/** Returns those of the preflight; none without a route server. */
export function preflightPermissions({ routeServer }: { routeServer?: string }): Permission[] {
  if (routeServer === undefined) return [];
  const purpose = "preflight: the route server";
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
    ...listed.map((things) => everywhere(`ec2:Describe${things}`, purpose)),
    { action: "ec2:GetRouteServerPropagations", resources, purpose },
    ...monitorPermissions({ routeServer }),
  ];
}

/** Returns those of the monitor; none without a route server. */
export function monitorPermissions({ routeServer }: { routeServer?: string }): Permission[] {
  if (routeServer === undefined) return [];
  const resources = [ec2Arn(`route-server/${routeServer}`)];
  return [{ action: "ec2:GetRouteServerRoutingDatabase", resources, purpose: "checking the installed route" }];
}
