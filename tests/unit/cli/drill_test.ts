import assert from "node:assert/strict";
import { localTime } from "../../../core/base/local_time.ts";
import { UsageError } from "../../../core/cli/command.ts";
import { drill } from "../../../core/features/drill/command.ts";
import { drillText, verdictOf } from "../../../core/features/drill/text.ts";
import { type Check, measuredOutage } from "../../../core/features/drill/measured_outage.ts";
import type { DrillParams, DrillRun } from "../../../core/features/drill/run_drill.ts";
import { styleFor } from "../../../core/base/style.ts";
import { wordingOf } from "../../kit/wording.ts";

const wording = wordingOf(import.meta);

/** Returns one probe every 100 ms, each answered after `tookMs`. In `row`, `.` is a success and `x` a failure. */
function checks(row: string, tookMs = 5): Check[] {
  return [...row].map((symbol, index) => ({
    startedMs: 100 * index,
    endedMs: 100 * index + tookMs,
    served: symbol === ".",
  }));
}

Deno.test("probe: the outage lasts from the first failure to the first answer after the last one", () => {
  assert.deepEqual(measuredOutage(checks("...")), { outageMs: 0, failed: 0, checks: 3 });
  assert.deepEqual(measuredOutage(checks("..xxx..")), { outageMs: 305, failed: 3, checks: 7 });
  assert.deepEqual(measuredOutage(checks(".x..x.")), { outageMs: 405, failed: 2, checks: 6 });
  assert.deepEqual(measuredOutage(checks("..xx")), { outageMs: null, failed: 2, checks: 4 });
  // A check that hung until the service was back ends later than the next one.
  const late = checks("..xx..");
  late[4]!.endedMs = 1_300;
  assert.equal(measuredOutage(late).outageMs, 305);
});

const REQUEST: DrillParams = { group: "web", how: "move", consentPower: false, maxOutageMs: null, promisedMs: 30_000 };
const BEGAN = Date.parse("2026-01-01T14:02:03.400Z");
const withoutTime = (text: string) =>
  text.replaceAll(localTime(BEGAN), "TIME").replaceAll(/\d\d:\d\d:\d\d\.\d+/g, "TIME");

function drillResult(more: Partial<DrillRun> = {}): DrillRun {
  const [from, to] = [{ server: "server1", epoch: 1 }, { server: "server2", epoch: 2 }];
  return {
    carrier: "server1",
    probe: null,
    whyReport: {
      reference: "server2",
      story: {
        group: "web",
        from,
        to,
        drill: { by: "ann", how: "move", result: null },
        without: [],
        began: { ms: BEGAN, how: "stopped", laterMs: 0, cutOffMs: 0 },
        servedMs: BEGAN + 3_000,
        onlineMs: BEGAN + 3_010,
        outageMs: 3_000,
        phases: [{ kind: "start", server: "server2", fromMs: BEGAN, toMs: BEGAN + 3_000 }],
        because: [],
      },
      now: [],
      clocks: [],
    },
    missing: [],
    movedBack: false,
    shortened: false,
    ...more,
  };
}

Deno.test("drill: the probe's measurement counts, or else what the servers recorded", () => {
  const probe = measuredOutage(checks("..xxx.."));
  assert.deepEqual(verdictOf(REQUEST, drillResult()), { outageMs: 3_000, limitMs: 30_000, passed: true });
  assert.deepEqual(verdictOf(REQUEST, drillResult({ probe })), { outageMs: 305, limitMs: 30_000, passed: true });
  const exact = drillResult();
  exact.whyReport!.story!.outageMs = 873.155029296875;
  assert.equal(verdictOf(REQUEST, exact).outageMs, 873, "the journal has this number");
  assert.equal(verdictOf({ ...REQUEST, maxOutageMs: 2_000 }, drillResult()).passed, false);
  assert.equal(verdictOf({ ...REQUEST, promisedMs: 2_000 }, drillResult()).passed, false);
  assert.equal(verdictOf(REQUEST, drillResult({ whyReport: null })).passed, false, "nobody knows");
  assert.equal(verdictOf(REQUEST, drillResult({ probe: { ...probe, outageMs: null } })).passed, false, "it goes on");
});

Deno.test("drill: the report has the phases, what was measured, the promise, and an early end", async (t) => {
  const reportText = (label: string, request: Partial<DrillParams>, more: Partial<DrillRun> = {}) => {
    const text = drillText({ ...REQUEST, ...request }, drillResult(more), styleFor(false));
    for (const line of text.split("\n")) assert.ok(line.length <= 80, line);
    return `${label}: ${withoutTime(text).replaceAll(/\s+/g, " ")}`;
  };
  await wording(t, [
    reportText("passed", {}, { probe: measuredOutage(checks("..xxx..")) }),
    reportText("moved back", { maxOutageMs: 2_000 }, { movedBack: true }),
    reportText("can't be undone", { how: "agent", maxOutageMs: 2_000 }),
    reportText("shortened", { how: "isolation" }, { shortened: true }),
    reportText("unknown outage", { how: "agent" }, { whyReport: null }),
  ]);
});

Deno.test("drill: invalid arguments are refused before any agent is contacted", async () => {
  const wrong: [RegExp, ...string[]][] = [
    [/--how crash: .*move, agent, isolation, power/, "--how", "crash"],
    [/add --consent-power/, "--how", "power"],
    [/--max-outage 10ms: specify at least 1 s/, "--max-outage", "10ms"],
    [/--probe tcp:db: .*tcp:10\.1\.0\.20:5432/, "--probe", "tcp:db"],
  ];
  for (const [message, ...args] of wrong) {
    await assert.rejects(
      drill.run(["web", ...args, "-c", "/nowhere/cluster.yaml"]),
      (thrown) => thrown instanceof UsageError && message.test(thrown.message),
      args.join(" "),
    );
  }
});

Deno.test("drill: a server is reported as powered off only if fencing has confirmed it", () => {
  const request: DrillParams = { ...REQUEST, how: "power" };
  const reportText = (more: Partial<DrillRun>) =>
    drillText(request, drillResult(more), styleFor(false)).replaceAll(/\s+/g, " ");
  assert.match(reportText({ fencing: { confirmed: true, message: "off" } }), /server1 is powered off/);
  assert.match(reportText({}), /not confirmed .*server1/);
  const fencing = { confirmed: false, message: "access denied" };
  const failed = reportText({ fencing, whyReport: null, probe: measuredOutage(checks("...")) });
  assert.doesNotMatch(failed, /is powered off/);
  assert.match(failed, /access denied.* failed: baton check promises/, "an undisturbed service proves nothing");
});
