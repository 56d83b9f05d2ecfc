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
import { EBS_READS, ebsPreflight } from "./preflight.ts";
import { diskOf, goneFault } from "./disk.ts";

const awsEbs: MonitorPlugin<AwsEbsOptions> = {
  kind: "monitor",
  observes: "infrastructure",
  description: "Checks that the EBS volume is attached to this server.",
  options: EBS_OPTIONS,
  defaults: { intervalMs: 30_000, timeoutMs: 20_000, retries: 1, startDelayMs: 0, timing: "active" },

  preflight: (context) => ebsPreflight(context, false),

  permissions: () => EBS_READS,

  look: local,

  async check(context) {
    const { options: { volume, instance }, signal } = context;
    const here = await local(context);
    if (here.status !== "normal") return here;
    let found: EbsVolume;
    try {
      found = await (await context.ec2()).volume(volume, { signal });
    } catch (error) {
      signal.throwIfAborted();
      return unknownVerdict(error);
    }
    const [holder] = found.attachments;
    if (holder?.instanceId === instance && holder.state === "attached") return here;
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

async function local(context: PluginContext<AwsEbsOptions>): Promise<Verdict> {
  try {
    const disk = await diskOf(context);
    return disk === null
      ? faultVerdict(goneFault(context.options))
      : normal(`${context.options.volume} is attached as ${disk.name}`);
  } catch (error) {
    context.signal.throwIfAborted();
    return unknownVerdict(error);
  }
}
