/**
 * Finds the route tables that have lost their route for a virtual IP (VIP). Unless the configuration lists the tables,
 * they are discovered by that route, so a table that loses it would go unnoticed. Every server therefore persists the
 * IDs of the tables that it has seen with the route; a standby sees them in its preflight.
 *
 * @module
 */
import type { Ec2 } from "../../core/aws/ec2.ts";
import type { PluginContext } from "../../core/plugin/contract.ts";
import { hasRoute, type PlannedTable, type VipRoute } from "./plan.ts";
import { clientFor, tableSets } from "./tables.ts";

type Context = Pick<PluginContext<VipRoute>, "options" | "remembered" | "signal">;
type Table = PlannedTable & { role?: string };

/** Remembers those of `tables` that have the route. */
export function rememberRoutes({ options, remembered }: Context, tables: readonly Table[]): void {
  for (const { role } of tableSets(options).filter((set) => !set.tables)) {
    const key = keyOf(options, role);
    const ids = tables.filter((table) => table.role === role && hasRoute(table, options.ip)).map(({ id }) => id);
    remembered?.set(key, [...new Set([...remembered.get(key), ...ids])]);
  }
}

/** Forgets the tables of the accounts for which the configuration lists them. */
export function forgetListed({ options, remembered }: Context): void {
  for (const { role, tables } of tableSets(options)) if (tables) remembered?.set(keyOf(options, role), []);
}

/**
 * Returns the tables that had the route and lack it now. `tables` are the VIP's current tables. Forgets deleted tables.
 */
export async function lostRoutes(ec2: Ec2, context: Context, tables: readonly Table[]): Promise<string[]> {
  const { options, remembered, signal } = context;
  const lost = new Set<string>();
  for (const set of tableSets(options).filter((set) => !set.tables)) {
    const key = keyOf(options, set.role);
    const tableIds = remembered?.get(key).filter((id) => !tables.some((table) => table.id === id)) ?? [];
    if (tableIds.length === 0) continue;
    const found = await clientFor(ec2, set).routeTables({ vpcId: options.vpc, tableIds }, { signal });
    const deleted = tableIds.filter((id) => !found.some((table) => table.id === id));
    remembered?.set(key, remembered.get(key).filter((id) => !deleted.includes(id)));
    for (const table of found) if (!hasRoute(table, options.ip)) lost.add(table.id);
  }
  return [...lost];
}

function keyOf({ vpc, ip }: VipRoute, role = "own"): string {
  return `route-tables ${vpc} ${ip} ${role}`;
}
