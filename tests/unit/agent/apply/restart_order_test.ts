/** Tests the order in which agents restart for a new configuration, and where their groups move meanwhile. */
import assert from "node:assert/strict";
import { PeerConfigs } from "../../../../core/features/apply/peer_configs.ts";
import { moveTargetOf, restartWaitOf, STANDBY_READY_TIMEOUT_MS } from "../../../../core/features/apply/rollout.ts";
import type { ReloadWait } from "../../../../core/cluster/reasons/configuration.ts";
import type { View } from "../../../../core/cluster/view.ts";

interface Facts {
  /** The configurations that server2 and server3 run. */
  running?: [string, string];
  offline?: string;
  voteless?: string;
  activeServer?: string | null;
  ready?: boolean;
  mayMove?: boolean;
  waitedMs?: number;
  quorum?: boolean;
  still?: boolean;
}

/** Returns what server1 waits for before it restarts. The restart order is server2, server3, server1. */
function waitOf(facts: Facts): ReloadWait | null {
  const { running = ["new", "new"], activeServer = "server1", ready = true, mayMove = true, waitedMs = 0 } = facts;
  const peerConfigs = new PeerConfigs();
  for (const [index, server] of ["server2", "server3"].entries()) {
    peerConfigs.receive(server, { generation: 1, digest: "new", running: running[index]! });
  }
  const view = {
    votes: { quorum: facts.quorum ?? true },
    servers: ["server1", "server2", "server3"].map((name) => ({
      name,
      status: facts.offline === name ? "offline" : "online",
      votes: facts.voteless === name ? [] : [name],
    })),
    groups: [{
      name: "g",
      carrier: activeServer,
      intent: { run: true },
      status: activeServer === "server1" ? "online" : "offline",
      servers: [{ name: "server1", ready: true }, { name: "server2", ready }],
    }],
  } as unknown as View;
  const order = ["server2", "server3", "server1"];
  const applied = { generation: 1, digest: "new", order, mayMove, by: "test" };
  return restartWaitOf({ me: "server1", applied, view, peerConfigs, waitedMs, allGroupsStopped: facts.still ?? false })
    ?.why ?? null;
}

Deno.test("restart order: a server waits until those before it run the new configuration and can vote", () => {
  assert.equal(waitOf({}), null);
  assert.deepEqual(waitOf({ running: ["old", "old"] }), { kind: "comes-before", server: "server2", is: "behind" });
  assert.deepEqual(waitOf({ running: ["new", "old"] }), { kind: "comes-before", server: "server3", is: "behind" });
  assert.deepEqual(waitOf({ offline: "server2" }), { kind: "comes-before", server: "server2", is: "unheard" });
  assert.deepEqual(waitOf({ voteless: "server3" }), { kind: "comes-before", server: "server3", is: "without-vote" });
  assert.deepEqual(waitOf({ quorum: false }), { kind: "no-majority" });
});

Deno.test("restart order: if no group may run until all servers have switched, a server waits for those before it, but not for their votes", () => {
  assert.equal(waitOf({ still: true, voteless: "server2", quorum: false, activeServer: null }), null);
  assert.deepEqual(waitOf({ still: true, running: ["new", "old"] }), {
    kind: "comes-before",
    server: "server3",
    is: "behind",
  });
  assert.deepEqual(waitOf({ still: true, offline: "server2" }), {
    kind: "comes-before",
    server: "server2",
    is: "unheard",
  });
  assert.deepEqual(waitOf({ still: true, mayMove: false }), { kind: "may-not-move", groups: ["g"] });
});

Deno.test("restart order: an active server restarts only if moves are allowed and a standby is ready, or none was for a while", () => {
  assert.deepEqual(waitOf({ mayMove: false }), { kind: "may-not-move", groups: ["g"] });
  assert.equal(waitOf({ mayMove: false, activeServer: "server2" }), null);
  assert.deepEqual(waitOf({ ready: false }), { kind: "no-taker", group: "g" });
  assert.equal(waitOf({ ready: false, waitedMs: STANDBY_READY_TIMEOUT_MS }), null);
});

/** Returns the server to which server1 moves g. `ready` is in the order of the group's servers. */
function moveTarget(ready: readonly string[], running: Readonly<Record<string, string>>): string | undefined {
  const peerConfigs = new PeerConfigs();
  for (const [server, digest] of Object.entries(running)) {
    peerConfigs.receive(server, { generation: 1, digest: "new", running: digest });
  }
  const servers = ["server1", "server2", "server3"].map((name) => ({ name, ready: ready.includes(name) }));
  const view = { servers, groups: [{ name: "g", servers }] } as unknown as View;
  const applied = { generation: 1, digest: "new", order: [], mayMove: true, by: "test" };
  return moveTargetOf("g", { me: "server1", applied, view, peerConfigs, waitedMs: 0 });
}

Deno.test("restart order: a group moves to a server with the new configuration, else to the first ready one, never to an unready one", () => {
  const both = ["server1", "server2", "server3"];
  assert.equal(moveTarget(both, { server2: "old", server3: "new" }), "server3");
  assert.equal(moveTarget(both, { server2: "new", server3: "old" }), "server2");
  assert.equal(moveTarget(both, { server2: "new", server3: "new" }), "server2");
  assert.equal(moveTarget(both, { server2: "old", server3: "old" }), "server2");
  assert.equal(moveTarget(both, {}), "server2");
  assert.equal(moveTarget(["server1", "server2"], { server2: "old", server3: "new" }), "server2");
  assert.equal(moveTarget(["server1"], { server2: "new" }), undefined);
});
