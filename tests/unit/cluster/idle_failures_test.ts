/** Tests which votes withdraw the excuse for the failure of an idle disk. */
import assert from "node:assert/strict";
import { IdleFailures } from "../../../core/cluster/replicas/idle_failures.ts";

const group = "failover1";
const replica = { volume: "vol1", state: "diskless", together: ["server2"], failedIdle: true };
const connected = { server2: "vol2" };

/** Returns the rule of server1 with a failure that is excused under epoch 5. It reads the votes from `votes`. */
function excused(votes) {
  const record = { epoch: 5, generation: 9, current: { server1: "vol1" } };
  const rule = new IdleFailures(
    { agreed: new Map(), excuses: new Map() },
    { me: "server1", others: ["server2"], data: { of: () => record } },
    { groupReport: () => votes.peer && { voteRecord: votes.peer } },
    { voteRecord: () => votes.own ?? { holder: "server1", epoch: 5 } },
    { voteRecord: () => votes.witness },
  );
  rule.trackRecord(group, replica, () => true);
  assert.ok(rule.excuse(group, replica, true, connected));
  return rule;
}

for (const voter of ["own", "peer", "witness"]) {
  Deno.test(`the ${voter} vote withdraws an excuse once, if it names another server under a later epoch`, () => {
    const votes = {};
    const rule = excused(votes);
    for (const vote of [{ holder: "server2", epoch: 4 }, { holder: "server1", epoch: 6 }]) {
      votes[voter] = vote;
      assert.deepEqual(rule.withdrawExcuses(), []);
    }
    votes[voter] = { holder: "server2", epoch: 7 };
    assert.deepEqual(rule.withdrawExcuses(), [[group, connected]]);
    assert.deepEqual(rule.withdrawExcuses(), []);
  });
}

Deno.test("a move after the group was online again does not revive the failure", () => {
  const rule = excused({ peer: { holder: "server2", epoch: 7 } });
  rule.endExcuse(group);
  assert.deepEqual(rule.withdrawExcuses(), []);
});
