import assert from "node:assert/strict";
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { postJson } from "../../../plugins/etcd/request.ts";
import { freePort } from "../../../sandbox/demo/ports.ts";

/** Runs a test with a fake etcd member that responds through the given handler. */
async function withMember(
  answer: (request: IncomingMessage, response: ServerResponse) => void,
  work: (url: string) => Promise<void>,
): Promise<void> {
  const server = createServer(answer);
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  try {
    await work(`http://127.0.0.1:${(server.address() as AddressInfo).port}/v3/kv/range`);
  } finally {
    server.closeAllConnections();
    await new Promise((resolve) => server.close(resolve));
  }
}

const ask = (url: string, body: unknown = {}, token?: string, signal = new AbortController().signal) =>
  postJson({ url, body, tls: {}, ...(token === undefined ? {} : { token }) }, 20_000, signal);

Deno.test("etcd: a request is JSON with its token, and its response comes with its status", async () => {
  let received = "";
  await withMember((request, response) => {
    request.on("data", (part) => received += part);
    request.on("end", () => {
      response.statusCode = 418;
      response.end(`${request.method} ${request.url} ${request.headers.authorization}`);
    });
  }, async (url) => {
    const answer = await ask(url, { key: "ü" }, "t1");
    assert.deepEqual(answer, { status: 418, text: "POST /v3/kv/range t1" });
    assert.deepEqual(JSON.parse(received), { key: "ü" });
    assert.match((await ask(url)).text, /undefined$/);
  });
});

Deno.test("etcd: a refused connection and a truncated or endless response are errors", async () => {
  await assert.rejects(ask(`http://127.0.0.1:${freePort()}`), /ECONNREFUSED|refused/);
  await withMember((_request, response) => {
    response.writeHead(200, { "Content-Length": "10" });
    response.write("12345", () => response.destroy());
  }, (url) => assert.rejects(ask(url)));
  let stopped = () => {};
  const closed = new Promise<void>((resolve) => stopped = resolve);
  await withMember((_request, response) => {
    response.on("close", stopped);
    const more = () => response.write("x".repeat(64 * 1024)) ? setTimeout(more) : response.once("drain", more);
    more();
  }, async (url) => {
    await assert.rejects(ask(url), /longer than \d+ bytes/);
    await closed;
  });
  await withMember(
    () => {},
    (url) => assert.rejects(ask(url, {}, undefined, AbortSignal.abort(new Error("called off"))), /called off|abort/i),
  );
});
