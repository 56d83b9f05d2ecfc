/**
 * Feeds today's interconnect a heartbeat that the preview release really sent, from server2 to server1 of the cluster
 * c.
 */
import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { Beacons } from "../../../core/agent/interconnect/beacons.ts";
import { KeyRing } from "../../../core/agent/keys/key_ring.ts";
import { heartbeatOf } from "../../unit/agent/helpers.ts";

const PACKET = Buffer.from(
  await Deno.readTextFile(new URL("stored/preview_heartbeat.base64", import.meta.url)),
  "base64",
);
const THERE = { host: "127.0.0.2", port: 7710 };

function receiver({ key = "k", cluster = "c", me = "server1" } = {}) {
  const told = [];
  const signs = new Beacons({
    cluster,
    me,
    keys: new KeyRing([Buffer.from(key.repeat(64))]),
    peers: new Map([["server2", [THERE]]]),
    post() {},
    reply() {},
    onUnclear: ({ server, blind = false }) => told.push({ server, blind }),
  });
  return { signs, told };
}

Deno.test("a heartbeat of the preview makes this server yield, also right after a forged one", () => {
  const { signs, told } = receiver();
  signs.otherVersion(Buffer.concat([PACKET, Buffer.from(" ")]), THERE);
  signs.otherVersion(PACKET, THERE);
  assert.deepEqual(told, [{ server: "server2", blind: false }, { server: "server2", blind: true }]);
});

Deno.test("a heartbeat of the preview with another key, or for another cluster or server, is ignored", () => {
  for (const other of [{ key: "x" }, { cluster: "d" }, { me: "server3" }]) {
    const { signs, told } = receiver(other);
    signs.otherVersion(PACKET, THERE);
    assert.deepEqual(told, [{ server: "server2", blind: false }]);
  }
});

Deno.test("a replayed heartbeat of the preview is ignored once its server has sent a later format", () => {
  const { signs, told } = receiver();
  signs.noteHeartbeat(heartbeatOf("server2", 1), THERE, undefined);
  signs.otherVersion(PACKET, THERE);
  assert.deepEqual(told, [{ server: "server2", blind: false }]);
});
