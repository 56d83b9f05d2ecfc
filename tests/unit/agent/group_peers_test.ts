import assert from "node:assert/strict";
import { GroupPeers } from "../../../core/agent/readiness/group_peers.ts";

/** Returns whether the drained `a` counts as a candidate for an agent on `b` that has never seen the group online. */
function isCandidate(left: string[]): boolean {
  const drained = { force: true, left: left.map((group) => ({ group, why: null })) };
  const peers = new GroupPeers({
    server: "b",
    config: () => ({
      stateDir: "state",
      servers: ["a", "b"].map((name) => ({ name, interconnect: [{ host: name }] })),
    }),
    onlineServer: () => undefined,
    view: () => ({
      servers: [{ name: "a", status: "online", drained, obstacles: [] }],
      groups: [{ name: "main", servers: [{ name: "a", ready: false, why: { kind: "drained" } }] }],
    }),
  });
  return peers.factsOf("main").peers[0].isCandidate;
}

Deno.test("group peers: the source of an unfinished drain is a candidate, also for an agent that did not see it serve", () => {
  assert.equal(isCandidate(["main"]), true);
});

Deno.test("group peers: a drained server that the group is not leaving is no candidate", () => {
  assert.equal(isCandidate([]), false);
  assert.equal(isCandidate(["other"]), false);
});
