import assert from "node:assert/strict";
import { Socket } from "node:net";
import * as z from "zod/mini";
import { done, handler, type Rpc } from "../../../../core/agent/channel/rpc.ts";
import { KeyRing } from "../../../../core/agent/keys/key_ring.ts";
import type { Endpoint } from "../../../../core/plugin/options.ts";
import { freePorts, heartbeatOf } from "../../../unit/agent/helpers.ts";
import { at, echo, echoing, KEY, open, overRelay, pair, Relay, soon } from "./helpers.ts";
import { rejectionOf } from "../../messages.ts";
import { wordingOf } from "../../../kit/wording.ts";

const wording = wordingOf(import.meta);
const OTHER_KEY = new TextEncoder().encode("z".repeat(64));

Deno.test("channel: RPCs of up to a megabyte work, and are unreadable on the wire", () =>
  overRelay([echoing], async (one, relay) => {
    const secret = "the secret of failover1 ".repeat(100);
    assert.equal(await one.ask("server2", echo, secret, soon()), secret);
    const large = "x".repeat(1024 * 1024);
    assert.equal(await one.ask("server2", echo, large, soon()), large);
    const wire = relay.text();
    assert.ok(wire.length > 2 * large.length);
    for (const word of ["secret", "echo", "server1", "server2", "xxxxxxxx"]) assert.ok(!wire.includes(word), word);
  }));

Deno.test("channel: a handler knows its caller; its errors, unknown request types and schema mismatches are reported", (t) =>
  pair([
    handler(echo, (text, { server }) => {
      if (text === "") throw new Error("there is nothing to say");
      return `${text}, ${server}`;
    }),
  ], async (one) => {
    assert.equal(await one.ask("server2", echo, "hello", soon()), "hello, server1");
    await assert.rejects(one.ask("server2", echo, "", soon()), { message: "there is nothing to say" });
    const unknown: Rpc<null, null> = { name: "dance", asked: done, answered: done };
    await wording(t, await rejectionOf(one.ask("server2", unknown, null, soon())));
    const asked = { ...echo, asked: z.number() } as unknown as Rpc<number, string>;
    await wording(t, await rejectionOf(one.ask("server2", asked, 1, soon())));
    const answered = { ...echo, answered: z.number() } as unknown as Rpc<string, number>;
    await wording(t, await rejectionOf(one.ask("server2", answered, "x", soon())));
    await wording(t, await rejectionOf(one.ask("server3", echo, "x", soon())));
  }));

Deno.test("channel: a wrong key is reported at both ends, and no handler runs", (t) =>
  pair([handler(echo, () => assert.fail("it was asked"))], async (one, _two, _at, refused) => {
    await wording(t, await rejectionOf(one.ask("server2", echo, "x", soon())));
    assert.deepEqual(refused, [{ kind: "traffic-refused", what: "question", why: { kind: "no-key" } }]);
  }, { one: { keys: new KeyRing([OTHER_KEY]) } }));

Deno.test("channel: a request from another cluster, or from a server that is not configured, is refused", async (t) => {
  const refuse = [handler(echo, () => assert.fail("it was asked"))];
  await pair(
    refuse,
    async (one) => await wording(t, await rejectionOf(one.ask("server2", echo, "x", soon()))),
    {
      one: { cluster: "d" },
    },
  );
  await pair(refuse, (one) => assert.rejects(one.ask("server2", echo, "x", soon()), /does not list server9/), {
    one: { me: "server9" },
  });
});

Deno.test("channel: RPCs keep working during a key rotation, whichever end has the new key first", async () => {
  const rings = [new KeyRing([KEY]), new KeyRing([KEY])] as const;
  await pair([echoing], async (one) => {
    const hear = () => {
      rings[0].receive(heartbeatOf("server2", 1, { keys: rings[1].ids }));
      rings[1].receive(heartbeatOf("server1", 1, { keys: rings[0].ids }));
    };
    const steps: [0 | 1, Uint8Array[]][] = [[0, [OTHER_KEY, KEY]], [1, [OTHER_KEY, KEY]], [1, [OTHER_KEY]], [0, [
      OTHER_KEY,
    ]]];
    for (const [server, keys] of steps) {
      hear();
      rings[server].replace(keys);
      // Before and after the peer has learnt of the new key.
      assert.equal(await one.ask("server2", echo, "before", soon()), "before");
      hear();
      assert.equal(await one.ask("server2", echo, "after", soon()), "after");
    }
  }, { one: { keys: rings[0] }, two: { keys: rings[1] } });
});

Deno.test("channel: the next address is tried when one does not respond; an agent that starts late is waited for", async () => {
  const [a, dead, b] = freePorts(3).map(at) as [Endpoint, Endpoint, Endpoint];
  // Accepts connections and never responds, which looks like a network that drops everything.
  using silent = Deno.listen({ hostname: "127.0.0.1", port: 0 });
  const one = await open("server1", [a], { server2: [at(silent.addr.port), dead, b] });
  const asked = one.ask("server2", echo, "are you there?", soon());
  const two = await open("server2", [b], { server1: [a] }, { handlers: [echoing] });
  try {
    assert.equal(await asked, "are you there?");
  } finally {
    await Promise.all([one.close(), two.close()]);
  }
});

Deno.test("channel: a request moves to the next address if the first falls silent after issuing its ticket", async () => {
  const [a, b] = freePorts(2).map(at) as [Endpoint, Endpoint];
  await using relay = new Relay(() => b);
  // Forward the ticket, break off the request, and drop everything that follows.
  relay.alter = (part, _way, connection) => connection === 0 ? part : connection === 1 ? undefined : new Uint8Array();
  const one = await open("server1", [a], { server2: [relay.at, relay.at, b] });
  const two = await open("server2", [b], { server1: [a] }, { handlers: [echoing] });
  try {
    assert.equal(await one.ask("server2", echo, "x", soon()), "x");
  } finally {
    await Promise.all([one.close(), two.close()]);
  }
});

Deno.test("channel: a request opens no node:net socket, because Deno 2.7 never frees one", () =>
  pair([echoing], async (one) => {
    const { connect } = Socket.prototype;
    let opened = 0;
    Socket.prototype.connect = function (this: Socket, ...args: unknown[]) {
      opened++;
      return Reflect.apply(connect, this, args);
    };
    try {
      assert.equal(await one.ask("server2", echo, "x", soon()), "x");
    } finally {
      Socket.prototype.connect = connect;
    }
    assert.equal(opened, 0);
  }));

Deno.test("channel: a request to an unreachable server ends with its signal, and the error gives the cause", async () => {
  const [a, dead] = freePorts(2).map(at) as [Endpoint, Endpoint];
  const one = await open("server1", [a], { server2: [dead] });
  try {
    await assert.rejects(
      one.ask("server2", echo, "x", AbortSignal.timeout(700)),
      new RegExp(`server2 .*127\\.0\\.0\\.1, port ${dead.port}: .*listening`),
    );
    const caller = new AbortController();
    const asked = one.ask("server2", echo, "x", caller.signal);
    caller.abort(new Error("given up"));
    await assert.rejects(asked, { message: "given up" });
    const ended = one.ask("server2", echo, "x", soon());
    ended.catch(() => {});
    await one.close();
    await assert.rejects(ended, /the agent is stopping/);
  } finally {
    await one.close();
  }
});

Deno.test("channel: a connection that closes without a response gives a readable error", async () => {
  const [a] = freePorts(1).map(at) as [Endpoint];
  const listener = Deno.listen({ hostname: "127.0.0.1", port: 0 });
  const closing = (async () => {
    for await (const connection of listener) connection.close();
  })();
  const one = await open("server1", [a], { server2: [at(listener.addr.port)] });
  try {
    await assert.rejects(one.ask("server2", echo, "x", AbortSignal.timeout(700)), /: the connection was interrupted$/);
  } finally {
    await one.close();
    listener.close();
    await closing.catch(() => {});
  }
});

Deno.test("channel: requests that are aborted at any moment leave no connection behind", () =>
  pair([echoing], async (one) => {
    const given = Array.from({ length: 40 }, (_, ms) => one.ask("server2", echo, "x", AbortSignal.timeout(ms)));
    await Promise.allSettled(given);
  }));

Deno.test("channel: a slow response is waited for, but the caller fails at once if the responding agent stops", async () => {
  const working = Promise.withResolvers<string>();
  const [begun, aborted] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
  const slow = handler(echo, (_text, { signal }) => {
    signal.addEventListener("abort", () => aborted.resolve());
    begun.resolve();
    return working.promise;
  });
  await pair([slow], async (one, two) => {
    const asked = one.ask("server2", echo, "x", soon());
    await begun.promise;
    const closing = two.close();
    await aborted.promise;
    working.resolve("just in time");
    assert.equal(await asked, "just in time");
    await closing;
  });
});

Deno.test("channel: an IPv6 address works", async () => {
  const [a, b] = freePorts(2).map((port) => ({ host: "::1", port })) as [
    Endpoint,
    Endpoint,
  ];
  const one = await open("server1", [a], { server2: [b] });
  const two = await open("server2", [b], { server1: [a] }, { handlers: [echoing] });
  try {
    assert.equal(await one.ask("server2", echo, "six", soon()), "six");
  } finally {
    await Promise.all([one.close(), two.close()]);
  }
});

Deno.test("channel: the error for an address in use names it", async () => {
  using taken = Deno.listen({ hostname: "127.0.0.1", port: 0 });
  await assert.rejects(
    open("server1", [at(taken.addr.port)], {}),
    { name: "BindError", at: at(taken.addr.port) },
  );
});
