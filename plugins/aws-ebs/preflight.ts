/**
 * The preflight of `aws-ebs`, which checks whether this server could attach the volume, and the IAM permissions that
 * the type needs.
 *
 * @module
 */
import type { EbsVolume } from "../../core/aws/ec2.ts";
import { withDeadline } from "../../core/base/deadline.ts";
import { Fault, FAULT_CODES } from "../../core/base/fault.ts";
import type { PluginContext, PreflightContext } from "../../core/plugin/contract.ts";
import { errorFinding, type Finding, findingOfThrown, okFinding, warningFinding } from "../../core/plugin/finding.ts";
import { ec2Arn, onAllResources, type Permission } from "../../core/plugin/permission.ts";
import { dryRunFinding, runCheck } from "../lib/aws_findings.ts";
import type { AwsEbsOptions } from "../lib/aws_options.ts";
import { assertAttachable } from "./disk.ts";

/** `changes` is true for the resource, which needs the permission to move the volume, and false for a monitor. */
export function ebsPreflight(
  context: PreflightContext<AwsEbsOptions>,
  changes: boolean,
): Promise<Finding[]> {
  const { name, options, signal, everywhere: all } = context;
  const { volume: volumeId, instance: instanceId, device, snapshot } = options;
  return runCheck(name, async () => {
    const volume = await (await context.ec2()).volume(volumeId, { signal });
    await assertAttachable(context, volume);
    const findings = [okFinding(name, `${volumeId} is in ${volume.availabilityZone}, the same zone as this server`)];
    const servers = new Set([...all.values()].map(({ instance }) => instance));
    const foreignAttachment = volume.attachments.find((one) => !servers.has(one.instanceId));
    if (foreignAttachment !== undefined) {
      findings.push(errorFinding(
        name,
        FAULT_CODES.foreign,
        `${volumeId} is attached to ${foreignAttachment.instanceId}, which does not belong to any server of this cluster`,
        "check whether another cluster or instance uses the volume, and choose an unused volume",
      ));
    }
    if (!changes) return findings;
    if (volume.key !== undefined) findings.push(await keyFinding(context, volume.id, volume.key));
    findings.push(await dryRunFinding(context, { action: "AttachVolume", volumeId, instanceId, device }));
    findings.push(await dryRunFinding(context, { action: "DetachVolume", volumeId, instanceId }));
    if (snapshot === "failover") findings.push(await dryRunFinding(context, { action: "CreateSnapshot", volumeId }));
    return findings;
  });
}

/** The longest time by which a KMS call may delay a failover. */
const KMS_TIMEOUT_MS = 3_000;

/**
 * Checks access to the volume's KMS key. A denial is only a warning: a policy may let the role use the key only through
 * EC2.
 */
async function keyFinding(context: PreflightContext<AwsEbsOptions>, volume: string, arn: string): Promise<Finding> {
  const key = await keyOf(context, arn);
  try {
    const { state, isAwsManaged } = await key.describe(context.signal);
    if (state !== "Enabled") return findingOfThrown(context.name, unusableKeyFault(volume, arn, state), true);
    if (!isAwsManaged) await key.tryUse(context.signal);
    return okFinding(context.name, `this server is allowed to use the KMS key of ${volume}`);
  } catch (thrown) {
    context.signal.throwIfAborted();
    return warningFinding(
      context.name,
      FAULT_CODES.requestFailed,
      `this server may be unable to attach the encrypted volume ${volume}, because a test request for its KMS key ` +
        `failed (${(thrown as Error).message})`,
      `if ${arn} is a customer managed key, add it to aws.kmsKeys, then give the IAM role the policy that ` +
        "`baton iam-policy` prints",
    );
  }
}

/**
 * Throws a `Fault` if KMS reports the volume's key as unusable. Called before a detachment: the server that has the
 * volume can still read it, but no server could attach it again.
 */
export async function assertKeyUsable(context: PluginContext<AwsEbsOptions>, { id, key }: EbsVolume): Promise<void> {
  if (key === undefined) return;
  const describing = withDeadline(
    context.signal,
    KMS_TIMEOUT_MS,
    async (within) => await (await keyOf(context, key)).describe(within),
  );
  const { state = "Enabled" } = await describing.catch(() => undefined) ?? {};
  if (state !== "Enabled" && state !== "Updating") throw unusableKeyFault(id, key, state);
}

async function keyOf({ imds, way }: PluginContext<AwsEbsOptions>, arn: string) {
  const { KmsKey } = await import("../../core/aws/kms_client.ts");
  return new KmsKey(arn, { imds, way });
}

function unusableKeyFault(volume: string, key: string, state: string): Fault {
  return new Fault(FAULT_CODES.requestFailed, `${volume} can't be attached, because its KMS key is ${state}: ${key}`, {
    symptom: "aws-refuses",
    remedy: "enable the key in KMS, or cancel its deletion",
  });
}

/** The permission for reading the state of the volume. */
export const EBS_READ_PERMISSIONS: readonly Permission[] = [
  onAllResources("ec2:DescribeVolumes", "reading the EBS volume"),
];

/**
 * Returns the permissions for moving the volume. Combined over all servers, they name only the cluster's instances, so
 * EC2 refuses to detach the volume from any other.
 */
export function ebsWritePermissions({ volume, instance, snapshot }: AwsEbsOptions): Permission[] {
  const resources = [ec2Arn(`volume/${volume}`), ec2Arn(`instance/${instance}`)];
  const moves = [
    ...["ec2:AttachVolume", "ec2:DetachVolume"].map((action) => ({
      action,
      resources,
      purpose: "moving the EBS volume",
    })),
    onAllResources("kms:DescribeKey", "checking the KMS key of the EBS volume"),
  ];
  if (snapshot !== "failover") return moves;
  // Snapshots have no account in their ARN.
  const snapshots = "arn:{partition}:ec2:{region}::snapshot/*";
  return [...moves, {
    action: "ec2:CreateSnapshot",
    resources: [ec2Arn(`volume/${volume}`), snapshots],
    purpose: "taking a snapshot of the EBS volume during a failover",
  }];
}
