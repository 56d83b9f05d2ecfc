import {
  AttachVolumeCommand,
  CreateSnapshotCommand,
  CreateVolumeCommand,
  DescribeSnapshotsCommand,
  DescribeVolumesCommand,
  DetachVolumeCommand,
  type EC2Client,
} from "@aws-sdk/client-ec2";
import assert from "node:assert/strict";
import { until } from "../../kit/wait.ts";
import { answers, withSandbox } from "./helpers.ts";

/** Polls until the volume is in this state, because attaching and detaching take a while. */
async function becomes(client: EC2Client, id: string, state: string): Promise<void> {
  await until(`${id} becomes ${state}`, async () => {
    const { Volumes } = await client.send(new DescribeVolumesCommand({ VolumeIds: [id] }));
    return (Volumes![0]!.Attachments![0]?.State ?? Volumes![0]!.State) === state;
  }, { withinMs: 10_000, everyMs: 25 });
}

Deno.test("a volume with a mounted file system stays on an instance that runs, until it is unmounted, stopped or forced", () =>
  withSandbox(async (sandbox, client) => {
    const [instance] = sandbox.region.instances.filter(({ tags }) => tags.Name === "server1");
    const InstanceId = instance!.id;
    const { VolumeId, State } = await client.send(
      new CreateVolumeCommand({ AvailabilityZone: instance!.zone, Size: 8 }),
    );
    const id = VolumeId!;
    const attach = () => client.send(new AttachVolumeCommand({ VolumeId: id, InstanceId, Device: "/dev/sdf" }));
    const detach = (Force = false) => client.send(new DetachVolumeCommand({ VolumeId: id, Force }));
    const volume = () => sandbox.region.volumes.find((one) => one.id === id)!;
    assert.equal(State, "creating");
    await becomes(client, id, "available");
    // On a busy machine the volume could otherwise be ready before the next request.
    volume().readyAt = Infinity;
    await answers("IncorrectState", attach());
    volume().readyAt = 0;
    for (
      const free of [
        () => void delete volume().mounted,
        () => void (sandbox.region.instances.find((one) => one.id === InstanceId)!.state = "stopped"),
        () => detach(true),
      ]
    ) {
      await attach();
      await becomes(client, id, "attached");
      volume().mounted = true;
      await detach();
      await becomes(client, id, "busy");
      await free();
      await becomes(client, id, "available");
      sandbox.region.instances.find((one) => one.id === InstanceId)!.state = "running";
    }
  }));

Deno.test("a snapshot is pending first, and is found by its volume", () =>
  withSandbox(async (sandbox, client) => {
    const { VolumeId } = await client.send(
      new CreateVolumeCommand({ AvailabilityZone: sandbox.region.zones[0]!.name, Size: 8 }),
    );
    const { SnapshotId, State } = await client.send(new CreateSnapshotCommand({ VolumeId, Description: "one" }));
    assert.equal(State, "pending");
    const of = async (id: string) => {
      const Filters = [{ Name: "volume-id", Values: [id] }];
      const { Snapshots } = await client.send(new DescribeSnapshotsCommand({ Filters }));
      return Snapshots!.map((one) => one.SnapshotId);
    };
    assert.deepEqual(await of(VolumeId!), [SnapshotId]);
    assert.deepEqual(await of("vol-0bad0bad0bad0bad1"), []);
    await answers(
      "InvalidSnapshotID.Malformed",
      client.send(new DescribeSnapshotsCommand({ SnapshotIds: ["snap-x"] })),
    );
  }));
