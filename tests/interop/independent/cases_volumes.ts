/**
 * EC2 conformance cases (see `conversation.ts`) for EBS volumes: creating, attaching, detaching and snapshots.
 *
 * @module
 */
import * as aws from "@aws-sdk/client-ec2";
import type { Conversation } from "./conversation.ts";
import type { Network } from "./network.ts";

const DEVICE = "/dev/sdf";
const done = () => "done";

export async function volumeCases(conversation: Conversation, net: Network): Promise<void> {
  const volume = await made(conversation, net, "volume");
  await reading(conversation, net, volume);
  await moving(conversation, net, volume);
  await refusing(conversation, net, volume);
  await snapshots(conversation, volume);
  await viaPluginClient(conversation, net, volume);
}

async function made(conversation: Conversation, net: Network, name: string): Promise<string> {
  const AvailabilityZone = net.servers[0].zone;
  const { VolumeId } = await conversation.need(
    "CreateVolume",
    conversation.client.send(new aws.CreateVolumeCommand({ AvailabilityZone, Size: 8 })),
  );
  const id = conversation.name(VolumeId, name);
  await waitForVolume(conversation, id, `${name} is ready`, "available", []);
  return id;
}

/** Polls until the volume has this state and these attachments. */
async function waitForVolume(
  conversation: Conversation,
  id: string,
  title: string,
  state: string,
  at: string[][],
): Promise<void> {
  await conversation.pollUntil(
    title,
    () => conversation.client.send(new aws.DescribeVolumesCommand({ VolumeIds: [id] })),
    ({ Volumes }) =>
      Volumes?.map((one) => [
        one.State,
        one.Attachments?.map(({ InstanceId, Device, State }) => [InstanceId, Device, State]),
      ]),
    [[state, at]],
  );
}

async function reading(conversation: Conversation, net: Network, volume: string): Promise<void> {
  const see = ({ Volumes }: aws.DescribeVolumesCommandOutput) =>
    conversation.sorted(Volumes?.map((one) => one.VolumeId));
  const ask = (title: string, input: aws.DescribeVolumesCommandInput, expected: unknown) =>
    conversation.expectResponse(title, conversation.client.send(new aws.DescribeVolumesCommand(input)), see, expected);
  const own = { Name: "volume-id", Values: [volume] };
  await ask("volumes of a zone", {
    Filters: [own, { Name: "availability-zone", Values: [net.servers[0].zone] }],
  }, ["<volume>"]);
  await ask("volumes that are in use", { Filters: [own, { Name: "status", Values: ["in-use"] }] }, []);
  await ask(
    "a volume that does not exist",
    { VolumeIds: ["vol-0bad0bad0bad0bad1"] },
    "InvalidVolume.NotFound 400 notFound",
  );
}

function attach(conversation: Conversation, VolumeId: string, InstanceId: string, more: { DryRun?: boolean } = {}) {
  return conversation.client.send(new aws.AttachVolumeCommand({ VolumeId, InstanceId, Device: DEVICE, ...more }));
}

function detach(conversation: Conversation, VolumeId: string, InstanceId: string, more: { DryRun?: boolean } = {}) {
  return conversation.client.send(new aws.DetachVolumeCommand({ VolumeId, InstanceId, ...more }));
}

async function moving(conversation: Conversation, net: Network, volume: string): Promise<void> {
  const [{ instance }] = net.servers;
  await conversation.expectResponse(
    "AttachVolume as a dry run",
    attach(conversation, volume, instance, { DryRun: true }),
    done,
    "DryRunOperation 412 refused",
  );
  await conversation.expectResponse(
    "AttachVolume",
    attach(conversation, volume, instance),
    (answer) => [answer.VolumeId, answer.InstanceId, answer.Device, answer.State],
    ["<volume>", "<instance1>", DEVICE, "attaching"],
  );
  await waitForVolume(conversation, volume, "it is attached", "in-use", [["<instance1>", DEVICE, "attached"]]);
  await conversation.expectResponse(
    "AttachVolume a second time",
    attach(conversation, volume, instance),
    done,
    "VolumeInUse 400 passing",
    {
      name: "volume-in-use",
      moto: "done",
    },
  );
  await conversation.expectResponse(
    "DetachVolume as a dry run",
    detach(conversation, volume, instance, { DryRun: true }),
    done,
    "DryRunOperation 412 refused",
  );
  await conversation.expectResponse(
    "DetachVolume",
    detach(conversation, volume, instance),
    (answer) => [answer.VolumeId, answer.InstanceId, answer.Device, answer.State],
    ["<volume>", "<instance1>", DEVICE, "detaching"],
  );
  await waitForVolume(conversation, volume, "it is free", "available", []);
  await conversation.expectResponse(
    "DetachVolume a second time",
    detach(conversation, volume, instance),
    done,
    "IncorrectState 400 passing",
    {
      name: "detach-free",
      moto: "InvalidAttachment.NotFound 400 notFound",
    },
  );
}

async function refusing(conversation: Conversation, net: Network, volume: string): Promise<void> {
  const [first, second] = net.servers;
  await conversation.expectResponse(
    "AttachVolume to an instance of another zone",
    attach(conversation, volume, second.instance),
    done,
    "InvalidVolume.ZoneMismatch 400 invalid",
    { name: "volume-zone-unchecked", moto: "done" },
  );
  await undo(conversation, volume, second.instance);
  await conversation.expectResponse(
    "AttachVolume of a volume that does not exist",
    attach(conversation, "vol-0bad0bad0bad0bad1", first.instance),
    done,
    "InvalidVolume.NotFound 400 notFound",
  );
  await conversation.expectResponse(
    "AttachVolume to an instance that does not exist",
    attach(conversation, volume, "i-0bad0bad0bad0bad1"),
    done,
    "InvalidInstanceID.NotFound 400 notFound",
  );
  const other = await made(conversation, net, "other");
  await conversation.need("AttachVolume", attach(conversation, other, first.instance));
  await waitForVolume(conversation, other, "the other one is attached", "in-use", [[
    "<instance1>",
    DEVICE,
    "attached",
  ]]);
  await conversation.expectResponse(
    "AttachVolume with a device name that is taken",
    attach(conversation, volume, first.instance),
    done,
    "InvalidParameterValue 400 invalid",
    { name: "device-name-unchecked", moto: "done" },
  );
  await undo(conversation, volume, first.instance);
  await conversation.expectResponse(
    "DetachVolume from an instance that does not have it",
    detach(conversation, other, second.instance),
    done,
    "InvalidAttachment.NotFound 400 notFound",
  );
}

/** Reverts a change that only moto has made. */
async function undo(conversation: Conversation, volume: string, instance: string): Promise<void> {
  if (conversation.endpoint === "moto") await detach(conversation, volume, instance);
  else await detach(conversation, volume, instance).catch(() => {});
}

async function snapshots(conversation: Conversation, VolumeId: string): Promise<void> {
  const create = (input: aws.CreateSnapshotCommandInput) =>
    conversation.client.send(new aws.CreateSnapshotCommand(input));
  await conversation.expectResponse(
    "CreateSnapshot as a dry run",
    create({ VolumeId, DryRun: true }),
    done,
    "DryRunOperation 412 refused",
  );
  await conversation.expectResponse(
    "CreateSnapshot of a volume that does not exist",
    create({ VolumeId: "vol-0bad0bad0bad0bad1" }),
    done,
    "InvalidVolume.NotFound 400 notFound",
  );
  const { SnapshotId } = await conversation.need("CreateSnapshot", create({ VolumeId, Description: "before" }));
  const id = conversation.name(SnapshotId, "snapshot");
  await conversation.pollUntil(
    "the snapshot is complete",
    () => conversation.client.send(new aws.DescribeSnapshotsCommand({ SnapshotIds: [id] })),
    ({ Snapshots }) => Snapshots?.map((one) => [one.VolumeId, one.VolumeSize, one.Description, one.State]),
    [["<volume>", 8, "before", "completed"]],
  );
  await conversation.expectResponse(
    "a snapshot that does not exist",
    conversation.client.send(new aws.DescribeSnapshotsCommand({ SnapshotIds: ["snap-0bad0bad0bad0bad1"] })),
    done,
    "InvalidSnapshot.NotFound 400 notFound",
  );
}

/** The same operations through the client that plugins use. */
async function viaPluginClient(conversation: Conversation, net: Network, volumeId: string): Promise<void> {
  const [{ instance: instanceId, zone }] = net.servers;
  const target = { volumeId, instanceId };
  await conversation.call("Ec2.volume", (ec2, options) => ec2.volume(volumeId, options), {
    id: "<volume>",
    availabilityZone: zone,
    state: "available",
    attachments: [],
  });
  await conversation.call(
    "Ec2.detachVolume of a free volume",
    (ec2, options) => ec2.detachVolume(target, options),
    undefined,
  );
  await conversation.call(
    "Ec2.attachVolume",
    (ec2, options) => ec2.attachVolume({ ...target, device: "/dev/sdg" }, options),
    undefined,
  );
  await waitForVolume(conversation, volumeId, "a plugin's volume is attached", "in-use", [[
    "<instance1>",
    "/dev/sdg",
    "attached",
  ]]);
  await conversation.call("Ec2.releaseVolume", (ec2, options) => ec2.releaseVolume(target, options), undefined);
  await waitForVolume(conversation, volumeId, "a plugin's volume is free", "available", []);
}
