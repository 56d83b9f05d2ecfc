/** Tests the outage reports for a frozen group of which a resource has ended while no agent ran. */
import assert from "node:assert/strict";
import { buildWhyReport } from "../../../core/features/history/outage/report.ts";
import { BEGIN_MS, RecordedCluster } from "./recorded.ts";

function storyAfter(...commands: string[]) {
  const cluster = new RecordedCluster();
  cluster.play("cluster servers=server1,server2,server3", "group db", "start all", "run 60s", "freeze db", "run 1s");
  cluster.play("leave server1", "run 2s", "lose server1 db app1", "start server1", "run 5s", ...commands);
  return buildWhyReport(cluster.records, "server1", { nowMs: BEGIN_MS + cluster.world!.nowMs }).story!;
}

Deno.test("outage report: a resource that ended during a freeze was missing since the last agent left", () => {
  const { outageMs, phases } = storyAfter("thaw db", "run 2s");
  assert.ok(outageMs! >= 7_000 && outageMs! < 8_000, `${outageMs} ms`);
  assert.equal(phases.find(({ kind }) => kind === "detection")?.reason?.kind, "adopted");
});

Deno.test("outage report: another restart of the agent does not shorten that outage", () => {
  const { outageMs } = storyAfter("run 60s", "leave server1", "run 2s", "start server1", "run 5s", "thaw db", "run 2s");
  assert.ok(outageMs! >= 74_000, `${outageMs} ms`);
});

Deno.test("outage report: a later outage does not count from the freeze", () => {
  const { outageMs } = storyAfter("thaw db", "run 60s", "move db server2", "run 10s");
  assert.ok(outageMs! < 1_000, `${outageMs} ms`);
});
