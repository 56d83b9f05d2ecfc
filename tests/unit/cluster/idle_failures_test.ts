/** Tests when the votes clear the failure of an idle disk. */
import assert from "node:assert/strict";
import { IdleFailures } from "../../../core/cluster/replicas/idle_failures.ts";

const group = "failover1";

/**
 * Returns whether server1 clears a failure. By default, it was online in epoch 5, its disk returned at 100 ms, and
 * server3 has reported epoch 5 since.
 */
function clears(changes) {
  const facts = { won: [], ownEpoch: 5, peerEpoch: 5, peerMs: 101, states: ["up-to-date"], ...changes };
  const lease = { wonMs: 0, ...facts.lease };
  const local = {
    nowMs: 100,
    others: ["server3"],
    majority: 2,
    spec: { tieBreaker: facts.tieBreaker },
    durable: { forgot: { [group]: facts.ownForgot } },
    data: { isLacking: () => facts.wasLacking },
  };
  const peers = {
    confirmedMs: () => facts.peerMs,
    groupReport: () => ({ voteRecord: { epoch: facts.peerEpoch }, forgot: facts.peerForgot }),
    heartbeat: () => ({ votes: ["server3"] }),
  };
  const rule = new IdleFailures(
    { lastEpochs: new Map(), recoveredMs: new Map() },
    local,
    peers,
    { countsVotes: facts.countsVotes },
    { voteRecord: () => ({ epoch: facts.ownEpoch }) },
    { votes: ["server1"] },
    { unchangedUntilMs: () => -Infinity },
  );
  rule.trackEpoch({ name: group, epoch: 5, phase: "online", lease });
  for (const epoch of facts.won) rule.trackEpoch({ name: group, epoch, phase: "activating", lease });
  rule.noteFailure(group, { failedIdle: true });
  for (const state of facts.states) rule.noteReport(group, { state });
  return rule.hasMissedNoWrite(group);
}

for (
  const [what, changes, expected] of [
    ["no vote has a later epoch", {}, true],
    ["this server has won each later epoch", { won: [6, 7], ownEpoch: 7, peerEpoch: 7 }, true],
    ["another server may have won an epoch in between", { won: [7], ownEpoch: 7, peerEpoch: 7 }, false],
    ["this server has only claimed its epoch", { lease: { wonMs: null } }, false],
    ["the peer has a later epoch", { peerEpoch: 6 }, false],
    ["the own vote has a later epoch", { ownEpoch: 6 }, false],
    ["the peer's report may be older than the recovery", { peerMs: 100 }, false],
    ["the peer has lost its records", { peerForgot: true }, false],
    ["this server has lost its records", { ownForgot: true }, false],
    ["the disk has not returned", { states: [] }, false],
    ["the disk has failed again", { states: ["up-to-date", "diskless"] }, false],
    ["an earlier failure was open", { wasLacking: true }, false],
    ["the cluster has a tie-breaker", { tieBreaker: true }, false],
    ["fencing replaces a vote", { countsVotes: true }, false],
  ]
) {
  Deno.test(`the failure of an idle disk is ${expected ? "cleared" : "kept"} if ${what}`, () => {
    assert.equal(clears(changes), expected);
  });
}
