/** A host that has to drop a message tells the agent, which then replaces it. */
import assert from "node:assert/strict";
import { FrameReader, HEAD_BYTES } from "../../../core/drop_ins/frames.ts";

/** Returns the kinds of message that a host sends when it reports `count` programs before the pipe can take any. */
async function kindsAfterBurst(count) {
  const source = `
    import { HostMain } from "${import.meta.resolve("../../../core/drop_ins/host_main.ts")}";
    import { trackProgram } from "${import.meta.resolve("../../../core/os/programs.ts")}";
    new HostMain(new Uint8Array(${HEAD_BYTES}).fill(7));
    for (let i = 0; i < ${count}; i++) trackProgram(Deno.pid).end();`;
  const { stdout, success } = await new Deno.Command(Deno.execPath(), { args: ["eval", source], stderr: "inherit" })
    .output();
  assert.ok(success);
  return [...new FrameReader(new Uint8Array(HEAD_BYTES).fill(7), () => {}).add(stdout)].map(({ t }) => t);
}

Deno.test("host: a burst that fits the send queue arrives whole", async () => {
  assert.deepEqual(await kindsAfterBurst(500), Array(500).fill(["begun", "ended"]).flat());
});

Deno.test("host: an overflow of the send queue is reported as a failure, once", async () => {
  assert.deepEqual((await kindsAfterBurst(600)).slice(1_000), ["fell"]);
});
