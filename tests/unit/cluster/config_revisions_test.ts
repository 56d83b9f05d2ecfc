import assert from "node:assert/strict";
import { ConfigRevisions, newRevisions } from "../../../core/cluster/reconfiguration/revisions.ts";

const ALL = ["server1", "server2", "server3"];

/**
 * Returns the outcome of a configuration that removes server3 and that server2 has prepared, after server2 has read
 * these stamps. A stamp is the configuration revision stored in a witness record.
 */
function outcomeAfter(...stamps: { asked: string[]; generation?: number }[]) {
  const local = {
    me: "server2",
    spec: { servers: ALL, witness: true, timing: { detectionMs: 1 } },
    durable: {},
    nowMs: 0,
    log() {},
  };
  const revisions = new ConfigRevisions(newRevisions(), local, {}, { confirmedMs: () => 0 });
  const servers = ["server1", "server2"];
  revisions.updateGenerations({ has: 0, runs: 0, prepared: { generation: 1, servers, asked: ALL, strict: false } });
  for (const stamp of stamps) revisions.observeStamp({ generation: 1, changed: 1, servers, ...stamp });
  return revisions.preparedOutcome;
}

Deno.test("revisions: the coordinator's stamp commits a prepared configuration, and the stamp of another one supersedes it", () => {
  assert.equal(outcomeAfter(), undefined);
  assert.equal(outcomeAfter({ asked: ALL }), "counts");
  assert.equal(outcomeAfter({ asked: ["server3", "server1"] }), "superseded");
  assert.equal(outcomeAfter({ asked: ["server1", "server2"], generation: 2 }), "superseded");
});

Deno.test("revisions: a stamp that a server has added after its commit decides nothing, in any order", () => {
  const added = { asked: ["server1", "server2"] };
  assert.equal(outcomeAfter(added), undefined);
  assert.equal(outcomeAfter(added, { asked: ALL }), "counts");
  assert.equal(outcomeAfter({ asked: ALL }, added), "counts");
});

Deno.test("revisions: a restarted coordinator withdraws its stamps only if it had left a server out", () => {
  for (const strict of [true, false]) {
    const local = {
      me: "server1",
      spec: { servers: ALL, witness: true },
      remembers: true,
      durable: {},
      markDirty() {},
    };
    const revisions = new ConfigRevisions(newRevisions(), local, {}, {}, { adopt: () => true });
    const stamp = { generation: 1, changed: 1, servers: ALL, asked: strict ? ["server1", "server2"] : ALL };
    revisions.updateGenerations({ has: 0, runs: 0, prepared: { ...stamp, strict } });
    assert.equal(revisions.forbids(stamp), !strict);
  }
});
