/**
 * Points the routes of a virtual IP (VIP) to one network interface (ENI), in all of its route tables. A "stray" table
 * is one whose route does not point there yet.
 *
 * @module
 */
import type { Ec2 } from "../../core/aws/ec2.ts";
import type { PluginContext } from "../../core/plugin/contract.ts";
import { isPermanent } from "../../core/aws/failure.ts";
import { Fault, FAULT_CODES } from "../../core/base/fault.ts";
import { hostBlock } from "../../core/base/ip_address.ts";
import type { CloudChange } from "../lib/cloud_address.ts";
import { stepOf, type VipRoute } from "./plan.ts";
import {
  cachedTables,
  clientFor,
  noTableFault,
  readVipTables,
  skippedTables,
  strayTables,
  targetOf,
  type VipTable,
} from "./tables.ts";

/** The routes of one VIP during one start or repair. */
export class RouteChange implements Pick<CloudChange, "what" | "api" | "point" | "read" | "notVisible"> {
  readonly api = "EC2";
  readonly what: string;
  /** The stray tables of the latest read; undefined before the first. */
  #stray: VipTable[] | undefined;

  constructor(private readonly ec2: Ec2, private readonly context: PluginContext<VipRoute>) {
    this.what = `the activation of the VIP ${context.options.ip}`;
  }

  /** Reads the tables, unless they are cached. Throws if there is none. */
  async findTables(signal = this.context.signal): Promise<void> {
    if (cachedTables(this.context.options, this.context).length === 0) await this.#readTables(signal);
  }

  /**
   * Writes the stray tables. Before the first read, it writes the cached ones, so that a failover does not wait for a list
   * that hardly ever changes.
   */
  readonly point = async (signal: AbortSignal): Promise<void> => {
    const { options } = this.context;
    await this.findTables(signal);
    const failures = await writeAll(this.ec2, options, this.#stray ?? cachedTables(options, this.context), signal);
    const passing = [...failures.values()].find((error) => !isPermanent(error));
    // A cached table may have been deleted. The read that follows shows whether a refusal matters.
    if (this.#stray === undefined && failures.size > 0) throw passing ?? this.notVisible();
    throwOnPermanentFailure(options, failures);
    if (passing) throw passing;
  };

  readonly read = async (signal: AbortSignal): Promise<boolean> => {
    const { options: route, log } = this.context;
    const tables = await this.#readTables(signal);
    for (const table of this.#stray!) {
      log.debug(`${table.id} still routes ${route.ip} to ${targetOf(table, route.ip) ?? "nowhere"}`);
    }
    if (this.#stray!.length > 0) return false;
    const skipped = skippedTables(tables, route);
    for (const table of tables) {
      if (skipped.includes(table)) {
        log.warn(`${table.id} has no route for ${hostBlock(route.ip)}, so Baton does not update that table`);
      } else log.info(`${table.id} routes ${hostBlock(route.ip)} to ${route.eni}`);
    }
    return true;
  };

  readonly notVisible = (): Fault => {
    const { options } = this.context, tables = this.#stray ?? cachedTables(options, this.context);
    return new Fault(
      FAULT_CODES.timeout,
      `EC2 has not confirmed that the route for ${options.ip} points to ${options.eni} in these route tables: ` +
        tables.map(({ id }) => id).join(", "),
      { symptom: "too-early", remedy: "check that no other cluster uses the same VIP", uncertain: true },
    );
  };

  async #readTables(signal: AbortSignal): Promise<VipTable[]> {
    const { options } = this.context;
    const tables = await readVipTables(this.ec2, options, { ...this.context, signal });
    if (tables.length === 0) throw noTableFault(options);
    this.#stray = strayTables(tables, options);
    return tables;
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

function list(places: readonly (readonly [string, unknown])[]): string {
  return places.map(([id, why]) => `${id} (${why instanceof Error ? why.message : why})`).join(", ");
}
