/** The listening sockets of the real kernel. */
import assert from "node:assert/strict";
import { readListeners } from "../../../core/os/linux/listeners.ts";

const SERVER =
  `const ports = ["127.0.0.2", "::ffff:127.0.0.3"].map((hostname) => Deno.listen({ hostname, port: 0 }).addr.port);
console.log(JSON.stringify(ports));
await Deno.stdin.read(new Uint8Array(1));`;

Deno.test("listeners: those of other processes are listed, and the agent's own are not", async () => {
  using own = Deno.listen({ hostname: "127.0.0.2", port: 0 });
  const child = new Deno.Command(Deno.execPath(), { args: ["eval", SERVER], stdin: "piped", stdout: "piped" }).spawn();
  const output = child.stdout.getReader();
  try {
    const [plain, mapped] = JSON.parse(new TextDecoder().decode((await output.read()).value));
    const found = (await readListeners(new AbortController().signal)).map((one) => Object.values(one).join(" "));
    assert.ok(found.includes(`tcp 127.0.0.2 ${plain}`), found.join());
    assert.ok(found.includes(`tcp 127.0.0.3 ${mapped}`), found.join());
    assert.ok(!found.includes(`tcp 127.0.0.2 ${own.addr.port}`));
  } finally {
    await Promise.all([child.stdin.close(), output.cancel(), child.status]);
  }
});
