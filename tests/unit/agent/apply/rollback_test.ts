import assert from "node:assert/strict";
import type { VersionMetadata } from "../../../../core/features/apply/config_store.ts";
import { rollbackOf } from "../../../../core/cluster/reconfiguration/undo.ts";
import type { View } from "../../../../core/cluster/view.ts";

const APPLIED: VersionMetadata = { generation: 3, digest: "d", order: ["a", "b"], mayMove: true, by: "test" };

function view(silent: readonly string[], quorum = true): View {
  const servers = ["a", "b", "c"].map((name) => ({ name, status: silent.includes(name) ? "offline" : "online" }));
  return { servers, votes: { quorum } } as unknown as View;
}

Deno.test("rollback: all reachable servers take part, and one that was left out of the failed change does not delay it", () => {
  assert.deepEqual(rollbackOf(APPLIED, view([])), { without: [] });
  assert.deepEqual(rollbackOf(APPLIED, view(["c"])), { without: ["c"] });
});

Deno.test("rollback: it waits for the servers with the failed configuration and for a majority, and is never rolled back itself", () => {
  assert.deepEqual(rollbackOf(APPLIED, view(["b"])), { waits: { kind: "unheard", server: "b" } });
  assert.deepEqual(rollbackOf(APPLIED, view(["c"], false)), { waits: { kind: "no-majority" } });
  assert.deepEqual(rollbackOf({ ...APPLIED, back: true }, view([])), { waits: { kind: "not-twice" } });
});
