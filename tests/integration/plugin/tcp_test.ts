import assert from "node:assert/strict";
import { connectFault, tcpConnect } from "../../../core/plugin/tcp.ts";

// The runner fails a test that leaves a connection open.
Deno.test("tcp: a connection that succeeds in the moment of its deadline is closed too", async () => {
  using listener = Deno.listen({ hostname: "127.0.0.1", port: 0 });
  for (let round = 0; round < 40; round++) {
    const deadline = new AbortController();
    const abort = () => deadline.abort(new DOMException("too late", "TimeoutError"));
    const connecting = tcpConnect("127.0.0.1", listener.addr.port, deadline.signal).catch((error) => {
      assert.equal(error.symptom, "silent");
    });
    const aborted = new Promise((resolve) => {
      const soon = (turns: number) => turns === 0 ? resolve(abort()) : void setImmediate(() => soon(turns - 1));
      setTimeout(() => soon(round % 4), 0);
    });
    // Stall this process, as on a busy machine.
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 2);
    await Promise.all([connecting, aborted]);
  }
});

Deno.test("tcp: a lost route is a certain fault, whatever the language of Windows' message", () => {
  const fault = connectFault("db:5432", false, 1, new Error("Der Host ist nicht erreichbar. (os error 10065)"));
  assert.deepEqual([fault.symptom, fault.uncertain], ["unreachable", false]);
});
