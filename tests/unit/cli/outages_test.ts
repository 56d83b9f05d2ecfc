/** In each outage of `tests/sim/scenarios`, `status`, `health` and `why` name the same next step. */
import assert from "node:assert/strict";
import { healthOf } from "../../../core/cli/health.ts";
import { renderWhyReport } from "../../../core/features/history/why_text.ts";
import { reportOf } from "../../../core/status/report.ts";
import { renderReport } from "../../../core/status/text.ts";
import { styleFor } from "../../../core/base/style.ts";
import { buildWhyReport } from "../../../core/features/history/outage/report.ts";
import { currentStateOf } from "../../../core/http/current_state.ts";
import { describeView } from "../../../core/messages/view.ts";
import { parse } from "../../sim/scenarios/transcript.ts";
import { RecordedCluster } from "../history/recorded.ts";
import { statusOf } from "./healthy_status.ts";

const SCENARIOS = new URL("../../sim/scenarios/", import.meta.url);
const GROUP = "failover1";
/** The parts of a status that only a real agent has. */
const NO_AGENT = { witness: null, fence: null, preflight: null, changes: {}, lasting: undefined };

/** Runs a scenario until a server that is asked for its problems sees the group online nowhere. */
function outageIn(file: string) {
  const cluster = new RecordedCluster();
  for (const { command } of parse(Deno.readTextFileSync(new URL(file, SCENARIOS))).blocks) {
    cluster.play(command);
    const [verb, server = ""] = command.split(" ");
    const view = verb === "problems" ? cluster.world!.machine(server).engine?.view() : undefined;
    if (view?.groups[0]?.carrier !== null) continue;
    const silent = view.servers.filter(({ status }) => status !== "online").map(({ name }) => name);
    const nowMs = cluster.recorders.get(server)!.alive().wallMs;
    const outage = buildWhyReport(cluster.without(...silent), server, { group: GROUP, nowMs });
    return { told: outage, nowMs, status: statusOf({ ...NO_AGENT, server, view: describeView(view) }) };
  }
  assert.fail("the group is never down");
}

for (const { name } of Deno.readDirSync(SCENARIOS)) {
  if (!name.startsWith("outage_")) continue;
  Deno.test(`status, health and why say what to do: ${name}`, () => {
    const { told: outage, nowMs, status } = outageIn(name);
    const report = reportOf(status, nowMs);
    const texts = [
      renderReport(report, styleFor(false)).join("\n"),
      healthOf(status, GROUP).line,
      renderWhyReport(outage, [], GROUP, styleFor(false), currentStateOf(status, GROUP)),
    ];
    const step = report.problems[0]?.todo[0];
    assert.ok(step);
    for (const text of texts) assert.ok(text.replaceAll(/\s+/g, " ").includes(step), `${step}\nis not in\n${text}`);
  });
}
