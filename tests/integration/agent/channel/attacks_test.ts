/** Attacks on the channel (the encrypted RPC connection between agents) by a party without the cluster key. */
import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { handler } from "../../../../core/agent/channel/rpc.ts";
import { until } from "../../../kit/wait.ts";
import { at, echo, echoing, overRelay, pair, type Relay, sendRaw, soon } from "./helpers.ts";
import { rejectionOf } from "../../messages.ts";
import { wordingOf } from "../../../kit/wording.ts";

const wording = wordingOf(import.meta);

/** The end of the HTTP headers. Most bytes before it can be changed without any effect. */
const BODY = "\r\n\r\n";

/** Closes the connection of the next RPC as soon as data flows in this direction. */
function cutFirstRpc(relay: Relay, direction: "out" | "back"): void {
  let cuts = 0;
  relay.alter = (part, going, connection) =>
    going === direction && relay.stepOf(connection) === "question" && cuts++ === 0 ? undefined : part;
}

Deno.test("channel: tampered data is rejected, in every message and in both directions", () => {
  let handled = 0;
  const counting = handler(echo, (text) => {
    handled++;
    return text;
  });
  return overRelay([counting], async (one, relay) => {
    // The hello and the ticket travel in the request headers.
    const changes = [
      { step: "hello", way: "out", after: "ion: ", bytes: 55 },
      { step: "hello", way: "back", after: BODY, bytes: 20 },
      { step: "question", way: "out", after: "ion: ", bytes: 55 },
      { step: "question", way: "out", after: BODY, bytes: 20 },
      { step: "question", way: "back", after: BODY, bytes: 20 },
    ] as const;
    for (const { step, way: direction, after, bytes } of changes) {
      let changed = false;
      // Tamper with every attempt, however it is split into chunks.
      relay.alter = (part, going, connection) => {
        if (going !== direction || relay.stepOf(connection) !== step) return part;
        const all = Buffer.concat(relay.passed[connection]![direction]);
        const place = all.indexOf(after) + after.length + bytes - (all.length - part.length);
        if (!all.includes(after) || place < 0 || place >= part.length) return part;
        changed = true;
        part[place]! = part[place] === 65 ? 66 : 65;
        return part;
      };
      await assert.rejects(
        one.ask("server2", echo, "x", soon()),
        /key|may not/,
        `${step} ${direction}`,
      );
      assert.ok(changed, `${step} ${direction}`);
    }
    assert.equal(handled, 1, "only the question whose answer was changed was handled");
  });
});

Deno.test("channel: a replayed request is not executed again, nor is a retry after a lost response", (t) => {
  let handled = 0;
  const counting = handler(echo, () => String(++handled));
  return overRelay([counting], async (one, relay, _two, to) => {
    assert.equal(await one.ask("server2", echo, "x", soon()), "1");
    for (const { out } of relay.passed.filter(({ back }) => back.length > 0)) {
      const answer = await sendRaw(to, ...out);
      assert.match(answer, /^HTTP\/1\.1 (200|409) /);
    }
    assert.equal(handled, 1);
    // The request arrives, but the connection breaks before the response, so the client resends it.
    cutFirstRpc(relay, "back");
    await wording(t, await rejectionOf(one.ask("server2", echo, "x", soon())));
    assert.equal(handled, 2);
  });
});

Deno.test("channel: a truncated response is a failure, and is not waited for", (t) =>
  overRelay([echoing], async (one, relay) => {
    let parts = 0;
    let first: number | undefined;
    relay.alter = (part, direction, connection) => {
      if (direction === "out" || relay.stepOf(connection) === "hello" || connection !== (first ??= connection)) {
        return part;
      }
      return parts++ === 0 ? part : undefined;
    };
    const large = "x".repeat(1024 * 1024);
    await wording(t, await rejectionOf(one.ask("server2", echo, large, soon())));
    assert.equal(parts, 2);
  }));

Deno.test("channel: a request that did not arrive is resent, and executed once", () => {
  let handled = 0;
  const counting = handler(echo, () => String(++handled));
  return overRelay([counting], async (one, relay) => {
    cutFirstRpc(relay, "out");
    assert.equal(await one.ask("server2", echo, "x", soon()), "1");
  });
});

Deno.test("channel: a replayed response to another request is rejected", (t) =>
  overRelay([echoing], async (one, relay) => {
    assert.equal(await one.ask("server2", echo, "yes", soon()), "yes");
    const [hello, rpc] = relay.passed.slice(-2).map(({ back }) => Buffer.concat(back));
    for (const [step, recorded] of Object.entries({ hello, question: rpc })) {
      relay.alter = (part, direction, connection) =>
        direction === "back" && relay.stepOf(connection) === step ? recorded : part;
      await wording(t, await rejectionOf(one.ask("server2", echo, "no?", soon())));
    }
  }));

Deno.test("channel: idle connections and unfinished requests lock no server out", () =>
  pair([echoing], async (one, _two, { host, port }) => {
    const held: Deno.Conn[] = [];
    const half = new TextEncoder().encode("POST / HTTP/1.1\r\nContent-Length: 100000\r\nAuth");
    try {
      for (let count = 0; count < 40; count++) {
        const conn = await Deno.connect({ hostname: host, port });
        held.push(conn);
        if (count % 2 === 0) await conn.write(half);
      }
      assert.equal(await one.ask("server2", echo, "still there?", soon()), "still there?");
      // Each is closed, at the latest when the header timeout expires.
      await Promise.all(held.map(async (conn) => {
        const read = await conn.read(new Uint8Array(1)).catch(() => null);
        assert.equal(read, null);
      }));
    } finally {
      for (const conn of held) conn.close();
    }
  }, { two: { limits: { connections: 8, headMs: 300 } } }));

Deno.test("channel: a flood of requests on many connections does not block other work", () =>
  pair([echoing], async (one, _two, to) => {
    const requests = new TextEncoder().encode("GET / HTTP/1.1\r\nHost: a\r\n\r\n".repeat(2_400));
    const sent = Promise.all(Array.from({ length: 100 }, () => sendRaw(to, requests)));
    assert.equal(await one.ask("server2", echo, "still there?", soon()), "still there?");
    const answers = await sent;
    // At most one request per connection was handled.
    assert.ok(answers.every((answer) => answer.split("HTTP/1.1").length <= 2));
  }));

Deno.test("channel: garbage gets no response, an unauthenticated request gets only a status, and no body is read", () =>
  pair([echoing], async (_one, _two, to) => {
    const ask = (request: string) => sendRaw(to, new TextEncoder().encode(`${request}\r\n\r\n`));
    const long = `Authorization: ${"x".repeat(3_000)}`;
    for (const garbage of ["", "GET /", "GET / HTTP/1.1\r\nno header", `GET / HTTP/1.1\r\n${long}`]) {
      assert.equal(await ask(garbage), "", garbage);
    }
    const statuses = {
      "GET / HTTP/1.1": 401,
      "GET / HTTP/1.1\r\nAuthorization: x": 401,
      "GET http://a/ HTTP/1.1": 401,
      "GET http://user@a/ HTTP/1.1": 400,
      "GET file:/// HTTP/1.1": 400,
      "GET * HTTP/1.1": 400,
      "GET /status HTTP/1.1": 404,
      "DELETE / HTTP/1.1": 404,
      "POST / HTTP/1.1\r\nTransfer-Encoding: chunked": 409,
      "POST / HTTP/1.1\r\nAuthorization: x\r\nContent-Length: 99999999": 409,
    };
    for (const [request, status] of Object.entries(statuses)) {
      const answer = await ask(request);
      assert.match(answer, new RegExp(`^HTTP/1\\.1 ${status} [ -~]*\r\nContent-Length: 0\r\n[^]*\r\n\r\n$`), request);
    }
  }));

Deno.test("channel: a connection from an address that is not a server's is not read, and is reported", () =>
  pair([echoing], async (_one, _two, to, refused) => {
    assert.equal(await sendRaw(to, new TextEncoder().encode("GET / HTTP/1.1\r\n\r\n")), "");
    await until("it is reported", () => refused.length > 0);
    assert.deepEqual(refused[0], { kind: "traffic-refused", what: "connection", why: { kind: "no-peer-address" } });
  }, { two: { peers: new Map([["server1", [{ ...at(1), host: "192.0.2.1" }]]]) } }));
