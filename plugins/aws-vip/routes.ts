/**
 * Points the routes of a virtual IP (VIP) to one network interface (ENI), in all of its route tables. A "stray" table
 * is one whose route does not point there yet.
 *
 * @module
 */
import type { Ec2 } from "../../core/aws/ec2.ts";
import type { PluginLog } from "../../core/plugin/contract.ts";
import { isPermanent } from "../../core/aws/failure.ts";
import { Fault, FAULT_CODES } from "../../core/base/fault.ts";
import { hostBlock } from "../../core/base/ip_address.ts";
import { backoff } from "../lib/retry.ts";
import { stepOf, type VipRoute } from "./plan.ts";
import {
  cachedTables,
  clientFor,
  type ReadContext,
  readVipTables,
  skippedTables,
  strayTables,
  targetOf,
  type VipTable,
} from "./tables.ts";

/**
 * Points the cached tables to the ENI without reading them first, so that a failover does not wait for a list that
 * hardly ever changes. Failures are ignored: a later read shows the tables that are still wrong.
 */
export async function pointCachedRoutes(ec2: Ec2, route: VipRoute, { memory, signal }: ReadContext): Promise<void> {
  await writeAll(ec2, route, cachedTables(route, memory), signal);
}

/**
 * Points every table in `tables` to the ENI, and resolves once a read confirms it. Writes only the tables that point
 * elsewhere, in parallel. Repeats the write if a read still shows another target, because a delayed call of the former
 * active server may have overwritten it. Gives up at the deadline of `signal`.
 */
export async function pointRoutes(
  ec2: Ec2,
  route: VipRoute,
  tables: readonly VipTable[],
  options: ReadContext & { log: PluginLog; ahead: boolean },
): Promise<void> {
  const { signal, log } = options;
  let stray = strayTables(tables, route);
  // `pointCachedRoutes` ran concurrently with the read of `tables`, which may therefore still show the old target.
  if (options.ahead && stray.length > 0) stray = await readStray(ec2, route, stray, options);
  let failures = new Map<string, unknown>();
  try {
    for (let round = 1; stray.length > 0; round++) {
      failures = await writeAll(ec2, route, stray, signal);
      throwOnPermanentFailure(route, failures);
      stray = await readStray(ec2, route, stray, options);
      for (const table of stray) {
        log.debug(`${table.id} still routes ${route.ip} to ${targetOf(table, route.ip) ?? "nowhere"}`);
      }
      // EC2 is eventually consistent.
      if (stray.length > 0) await backoff(round, signal);
    }
  } catch (error) {
    if (!signal.aborted) throw error;
  }
  if (stray.length > 0) throw strayFault(route, stray, failures, signal);
  const skipped = skippedTables(tables, route);
  for (const table of tables) {
    if (skipped.includes(table)) {
      log.warn(`${table.id} has no route for ${hostBlock(route.ip)}, so Baton does not update that table`);
    } else log.info(`${table.id} routes ${hostBlock(route.ip)} to ${route.eni}`);
  }
}

/** Returns the tables that still point elsewhere; the previous list when EC2 can't be read. */
async function readStray(
  ec2: Ec2,
  route: VipRoute,
  before: VipTable[],
  context: ReadContext & { log: PluginLog },
): Promise<VipTable[]> {
  const { signal, log } = context;
  try {
    return strayTables(await readVipTables(ec2, route, context), route);
  } catch (error) {
    if (signal.aborted || isPermanent(error)) throw error;
    log.debug(`the routes of ${route.ip} could not be read back: ${(error as Fault).message}`);
    return before;
  }
}

/** Writes all tables in parallel. Returns the failures by table. */
async function writeAll(
  ec2: Ec2,
  route: VipRoute,
  tables: readonly VipTable[],
  signal: AbortSignal,
): Promise<Map<string, unknown>> {
  const failures = new Map<string, unknown>();
  await Promise.all(tables.map(async (table) => {
    try {
      await write(clientFor(ec2, table), route, table, signal);
    } catch (error) {
      failures.set(table.id, error);
    }
  }));
  signal.throwIfAborted();
  return failures;
}

async function write(ec2: Ec2, route: VipRoute, table: VipTable, signal: AbortSignal): Promise<void> {
  const change = { tableId: table.id, destination: hostBlock(route.ip), eniId: route.eni };
  // This table is configured, or needs a change. If EC2 refuses the call, its own message is reported.
  if (stepOf(route, table, [table.id]) === "replace" || !route.createRoute) {
    return await ec2.replaceRoute(change, { signal });
  }
  try {
    await ec2.createRoute(change, { signal });
  } catch (error) {
    // Either the read was too stale to show the route, or an earlier attempt succeeded and its response was lost.
    if (signal.aborted || !(error instanceof Fault && error.symptom === "route-exists")) throw error;
    await ec2.replaceRoute(change, { signal });
  }
}

/**
 * Throws for failures that a retry does not change (denied, not found). Temporary ones (throttled, timed out) get
 * another round.
 */
function throwOnPermanentFailure(route: VipRoute, failures: Map<string, unknown>): void {
  const permanent = [...failures].filter(([, error]) => isPermanent(error));
  const [first] = permanent;
  if (first === undefined) return;
  const [, error] = first;
  const { symptom, remedy } = error instanceof Fault ? error : { symptom: undefined, remedy: "" };
  throw new Fault(
    error instanceof Fault ? error.code : FAULT_CODES.internal,
    `${permanent.length} route table(s) could not be pointed to ${route.eni}: ${list(permanent)}`,
    { symptom, remedy, cause: error },
  );
}

function strayFault(
  route: VipRoute,
  stray: readonly VipTable[],
  failures: Map<string, unknown>,
  signal: AbortSignal,
): Fault {
  const places = stray.map(({ id }) =>
    [id, failures.get(id) ?? "updated, but EC2 does not show the change yet"] as const
  );
  return new Fault(
    FAULT_CODES.timeout,
    `timed out before EC2 confirmed that the route for ${route.ip} points to ${route.eni} in these route tables: ` +
      `${list(places)}`,
    {
      symptom: "endpoint-silent",
      remedy: "check that the EC2 endpoint is reachable and that no other cluster uses the same VIP",
      uncertain: true,
      cause: signal.reason,
    },
  );
}

function list(places: readonly (readonly [string, unknown])[]): string {
  return places.map(([id, why]) => `${id} (${why instanceof Error ? why.message : why})`).join(", ");
}
