/** Without faults, a change that leaves the resources of a group alone does not stop it. */
import assert from "node:assert/strict";
import { parsePlan } from "./plan.ts";
import { play } from "./history.ts";
import { KINDS, serversOf } from "./kinds.ts";

for (const kind of KINDS) {
  Deno.test(`changes without a fault stop no group of ${kind}`, () => {
    const count = serversOf(kind).length;
    const edits = [
      "timing detection=9000",
      "stop-time for=6000",
      "timing detection=3000",
      "stop-time for=0",
      "add-server name=server9",
      `remove-server name=server${count}`,
      "nothing",
    ];
    for (let seed = 1; seed <= 4; seed++) {
      const plan = parsePlan([
        ...[`seed ${seed}`, `kind ${kind}`, "groups 1", "changes", ...seed % 2 ? ["services"] : []],
        `quiet ${30 * (edits.length + 1)}`,
        ...serversOf(kind).map((server) => `0 start server=${server}`),
        ...edits.map((edit, index) => `${30 * (index + 1)} apply server=server1 edit=${edit}`),
      ].join("\n"));
      const { violation, applied, world } = play(plan, { keepTrace: true });
      assert.equal(violation, undefined);
      assert.equal(applied, edits.length, `seed ${seed}`);
      const starts = world.trace.filter(({ reason }) => reason.code === "online");
      assert.deepEqual(starts.map(({ server }) => server), ["server1"], `seed ${seed}`);
    }
  });
}
