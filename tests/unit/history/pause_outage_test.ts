/** Tests the outage reports of pauses, using the histories of simulated clusters. */
import assert from "node:assert/strict";
import { buildWhyReport } from "../../../core/features/history/outage/report.ts";
import { describeOutage } from "../../../core/features/history/outage/text.ts";
import { BEGIN_MS, RecordedCluster } from "./recorded.ts";
import { wordingOf } from "../../kit/wording.ts";

const wording = wordingOf(import.meta);

const FILE = ["cluster witness timing=standard long-leases", "group db max-pause=30s", "start all", "run 20s"];
const outage = (time: string) => ["cut server1 server2", "witness all off", `run ${time}`, "heal", "run 30s"];

/**
 * Runs the commands and returns the latest outage report. Asserts that it matches the real outage since the latest
 * pause began.
 */
function after(...commands: string[]) {
  const cluster = new RecordedCluster();
  cluster.play(...FILE, ...commands);
  const { trace, nowMs } = cluster.world!;
  const lastMs = (...kinds: string[]) => trace.findLast(({ reason }) => kinds.includes(reason.kind))!.ms;
  const result = buildWhyReport(cluster.records, "server1", { nowMs: BEGIN_MS + nowMs });
  const story = describeOutage(result.story!);
  const realMs = lastMs("resumed", "online") - lastMs("lease-lost");
  assert.ok(Math.abs(story.outageMs! - realMs) < 20, `told ${story.outageMs} ms of ${realMs}`);
  return { ...result, story, phases: story.phases.map(({ text }) => text).join("\n") };
}

Deno.test("outage report: each pause is an outage that ends with its resume", () => {
  const { story, phases, earlier, now } = after(...outage("20s"), ...outage("15s"));
  assert.match(story.title, /^db was paused on server1 and resumed there\./);
  assert.match(story.beginning.at(-1)!, /^Pausing db/);
  assert.match(phases, /server1 resumed db without a restart\.$/);
  assert.deepEqual(earlier.map(({ resumed }) => resumed), [true]);
  assert.deepEqual(now.map(({ server, epoch }) => [server, epoch]), [["server1", 1]]);
});

Deno.test("outage report: a pause that ends with a kill counts from the pause", async (t) => {
  const { story, phases } = after(...outage("60s"));
  assert.equal(story.resumed, undefined);
  await wording(t, phases);
});

Deno.test("outage report: a takeover from a paused server is a failover", () => {
  const { story } = after(
    ...outage("15s"),
    ...outage("25s"),
    "blip server1 5s",
    "run 20s",
    "blip server1 25s",
    "run 10s",
  );
  assert.match(story.title, /^db moved from server1 to server2\./);
});
