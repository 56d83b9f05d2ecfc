import assert from "node:assert/strict";
import fc from "fast-check";
import { inherit, isPromisedTo, type VoteRecord } from "../../../core/cluster/votes/vote_record.ts";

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
 * Whether the promise of `vote record` is moot: somebody has won a later (or the same) epoch, so its holder is passive.
 */
function overtaken(voteRecord: VoteRecord, other: VoteRecord): boolean {
  return other.won && (other.epoch > voteRecord.epoch ||
    (other.epoch === voteRecord.epoch && other.holder !== voteRecord.holder));
}

function inherited(
  property: (mine: VoteRecord, theirs: VoteRecord, bound: boolean, result: VoteRecord | null) => void,
  weak: boolean = false,
): void {
  fc.assert(
    fc.property(voteRecord, voteRecord, fc.boolean(), (mine, theirs, bound) => {
      fc.pre(possible(mine, theirs));
      property(mine, theirs, bound, inherit(mine, theirs, bound, weak));
    }),
    { numRuns: 2_000 },
  );
}

Deno.test("inheriting a vote never lowers an epoch", () => {
  inherited((mine, _theirs, _bound, result) => assert.ok(result === null || result.epoch >= mine.epoch));
});

Deno.test("inheriting a vote keeps what it promised: its holder stays the one to wait for", () => {
  inherited((mine, theirs, _bound, result) => {
    if (result === null || theirs.released || overtaken(theirs, mine)) return;
    assert.equal(result.holder, theirs.holder);
    assert.equal(result.released, theirs.epoch === mine.epoch && theirs.holder === mine.holder && mine.released);
  });
});

Deno.test("inheriting a vote keeps what was promised here", () => {
  inherited((mine, theirs, bound, result) => {
    if (result === null || !bound || mine.released || overtaken(mine, theirs)) return;
    assert.equal(result.holder, mine.holder);
    assert.equal(result.released, theirs.epoch === mine.epoch && theirs.holder === mine.holder && theirs.released);
  });
});

Deno.test("after inheriting a vote nobody is confirmed whom one of the two votes did not confirm", () => {
  inherited((mine, theirs, _bound, result) => {
    if (result === null || result.holder === null || !isPromisedTo(result, result.holder, result.epoch)) return;
    const before = [mine, theirs].some((r) => r.holder === result.holder && r.epoch === result.epoch);
    // Else it only keeps others away: an epoch that its holder has not asked for can't be confirmed to it.
    if (!before) assert.ok(theirs.epoch < mine.epoch && !result.won);
  });
});

Deno.test("with weak votes no later epoch ends a promise: both holders stay those to wait for, or the vote stays away", () => {
  inherited((mine, theirs, bound, result) => {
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
  assert.equal(inherit(mine, { epoch: 3, holder: "server2", won: false, released: false }, true, false), null);
  assert.equal(inherit(mine, { epoch: 4, holder: "server2", won: false, released: false }, true, false), null);
  const winner: VoteRecord = { epoch: 4, holder: "server2", won: true, released: false };
  assert.deepEqual(inherit(mine, winner, true, false), winner, "a later epoch that was won ends the promise before it");
  assert.deepEqual(inherit({ ...winner, epoch: 3, released: true }, mine, true, false)?.holder, "server2");
});

Deno.test("two promises to one server are kept as the later one", () => {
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
      assert.deepEqual(inherit({ ...open, ...one }, { ...open, ...other }, true, weak), { ...open, ...kept });
      assert.deepEqual(inherit({ ...open, ...other }, { ...open, ...one }, true, weak), { ...open, ...kept });
    }
  }
});
