/**
 * Determines what the activation of a virtual IP (VIP) does with each route table. The activation and the preflight
 * both use this plan.
 *
 * @module
 */
import { hostBlock } from "../../core/base/ip_address.ts";

/** The VIP, and the ENI that its routes should lead to. */
export interface VipRoute {
  ip: string;
  vpc: string;
  eni: string;
  /** Restricts the route tables of this account to these. */
  tables?: string[];
  /** IAM roles for the route tables of other accounts. Each entry is a role ARN followed by table IDs. */
  assumeRole?: string[];
  /** Add missing routes. */
  createRoute?: boolean;
}

/** The parts of a route table that the plan needs. */
export interface PlannedTable {
  id: string;
  routes: readonly { destination: string }[];
  /** The gateways whose inbound traffic it routes. */
  gatewayIds?: readonly string[];
}

/** The action for a table. `refused`: EC2 does not accept the wanted route there. */
export type TableStep = "replace" | "create" | "leave" | "refused";

/** Returns true when a table has a route for the VIP. */
export function hasRoute(table: PlannedTable, ip: string): boolean {
  return table.routes.some(({ destination }) => destination === hostBlock(ip));
}

/**
 * Returns the action for a table. `tables` are the configured ones; undefined means all tables of the VPC. A gateway
 * route table accepts only destinations inside the VPC, and a VIP is outside it, so such a table is left alone unless
 * the configuration names it.
 */
export function stepOf(
  { ip, createRoute }: Pick<VipRoute, "ip" | "createRoute">,
  table: PlannedTable,
  tables: readonly string[] | undefined,
): TableStep {
  const named = tables?.includes(table.id);
  if (named === false) return "leave";
  if (hasRoute(table, ip)) return "replace";
  if (createRoute !== true) return named ? "refused" : "leave";
  if ((table.gatewayIds ?? []).length === 0) return "create";
  return named ? "refused" : "leave";
}
