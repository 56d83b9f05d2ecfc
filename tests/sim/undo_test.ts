/** A change with which a group does not start is undone, and no other is. */
import assert from "node:assert/strict";
import { play } from "./history.ts";
import { KINDS, serversOf } from "./kinds.ts";
import { parsePlan } from "./plan.ts";

function played(kind, seed, ...acts) {
  const starts = serversOf(kind).map((server) => `0 start server=${server}`);
  const plan = parsePlan(
    [`seed ${seed}`, `kind ${kind}`, "groups 1", "changes", "quiet 60", ...starts, ...acts].join("\n"),
  );
  const result = play(plan, { keepTrace: true });
  assert.equal(result.violation, undefined);
  return result;
}

for (const kind of KINDS) {
  Deno.test(`a typo is undone within seconds in a cluster of ${kind}`, () => {
    for (let seed = 1; seed <= 3; seed++) {
      const { undone, world } = played(kind, seed, `20 apply server=server1 edit=typo pick=${seed} watched`);
      assert.equal(undone, 1, `seed ${seed}`);
      assert.ok(world.trace.some(({ ms, reason }) => reason.code === "online" && ms > 20_000 && ms < 35_000));
    }
  });
}

Deno.test("a change is not undone after its group has served", () => {
  const acts = ["10 apply server=server1 edit=drop", "20 apply server=server1 edit=restore watched"];
  const { applied, undone } = played("three", 1, ...acts, "30 service-crashes server=all group=failover1");
  assert.deepEqual([applied, undone], [2, 0]);
});
