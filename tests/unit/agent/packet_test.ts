import assert from "node:assert/strict";
import { createHmac } from "node:crypto";
import { Buffer } from "node:buffer";
import { deflateSync } from "node:zlib";
import * as fc from "fast-check";
import { encodeState, MAX_STATE_BYTES, StateReader } from "../../../core/agent/interconnect/heartbeat_state.ts";
import { MAX_PACKET_BYTES, pack, unpack } from "../../../core/agent/interconnect/packet.ts";
import { MAX_REASON_LENGTH } from "../../../core/agent/schemas.ts";
import type { Heartbeat, HeartbeatGroup } from "../../../core/cluster/protocol/message.ts";
import { heartbeatOf, manyGroups } from "./helpers.ts";

const KEY = new TextEncoder().encode("k".repeat(64));
const HEARTBEAT = heartbeatOf("server1", 7, { acks: { server2: { incarnation: "x", sentMs: 1.5, taken: true } } });
const packet = () => pack(KEY, "c", "server2", HEARTBEAT);

/** Returns a correctly signed packet with an arbitrary body. */
function signed(body: string | Uint8Array): Uint8Array {
  const bytes = typeof body === "string" ? Buffer.from(body) : body;
  return Buffer.concat([Buffer.from("BTN1"), createHmac("sha256", KEY).update(bytes).digest(), bytes]);
}

Deno.test("a heartbeat arrives as it was sent", () => {
  assert.deepEqual(unpack(KEY, "c", "server2", packet()), HEARTBEAT);
});

Deno.test("a packet within a larger buffer is read from its own place", () => {
  const whole = Buffer.concat([Buffer.from("before"), packet(), Buffer.from("after")]);
  assert.deepEqual(unpack(KEY, "c", "server2", whole.subarray(6, 6 + packet().length)), HEARTBEAT);
});

Deno.test("a packet with another key is refused with that reason", () => {
  const other = new TextEncoder().encode("K".repeat(64));
  assert.match(unpack(other, "c", "server2", packet()) as string, /cluster's key/);
});

Deno.test("a heartbeat for another cluster or another server is refused", () => {
  assert.match(unpack(KEY, "d", "server2", packet()) as string, /cluster c\b/);
  assert.match(unpack(KEY, "c", "server3", packet()) as string, /server server2/);
});

Deno.test("a packet that was truncated anywhere is refused", () => {
  const whole = packet();
  for (let length = 0; length < whole.length; length++) {
    assert.equal(typeof unpack(KEY, "c", "server2", whole.subarray(0, length)), "string", `${length} bytes`);
  }
});

Deno.test("a packet in which any bits changed is refused", async () => {
  await fc.assert(fc.property(fc.nat(), fc.integer({ min: 1, max: 255 }), (at, change) => {
    const bytes = packet();
    bytes[at % bytes.length]! ^= change;
    assert.equal(typeof unpack(KEY, "c", "server2", bytes), "string");
  }));
});

Deno.test("random bytes are refused", async () => {
  await fc.assert(fc.property(fc.uint8Array({ maxLength: 200 }), (bytes) => {
    assert.equal(typeof unpack(KEY, "c", "server2", bytes), "string");
    assert.equal(typeof unpack(KEY, "c", "server2", Buffer.concat([Buffer.from("BTN1"), bytes])), "string");
  }));
});

Deno.test("unknown fields of a later version are dropped if they are informational, and refused in votes and pins", () => {
  const group = {
    voteRecord: { epoch: 1, holder: "server1", won: true, released: false },
    pins: { server1: { number: 1, boot: "b" } },
    idle: false,
    open: false,
    status: "online",
    ready: true,
    errors: 0,
    intent: { version: 1, run: true, by: "alice" },
    served: 0,
  };
  const sent = (groups: unknown) =>
    unpack(KEY, "c", "server2", pack(KEY, "c", "server2", { ...HEARTBEAT, groups: groups as Heartbeat["groups"] }));
  assert.deepEqual(sent({ g: { ...group, later: 7 } }), { ...HEARTBEAT, groups: { g: group } });
  const pins = { server1: { number: 1, boot: "b", until: 7 } };
  assert.match(sent({ g: { ...group, pins } }) as string, /group 1: unknown field "pins/);
  const voteRecord = { ...group.voteRecord, until: 7 };
  assert.match(sent({ g: { ...group, voteRecord } }) as string, /unknown field "voteRecord\.until"/);
});

Deno.test("an oversized packet is refused before it is parsed", () => {
  const large = signed(
    JSON.stringify({ cluster: "c", to: "server2", heartbeat: HEARTBEAT, x: "x".repeat(MAX_PACKET_BYTES) }),
  );
  assert.match(unpack(KEY, "c", "server2", large) as string, /not a heartbeat/);
});

const LONG = heartbeatOf("server1", 8, { groups: manyGroups(100) });

Deno.test("a server gets only its own acknowledgement and beacon", () => {
  const [moment, ack] = [{ incarnation: "x", sentMs: 1 }, HEARTBEAT.acks.server2!];
  const all = { ...HEARTBEAT, acks: { server2: ack, server3: ack }, signs: { server2: moment, server3: moment } };
  assert.deepEqual(unpack(KEY, "c", "server2", pack(KEY, "c", "server2", all)), {
    ...HEARTBEAT,
    signs: { server2: moment },
  });
});

Deno.test("a digest resolves to the cached heartbeat state, and to no other", () => {
  const reader = new StateReader();
  const read = (heartbeat: Heartbeat, isWhole: boolean) => {
    const news = encodeState(heartbeat);
    return unpack(
      KEY,
      "c",
      "server2",
      pack(KEY, "c", "server2", heartbeat, isWhole ? news : { digest: news.digest }),
      reader,
    );
  };
  assert.equal(read(LONG, false), undefined);
  const first = read(LONG, true) as Heartbeat;
  assert.equal(read(LONG, false), undefined, "it was not kept");
  reader.keep();
  const changed: Heartbeat = {
    ...LONG,
    sequence: 9,
    groups: { ...LONG.groups, g7: { ...LONG.groups.g7!, errors: 1 } },
  };
  assert.equal(read(changed, false), undefined);
  const second = read(changed, true) as Heartbeat;
  assert.deepEqual(second, changed);
  assert.equal(second.groups.g8, first.groups.g8, "a group that has not changed was parsed again");
  const later = read({ ...LONG, sequence: 10, sentMs: 77 }, false) as Heartbeat;
  assert.deepEqual(later, { ...LONG, sequence: 10, sentMs: 77 });
  assert.equal(later.groups, first.groups);
});

Deno.test("a long heartbeat is deflated, the same way each time, and arrives as it was sent", async () => {
  const long = pack(KEY, "c", "server2", LONG);
  assert.ok(long.length < JSON.stringify(LONG).length / 2, `${long.length} bytes`);
  assert.deepEqual(pack(KEY, "c", "server2", LONG), long);
  assert.deepEqual(unpack(KEY, "c", "server2", long), LONG);
  await fc.assert(fc.property(fc.nat(), fc.integer({ min: 1, max: 255 }), (at, change) => {
    const bytes = Buffer.from(long);
    bytes[at % bytes.length]! ^= change;
    assert.equal(typeof unpack(KEY, "c", "server2", bytes), "string");
  }));
});

Deno.test("a sender with the key can't make the receiver inflate more than the size limit", () => {
  const withNews = (bytes: Uint8Array) => pack(KEY, "c", "server2", HEARTBEAT, { digest: "d", bytes });
  const deflated = (length: number) => withNews(deflateSync(encodeState(HEARTBEAT).text.padEnd(length)));
  assert.deepEqual(unpack(KEY, "c", "server2", deflated(MAX_STATE_BYTES)), HEARTBEAT);
  const bomb = deflated(MAX_STATE_BYTES + 1);
  assert.ok(bomb.length < 2_000);
  assert.match(unpack(KEY, "c", "server2", bomb) as string, /^the packet is malformed/);
  for (const body of [[0x78], [0x78, 0x9c], [0x78, 0x9c, 1, 2, 3]]) {
    assert.equal(typeof unpack(KEY, "c", "server2", withNews(Uint8Array.from(body))), "string");
  }
});

Deno.test("an overlong reason is truncated, and the heartbeat still counts", () => {
  const news = (message: string): HeartbeatGroup => ({
    voteRecord: { epoch: 1, holder: "server1", won: true, released: false },
    open: false,
    idle: false,
    status: "offline-failure",
    ready: false,
    why: { kind: "stuck", why: { kind: "stop-failed", resource: "r", failure: { code: 1, message } } },
    errors: 1,
    intent: { version: 0, run: true, by: "cluster.yaml" },
    served: -1,
  });
  const sent = (why: string) =>
    unpack(
      KEY,
      "c",
      "server2",
      pack(
        KEY,
        "c",
        "server2",
        heartbeatOf("server1", 1, {
          groups: { g: news(why) },
        }),
      ),
    );
  const longest = "x".repeat(MAX_REASON_LENGTH);
  assert.deepEqual(sent(longest), heartbeatOf("server1", 1, { groups: { g: news(longest) } }));
  assert.deepEqual(
    sent("x".repeat(MAX_REASON_LENGTH + 1)),
    heartbeatOf("server1", 1, {
      groups: { g: news(`${"x".repeat(MAX_REASON_LENGTH - 3)}...`) },
    }),
  );
});

Deno.test("a heartbeat over the size limit stays too large for a packet", () => {
  const long = heartbeatOf("server1", 1, { votes: ["x".repeat(MAX_STATE_BYTES)] });
  assert.ok(pack(KEY, "c", "server2", long).length > MAX_PACKET_BYTES);
});

Deno.test("a correctly signed packet that is no heartbeat is refused", () => {
  for (
    const body of ["nonsense", "null", "7", "[]", "{}", '{"cluster":"c","to":"server2"}', '{"heartbeat":null}', " "]
  ) {
    assert.equal(typeof unpack(KEY, "c", "server2", signed(body)), "string", body);
  }
});

Deno.test("a group that resembles an earlier one keeps its own reasons, and they are validated", () => {
  const { groups: { g7: news } } = LONG;
  const why = { kind: "sweeping", group: "b" };
  const read = (...second) => {
    const [first] = encodeState({ ...LONG, groups: {} }).text.split("\n");
    const lines = [["a", { ...news, slow: { kind: "not-ready" } }], second].map((line) => JSON.stringify(line));
    return new StateReader().read("digest", Buffer.from([first, ...lines].join("\n")));
  };
  assert.deepEqual(read("b", { ...news, why }).groups.b, { ...news, why });
  for (const wrong of [["b", { ...news, why: 1 }], ["b", { ...news, slow: null }], [1, news], ["b", news, 1], ["b"]]) {
    assert.match(read(...wrong), /^group 2: /);
  }
});
