/**
 * Configures the secondary private address to which an Elastic IP maps. EC2 delivers its packets, but Windows and many
 * Linux systems don't configure the address, and so drop them. It belongs to this server's ENI, so a stop never removes
 * it.
 *
 * @module
 */
import type { Nic } from "../../core/os/machine_state.ts";
import type { PluginContext } from "../../core/plugin/contract.ts";
import type { AwsEipOptions } from "../lib/aws_options.ts";
import { networkInterface, nicOfEni } from "../lib/eni_cache.ts";

/**
 * Returns the NIC that should have `privateIp`, if no NIC has it. Baton does not configure an ENI's primary address,
 * nor an ENI that has no NIC here, such as one in the network namespace of a container.
 */
export async function nicLackingPrivateIp(
  context: PluginContext<AwsEipOptions>,
  nics: readonly Nic[],
): Promise<Nic | undefined> {
  const { options, options: { privateIp } } = context;
  const holderOf = (wanted?: string): Nic | undefined =>
    nics.find(({ addresses }) => addresses.some(({ ip }) => ip === wanted));
  if (privateIp === undefined || holderOf(privateIp)) return undefined;
  const eni = await networkInterface(await context.ec2(), options.eni, context);
  return privateIp === eni.privateIp ? undefined : holderOf(eni.privateIp) ?? nicOfEni(nics, options, eni);
}

/** Adds `privateIp` to the NIC of the ENI, unless this server has it. */
export async function configurePrivateIp(context: PluginContext<AwsEipOptions>): Promise<void> {
  const { options: { privateIp }, os, signal, log } = context;
  if (privateIp === undefined) return;
  const nic = await nicLackingPrivateIp(context, await os.nics(signal));
  if (nic === undefined) return;
  await os.addAddress(nic.name, privateIp, signal);
  log.info(`${privateIp} was not configured on this server, and has been added to ${nic.name}`);
}
