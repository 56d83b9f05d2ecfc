/**
 * The `aws-eip` monitor: checks that the Elastic IP is associated with this server's network interface.
 *
 * @module
 */
import type { ElasticIp } from "../../core/aws/ec2.ts";
import type { Nic } from "../../core/os/machine_state.ts";
import type { MonitorPlugin, PluginContext } from "../../core/plugin/contract.ts";
import { FAULT_CODES } from "../../core/base/fault.ts";
import { normal, unknownVerdict } from "../../core/plugin/verdict.ts";
import { together } from "../../core/base/deadline.ts";
import { ClientCache } from "../lib/aws_store_options.ts";
import { addressLosses, localAddress } from "../lib/local_address.ts";
import { EIP_READ_PERMISSIONS, eipPreflight } from "./preflight.ts";
import { ownershipVerdict } from "../lib/own_eni.ts";
import { type AwsEipOptions, EIP_OPTIONS } from "../lib/aws_options.ts";
import { nicLackingPrivateIp } from "./private_ip.ts";
import { isInPlace } from "./resource.ts";

/** Maps an EIP's allocation ID to its private address, if the latest check found that address on this server. */
const PRIVATE_IPS = new ClientCache<Map<string, string>>();

const awsEip: MonitorPlugin<AwsEipOptions> = {
  kind: "monitor",
  observes: "infrastructure",
  description:
    "Checks that the Elastic IP is associated with this server's network interface, and that `privateIp` is configured.",
  options: EIP_OPTIONS,
  // Shorter than EXPRESSCLUSTER's 60 s and 180 s, for the reason given in `plugins/aws-vip/monitor.ts`.
  defaults: { intervalMs: 30_000, timeoutMs: 20_000, retries: 1, startDelayMs: 0, timing: "active" },

  preflight: (context) => eipPreflight(context, false),

  permissions: () => EIP_READ_PERMISSIONS,

  /** The quick local check. If this server loses its network interface, it also loses the EIP's private address. */
  look(context) {
    const ip = privateIpsOf(context).get(context.options.allocation);
    return ip === undefined
      ? Promise.resolve(normal("Baton has not yet read which private address the Elastic IP maps to"))
      : localAddress({ ...context, options: { ip } });
  },

  async *events(context) {
    const { privateIp: ip } = context.options;
    if (ip !== undefined) yield* addressLosses({ ...context, options: { ip } });
  },

  async check({ options, signal, ...context }) {
    let eip: ElasticIp;
    let nics: Nic[];
    let lacking: Nic | undefined;
    try {
      const ec2 = await context.ec2();
      const queryContext = { options, signal, ...context };
      const listed = context.os.nics(signal);
      const ownership = ownershipVerdict(ec2, queryContext, listed);
      const [eniVerdict, found] = await together([ownership, ec2.elasticIp(options.allocation, { signal })]);
      if (eniVerdict.status !== "normal") return eniVerdict;
      [eip, nics] = [found, await listed];
      lacking = await nicLackingPrivateIp(queryContext, nics);
    } catch (error) {
      signal.throwIfAborted();
      return unknownVerdict(error);
    }
    const { privateIp } = eip;
    const isHere = nics.some(({ addresses }) => addresses.some(({ ip }) => ip === privateIp));
    if (privateIp !== undefined && isHere) privateIpsOf(context).set(options.allocation, privateIp);
    else privateIpsOf(context).delete(options.allocation);
    if (isInPlace(eip, options) && lacking) {
      const message = `${eip.publicIp} leads to ${privateIp}, which is not configured on ${lacking.name}`;
      return { status: "error", code: FAULT_CODES.address, symptom: "address-gone", message };
    }
    if (isInPlace(eip, options)) return normal(`${eip.publicIp} is associated with ${options.eni}`);
    return {
      status: "error",
      code: FAULT_CODES.address,
      symptom: "elastic-ip-elsewhere",
      message:
        `the EIP ${eip.publicIp} should be associated with ${describeTarget(options.eni, options.privateIp)}, but is ` +
        `associated with ${describeTarget(eip.eniId, eip.eniId === options.eni ? eip.privateIp : undefined)}; check ` +
        `whether another cluster uses ${options.allocation}`,
    };
  },
};

export default awsEip;

function privateIpsOf({ memory }: Pick<PluginContext, "memory">): Map<string, string> {
  return PRIVATE_IPS.of(memory, null, () => new Map());
}

function describeTarget(eni: string | undefined, privateIp: string | undefined): string {
  if (eni === undefined) return "no network interface";
  return privateIp === undefined ? eni : `${privateIp} of ${eni}`;
}
