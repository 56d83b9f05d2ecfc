import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import * as fc from "fast-check";
import { HttpConnection, type HttpRequest } from "../../../core/base/http_connection.ts";

const MAX_HEAD = 2_048;

/** Returns a fake connection on which `sent` arrives in parts of these sizes, and what is written to it. */
function connection(sent: string | Uint8Array, sizes: readonly number[] = []) {
  let left = Buffer.from(sent as string, "latin1");
  const written: Buffer[] = [];
  let reads = 0;
  const wire = {
    read(into: Uint8Array) {
      const part = left.subarray(0, Math.min(into.length, sizes[reads++ % sizes.length] ?? Infinity));
      left = left.subarray(part.length);
      into.set(part);
      return Promise.resolve(part.length === 0 ? null : part.length);
    },
    write(part: Uint8Array) {
      written.push(Buffer.from(part));
      return Promise.resolve(part.length);
    },
  };
  return {
    http: new HttpConnection(wire, MAX_HEAD),
    written: () => Buffer.concat(written).toString("latin1"),
    unread: () => left.length,
  };
}

const text = (body: Uint8Array | undefined) => body && Buffer.from(body).toString("latin1");

/** Encodes a body for the wire, in chunks of these lengths or in one piece. */
function framed(body: string, chunks: readonly number[] | undefined): string {
  if (!chunks) return `Content-Length: ${body.length}\r\n\r\n${body}`;
  let framed = "Transfer-Encoding: chunked\r\n\r\n";
  for (let at = 0, next = 0; at < body.length; next++) {
    const part = body.slice(at, at + (chunks[next % chunks.length] ?? body.length));
    framed += `${part.length.toString(16)}${next % 2 ? ";x=1" : ""}\r\n${part}\r\n`;
    at += part.length;
  }
  return `${framed}0\r\n${chunks.length % 2 ? "Trailer: x\r\n" : ""}\r\n`;
}

Deno.test("http connection: requests are read one after the other, however their bytes arrive", async () => {
  const request = fc.record({
    body: fc.string({ unit: fc.constantFrom("a", "\r", "\n", "0"), maxLength: 300 }),
    chunks: fc.option(fc.array(fc.integer({ min: 1, max: 50 }), { minLength: 1, maxLength: 3 }), { nil: undefined }),
  });
  const sizes = fc.array(fc.integer({ min: 1, max: 100 }), { minLength: 1, maxLength: 5 });
  await fc.assert(
    fc.property(fc.array(request, { minLength: 1, maxLength: 4 }), sizes, async (requests, sizes) => {
      const sent = requests.map(({ body, chunks }, at) =>
        `POST /${at} HTTP/1.1\r\nX-At:  ${at} \r\n${framed(body, chunks)}`
      );
      const { http, written } = connection(sent.join(""), sizes);
      for (const [at, { body }] of requests.entries()) {
        const read = await http.next();
        assert.deepEqual([read?.method, read?.target, read?.headers.get("x-at")], ["POST", `/${at}`, String(at)]);
        assert.equal(text(await read!.body(300)), body);
        assert.equal(await http.respond(new Response(body), () => {}, true), true);
      }
      assert.equal(await http.next(), undefined);
      assert.equal(written().split("HTTP/1.1 200 OK\r\n").length - 1, requests.length);
    }),
  );
});

Deno.test("http connection: a malformed request, or one with conflicting lengths, is rejected", async () => {
  const heads = [
    "GET / HTTP/2.0",
    "get / HTTP/1.1",
    "GET  / HTTP/1.1",
    "GET / HTTP/1.1\r\n folded: x",
    "GET / HTTP/1.1\r\nName : x",
    "GET / HTTP/1.1\r\nX: a\nb",
    "POST / HTTP/1.1\r\nContent-Length: +4",
    "POST / HTTP/1.1\r\nContent-Length: 4\r\nContent-Length: 5",
    "POST / HTTP/1.1\r\nContent-Length: 4\r\nTransfer-Encoding: chunked",
    "POST / HTTP/1.1\r\nTransfer-Encoding: gzip, chunked",
  ];
  for (const head of heads) assert.equal(await connection(`${head}\r\n\r\n`).http.next(), undefined, head);
});

Deno.test("http connection: the header size is limited, and reading stops at the limit", async () => {
  const head = (bytes: number) =>
    `GET / HTTP/1.1\r\nX: ${"x".repeat(bytes - "GET / HTTP/1.1\r\nX: \r\n\r\n".length)}\r\n\r\n`;
  assert.ok(await connection(head(MAX_HEAD)).http.next());
  assert.equal(await connection(head(MAX_HEAD + 1)).http.next(), undefined);
  const { http, unread } = connection("x".repeat(1_000_000));
  assert.equal(await http.next(), undefined);
  assert.ok(unread() >= 1_000_000 - MAX_HEAD);
});

Deno.test("http connection: an oversized body is not read, a truncated or malformed one is an error, and the connection ends", async () => {
  const begin = async (body: string) => {
    const one = connection(`POST / HTTP/1.1\r\n${body}`);
    return { ...one, request: await one.http.next() as HttpRequest };
  };
  for (const long of [framed("x".repeat(11), undefined), framed("x".repeat(11), [6])]) {
    const { request, http, written } = await begin(long);
    assert.equal(await request.body(10), undefined);
    assert.equal(await http.respond(new Response("no", { status: 413 }), () => {}, true), false);
    assert.match(written(), /^HTTP\/1\.1 413 .*\r\nConnection: close\r\n\r\nno$/s);
  }
  const wrong = ["Content-Length: 5\r\n\r\nabcd"];
  for (const chunks of ["4\r\nabcd", "4\r\nabcdef\r\n", "x\r\n", "-1\r\n", "0\r\nTrailer: x\r\n", ""]) {
    wrong.push(`Transfer-Encoding: chunked\r\n\r\n${chunks}`);
  }
  for (const body of wrong) await assert.rejects((await begin(body)).request.body(10), body);
});

Deno.test("http connection: 100 Continue is sent when the body is read, and the client decides on keep-alive", async () => {
  const expectsContinue = connection("POST / HTTP/1.1\r\nExpect: 100-continue\r\nContent-Length: 2\r\n\r\nab");
  const request = await expectsContinue.http.next();
  assert.equal(expectsContinue.written(), "");
  assert.equal(text(await request!.body(2)), "ab");
  assert.equal(expectsContinue.written(), "HTTP/1.1 100 Continue\r\n\r\n");
  for (
    const [head, keep, stays] of [
      ["GET / HTTP/1.1", true, true],
      ["GET / HTTP/1.1", false, false],
      ["GET / HTTP/1.1\r\nConnection: Close", true, false],
      ["GET / HTTP/1.0", true, false],
    ] as const
  ) {
    const { http, written } = connection(`${head}\r\n\r\n`);
    await http.next();
    assert.equal(await http.respond(new Response(null), () => {}, keep), stays, head);
    assert.equal(written().includes("Connection: close"), !stays);
  }
});
