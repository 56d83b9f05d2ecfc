/** Tests that the evaluation in the lab of real services enforces every target, and nothing beyond them. */
import assert from "node:assert/strict";
import { type Findings, judge, type Result } from "../lab/services/judge.ts";
import { bothAnsweredMs, healthFinding, type HealthSample, unnoticedMs } from "../lab/services/measures.ts";
import { summary } from "../lab/services/summary.ts";

const QUIET: Result = {
  service: "nginx",
  column: "baton",
  event: "pressure",
  busy: false,
  downMs: 0,
  longestMs: 0,
  recovered: true,
  dropped: 0,
  stopped: false,
  unclean: false,
  lostAddress: false,
  powerActions: 0,
  overlapMs: 0,
  health: "right",
  load: 1,
};
const KILL = { event: "kill", stopped: true, dropped: 50, longestMs: 3_000, toldMs: 1_000, ownMs: 2_500 };
const RESTART = { event: "restart", stopped: true, dropped: 50 };
const OTHERS: Result[] = [
  { ...QUIET, ...RESTART, column: "single", downMs: 4_000 },
  { ...QUIET, event: "config-typo", column: "single", downMs: 3_000 },
  { ...QUIET, event: "cut", takeoverMs: 12_000 },
];
const NOTHING: Findings = { failed: [], missed: [] };

Deno.test("services lab: a result at the limit of every target passes", () => {
  const limits: Partial<Result>[] = [
    KILL,
    { event: "hang", unnoticedMs: 10_000 },
    { event: "hang", predictedMs: 18_000, longestMs: 20_000 },
    { event: "limit", downMs: 20_000, dropped: 50, cutOff: 0 },
    { event: "broken", downMs: 15_000 },
    { downMs: 2_000 },
    { ...RESTART, downMs: 6_000 },
    { event: "config-typo", downMs: 15_000 },
    { event: "quorum-9s", downMs: 12_000, lostAddress: true },
    { event: "cut-heartbeats", takeoverMs: 15_000, stopped: true, unclean: true },
    { service: "postgresql-su", event: "blip-6s", stopped: true },
    { column: "pacemaker", overlapMs: 1 },
    { column: "script", powerActions: 1 },
  ];
  for (const limit of limits) assert.deepEqual(judge({ ...QUIET, ...limit }, OTHERS), NOTHING);
});

Deno.test("services lab: counts fail, and times are reported", () => {
  const wrong: [Partial<Result>, keyof Findings, string][] = [
    [{ event: "config-typo", overlapMs: 1 }, "failed", "active on two servers for 1 ms"],
    [{ event: "config-typo", powerActions: 1 }, "failed", "a power action"],
    [{ service: "samba", event: "blip-6s", powerActions: 1 }, "failed", "a power action"],
    [{ event: "config-typo", recovered: false }, "failed", "no recovery"],
    [{ event: "hang", recovered: false }, "failed", "no recovery"],
    [{ event: "hang", unnoticedMs: 10_001 }, "missed", "not noticed within 10.0 s"],
    [{ event: "hang", predictedMs: 18_000, longestMs: 20_001 }, "missed", "baton check predicts 18.0 s"],
    [{ event: "hang", predictedMs: 18_000, longestMs: 15_999 }, "missed", "baton check predicts 18.0 s"],
    [{ service: "samba", event: "hang", powerActions: 1 }, "failed", "a power action"],
    [{ event: "limit", cutOff: 3 }, "failed", "3 clients were cut off"],
    [{ event: "limit", lostAddress: true }, "failed", "a load removed the address"],
    [{ service: "postgresql", event: "pgbench", stopped: true }, "failed", "the service was stopped"],
    [{ event: "broken", downMs: 15_001 }, "missed", "down for more than 15.0 s"],
    [{ event: "password", stopped: true }, "failed", "the service was stopped"],
    [{ event: "cut", recovered: false }, "failed", "no recovery"],
    [{ error: "not ready" }, "failed", "not ready"],
    [{ event: "quorum-45s", dropped: 2 }, "failed", "2 dropped connections"],
    [{ event: "quorum-45s", stopped: true }, "failed", "the service was stopped"],
    [{ event: "new-group", stopped: true }, "failed", "the service was stopped"],
    [{ event: "blip-6s", stopped: true }, "failed", "the service was stopped"],
    [{ event: "blip-6s", lostAddress: true }, "failed", "a blip removed the address"],
    [{ ...RESTART, unclean: true }, "failed", "an unclean stop"],
    [{ ...RESTART, downMs: 6_001 }, "missed", "down for more than 6.0 s"],
    [{ event: "config-typo", downMs: 15_001 }, "missed", "down for more than 15.0 s"],
    [{ downMs: 2_001 }, "missed", "down for more than 2.0 s"],
    [{ event: "restart-agent", dropped: 1 }, "failed", "1 dropped connections"],
    [{ event: "quorum-9s", downMs: 12_001 }, "missed", "down for more than 12.0 s"],
    [{ event: "cut-heartbeats", takeoverMs: 15_001 }, "missed", "the takeover after a full cut takes only 12.0 s"],
    [{ health: "OK throughout" }, "missed", "baton health says OK throughout"],
    [{ ...KILL, toldMs: 999 }, "missed", "baton why reports 1.0 s"],
    [{ ...KILL, toldMs: 5_001 }, "missed", "baton why reports 5.0 s"],
    [{ ...KILL, ownMs: 2_499 }, "missed", "the service's own times are only 2.5 s"],
  ];
  for (const [figures, kind, text] of wrong) {
    assert.deepEqual(judge({ ...QUIET, ...figures }, OTHERS), { ...NOTHING, [kind]: [text] });
  }
});

Deno.test("services lab: a paused service is no overlap, but a single answer after the takeover is", () => {
  const successor = [10_000, 10_200, 10_400];
  assert.equal(bothAnsweredMs([[0, 200], successor], 0), 0);
  assert.equal(bothAnsweredMs([[0, 200, 20_000], successor], 0), 0);
  assert.equal(bothAnsweredMs([[0, 200, 10_300], successor], 0), 1);
});

Deno.test("services lab: health is wrong if it hides an outage or a fault, or stays critical", () => {
  const ok: HealthSample = { fromMs: 11_000, toMs: 11_100, verdicts: ["ok", "ok"] };
  const alarm: HealthSample = { ...ok, verdicts: ["ok", "warning"] };
  const down = [{ fromMs: 0, toMs: 30_000 }];
  assert.equal(healthFinding([{ ...ok, fromMs: 9_000 }, alarm], down, true, ["ok"]), "right");
  assert.equal(healthFinding([ok, alarm], down, true, []), "OK during the outage");
  assert.equal(unnoticedMs([{ ...ok, fromMs: 9_000 }, alarm, { ...ok, fromMs: 20_000 }], 1_000), 8_000);
  assert.equal(healthFinding([ok], [], true, []), "OK throughout");
  assert.equal(healthFinding([ok], [], false, ["critical"]), "critical after the recovery");
});

Deno.test("services lab: a summary marks stops, power actions and a missing recovery", () => {
  const results = [QUIET, { ...QUIET, recovered: false, downMs: 60_900, powerActions: 1 }, OTHERS[0]!];
  assert.deepEqual(results.map(summary), ["0.0", ">60 P", "4.0/50 S"]);
});
