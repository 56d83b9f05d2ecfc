/** The latest outage in the status, while the history has no end for it. */
import assert from "node:assert/strict";
import { reportOf } from "../../../core/status/report.ts";
import { statusOf } from "./healthy_status.ts";

Deno.test("status: an online group has come back, unless its check is in doubt", () => {
  const recorded = statusOf().changes!.failover1!;
  const changes = { failover1: { ...recorded, latest: { ...recorded.latest, to: null, outageMs: null } } };
  const activeAfter = (kept: string) => {
    const troubles = [{ kind: "monitor-error", group: "failover1", server: "server1", name: "up", kept }];
    return reportOf(statusOf({ changes, troubles }), 0).latestChange!.to;
  };
  assert.equal(activeAfter("refused"), "server1");
  assert.equal(activeAfter("unrecovered"), null);
});
