import assert from "node:assert/strict";
import { GroupPeers } from "../../../core/agent/readiness/group_peers.ts";

const DRAIN_OF_A = { kind: "drain", server: "a", by: "alice" };

/** Returns whether the drained `a` is a candidate for the agent on `b`, which has last seen the group on `seenOn`. */
function isCandidate(by: unknown, seenOn?: string): boolean {
  const online = [seenOn];
  const peers = new GroupPeers({
    server: "b",
    config: () => ({
      stateDir: "state",
      servers: ["a", "b"].map((name) => ({ name, interconnect: [{ host: name }] })),
    }),
    onlineServer: () => online.pop(),
    intent: () => ({ by }),
    view: () => ({
      servers: [{ name: "a", status: "online", drained: { force: true }, obstacles: [] }],
      groups: [{ name: "main", servers: [{ name: "a", ready: false, why: { kind: "drained" } }] }],
    }),
  });
  peers.factsOf("main");
  return peers.factsOf("main").peers[0].isCandidate;
}

Deno.test("group peers: the source of a drain is a candidate, also for an agent that did not see it serve", () => {
  assert.equal(isCandidate(DRAIN_OF_A, "a"), true);
  assert.equal(isCandidate(DRAIN_OF_A), true);
});

Deno.test("group peers: a drained server that the group is not leaving is no candidate", () => {
  assert.equal(isCandidate("alice"), false);
  assert.equal(isCandidate({ ...DRAIN_OF_A, server: "c" }), false);
});

Deno.test("group peers: once the group has arrived, the source of its drain can't hold up a failover", () => {
  assert.equal(isCandidate(DRAIN_OF_A, "c"), false);
});
