/**
 * The `aws-secondary-ip` monitor: checks that the address is configured on this server and assigned to its ENI.
 *
 * @module
 */
import type { MonitorPlugin, PluginContext } from "../../core/plugin/contract.ts";
import { FAULT_CODES } from "../../core/base/fault.ts";
import { normal, unknownVerdict, type Verdict } from "../../core/plugin/verdict.ts";
import { addressLosses, localAddress } from "../lib/local_address.ts";
import { ownershipVerdict } from "../lib/own_eni.ts";
import { together } from "../../core/base/deadline.ts";
import { type AwsSecondaryIpOptions, ENI, NIC, SECONDARY_IP } from "../lib/aws_options.ts";
import { hasAddress } from "./resource.ts";
import { SECONDARY_IP_READ_PERMISSIONS, secondaryIpPreflight } from "./preflight.ts";

const awsSecondaryIp: MonitorPlugin<AwsSecondaryIpOptions> = {
  kind: "monitor",
  observes: "infrastructure",
  description: "Checks that the secondary private address is on this server and assigned to its network interface.",
  options: { ip: SECONDARY_IP, eni: ENI, nic: NIC },
  defaults: { intervalMs: 30_000, timeoutMs: 20_000, retries: 1, startDelayMs: 0, timing: "active" },

  preflight: (context) => secondaryIpPreflight(context),

  permissions: () => SECONDARY_IP_READ_PERMISSIONS,

  look: localAddress,

  events: addressLosses,

  async check(context) {
    // The local result takes precedence, because it is certain even if EC2 does not respond.
    const [local, assigned] = await Promise.all([localAddress(context), checkAssignment(context)]);
    context.signal.throwIfAborted();
    return local.status === "normal" ? assigned : local;
  },
};

export default awsSecondaryIp;

async function checkAssignment(
  { options, signal, ...context }: PluginContext<AwsSecondaryIpOptions>,
): Promise<Verdict> {
  try {
    const ec2 = await context.ec2();
    const [ownership, eni] = await together([
      ownershipVerdict(ec2, { options, signal, ...context }, context.os.nics(signal)),
      ec2.networkInterface(options.eni, { signal }),
    ]);
    if (ownership.status !== "normal") return ownership;
    if (hasAddress(eni, options.ip)) return normal(`${options.ip} is on this server and assigned to ${options.eni}`);
    return {
      status: "error",
      code: FAULT_CODES.address,
      symptom: "secondary-ip-elsewhere",
      message: `${options.ip} is not assigned to ${options.eni}; check whether another cluster uses the address`,
    };
  } catch (error) {
    return unknownVerdict(error);
  }
}
