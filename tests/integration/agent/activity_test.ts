/** Samples the I/O, the CPU activity and the connections of real processes. */
import assert from "node:assert/strict";
import { readDeliveries } from "../../../core/agent/monitors/client_traffic.ts";
import { sampleService } from "../../../core/agent/monitors/service_sample.ts";
import { MARK_VARIABLE, marked, RESOURCE_VARIABLE } from "../../../core/os/marked_processes.ts";
import script from "../../../plugins/script/resource.ts";
import unit from "../../../plugins/service/resource.ts";
import { until } from "../../kit/wait.ts";

Deno.test("activity: a sample has the I/O of a resource, also of children that have ended", async () => {
  const mark = crypto.randomUUID();
  const resources = [{ name: "db", group: "g", plugin: script, options: new Map([["a", {}]]) }];
  const groups = [{ name: "g", servers: ["a"], mirrored: true, resources }];
  const parts = { os: { marked }, server: "a", groups, markOf: () => mark };
  const sample = () =>
    sampleService({ checks: { group: "g", resource: "db" } } as never, parts as never, new AbortController().signal);
  const child = new Deno.Command("sh", {
    args: ["-c", "head -c 9000000 /dev/zero >/dev/null; exec >&-; read line"],
    env: { [MARK_VARIABLE]: mark, [RESOURCE_VARIABLE]: "db" },
    stdin: "piped",
    stdout: "piped",
  }).spawn();
  try {
    await new Response(child.stdout).text();
    child.kill("SIGSTOP");
    const { io, isAbsent, isBlocked } = await sample();
    assert.ok(io.get(child.pid)!.readBytes >= 9_000_000);
    assert.deepEqual([isAbsent, isBlocked], [false, false], "a stopped process waits for no disk");
  } finally {
    child.kill("SIGKILL");
    await child.stdin.close();
    await child.status;
  }
  assert.equal((await sample()).isAbsent, true);
});

Deno.test("activity: processes that saturate the machine are starved, and stopped ones are not", async () => {
  const mark = crypto.randomUUID();
  const resources = [{ name: "db", group: "g", plugin: script, options: new Map([["a", {}]]) }];
  const parts = { os: { marked }, server: "a", groups: [{ name: "g", servers: ["a"], resources }], markOf: () => mark };
  const monitor = { checks: { group: "g", resource: "db" } };
  const isStarved = async () => (await sampleService(monitor, parts, new AbortController().signal)).isStarved;
  const env = { [MARK_VARIABLE]: mark, [RESOURCE_VARIABLE]: "db" };
  const spin = () => new Deno.Command("nice", { args: ["-n", "19", "sh", "-c", "while :; do :; done"], env }).spawn();
  const children = Array.from({ length: 2 * navigator.hardwareConcurrency + 2 }, spin);
  try {
    await until("starved processes", isStarved);
    for (const child of children) child.kill("SIGSTOP");
    await until("stopped processes", async () => !await isStarved());
  } finally {
    for (const child of children) child.kill("SIGKILL");
    await Promise.all(children.map(({ status }) => status));
  }
});

Deno.test("activity: the service manager is not queried for a unit that is starved, but for any other", async () => {
  const spin = () => new Deno.Command("nice", { args: ["-n", "19", "sh", "-c", "while :; do :; done"] }).spawn();
  const children = Array.from({ length: 2 * navigator.hardwareConcurrency + 3 }, spin);
  const member = children[0]!;
  const os = {
    knownServicePids: () => Promise.resolve([member.pid]),
    serviceMembers: () => Promise.reject(new Error("queried")),
  };
  const resources = [{ name: "db", group: "g", plugin: unit, options: new Map([["a", { service: "db" }]]) }];
  const partsOf = (mirrored) => ({ os, server: "a", groups: [{ name: "g", servers: ["a"], resources, mirrored }] });
  const outcome = (mirrored = false) =>
    sampleService({ checks: { group: "g", resource: "db" } }, partsOf(mirrored), new AbortController().signal)
      .then(({ isStarved, io }) => isStarved && io.has(member.pid) && "starved", ({ message }) => message);
  try {
    await until("a sample without a query", async () => await outcome() === "starved");
    assert.equal(await outcome(true), "queried", "on a mirror");
    member.kill("SIGSTOP");
    await until("a query", async () => await outcome() === "queried");
  } finally {
    for (const child of children) child.kill("SIGKILL");
    await Promise.all(children.map(({ status }) => status));
  }
});

Deno.test("activity: data for clients is counted, but not that for other servers or checks", async () => {
  using listener = Deno.listen({ hostname: "127.0.0.1", port: 0 });
  const { port } = listener.addr;
  using client = await Deno.connect({ hostname: "127.0.0.1", port });
  using served = await listener.accept();
  await served.write(new Uint8Array(4_321));
  await client.write(new Uint8Array(1_234));
  const read = async (
    more = {},
  ) =>
    [...(await readDeliveries({ port, pids: [], peers: [], agentUid: null, ...more })).values()].map((one) =>
      one.deliveredBytes
    );
  await until("the acknowledgement", async () => (await read()).join() === "4321");
  assert.deepEqual(await read({ peers: ["localhost"] }), []);
  assert.deepEqual(await read({ peers: ["127.0.0.2"] }), [4_321]);
  assert.deepEqual(await read({ agentUid: Deno.uid() }), []);
});

Deno.test("activity: the clients on a port that is not checked are found through the service's process", async () => {
  const code = `const listener = Deno.listen({ hostname: "127.0.0.1", port: 0 });
    console.log(String(listener.addr.port));
    for await (const client of listener) await client.write(new Uint8Array(777));`;
  await using service = new Deno.Command(Deno.execPath(), { args: ["eval", code], stdout: "piped" }).spawn();
  const output = service.stdout.getReader();
  const port = Number(new TextDecoder().decode((await output.read()).value));
  await output.cancel();
  using _ = await Deno.connect({ hostname: "127.0.0.1", port });
  const filter = { port: undefined, pids: [service.pid], peers: [], agentUid: null };
  await until(
    "the delivery",
    async () => [...(await readDeliveries(filter)).values()].map((one) => one.deliveredBytes).join() === "777",
  );
});
