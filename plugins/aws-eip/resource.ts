/**
 * The `aws-eip` resource: an Elastic IP (EIP), a public address that is associated with the network interface (ENI) of
 * the active server.
 *
 * @module
 */
import type { Ec2, ElasticIp } from "../../core/aws/ec2.ts";
import { isPermanent } from "../../core/aws/failure.ts";
import { ClientCache } from "../lib/aws_store_options.ts";
import type { DeactivateContext, PluginContext, ResourcePlugin } from "../../core/plugin/contract.ts";
import { Fault, FAULT_CODES } from "../../core/base/fault.ts";
import { releaseInCloud } from "../lib/cloud_release.ts";
import { together } from "../../core/base/deadline.ts";
import { briefly, pointHere, staysInCloud } from "../lib/cloud_address.ts";
import { type AwsEipOptions, EIP_OPTIONS } from "../lib/aws_options.ts";
import { eniLinkFault, freshInterface } from "../lib/eni_cache.ts";
import { configurePrivateIp } from "./private_ip.ts";
import { targetOf } from "./plan.ts";
import { locateEni, ownInterface } from "../lib/own_eni.ts";
import { EIP_READ_PERMISSIONS, eipPreflight, eipWritePermissions } from "./preflight.ts";
import { releasePublicAddress } from "../lib/client_connections.ts";

/** Maps an allocation ID to the latest association that this server made, which is removed if EC2 can't be read. */
const OWN_ASSOCIATIONS = new ClientCache<Map<string, string>>();

const awsEip: ResourcePlugin<AwsEipOptions> = {
  kind: "resource",
  description:
    "An Elastic IP that moves with the group: Baton associates it with the active server's network interface.",
  address: true,
  cloudOnly: true,
  claims: [
    { what: "Elastic IP", options: ["allocation"], within: "cluster" },
    // Each address of an interface can have one Elastic IP; without privateIp that is the primary address.
    { what: "place for an Elastic IP", options: ["eni", "privateIp"], within: "cluster" },
  ],
  options: EIP_OPTIONS,
  defaults: { activateTimeoutMs: 60_000, deactivateTimeoutMs: 30_000, activateRetries: 3 },

  validate: ({ privateIp }) =>
    privateIp?.includes(":") ? [`privateIp is ${privateIp}: an Elastic IP needs an IPv4 address`] : [],

  async prepare(context) {
    const { options, signal } = context;
    const ec2 = await context.ec2();
    // Checks that both ids exist long before a failover needs them, and opens the connection to EC2.
    await together([freshInterface(ec2, options.eni, context), ec2.elasticIp(options.allocation, { signal })]);
    await ownInterface(ec2, context, context.os.nics(signal));
  },

  async activate(context) {
    await associate(context);
    // Only now is the address this server's.
    await configurePrivateIp(context);
  },

  repair: { symptoms: ["elastic-ip-elsewhere"], run: (context) => associate(context, { isRepair: true }) },

  async leadsHere({ options, signal, ec2 }) {
    return isInPlace(await (await ec2()).elasticIp(options.allocation, { signal }), options);
  },

  /** Without the private address, which an earlier resource of the group may have yet to assign. */
  async probeCloud({ options: { allocation: allocationId, eni: eniId }, signal, inspect }) {
    await (await inspect()).attempt({ action: "AssociateAddress", allocationId, eniId }, { signal });
  },

  async deactivate(context) {
    if (staysInCloud(context)) return;
    const { allocation, eni } = context.options;
    // The call may cut off this server's own access to EC2. A leftover address that leads to no service is harmless, so
    // a failure must not escalate to shutting down the machine.
    await releaseInCloud(allocation, eni, context, (signal) => release(context, signal), true);
  },

  stopTraits: () => ({ fencedBy: "cloud", needsAgent: true }),

  standbyFault: eniLinkFault,

  preflight: (context) => eipPreflight(context, true),

  permissions: (options) => [...EIP_READ_PERMISSIONS, ...eipWritePermissions(options)],

  companion: (options) => ({ type: "aws-eip", options: { ...options } }),
};

export default awsEip;

/** Returns true if the EIP is associated as the options specify. */
export function isInPlace(eip: ElasticIp, { eni, privateIp }: AwsEipOptions): boolean {
  return eip.eniId === eni && (privateIp === undefined || eip.privateIp === privateIp);
}

async function associate(context: PluginContext<AwsEipOptions>, { isRepair = false } = {}): Promise<void> {
  const { options, signal, log } = context;
  const ec2 = await context.ec2();
  await pointHere(context, {
    what: `the association of ${options.allocation} with ${options.eni}`,
    api: "EC2",
    isRepair,
    async prepare(isKnown) {
      if (!isKnown) await ownInterface(ec2, context, context.os.nics(signal));
    },
    async point(within) {
      const association = await ec2.associateAddress(targetOf(options), { signal: within });
      ownAssociationsOf(context).set(options.allocation, association);
    },
    async read(within) {
      const own = ownAssociationsOf(context), before = own.get(options.allocation);
      const eip = await ec2.elasticIp(options.allocation, { signal: within });
      if (!isInPlace(eip, options)) return false;
      // Also recorded after a call whose response was lost. A call that has ended during the read is newer.
      if (eip.associationId !== undefined && own.get(options.allocation) === before) {
        own.set(options.allocation, eip.associationId);
      }
      log.info(`${eip.publicIp} is associated with ${options.eni} (${eip.associationId})`);
      return true;
    },
  });
}

/** Resolves with whether EC2 would associate the EIP again. Otherwise a release might leave it with no server. */
async function mayReturn(
  { reason, cloudAddress }: DeactivateContext<AwsEipOptions>,
  signal: AbortSignal,
): Promise<boolean> {
  if (reason === "emergency-stop" || !cloudAddress?.leadsHere) return true;
  return await briefly(signal, (within) => cloudAddress.probe(within).then(() => true)).catch(() => true) ?? false;
}

function ownAssociationsOf({ memory }: Pick<PluginContext, "memory">): Map<string, string> {
  return OWN_ASSOCIATIONS.of(memory, null, () => new Map());
}

/**
 * Removes the association of the EIP with our ENI, and no other. The call names the association id, which is never
 * reused, so an association that the next active server makes meanwhile is safe.
 */
async function release(context: DeactivateContext<AwsEipOptions>, signal: AbortSignal): Promise<void> {
  const { options, log } = context;
  const ec2 = await context.ec2();
  const rememberedId = ownAssociationsOf(context).get(options.allocation);
  if (rememberedId === undefined) {
    const { here, description } = await locateEni(ec2, { ...context, signal }, context.os.nics(signal));
    // An association with the ENI of another server belongs to that server.
    if (here === false) return log.warn(`${options.allocation} was left unchanged: ${description}`);
  }
  const owned = ownAssociation(ec2, options, rememberedId, signal);
  // Awaited only if it is needed.
  owned.catch(() => {});
  if (!await mayReturn(context, signal)) {
    return log.warn(`${options.allocation} stays with ${options.eni}, because EC2 does not answer`);
  }
  const { associationId, privateIp } = await owned;
  if (associationId === undefined) return log.info(`${options.allocation} is not associated with ${options.eni}`);
  await releasePublicAddress(
    { ...context, signal },
    privateIp,
    () => ec2.disassociateAddress(associationId, { signal }),
  );
  context.cloudAddress?.report("elsewhere");
  ownAssociationsOf(context).delete(options.allocation);
  await assertNotReassociated(ec2, options, associationId, signal);
  log.info(`${options.allocation} was disassociated from ${options.eni}`);
}

/**
 * Throws if the EIP has a new association with this ENI, which a delayed call of this server may have made. The removed
 * association (`removedId`) is ignored: it is gone, even if a stale read still shows it.
 */
async function assertNotReassociated(
  ec2: Ec2,
  { allocation, eni }: AwsEipOptions,
  removedId: string,
  signal: AbortSignal,
) {
  let eip: ElasticIp;
  try {
    eip = await ec2.elasticIp(allocation, { signal });
  } catch (error) {
    signal.throwIfAborted();
    if (isPermanent(error)) throw error;
    return;
  }
  if (eip.eniId !== eni || eip.associationId === removedId) return;
  throw new Fault(
    FAULT_CODES.requestFailed,
    `${allocation} was disassociated from ${eni}, but another request has associated it again`,
    {
      symptom: "taken",
      uncertain: true,
    },
  );
}

async function ownAssociation(
  ec2: Ec2,
  options: AwsEipOptions,
  rememberedId: string | undefined,
  signal: AbortSignal,
): Promise<Pick<ElasticIp, "associationId" | "privateIp">> {
  try {
    const eip = await ec2.elasticIp(options.allocation, { signal });
    // EC2 may still show the state before our own association. The id that we created is ours wherever it is.
    return eip.eniId === options.eni ? eip : { associationId: rememberedId };
  } catch (error) {
    if (rememberedId === undefined || signal.aborted) throw error;
    return { associationId: rememberedId };
  }
}
