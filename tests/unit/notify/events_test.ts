/** Tests the kinds of notification events, using the journals of simulated clusters. */
import assert from "node:assert/strict";
import type { JournalLine } from "../../../core/agent/journal.ts";
import { reasonIn } from "../../../core/features/history/outage/serving.ts";
import { EventDetector } from "../../../core/features/notify/events.ts";
import { RecordedCluster } from "../history/recorded.ts";

/** Returns the kinds of the events that server2 reports after `commands`. server1 ran the group before. */
function kindsAfter(commands: string[], askedToLeave = false): string[] {
  const cluster = new RecordedCluster();
  cluster.play(
    "cluster servers=server1,server2 tie-breaker",
    "group failover1",
    "monitor tcp1 target=failover1 reactivations=0 failovers=1",
    "start all",
    "run 15s",
  );
  const view = () => cluster.world!.machine("server2").engine!.view();
  const events = new EventDetector({ view, askedToLeave: () => askedToLeave });
  events.observe(view());
  cluster.play(...commands, "run 15s");
  return cluster.without("server1").flatMap((record) => {
    const reason = reasonIn(record);
    const line = { ...reason, server: "server2", text: "", time: new Date(record.wallMs).toISOString() };
    return (reason && events.read(line as JournalLine)?.kind) ?? [];
  });
}

Deno.test("events: it is a failover only if something has failed", () => {
  assert.deepEqual(kindsAfter(["kill server1"]), ["failover"]);
  assert.deepEqual(kindsAfter(["verdict server1 tcp1 error"]), ["failover"]);
  assert.deepEqual(kindsAfter(["leave server1"]), ["failover"], "as after a final action");
  assert.deepEqual(kindsAfter(["leave server1"], true), ["move"]);
  assert.deepEqual(kindsAfter(["move failover1 server2"]), ["move"]);
  assert.deepEqual(kindsAfter(["stop failover1", "run 3s", "drain server1", "run 3s", "start failover1"]), []);
});
