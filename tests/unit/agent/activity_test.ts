/** Tests the evidence by which Baton tells a working service from a hung one. */
import assert from "node:assert/strict";
import { ActivityWatch } from "../../../core/agent/monitors/activity.ts";
import { isServing } from "../../../core/agent/monitors/client_traffic.ts";
import { MonitorRunner } from "../../../core/agent/monitors/monitor_runner.ts";
import { Monitors } from "../../../core/agent/monitors/monitors.ts";
import { delay } from "../../../core/base/deadline.ts";
import { timerTest } from "../fake_clock.ts";
import { contextsOn, FakeOs, monitor } from "./helpers.ts";
import { sleep } from "../../kit/wait.ts";

const KIB = 1024;
const { signal } = new AbortController();
const PASS = { status: "normal", message: "" }, LOCKED = { status: "warning", symptom: "lock-wait" };
const [REFUSED, RESET, SILENT] = ["connection-refused", "connection-reset", "silent"]
  .map((symptom) => ({ status: "error", symptom }));

/** A service with one process and one client. */
function watched({ retries = 1, isStarting = false } = {}) {
  const service = { diskBytes: 0, readBytes: 0, sentBytes: 0, samples: 0, more: {} };
  const watch = new ActivityWatch({ timeoutMs: 3_500, retries }, (_, { clients }) => {
    service.samples++;
    const deliveries = clients ? new Map([[1n, { deliveredBytes: service.sentBytes, queuedBytes: 0 }]]) : undefined;
    return Promise.resolve({ io: new Map([[7, { ...service }]]), deliveries, ...service.more });
  }, isStarting);
  const check = async (verdict, tookMs = 0) => {
    const during = watch.duringCheck(signal, isStarting);
    await sleep(tookMs);
    during.checkEnded();
    const endedMs = performance.now();
    return { ...await during.signs(verdict), delayMs: performance.now() - endedMs };
  };
  return { service, check };
}

timerTest("activity: a crash recovery is progress, and logging or an earlier burst is not", async () => {
  const { service, check } = watched({ isStarting: true });
  const after = async (ms: number, diskKiB: number, readKiB = 0) => {
    await sleep(ms);
    service.diskBytes += diskKiB * KIB;
    service.readBytes += readKiB * KIB;
    return (await check(REFUSED)).activity;
  };
  assert.equal(await after(1_000, 5_000), "busy");
  assert.equal(await after(1_000, 40, 200), undefined);
  assert.equal(await after(100, 40), undefined, "one log line in a short time is no high rate");
  assert.equal(await after(20_000, 800), undefined);
  assert.equal(await after(1_000, 0, 50_000), "busy", "a dump is loaded from the page cache");
  service.more = { isStarved: true };
  assert.equal(await after(1_000, 0), "starved");
  service.more = { isBlocked: true };
  assert.equal(await after(1_000, 0), "blocked");
  service.more = { io: new Map(), isAbsent: true };
  assert.equal(await after(1_000, 0), "absent");
});

timerTest(
  "activity: a process scan runs during a check that is about to time out, and not during a quick check",
  async () => {
    const { service, check } = watched();
    service.more = { isBlocked: true };
    await check(PASS, 10);
    const slow = check(SILENT, 3_500);
    await sleep(3_000);
    assert.deepEqual([service.samples, (await slow).activity, service.samples], [1, "blocked", 1]);
  },
);

timerTest("activity: work from before a hang does not count, and measuring does not delay a timeout", async () => {
  for (const retries of [0, 1]) {
    const { service, check } = watched({ retries });
    await check(SILENT, 3_500);
    service.diskBytes = service.sentBytes = 1e12;
    await check(PASS, 1_000);
    for (let count = 0; count < 2; count++) assert.deepEqual(await check(SILENT, 3_500), { delayMs: 0 });
  }
});

timerTest("activity: a failure that can trigger recovery has a fresh rate, after however long a rest", async () => {
  const cases = [[0, RESET, "sentBytes", "serving"], [1, RESET, "sentBytes", "serving"], [
    0,
    REFUSED,
    "diskBytes",
    "busy",
  ]];
  for (const [retries, verdict, counter, activity] of cases) {
    const { service, check } = watched({ retries });
    await check(PASS);
    await sleep(86_400_000);
    if (retries > 0) assert.deepEqual(await check(verdict), { delayMs: 0 });
    setTimeout(() => service[counter] += 500 * KIB, 500);
    assert.equal((await check(verdict)).activity, activity);
  }
});

timerTest("activity: the quick checks after a crash wait for nothing", async () => {
  const { check } = watched();
  for (let count = 0; count < 2; count++) assert.deepEqual(await check(REFUSED), { delayMs: 0 });
});

timerTest("activity: a short gap between deliveries is no hang, but a long one is", async () => {
  const { service, check } = watched();
  await check(RESET);
  service.sentBytes += 64 * KIB;
  for (let count = 0; count < 5; count++) assert.equal((await check(RESET, 1_000)).activity, "serving");
  assert.equal((await check(RESET, 1_100)).activity, undefined);
});

Deno.test("activity: neither many keepalives nor many handshakes are deliveries", () => {
  const clients = (length: number, deliveredBytes: number, queuedBytes = 0) =>
    new Map(Array.from({ length }, (_, id) => [BigInt(id), { deliveredBytes, queuedBytes }]));
  assert.equal(isServing(clients(5_000, 0), clients(5_000, 100), 1_000), false);
  assert.equal(isServing(clients(0, 0), clients(100, 5 * KIB), 1_000), false);
  assert.equal(isServing(clients(1, 0), clients(1, KIB), 1_000), false);
  assert.equal(isServing(clients(5, 0), clients(5, KIB), 1_000), true);
  const drains = (count: number, leftKiB: number) =>
    isServing(clients(count, 0, 900 * KIB), clients(count, 20 * KIB, leftKiB * KIB), 1_000);
  assert.equal(drains(2, 880), false, "only the kernel sends");
  assert.equal(drains(2, 890), true, "the service has written more");
  assert.equal(drains(30, 880), true, "slow clients fill the service up");
});

timerTest("activity: the storage of a busy service hangs if one wait lasts, not if it waits often", async () => {
  for (const tookMs of [1_000, 2_000]) {
    const { service, check } = watched();
    for (let count = 0; count < 30; count++) {
      service.more = { waitIds: [`7:${count}`] };
      assert.equal((await check(LOCKED, tookMs)).isStorageHung, undefined);
    }
    for (let count = 0; count < 15; count++) await check(LOCKED, tookMs);
    assert.equal((await check(LOCKED, tookMs)).isStorageHung, true);
  }
});

timerTest("activity: right but late answers are reported while they last, and never for a script", async () => {
  for (const observes of ["port", "service"]) {
    let answer = PASS, latest;
    const config = monitor(({ signal }) => delay(6_000, signal).then(() => answer), {
      intervalMs: 1_000,
      timeoutMs: 3_500,
    });
    config.plugin.observes = observes;
    const contexts = contextsOn(new FakeOs());
    const runner = new MonitorRunner(config, contexts, (_name, _verdict, facts) => latest = facts, {
      newActivityWatch: () =>
        new ActivityWatch(config, () => Promise.resolve({ io: new Map(), isStarved: true }), false),
    });
    runner.run(true);
    await sleep(20_000);
    assert.deepEqual([latest.timedOut, latest.answeredLate === true], [true, observes === "port"]);
    answer = { status: "error", message: "" };
    await sleep(20_000);
    assert.equal(latest.answeredLate, undefined);
    await runner.close();
    contexts.close();
  }
});

timerTest("activity: without I/O counters, only a start that has processes is unmeasured", async () => {
  const activityOf = async (isStarting: boolean, more) => {
    const { service, check } = watched({ isStarting });
    service.more = { io: new Map(), isUnmeasured: true, ...more };
    await sleep(1_000);
    await check(REFUSED);
    // This check follows too soon for another sample.
    return (await check(REFUSED)).activity;
  };
  assert.equal(await activityOf(true, {}), "unmeasured");
  assert.equal(await activityOf(false, {}), undefined);
  assert.equal(await activityOf(true, { isAbsent: true }), undefined);
});

timerTest("activity: a check can ask the agent whether its own service has no client", async () => {
  const [contexts, answers] = [contextsOn(new FakeOs()), {}];
  const configs = ["empty", "full"].map((name) =>
    monitor(async ({ isDeserted }) => (answers[name] = await isDeserted(), PASS), { name })
  );
  const monitors = new Monitors(configs, contexts, () => {}, {
    isDeserted: ({ name }) => Promise.resolve(name === "empty"),
  });
  for (const { name } of configs) monitors.run(name, true);
  await sleep(100);
  await monitors.close();
  contexts.close();
  assert.deepEqual(answers, { empty: true, full: false });
});

timerTest("activity: an ambiguous sign counts only briefly, unless the service answers late", async () => {
  for (const answersLate of [false, true]) {
    const contexts = contextsOn(new FakeOs()), seen = [];
    const answer = async ({ signal }) => (await delay(answersLate ? 6_000 : 60_000, signal), PASS);
    const config = monitor(answer, { intervalMs: 1_000, timeoutMs: 3_500, retries: 1 });
    config.plugin.observes = "port";
    const sample = { io: new Map(), isStarved: true, ambiguous: ["starved"] };
    const runner = new MonitorRunner(config, contexts, (_name, _verdict, { activity }) => seen.push(activity), {
      newActivityWatch: () => new ActivityWatch(config, () => Promise.resolve(sample), false),
    });
    runner.run(true);
    await sleep(30_000);
    await runner.close();
    contexts.close();
    assert.equal(seen.indexOf(undefined), answersLate ? -1 : 3);
  }
});
