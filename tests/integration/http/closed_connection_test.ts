import assert from "node:assert/strict";
import { HttpServer } from "../../../core/base/http_server.ts";

const LIMITS = {
  connections: 9,
  perSecond: 9,
  atOnce: 9,
  headBytes: 999,
  headMs: 60_000,
  workMs: 60_000,
  sendMs: 60_000,
};

Deno.test("a request whose connection a limit has closed does no work, because its client repeats it", async () => {
  const [closed, outcome] = [Promise.withResolvers(), Promise.withResolvers()];
  const server = await HttpServer.open({
    at: [{ host: "127.0.0.1", port: 0 }],
    keepAlive: true,
    limits: { ...LIMITS, bodyMs: 1 },
    async answer(_request, _from, work) {
      await closed.promise;
      outcome.resolve(await Promise.try(work).then(() => "works", () => "dropped"));
      return new Response();
    },
  });
  using client = await Deno.connect({ hostname: "127.0.0.1", port: server.ports[0] });
  await client.write(new TextEncoder().encode("POST / HTTP/1.1\r\nHost: localhost\r\n\r\n"));
  assert.equal(await client.read(new Uint8Array(1)), null);
  closed.resolve();
  const seen = await outcome.promise;
  await server.close();
  assert.equal(seen, "dropped");
});
