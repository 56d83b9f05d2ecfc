/** Run by `linux_namespace_test.ts` in a network namespace of its own. The clients run in a second one. */
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { createInterface } from "node:readline";
import { checked } from "../../../core/os/exec.ts";
import { LinuxOs } from "../../../core/os/linux/mod.ts";
import { until } from "../../kit/wait.ts";

/** For each line `HOST PORT COUNT`: waits on that many connections, and reconnects as soon as one ends. */
const CLIENTS = `
  import { createInterface } from "node:readline";
  console.log("ready");
  for await (const line of createInterface({ input: process.stdin })) {
    const [hostname, port, count] = line.split(" ");
    const wait = async () => {
      for (;;) await (await Deno.connect({ hostname, port: +port })).read(new Uint8Array(1)).catch(() => {});
    };
    for (let n = 0; n < count; n++) wait().catch(() => {});
  }
  Deno.exit();`;

const signal = AbortSignal.timeout(80_000);
const os = new LinuxOs();
const clients = spawn("unshare", ["-n", Deno.execPath(), "eval", CLIENTS], { stdio: ["pipe", "pipe", "inherit"] });
await createInterface({ input: clients.stdout })[Symbol.asyncIterator]().next();
const here = (line: string) => checked(["sh", "-ec", line], { signal });
const there = (line: string) => checked(["nsenter", "-t", `${clients.pid}`, "-n", "sh", "-ec", line], { signal });
const setUp = (n: number) =>
  `ip link set lo up; ip link set eth0 up; ip addr add 10.9.0.${n}/24 dev eth0; ip addr add fd00::${n}/64 dev eth0 nodad`;
await here(`ip link add eth0 type veth peer name eth0 netns ${clients.pid}; ${setUp(1)}`);
await there(`${setUp(2)}; ip route add default via 10.9.0.1`);

const accepted: Deno.Conn[] = [];
for (const [hostname, port] of [["::", 22], ["::", 5432], ["0.0.0.0", 6379]] as const) {
  const listener = Deno.listen({ hostname, port });
  void (async () => {
    for await (const connection of listener) accepted.push(connection);
  })();
}

/** Returns the connections that the clients believe to be open. */
async function open(ip: string, port: number): Promise<string[]> {
  const text = await there(`ss -Htn state established 'dst [${ip}]:${port}'`);
  return text.split("\n").filter(Boolean);
}

async function connect(ip: string, port: number, count = 1): Promise<string[]> {
  const wanted = accepted.length + count;
  clients.stdin.write(`${ip} ${port} ${count}\n`);
  await until(`clients connect to ${ip}`, () => accepted.length >= wanted, { withinMs: 20_000 });
  return await open(ip, port);
}

const own = await connect("10.9.0.1", 5432);
for (
  const [nic, ip, port] of [
    ["eth0", "10.9.0.100", 6379],
    ["eth0", "10.1.0.20", 5432],
    ["lo", "10.1.0.21", 6379],
    ["eth0", "fd00::100", 5432],
  ] as const
) {
  await os.addAddress(nic, ip, signal);
  assert.equal((await connect(ip, port, 50)).length, 50);
  const ssh = await connect(ip, 22);
  // The kernel forgets the hardware address of a client that has been idle for long.
  await here("ip neigh flush all");
  await os.closeAddress(ip, signal);
  await until(`no client of ${ip} waits`, async () => (await open(ip, port)).length === 0, { withinMs: 10_000 });
  assert.deepEqual(await open(ip, 22), ssh);
  assert.equal(await here(`ip -o addr show to ${ip}`), "");
}

await os.closeAddress("10.9.0.1", signal);
await os.resetClients("10.9.0.1", ["172.16.0.0/12", "10.9.0.1/16"], signal);
assert.deepEqual(await open("10.9.0.1", 5432), own, "the server's own address and spared networks are left alone");
await here("ip addr add 203.0.113.1/32 dev lo; ip route replace table local local 203.0.113.1 dev lo src 10.9.0.1");
const outbound = await Deno.connect({ hostname: "203.0.113.1", port: 6379 });
assert.equal(outbound.localAddr.hostname, "10.9.0.1");
await os.resetClients("10.9.0.1", ["172.16.0.0/12"], signal);
await until("the client is reset", async () => (await open("10.9.0.1", 5432))[0] !== own[0], { withinMs: 10_000 });
assert.equal(await outbound.write(new Uint8Array(1)), 1);
Deno.exit();
