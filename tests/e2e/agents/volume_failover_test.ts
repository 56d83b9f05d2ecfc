import assert from "node:assert/strict";
import { join } from "node:path";
import type { Machine } from "../../../sandbox/demo/machine.ts";
import { ON_WINDOWS } from "./system.ts";
import { ensureActiveOn, online } from "../../kit/agents.ts";
import { sleep, until } from "../../kit/wait.ts";
import { demoCluster } from "../../kit/loopback.ts";

const PATH = ON_WINDOWS ? "C:\\data" : "/srv/data";
const VOLUME = "vol-0000000000000da7a";

/** The disk and its file system come before the service that uses them. */
function withDisk(file: string, [first, second]: readonly string[]): string {
  return file.replace(
    /resources:.*\n/,
    (line) =>
      `${line}      disk1:
        type: aws-ebs
        volume: ${VOLUME}
        instance: ${first}
        individually: { server2: { instance: ${second} } }
      data1: { type: filesystem, device: ${VOLUME}, path: '${PATH}' }
`,
  );
}

async function hasMounted(machine: Machine): Promise<boolean> {
  const mounts = join(machine.directory, "machine", "mounts", encodeURIComponent(PATH));
  return await Deno.stat(mounts).then(() => true, () => false);
}

Deno.test("an EBS volume and its file system follow the group after kill -9 and a graceful stop, and are never mounted twice", async () => {
  await using cluster = await demoCluster("vip");
  const [server1, server2] = cluster.machines as [Machine, Machine];
  const { region } = cluster.sandbox;
  for (const instance of region.instances) instance.zone = "ap-northeast-1a";
  region.volumes.push({ id: VOLUME, zone: "ap-northeast-1a", sizeGiB: 8, readyAt: 0, tags: {} });
  const instances = cluster.topology.servers.map(({ instanceId }) => instanceId);
  const holder = () => instances.indexOf(region.volumes[0]!.attachment?.instanceId ?? "") + 1;
  let twice = 0;
  const watching = new AbortController();
  const watch = (async () => {
    while (!watching.signal.aborted) {
      const mounted = [await hasMounted(server1), await hasMounted(server2)];
      if (mounted.every(Boolean)) twice++;
      // EC2 keeps the volume where it is while a file system on it is mounted.
      region.volumes[0]!.mounted = mounted[holder() - 1] ?? false;
      await sleep(5);
    }
  })();
  try {
    for (const machine of cluster.machines) {
      const path = join(machine.directory, "cluster.yaml");
      await Deno.writeTextFile(path, withDisk(await Deno.readTextFile(path), instances));
    }
    cluster.observer.start();
    server1.start();
    server2.start();
    await ensureActiveOn(server1, [server2], cluster.observer);
    assert.deepEqual([await hasMounted(server1), holder()], [true, 1]);

    await server1.kill();
    const startedMs = performance.now();
    await until("server2 carries", async () => await online(server2) && await hasMounted(server2));
    assert.deepEqual([await hasMounted(server1), holder()], [false, 2]);
    console.log(
      `figure: ${
        Math.round(performance.now() - startedMs)
      } ms from kill -9 to the group with its volume on the other server`,
    );

    server1.start();
    await until(
      "server1 is ready again",
      async () =>
        (await server2.status())?.view.groups[0]?.servers.find(({ name }) => name === "server1")?.ready === true,
    );
    assert.equal(await server2.stop(), 0);
    await until("server1 carries", async () => await online(server1) && await hasMounted(server1));
    assert.equal(await server1.stop(), 0);
    assert.deepEqual([await hasMounted(server1), await hasMounted(server2)], [false, false]);
    assert.equal(twice, 0);
    assert.equal(cluster.observer.overlaps, 0);
  } finally {
    watching.abort();
    await watch;
  }
});
