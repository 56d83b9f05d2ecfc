/** Tests the snapshot that is taken of a volume before its writes are discarded. */
import assert from "node:assert/strict";
import { snapshotAdvice, takeSnapshot, victimsOf } from "../../../core/features/mirror/command.ts";
import { FakeMirrorServer } from "../plugins/drbd/fake_server.ts";

const { signal } = new AbortController();
const BY_ID = "/dev/disk/by-id/nvme-Amazon_Elastic_Block_Store_vol0123456789abcdef0";
const VOLUME = "vol-0123456789abcdef0";

Deno.test("snapshot: the volume of a lost server is identified by its configured path", async () => {
  const victim = (await victimsOf(new FakeMirrorServer({ dataPartition: BY_ID }).context(), "server2"))[0];
  assert.deepEqual(victim, { server: "server2", partition: BY_ID, volume: VOLUME });
  assert.match(snapshotAdvice(victim), new RegExp(`create-snapshot --volume-id ${VOLUME}`));
});

Deno.test("snapshot: a server queries its own disk, whatever the configuration calls it", async () => {
  const { exec: run, ...context } = new FakeMirrorServer().context();
  const own = {
    ...context,
    exec: async (command: [string, ...string[]]) => ({ ...await run(command), stdout: SERIAL }),
  };
  assert.equal((await victimsOf(own, "server1"))[0].volume, VOLUME);
  const other = (await victimsOf(own, "server2"))[0];
  assert.equal(other.volume, undefined);
  assert.match(snapshotAdvice(other), /behind \/dev\/vdb on server2 .*--volume-id VOLUME/);
});
const SERIAL = "vol0123456789abcdef0 \n";

Deno.test("snapshot: nothing is discarded without it", async () => {
  const victim = { server: "server2", partition: BY_ID, volume: VOLUME };
  const asked: string[] = [];
  const ec2 = (answer: () => string) => () =>
    Promise.resolve({
      createSnapshot: (volume: string) => Promise.resolve(volume).then((id) => (asked.push(id), answer())),
    });
  assert.equal(await takeSnapshot(victim, "md", ec2(() => "snap-1"), signal), `created snapshot snap-1 of ${VOLUME}`);
  assert.deepEqual(asked, [VOLUME]);
  const refused = ec2(() => {
    throw new Error("not authorized");
  });
  await assert.rejects(
    takeSnapshot(victim, "md", refused, signal),
    /nothing was discarded.*not authorized.*with --no-snap/,
  );
});
