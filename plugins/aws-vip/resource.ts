/**
 * The `aws-vip` resource: a virtual IP (VIP) outside the VPC's CIDR blocks, configured on the NIC of the active server.
 * The VPC's route tables point its /32 (IPv6: /128) to that server's network interface (ENI).
 *
 * @module
 */
import type { Ec2 } from "../../core/aws/ec2.ts";
import type { Nic } from "../../core/os/machine_state.ts";
import type { ActivateContext, PluginContext, ResourcePlugin } from "../../core/plugin/contract.ts";
import { Fault, FAULT_CODES } from "../../core/base/fault.ts";
import { cidrContains, unusable } from "../../core/base/ip_address.ts";
import { gotNoAnswer } from "../../core/plugin/cloud_address.ts";
import { briefly, pointHere } from "../lib/cloud_address.ts";
import {
  candidateNics,
  cidrsOf,
  eniLinkFault,
  freshCidrs,
  freshInterface,
  localNic,
  networkInterface,
} from "../lib/eni_cache.ts";
import { together } from "../../core/base/deadline.ts";
import { retryUntilDeadline } from "../lib/retry.ts";
import { type AwsVipOptions, VIP_OPTIONS } from "../lib/aws_options.ts";
import { ownInterface } from "../lib/own_eni.ts";
import { switchOffCheck, warnOfCheck } from "../lib/source_dest_check.ts";
import { VIP_READ_PERMISSIONS, vipPreflight, vipWritePermissions } from "./preflight.ts";
import { probeRoutes } from "./probe.ts";
import { RouteChange } from "./routes.ts";
import { readVipTables, strayTables, tableProblems } from "./tables.ts";
import { removeLocalAddress } from "../lib/client_connections.ts";
import { forgetListed, rememberRoutes } from "./lost_routes.ts";

const awsVip: ResourcePlugin<AwsVipOptions> = {
  kind: "resource",
  description: "A virtual IP address that moves with the group: Baton rewrites its routes in the VPC.",
  address: true,
  claims: [{ what: "IP address", options: ["ip"], within: "cluster" }],
  options: {
    ...VIP_OPTIONS,
    sourceDestCheck: {
      type: "string",
      oneOf: ["warn", "disable"],
      default: "warn",
      description: "what Baton does if it moves the VIP to a network interface whose source/destination check is " +
        "enabled: `warn` logs a warning, and `disable` turns the check off",
    },
  },
  defaults: { activateTimeoutMs: 60_000, deactivateTimeoutMs: 10_000, activateRetries: 3 },

  validate: (options) => [...(unusable(options.ip) ? [unusable(options.ip)!] : []), ...tableProblems(options)],

  async prepare(context) {
    const { options } = context;
    forgetListed(context);
    const ec2 = await context.ec2();
    const [, cidrs, tables] = await together([
      freshInterface(ec2, options.eni, context),
      freshCidrs(ec2, options.vpc, context),
      readVipTables(ec2, options, context),
    ]);
    const eni = await ownInterface(ec2, context, context.os.nics(context.signal));
    rememberRoutes(context, tables);
    assertOutsideVpc(options, cidrs);
    if (eni.sourceDestCheck && options.sourceDestCheck !== "disable") warnOfCheck(context);
  },

  async preactivate(context) {
    const { options, os, signal, cloudAddress } = context;
    if (cloudAddress?.leadsHere) return false;
    const ec2 = await context.ec2(), routes = new RouteChange(ec2, context);
    const [nic] = await together([findNic(context, ec2), routes.findTables()]);
    // Move the routes early only if this server drops the packets until it has the address, as the old server does.
    if (!await os.discardsTraffic?.(nic, options.ip, signal)) return false;
    try {
      await routes.point(signal);
    } catch (error) {
      if (gotNoAnswer(error)) cloudAddress?.failed(error);
      return false;
    }
    cloudAddress?.report("accepted");
    return true;
  },

  async activate(context) {
    const ec2 = await context.ec2(), routes = new RouteChange(ec2, context);
    const prepare = async (isKnown: boolean): Promise<void> => {
      const [nic] = await together([findNic(context, ec2, isKnown), isKnown ? Promise.resolve() : routes.findTables()]);
      // Add the address first, so that it is ready when the routes direct packets here.
      await addLocalAddress(context, nic);
    };
    await withoutSourceDestCheck(ec2, context, pointHere(context, { ...routes, prepare }));
  },

  repair: {
    symptoms: ["route-elsewhere", "route-gone"],
    async run(context) {
      const ec2 = await context.ec2();
      const prepare = async (): Promise<void> => void await ownInterface(ec2, context, context.os.nics(context.signal));
      await pointHere(context, { ...new RouteChange(ec2, context), prepare, isRepair: true });
    },
  },

  async leadsHere(context) {
    const tables = await readVipTables(await context.ec2(), context.options, context);
    return tables.length > 0 && strayTables(tables, context.options).length === 0;
  },

  probeCloud: probeRoutes,

  /** Local and quick. The routes stay unchanged until the next active server points them to itself. */
  deactivate: removeLocalAddress,

  stopTraits: ({ ip }) => ({ fencedBy: "routed-address", occupies: { kind: "address", name: ip } }),

  async stopPlan(context) {
    const nics = await candidateNics(context);
    return { stop: nics.map((nic) => context.os.removeAddressCommand(nic, context.options.ip)) };
  },

  standbyFault: eniLinkFault,

  preflight: (context) => vipPreflight(context, true),

  permissions: (options) => [...VIP_READ_PERMISSIONS, ...vipWritePermissions(options)],

  companion: ({ sourceDestCheck: _, ...options }) => ({ type: "aws-vip", options }),
};

export default awsVip;

/**
 * Switches the source/destination check off while `pointing` runs, if the options ask for that. The check is usually off
 * already, so if EC2 does not answer soon, that continues after the start.
 */
async function withoutSourceDestCheck(
  ec2: Ec2,
  context: ActivateContext<AwsVipOptions>,
  pointing: Promise<void>,
): Promise<void> {
  const { options: { eni, sourceDestCheck }, log, afterwards } = context;
  if (sourceDestCheck !== "disable" || context.isKept) return await pointing;
  const what = `switching off the source/destination check of ${eni}`;
  const switchOff = (signal: AbortSignal): Promise<boolean> =>
    retryUntilDeadline(what, { signal, log }, () => switchOffCheck(ec2, { ...context, signal })).then(() => true);
  const [, isOff] = await together([
    pointing,
    afterwards ? briefly(context.signal, switchOff) : switchOff(context.signal),
  ]);
  if (!isOff) afterwards?.(async (signal) => void await switchOff(signal));
}

/** Returns the NIC of the ENI. With `isKnown`, the VIP has worked on this server, so nothing is asked of AWS again. */
async function findNic(context: PluginContext<AwsVipOptions>, ec2: Ec2, isKnown = false): Promise<string> {
  const { options, os, signal } = context;
  const listed = os.nics(signal);
  const [eni, cidrs, nics] = await together([
    isKnown ? networkInterface(ec2, options.eni, context) : ownInterface(ec2, context, listed),
    isKnown ? Promise.resolve([]) : cidrsOf(ec2, options.vpc, context),
    listed,
  ]);
  assertOutsideVpc(options, cidrs);
  assertNotStatic(options, nics);
  const nic = localNic(nics, options, eni);
  if (eni.sourceDestCheck && options.sourceDestCheck !== "disable") warnOfCheck(context);
  return nic.name;
}

async function addLocalAddress(
  { options, os, signal, log }: ActivateContext<AwsVipOptions>,
  nic: string,
): Promise<void> {
  await os.addAddress(nic, options.ip, signal);
  log.info(`${options.ip} is on ${nic}`);
}

function assertOutsideVpc({ ip, vpc }: AwsVipOptions, cidrs: readonly string[]): void {
  const block = cidrs.find((cidr) => cidrContains(cidr, ip));
  if (block === undefined) return;
  throw new Fault(FAULT_CODES.address, `the VIP ${ip} is inside ${block}, a CIDR block of ${vpc}`, {
    symptom: "vip-in-vpc",
    remedy: `choose an address outside ${cidrs.join(", ")}`,
  });
}

/**
 * Throws if the VIP is in the operating system's own network configuration, which would put it on every server at once.
 * The fault code (12) means that the NIC's addresses are not configured as required; EXPRESSCLUSTER reports it for
 * DHCP, which Baton accepts.
 */
function assertNotStatic({ ip }: AwsVipOptions, nics: readonly Nic[]): void {
  const host = ip.includes(":") ? 128 : 32;
  for (const nic of nics) {
    const fixed = nic.addresses.find((address) => address.ip === ip && address.prefix !== host);
    if (!fixed) continue;
    throw new Fault(
      FAULT_CODES.nicAddress,
      `the VIP ${ip} is already configured on ${nic.name} outside Baton, with the prefix length /${fixed.prefix}`,
      {
        symptom: "address-configured",
        remedy:
          `remove ${ip} from the network configuration of this server; Baton adds the address on the active server`,
      },
    );
  }
}
