/** The helper functions of a plugin's context, used by a drop-in in its host. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { DropInAgent } from "./drop_in_agent.ts";
import { SYSTEM_FILE } from "./system.ts";
import { inDirectory } from "../../kit/directory.ts";

const COUNTER =
  `export default { kind: "monitor", description: "Counts.", options: { url: { type: "string", description: "u" } },
  async check({ options, state, files, folder, http, name }) {
    const count = (await state.get() ?? 0) + 1;
    await state.set(count);
    await files.write(folder + "/count.txt", String(count));
    const denied = await files.read("${SYSTEM_FILE}").then(() => "read", (error) => error.message + "; " + error.remedy);
    const { status, text } = await http.request(options.url, { method: "POST", body: "ping" });
    return { status: "normal", message: [name, await files.read(folder + "/count.txt"), status, text].join(" "),
      measurements: { count, refused: denied.includes("allow: { read") ? 1 : 0 } };
  } };`;

Deno.test("helpers work in a host; a drop-in's stored state survives its process and its agent", async () => {
  const server = Deno.serve({ hostname: "127.0.0.1", port: 0, onListen: () => {} }, async (request) => {
    return new Response(`pong to ${await request.text()}`, { status: 201 });
  });
  await inDirectory(async (stateDir) => {
    try {
      const url = `http://127.0.0.1:${server.addr.port}/`;
      for (const round of [0, 1]) {
        await DropInAgent.with({ "counter.js": COUNTER }, async (agent) => {
          const plugin = await agent.load("counter", "monitor", { stateDir });
          for (const each of [1, 2]) {
            const count = 2 * round + each;
            assert.deepEqual(await agent.check(plugin, 10_000, { url }), {
              status: "normal",
              message: `monitor1 ${count} 201 pong to ping`,
              measurements: { count, refused: 1 },
            });
          }
        });
      }
      assert.equal(await Deno.readTextFile(join(stateDir, "monitors", "counter", "count.txt")), "4");
    } finally {
      await server.shutdown();
    }
  });
});

const BY_NAME =
  `export default { kind: "monitor", description: "Asks.", options: { port: { type: "integer", description: "p" } },
  async check({ options: { port }, tcp, http, signal }) {
    await tcp.connect("localhost", port, { signal });
    return { status: "normal", message: (await http.request("http://localhost:" + port)).text };
  } };`;

Deno.test("helpers reach a host by name, also if only that name is allowed", async () => {
  await using server = Deno.serve({ hostname: "127.0.0.1", port: 0, onListen: () => {} }, () => new Response("pong"));
  for (const net of [true, ["localhost"]]) {
    await DropInAgent.with({ "asker.js": BY_NAME }, async (agent) => {
      const plugin = await agent.load("asker", "monitor", { allow: { net } });
      assert.equal((await agent.check(plugin, 10_000, { port: server.addr.port })).message, "pong", String(net));
    });
  }
});
