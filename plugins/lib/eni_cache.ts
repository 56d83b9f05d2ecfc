/**
 * Finds the local NIC that belongs to an EC2 network interface (ENI), and the CIDR blocks of its VPC and subnet. These
 * don't change while the agent runs, so they are cached, and a failover does not wait for them.
 *
 * @module
 */
import type { Ec2, NetworkInterface } from "../../core/aws/ec2.ts";
import type { PluginContext } from "../../core/plugin/contract.ts";
import { Fault, FAULT_CODES } from "../../core/base/fault.ts";
import type { Nic } from "../../core/os/machine_state.ts";
import type { PluginMemory } from "../../core/plugin/helpers.ts";
import { ClientCache } from "./aws_store_options.ts";
import { standbyLinkFault } from "./link.ts";

/** The cached responses. */
interface EniCache {
  enis: Map<string, NetworkInterface>;
  /** The CIDR blocks by VPC or subnet id. */
  cidrs: Map<string, string[]>;
}

const ENI_CACHE = new ClientCache<EniCache>();

const cacheOf = (memory: PluginMemory) => ENI_CACHE.of(memory, null, () => ({ enis: new Map(), cidrs: new Map() }));

/** The parts of the context that a lookup needs: the cache, and the signal of the call. */
type LookupContext = Pick<PluginContext, "memory" | "signal">;

/** Returns the ENI, from the cache if possible. */
export async function networkInterface(
  ec2: Ec2,
  eniId: string,
  { memory, signal }: LookupContext,
): Promise<NetworkInterface> {
  const { enis } = cacheOf(memory);
  const found = enis.get(eniId) ?? await ec2.networkInterface(eniId, { signal });
  enis.set(eniId, found);
  return found;
}

/** Reads the current state of the ENI from EC2, and updates the cache. */
export async function freshInterface(
  ec2: Ec2,
  eniId: string,
  { memory, signal }: LookupContext,
): Promise<NetworkInterface> {
  const found = await ec2.networkInterface(eniId, { signal });
  cacheOf(memory).enis.set(eniId, found);
  return found;
}

/** Returns the CIDR blocks of a subnet, from the cache if possible. */
export async function subnetCidrs(ec2: Ec2, subnetId: string, { memory, signal }: LookupContext): Promise<string[]> {
  const { cidrs } = cacheOf(memory);
  const found = cidrs.get(subnetId) ?? await ec2.subnetCidrs(subnetId, { signal });
  cidrs.set(subnetId, found);
  return found;
}

/** Returns the CIDR blocks of the VPC, from the cache if possible. */
export async function vpcCidrs(ec2: Ec2, vpcId: string, { memory, signal }: LookupContext): Promise<string[]> {
  const { cidrs } = cacheOf(memory);
  const found = cidrs.get(vpcId) ?? await ec2.vpcCidrs(vpcId, { signal });
  cidrs.set(vpcId, found);
  return found;
}

/** Options that name the NIC for an address. */
export interface NicOptions {
  eni: string;
  /** The name of the NIC, for machines where the hardware address does not identify it (bonds, bridges). */
  nic?: string;
}

/** Returns the local NIC that the options select. `eni` is only needed if they don't name the NIC. */
export function localNic(nics: readonly Nic[], options: NicOptions, eni: NetworkInterface): Nic {
  const names = nics.map((nic) => nic.name).join(", ") || "none";
  const found = nicOfEni(nics, options, eni);
  if (found !== undefined) return found;
  if (options.nic !== undefined) {
    throw new Fault(FAULT_CODES.requestFailed, `this server has no network interface ${options.nic}`, {
      symptom: "interface-elsewhere",
      remedy: `set the option \`nic\` to one of ${names}, or remove the option`,
    });
  }
  const instance = eni.instanceId === undefined
    ? "not attached to any instance"
    : `attached to the instance ${eni.instanceId}`;
  throw new Fault(
    FAULT_CODES.requestFailed,
    `${options.eni} was not found on the local server: no local network interface has its MAC address ${eni.mac}. ` +
      `According to EC2, the ENI is ${instance}`,
    {
      symptom: "interface-elsewhere",
      remedy: `set \`eni\` to an ENI of the local server, or set \`nic\` to a local interface (${names})`,
    },
  );
}

/** Returns the NIC that the options name, or else the one with the ENI's hardware address. */
export function nicOfEni(nics: readonly Nic[], { nic }: NicOptions, { mac }: { mac: string }): Nic | undefined {
  return nics.find((one) => nic === undefined ? one.mac !== "" && one.mac === mac : one.name === nic);
}

/** Returns a message if the ENI's NIC has no link, for a standby's `standbyFault`. Never calls EC2. */
export async function eniLinkFault(context: PluginContext<NicOptions>): Promise<string | undefined> {
  const eni = cacheOf(context.memory).enis.get(context.options.eni);
  return eni && await standbyLinkFault(context, (nics) => nicOfEni(nics, context.options, eni));
}

/**
 * Returns the NICs that may have an address of this ENI, without using the network: one when the ENI is cached,
 * otherwise all.
 */
export async function candidateNics(context: PluginContext<NicOptions>): Promise<string[]> {
  if (context.options.nic !== undefined) return [context.options.nic];
  const nics = (await context.os.nics(context.signal)).filter((nic) => nic.mac !== "");
  const mac = cacheOf(context.memory).enis.get(context.options.eni)?.mac;
  const own = nics.filter((nic) => nic.mac === mac);
  return (own.length > 0 ? own : nics).map((nic) => nic.name);
}
