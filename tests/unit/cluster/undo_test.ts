/**
 * Tests when a committed configuration is undone because a group that served before fails to start with it. Each server
 * watches the affected groups until they serve.
 */
import assert from "node:assert/strict";
import { afterHeartbeat, afterStep, undoOf } from "../../../core/cluster/reconfiguration/undo.ts";

const WATCH = {
  groups: [{ group: "g", server: "a", size: 3, affected: ["app", "new"], added: ["new"] }],
  storage: [],
};
const state = (group) => ({ groups: [{ name: "g", raised: 0, awaited: null, ...group }], monitors: [] });
const failing = (resource) =>
  state({ phase: "deactivating", why: { kind: "start-failed", resource, failure: { message: "no" } } });

Deno.test("undo: a failure counts where the group served, or anywhere if the resource is new", () => {
  const blamed = (server, resource) => afterStep(WATCH, server, failing(resource)).failure?.name;
  assert.deepEqual([blamed("a", "app"), blamed("b", "new")], ["app", "new"]);
  assert.deepEqual([blamed("b", "app"), blamed("a", "disk")], [undefined, undefined]);
});

Deno.test("undo: the watch and its failure end when the group serves, or a server is not watching", () => {
  const failed = afterStep(WATCH, "a", failing("app"));
  for (
    const ended of [afterStep(failed, "a", state({ phase: "online", raised: 3 })), afterHeartbeat(failed, undefined)]
  ) {
    assert.deepEqual([ended.groups, ended.failure], [[], undefined]);
  }
  assert.ok(afterStep(failed, "a", state({ phase: "online", raised: 3, awaited: {} })).failure);
});

Deno.test("undo: a change of storage rules it out once its start has succeeded on any server", () => {
  const watch = { ...WATCH, storage: [{ group: "g", index: 0 }] };
  assert.equal(afterStep(watch, "a", state({ phase: "activating", raised: 1 })).bar, undefined);
  assert.equal(afterStep(watch, "a", state({ phase: "activating", raised: 2 })).bar, "storage");
  const barred = afterHeartbeat(watch, { groups: ["g"], bar: "storage" });
  assert.deepEqual(undoOf(barred, { generation: 2, order: [] }, {}, []), { waits: { kind: "barred", bar: "storage" } });
});

Deno.test("undo: it waits until all servers of the change are reachable and report its generation", () => {
  const view = { servers: [], groups: [], votes: { quorum: true } };
  const files = (generation) => [{ server: "a", generation: 2 }, { server: "b", generation }];
  const next = (generation) => undoOf(WATCH, { generation: 2, order: ["a", "b"] }, view, files(generation));
  assert.deepEqual(next(2), { without: [] });
  for (const other of [1, 3]) assert.deepEqual(next(other), { waits: { kind: "unheard", server: "b" } });
});
