import assert from "node:assert/strict";
import { freePort } from "../../../sandbox/demo/ports.ts";
import { untilClosed } from "../../kit/until_closed.ts";
import { sleep } from "../../kit/wait.ts";

// Test files that run at once are threads of one process, and most of them start programs.
const STARTS_PROGRAMS = `for (;;) { await new Deno.Command("true").output(); postMessage(0); }`;

Deno.test("a free port can be bound at once, and a closed one refuses, also while another thread starts programs", async () => {
  const thread = new Worker(`data:text/javascript,${encodeURIComponent(STARTS_PROGRAMS)}`, { type: "module" });
  let started = 0;
  thread.onmessage = () => started++;
  const refused = [];
  try {
    while (started < 200) {
      const port = freePort();
      try {
        Deno.listenDatagram({ transport: "udp", hostname: "127.0.0.1", port }).close();
        Deno.listen({ hostname: "127.0.0.1", port }).close();
        await untilClosed(port);
        await assert.rejects(Deno.connect({ hostname: "127.0.0.1", port }), Deno.errors.ConnectionRefused);
      } catch {
        refused.push(port);
      }
      await sleep(0);
    }
  } finally {
    thread.terminate();
  }
  assert.deepEqual(refused, []);
});
