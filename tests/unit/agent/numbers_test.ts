/** Tests that out-of-range numbers are rejected in every field of every message, record and stored file. */
import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { join } from "node:path";
import { recordsIn } from "../../../core/features/history/record_schema.ts";
import { commitFile, prepareFile } from "../../../core/features/apply/rpcs.ts";
import { pack, unpack } from "../../../core/agent/interconnect/packet.ts";
import { type BeaconPacket, packBeacon, unpackBeacon } from "../../../core/agent/interconnect/beacon_packet.ts";
import { preflightAnswer, preflightRpc } from "../../../core/features/preflight/rpc.ts";
import { durableSchema } from "../../../core/agent/schemas.ts";
import { StateFile } from "../../../core/agent/state/state_file.ts";
import { readRecord, recordText } from "../../../core/agent/votes/witness_record.ts";
import { type DurableState, emptyDurableState } from "../../../core/cluster/votes/durable.ts";
import type { HistoryRecord } from "../../../core/features/history/outage/record.ts";
import type { WitnessRecord } from "../../../core/cluster/events.ts";
import type { Heartbeat } from "../../../core/cluster/protocol/message.ts";
import { MAX_CLOCK_MS, MAX_COUNT, MAX_PROMISE_MS } from "../../../core/cluster/numbers.ts";
import { heartbeatOf } from "./helpers.ts";
import { inDirectory } from "../../kit/directory.ts";

const KEY = new TextEncoder().encode("k".repeat(64));

/** Numbers that no field may hold. */
const IMPOSSIBLE = [-2, -Infinity, Infinity, NaN, 2 ** 53 - 1, 2 ** 53, 1e15, 1e300, Number.MAX_VALUE, MAX_COUNT + 1];
/** Numbers that no counter may hold either. */
const NO_COUNT = [0.5, 1.5];

type Path = readonly (string | number)[];

/** Yields the path of every number in `value`. */
function* numbersIn(value: unknown, path: Path = []): Generator<Path> {
  if (typeof value === "number") yield path;
  if (typeof value !== "object" || value === null) return;
  for (const [key, inner] of Object.entries(value)) yield* numbersIn(inner, [...path, key]);
}

/** Returns a copy of `value` with `number` at the given path. */
function withNumber<T>(value: T, [key, ...rest]: Path, number: number): T {
  if (key === undefined) return number as T;
  const copy = structuredClone(value) as Record<string | number, unknown>;
  copy[key] = withNumber(copy[key], rest, number);
  return copy as T;
}

/**
 * Asserts that `refuses` rejects each impossible number in each numeric field of `value`, and fractions in counters.
 */
function assertRefused<T>(value: T, refuses: (bad: T) => boolean, least: number): void {
  const paths = [...numbersIn(value)];
  assert.ok(paths.length >= least, `only ${paths.length} numbers were found`);
  assert.equal(refuses(value), false, "as it is it is good");
  for (const path of paths) {
    const counted = !/Ms$/.test(String(path.at(-1))) && !path.includes("theirDetectionMs");
    for (const bad of [...IMPOSSIBLE, ...(counted ? NO_COUNT : [])]) {
      assert.ok(refuses(withNumber(value, path, bad)), `${path.join(".")} = ${bad} gets in`);
    }
  }
}

const voteRecord = { epoch: 3, holder: "server1", won: true, released: false, under: 2 };
const intent = { version: 4, run: true, by: "alice", frozen: { forMs: 7_200_000, lastedMs: 60_000 } };
const standing = {
  drain: { server2: { version: 1, on: true, by: "alice", force: true as const } },
  suspend: { m: { version: 2, on: true, by: "alice", leftMs: 5_000 } },
};

const pins = { server1: { number: 1, boot: "b" } };
const data = { epoch: 2, generation: 5, current: { server1: "vol-1" }, failures: { server1: 1 } };
const moment = { epoch: 1, generation: 4 };

const HEARTBEAT: Heartbeat = heartbeatOf("server1", 7, {
  acks: { server2: { incarnation: "x", sentMs: 1.5, taken: true } },
  groups: {
    g: {
      voteRecord,
      promise: { ...voteRecord, epoch: 4 },
      pins,
      data,
      copy: { volume: "vol-1", failures: 1, discards: moment },
      open: false,
      idle: false,
      claim: 5,
      status: "online",
      ready: true,
      errors: 1,
      intent,
      served: 3,
    },
  },
  voteTransfer: {
    give: { to: "server2", votes: { server1: 1 } },
    ask: { to: "server2", serial: 2, votes: { server1: 2 } },
    held: { server3: 1 },
    closed: { server3: 1 },
    unsure: [],
    detectionMs: 3_000,
  },
  signs: { server2: { incarnation: "y", sentMs: 2.5 } },
  standing,
  file: { generation: 2, digest: "d", running: "d" },
});

Deno.test("an impossible number in a heartbeat is rejected, even from Baton's own packet writer", () => {
  assertRefused(
    HEARTBEAT,
    (heartbeat) => typeof unpack(KEY, "c", "server2", pack(KEY, "c", "server2", heartbeat)) === "string",
    31,
  );
});

Deno.test("a number in a reason is only displayed, so it is clamped instead", () => {
  const { g } = HEARTBEAT.groups;
  const received = (forMs: number) => {
    const why = { kind: "cools-down" as const, forMs };
    const heartbeat = { ...HEARTBEAT, groups: { g: { ...g!, ready: false, why } } };
    const taken = unpack(KEY, "c", "server2", pack(KEY, "c", "server2", heartbeat));
    return typeof taken === "string" ? taken : taken?.groups.g?.why;
  };
  assert.deepEqual(received(5_000), { kind: "cools-down", forMs: 5_000 });
  assert.deepEqual(received(1e300), { kind: "cools-down", forMs: MAX_COUNT });
});

Deno.test("an impossible number in a beacon is rejected, even from Baton's own packet writer", () => {
  const moment = { incarnation: "x", sentMs: 1.5 };
  const head = { cluster: "c", from: "server1", to: "server2" };
  const refuses = (beacon: BeaconPacket) => unpackBeacon(KEY, "c", "server2", packBeacon(KEY, beacon)) === undefined;
  assertRefused({ ...head, kind: "here", moment, echo: moment, bytes: 900 }, refuses, 3);
  assertRefused({ ...head, kind: "name", echo: moment, at: "10.0.0.9:7710" }, refuses, 1);
});

Deno.test("the largest accepted numbers leave headroom, so that incrementing them is still exact", () => {
  const largest = (heartbeat: Heartbeat) =>
    [...numbersIn(heartbeat)].reduce((all, path) => {
      const name = String(path.at(-1));
      const most = /detectionMs|detectionMs/.test(name) ? MAX_PROMISE_MS : /Ms$/.test(name) ? MAX_CLOCK_MS : MAX_COUNT;
      return withNumber(all, path, most);
    }, heartbeat);
  assert.deepEqual(unpack(KEY, "c", "server2", pack(KEY, "c", "server2", largest(HEARTBEAT))), largest(HEARTBEAT));
  assert.ok(Number.isSafeInteger(MAX_COUNT * 16));
});

Deno.test("an impossible number in a witness record is rejected", () => {
  const record: WitnessRecord = {
    epoch: 1,
    holder: "server1",
    won: true,
    released: false,
    detectionMs: 3_000,
    writer: "w",
    write: 1,
    pins,
    data,
  };
  assertRefused(record, (bad) => "problem" in readRecord(recordText(bad)), 6);
  // JSON can express infinity through an overflowing exponent.
  assert.ok("problem" in readRecord(recordText(record).replace('"epoch":1', '"epoch":1e999')));
});

Deno.test("an impossible number in an RPC about the configuration is rejected", () => {
  const applied = { generation: 1, digest: "d", order: ["server1"], mayMove: false, by: "alice" };
  // A JSON round trip, which turns NaN and infinity into null.
  const wire = (value: unknown) => JSON.parse(JSON.stringify(value));
  assertRefused({ applied, text: "x" }, (bad) => !prepareFile.asked.safeParse(wire(bad)).success, 1);
  assertRefused(applied, (bad) => !commitFile.asked.safeParse(wire(bad)).success, 1);
});

Deno.test("an impossible number in a history record is rejected, from another server or from a file", () => {
  const record = { server: "server1", incarnation: "x", number: 3, atMs: 1.5, wallMs: 2.5, cause: 1 };
  const events: HistoryRecord["event"][] = [
    { type: "order", order: { do: "activate", group: "g", epoch: 4, attempt: 1 } },
    { type: "outcome", of: 2, tookMs: 3, changedMs: 2 },
    { type: "peer-group", peer: "server2", incarnation: "y", sentMs: 1, group: "g", epoch: 4, status: "online" },
    { type: "last-heartbeat", peer: "server2", incarnation: "y", sentMs: 1, intervalMs: 250 },
    { type: "last-write", peer: "server2", incarnation: "y", agoMs: 5 },
    { type: "lost", count: 7 },
  ];
  for (const event of events) assertRefused({ ...record, event }, (bad) => recordsIn([bad]).length === 0, 5);
});

Deno.test("an impossible number in a preflight report from another server is rejected", () => {
  const finding = { status: "ok", code: 8, subject: "s", message: "m", remedy: "", group: null } as const;
  const answer = preflightAnswer({
    version: "1",
    digest: "d",
    paths: [{ server: "server1", path: 0, address: "127.0.0.1:1", silentMs: 3 }],
    report: { server: "server2", version: "1", digest: "d", run: 1, at: "now", elapsedMs: 3, findings: [finding] },
  });
  const paths = [...numbersIn(answer)];
  assert.ok(paths.length >= 5);
  const taken = (value: unknown) => preflightRpc.answered.safeParse(JSON.parse(JSON.stringify(value))).success;
  assert.ok(taken(answer));
  for (const path of paths) {
    for (const bad of IMPOSSIBLE) {
      // A drop-in may return the code -2, and null means no code.
      if (path.at(-1) === "code" && (bad === -2 || !Number.isFinite(bad))) continue;
      if (path.at(-1) === "silentMs" && !Number.isFinite(bad)) continue;
      assert.ok(!taken(withNumber(answer, path, bad)), `${path.join(".")} = ${bad} gets in`);
    }
  }
});

const STATE: DurableState = {
  pins: { g: pins },
  data: { g: data },
  lacking: { g: { server2: "vol-2" } },
  volumes: { g: { server2: "vol-2" } },
  failures: { g: 1 },
  forgot: { g: true },
  voteRecords: { g: voteRecord },
  intents: { g: intent, h: { version: 1, run: false, by: "bob" } },
  served: { g: 3, h: 1 },
  standing,
  voteTransfer: {
    given: { to: "server2", serial: 1, votes: { server1: 1 } },
    serial: 1,
    held: { server3: 1 },
    closed: { server3: 1 },
    moved: { server3: 1 },
    unsure: [],
  },
  detectionMs: 3_000,
  theirDetectionMs: { server2: 3_000 },
};

Deno.test("an impossible number in the stored state is rejected", () => {
  assertRefused(STATE, (bad) => !durableSchema.safeParse(JSON.parse(JSON.stringify(bad))).success, 16);
});

/** Stores `state` under `number` with a valid checksum, and returns what the agent loads. */
async function recalled(state: DurableState, number = 1) {
  let found!: Awaited<ReturnType<StateFile["load"]>>;
  await inDirectory(async (dir) => {
    const sha256 = createHash("sha256").update(JSON.stringify([number, state])).digest("hex");
    for (const name of ["state.json", "state.before.json"]) {
      const envelope = { format: 1, cluster: "c", server: "server1", number, sha256, state };
      await Deno.writeTextFile(join(dir, name), JSON.stringify(envelope));
    }
    const file = await StateFile.open(dir, { cluster: "c", server: "server1" });
    found = await file.load();
    file.close();
  });
  return found;
}

Deno.test("an invalid operator request in the stored state is dropped alone, and the vote records stay", async () => {
  for (const bad of [2 ** 53 - 1, -5, 0.5]) {
    for (const where of [["intents", "g", "version"], ["served", "g"]] satisfies Path[]) {
      const { state, remembers, warnings } = await recalled(withNumber(STATE, where, bad));
      assert.equal(remembers, true, `${where} ${bad}`);
      assert.deepEqual(state, { ...STATE, intents: { h: STATE.intents.h }, served: { h: 1 } });
      assert.deepEqual(warnings.map((one) => one.kind === "wishes-forgotten" && one.names), [["g"]]);
    }
  }
  const { state, remembers } = await recalled(withNumber(STATE, ["served", "g"], intent.version + 1));
  assert.deepEqual([state.served, remembers], [{ h: 1 }, true], "more was dealt with than was asked for");
  for (const where of [["suspend", "m", "version"], ["suspend", "m", "leftMs"]]) {
    const { state, remembers, warnings } = await recalled(withNumber(STATE, ["standing", ...where], -5));
    assert.deepEqual([state, remembers], [{ ...STATE, standing: { drain: standing.drain } }, true]);
    assert.deepEqual(warnings.map((one) => one.kind === "wishes-forgotten" && one.names), [["m"]]);
  }
});

Deno.test("any other invalid number discards the stored state, but does not keep the server from starting", async () => {
  for (const path of numbersIn(STATE)) {
    if (path[0] === "intents" || path[0] === "served" || path[0] === "standing") continue;
    const { state, remembers, warnings } = await recalled(withNumber(STATE, path, 2 ** 53 - 1));
    assert.deepEqual([state, remembers], [emptyDurableState(), false], path.join("."));
    assert.ok(warnings.length > 0 && warnings.every(({ kind }) => kind === "state-unreadable"));
  }
  assert.equal((await recalled(STATE, MAX_COUNT)).remembers, true);
  for (const number of [2 ** 53 - 1, MAX_COUNT + 1, -1, 0.5]) {
    const { state, remembers } = await recalled(STATE, number);
    assert.deepEqual([state, remembers], [emptyDurableState(), false], `the number ${number} of the state`);
  }
});
