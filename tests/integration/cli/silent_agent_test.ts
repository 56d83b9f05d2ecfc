import assert from "node:assert/strict";
import { noResponseMessage } from "../../../core/cli/agent_client.ts";
import { freePort } from "../../../sandbox/demo/ports.ts";
import { masked } from "../messages.ts";
import { wordingOf } from "../../kit/wording.ts";

const wording = wordingOf(import.meta);

/** Returns the error message of a request to `url` that gets no response within `ms`. */
async function errorFrom(url: string, ms: number, method: "GET" | "POST" = "GET"): Promise<string> {
  const thrown = await fetch(url, { method, signal: AbortSignal.timeout(ms) }).then(
    async (response) => assert.fail(`it answered: ${await response.text()}`),
    (error: unknown) => error,
  );
  return await noResponseMessage(url, thrown, { waitedMs: ms, changes: method === "POST" });
}

Deno.test("silent agent: one that listens but does not respond is distinguished from an absent one", async (t) => {
  // Like an agent that got SIGSTOP: the kernel still accepts its connections.
  using frozen = Deno.listen({ hostname: "127.0.0.1", port: 0 });
  const url = `http://127.0.0.1:${frozen.addr.port}`;
  const errorText = await errorFrom(url, 200);
  await wording(t, masked(errorText));
  assert.match(errorText, /kill -CONT/);
  assert.doesNotMatch(errorText, /baton run|not known/);
  await wording(t, masked(await errorFrom(url, 200, "POST")));
});

Deno.test("silent agent: if nothing listens, the advice is to check that the agent runs", async () => {
  const port = freePort();
  const errorText = await errorFrom(`http://127.0.0.1:${port}`, 5_000);
  assert.match(errorText, /^no agent responds at .*`baton run`/);
});

Deno.test("silent agent: a timeout without a connection does not claim that something is listening", async () => {
  const port = freePort();
  const thrown = new DOMException("Signal timed out.", "TimeoutError");
  const errorText = await noResponseMessage(`http://127.0.0.1:${port}`, thrown, { waitedMs: 5_000, changes: true });
  assert.match(errorText, /^no agent responds at .*`baton run`/);
});
