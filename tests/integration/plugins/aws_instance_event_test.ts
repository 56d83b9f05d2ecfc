/** `aws-instance-event` against the metadata service of the sandbox, with the examples of the EC2 User Guide. */
import assert from "node:assert/strict";
import { FAULT_CODES } from "../../../core/base/fault.ts";
import monitor from "../../../plugins/aws-instance-event.ts";
import { vipTopology } from "../../../sandbox/mod.ts";
import { monitorSuite } from "../conformance/monitor_suite.ts";
import { createSandboxBench } from "../conformance/sandbox_bench.ts";

const HOUR_MS = 3_600_000;
const SPOT = { "spot/instance-action": '{"action": "terminate", "time": "2017-09-18T08:22:00Z"}' };
const REBALANCE = { "events/recommendations/rebalance": '{"noticeTime": "2020-10-27T08:22:00Z"}' };
const scaling = (state: string) => ({ "autoscaling/target-lifecycle-state": state });
const scheduled = (...events: [inMs: number, state: string][]) => ({
  "events/maintenance/scheduled": JSON.stringify(events.map(([inMs, State]) => ({
    Code: "system-reboot",
    NotBefore: new Date(Date.now() + inMs).toUTCString().slice(5),
    State,
  }))),
});

monitorSuite("aws-instance-event on the sandbox", monitor, async () => {
  const bench = await createSandboxBench(vipTopology());
  const imds = bench.sandbox.imds("server2");
  return {
    options: {},
    context: bench.context,
    breakIt: () => void (imds.notices = SPOT),
    hideIt: () => void (imds.mode = "unreachable"),
    hang: () => void (imds.mode = "silent"),
    errorCode: FAULT_CODES.requestFailed,
    [Symbol.asyncDispose]: () => bench[Symbol.asyncDispose](),
  };
});

Deno.test("aws-instance-event: an imminent shutdown is an error, and a distant one a warning", async () => {
  await using bench = await createSandboxBench(vipTopology());
  const cases: [notices: Record<string, string>, status: string, message: RegExp, rebalance?: string][] = [
    [{ ...scheduled(), ...scaling("InService") }, "normal", /no interruption or maintenance/],
    [SPOT, "error", /will terminate this Spot Instance at 2017-09-18T08:22:00Z/],
    [REBALANCE, "error", /interrupt/],
    [REBALANCE, "warning", /interrupt/, "warning"],
    [scaling("Terminated"), "error", /Auto Scaling .* Terminated/],
    [scaling("Warmed:Stopped"), "error", /Warmed:Stopped/],
    [scaling("Standby"), "normal", /no interruption or maintenance/],
    [scheduled([48 * HOUR_MS, "active"]), "warning", /system-reboot .* becomes an error 60 min before/],
    [scheduled([48 * HOUR_MS, "active"], [HOUR_MS / 2, "active"]), "error", /system-reboot/],
    [scheduled([-HOUR_MS, "completed"], [0, "canceled"]), "normal", /no interruption or maintenance/],
    [{ "events/maintenance/scheduled": "<html>" }, "unknown", /can't be read/],
    [{ "events/maintenance/scheduled": "<html>", ...SPOT }, "error", /terminate/],
  ];
  for (const [notices, status, message, rebalance = "error"] of cases) {
    bench.sandbox.imds("server2").notices = notices;
    const verdict = await monitor.check(bench.context({ ahead: HOUR_MS, rebalance }) as never);
    assert.equal(verdict.status, status, JSON.stringify(notices));
    assert.match(verdict.message, message);
  }
});
