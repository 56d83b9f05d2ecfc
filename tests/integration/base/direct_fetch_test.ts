import assert from "node:assert/strict";
import { gzipSync } from "node:zlib";
import { directFetch, ResponseTooLarge } from "../../../core/base/direct_request.ts";

const HOST = "127.0.0.1";

/** Fetches from a server that responds with `handler`, with a limit of 100 bytes. */
async function fetchFrom(handler: Deno.ServeHandler<Deno.NetAddr>, from?: string) {
  await using server = Deno.serve({ hostname: HOST, port: 0, onListen: () => {} }, handler);
  const request = { from, maxBytes: 100, signal: AbortSignal.timeout(20_000) };
  const { status, bytes } = await directFetch({ host: HOST, port: server.addr.port }, "/", request);
  return [status, new TextDecoder().decode(bytes)];
}

Deno.test("direct fetch: the request comes from the given address", async () => {
  const sender: Deno.ServeHandler<Deno.NetAddr> = (_, { remoteAddr }) => new Response(remoteAddr.hostname);
  assert.deepEqual(await fetchFrom(sender, "127.0.0.7"), [200, "127.0.0.7"]);
  await assert.rejects(fetchFrom(sender, "192.0.2.1"), { message: /^[^:]*address[^:]*$/i });
});

Deno.test("direct fetch: a redirect is returned, not followed", async () => {
  assert.deepEqual(await fetchFrom(() => Response.redirect(`http://${HOST}/elsewhere`, 307)), [307, ""]);
});

Deno.test("direct fetch: the size limit applies to a response, even a compressed one", async () => {
  assert.deepEqual(await fetchFrom(() => new Response("x".repeat(100))), [200, "x".repeat(100)]);
  await assert.rejects(fetchFrom(() => new Response("x".repeat(101))), ResponseTooLarge);
  const packed = Uint8Array.from(gzipSync("x".repeat(10_000)));
  await assert.rejects(
    fetchFrom(() => new Response(packed, { headers: { "Content-Encoding": "gzip" } })),
    ResponseTooLarge,
  );
});

Deno.test("direct fetch: a missing CA file is blamed on the local server", async () => {
  const module = import.meta.resolve("../../../core/base/direct_request.ts");
  const code = `const { directFetch } = await import(${JSON.stringify(module)});
    await directFetch({ host: "${HOST}", port: 9 }, "/", {}).catch(({ message }) => console.log(message));`;
  const env = { DENO_CERT: "/no/such/file.pem", DENO_NO_UPDATE_CHECK: "1" };
  const { stdout } = await new Deno.Command(Deno.execPath(), { args: ["eval", code], env }).output();
  assert.match(new TextDecoder().decode(stdout), /^the local server .*DENO_CERT/);
});

Deno.test("direct fetch: an aborted request closes its connection, and rejects with the abort reason", async () => {
  using listener = Deno.listen({ hostname: HOST, port: 0 });
  const caller = new AbortController();
  const request = { from: undefined, maxBytes: 100, signal: caller.signal };
  const fetching = directFetch({ host: HOST, port: listener.addr.port }, "/", request);
  const connection = await listener.accept();
  caller.abort(new Error("given up"));
  await assert.rejects(fetching, { message: "given up" });
  await connection.readable.pipeTo(new WritableStream(), { signal: AbortSignal.timeout(20_000) });
});
