import assert from "node:assert/strict";
import { setImmediate } from "node:timers/promises";
import { Inbox } from "../../../core/agent/inbox.ts";
import { Interconnect } from "../../../core/agent/interconnect/interconnect.ts";
import { KeyRing } from "../../../core/agent/keys/key_ring.ts";
import type { Event } from "../../../core/cluster/events.ts";
import { until } from "../../kit/wait.ts";
import { freePorts, heartbeatOf } from "../../unit/agent/helpers.ts";
import { timerTest } from "../../unit/fake_clock.ts";

const keys = new KeyRing([new TextEncoder().encode("k".repeat(64))]);
const HOUR_MS = 3_600_000;
const ANSWER: Event = { type: "swept", group: "web" };

/** Returns an inbox that passes each batch to `step`. */
function inboxOf(step: (events: Event[]) => void): Inbox {
  const box = new Inbox(() => step(box.take()));
  return box;
}

const nameOf = (event: Event) =>
  event.type === "heartbeat"
    ? `${event.heartbeat.from} ${event.heartbeat.incarnation} ${event.heartbeat.sequence}`
    : event.type;
const heartbeatEvent = (...args: Parameters<typeof heartbeatOf>): Event => ({
  type: "heartbeat",
  heartbeat: heartbeatOf(...args),
});

function inbox(): { box: Inbox; taken: string[] } {
  const taken: string[] = [];
  return { box: inboxOf((events) => taken.push(...events.map(nameOf))), taken };
}

Deno.test("inbox: only the latest waiting heartbeat of each incarnation is delivered, in the position of the first", async () => {
  const { box, taken } = inbox();
  const ofIncarnation = (incarnation: string) => ({ incarnation });
  box.put(heartbeatEvent("server2", 1, ofIncarnation("a")));
  box.put(heartbeatEvent("server3", 7, ofIncarnation("b")));
  box.put(heartbeatEvent("server2", 3, ofIncarnation("a")));
  box.put(heartbeatEvent("server2", 2, ofIncarnation("a")));
  box.put(heartbeatEvent("server2", 1, ofIncarnation("c")));
  assert.deepEqual(taken, []);
  await setImmediate();
  assert.deepEqual(taken, ["server2 a 3", "server3 b 7", "server2 c 1"]);
  box.put(heartbeatEvent("server2", 4, ofIncarnation("a")));
  await setImmediate();
  assert.deepEqual(taken.slice(3), ["server2 a 4"]);
});

Deno.test("inbox: another step takes the waiting events, results first, and they are not delivered again", async () => {
  const { box, taken } = inbox();
  box.put(heartbeatEvent("server2", 1, { incarnation: "a" }));
  box.put(ANSWER);
  assert.deepEqual(box.take().map(nameOf), ["swept", "server2 a 1"]);
  await setImmediate();
  assert.deepEqual(taken, []);
});

/** Returns an inbox after a step that included `events` waiting events and lasted `ms`. */
function afterStep(events: number, ms: number, { intervalMs = HOUR_MS, leaseLeftMs = Infinity } = {}) {
  const taken: string[] = [];
  const box = new Inbox(() => taken.push(...box.take().map(nameOf)), () => leaseLeftMs);
  box.intervalMs = intervalMs;
  for (let count = 0; count < events; count++) box.put(ANSWER);
  box.take();
  box.recordWork(ms);
  return { box, taken };
}

Deno.test("inbox: events wait only after a burst of work with many events, and self-fencing never does", async () => {
  for (const [events, ms, waits] of [[20, 50, false], [1, 60_000, false], [20, 60_000, true]]) {
    const { box, taken } = afterStep(events, ms);
    assert.equal(box.isOverloaded, ms > 100);
    box.put(ANSWER);
    await setImmediate();
    await setImmediate();
    assert.deepEqual(taken, waits ? [] : ["swept"]);
    box.put({ type: "self-fenced", group: "web", epoch: 1 });
    await Promise.resolve();
    assert.deepEqual(taken, ["swept", "self-fenced"]);
  }
});

Deno.test("inbox: the interval and the leases limit a wait, however long a step has taken", async () => {
  for (const limits of [{ intervalMs: 10 }, { leaseLeftMs: 40 }]) {
    const { box, taken } = afterStep(20, HOUR_MS, limits);
    box.put(ANSWER);
    await until("the event", () => taken.length > 0);
  }
});

timerTest("inbox: other work waits for the end of an overload, but not forever", async () => {
  const { signal } = new AbortController();
  for (const [overloadMs, fromMs, toMs] of [[0, 0, 0], [10_000, 10_000, 14_000], [HOUR_MS, 60_000, 62_000]]) {
    const { box } = afterStep(0, overloadMs > 0 ? 500 : 0, { intervalMs: 1_000 });
    const startedMs = performance.now();
    const load = setInterval(() => performance.now() - startedMs <= overloadMs && box.recordWork(500), 1_000);
    await box.waitForLowLoad(signal);
    clearInterval(load);
    const waitedMs = performance.now() - startedMs;
    assert.ok(waitedMs >= fromMs && waitedMs <= toMs, `${waitedMs} ms in an overload of ${overloadMs} ms`);
  }
});

timerTest("inbox: other work waits longer while an overload puts the leases at risk", async () => {
  const { signal } = new AbortController();
  for (const [overloadMs, fromMs, toMs] of [[0, 0, 0], [100_000, 130_000, 134_000], [HOUR_MS, 600_000, 602_000]]) {
    const box = new Inbox(() => {}, undefined, () => true);
    box.intervalMs = 1_000;
    box.recordWork(overloadMs > 0 ? 500 : 0);
    const startedMs = performance.now();
    const load = setInterval(() => performance.now() - startedMs <= overloadMs && box.recordWork(500), 1_000);
    await box.waitForLowLoad(signal, 0);
    clearInterval(load);
    const waitedMs = performance.now() - startedMs;
    assert.ok(waitedMs >= fromMs && waitedMs <= toMs, `${waitedMs} ms in an overload of ${overloadMs} ms`);
  }
});

Deno.test("interconnect: an overloaded server does not parse the heartbeats that later ones replace", async () => {
  const [one, two] = freePorts(2).map((port) => ({ host: "127.0.0.1", port }));
  const common = { cluster: "c", keys, onUnclear: () => {}, onTrouble: () => {} };
  const parsed = [];
  const sender = await Interconnect.open({
    ...common,
    me: "server1",
    own: [one],
    peers: new Map([["server2", [two]]]),
    onHeartbeat: () => {},
  });
  const receiver = await Interconnect.open({
    ...common,
    me: "server2",
    own: [two],
    peers: new Map([["server1", [one]]]),
    onHeartbeat: ({ sequence }) => parsed.push(sequence),
    isOverloaded: () => true,
  });
  try {
    const own = heartbeatOf("server2", 1);
    receiver.send(own);
    const acks = { server2: { incarnation: own.incarnation, sentMs: own.sentMs, taken: true } };
    // A new socket may reorder its first packets.
    sender.send(heartbeatOf("server1", 1, { acks }));
    await until("the first", () => parsed.length > 0);
    for (let sequence = 2; sequence <= 40; sequence++) sender.send(heartbeatOf("server1", sequence, { acks }));
    await until("the last", () => parsed.includes(40));
    assert.ok(parsed.length <= 10, parsed.join());
  } finally {
    await sender.close();
    await receiver.close();
  }
});

Deno.test("inbox: of the heartbeats that pile up at the socket a slow server takes the latest", async () => {
  const [one, two] = freePorts(2).map((port) => ({ host: "127.0.0.1", port }));
  const common = { cluster: "c", keys, onUnclear: () => {}, onTrouble: () => {} };
  const sender = await Interconnect.open({
    ...common,
    me: "server1",
    own: [one!],
    peers: new Map([["server2", [two!]]]),
    onHeartbeat: () => {},
  });
  const taken: number[] = [];
  const slowStep = (events: Event[]) => {
    const untilMs = performance.now() + 10;
    while (performance.now() < untilMs);
    for (const event of events) if (event.type === "heartbeat") taken.push(event.heartbeat.sequence);
  };
  const box = inboxOf(slowStep);
  const receiver = await Interconnect.open({
    ...common,
    me: "server2",
    own: [two!],
    peers: new Map([["server1", [one!]]]),
    onHeartbeat: (heartbeat) => box.put({ type: "heartbeat", heartbeat }),
  });
  try {
    const heartbeats = 40;
    for (let sequence = 1; sequence <= heartbeats; sequence++) sender.send(heartbeatOf("server1", sequence));
    await until("the last", () => taken.at(-1) === heartbeats);
    assert.ok(
      taken.length <= heartbeats / 2,
      `${taken.length} steps for ${heartbeats} heartbeats that were there at once`,
    );
  } finally {
    await sender.close();
    await receiver.close();
  }
});

Deno.test("inbox: a heartbeat is flagged as unchanged if its state equals the last one's, and the engine has just decided", async () => {
  for (const decideMs of [0, 60_000]) {
    const flags: boolean[] = [];
    const box = inboxOf(([event]) => flags.push(event.type === "heartbeat" && event.unchanged === true));
    box.intervalMs = 4 * decideMs;
    const [same, other] = [{}, {}];
    const signs = { server1: { incarnation: "x", sentMs: 1 } };
    const all = [{}, {}, { groups: other }, {}, {}, { signs }, { incarnation: "b" }];
    for (const [index, more] of all.entries()) {
      box.put(heartbeatEvent("server2", index, { incarnation: "a", groups: same, ...more }));
      await setImmediate();
    }
    assert.deepEqual(flags.flatMap((flag, index) => flag ? [index] : []), decideMs === 0 ? [] : [1, 4]);
  }
});
