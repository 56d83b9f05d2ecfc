/**
 * Over real sockets, three causes of unusable packets are told apart from each other and from silence: a different key,
 * a duplicate server name, and a path that drops large packets. A "sign" is a small liveness packet that is sent along
 * with heartbeats that go unanswered.
 */
import assert from "node:assert/strict";
import { createSocket } from "node:dgram";
import { Interconnect } from "../../../core/agent/interconnect/interconnect.ts";
import {
  type BeaconPacket,
  isBeacon,
  momentOf,
  packBeacon,
  unpackBeacon,
} from "../../../core/agent/interconnect/beacon_packet.ts";
import type { UnclearEvent } from "../../../core/agent/interconnect/beacons.ts";
import type { Heartbeat } from "../../../core/cluster/protocol/message.ts";
import { UNCLEAR_CODE } from "../../../core/cluster/protocol/unusable_packets.ts";
import type { Endpoint } from "../../../core/plugin/options.ts";
import { FAULT_CODES } from "../../../core/base/fault.ts";
import { freePorts, heartbeatOf } from "../../unit/agent/helpers.ts";
import { sleep, until } from "../../kit/wait.ts";
import { narrowPath } from "./two_agents.ts";
import { KeyRing } from "../../../core/agent/keys/key_ring.ts";
import { masked } from "../messages.ts";
import { wordingOf } from "../../kit/wording.ts";

const wording = wordingOf(import.meta);
const KEY = new TextEncoder().encode("k".repeat(64));
const OTHER = new TextEncoder().encode("x".repeat(64));
/** The largest packet that a low-MTU path delivers, in bytes. */
const MAX_PACKET_BYTES = 548;
const REASON = Array.from({ length: 60 }, (_, n) => `reason ${n * 7919}`).join(" ");

interface End {
  wire: Interconnect;
  received: Heartbeat[];
  unclear: UnclearEvent[];
}

async function open(me: string, own: Endpoint, peer: string, theirs: Endpoint, key = KEY): Promise<End> {
  const [received, unclear]: [Heartbeat[], UnclearEvent[]] = [[], []];
  const wire = await Interconnect.open({
    cluster: "c",
    me,
    keys: new KeyRing([key]),
    own: [own],
    peers: new Map([[peer, [theirs]]]),
    onHeartbeat: (heartbeat) => received.push(heartbeat),
    onUnclear: (event) => unclear.push(event),
    onTrouble: () => {},
  });
  return { wire, received, unclear };
}

/** Returns a heartbeat that is too large for a low-MTU path. */
function large(from: string, sequence: number, acks: Heartbeat["acks"] = {}): Heartbeat {
  const voteRecord = { epoch: 1, holder: null, won: false, released: true };
  const intent = { version: 0, run: true, by: "cluster.yaml" };
  return heartbeatOf(from, sequence, {
    acks,
    groups: {
      g: {
        voteRecord,
        open: true,
        idle: true,
        status: "offline",
        ready: false,
        why: { kind: "has-other-file", group: REASON },
        errors: 0,
        intent,
        served: -1,
      },
    },
  });
}

async function closing(ends: readonly { close(): Promise<void> }[], work: () => Promise<void>): Promise<void> {
  try {
    await work();
  } finally {
    for (const end of ends) await end.close();
  }
}

Deno.test("different keys: each server reports that the other is present but unreadable, and why", async () => {
  const [a, b] = freePorts(2).map((port) => ({ host: "127.0.0.1", port })) as [Endpoint, Endpoint];
  const one = await open("server1", a, "server2", b);
  const two = await open("server2", b, "server1", a, OTHER);
  await closing([one.wire, two.wire], async () => {
    await until("both are notified", () => {
      one.wire.send(heartbeatOf("server1", 1));
      two.wire.send(heartbeatOf("server2", 1));
      return one.unclear.length > 0 && two.unclear.length > 0;
    });
    assert.deepEqual([one.unclear[0]!.server, one.unclear[0]!.cause], ["server2", "key"]);
    assert.match(two.unclear[0]!.message, /127\.0\.0\.1 .*\bkey\b/);
    assert.equal(one.unclear[0]!.echo, undefined, "that is no proof, whichever server it is");
    assert.deepEqual([...one.received, ...two.received], []);
  });
});

Deno.test("a heartbeat-like packet from outside the configured servers marks no server as present", async () => {
  const [port] = freePorts(1) as [number];
  const one = await open("server1", { host: "127.0.0.1", port }, "server2", { host: "127.0.0.2", port });
  const outsider = createSocket("udp4");
  await closing([one.wire], async () => {
    await new Promise<void>((resolve) => outsider.bind(0, "127.0.0.3", () => resolve()));
    const packet = new TextEncoder().encode(`BTN2${"x".repeat(100)}`);
    for (let times = 0; times < 20; times++) outsider.send(packet, port, "127.0.0.1");
    outsider.close();
    const two = await open("server2", { host: "127.0.0.2", port }, "server1", { host: "127.0.0.1", port });
    await closing([two.wire], () =>
      until("what is good arrives after it", () => {
        two.wire.send(heartbeatOf("server2", 1));
        return one.received.length > 0;
      }));
    assert.deepEqual(one.unclear, []);
  });
});

Deno.test("a second machine with a server's name is reported with its address, and reports the conflict itself", async (t) => {
  const [port] = freePorts(1) as [number];
  const at = (last: number): Endpoint => ({ host: `127.0.0.${last}`, port });
  const one = await open("server1", at(1), "server2", at(2));
  const two = await open("server2", at(2), "server1", at(1));
  const second = await open("server1", at(3), "server2", at(2));
  await closing([one.wire, two.wire, second.wire], async () => {
    two.wire.send(heartbeatOf("server2", 1));
    await until("both are notified", () => {
      one.wire.send(heartbeatOf("server1", 1));
      second.wire.send(heartbeatOf("server1", 7, { incarnation: "the second" }));
      return two.unclear.length > 0 && second.unclear.length > 0;
    });
    const [onPeer] = two.unclear;
    assert.deepEqual([onPeer!.server, onPeer!.cause], ["server1", "name"]);
    await wording(t, masked(onPeer!.message));
    const [onDuplicate] = second.unclear;
    assert.deepEqual([onDuplicate!.server, onDuplicate!.cause], ["server2", "name"]);
    await wording(t, masked(onDuplicate!.message));
    assert.deepEqual(onDuplicate!.echo, { incarnation: "the second", sentMs: 7 }, "it repeats what was sent: a proof");
    assert.ok(
      two.received.every(({ incarnation }) => incarnation === "server1-1"),
      "nothing of the second is taken in",
    );
    assert.deepEqual(one.unclear, []);
  });
});

Deno.test("a path that drops large packets: signs pass and are verified, and stop once heartbeats pass again", async () => {
  const [a, b] = freePorts(2).map((port) => ({ host: "127.0.0.1", port })) as [Endpoint, Endpoint];
  let most = MAX_PACKET_BYTES;
  const path = await narrowPath(a, b, () => most);
  const one = await open("server1", a, "server2", path.two);
  const two = await open("server2", b, "server1", path.one);
  await closing([one.wire, two.wire, path], async () => {
    let sequence = 0;
    await until("both know that the other one is there", () => {
      sequence += 1;
      one.wire.send(large("server1", sequence));
      two.wire.send(large("server2", sequence));
      return [one, two].every(({ unclear }) => unclear.some(({ echo }) => echo));
    });
    assert.deepEqual([...one.received, ...two.received], [], "no heartbeat has passed");
    const proof = one.unclear.findLast(({ echo }) => echo)!;
    assert.deepEqual([proof.server, proof.cause, proof.echo!.incarnation], ["server2", "size", "server1-1"]);
    assert.ok(proof.echo!.sentMs <= sequence);
    assert.equal(proof.moment!.incarnation, "server2-1");
    assert.match(
      proof.message,
      /\d+ bytes .*127\.0\.0\.1 .*MTU/,
    );
    most = Infinity;
    const ack = (server: string) => ({ [server]: { incarnation: `${server}-1`, sentMs: sequence, taken: true } });
    await until("heartbeats pass again", () => {
      one.wire.send(large("server1", ++sequence, ack("server2")));
      two.wire.send(large("server2", sequence, ack("server1")));
      return one.received.length > 10 && two.received.length > 10;
    });
    const before = one.unclear.length + two.unclear.length;
    for (let more = 0; more < 20; more++) {
      const receivedBefore = two.received.length;
      one.wire.send(large("server1", ++sequence, ack("server2")));
      two.wire.send(large("server2", sequence, ack("server1")));
      await until("the next one", () => two.received.length > receivedBefore);
    }
    assert.ok(one.unclear.length + two.unclear.length - before <= 1, "who is acknowledged sends no signs");
  });
});

Deno.test("a server that starts after its peer receives the peer's heartbeats, and does not report them as lost", async () => {
  const [a, b] = freePorts(2).map((port) => ({ host: "127.0.0.1", port })) as [Endpoint, Endpoint];
  const one = await open("server1", a, "server2", b);
  let sequence = 0;
  await closing([one.wire], async () => {
    // The heartbeats go unanswered, so signs are sent with them.
    for (let early = 0; early < 6; early++) {
      one.wire.send(large("server1", ++sequence));
      await sleep(5);
    }
    const two = await open("server2", b, "server1", a);
    await closing([two.wire], async () => {
      for (let more = 0; more < 10; more++) {
        const before = two.received.length;
        await until("one more is heard", () => {
          if (two.received.length === before) one.wire.send(large("server1", ++sequence));
          return two.received.length > before;
        });
      }
      assert.deepEqual(two.unclear, []);
    });
  });
});

Deno.test("a sign is small, and valid only for one server of one cluster with one key", () => {
  const moment = { incarnation: crypto.randomUUID(), sentMs: 1.5 };
  const sign: BeaconPacket = {
    cluster: "c",
    from: "server1",
    to: "server2",
    kind: "here",
    moment,
    echo: moment,
    bytes: 900,
  };
  const packet = packBeacon(KEY, sign);
  assert.ok(isBeacon(packet) && packet.length < MAX_PACKET_BYTES - 100);
  assert.deepEqual(unpackBeacon(KEY, "c", "server2", packet), sign);
  assert.equal(unpackBeacon(OTHER, "c", "server2", packet), undefined);
  assert.equal(unpackBeacon(KEY, "d", "server2", packet), undefined);
  assert.equal(unpackBeacon(KEY, "c", "server3", packet), undefined);
  for (let at = 0; at < packet.length; at++) {
    const changed = new Uint8Array(packet);
    changed[at]! ^= 1;
    assert.equal(unpackBeacon(KEY, "c", "server2", changed), undefined);
  }
  for (const bad of [-1, 2 ** 53, Infinity]) {
    const forged = packBeacon(KEY, { ...sign, moment: { ...momentOf(moment), sentMs: bad } });
    assert.equal(unpackBeacon(KEY, "c", "server2", forged), undefined);
  }
});

Deno.test("the engine and the fault catalogue use the same code for unusable packets", () => {
  assert.equal(UNCLEAR_CODE, FAULT_CODES.unclear);
});
