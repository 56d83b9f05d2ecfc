import { strict as assert } from "node:assert";
import { bind } from "../../../core/base/bind.ts";

Deno.test("an address that is released a moment later is bound", async () => {
  const former = Deno.listen({ hostname: "127.0.0.1", port: 0 });
  const { port } = former.addr;
  setTimeout(() => former.close(), 100);
  using listener = await bind(() => Deno.listen({ hostname: "127.0.0.1", port }));
  assert.equal(listener.addr.port, port);
});

Deno.test("an address that stays in use, or that is not of this machine, is refused", async () => {
  using taken = Deno.listen({ hostname: "127.0.0.1", port: 0 });
  const { port } = taken.addr;
  await assert.rejects(bind(() => Deno.listen({ hostname: "127.0.0.1", port })), Deno.errors.AddrInUse);
  let tries = 0;
  const open = () => (tries++, Deno.listen({ hostname: "192.0.2.1", port: 0 }));
  await assert.rejects(bind(open), Deno.errors.AddrNotAvailable);
  assert.equal(tries, 1);
});
