/**
 * The `aws-vip` monitor: checks that the virtual IP is on this server, and that its routes point to this server.
 *
 * @module
 */
import type { MonitorPlugin, PluginContext } from "../../core/plugin/contract.ts";
import { FAULT_CODES } from "../../core/base/fault.ts";
import type { Symptom } from "../../core/base/symptom.ts";
import { normal, unknownVerdict, type Verdict } from "../../core/plugin/verdict.ts";
import { together } from "../../core/base/deadline.ts";
import { VIP_READ_PERMISSIONS, vipPreflight } from "./preflight.ts";
import { addressLosses } from "../lib/local_address.ts";
import { ownershipVerdict } from "../lib/own_eni.ts";
import { type AwsVipOptions, VIP_OPTIONS } from "../lib/aws_options.ts";
import { noTableFault, readVipTables, skippedTables, strayTables, targetOf, type VipTable } from "./tables.ts";
import { lostRoutes, rememberRoutes } from "./lost_routes.ts";

const awsVip: MonitorPlugin<AwsVipOptions> = {
  kind: "monitor",
  observes: "infrastructure",
  description:
    "Checks that the virtual IP is on this server, that all its routes point to this server, and that the network " +
    "interface accepts its traffic.",
  options: VIP_OPTIONS,
  // The interval applies only to EC2 calls; the local address is checked every 5 s. EXPRESSCLUSTER uses 60 s and 180 s,
  // because each of its checks runs the AWS CLI once or twice. Baton's check is one call of a few hundred milliseconds,
  // so it finds a stolen route in half the time, at the same load on EC2.
  defaults: { intervalMs: 30_000, timeoutMs: 20_000, retries: 1, startDelayMs: 0, timing: "active" },

  preflight: (context) => vipPreflight(context, false),

  permissions: () => VIP_READ_PERMISSIONS,

  look: checkAddress,

  events: addressLosses,

  async check(context) {
    const { signal } = context;
    // The local result takes precedence, because it is certain even if EC2 does not respond.
    const [local, routes, eni] = await Promise.all([checkAddress(context), checkRoutes(context), checkEni(context)]);
    signal.throwIfAborted();
    if (local.status === "error") return local;
    // The ENI comes first: if it belongs to another server, the routes to it only appear correct.
    return [eni, routes].find(({ status }) => status === "error") ??
      [routes, eni].find(({ status }) => status !== "normal") ?? local;
  },
};

export default awsVip;

async function checkAddress({ options, os, signal }: PluginContext<AwsVipOptions>): Promise<Verdict> {
  try {
    const nics = await os.nics(signal);
    const holder = nics.find((nic) => nic.addresses.some((address) => address.ip === options.ip));
    if (holder !== undefined && (options.nic === undefined || options.nic === holder.name)) {
      return normal(`${options.ip} is on ${holder.name} and routed to ${options.eni}`);
    }
    const where = holder === undefined ? "not on any network interface of this server" : `on ${holder.name}`;
    const message = `the VIP ${options.ip} is ${where}`;
    return { status: "error", code: FAULT_CODES.address, symptom: "address-gone", message };
  } catch (error) {
    return unknownVerdict(error);
  }
}

/**
 * Checks the ENI, never from the cache: with the source/destination check on, all else looks right but no packet
 * arrives.
 */
async function checkEni({ options, signal, ...context }: PluginContext<AwsVipOptions>): Promise<Verdict> {
  try {
    const ec2 = await context.ec2();
    const [ownership, { sourceDestCheck }] = await together([
      ownershipVerdict(ec2, { options, signal, ...context }, context.os.nics(signal)),
      ec2.networkInterface(options.eni, { signal }),
    ]);
    if (ownership.status !== "normal") return ownership;
    if (!sourceDestCheck) return normal(`${options.eni} accepts packets for ${options.ip}`);
    return {
      status: "warning",
      code: FAULT_CODES.sourceDestCheck,
      symptom: "source-dest-check",
      message:
        `the source/destination check of ${options.eni} is on, so EC2 drops packets for ${options.ip}; turn the ` +
        "check off",
    };
  } catch (error) {
    return unknownVerdict(error);
  }
}

async function checkRoutes(context: PluginContext<AwsVipOptions>): Promise<Verdict> {
  const { options } = context;
  let tables: VipTable[];
  try {
    tables = await readVipTables(await context.ec2(), options, context);
  } catch (error) {
    return unknownVerdict(error);
  }
  if (tables.length === 0) return changed("route-gone", noTableFault(options).message);
  rememberRoutes(context, tables);
  const stray = strayTables(tables, options);
  if (stray.length === 0) return await checkLost(context, tables).catch(unknownVerdict);
  const places = stray.map((table) => `${table.id} points to ${targetOf(table, options.ip) ?? "no network interface"}`);
  return changed(
    stray.every((table) => targetOf(table, options.ip) === undefined) ? "route-gone" : "route-elsewhere",
    `the routing for the VIP ${options.ip} was changed: ${places.join(", ")} instead of ${options.eni}; ` +
      "check whether another cluster uses the same VIP",
  );
}

/**
 * Checks for tables that lack the route. Only a warning: no restart or failover restores such a route, and both would
 * disrupt the other clients.
 */
async function checkLost(context: PluginContext<AwsVipOptions>, tables: readonly VipTable[]): Promise<Verdict> {
  const { ip, eni } = context.options;
  const skipped = skippedTables(tables, context.options).map(({ id }) => id);
  const lost = [...new Set([...skipped, ...await lostRoutes(await context.ec2(), context, tables)])];
  if (lost.length === 0) return normal(`${tables.length} route table(s) point to ${eni}`);
  const message = `the route for the VIP ${ip} is missing from ${lost.join(", ")}, so clients in subnets that ` +
    `are routed by ${lost.join(", ")} can't reach the VIP; add the route with the target ${eni}, or, if it was ` +
    "removed on purpose, list the remaining route tables in the option `tables`";
  return { status: "warning", code: FAULT_CODES.routeChanged, symptom: "route-gone", message };
}

function changed(symptom: Symptom, message: string): Verdict {
  return { status: "error", code: FAULT_CODES.routeChanged, symptom, message };
}
