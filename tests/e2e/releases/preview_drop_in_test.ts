/** A drop-in that was written for the preview runs in today's host. */
import assert from "node:assert/strict";
import { DropInAgent } from "../agents/drop_in_agent.ts";

Deno.test("preview: a drop-in finds the time of its lease under the old name", async () => {
  const source = `export default { kind: "monitor", description: "Looks.", options: {},
    check: async ({ permitRemainingMs }) => ({ status: "normal", message: String(permitRemainingMs?.()) }) };`;
  await DropInAgent.with({ "looks.js": source }, async (agent) => {
    const plugin = await agent.load("looks", "monitor");
    const context = agent.contexts.of({ name: "m", options: new Map([["server1", {}]]) }, AbortSignal.timeout(60_000));
    const leftMs = Number((await plugin.check({ ...context, leaseRemainingMs: () => 3_600_000 })).message);
    assert.ok(leftMs > 0 && leftMs <= 3_600_000, String(leftMs));
    assert.equal((await plugin.check({ ...context, leaseRemainingMs: undefined })).message, "undefined");
  });
});
