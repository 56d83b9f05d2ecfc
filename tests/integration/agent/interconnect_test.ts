import assert from "node:assert/strict";
import type { JournalEvent, TrafficRefusal } from "../../../core/cluster/reasons/journal_events.ts";
import { createSocket } from "node:dgram";
import * as z from "zod/mini";
import { handler, type Rpc } from "../../../core/agent/channel/rpc.ts";
import { PacketFilter } from "../../../core/agent/interconnect/packet_filter.ts";
import {
  Interconnect,
  InterconnectError,
  type InterconnectSettings,
  MAX_TRANSMISSIONS,
} from "../../../core/agent/interconnect/interconnect.ts";
import { pack } from "../../../core/agent/interconnect/packet.ts";
import type { Heartbeat } from "../../../core/cluster/protocol/message.ts";
import type { Endpoint } from "../../../core/plugin/options.ts";
import { freePorts, heartbeatOf, manyGroups } from "../../unit/agent/helpers.ts";
import { sleep, until } from "../../kit/wait.ts";
import { KeyRing } from "../../../core/agent/keys/key_ring.ts";
import { rejectionOf } from "../messages.ts";
import { wordingOf } from "../../kit/wording.ts";

const wording = wordingOf(import.meta);
const KEY = new TextEncoder().encode("k".repeat(64));

interface End {
  wire: Interconnect;
  received: Heartbeat[];
  troubles: JournalEvent[];
}

async function open(
  me: string,
  own: Endpoint[],
  peer: string,
  theirs: Endpoint[],
  key = KEY,
  more: Partial<InterconnectSettings> = {},
): Promise<End> {
  const received: Heartbeat[] = [];
  const troubles: JournalEvent[] = [];
  const settings: InterconnectSettings = {
    cluster: "c",
    me,
    keys: new KeyRing([key]),
    own,
    peers: new Map([[peer, theirs]]),
    onHeartbeat: (heartbeat) => received.push(heartbeat),
    onUnclear: () => {},
    onTrouble: (journalEvent) => troubles.push(journalEvent),
    ...more,
  };
  return { wire: await Interconnect.open(settings), received, troubles };
}

/** Returns a packet with the header that another process of `from` would give it. */
function packetFrom(from: string, to: string, body: Uint8Array, key = KEY): Uint8Array {
  return new PacketFilter("c", from, [to], new KeyRing([key])).wrap(to, body);
}

const at = (port: number): Endpoint => ({ host: "127.0.0.1", port });

/** Two servers with two paths between them. */
async function pair(work: (one: End, two: End, ports: number[]) => Promise<void>): Promise<void> {
  const ports = freePorts(4);
  const [a, b, c, d] = ports.map(at) as [Endpoint, Endpoint, Endpoint, Endpoint];
  const one = await open("server1", [a, b], "server2", [c, d]);
  const two = await open("server2", [c, d], "server1", [a, b]);
  try {
    await work(one, two, ports);
  } finally {
    await one.wire.close();
    await two.wire.close();
  }
}

async function sendRaw(port: number, packets: Uint8Array[]): Promise<void> {
  const socket = createSocket("udp4");
  for (const [index, packet] of packets.entries()) {
    // The receiver's socket buffers about 250 packets, and the kernel drops the rest.
    if (index % 50 === 49) await sleep(5);
    await new Promise<void>((resolve) => socket.send(packet, port, "127.0.0.1", () => resolve()));
  }
  await new Promise<void>((resolve) => socket.close(() => resolve()));
}

Deno.test("every heartbeat goes over every path, both ways, and each path shows when it last received one", () =>
  pair(async (one, two) => {
    assert.deepEqual(one.wire.paths().map(({ heardMs }) => heardMs), [null, null]);
    one.wire.send(heartbeatOf("server1", 1));
    two.wire.send(heartbeatOf("server2", 9));
    await until("both copies", () => one.received.length === 2 && two.received.length === 2);
    const heartbeatWithKeys = (from: string, sequence: number) =>
      heartbeatOf(from, sequence, { keys: new KeyRing([KEY]).ids });
    assert.deepEqual(one.received, [heartbeatWithKeys("server2", 9), heartbeatWithKeys("server2", 9)]);
    assert.deepEqual(two.received, [heartbeatWithKeys("server1", 1), heartbeatWithKeys("server1", 1)]);
    for (const { wire } of [one, two]) {
      assert.deepEqual(wire.paths().map(({ path }) => path), [0, 1]);
      for (const { heardMs } of wire.paths()) assert.ok(performance.now() - heardMs! < 2_000);
    }
    assert.deepEqual([...one.troubles, ...two.troubles], []);
  }));

Deno.test("with one path cut heartbeats still arrive, and the status shows which path is silent", async () => {
  const [a, b, c, d, nowhere] = freePorts(5).map(at) as [Endpoint, Endpoint, Endpoint, Endpoint, Endpoint];
  const one = await open("server1", [a, b], "server2", [c, nowhere]);
  const two = await open("server2", [c, d], "server1", [a, b]);
  try {
    for (let sequence = 1; sequence <= 3; sequence++) {
      one.wire.send(heartbeatOf("server1", sequence));
      await until("a heartbeat", () => two.received.length === sequence);
    }
    assert.notEqual(two.wire.paths()[0]!.heardMs, null);
    assert.equal(two.wire.paths()[1]!.heardMs, null);
  } finally {
    await one.wire.close();
    await two.wire.close();
  }
});

Deno.test("the error for an address in use names it, and no socket stays open", async () => {
  const [free, taken] = freePorts(2) as [number, number];
  const holder = createSocket("udp4");
  await new Promise<void>((resolve) => holder.bind(taken, "127.0.0.1", () => resolve()));
  try {
    await assert.rejects(
      open("server1", [at(free), at(taken)], "server2", [at(9)]),
      (error: Error) =>
        error instanceof InterconnectError &&
        new RegExp(`127\\.0\\.0\\.1:${taken} of server1 .*\\bport\\b.*\\bfree\\b`).test(error.message),
    );
    // The path that could be bound was released.
    const again = await open("server1", [at(free)], "server2", [at(9)]);
    await again.wire.close();
  } finally {
    await new Promise<void>((resolve) => holder.close(() => resolve()));
  }
});

Deno.test("an address of another machine can't be bound", async () => {
  await assert.rejects(open("server1", [{ host: "192.0.2.1", port: 7710 }], "server2", [at(9)]), /192\.0\.2\.1:7710/);
});

/** Returns the journal event for the first packet that was refused because of `why`. */
function refused(why: TrafficRefusal): JournalEvent {
  return { kind: "traffic-refused", what: "packet", why, from: "127.0.0.1", times: 1 };
}

Deno.test("a flood of garbage is reported once for each kind and disrupts nothing", () =>
  pair(async (one, two, ports) => {
    const otherKey = new TextEncoder().encode("x".repeat(64));
    const garbage = Array.from({ length: 300 }, (_, index) => new Uint8Array(1 + index % 90).fill(index));
    const foreign = Array.from(
      { length: 50 },
      (_, index) =>
        packetFrom("server1", "server2", pack(otherKey, "c", "server2", heartbeatOf("server1", index)), otherKey),
    );
    await sendRaw(ports[2]!, [...garbage, ...foreign]);
    await until("both kinds of trouble", () => two.troubles.length >= 2);
    one.wire.send(heartbeatOf("server1", 1));
    await until("the heartbeat", () => two.received.length === 2);
    assert.deepEqual(two.troubles, [refused({ kind: "other-version" }), refused({ kind: "no-key" })]);
  }));

Deno.test("replayed heartbeats are dropped silently", () =>
  pair(async (one, two, ports) => {
    // Both prove that they are alive.
    const recorded: Uint8Array[] = [];
    const recorder = createSocket("udp4");
    await new Promise<void>((resolve) => recorder.bind(0, "127.0.0.1", () => resolve()));
    recorder.on("message", (packet: Uint8Array) => recorded.push(packet));
    const spy = await open("server1", [at(0)], "server2", [at(ports[2]!), at(recorder.address().port)]);
    try {
      two.wire.send(heartbeatOf("server2", 5));
      const acks = { server2: { incarnation: "server2-1", sentMs: 5, taken: true } };
      for (let sequence = 1; sequence <= 20; sequence++) spy.wire.send(heartbeatOf("server1", sequence, { acks }));
      await until("the heartbeats", () => recorded.length === 20 && two.received.length >= 20);
      const before = two.received.length;
      for (let times = 0; times < 100; times++) await sendRaw(ports[2]!, recorded);
      spy.wire.send(heartbeatOf("server1", 21, { acks }));
      await until("the next heartbeat", () => two.received.at(-1)?.sequence === 21);
      assert.equal(two.received.length, before + 1);
      assert.deepEqual([two.troubles, one.troubles], [[], []]);
    } finally {
      await spy.wire.close();
      await new Promise<void>((resolve) => recorder.close(() => resolve()));
    }
  }));

Deno.test("a server that is not in cluster.yaml is ignored, whatever key it has", () =>
  pair(async (_one, two, ports) => {
    await sendRaw(ports[2]!, [
      packetFrom("server7", "server2", pack(KEY, "c", "server2", heartbeatOf("server7"))),
    ]);
    await until("trouble", () => two.troubles.length === 1);
    assert.deepEqual(two.troubles, [refused({ kind: "no-peer", peer: "server7" })]);
    assert.deepEqual(two.received, []);
  }));

Deno.test("a heartbeat that acknowledges an unsent one is left to the engine to reject, and does not prove its sender alive", () =>
  pair(async (one, two) => {
    const heardMs = () => two.wire.paths()[0]!.heardMs;
    two.wire.send(heartbeatOf("server2", 5));
    const ack = (sentMs: number, incarnation = "server2-1") => ({ server2: { incarnation, sentMs, taken: true } });
    one.wire.send(heartbeatOf("server1", 1, { acks: ack(5.001) }));
    await until("the heartbeat", () => two.received.length > 0);
    assert.equal(heardMs(), null);
    // Nothing is known here about an earlier incarnation.
    one.wire.send(heartbeatOf("server1", 2, { acks: ack(1e9, "server2-0") }));
    await until("the next heartbeat", () => two.received.at(-1)?.sequence === 2);
    assert.notEqual(heardMs(), null);
  }));

Deno.test("a heartbeat that is not acknowledged is sent again within its interval, unless overloaded", async () => {
  const [a, b] = freePorts(2).map(at) as [Endpoint, Endpoint];
  // Receives every packet for server2, including retransmissions.
  const tap = createSocket("udp4");
  let packets = 0;
  tap.on("message", () => packets++);
  await new Promise<void>((resolve) => tap.bind(0, "127.0.0.1", () => resolve()));
  let overloaded = false;
  const settings = { intervalMs: 200, isOverloaded: () => overloaded };
  const one = await open("server1", [a], "server2", [b, at(tap.address().port)], KEY, settings);
  const two = await open("server2", [b], "server1", [a]);
  const ack = (server: string, sentMs: number) => ({ [server]: { incarnation: `${server}-1`, sentMs, taken: true } });
  try {
    one.wire.send(heartbeatOf("server1", 1, { sentMs: 100 }));
    two.wire.send(heartbeatOf("server2", 1, { sentMs: 7, acks: ack("server1", 100) }));
    await until("the acknowledgement", () => one.received.length === 1 && packets === 1);
    one.wire.send(heartbeatOf("server1", 2, { sentMs: 1_000, acks: ack("server2", 7) }));
    await until("its copies", () => packets === 1 + MAX_TRANSMISSIONS);
    assert.deepEqual(two.received.map(({ sequence }) => sequence), [1, 2], "a copy is no news");

    overloaded = true;
    one.wire.send(heartbeatOf("server1", 3, { sentMs: 1_200, acks: ack("server2", 7) }));
    await until("the third heartbeat", () => packets > 1 + MAX_TRANSMISSIONS);
    await sleep(2 * settings.intervalMs);
    assert.equal(packets, 2 + MAX_TRANSMISSIONS);
  } finally {
    tap.close();
    await one.wire.close();
    await two.wire.close();
  }
});

Deno.test("an isolated server sends nothing, receives nothing and answers no RPC, until the isolation ends", async (t) => {
  const [a, b] = freePorts(2).map(at) as [Endpoint, Endpoint];
  const question: Rpc<string, string> = { name: "echo", asked: z.string(), answered: z.string() };
  const handlers = [handler(question, (text: string) => text)];
  let isolated = true;
  const one = await open("server1", [a], "server2", [b], KEY, { handlers, isolated: () => isolated });
  const two = await open("server2", [b], "server1", [a], KEY, { handlers });
  const ask = (from: End, to: string) => from.wire.ask(to, question, "hello", AbortSignal.timeout(500));
  try {
    one.wire.send(heartbeatOf("server1", 1));
    two.wire.send(heartbeatOf("server2", 1));
    await wording(t, await rejectionOf(ask(one, "server2")));
    await assert.rejects(ask(two, "server1"));
    assert.deepEqual([one.received.length, two.received.length], [0, 0]);
    isolated = false;
    one.wire.send(heartbeatOf("server1", 2));
    two.wire.send(heartbeatOf("server2", 2));
    await until("both are heard", () => one.received.length === 1 && two.received.length === 1);
    const answered = await two.wire.ask("server1", question, "hello", AbortSignal.timeout(60_000));
    assert.equal(answered, "hello");
  } finally {
    await one.wire.close();
    await two.wire.close();
  }
});

Deno.test("RPCs use the same addresses as heartbeats; a server without a handler reports that", async (t) => {
  const [a, b] = freePorts(2).map(at) as [Endpoint, Endpoint];
  const question: Rpc<string, string> = { name: "echo", asked: z.string(), answered: z.string() };
  const one = await open("server1", [a], "server2", [b], KEY, { handlers: [handler(question, (text) => text)] });
  const two = await open("server2", [b], "server1", [a]);
  try {
    assert.equal(await two.wire.ask("server1", question, "hello", AbortSignal.timeout(60_000)), "hello");
    const asked = one.wire.ask("server2", question, "hello", AbortSignal.timeout(60_000));
    await wording(t, await rejectionOf(asked));
  } finally {
    await one.wire.close();
    await two.wire.close();
  }
});

Deno.test("an oversized heartbeat is not sent, and is reported once however its size changes", () =>
  pair(async (one, two) => {
    for (let more = 0; more < 5; more++) {
      one.wire.send(heartbeatOf("server1", 1, { incarnation: "x".repeat(300_000 + more) }));
    }
    one.wire.send(heartbeatOf("server1", 2));
    await until("the small one", () => two.received.length === 2);
    assert.deepEqual(one.troubles, [{ kind: "heartbeat-too-large", maxBytes: 60_000, times: 1 }]);
  }));

Deno.test("a peer that is not running causes no report, and a closed interconnect sends nothing", async () => {
  const [a, dead] = freePorts(2).map(at) as [Endpoint, Endpoint];
  const one = await open("server1", [a], "server2", [dead]);
  for (let sequence = 1; sequence <= 3; sequence++) {
    one.wire.send(heartbeatOf("server1", sequence));
    await sleep(10);
  }
  assert.deepEqual(one.troubles, []);
  await one.wire.close();
  one.wire.send(heartbeatOf("server1", 4));
});

Deno.test("each path uses the local socket of the same index, and a peer's extra paths use the last one", async () => {
  const [a, b, ...theirs] = freePorts(5).map(at) as [Endpoint, Endpoint, Endpoint, Endpoint, Endpoint];
  const from = new Map<number, number>();
  const receivers = await Promise.all(theirs.map(async ({ port }) => {
    const socket = createSocket("udp4");
    socket.on("message", (_packet, sender) => from.set(port, sender.port));
    await new Promise<void>((resolve) => socket.bind(port, "127.0.0.1", () => resolve()));
    return socket;
  }));
  const one = await open("server1", [a, b], "server2", theirs);
  try {
    one.wire.send(heartbeatOf("server1"));
    await until("a heartbeat over each path", () => from.size === theirs.length);
    assert.deepEqual(theirs.map(({ port }) => from.get(port)), [a.port, b.port, b.port]);
  } finally {
    await one.wire.close();
    await Promise.all(receivers.map((socket) => new Promise<void>((resolve) => socket.close(() => resolve()))));
  }
});

Deno.test("a path uses a socket of its own address family", async () => {
  const [a, b] = freePorts(2) as [number, number];
  const one = await open("server1", [at(a)], "server2", [{ host: "::1", port: 9 }, at(b)]);
  const two = await open("server2", [at(b)], "server1", [at(a)]);
  try {
    one.wire.send(heartbeatOf("server1"));
    await until("the heartbeat", () => two.received.length === 1);
    assert.deepEqual(one.troubles, []);
  } finally {
    await one.wire.close();
    await two.wire.close();
  }
});

Deno.test("a large state is omitted for a server that has it, and sent again after that server restarts", async () => {
  const [a, b] = freePorts(2).map(at) as [Endpoint, Endpoint];
  const groups = manyGroups(100);
  // No retransmission is due within the test.
  const intervalMs = 60_000;
  const one = await open("server1", [a], "server2", [b], KEY, { intervalMs });
  let two = await open("server2", [b], "server1", [a]);
  let sequence = 0;
  const send = () =>
    one.wire.send(heartbeatOf("server1", ++sequence, { sentMs: sequence * intervalMs, groups, acks: ackOf(one) }));
  const ackOf = ({ received }: End) =>
    Object.fromEntries(
      received.slice(-1).map((
        { from, incarnation, sentMs, acks },
      ) => [from, { incarnation, sentMs, taken: Object.keys(acks).length > 0 }]),
    );
  const exchange = async () => {
    send();
    await until("server2 hears it", () => two.received.at(-1)?.sequence === sequence);
    two.wire.send(heartbeatOf("server2", sequence, { sentMs: sequence, acks: ackOf(two) }));
    await until("server1 hears the answer", () => one.received.at(-1)?.sequence === sequence);
  };
  try {
    for (let round = 0; round < 5; round++) await exchange();
    assert.deepEqual(two.received.at(-1)!.groups, groups);
    await two.wire.close();
    two = await open("server2", [b], "server1", [a]);
    // Two of these have only the digest. Then the last acknowledgement is too old.
    for (let round = 0; round < 3; round++) send();
    await until("the new server2 hears the last one", () => two.received.at(-1)?.sequence === sequence);
    assert.deepEqual([two.received.map((received) => received.sequence), two.received[0]!.groups, two.troubles], [
      [8],
      groups,
      [],
    ]);
  } finally {
    await one.wire.close();
    await two.wire.close();
  }
});
