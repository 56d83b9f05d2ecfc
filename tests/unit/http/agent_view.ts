import type { AgentView } from "../../../core/agent/agent.ts";
import type { GroupStatus } from "../../../core/cluster/groups/status.ts";

/** The status of server1's agent in a cluster with one group. */
export function viewOf(more: { quorum?: boolean; leaving?: boolean; status?: GroupStatus } = {}): AgentView {
  const { quorum = true, leaving = false, status = "online" } = more;
  return {
    cluster: "c",
    server: "server1",
    configDigest: "0".repeat(64),
    startedAt: "2026-01-01T00:00:00.000Z",
    view: {
      me: "server1",
      leaving,
      votes: { held: ["server1"], total: 3, majority: 2, visible: ["server1", "server2"], quorum },
      tieBreaker: null,
      witness: null,
      disk: { lastMs: 3, waitingMs: null, slow: null },
      fence: null,
      servers: [],
      groups: [{
        name: "failover1",
        status,
        epoch: 4,
        carrier: status === "online" ? "server1" : "server2",
        known: true,
        lastKnown: null,
        byHand: false,
        startAfter: [],
        forMs: 0,
        leaseLeftMs: null,
        why: { kind: "never-active", text: "the group has not run here since the agent started" },
        waiting: null,
        voteRecord: { epoch: 4, holder: "server1", won: true, released: false },
        intent: { version: 0, run: true, by: "cluster.yaml" },
        resources: [],
        servers: [{ name: "server1", status, ready: true, why: null, errors: 0 }],
      }],
      monitors: [],
    },
    tieBreakers: [],
    fence: null,
    witness: null,
    paths: [],
    checks: {},
    modules: [],
    reasons: [],
  };
}
