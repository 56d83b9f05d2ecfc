import assert from "node:assert/strict";
import { createSocket } from "node:dgram";
import { join } from "node:path";
import { freePort } from "../../../sandbox/demo/ports.ts";
import { type ApplyCluster, NAMES, withCluster } from "./apply_cluster.ts";
import { assertContains } from "./facts.ts";
import { until } from "../../kit/wait.ts";
import { answerOf } from "../../kit/agents.ts";

/** Occupies a UDP port on loopback until it is disposed of. */
async function taken(port: number): Promise<AsyncDisposable> {
  const socket = createSocket("udp4");
  await new Promise<void>((resolve, reject) => {
    socket.once("error", reject);
    socket.bind(port, "127.0.0.1", () => resolve());
  });
  return { [Symbol.asyncDispose]: () => new Promise<void>((resolve) => socket.close(() => resolve())) };
}

/** Returns the configuration with a second interconnect path for each server. */
function twoPaths(cluster: ApplyCluster, ports: Readonly<Record<string, number>>): string {
  return NAMES.reduce(
    (text, name) =>
      text.replace(
        new RegExp(`(${name}: \\{ interconnect: )(127\\.0\\.0\\.1:\\d+)`),
        `$1[$2, 127.0.0.1:${ports[name]}]`,
      ),
    cluster.file(),
  );
}

/** Applies a configuration with which one server can't start, because the port of its second path is in use. */
async function applyThatFails(
  cluster: ApplyCluster,
  failing: string,
): Promise<{ output: string; status: number; text: string; port: number; stopDirectory: string }> {
  const ports = Object.fromEntries(NAMES.map((name) => [name, freePort()]));
  const text = twoPaths(cluster, ports);
  await using _ = await taken(ports[failing]!);
  const from = cluster.machine("server3");
  const { status, answer: output } = await cluster.apply(from, text, "--allow-restart", "--wait", "60", "--json");
  // While the port is in use, all servers store and run the previous configuration.
  await cluster.allRun(cluster.file());
  return { output, status, text, port: ports[failing]!, stopDirectory: from.directory };
}

Deno.test("apply: if a server can't start with the new configuration, all servers roll back, and no group moves", () =>
  withCluster(async (cluster) => {
    await cluster.start();
    const server1 = cluster.machine("server1");
    const before = await answerOf(server1);
    const { output, status, text, port } = await applyThatFails(cluster, "server2");
    assert.equal(status, 1, output);
    assert.match(
      JSON.parse(output).error,
      new RegExp(`generation 2\\b.*server2.*undo generation 1\\b.*server2.*:${port}`),
    );
    const after = await answerOf(server1);
    assert.equal(after.startedAt, before.startedAt);
    assert.deepEqual(
      [after.view.groups[0]!.carrier, after.view.groups[0]!.epoch],
      ["server1", before.view.groups[0]!.epoch],
    );
    assertContains((await answerOf(cluster.machine("server2"))).reasons, {
      kind: "file-rejected",
      why: { kind: "failed", message: new RegExp(`:${port}\\b`) },
    });
    for (const { directory } of cluster.machines) {
      assert.equal(await Deno.readTextFile(join(directory, "cluster.yaml")), cluster.file());
    }
    // The port is free again: the same configuration now works, and no server is left with a trial configuration.
    const again = await cluster.apply(server1, text, "--allow-restart");
    assert.equal(again.status, 0, again.text);
    await cluster.allRun(text);
    await until("no file is on trial", async () => {
      const left = await Promise.all(
        cluster.machines.map(({ directory }) =>
          Deno.stat(join(directory, "state", "trial.json")).then(() => true, () => false)
        ),
      );
      return !left.includes(true);
    });
  }));

Deno.test("apply: an active server that can't start with the new configuration rolls back, after the others have applied it", () =>
  withCluster(async (cluster) => {
    await cluster.start();
    const { output, status } = await applyThatFails(cluster, "server1");
    assert.equal(status, 1, output);
    assertContains(JSON.parse(output).results, { about: "server2", state: "done" });
    await until("the group is carried", async () => {
      const seen = await Promise.all(cluster.machines.map((machine) => machine.status()));
      return seen.every((one) => one?.view.servers.every(({ status }) => status === "online")) &&
        seen.filter((one) => one?.view.groups[0]?.status === "online").length === 1;
    });
  }));

Deno.test("apply: a server that can't persist the configuration refuses it before the commit, and names the path", () =>
  withCluster(async (cluster) => {
    await cluster.start();
    const [server1, server2] = [cluster.machine("server1"), cluster.machine("server2")];
    // A directory in place of the file to write simulates a disk that accepts no writes.
    const obstacle = join(server2.directory, "state", "applied.json.next");
    await Deno.mkdir(join(obstacle, "in the way"), { recursive: true });
    const text = cluster.file({ interval: "3s" });
    const refused = await cluster.apply(server1, text, "--json");
    assert.equal(refused.status, 1, refused.text);
    const { why } = JSON.parse(refused.answer);
    assert.equal(why.kind, "not-accepted");
    assertContains(why.servers, { server: "server2", why: { message: /applied\.json\.next/ } });
    assert.equal((await answerOf(server1)).file.generation, 0);
    await Deno.remove(obstacle, { recursive: true });
    const { status, text: output } = await cluster.apply(server1, text);
    assert.equal(status, 0, output);
    await cluster.allRun(text);
  }));

Deno.test("status and operations work while cluster.yaml can't be read, and status reports that it was changed by hand", () =>
  withCluster(async (cluster) => {
    await cluster.start();
    const server2 = cluster.machine("server2");
    await cluster.write(server2, cluster.file().replace("servers:", "servers: [x"));
    await until("it is told", async () => (await server2.status())?.file.waits?.kind === "changed-by-hand");
    const shown = await server2.ask("status");
    assert.equal(shown.status, 0, shown.text);
    const output = shown.text.replace(/\s+/g, " ");
    assert.match(output, /WARNING: .*server2.*cluster\.yaml:\d+:\d+: .*baton reload/);
    assert.match(shown.text, new RegExp(`warning: .*cluster\\.yaml:\\d+:\\d+: .*${server2.statusUrl}`));
    const moved = await server2.ask("move", "failover1", "server2");
    assert.equal(moved.status, 0, moved.text);
    // Without an agent, the command has to read cluster.yaml.
    await server2.kill();
    const silent = await server2.ask("status");
    assert.equal(silent.status, 2, silent.text);
    assert.match(silent.text, /cluster\.yaml:\d+:\d+: /);
  }));
