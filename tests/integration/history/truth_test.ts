/** Compares the outage reports for the simulator's scenarios with what really happened in them. */
import assert from "node:assert/strict";
import { buildWhyReport } from "../../../core/features/history/outage/report.ts";
import { parse } from "../../sim/scenarios/transcript.ts";
import { BEGIN_MS, RecordedCluster } from "../../unit/history/recorded.ts";

/** Tolerance for a heartbeat's transit time. */
const TRANSIT_TOLERANCE_MS = 5;
/** Tolerance for a heartbeat that is due a moment later. */
const HEARTBEAT_TOLERANCE_MS = 20;
/** Tolerance for self-fencing that is still in progress when a scenario ends. */
const STOP_TOLERANCE_MS = 1_000;

const directory = new URL("../../sim/scenarios/", import.meta.url);
const names = [...Deno.readDirSync(directory)].map(({ name }) => name).filter((name) => name.endsWith(".txt")).sort();

const isRepair = ({ event }) => event.type === "reason" && event.reason.kind === "address-reconciled";

Deno.test("outage report: no real outage is longer than the reported one, and no served group is reported as down", () => {
  let outages = 0;
  let exact = 0;
  for (const name of names) {
    const cluster = new RecordedCluster();
    const { blocks } = parse(Deno.readTextFileSync(new URL(name, directory)));
    cluster.play(...blocks.map(({ command }) => command));
    // Some scenarios are only about configurations.
    if (!cluster.world) continue;
    const { records } = cluster;
    const nowMs = BEGIN_MS + cluster.world.nowMs;
    const { story } = buildWhyReport(records, "server1", { nowMs });
    if (!story) continue;
    const services = cluster.services.get(story.group) ?? [];
    const [before, last] = services.slice(-2);
    const { to, began, outageMs } = story;
    if (to === null && began!.how === "stopped" && services.at(-1)?.toMs === Infinity) {
      assert.ok(nowMs - began!.ms < STOP_TOLERANCE_MS, `${name}: ${story.group} is served`);
    }
    // Without one of its resources, a group counts as online.
    const partial = records.some(({ event }) => event.type === "reason" && event.reason.kind === "online-without");
    if (outageMs === null || last?.toMs !== Infinity || partial) continue;
    // The latest outage was a wrong address while the service ran on, which `services` does not record.
    if (began!.ms > last.fromMs + STOP_TOLERANCE_MS && records.some(isRepair)) continue;
    const reallyMs = last.fromMs - before!.toMs;
    assert.ok(
      outageMs >= reallyMs - TRANSIT_TOLERANCE_MS,
      `${name}: ${outageMs} ms are told, ${reallyMs} ms were real`,
    );
    outages += 1;
    // The simulated switch of a killed agent takes its time, and a resource that is slow or waits for AWS is on
    // before it has started.
    const inexact = blocks.some(({ command }) => /^(quietly )?(kill|slow|api) /.test(command));
    if (began!.how !== "ended" || began!.laterMs === null || inexact) continue;
    const leastMs = outageMs - began!.laterMs;
    assert.ok(
      leastMs <= reallyMs + HEARTBEAT_TOLERANCE_MS,
      `${name}: at least ${leastMs} ms are told, ${reallyMs} ms were real`,
    );
    exact += 1;
  }
  assert.ok(outages > 60, `only ${outages} outages`);
  assert.ok(exact >= 15, `only ${exact} of them to a heartbeat`);
});
