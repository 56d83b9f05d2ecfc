/**
 * The EC2 calls for EBS volumes. Nothing here ever force-detaches a volume: that would remove a disk from a system that
 * is still writing to it.
 *
 * @module
 */
import type { Volume } from "@aws-sdk/client-ec2";
import { awsFault, missingFault } from "./aws_fault.ts";
import type { EbsVolume } from "./ec2.ts";
import type { Ec2Calls } from "./ec2_calls.ts";
import { classify } from "./failure.ts";
import { withFinalLeaseCheck } from "./lease.ts";

/** A volume and an instance that it is attached to. */
export interface AttachedVolume {
  volumeId: string;
  instanceId: string;
}

/** A volume, the instance to attach it to, and its device name there. */
export interface Attachment extends AttachedVolume {
  device: string;
}

/** A volume to detach from an instance. `heir` is the attachment that will follow. */
export interface Detachment extends AttachedVolume {
  heir?: Omit<Attachment, "volumeId">;
}

/** The error codes of DetachVolume that mean that the volume is already detached or detaching. */
const ALREADY_DETACHED_CODES: ReadonlySet<string> = new Set(["IncorrectState", "InvalidAttachment.NotFound"]);

/** Returns the state of a volume. */
export async function readVolume(calls: Ec2Calls, volumeId: string, signal: AbortSignal): Promise<EbsVolume> {
  const call = { action: "DescribeVolumes", subject: volumeId };
  const answer = await calls.read(
    call,
    signal,
    ({ client, commands }, abortSignal) =>
      client.send(new commands.DescribeVolumesCommand({ VolumeIds: [volumeId] }), { abortSignal }),
  );
  const volume = answer.Volumes?.[0];
  if (volume === undefined) throw missingFault("volume", call);
  return ebsVolumeOf(volume);
}

/** Asks EC2 to attach a volume. Needs the lease. */
export async function attachVolume(calls: Ec2Calls, target: Attachment, signal: AbortSignal): Promise<void> {
  const { volumeId: VolumeId, instanceId: InstanceId, device: Device } = target;
  await calls.mutate(
    { action: "AttachVolume", subject: `${VolumeId} to ${InstanceId}` },
    signal,
    ({ client, commands }, abortSignal, leaseCheck) =>
      client.send(withFinalLeaseCheck(new commands.AttachVolumeCommand({ VolumeId, InstanceId, Device }), leaseCheck), {
        abortSignal,
      }),
  );
}

/**
 * Asks EC2 to detach a volume from another server. Needs the lease, because that server may be the next active server.
 */
export async function detachVolume(calls: Ec2Calls, target: Detachment, signal: AbortSignal): Promise<void> {
  const { volumeId: VolumeId, instanceId: InstanceId, heir } = target;
  if (heir !== undefined) {
    const input = { VolumeId, InstanceId: heir.instanceId, Device: heir.device, DryRun: true };
    await calls.read(
      { action: "AttachVolume", subject: `${VolumeId} to ${heir.instanceId}` },
      signal,
      ({ client, commands }, abortSignal) =>
        client.send(new commands.AttachVolumeCommand(input), { abortSignal }).catch((error) => {
          if (classify(error).kind === "denied") throw error;
        }),
    );
  }
  await calls.mutate(
    { action: "DetachVolume", subject: `${VolumeId} from ${InstanceId}` },
    signal,
    ({ client, commands }, abortSignal, leaseCheck) => {
      const command = withFinalLeaseCheck(new commands.DetachVolumeCommand({ VolumeId, InstanceId }), leaseCheck);
      return ignoreAlreadyDetached(client.send(command, { abortSignal }));
    },
  );
}

/** Asks EC2 to detach a volume from this server. */
export async function releaseVolume(calls: Ec2Calls, target: AttachedVolume, signal: AbortSignal): Promise<void> {
  const { volumeId: VolumeId, instanceId: InstanceId } = target;
  await calls.read(
    { action: "DetachVolume", subject: `${VolumeId} from ${InstanceId}` },
    signal,
    ({ client, commands }, abortSignal) =>
      ignoreAlreadyDetached(client.send(new commands.DetachVolumeCommand({ VolumeId, InstanceId }), { abortSignal })),
  );
}

/** Starts a snapshot and returns its ID. Needs the lease: a later active server may already have changed the data. */
export async function createSnapshot(
  calls: Ec2Calls,
  VolumeId: string,
  Description: string,
  signal: AbortSignal,
): Promise<string> {
  const call = { action: "CreateSnapshot", subject: VolumeId };
  const answer = await calls.mutate(
    call,
    signal,
    ({ client, commands }, abortSignal, leaseCheck) =>
      client.send(withFinalLeaseCheck(new commands.CreateSnapshotCommand({ VolumeId, Description }), leaseCheck), {
        abortSignal,
      }),
  );
  if (!answer.SnapshotId) throw awsFault(new Error("the response contains no snapshot ID"), call);
  return answer.SnapshotId;
}

/** Awaits a DetachVolume call. "Already detached" counts as success, and is not retried. */
async function ignoreAlreadyDetached(detached: Promise<unknown>): Promise<void> {
  try {
    await detached;
  } catch (error) {
    if (!ALREADY_DETACHED_CODES.has(classify(error).code)) throw error;
  }
}

function ebsVolumeOf(volume: Volume): EbsVolume {
  return {
    id: volume.VolumeId ?? "",
    availabilityZone: volume.AvailabilityZone ?? "",
    state: volume.State ?? "unknown",
    ...volume.KmsKeyId ? { key: volume.KmsKeyId } : {},
    ...volume.MultiAttachEnabled ? { multiAttach: true } : {},
    attachments: (volume.Attachments ?? []).filter(({ State }) => State !== "detached").map((one) => ({
      instanceId: one.InstanceId ?? "",
      device: one.Device ?? "",
      state: one.State ?? "unknown",
    })),
  };
}

// The device paths of EBS volumes on Linux. Nitro instances show a volume as an NVMe disk whose serial number is the
// volume ID without the dash.

/** The common prefix of the device paths of EBS volumes. */
export const VOLUMES_BY_ID = "/dev/disk/by-id/nvme-Amazon_Elastic_Block_Store_";

/** Returns the path that udev gives to a volume, whatever the order of the disks is. */
export function partitionOf(volumeId: string): string {
  return VOLUMES_BY_ID + volumeId.replace("-", "");
}

/** Returns the id of the EBS volume with this serial number, or undefined if it is another disk. */
export function volumeIdOf(serial: string): string | undefined {
  const [, digits] = /^vol-?([0-9a-f]{8,17})$/.exec(serial) ?? [];
  return digits === undefined ? undefined : `vol-${digits}`;
}
