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
import { candidateNics, eniLinkFault, localNic, vpcCidrs } from "../lib/eni_cache.ts";
import { together } from "../../core/base/deadline.ts";
import { retryUntilDeadline } from "../lib/retry.ts";
import { type AwsVipOptions, VIP_OPTIONS } from "../lib/aws_options.ts";
import { ownInterface } from "../lib/own_eni.ts";
import { switchOffCheck, warnOfCheck } from "../lib/source_dest_check.ts";
import { VIP_READ_PERMISSIONS, vipPreflight, vipWritePermissions } from "./preflight.ts";
import { pointCachedRoutes, pointRoutes } from "./routes.ts";
import { cachedTables, noTableFault, readVipTables, tableProblems, type VipTable } from "./tables.ts";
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
    const [eni, cidrs, tables] = await together([
      ownInterface(ec2, context, context.os.nics(context.signal)),
      vpcCidrs(ec2, options.vpc, context),
      readVipTables(ec2, options, context),
    ]);
    rememberRoutes(context, tables);
    assertOutsideVpc(options, cidrs);
    if (eni.sourceDestCheck && options.sourceDestCheck !== "disable") warnOfCheck(context);
  },

  async preactivate(context) {
    const { options, os, signal, memory } = context;
    const ec2 = await context.ec2();
    const isKnown = cachedTables(options, memory).length > 0;
    const [nic] = await together([
      findNic(context, ec2),
      isKnown ? Promise.resolve() : readVipTables(ec2, options, context),
    ]);
    // Move the routes early only if this server drops the packets until it has the address, as the old server does.
    if (!await os.discardsTraffic?.(nic, options.ip, signal)) return false;
    await pointCachedRoutes(ec2, options, context);
    return true;
  },

  async activate(context) {
    const { options, signal, log, memory } = context;
    const ec2 = await context.ec2();
    if (context.isKept) return await addLocalAddress(context, await findNic(context, ec2));
    const { tables, ahead } = await retryUntilDeadline(
      `the activation of the VIP ${options.ip}`,
      context,
      () => beginActivation(ec2, context),
    );
    await pointRoutes(ec2, options, tables, { memory, signal, log, ahead });
  },

  repair: {
    symptoms: ["route-elsewhere", "route-gone"],
    async run(context) {
      const { options, signal, log, memory } = context;
      const ec2 = await context.ec2();
      const [tables] = await together([
        readVipTables(ec2, options, context),
        ownInterface(ec2, context, context.os.nics(signal)),
      ]);
      if (tables.length === 0) throw noTableFault(options);
      await pointRoutes(ec2, options, tables, { memory, signal, log, ahead: false });
    },
  },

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
 * Reads the route tables and adds the address. Returns the tables, and whether their routes were already written from
 * the cache (`ahead`). The caller then verifies and corrects the routes.
 */
async function beginActivation(
  ec2: Ec2,
  context: ActivateContext<AwsVipOptions>,
): Promise<{ tables: VipTable[]; ahead: boolean }> {
  const { options, memory } = context;
  const checked = options.sourceDestCheck === "disable" ? switchOffCheck(ec2, context) : Promise.resolve();
  const ahead = cachedTables(options, memory).length > 0;
  if (ahead) {
    const [tables] = await together([
      readVipTables(ec2, options, context),
      // Add the address first, so that it is ready when the routes direct packets here.
      findNic(context, ec2).then(async (nic) => {
        await addLocalAddress(context, nic);
        if (!await context.preactivated) await pointCachedRoutes(ec2, options, context);
      }),
      checked,
    ]);
    if (tables.length === 0) throw noTableFault(options);
    return { tables, ahead };
  }
  const [tables, nic] = await together([readVipTables(ec2, options, context), findNic(context, ec2), checked]);
  if (tables.length === 0) throw noTableFault(options);
  await addLocalAddress(context, nic);
  return { tables, ahead: await context.preactivated ?? false };
}

/** Returns the NIC of the ENI. After `prepare`, EC2's data comes from the cache. */
async function findNic(context: PluginContext<AwsVipOptions>, ec2: Ec2): Promise<string> {
  const { options, os, signal } = context;
  const listed = os.nics(signal);
  const [eni, cidrs, nics] = await together([
    ownInterface(ec2, context, listed),
    vpcCidrs(ec2, options.vpc, context),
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
