/**
 * Tests how a voter merges the vote record of a vote that a leaving server transfers to it. A record promises the group
 * to its holder, the server that the voter last voted for.
 */
import assert from "node:assert/strict";
import * as fc from "fast-check";
import { isPromisedTo, mergeTransferredRecord, type VoteRecord } from "../../../core/cluster/votes/vote_record.ts";

const server = fc.constantFrom("server1", "server2", "server3");
const voteRecord: fc.Arbitrary<VoteRecord> = fc.record({
  epoch: fc.integer({ min: 1, max: 4 }),
  holder: server,
  won: fc.boolean(),
  released: fc.boolean(),
});

/** Two servers can't have won the same epoch. */
function possible(mine: VoteRecord, theirs: VoteRecord): boolean {
  return !(mine.won && theirs.won && mine.epoch === theirs.epoch && mine.holder !== theirs.holder);
}

/**
 * Whether the promise in `voteRecord` is obsolete: a server has won the same or a later epoch, so the holder is no
 * longer active.
 */
function overtaken(voteRecord: VoteRecord, other: VoteRecord): boolean {
  return other.won && (other.epoch > voteRecord.epoch ||
    (other.epoch === voteRecord.epoch && other.holder !== voteRecord.holder));
}

async function inherited(
  property: (mine: VoteRecord, theirs: VoteRecord, bound: boolean, result: VoteRecord | null) => void,
  weak: boolean = false,
): Promise<void> {
  await fc.assert(
    fc.property(voteRecord, voteRecord, fc.boolean(), (mine, theirs, bound) => {
      fc.pre(possible(mine, theirs));
      property(mine, theirs, bound, mergeTransferredRecord(mine, theirs, bound, weak));
    }),
    { numRuns: 2_000 },
  );
}

Deno.test("inheriting a vote never lowers an epoch", async () => {
  await inherited((mine, _theirs, _bound, result) => assert.ok(result === null || result.epoch >= mine.epoch));
});

Deno.test("inheriting a vote keeps that vote's promise: the voter still waits for its holder", async () => {
  await inherited((mine, theirs, _bound, result) => {
    if (result === null || theirs.released || overtaken(theirs, mine)) return;
    assert.equal(result.holder, theirs.holder);
    assert.equal(result.released, theirs.epoch === mine.epoch && theirs.holder === mine.holder && mine.released);
  });
});

Deno.test("inheriting a vote keeps the voter's own promise", async () => {
  await inherited((mine, theirs, bound, result) => {
    if (result === null || !bound || mine.released || overtaken(mine, theirs)) return;
    assert.equal(result.holder, mine.holder);
    assert.equal(result.released, theirs.epoch === mine.epoch && theirs.holder === mine.holder && theirs.released);
  });
});

Deno.test("after inheriting a vote, the voter confirms no server that one of the two votes did not confirm", async () => {
  await inherited((mine, theirs, _bound, result) => {
    if (result === null || result.holder === null || !isPromisedTo(result, result.holder, result.epoch)) return;
    const before = [mine, theirs].some((r) => r.holder === result.holder && r.epoch === result.epoch);
    // Otherwise the record only blocks other servers: a holder can't be confirmed for an epoch that it has not claimed.
    if (!before) assert.ok(theirs.epoch < mine.epoch && !result.won);
  });
});

Deno.test("with weak votes, a later epoch ends no promise: the voter waits for both holders, or does not inherit the vote", async () => {
  await inherited((mine, theirs, bound, result) => {
    if (result === null) return;
    for (const [kept, other] of bound ? [[mine, theirs], [theirs, mine]] as const : [[theirs, mine]] as const) {
      if (kept.released || (other.epoch === kept.epoch && other.holder === kept.holder)) continue;
      assert.equal(result.holder, kept.holder);
      assert.ok(!result.released || other.released);
    }
  }, true);
});

Deno.test("two promises to different servers can't be kept by one voter", () => {
  const mine: VoteRecord = { epoch: 3, holder: "server1", won: false, released: false };
  assert.equal(
    mergeTransferredRecord(mine, { epoch: 3, holder: "server2", won: false, released: false }, true, false),
    null,
  );
  assert.equal(
    mergeTransferredRecord(mine, { epoch: 4, holder: "server2", won: false, released: false }, true, false),
    null,
  );
  const winner: VoteRecord = { epoch: 4, holder: "server2", won: true, released: false };
  assert.deepEqual(
    mergeTransferredRecord(mine, winner, true, false),
    winner,
    "a later epoch that was won ends the promise before it",
  );
  assert.deepEqual(
    mergeTransferredRecord({ ...winner, epoch: 3, released: true }, mine, true, false)?.holder,
    "server2",
  );
});

Deno.test("two promises to the same server merge into the later one", () => {
  const open = { holder: "server1", won: false, released: false };
  for (
    const [one, other, kept] of [
      [{ epoch: 3 }, { epoch: 4 }, { epoch: 4 }],
      [{ epoch: 3, won: true }, { epoch: 4 }, { epoch: 4 }],
      [{ epoch: 3 }, { epoch: 5, under: 2 }, { epoch: 5, under: 3 }],
      [{ epoch: 6 }, { epoch: 5, under: 2 }, { epoch: 6 }],
      [{ epoch: 4, under: 3 }, { epoch: 5, under: 2 }, { epoch: 5, under: 3 }],
    ]
  ) {
    for (const weak of [false, true]) {
      assert.deepEqual(mergeTransferredRecord({ ...open, ...one }, { ...open, ...other }, true, weak), {
        ...open,
        ...kept,
      });
      assert.deepEqual(mergeTransferredRecord({ ...open, ...other }, { ...open, ...one }, true, weak), {
        ...open,
        ...kept,
      });
    }
  }
});
