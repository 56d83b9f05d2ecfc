import assert from "node:assert/strict";
import { turnToStart } from "../../../core/os/spawn_pacing.ts";
import { sleep } from "../../kit/wait.ts";

Deno.test("programs: after a slow start, the sockets are read before the next one", async () => {
  const listener = Deno.listen({ hostname: "127.0.0.1", port: 0 });
  using client = await Deno.connect(listener.addr);
  using server = await listener.accept();
  listener.close();
  const order = [];
  const starts = Array.from({ length: 6 }, async (_, n) => {
    const turn = turnToStart();
    if (turn) await turn;
    order.push(n);
    for (const untilMs = performance.now() + 60; performance.now() < untilMs;);
  });
  await Promise.all([
    server.read(new Uint8Array(1)).then(() => order.push("socket")),
    client.write(new Uint8Array(1)),
    ...starts,
  ]);
  assert.ok(order.indexOf("socket") <= 3, order.join());
  await sleep(2);
});
