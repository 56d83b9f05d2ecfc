import assert from "node:assert/strict";
import { localClock } from "../../../core/base/local_time.ts";
import type { GroupView } from "../../../core/cluster/view.ts";
import { whereIs } from "../../../core/explain/where.ts";

const NOW = Date.parse("2026-01-01T14:15:05.000Z");

function group(more: Partial<GroupView>): GroupView {
  const voteRecord = { epoch: 4, holder: null, won: false, released: false };
  return { name: "web", carrier: null, known: true, lastKnown: null, voteRecord, ...more } as GroupView;
}

Deno.test("where: nowhere is only said by who can know it", () => {
  assert.equal(whereIs(group({ carrier: "server1" }), NOW), "on server1");
  assert.equal(whereIs(group({}), NOW), "not active on any server");
  assert.equal(
    whereIs(group({ known: false, lastKnown: { server: "server2", agoMs: 90_000 } }), NOW),
    `possibly running on another server (can't be verified); last seen on server2 at ${localClock(NOW - 90_000)}`,
  );
  const voteRecord = { epoch: 4, holder: "server2", won: true, released: false };
  assert.equal(
    whereIs(group({ known: false, voteRecord }), NOW),
    "possibly running on another server (can't be verified); last acquired by server2",
  );
  assert.equal(
    whereIs(group({ known: false, voteRecord: { ...voteRecord, released: true } }), NOW),
    "possibly running on another server (can't be verified)",
  );
});
