import assert from "node:assert/strict";
import type { Change } from "../../../../core/config/change.ts";
import { coordinating } from "./coordinating.ts";

const TEXT = "the new file";

interface Facts {
  /** Votes in sight, of three servers. */
  visible?: string[];
  tieBreaker?: boolean;
  change?: Partial<Change>;
}

/** server1 applies a file without server3. Resolves with the refusal, or null and whether it counts. */
async function applied({ visible = ["server1", "server2"], tieBreaker = false, change }: Facts) {
  let committed = false;
  const coordinator = coordinating({
    offline: ["server3"],
    view: {
      votes: { visible, total: tieBreaker ? 4 : 3, majority: 2, quorum: true },
      tieBreaker: tieBreaker ? { reached: true, message: "", weak: true } : null,
      groups: [{
        name: "g",
        carrier: null,
        servers: [],
        status: "offline",
        intent: { version: 1, run: false, by: "test" },
      }],
    },
    ...(change ? { change } : {}),
    commit: () => void (committed = true),
  });
  const request = { text: TEXT, without: ["server3"], mayMove: true, by: "test" };
  const refusal = await coordinator.apply(request, AbortSignal.timeout(5_000))
    .then(() => null, (error: Error) => error.message);
  assert.equal(committed, refusal === null);
  return refusal;
}

const LASTING: Partial<Change> = { timing: true };

Deno.test("left out: a server that is dead would come back with the old timing or witness, so these wait for it", async () => {
  assert.match(
    await applied({ change: LASTING }) ?? "",
    /^all servers must change their timing settings together, but server3 is down and would return with the old configuration: first start Baton on server3/,
  );
});

Deno.test("left out: what is taken out with the same file does not come back, and a lesser change waits for nobody", async () => {
  assert.equal(await applied({ change: { ...LASTING, gone: ["server3"] } }), null);
  assert.equal(await applied({ change: { down: [{ groups: ["g"], why: "removed", lasts: false }] } }), null);
  assert.equal(await applied({}), null);
});

Deno.test("left out: a new server is not added when those in sight would be no majority of the larger cluster", async () => {
  const added = { change: { added: ["server4"] } };
  assert.match(
    await applied(added) ?? "",
    /the change adds server4 while server3 is down\. Until server3 is back, server4 can't vote either, because a new server must first contact all existing servers\. That leaves 2 of 4 votes, and quorum requires 3/,
  );
  // server3 left in order, and its vote is held by another.
  assert.equal(await applied({ ...added, visible: ["server1", "server2", "server3"] }), null);
  // A tie-breaker is one vote more, and remembers nothing that the new server could ask for.
  assert.match(
    await applied({ ...added, tieBreaker: true }) ?? "",
    /the change adds server4 while server3 is down\. Until server3 is back, server4 can't vote either, because a new server must first contact all existing servers/,
  );
  assert.equal(await applied({ ...added, tieBreaker: true, visible: ["server1", "server2", "(tie-breaker)"] }), null);
});

Deno.test("--gone accepts a server that only a newer configuration has, as the status advises", async () => {
  const files = { later: { generation: 2, servers: ["server4"] } };
  const apply = (gone: string[]) =>
    coordinating({ view: { files } })
      .apply({ text: TEXT, without: [], gone, mayMove: true, by: "test" }, AbortSignal.timeout(5_000));
  assert.equal((await apply(["server4"])).generation, 2);
  await assert.rejects(apply(["server5"]), /server5/);
});

Deno.test("left out: a removal is given up if a group was frozen on that server meanwhile", async () => {
  const facts = { offline: ["server3"], change: { gone: ["server3"] }, frozenMeanwhile: "g", commit: assert.fail };
  const request = { text: TEXT, without: ["server3"], mayMove: true, by: "test" };
  await assert.rejects(coordinating(facts).apply(request, AbortSignal.timeout(5_000)), /thaw g/);
});
