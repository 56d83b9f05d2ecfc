/**
 * The `aws-ebs` monitor: checks that the EBS volume is a block device of this server, and that EC2 reports it as
 * attached here.
 *
 * @module
 */
import type { EbsVolume } from "../../core/aws/ec2.ts";
import { FAULT_CODES } from "../../core/base/fault.ts";
import type { MonitorPlugin, PluginContext } from "../../core/plugin/contract.ts";
import { faultVerdict, normal, unknownVerdict, type Verdict } from "../../core/plugin/verdict.ts";
import { type AwsEbsOptions, EBS_OPTIONS } from "../lib/aws_options.ts";
import { EBS_READ_PERMISSIONS, ebsPreflight } from "./preflight.ts";
import { diskMissingFault, diskOf } from "./disk.ts";

const awsEbs: MonitorPlugin<AwsEbsOptions> = {
  kind: "monitor",
  observes: "infrastructure",
  description: "Checks that the EBS volume is attached to this server.",
  options: EBS_OPTIONS,
  defaults: { intervalMs: 30_000, timeoutMs: 20_000, retries: 1, startDelayMs: 0, timing: "active" },

  preflight: (context) => ebsPreflight(context, false),

  permissions: () => EBS_READ_PERMISSIONS,

  look: checkLocalDisk,

  async check(context) {
    const { options: { volume, instance }, signal } = context;
    const localVerdict = await checkLocalDisk(context);
    if (localVerdict.status !== "normal") return localVerdict;
    let found: EbsVolume;
    try {
      found = await (await context.ec2()).volume(volume, { signal });
    } catch (error) {
      signal.throwIfAborted();
      return unknownVerdict(error);
    }
    const [holder] = found.attachments;
    if (holder?.instanceId === instance && holder.state === "attached") return localVerdict;
    const where = holder === undefined
      ? "it is detached"
      : holder.instanceId === instance
      ? `its attachment state is "${holder.state}"`
      : `it is in use by ${holder.instanceId} (attachment state "${holder.state}")`;
    const message =
      `${volume} should be attached to ${instance}, but ${where}; check whether another cluster uses the volume`;
    return { status: "error", code: FAULT_CODES.requestFailed, symptom: "volume-elsewhere", message };
  },
};

export default awsEbs;

async function checkLocalDisk(context: PluginContext<AwsEbsOptions>): Promise<Verdict> {
  try {
    const disk = await diskOf(context);
    return disk === null
      ? faultVerdict(diskMissingFault(context.options))
      : normal(`${context.options.volume} is attached as ${disk.name}`);
  } catch (error) {
    context.signal.throwIfAborted();
    return unknownVerdict(error);
  }
}
