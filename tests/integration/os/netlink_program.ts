/** Run by `linux_namespace_test.ts` in a network namespace of its own. */
import assert from "node:assert/strict";
import { checked } from "../../../core/os/exec.ts";
import { LinuxOs } from "../../../core/os/linux/mod.ts";

const signal = AbortSignal.timeout(60_000);
const os = new LinuxOs();
const ip = (line: string) => checked(["ip", ...line.split(" ")], { signal });
const addresses = async () => (await ip("-o addr show scope global")).split("\n").sort();

const nics = ["baton0", "baton1"];
for (const nic of nics) await ip(`link add ${nic} up type bridge`);
// The server's own addresses: so many that a dump needs several datagrams.
await checked(["sh", "-c", "seq -f 'addr add 10.98.%g.1/24 dev baton0' 250 | ip -batch -"], { signal });
await ip("addr add fd00:98::1/64 dev baton0 nodad");
// As on a host with many containers, whose listing is longer than the output that is kept of a user's program.
await checked(["sh", "-c", "seq -f 'link add many%g type veth' 200 | ip -batch -"], { signal });
assert.equal((await os.nics(signal)).filter(({ name }) => name.startsWith("many")).length, 200);

for (const address of ["10.99.7.20", "FD00:99:0::20"]) {
  const without = await addresses();
  for (const nic of nics) await os.addAddress(nic, address, signal);
  const before = await addresses();
  const dropped = os.dropAddress(address);
  assert.deepEqual(dropped.nics, nics);
  for (const other of [address, "10.98.7.1", "fd00:98::1"]) assert.deepEqual(os.dropAddress(other).nics, []);
  assert.deepEqual(await addresses(), without);
  dropped.restore();
  dropped.restore();
  assert.deepEqual(await addresses(), before);
}

const dropped = os.dropAddress("10.99.7.20");
await ip("link del baton1");
assert.throws(() => dropped.restore(), /can't be restored: ENODEV/);
