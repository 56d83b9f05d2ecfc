/** Tests `baton apply` while a server is down and the operator leaves it out (`--without`) or removes it (`--gone`). */
import assert from "node:assert/strict";
import type { Change } from "../../../../core/config/change.ts";
import { fakeCoordinator } from "./fake_coordinator.ts";
import { wordingOf } from "../../../kit/wording.ts";

const wording = wordingOf(import.meta);

const TEXT = "the new file";

interface Facts {
  /** The reachable votes, out of three servers. */
  visible?: string[];
  tieBreaker?: boolean;
  change?: Partial<Change>;
}

/**
 * Applies a configuration on server1 without server3. Returns the refusal, or null if the configuration was committed.
 */
async function applied({ visible = ["server1", "server2"], tieBreaker = false, change }: Facts) {
  let committed = false;
  const coordinator = fakeCoordinator({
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

const TIMING_CHANGE: Partial<Change> = { timing: true };

Deno.test("absent server: a change of the timing is refused, because the server would return with the old one", async (t) => {
  await wording(t, await applied({ change: TIMING_CHANGE }) ?? "");
});

Deno.test("absent server: a server that the same change removes, or a lesser change, causes no wait", async () => {
  assert.equal(await applied({ change: { ...TIMING_CHANGE, gone: ["server3"] } }), null);
  assert.equal(await applied({ change: { down: [{ groups: ["g"], why: "removed", lasts: false }] } }), null);
  assert.equal(await applied({}), null);
});

Deno.test("absent server: no server is added if the reachable ones would be no majority of the larger cluster", async (t) => {
  const added = { change: { added: ["server4"] } };
  await wording(t, await applied(added) ?? "");
  // server3 left gracefully and transferred its vote.
  assert.equal(await applied({ ...added, visible: ["server1", "server2", "server3"] }), null);
  // A tie-breaker adds a vote, but stores no state that the new server could catch up from.
  await wording(t, await applied({ ...added, tieBreaker: true }) ?? "");
  assert.equal(await applied({ ...added, tieBreaker: true, visible: ["server1", "server2", "(tie-breaker)"] }), null);
});

Deno.test("--gone accepts a server that only a newer configuration has, as the status advises", async () => {
  const files = { later: { generation: 2, servers: ["server4"] } };
  const apply = (gone: string[]) =>
    fakeCoordinator({ view: { files } })
      .apply({ text: TEXT, without: [], gone, mayMove: true, by: "test" }, AbortSignal.timeout(5_000));
  assert.equal((await apply(["server4"])).generation, 2);
  await assert.rejects(apply(["server5"]), /server5/);
});

Deno.test("absent server: its removal is aborted if a group was frozen on it meanwhile", async () => {
  const facts = { offline: ["server3"], change: { gone: ["server3"] }, frozenMeanwhile: "g", commit: assert.fail };
  const request = { text: TEXT, without: ["server3"], mayMove: true, by: "test" };
  await assert.rejects(fakeCoordinator(facts).apply(request, AbortSignal.timeout(5_000)), /thaw g/);
});
