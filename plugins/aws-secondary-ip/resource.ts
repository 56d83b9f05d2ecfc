/**
 * The `aws-secondary-ip` resource: a secondary private address that moves to the network interface (ENI) of the active
 * server. All servers have to be in one subnet, and so in one availability zone; for several zones, use `aws-vip`.
 *
 * @module
 */
import type { Ec2, NetworkInterface } from "../../core/aws/ec2.ts";
import type { ActivateContext, DeactivateContext, PluginContext, ResourcePlugin } from "../../core/plugin/contract.ts";
import { Fault, FAULT_CODES } from "../../core/base/fault.ts";
import { cidrContains, unusable } from "../../core/base/ip_address.ts";
import {
  candidateNics,
  cidrsOf,
  eniLinkFault,
  freshCidrs,
  freshInterface,
  localNic,
  networkInterface,
} from "../lib/eni_cache.ts";
import { releaseInCloud } from "../lib/cloud_release.ts";
import { pointHere, staysInCloud } from "../lib/cloud_address.ts";
import { type AwsSecondaryIpOptions, ENI, NIC, SECONDARY_IP } from "../lib/aws_options.ts";
import { locateEni, ownInterface } from "../lib/own_eni.ts";
import { SECONDARY_IP_READ_PERMISSIONS, secondaryIpPreflight, secondaryIpWritePermissions } from "./preflight.ts";
import { removeLocalAddress } from "../lib/client_connections.ts";

const awsSecondaryIp: ResourcePlugin<AwsSecondaryIpOptions> = {
  kind: "resource",
  description:
    "A secondary private IP address that moves with the group between network interfaces in the same subnet.",
  address: true,
  claims: [
    { what: "IP address", options: ["ip"], within: "cluster" },
    { what: "secondary private IP", options: ["ip"], within: "cluster" },
  ],
  options: { ip: SECONDARY_IP, eni: ENI, nic: NIC },
  defaults: { activateTimeoutMs: 60_000, deactivateTimeoutMs: 30_000, activateRetries: 3 },

  validate: ({ ip }) => unusable(ip) === undefined ? [] : [unusable(ip)!],

  async prepare(context) {
    const ec2 = await context.ec2();
    await freshCidrs(ec2, (await freshInterface(ec2, context.options.eni, context)).subnetId, context);
    const eni = await ownInterface(ec2, context, context.os.nics(context.signal));
    await assertMovableAddress(ec2, eni, context);
  },

  async activate(context) {
    const { options, signal, log, os } = context;
    const ec2 = await context.ec2();
    await assign(ec2, context, async (isKnown) => {
      const listed = os.nics(signal);
      const eni = await (isKnown ? networkInterface(ec2, options.eni, context) : ownInterface(ec2, context, listed));
      if (!isKnown) await assertMovableAddress(ec2, eni, context);
      // Configure the address first, so that it is ready when the assignment directs packets here.
      const nic = localNic(await listed, options, eni).name;
      await os.addAddress(nic, options.ip, signal);
      log.info(`${options.ip} is on ${nic}`);
    });
  },

  async deactivate(context) {
    const { options } = context;
    await removeLocalAddress(context, { copies: true });
    // EC2 has no dry run that would show whether the next server can get the address. It does not need the release.
    if (staysInCloud(context) || (context.cloudAddress && context.reason === "failover")) return;
    // This server no longer responds on the address, so a leftover assignment is harmless.
    await releaseInCloud(options.ip, options.eni, context, (within) => unassign(context, within), true);
  },

  repair: {
    symptoms: ["secondary-ip-elsewhere"],
    async run(context) {
      const ec2 = await context.ec2();
      const prepare = async (): Promise<void> => void await ownInterface(ec2, context, context.os.nics(context.signal));
      await assign(ec2, context, prepare, { isRepair: true });
    },
  },

  leadsHere: isAssigned,

  probeCloud: isAssigned,

  stopTraits: ({ ip }) => ({ fencedBy: "routed-address", occupies: { kind: "address", name: ip } }),

  async stopPlan(context) {
    const nics = await candidateNics(context);
    return { stop: nics.map((nic) => context.os.removeAddressCommand(nic, context.options.ip)) };
  },

  standbyFault: eniLinkFault,

  preflight: (context) => secondaryIpPreflight(context),

  permissions: (options) => [...SECONDARY_IP_READ_PERMISSIONS, ...secondaryIpWritePermissions(options)],

  companion: (options) => ({ type: "aws-secondary-ip", options: { ...options } }),
};

export default awsSecondaryIp;

/** Returns true when the ENI has the address. */
export function hasAddress(eni: NetworkInterface, ip: string): boolean {
  return eni.privateIps.includes(ip) || eni.ipv6Addresses.includes(ip);
}

async function isAssigned({ options, signal, ec2 }: PluginContext<AwsSecondaryIpOptions>): Promise<boolean> {
  return hasAddress(await (await ec2()).networkInterface(options.eni, { signal }), options.ip);
}

async function assign(
  ec2: Ec2,
  context: PluginContext<AwsSecondaryIpOptions>,
  prepare: (isKnown: boolean) => Promise<void>,
  { isRepair = false } = {},
): Promise<void> {
  const { options: { ip, eni: eniId }, log } = context;
  await pointHere(context, {
    what: `the assignment of ${ip} to ${eniId}`,
    api: "EC2",
    isRepair,
    prepare,
    async point(signal) {
      const { vpcId } = await networkInterface(ec2, eniId, { ...context, signal });
      await ec2.assignAddress({ eniId, vpcId, ip }, { signal });
      log.info(`${ip} is assigned to ${eniId}`);
    },
    read: (within) => isAssigned({ ...context, signal: within }),
  });
}

async function assertMovableAddress(
  ec2: Ec2,
  eni: NetworkInterface,
  context: PluginContext<AwsSecondaryIpOptions> | ActivateContext<AwsSecondaryIpOptions>,
): Promise<void> {
  const { ip } = context.options;
  const cidrs = await cidrsOf(ec2, eni.subnetId, context);
  if (ip === eni.privateIp) {
    throw new Fault(
      FAULT_CODES.address,
      `${ip} is the primary address of ${eni.id}, and a primary address can't be moved`,
      {
        symptom: "secondary-ip-elsewhere",
        remedy: `choose an unused address in ${cidrs.join(", ")}`,
      },
    );
  }
  if (cidrs.some((cidr) => cidrContains(cidr, ip))) return;
  throw new Fault(
    FAULT_CODES.address,
    `${ip} is outside ${eni.subnetId} (${cidrs.join(", ")}), the subnet of ${eni.id}`,
    {
      symptom: "secondary-ip-elsewhere",
      remedy: "move all servers to the subnet of the address, or use the type aws-vip for servers in several subnets",
    },
  );
}

async function unassign(context: DeactivateContext<AwsSecondaryIpOptions>, signal: AbortSignal): Promise<void> {
  const { options } = context;
  const ec2 = await context.ec2();
  const { eni, here, description } = await locateEni(ec2, { ...context, signal }, context.os.nics(signal));
  // The ENI belongs to another server, which may be using the address.
  if (here === false) return context.log.warn(`${options.ip} was left unchanged: ${description}`);
  // Only possible with a wrong configuration; the primary address must never be touched.
  if (options.ip === eni.privateIp) return;
  await ec2.unassignAddress({ eniId: eni.id, vpcId: eni.vpcId, ip: options.ip }, { signal });
  context.cloudAddress?.report("elsewhere");
  // A delayed call of this server may have assigned it again. That matters only if no other server takes it over.
  if (context.reason !== "stop" || !hasAddress(await ec2.networkInterface(eni.id, { signal }), options.ip)) return;
  const message = `${options.ip} is still assigned to ${eni.id}`;
  throw new Fault(FAULT_CODES.timeout, message, { symptom: "too-early", uncertain: true });
}
