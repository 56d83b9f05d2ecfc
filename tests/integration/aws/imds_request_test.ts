import assert from "node:assert/strict";
import { createImds, requestImds } from "../../../core/aws/imds_client.ts";

Deno.test("a metadata value may have up to 1,024 characters; a longer response is rejected", async () => {
  let length = 0;
  const server = Deno.serve(
    { hostname: "127.0.0.1", port: 0, onListen: () => {} },
    () => new Response("x".repeat(length)),
  );
  const ask = (characters: number) => {
    length = characters;
    const signal = AbortSignal.timeout(10_000);
    return requestImds(`http://127.0.0.1:${server.addr.port}`, "/latest/value", { method: "GET", headers: {}, signal });
  };
  try {
    assert.equal((await ask(1_024)).length, 1_024);
    await assert.rejects(
      ask(1_025),
      /^Error: \/latest\/value .* 1024 characters/,
    );
    await assert.rejects(ask(1_000_000), / 1024 characters/);
  } finally {
    await server.shutdown();
  }
});

Deno.test("a missing role is reported only if the metadata service says that there is none", async () => {
  let status = 404;
  const server = Deno.serve(
    { hostname: "127.0.0.1", port: 0, onListen: () => {} },
    ({ method }) => method === "PUT" ? new Response("token") : new Response("", { status }),
  );
  try {
    const imds = createImds({ endpoint: `http://127.0.0.1:${server.addr.port}` });
    const role = async () => await imds.role!({ signal: AbortSignal.timeout(10_000) });
    assert.equal(await role(), null);
    status = 403;
    await assert.rejects(role(), /HTTP 403 for/);
  } finally {
    await server.shutdown();
  }
});

Deno.test("a temporary failure of the metadata service is retried after a delay", async () => {
  const askedAt: number[] = [];
  const server = Deno.serve({ hostname: "127.0.0.1", port: 0, onListen: () => {} }, ({ method }) => {
    if (method === "PUT") return new Response("token");
    askedAt.push(performance.now());
    return askedAt.length < 3 ? new Response("", { status: 503 }) : new Response("i-a");
  });
  try {
    const imds = createImds({ endpoint: `http://127.0.0.1:${server.addr.port}`, timeoutMs: 30_000 });
    assert.equal(await imds.instanceId({ signal: AbortSignal.timeout(30_000) }), "i-a");
    assert.ok(askedAt[2]! - askedAt[0]! > 100, `all within ${askedAt[2]! - askedAt[0]!} ms`);
  } finally {
    await server.shutdown();
  }
});
