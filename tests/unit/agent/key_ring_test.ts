import assert from "node:assert/strict";
import { join } from "node:path";
import { newKey } from "../../../core/agent/keys/key.ts";
import { KeyRing, watchKeys } from "../../../core/agent/keys/key_ring.ts";
import type { Reason } from "../../../core/cluster/reasons.ts";
import { heartbeatOf } from "./helpers.ts";
import { inDirectory } from "../../kit/directory.ts";
import { sleep, until } from "../../kit/wait.ts";

const [OLD, NEW, THIRD] = ["old", "new", "third"].map((word) => new TextEncoder().encode(word.repeat(20))) as [
  Uint8Array,
  Uint8Array,
  Uint8Array,
];
const idsOf = (...keys: Uint8Array[]) => new KeyRing(keys).ids;
const heartbeatWith = (from: string, ...keys: Uint8Array[]) => heartbeatOf(from, 1, { keys: idsOf(...keys) });

Deno.test("a server gets the first of our keys that it accepts, and a server that was never seen gets our first key", () => {
  const ring = new KeyRing([NEW, OLD]);
  assert.deepEqual(ring.for("server2"), NEW);
  ring.receive(heartbeatWith("server2", OLD));
  assert.deepEqual(ring.for("server2"), OLD);
  assert.deepEqual(ring.for("server3"), NEW);
  assert.deepEqual(ring.view, { accepted: 2, waiting: ["server2"] });
  ring.receive(heartbeatWith("server2", OLD, NEW));
  assert.deepEqual(ring.for("server2"), NEW);
  ring.receive(heartbeatWith("server2", THIRD));
  assert.deepEqual(ring.for("server2"), NEW, "it accepts none of ours");
});

Deno.test("a key that was removed from the key file is kept only while a reachable server shares no other key", () => {
  let nowMs = 0;
  const ring = new KeyRing([NEW, OLD], undefined, () => nowMs);
  ring.receive(heartbeatWith("server2", OLD));
  ring.receive(heartbeatWith("server3", NEW, OLD));
  assert.equal(ring.replace([NEW]), false);
  assert.deepEqual(ring.accepted, [NEW, OLD]);
  assert.deepEqual(ring.for("server2"), OLD);
  ring.receive(heartbeatWith("server2", NEW, OLD));
  assert.equal(ring.replace([NEW]), true);
  assert.deepEqual(ring.ids, idsOf(NEW));
  assert.deepEqual(ring.accepted, [NEW, OLD], "what is in flight was signed with it");
  nowMs = 60_000;
  assert.equal(ring.replace([NEW]), false);
  assert.deepEqual(ring.accepted, [NEW]);
  nowMs = 0;
  const other = new KeyRing([OLD], undefined, () => nowMs);
  other.receive(heartbeatWith("server2", OLD));
  nowMs = 59_000;
  other.replace([NEW]);
  assert.deepEqual(other.ids, idsOf(NEW, OLD));
  nowMs = 61_000;
  other.replace([NEW]);
  assert.deepEqual(other.ids, idsOf(NEW), "a server that is dead keeps no key");
});

Deno.test("a reloaded key keeps its object identity, because callers cache what they derive from it", () => {
  const ring = new KeyRing([NEW, OLD]);
  const [first, second] = ring.accepted;
  ring.replace([Uint8Array.from(OLD), Uint8Array.from(NEW)]);
  assert.ok(ring.accepted[0] === second && ring.accepted[1] === first);
});

Deno.test("key ids are equal only for the same key, and do not contain it", () => {
  const ids = idsOf(OLD, NEW);
  assert.deepEqual(idsOf(OLD), ids.slice(0, 1));
  assert.equal(new Set(ids).size, 2);
  for (const id of ids) assert.match(id, /^[0-9a-f]{16}$/);
});

Deno.test("a changed key file is loaded; an unusable one is reported once, and changes nothing", () =>
  inDirectory(async (dir) => {
    const path = join(dir, "baton.key");
    // Replace the file atomically. A file that is written in place is briefly empty, which would be reported too.
    const write = async (text: string) => {
      await Deno.writeTextFile(`${path}.new`, text, { mode: 0o600 });
      await Deno.rename(`${path}.new`, path);
    };
    const [one, two] = [newKey(), newKey()];
    const ring = new KeyRing([new TextEncoder().encode(one)], path);
    await write(one);
    const reported: Reason[] = [];
    const stop = new AbortController();
    const watching = watchKeys(ring, (reasons) => void reported.push(...reasons), stop.signal, 5);
    try {
      await write(`${two}\n${one}\n`);
      await until("both", () => ring.accepted.length === 2);
      assert.deepEqual(ring.accepted[0], new TextEncoder().encode(two));
      for (const bad of ["short", `${two}\n${one}\n${newKey()}`]) {
        const before = reported.length;
        await write(bad);
        await until("a warning", () => reported.length > before);
        assert.equal(reported.at(-1)!.kind, "key-unusable");
        assert.equal(ring.accepted.length, 2);
        const heartbeatWith = reported.length;
        await sleep(60);
        assert.equal(reported.length, heartbeatWith, "it is told once, however often it is looked at");
      }
      await write(two);
      await until("the new one alone", () => ring.view.accepted === 1);
      assert.ok(
        !reported.some((reason) => [one, two].some((key) => JSON.stringify(reason).includes(key))),
        "no key is told",
      );
    } finally {
      stop.abort();
      await watching;
    }
  }));
