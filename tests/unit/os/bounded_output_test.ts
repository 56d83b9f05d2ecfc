import assert from "node:assert/strict";
import { BoundedOutput } from "../../../core/os/exec.ts";
import { sleep } from "../../kit/wait.ts";

Deno.test("output in the pipe is read, even if this process stalls for the whole grace period", async () => {
  const parts = ["all ", "of ", "it"];
  // As with a pipe, each read takes a turn of the event loop.
  const pull = async (pipe: ReadableStreamDefaultController<Uint8Array>) => {
    await sleep(0);
    const part = parts.shift();
    if (part === undefined) pipe.close();
    else pipe.enqueue(new TextEncoder().encode(part));
  };
  const output = new BoundedOutput(new ReadableStream({ pull }));
  const ended = output.ended(200);
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 250);
  assert.deepEqual([await ended, output.text()], [true, "all of it"]);
});

Deno.test("output that stays open is abandoned", async () => {
  const output = new BoundedOutput(new ReadableStream());
  assert.equal(await output.ended(20), false);
  await output.close();
});
