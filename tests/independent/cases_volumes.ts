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

export async function volumeCases(talk: Conversation, net: Network): Promise<void> {
  const volume = await made(talk, net, "volume");
  await reading(talk, net, volume);
  await moving(talk, net, volume);
  await refusing(talk, net, volume);
  await snapshots(talk, volume);
  await ours(talk, net, volume);
}

async function made(talk: Conversation, net: Network, name: string): Promise<string> {
  const AvailabilityZone = net.servers[0].zone;
  const { VolumeId } = await talk.need(
    "CreateVolume",
    talk.client.send(new aws.CreateVolumeCommand({ AvailabilityZone, Size: 8 })),
  );
  const id = talk.name(VolumeId, name);
  await becomes(talk, id, `${name} is ready`, "available", []);
  return id;
}

/** Polls until the volume has this state and these attachments. */
async function becomes(talk: Conversation, id: string, title: string, state: string, at: string[][]): Promise<void> {
  await talk.askUntil(
    title,
    () => talk.client.send(new aws.DescribeVolumesCommand({ VolumeIds: [id] })),
    ({ Volumes }) =>
      Volumes?.map((one) => [
        one.State,
        one.Attachments?.map(({ InstanceId, Device, State }) => [InstanceId, Device, State]),
      ]),
    [[state, at]],
  );
}

async function reading(talk: Conversation, net: Network, volume: string): Promise<void> {
  const see = ({ Volumes }: aws.DescribeVolumesCommandOutput) => talk.sorted(Volumes?.map((one) => one.VolumeId));
  const ask = (title: string, input: aws.DescribeVolumesCommandInput, expected: unknown) =>
    talk.ask(title, talk.client.send(new aws.DescribeVolumesCommand(input)), see, expected);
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

function attach(talk: Conversation, VolumeId: string, InstanceId: string, more: { DryRun?: boolean } = {}) {
  return talk.client.send(new aws.AttachVolumeCommand({ VolumeId, InstanceId, Device: DEVICE, ...more }));
}

function detach(talk: Conversation, VolumeId: string, InstanceId: string, more: { DryRun?: boolean } = {}) {
  return talk.client.send(new aws.DetachVolumeCommand({ VolumeId, InstanceId, ...more }));
}

async function moving(talk: Conversation, net: Network, volume: string): Promise<void> {
  const [{ instance }] = net.servers;
  await talk.ask(
    "AttachVolume as a dry run",
    attach(talk, volume, instance, { DryRun: true }),
    done,
    "DryRunOperation 412 refused",
  );
  await talk.ask(
    "AttachVolume",
    attach(talk, volume, instance),
    (answer) => [answer.VolumeId, answer.InstanceId, answer.Device, answer.State],
    ["<volume>", "<instance1>", DEVICE, "attaching"],
  );
  await becomes(talk, volume, "it is attached", "in-use", [["<instance1>", DEVICE, "attached"]]);
  await talk.ask("AttachVolume a second time", attach(talk, volume, instance), done, "VolumeInUse 400 passing", {
    name: "volume-in-use",
    moto: "done",
  });
  await talk.ask(
    "DetachVolume as a dry run",
    detach(talk, volume, instance, { DryRun: true }),
    done,
    "DryRunOperation 412 refused",
  );
  await talk.ask(
    "DetachVolume",
    detach(talk, volume, instance),
    (answer) => [answer.VolumeId, answer.InstanceId, answer.Device, answer.State],
    ["<volume>", "<instance1>", DEVICE, "detaching"],
  );
  await becomes(talk, volume, "it is free", "available", []);
  await talk.ask("DetachVolume a second time", detach(talk, volume, instance), done, "IncorrectState 400 passing", {
    name: "detach-free",
    moto: "InvalidAttachment.NotFound 400 notFound",
  });
}

async function refusing(talk: Conversation, net: Network, volume: string): Promise<void> {
  const [first, second] = net.servers;
  await talk.ask(
    "AttachVolume to an instance of another zone",
    attach(talk, volume, second.instance),
    done,
    "InvalidVolume.ZoneMismatch 400 invalid",
    { name: "volume-zone-unchecked", moto: "done" },
  );
  await undo(talk, volume, second.instance);
  await talk.ask(
    "AttachVolume of a volume that does not exist",
    attach(talk, "vol-0bad0bad0bad0bad1", first.instance),
    done,
    "InvalidVolume.NotFound 400 notFound",
  );
  await talk.ask(
    "AttachVolume to an instance that does not exist",
    attach(talk, volume, "i-0bad0bad0bad0bad1"),
    done,
    "InvalidInstanceID.NotFound 400 notFound",
  );
  const other = await made(talk, net, "other");
  await talk.need("AttachVolume", attach(talk, other, first.instance));
  await becomes(talk, other, "the other one is attached", "in-use", [["<instance1>", DEVICE, "attached"]]);
  await talk.ask(
    "AttachVolume with a device name that is taken",
    attach(talk, volume, first.instance),
    done,
    "InvalidParameterValue 400 invalid",
    { name: "device-name-unchecked", moto: "done" },
  );
  await undo(talk, volume, first.instance);
  await talk.ask(
    "DetachVolume from an instance that does not have it",
    detach(talk, other, second.instance),
    done,
    "InvalidAttachment.NotFound 400 notFound",
  );
}

/** Reverts a change that only moto has made. */
async function undo(talk: Conversation, volume: string, instance: string): Promise<void> {
  if (talk.endpoint === "moto") await detach(talk, volume, instance);
  else await detach(talk, volume, instance).catch(() => {});
}

async function snapshots(talk: Conversation, VolumeId: string): Promise<void> {
  const create = (input: aws.CreateSnapshotCommandInput) => talk.client.send(new aws.CreateSnapshotCommand(input));
  await talk.ask(
    "CreateSnapshot as a dry run",
    create({ VolumeId, DryRun: true }),
    done,
    "DryRunOperation 412 refused",
  );
  await talk.ask(
    "CreateSnapshot of a volume that does not exist",
    create({ VolumeId: "vol-0bad0bad0bad0bad1" }),
    done,
    "InvalidVolume.NotFound 400 notFound",
  );
  const { SnapshotId } = await talk.need("CreateSnapshot", create({ VolumeId, Description: "before" }));
  const id = talk.name(SnapshotId, "snapshot");
  await talk.askUntil(
    "the snapshot is complete",
    () => talk.client.send(new aws.DescribeSnapshotsCommand({ SnapshotIds: [id] })),
    ({ Snapshots }) => Snapshots?.map((one) => [one.VolumeId, one.VolumeSize, one.Description, one.State]),
    [["<volume>", 8, "before", "completed"]],
  );
  await talk.ask(
    "a snapshot that does not exist",
    talk.client.send(new aws.DescribeSnapshotsCommand({ SnapshotIds: ["snap-0bad0bad0bad0bad1"] })),
    done,
    "InvalidSnapshot.NotFound 400 notFound",
  );
}

/** The same operations through the client that plugins use. */
async function ours(talk: Conversation, net: Network, volumeId: string): Promise<void> {
  const [{ instance: instanceId, zone }] = net.servers;
  const target = { volumeId, instanceId };
  await talk.call("Ec2.volume", (ec2, options) => ec2.volume(volumeId, options), {
    id: "<volume>",
    availabilityZone: zone,
    state: "available",
    attachments: [],
  });
  await talk.call("Ec2.detachVolume of a free volume", (ec2, options) => ec2.detachVolume(target, options), undefined);
  await talk.call(
    "Ec2.attachVolume",
    (ec2, options) => ec2.attachVolume({ ...target, device: "/dev/sdg" }, options),
    undefined,
  );
  await becomes(talk, volumeId, "a plugin's volume is attached", "in-use", [["<instance1>", "/dev/sdg", "attached"]]);
  await talk.call("Ec2.releaseVolume", (ec2, options) => ec2.releaseVolume(target, options), undefined);
  await becomes(talk, volumeId, "a plugin's volume is free", "available", []);
}
