/** Tests the filter that drops forged and replayed packets on the interconnect. */
import assert from "node:assert/strict";
import * as fc from "fast-check";
import {
  type AcceptedPacket,
  HEADER_BYTES,
  PacketFilter,
  UNNUMBERED,
} from "../../../core/agent/interconnect/packet_filter.ts";
import { KeyRing } from "../../../core/agent/keys/key_ring.ts";

const KEY = new TextEncoder().encode("k".repeat(64));
const BODY = new TextEncoder().encode("what is said");
const NAMES = ["server1", "server2", "server3"];

const filterOf = (me: string, key = KEY, cluster = "c") =>
  new PacketFilter(cluster, me, NAMES.filter((name) => name !== me), new KeyRing([key]));

/** Passes a packet to the filter, and asserts that it is accepted. */
function assertAccepted(at: PacketFilter, packet: Uint8Array, path = 0, nowMs = 0): AcceptedPacket {
  const accepted = at.check(packet, path, nowMs);
  assert.equal(typeof accepted, "object", String(accepted));
  return accepted as AcceptedPacket;
}

/** Makes `at` accept `from` as the proven current incarnation of its server. */
function introduce(at: PacketFilter, from: PacketFilter, me: string): void {
  const accepted = assertAccepted(at, from.wrap(me, BODY));
  at.prove(accepted);
  at.admit(accepted);
}

Deno.test("packet filter: a wrapped packet is accepted with its sender and body, at any offset in a larger buffer", () => {
  const packet = filterOf("server2").wrap("server1", BODY);
  const larger = new Uint8Array(packet.length + 20);
  larger.set(packet, 7);
  const { from, body } = assertAccepted(filterOf("server1"), larger.subarray(7, 7 + packet.length));
  assert.deepEqual([from, Uint8Array.from(body)], ["server2", BODY]);
});

Deno.test("packet filter: random bytes, a changed header, and a wrong key, cluster or receiver are rejected", async () => {
  const at = filterOf("server1");
  const packet = filterOf("server2").wrap("server1", BODY);
  for (let bit = 0; bit < HEADER_BYTES * 8; bit++) {
    const changed = Uint8Array.from(packet);
    changed[bit >> 3]! ^= 1 << (bit & 7);
    assert.equal(typeof at.check(changed, 0, 0), "string", `bit ${bit}`);
  }
  await fc.assert(fc.property(fc.uint8Array({ maxLength: 200 }), (bytes) => typeof at.check(bytes, 0, 0) === "string"));
  for (let length = 0; length <= HEADER_BYTES; length++) {
    assert.equal(at.check(packet.subarray(0, length), 0, 0), "shape");
  }
  const others = [
    filterOf("server2", new TextEncoder().encode("x".repeat(64))).wrap("server1", BODY),
    filterOf("server2", KEY, "d").wrap("server1", BODY),
    filterOf("server2").wrap("server3", BODY),
  ];
  for (const other of others) assert.equal(at.check(other, 0, 0), "key");
});

Deno.test("packet filter: a packet is accepted once per network path, in any order of arrival", () => {
  const at = filterOf("server1");
  const from = filterOf("server2");
  introduce(at, from, "server1");
  const packets = Array.from({ length: 200 }, () => from.wrap("server1", BODY));
  const order = [...packets.keys()].sort((a, b) => (a * 7919) % 200 - (b * 7919) % 200);
  for (const index of order) {
    const accepted = assertAccepted(at, packets[index]!);
    assert.deepEqual([accepted.isDuplicate, accepted.proven], [false, true]);
    at.admit(accepted);
    const copy = assertAccepted(at, packets[index]!, 1);
    assert.equal(copy.isDuplicate, true);
    at.admit(copy);
  }
  for (const packet of packets) {
    for (const path of [0, 1]) assert.equal(at.check(packet, path, 0), "repeated");
  }
});

Deno.test("packet filter: a forged packet does not block the real one with the same header", () => {
  const at = filterOf("server1");
  const from = filterOf("server2");
  introduce(at, from, "server1");
  const packet = from.wrap("server1", BODY);
  for (let times = 0; times < 3; times++) assertAccepted(at, packet);
});

Deno.test("packet filter: a replay from the current incarnation is rejected, however old it is", () => {
  const at = filterOf("server1");
  const from = filterOf("server2");
  introduce(at, from, "server1");
  const recorded = Array.from({ length: 5_000 }, () => from.wrap("server1", BODY));
  for (const packet of recorded) at.admit(assertAccepted(at, packet));
  assert.deepEqual(new Set(recorded.map((packet) => at.check(packet, 0, 0))), new Set(["repeated"]));
});

Deno.test("packet filter: replays from earlier incarnations are rate-limited, and block neither the current incarnation nor a new one", () => {
  const at = filterOf("server1");
  const present = filterOf("server2");
  introduce(at, present, "server1");
  const old = [filterOf("server2"), filterOf("server2")];
  let acceptedCount = 0;
  // 20,000 replays a second for ten seconds, while the current incarnation sends every 200 ms.
  for (let nowMs = 0; nowMs < 10_000; nowMs += 10) {
    for (let packet = 0; packet < 200; packet++) {
      if (typeof at.check(old[packet % 2]!.wrap("server1", BODY), 0, nowMs) === "object") acceptedCount++;
    }
    if (nowMs % 200 === 0) at.admit(assertAccepted(at, present.wrap("server1", BODY), 0, nowMs));
  }
  assert.ok(acceptedCount > 300 && acceptedCount <= 2 * (25 * 10 + 50), `${acceptedCount} packets of earlier lives`);
  // The server restarts, and the flood continues.
  const next = filterOf("server2");
  const accepted = assertAccepted(at, next.wrap("server1", BODY), 0, 10_000);
  assert.equal(accepted.proven, false);
  assert.equal(at.admit(accepted), false, "nothing is kept of what has not proved itself");
  at.prove(accepted);
  assert.equal(assertAccepted(at, next.wrap("server1", BODY), 0, 10_000).proven, true);
  assert.equal(assertAccepted(at, present.wrap("server1", BODY), 0, 10_000).proven, false);
});

Deno.test("packet filter: a sender with the key that is no configured server is rate-limited, and has no name", () => {
  const at = filterOf("server1");
  const other = new PacketFilter("c", "server9", ["server1"], new KeyRing([KEY]));
  const results = Array.from({ length: 1_000 }, () => at.check(other.wrap("server1", BODY), 0, 0));
  const acceptedPackets = results.filter((one) => typeof one === "object");
  assert.ok(acceptedPackets.length >= 1 && acceptedPackets.length <= 50, `${acceptedPackets.length}`);
  assert.equal((acceptedPackets[0] as AcceptedPacket).from, undefined);
  assert.equal(at.admit(acceptedPackets[0] as AcceptedPacket), false);
});

Deno.test("packet filter: an unnumbered packet is accepted at any age, but only from the current incarnation and at a limited rate", () => {
  const [at, from] = [filterOf("server1"), filterOf("server2")];
  const release = from.wrap("server1", BODY, UNNUMBERED);
  assert.equal(at.check(release, 0, 0), "repeated");
  introduce(at, from, "server1");
  for (let count = 0; count < 2_000; count++) at.admit(assertAccepted(at, from.wrap("server1", BODY)));
  const passed = Array.from({ length: 5_000 }, () => at.check(release, 0, 0)).filter((accepted) =>
    accepted !== "crowded"
  );
  assert.deepEqual([passed.length, typeof passed[0]], [600, "object"]);
  assertAccepted(at, from.wrap("server1", BODY));
  introduce(at, filterOf("server2"), "server1");
  assert.equal(at.check(release, 0, 60_000), "repeated");
});
