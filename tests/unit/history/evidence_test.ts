/**
 * Tests, from the recorder to the outage report, that an outage counts from its first evidence and that each second of
 * it is attributed to a cause.
 */
import assert from "node:assert/strict";
import { subjectOf } from "../../../core/features/history/check_evidence.ts";
import { recordsIn } from "../../../core/features/history/record_schema.ts";
import { Recorder } from "../../../core/features/history/recorder.ts";
import { buildWhyReport, changesOf } from "../../../core/features/history/outage/report.ts";
import { type DescribedOutage, describeOutage } from "../../../core/features/history/outage/text.ts";

const OF_GROUP = { group: "g", epoch: 1 };
const failure = { code: 5, message: "refused" };
const STOPS = { again: true, why: { kind: "never-active" } };
const WORK = { resource: "db", work: "a restart", limitMs: 60_000, passedAgoMs: 1_000, failedAgoMs: 0 };
const recovery = { target: { group: "g" }, maxReactivations: 1, maxFailovers: 1 };
const CONFIG = {
  groups: [{ name: "g", resources: [{ type: "aws-vip", plugin: { address: true } }] }],
  monitors: Object.entries({ up: "tcp", route: "aws-vip", zone: "aws-az" })
    .map(([name, type]) => ({ name, type, plugin: {}, timing: "active", recovery })),
};

/** One server whose group is online from the first second on, and whose checks pass at second 99. */
class Server {
  readonly #records: unknown[] = [];
  #second = 0;
  readonly #recorder = new Recorder({
    server: "a",
    incarnation: "life",
    intervalMs: 1_000,
    nowMs: () => 1_000 * this.#second,
    wallMs: () => 1_000 * this.#second,
    sendsClients: () => false,
    subjectOf: (name) => subjectOf(name, CONFIG as never, [{ name: "g", phase: "online", awaited: null, epoch: 1 }]),
    heartbeat: () => null,
    add: (record) => this.#records.push(record),
  });

  constructor() {
    this.logs(1, "online").checks(99, "up").checks(99, "route");
  }

  logs(second: number, kind: string, facts: object = {}): this {
    this.#second = second;
    this.#recorder.reason({ kind, level: "info", ...OF_GROUP, ...facts } as never);
    return this;
  }

  /** Records a check that passes, or one that fails with this journal event. */
  checks(second: number, monitor: string, line?: "monitor-failed" | "monitor-error", more: object = {}): this {
    this.#second = second;
    const verdict = { status: line ? "error" : "normal", message: "", ...more } as const;
    this.#recorder.stepping({ type: "verdict", monitor, verdict });
    if (line) this.logs(second, line, { monitor, failure, failures: 1, of: 2 });
    this.#recorder.stepped();
    return this;
  }

  /** Records an activation or deactivation that takes one second. */
  runs(second: number, action: "activate" | "deactivate", cause: string): this {
    this.#second = second;
    this.#recorder.ordered({ do: action, ...OF_GROUP, resource: "db", cause, attempt: 1 } as never);
    this.#recorder.changing("g", "db");
    this.#second += 1;
    this.#recorder.stepping({ type: `${action}d`, ...OF_GROUP, resource: "db" });
    this.#recorder.stepped();
    return this;
  }

  restarts(second: number): this {
    return this.logs(second, "deactivating", STOPS).runs(second, "deactivate", "recover")
      .runs(second + 1, "activate", "recover");
  }

  get story(): DescribedOutage {
    return describeOutage(buildWhyReport(recordsIn(this.#records), "a", { nowMs: 200_000 }).story!);
  }

  /** The cause and the seconds of each phase. */
  get attribution(): string {
    return this.story.phases.filter(({ fromMs, toMs }) => toMs > fromMs)
      .map(({ kind, cause, fromMs, toMs }) => `${cause ?? kind} ${(toMs - fromMs) / 1_000}`).join(", ");
  }

  get outages(): (number | null)[] {
    return changesOf(recordsIn(this.#records), "a", "g").slice(1).map(({ outageMs }) => outageMs && outageMs / 1_000);
  }
}

Deno.test("evidence: a wrong route is an outage, however it is fixed", () => {
  const wrong = () => new Server().checks(100, "route", "monitor-failed").checks(108, "route", "monitor-error");
  assert.equal(wrong().restarts(108).logs(110, "online").attribution, "detection 9, restart 1, restart 1");
  assert.equal(wrong().checks(120, "route").attribution, "detection 9, unrecovered 12");
  assert.deepEqual(wrong().outages, [null]);
  const repair = { resource: "vip", monitor: "route", failure, passedAgoMs: 9_000, failedAgoMs: 5_000, tookMs: 1_000 };
  const repaired = new Server().logs(108, "repaired", repair).logs(150, "repaired", repair);
  assert.deepEqual(repaired.outages, [9, 9]);
  assert.equal(repaired.attribution, "detection 8, repair 1");
});

Deno.test("evidence: the first failed check dates the outage, even if something else stops the group", () => {
  const failing = () => new Server().checks(100, "up", "monitor-failed");
  assert.deepEqual(failing().restarts(105).logs(107, "online").outages, [8]);
  const other = failing().logs(105, "service-fails", { monitor: "db", passedAgoMs: 1_000, failedAgoMs: 0 });
  assert.deepEqual(other.restarts(105).logs(107, "online").outages, [8]);
  assert.match(other.story.beginning[0]!, /up.*refused/);
});

Deno.test("evidence: failures that say nothing about clients date no outage", () => {
  for (
    const server of [
      new Server().checks(100, "up", "monitor-failed").checks(101, "up"),
      new Server().checks(100, "up", "monitor-failed").logs(101, "monitor-suspended", { monitor: "up" }),
      new Server().checks(100, "up", "monitor-failed", { symptom: "login-refused" }),
      new Server().checks(100, "up", "monitor-failed", { status: "normal" }),
      new Server().checks(100, "up", "monitor-error"),
      new Server().checks(100, "route", "monitor-error", { status: "unknown", timedOut: true }),
      new Server().checks(100, "zone", "monitor-failed"),
    ]
  ) assert.deepEqual(server.restarts(150).logs(152, "online").outages, [2]);
});

Deno.test("evidence: an administrator's restart is attributed to the administrator", () => {
  const waits = () => new Server().logs(100, "maintenance-wait", WORK);
  const ends = (outcome: string) => waits().logs(110, "maintenance-over", { resource: "db", outcome });
  assert.equal(waits().attribution, "administrator 101");
  assert.equal(ends("back").attribution, "administrator 11");
  assert.equal(ends("timeout").restarts(110).logs(112, "online").attribution, "administrator 11, restart 1, restart 1");
  assert.deepEqual(ends("failed").checks(110, "up", "monitor-failed").checks(111, "up").outages, [12]);
});

Deno.test("evidence: a wait is not attributed to the stop or the start that follows it", () => {
  const server = new Server().logs(100, "service-fails", { monitor: "up", passedAgoMs: 1_000, failedAgoMs: 0 })
    .logs(104, "recovery-script-ended", { monitor: "up" }).restarts(104)
    .logs(106, "monitor-not-yet", { monitor: "up", failure });
  assert.equal(server.story.phases.at(-1)!.text, "a is waiting for the check up to pass. (5 : refused)");
  server.logs(120, "deactivating", STOPS).runs(120, "deactivate", "failover").logs(121, "released")
    .logs(131, "claim").runs(131, "activate", "start").logs(132, "online");
  assert.equal(
    server.attribution,
    "detection 1, script 4, restart 1, restart 1, check 14, stop 1, no-server 10, start 1",
  );
});

Deno.test("evidence: a group that was stopped waits for the administrator, not for votes", () => {
  const server = new Server().logs(100, "deactivating", STOPS).runs(100, "deactivate", "stop").logs(101, "released")
    .logs(160, "operator-starts", { by: "zoe" }).logs(160, "claim").runs(160, "activate", "start").logs(161, "online");
  assert.equal(server.attribution, "stop 1, administrator 59, start 1");
});

const UP = { monitor: "up", group: undefined, failure };
const KEPT = { ...UP, because: "unrecovered", failedOn: ["a"] };
const doubted = () =>
  new Server().checks(100, "up", "monitor-failed").restarts(101).logs(110, "service-kept", KEPT).logs(110, "online");

Deno.test("evidence: an outage goes on while Baton only doubts the check", () => {
  assert.deepEqual(doubted().outages, [null]);
  assert.equal(doubted().story.phases.at(-1)!.reason?.kind, "service-kept");
  assert.deepEqual(doubted().logs(150, "monitor-normal", { ...UP, monitor: "zone" }).outages, [null]);
  const passed = doubted().logs(150, "monitor-normal", UP);
  assert.equal(passed.attribution, "detection 2, restart 1, restart 1, check 7, unrecovered 40");
  assert.equal(passed.story.began!.laterMs, null, "the length is an upper limit");
  assert.deepEqual(passed.restarts(160).logs(162, "online").outages, [51, 2]);
  assert.deepEqual(doubted().restarts(140).logs(142, "monitor-normal", UP).logs(143, "online").outages, [43]);
  const inPlace = new Server().logs(100, "service-fails", { monitor: "up", passedAgoMs: 1_000, failedAgoMs: 0 })
    .logs(103, "service-kept", KEPT).logs(103, "service-answers", { monitor: "up", again: true, agoMs: 0, kept: true });
  assert.deepEqual(inPlace.outages, [null]);
  assert.deepEqual(inPlace.logs(150, "monitor-normal", UP).outages, [51]);
});

Deno.test("evidence: a doubt also ends with a refused login, or when an operator withdraws the check", () => {
  for (
    const server of [
      doubted().logs(150, "service-kept", { ...KEPT, because: "refused" }),
      doubted().logs(150, "monitor-suspended", UP),
      doubted().logs(150, "file-goes-on", { group: undefined, changes: { monitors: ["up"] } }),
    ]
  ) assert.deepEqual(server.outages, [51]);
});

Deno.test("evidence: only a doubt about the group's own check prolongs its outage", () => {
  const outages = (kept: object) =>
    new Server().restarts(101).logs(103, "service-kept", kept).logs(103, "online").outages;
  assert.deepEqual(outages({ ...KEPT, group: "g" }), [null]);
  assert.deepEqual(outages({ ...KEPT, group: "other" }), [2]);
  assert.deepEqual(outages({ ...KEPT, monitor: "zone" }), [2]);
});
