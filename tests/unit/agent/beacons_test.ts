/**
 * Tests when a beacon, a small extra packet, accompanies a heartbeat. It is useful only on paths that drop large
 * packets.
 */
import assert from "node:assert/strict";
import { KeyRing } from "../../../core/agent/keys/key_ring.ts";
import { Beacons } from "../../../core/agent/interconnect/beacons.ts";
import { heartbeatOf } from "./helpers.ts";

const KEY = new TextEncoder().encode("k".repeat(64));
const PEER = { host: "10.0.0.2", port: 7001 };

function beacons() {
  const posted: string[] = [];
  const one = new Beacons({
    cluster: "c",
    me: "server1",
    keys: new KeyRing([KEY]),
    peers: new Map([["server2", [PEER]]]),
    post: (server) => posted.push(server),
    reply: () => assert.fail(),
    onUnclear: () => assert.fail(),
  });
  const send = (count: number, bytes: number) => {
    for (let times = 0; times < count; times++) one.sent("server2", heartbeatOf("server1", times + 1), bytes);
  };
  return { one, posted, send };
}

Deno.test("beacons: heartbeats of up to 500 bytes need none, larger ones do after three without an acknowledgement", () => {
  const small = beacons();
  small.send(10, 500);
  assert.deepEqual(small.posted, []);
  const large = beacons();
  large.send(3, 501);
  assert.deepEqual(large.posted, []);
  large.send(2, 501);
  assert.deepEqual(large.posted, ["server2", "server2"]);
});

Deno.test("beacons: they stop only when the peer has accepted a heartbeat of this incarnation", () => {
  const { one, posted, send } = beacons();
  send(4, 1_000);
  assert.equal(posted.length, 1);
  const acknowledge = (incarnation: string, taken: boolean) =>
    one.noteHeartbeat(
      heartbeatOf("server2", 1, { acks: { server1: { incarnation, sentMs: 1, taken } } } as never),
      PEER,
      "server1-1",
    );
  acknowledge("server1-0", true);
  acknowledge("server1-1", false);
  send(1, 1_000);
  assert.equal(posted.length, 2);
  acknowledge("server1-1", true);
  send(3, 1_000);
  assert.equal(posted.length, 2);
});
