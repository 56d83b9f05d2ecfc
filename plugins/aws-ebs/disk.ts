/**
 * Finds the block device of an EBS volume on this server, and checks that the volume can be attached here at all.
 *
 * @module
 */
import type { EbsVolume } from "../../core/aws/ec2.ts";
import { withDeadline } from "../../core/base/deadline.ts";
import { Fault, FAULT_CODES } from "../../core/base/fault.ts";
import type { BlockDevice } from "../../core/os/volumes.ts";
import type { PluginContext } from "../../core/plugin/contract.ts";
import { volumesOf } from "../lib/mounted.ts";
import type { AwsEbsOptions } from "../lib/aws_options.ts";

/** The time limit for the metadata service to identify this instance, in milliseconds. */
const IDENTITY_TIMEOUT_MS = 2_000;

/**
 * Returns the block device, or null if it is not on this server. On Nitro instances, its serial number is the volume
 * ID. On Xen, it has the device name that was given to EC2, possibly with `xvd` in place of `sd`.
 */
export async function diskOf(context: PluginContext<AwsEbsOptions>): Promise<BlockDevice | null> {
  const { options: { volume, device }, signal } = context;
  for (const name of [volume, device, device.replace("/dev/sd", "/dev/xvd")]) {
    try {
      const found = await volumesOf(context).find(name, signal);
      // On Nitro only the serial number counts: the name may be a link to another volume.
      if (found !== null && (name === volume || !found.name.startsWith("/dev/nvme"))) return found;
    } catch (error) {
      if (!(error instanceof Fault && error.symptom === "not-on-server")) throw error;
    }
  }
  return null;
}

/** Throws a `Fault` if the option `instance` is not this server's instance, or the volume is in another zone. */
export async function assertAttachable(
  { options: { volume, instance }, imds, signal, server }: PluginContext<AwsEbsOptions>,
  { availabilityZone }: EbsVolume,
): Promise<void> {
  const [id, zone] = await withDeadline(
    signal,
    IDENTITY_TIMEOUT_MS,
    (within) => Promise.all([imds.instanceId({ signal: within }), imds.availabilityZone({ signal: within })]),
  );
  if (id !== instance) {
    throw new Fault(
      FAULT_CODES.requestFailed,
      `the option \`instance\` is ${instance}, but ${server} is the instance ${id}`,
      {
        symptom: "volume-elsewhere",
        remedy: `in cluster.yaml, set \`instance\` to ${id} for ${server} under the key \`individually\``,
      },
    );
  }
  if (zone !== availabilityZone) {
    throw new Fault(
      FAULT_CODES.requestFailed,
      `${volume} is in ${availabilityZone} but ${server} is in ${zone}; EC2 can attach a volume only within its ` +
        "availability zone",
      {
        symptom: "other-zone",
        remedy:
          `put all servers of the group into ${availabilityZone}, or use storage that is reachable from all zones, ` +
          "such as EFS",
      },
    );
  }
}

/** Returns the fault for a volume that is missing from this server. */
export function diskMissingFault({ volume, instance }: AwsEbsOptions): Fault {
  return new Fault(FAULT_CODES.requestFailed, `${volume} is not present as a disk on ${instance}`, {
    symptom: "volume-elsewhere",
    remedy: "find out what detached the volume",
  });
}
