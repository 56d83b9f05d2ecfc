/** Real agents, one of them on a frozen file system: `deno task suite tests/lab/disk` (Linux, root, a loop device). */
import assert from "node:assert/strict";
import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { diskWaits } from "../../../core/os/linux/process_io.ts";
import { lacks, succeeds } from "../../kit/needs.ts";
import { sleep, until } from "../../kit/wait.ts";
import { SlowCluster } from "./slow_cluster.ts";
import { replyOf } from "../../kit/agents.ts";

/** Freezes a file system until the result is disposed of, or this process dies. */
async function freeze(mount: string): Promise<AsyncDisposable> {
  const script = 'fsfreeze -f "$0"; printf $?; read _; fsfreeze -u "$0"';
  const child = spawn("sh", ["-c", script, mount], { detached: true, stdio: ["pipe", "pipe", "inherit"] });
  assert.equal(String(await once(child.stdout, "data")), "0");
  return {
    async [Symbol.asyncDispose]() {
      child.stdin.end();
      await once(child, "close");
    },
  };
}

/** Mounts a new file system, and returns its path. */
async function mountImage(cleanup: AsyncDisposableStack): Promise<string> {
  const directory = cleanup.adopt(await Deno.makeTempDir(), (path) => Deno.remove(path, { recursive: true }));
  const mount = join(directory, "disk");
  const script = 'mkdir "$0"; truncate -s 512M "$0.img"; mkfs.ext4 -qF "$0.img"; mount -o loop "$0.img" "$0"';
  execFileSync("sh", ["-ec", script, mount]);
  cleanup.defer(() => void execFileSync("umount", ["--lazy", mount]));
  return mount;
}

const ignore = lacks(
  "a frozen disk",
  "root and a loop device",
  Deno.uid() === 0 && await succeeds("losetup", "--find"),
);

Deno.test("a group stays on a frozen disk while its check passes, and leaves when it fails", { ignore }, async () => {
  await using cleanup = new AsyncDisposableStack();
  const mount = await mountImage(cleanup);
  const tieBreaker = cleanup.use(Deno.serve({ hostname: "127.0.0.1", port: 0, onListen() {} }, () => new Response()));
  const cluster = await SlowCluster.start(2, "standard", tieBreaker.addr.port, join(mount, "state"));
  cleanup.defer(() => cluster.close());
  const status = async (server: string) => (await replyOf(cluster.kit.host(server), "/api/v1/status", 20_000)).text;
  await cluster.watch(12_000);
  assert.deepEqual(cluster.activeServers(), ["server1"]);
  {
    await using _ = await freeze(mount);
    const { downShare, activeServer } = await cluster.watch(20_000);
    assert.deepEqual({ downShare, activeServer }, { downShare: 0, activeServer: "server1" }, await cluster.kit.logs());
    for (const server of cluster.servers) assert.match(await status(server), /"disk-slow server server1/);

    await cluster.failService("server1", true);
    const { movedAfterMs, lateMs } = await cluster.watch(60_000, true);
    console.log(`figure frozen disk: moved ${movedAfterMs} ms after the check began to fail`);
    assert.ok(movedAfterMs !== null && movedAfterMs < 15_000 + lateMs, await cluster.kit.logs());
    assert.equal((await cluster.watch(10_000)).downShare, 0);
  }
  assert.equal((await cluster.watch(10_000)).downShare, 0);
  assert.deepEqual([cluster.activeServers(), cluster.overlaps], [["server2"], 0]);
});

Deno.test("a writer stays in one wait until its disk is thawed", { ignore }, async () => {
  await using cleanup = new AsyncDisposableStack();
  const args = ["-c", 'while echo >"$0/file"; do sleep 0.1; done', await mountImage(cleanup)];
  const writer = cleanup.use(new Deno.Command("sh", { args }).spawn());
  const waits = async () => (await diskWaits(writer.pid, new AbortController().signal)).join();
  let wait = "";
  {
    await using _ = await freeze(args[2]!);
    await until(
      "a lasting wait",
      async () => (wait = await waits()) !== "" && await sleep(1_000).then(waits) === wait,
      { withinMs: 20_000 },
    );
  }
  await until("the end of the wait", async () => await waits() !== wait);
});
