import assert from "node:assert/strict";
import { GroupPeers } from "../../../core/agent/readiness/group_peers.ts";

/** Describes the drained `a` for the agent on `b`, which has last seen the group on `seenOn`. */
function drained(seenOn: string | undefined, facts = {}) {
  const online = [seenOn];
  const peers = new GroupPeers({
    server: "b",
    config: () => ({
      stateDir: "state",
      servers: ["a", "b"].map((name) => ({ name, interconnect: [{ host: name }] })),
    }),
    onlineServer: () => online.pop(),
    view: () => ({
      servers: [{ name: "a", status: "online", drained: { force: true }, obstacles: [], ...facts }],
      groups: [{ name: "main", servers: [{ name: "a", ready: false, why: { kind: "drained" } }] }],
    }),
  });
  peers.factsOf("main");
  const [{ isCandidate, isHeldBack }] = peers.factsOf("main").peers;
  return { isCandidate, isHeldBack };
}

Deno.test("group peers: a drained server is a candidate only if the group was last seen there", () => {
  assert.deepEqual(drained("a"), { isCandidate: true, isHeldBack: true });
  for (const seenOn of ["c", undefined]) assert.deepEqual(drained(seenOn), { isCandidate: false, isHeldBack: true });
});

Deno.test("group peers: nothing waits for a drained server that is off or has failed to start the group", () => {
  for (const facts of [{ status: "offline" }, { obstacles: [{ kind: "start", group: "main" }] }]) {
    assert.deepEqual(drained("a", facts), { isCandidate: false, isHeldBack: false });
  }
});
