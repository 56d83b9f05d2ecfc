import assert from "node:assert/strict";
import { localTime } from "../../../core/base/local_time.ts";
import { WorkError } from "../../../core/cli/command.ts";
import { buildWhyReport } from "../../../core/features/history/outage/report.ts";
import type { Phase } from "../../../core/features/history/outage/phases.ts";
import { describeOutage } from "../../../core/features/history/outage/text.ts";
import { briefTitle, type OutageEvidence } from "../../../core/messages/outage.ts";
import { styleFor } from "../../../core/base/style.ts";
import { findOutageReport } from "../../../core/features/history/find_outage.ts";
import { earlierLines, renderWhyReport } from "../../../core/features/history/why_text.ts";
import { currentStateOf } from "../../../core/http/current_state.ts";
import { viewAfter } from "../problems/healthy.ts";
import { BEGAN_MS, sampleOutage } from "../http/sample_outage.ts";
import { statusOf } from "./healthy_status.ts";
import { info, type Reason } from "../../../core/cluster/reasons.ts";
import { BEGIN_MS, CLOCK_OFFSET_MS, RecordedCluster } from "../history/recorded.ts";
import { wordingOf } from "../../kit/wording.ts";

const wording = wordingOf(import.meta);

const OUTAGE = sampleOutage();

Deno.test("baton why: the phases add up, fit 80 columns, and missing data is named", () => {
  const text = renderWhyReport(
    OUTAGE,
    [{ server: "server1", why: "no answer" }],
    undefined,
    styleFor(false),
    null,
    true,
  );
  for (const line of text.split("\n")) assert.ok(line.length <= 80, line);
  assert.ok(text.startsWith(`${localTime(BEGAN_MS)}: web moved from server1 to server2, in a drill by`), text);
  const seconds = [...text.matchAll(/^ {2}([+=]) (\d+\.\d\d) s/gm)].map(([, sign, number]) => [sign, Number(number)]);
  assert.deepEqual(seconds, [["+", 2.81], ["+", 0.19], ["=", 3]]);
  const flatText = text.replaceAll(/\s+/g, " ");
  assert.match(flatText, /The clock of server1 is 60 min behind that of server2\./);
  assert.match(flatText, /The clock offset between server3 and server2 was not measured/);
  assert.match(flatText, /The history of server1 is unavailable: no answer\./);
});

Deno.test("baton why: by default the steps are short, and a failure keeps its code and message", async (t) => {
  const at = { fromMs: BEGAN_MS, toMs: BEGAN_MS + 1_000, server: "server2" };
  const won = { kind: "won", me: "server2", group: "web", epoch: 2, votes: ["server2", "(witness)"], total: 3 };
  const phases: Phase[] = [
    { ...at, kind: "detection", reason: info({ kind: "peer-silent", peer: "server1", forMs: 3_000 }) },
    { ...at, kind: "detection", reason: info({ kind: "peer-died", peer: "server1", group: "web", epoch: 1 }) },
    { ...at, kind: "votes", reason: won as unknown as Reason },
    { ...at, kind: "start", resource: "app", failure: { code: 5, message: "no such unit" } },
    { ...at, kind: "start", resource: "app" },
  ];
  const { phases: described } = describeOutage({ ...OUTAGE.story!, phases });
  await wording(t, described.flatMap(({ brief, text }) => [brief!, `  ${text}`]));
  const text = renderWhyReport({ ...OUTAGE, story: { ...OUTAGE.story!, phases } }, [], undefined, styleFor(false));
  for (const { brief } of described) assert.ok(text.includes(`${brief}\n`), text);
  assert.doesNotMatch(text, /clock/);
});

Deno.test("baton why: an estimated outage is one figure, or a range if its bounds differ much", async (t) => {
  const titleOf = (laterMs: number | null, cutOffMs: number, how: OutageEvidence): string =>
    briefTitle({ ...OUTAGE.story!, drill: null, outageMs: 13_890, began: { how, laterMs, cutOffMs } });
  await wording(t, [
    titleOf(0, 0, "stopped"),
    titleOf(1_000, 0, "silent"),
    titleOf(10_000, 0, "failed"),
    titleOf(0, 8_000, "stopped"),
    titleOf(null, 0, "ended"),
  ]);
});

Deno.test("baton why: a drill has its result", async (t) => {
  const drill = { group: "web", by: "ann", how: "agent", carrier: "server1" } as const;
  const measured = { probed: false, outageMs: 3_000, promisedMs: 60_000, limitMs: 2_000 };
  const result = info({ kind: "drill-ended", ...drill, ...measured }) as Extract<Reason, { kind: "drill-ended" }>;
  const story = { ...OUTAGE.story!, drill: { ...drill, result } };
  const text = renderWhyReport({ ...OUTAGE, story }, [], undefined, styleFor(false));
  await wording(t, /The drill of .*?\)\./.exec(text.replaceAll(/\s+/g, " "))![0]);
});

Deno.test("baton why: the times add up to a hundredth of a second, and nothing follows an ongoing outage", () => {
  const phases = [2_804, 2_808, 2_952, 3_004].map((ms, index, all) => ({
    kind: "start" as const,
    server: "server2",
    resource: `app${index}`,
    fromMs: BEGAN_MS + (all[index - 1] ?? 0),
    toMs: BEGAN_MS + ms,
  }));
  const story = { ...OUTAGE.story!, phases, servedMs: BEGAN_MS + 3_004, outageMs: 3_004 };
  const text = renderWhyReport({ ...OUTAGE, story, now: [], clocks: [] }, [], undefined, styleFor(false));
  const shown = [...text.matchAll(/^ {2}[+=] (\d+\.\d\d) s/gm)].map(([, number]) => Math.round(Number(number) * 100));
  const whole = shown.pop();
  assert.equal(shown.reduce((sum, part) => sum + part, 0), whole, text);
  assert.equal(text, text.trimEnd());
});

Deno.test("baton why: for a group that is down, it shows what keeps it down and what to do", () => {
  const view = viewAfter(
    "cluster servers=server1,server2 tie-breaker",
    "group web startup=manual",
    "start all",
    "run 9s",
  );
  const { certain, problems } = currentStateOf(statusOf({ view }), "web");
  assert.equal(certain, true);
  assert.deepEqual(currentStateOf(statusOf({ view }), undefined), { certain, problems });
  assert.deepEqual(currentStateOf(statusOf({ view }), "removed"), { certain: false, problems: [] });
  const story = { ...OUTAGE.story!, to: null, servedMs: null, outageMs: null };
  const down = renderWhyReport({ ...OUTAGE, story }, [], "web", styleFor(false), { certain, problems });
  assert.match(down.replaceAll(/\s+/g, " "), /web is down, in a drill by ann; it last ran on server1\./);
  assert.match(down, /\n {2}- .*: baton start web\n/);
  const never = renderWhyReport({ ...OUTAGE, story: null }, [], "web", styleFor(false), { certain, problems });
  assert.match(never, /^The history has no .*web\.\n[^]*baton start web$/);
});

Deno.test("baton why: earlier outages are listed too", () => {
  const [first, heading, ...lines] = earlierLines([
    {
      group: "web",
      ms: BEGAN_MS,
      outageMs: 3_000,
      title: "web moved from server2 to server1. Clients were without it.",
    },
    { group: "web", ms: null, outageMs: null, title: "web came online on server2." },
  ]);
  assert.equal(first, "");
  assert.match(heading!, /baton why --at TIME/);
  assert.deepEqual(lines, [
    `  ${localTime(BEGAN_MS)}: web moved from server2 to server1. Clients were`,
    "    without it.",
    "  web came online on server2.",
  ]);
  assert.deepEqual(earlierLines([]), []);
});

Deno.test("baton why: without an outage report it says where to look", () => {
  const none = { ...OUTAGE, story: null };
  assert.throws(
    () => renderWhyReport(none, [], "web", styleFor(false)),
    (thrown) => thrown instanceof WorkError && /baton status/.test(thrown.message),
  );
});

Deno.test("baton why: a group whose agent was replaced under a freeze long afterwards has not gone down", async () => {
  const cluster = new RecordedCluster();
  cluster.play("cluster servers=server1,server2,server3", "group failover1", "start all", "run 15s");
  cluster.play("move failover1 server2", "run 2min", "freeze failover1", "run 1s");
  cluster.keepAlive("server2");
  cluster.play("leave server2", "run 5s", "start server2", "run 10s", "thaw failover1", "run 2s");
  for (let count = 0; count < 60; count++) cluster.play("reset failover1", "run 100ms");
  let asked = 0;
  const ask = ({ toMs = Infinity }) => {
    asked += 1;
    const records = cluster.records.filter(({ server, wallMs, event }) =>
      event.type === "alive" || wallMs - (Number(server.slice(-1)) - 1) * CLOCK_OFFSET_MS <= toMs
    );
    return Promise.resolve({ server: "server1", nowMs: BEGIN_MS + cluster.world!.nowMs, records, missing: [] });
  };
  const { whyReport: { story, now } } = await findOutageReport(ask, {}, buildWhyReport);
  assert.equal(asked, 2, "the second time for the records of that time");
  assert.deepEqual([story?.from?.server, story?.to?.server, now[0]?.server], ["server1", "server2", "server2"]);
});

Deno.test("baton why: for a recent outage the servers are asked only once", async () => {
  let asked = 0;
  const history = { server: "server2", nowMs: BEGAN_MS, records: [], missing: [] };
  await findOutageReport(() => Promise.resolve(history).finally(() => asked++), {}, () => OUTAGE);
  assert.equal(asked, 1);
});
