/**
 * Tests `updateRecord`, which updates a voter's record of a group (holder, epoch, won, released) from another server's record.
 */
import assert from "node:assert/strict";
import * as fc from "fast-check";
import {
  emptyVoteRecord,
  isPromisedTo,
  updateRecord,
  type VoteRecord,
} from "../../../core/cluster/votes/vote_record.ts";

const server = fc.constantFrom("server1", "server2", "server3");
const voteRecord: fc.Arbitrary<VoteRecord> = fc.record({
  epoch: fc.integer({ min: 1, max: 4 }),
  holder: server,
  won: fc.boolean(),
  released: fc.boolean(),
});

Deno.test("learn never lowers an epoch, and never takes a release back", async () => {
  await fc.assert(fc.property(voteRecord, voteRecord, server, (mine, theirs, sender) => {
    const learned = updateRecord(mine, theirs, sender);
    assert.ok(learned.epoch >= mine.epoch);
    if (learned.epoch === mine.epoch && learned.holder !== mine.holder) {
      assert.ok(mine.released && !mine.won && theirs.won && theirs.holder === sender, "the other has given it up");
    } else if (learned.epoch === mine.epoch) {
      if (mine.released) assert.ok(learned.released);
      if (mine.won) assert.ok(learned.won);
    }
  }));
});

Deno.test("learn accepts a later epoch only from its winner", async () => {
  await fc.assert(fc.property(voteRecord, voteRecord, server, (mine, theirs, sender) => {
    const learned = updateRecord(mine, theirs, sender);
    if (learned.epoch > mine.epoch) {
      assert.equal(theirs.holder, sender);
      assert.ok(theirs.won);
    }
  }));
});

Deno.test("if two servers claimed the same epoch, only a voter that has given it up accepts the winner", () => {
  const loser: VoteRecord = { epoch: 3, holder: "server3", won: false, released: true };
  const winner: VoteRecord = { epoch: 3, holder: "server2", won: true, released: false };
  assert.deepEqual(updateRecord(loser, winner, "server2"), winner);
  assert.equal(updateRecord(loser, winner, "server1").holder, "server3", "only from its own mouth");
  for (const bound of [{ ...loser, released: false }, { ...loser, won: true }]) {
    assert.equal(updateRecord(bound, winner, "server2").holder, "server3");
  }
});

Deno.test("learn accepts a release of the same epoch from any server, and is idempotent", async () => {
  const mine: VoteRecord = { epoch: 3, holder: "server1", won: true, released: false };
  const afterRelease = updateRecord(mine, { ...mine, released: true }, "server3");
  assert.ok(afterRelease.released);
  await fc.assert(fc.property(voteRecord, voteRecord, server, (mine, theirs, sender) => {
    const once = updateRecord(mine, theirs, sender);
    assert.deepEqual(updateRecord(once, theirs, sender), once);
  }));
});

Deno.test("a vote record names its holder under its epoch until that is released", () => {
  const voteRecord: VoteRecord = { epoch: 2, holder: "server1", won: false, released: false };
  assert.ok(isPromisedTo(voteRecord, "server1", 2));
  assert.ok(!isPromisedTo(voteRecord, "server1", 1));
  assert.ok(!isPromisedTo(voteRecord, "server2", 2));
  assert.ok(!isPromisedTo({ ...voteRecord, released: true }, "server1", 2));
  assert.ok(!isPromisedTo(emptyVoteRecord(), "server1", 0));
});
