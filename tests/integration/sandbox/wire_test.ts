import assert from "node:assert/strict";
import { Wire } from "../../../sandbox/demo/wire.ts";
import { sleep } from "../../kit/wait.ts";

/** Runs `use` with both ends of a connection through a `Wire`, the demo's link that can be cut. */
async function connected(use: (wire: Wire, near: Deno.TcpConn, far: Deno.TcpConn) => Promise<void>): Promise<void> {
  const server = Deno.listen({ hostname: "127.0.0.1", port: 0 });
  const wire = await Wire.open(server.addr.port);
  const [near, far] = await Promise.all([Deno.connect({ hostname: "127.0.0.1", port: wire.port }), server.accept()]);
  try {
    await use(wire, near, far);
  } finally {
    await wire.close();
    near.close();
    server.close();
  }
}

Deno.test("demo: a connected server sees its peer close, but not through a cut wire", async () => {
  await connected(async (_wire, near, far) => {
    far.close();
    assert.equal(await near.read(new Uint8Array(1)), null);
  });
  await connected(async (wire, near, far) => {
    let ended = false;
    const reading = near.read(new Uint8Array(1)).then(() => ended = true, () => ended = true);
    wire.cut = true;
    far.close();
    await sleep(100);
    assert.equal(ended, false);
    wire.cut = false;
    // As after a reboot of the peer, the first packet shows that the connection is gone.
    await near.write(new Uint8Array(1));
    await reading;
  });
});
