/**
 * Tests the outage reports for an agent's restart under a running group, with and without the records of its server.
 */
import assert from "node:assert/strict";
import { changesOf } from "../../../core/features/history/outage/report.ts";
import { RecordedCluster } from "./recorded.ts";

/** Asserts that there are `count` outages, each as long as it was for clients. */
function assertOutages(count: number, ...commands: string[]): void {
  const cluster = new RecordedCluster();
  cluster.play("cluster witness", "group db", "start all", "run 20s", ...commands);
  const served = cluster.services.get("db")!;
  assert.equal(served.length, count + 1);
  for (const records of [cluster.records, cluster.without("server1")]) {
    const reported = changesOf(records, "server2", "db").slice(1);
    assert.equal(reported.length, count, JSON.stringify(reported));
    for (const [index, { outageMs }] of reported.entries()) {
      const realMs = served[index + 1]!.fromMs - served[index]!.toMs;
      // The report counts from when the dead man's switch fires, but a simulated service runs until its stop has ended.
      assert.ok(
        outageMs! >= realMs && outageMs! <= realMs + cluster.world!.spec.timing.stopMs,
        `told ${outageMs} ms of ${realMs}`,
      );
    }
  }
}

const RESTART = ["restart-agent server1 2s", "run 30s"];

Deno.test("outage report: a restart of the agent is no outage", () => {
  assertOutages(0, "restart-agent server1 8s", "run 6s");
  assertOutages(0, ...RESTART, ...RESTART);
});

Deno.test("outage report: an outage after a restart of the agent does not count from that restart", () => {
  assertOutages(1, ...RESTART, ...RESTART, "kill server1", "run 30s");
});

Deno.test("outage report: if the agent does not return, the outage begins when its dead man's switch fires", () => {
  assertOutages(1, "restart-agent server1 60s", "run 30s");
  assertOutages(1, ...RESTART, "restart-agent server1 60s", "run 90s");
});
