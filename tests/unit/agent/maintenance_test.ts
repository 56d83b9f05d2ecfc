/** Which failed checks count while an administrator works on a service: the engine's rule with the agent's watcher. */
import assert from "node:assert/strict";
import { Background } from "../../../core/agent/background.ts";
import { ServiceManagerWatch } from "../../../core/agent/watchers/service_manager.ts";
import { FAULT_CODES } from "../../../core/base/fault.ts";
import { newServiceMaintenance, ServiceMaintenance } from "../../../core/cluster/recovery/service_maintenance.ts";
import { toSpec } from "../../../core/config/spec.ts";
import type { EngineVerdict } from "../../../core/cluster/events.ts";
import { newMonitor } from "../../../core/cluster/recovery/monitor_run.ts";
import type { ServiceHealth } from "../../../core/os/machine_state.ts";
import { stack } from "../config/stack.ts";
import { timerTest } from "../fake_clock.ts";
import { sleep } from "../../kit/wait.ts";

const [DEFAULT, NO_WAIT] = [await stack(), await stack("maintenanceWait: 0s,")];
const RUNS: ServiceHealth = { state: "running", detail: "running", restarts: 0, run: "1" };
const RESTARTED: ServiceHealth = { ...RUNS, run: "2" };
const STARTING: ServiceHealth = { ...RESTARTED, state: "changing", detail: "starting", work: "systemd is starting db" };
const STOPPED: ServiceHealth = { ...RUNS, state: "down", detail: "stopped" };
const CLEANLY_STOPPED: ServiceHealth = { ...STOPPED, isStoppedCleanly: true };
const CRASHED: ServiceHealth = { ...STOPPED, detail: "failed (signal)" };
const PASS: EngineVerdict = { status: "normal", message: "" };
const FAIL: EngineVerdict = { status: "error", message: "refused" };
const CHANGING: EngineVerdict = { status: "warning", symptom: "service-down", message: "db is starting" };

async function online(config = DEFAULT, fresh?: "inherited" | "started", onlineForMs?: number) {
  const onlineMs = onlineForMs && performance.now() - onlineForMs;
  const db = { health: RUNS, hangs: false, others: RUNS };
  const group = { name: "g", phase: "online" as "online" | "activating" | "emergency-stop", epoch: 1, raised: 4 };
  Object.assign(group, { spec: toSpec(config).groups[0], isUnfinished: () => false });
  const monitors = config.monitors.map(({ name }) => ({ ...newMonitor(name), running: true }));
  const [lines, stop] = [[] as string[], new AbortController()];
  const background = new Background((error) => assert.fail(error as Error));
  const counted: EngineVerdict[] = [];
  const local = {
    me: "a",
    get nowMs() {
      return performance.now();
    },
    log: (line) => lines.push(line.outcome ?? line.kind),
  };
  const rule = new ServiceMaintenance(newServiceMaintenance(), local, [group], monitors);
  const watcher = new ServiceManagerWatch({
    os: {
      serviceHealth: (unit) =>
        db.hangs ? new Promise(() => {}) : Promise.resolve(unit === "db" ? db.health : db.others),
    },
    background,
    signal: stop.signal,
    onlineSinceMs: () => onlineMs,
    queries: () => ({ trackedServices: () => rule.tracked(), inquiry: (...args) => rule.inquiry(...args) }),
    handle(event) {
      if (event.type === "service-report") return rule.handleReport(event.resource, event.report);
      const verdict = rule.admit(monitors.find(({ name }) => name === event.monitor)!, event.verdict);
      if (verdict) counted.push(verdict);
    },
  });
  const watch = {
    stepped: () => (rule.updateTracking(), watcher.stepped()),
    troubles: () => rule.troubles(),
    submit: (verdict: EngineVerdict) => watcher.submit("db-check", verdict),
  };
  /** Takes a second, and returns the status that counted. */
  const check = async (health: ServiceHealth, verdict = FAIL, monitor = "db-check"): Promise<string> => {
    counted.length = 0;
    db.health = health;
    watcher.submit(monitor, verdict);
    await sleep(1_000);
    return counted[0]?.status ?? "nothing";
  };
  if (fresh === "started") {
    group.phase = "activating";
    watch.stepped();
    group.phase = "online";
  }
  watch.stepped();
  if (!fresh) await check(RUNS, PASS);
  const monitor = monitors.find(({ name }) => name === "db-check")!;
  counted.length = 0;
  return {
    db,
    group,
    monitor,
    lines,
    counted,
    watch,
    check,
    [Symbol.asyncDispose]: () => (stop.abort(), background.settled()),
  };
}

timerTest("maintenance: a restart is waited for until the check passes, and no longer", async () => {
  await using it = await online();
  for (const health of [STARTING, STOPPED, STARTING, RESTARTED, RESTARTED]) {
    assert.equal(await it.check(health), "nothing");
  }
  assert.partialDeepStrictEqual(it.watch.troubles(), [{ kind: "maintenance", group: "g", name: "db" }]);
  assert.equal(await it.check(RESTARTED, PASS), "normal");
  assert.equal(await it.check(RESTARTED), "error");
  assert.deepEqual([it.lines, it.watch.troubles()], [["maintenance-wait", "back"], []]);
});

timerTest("maintenance: a restart that was too quick to be seen counts, unless it followed a crash", async () => {
  await using it = await online();
  assert.equal(await it.check(RESTARTED), "nothing");
  assert.equal(await it.check({ ...RUNS, run: "3", restarts: 1 }), "error");
});

timerTest("maintenance: a start that hangs gets only the time of a start, from when the stop has ended", async () => {
  await using it = await online();
  const begun = { ...STARTING, isStarting: true };
  for (let second = 0; second < 220; second++) assert.equal(await it.check(second < 100 ? STARTING : begun), "nothing");
  // The first report of the start may be a second late.
  await it.check(begun);
  assert.deepEqual([await it.check(begun), it.lines], ["error", ["maintenance-wait", "timeout"]]);
});

timerTest("maintenance: a crash or a plain stop counts at once, also during a wait", async () => {
  await using it = await online();
  assert.deepEqual([await it.check(CRASHED), await it.check(STOPPED), it.lines], ["error", "error", []]);
  assert.deepEqual([await it.check(STARTING), await it.check(CRASHED)], ["nothing", "error"]);
  assert.deepEqual(it.lines, ["maintenance-wait", "failed"]);
});

timerTest(
  "maintenance: one job after the other gets the time of a stop and a start, and then even the watch fails",
  async () => {
    await using it = await online();
    for (let second = 0; second < 240; second++) {
      assert.equal(await it.check({ ...second % 2 ? RUNS : STARTING, run: `r${second}` }), "nothing");
    }
    assert.deepEqual([await it.check(STARTING), await it.check(STARTING, CHANGING, "dbw")], ["error", "error"]);
    assert.partialDeepStrictEqual(it.counted, [{ code: FAULT_CODES.service, symptom: "service-down" }]);
    assert.deepEqual([it.lines, it.watch.troubles()], [["maintenance-wait", "timeout"], []]);
  },
);

timerTest("maintenance: only monitors that depend on the service wait", async () => {
  await using it = await online();
  const withheld: string[] = [];
  for (const { name } of DEFAULT.monitors) if (await it.check(STARTING, FAIL, name) === "nothing") withheld.push(name);
  assert.deepEqual(withheld.sort(), ["db-check", "dbw", "page", "web-check"]);
});

timerTest("maintenance: a forced failure, a wrong role, a running recovery and 0s don't wait", async () => {
  await using it = await online();
  assert.equal(await it.check(STARTING, { ...FAIL, symptom: "role-wrong" }), "error");
  it.monitor.status = "error";
  assert.equal(await it.check(RESTARTED), "error");
  it.monitor.forcedBy = "alice";
  assert.equal(await it.check(STARTING), "error");
  await using off = await online(NO_WAIT);
  assert.deepEqual([await off.check(STARTING), await off.check(STARTING, CHANGING, "dbw")], ["error", "warning"]);
});

timerTest("maintenance: a suspension or a fence ends the wait, and Baton's own start begins none", async () => {
  await using it = await online();
  await it.check(STARTING);
  it.monitor.running = false;
  it.watch.stepped();
  it.monitor.running = true;
  await it.check(STARTING);
  for (it.group.phase of ["emergency-stop", "online"] as const) it.watch.stepped();
  assert.equal(await it.check(RESTARTED), "error");
  assert.deepEqual(it.lines, ["maintenance-wait", "dropped", "maintenance-wait", "dropped"]);
});

timerTest("maintenance: verdicts arrive in their order although the service manager hangs", async () => {
  await using it = await online();
  it.db.hangs = true;
  for (const verdict of [FAIL, FAIL, PASS]) it.watch.submit(verdict);
  await sleep(16_000);
  assert.deepEqual(it.counted.map(({ status }) => status), ["error", "error", "normal"]);
});

timerTest("maintenance: a verdict is out of date if Baton restarts the service while it waits", async () => {
  await using it = await online();
  it.db.hangs = true;
  it.watch.submit(FAIL);
  await sleep(100);
  for (it.group.phase of ["emergency-stop", "online"] as const) it.watch.stepped();
  await sleep(16_000);
  assert.deepEqual(it.counted, []);
});

timerTest("maintenance: a check whose login is refused waits like any other, until it is refused again", async () => {
  await using it = await online();
  Object.assign(it.monitor, { status: "error", symptom: "login-refused", condition: "refused" });
  assert.equal(await it.check(RESTARTED), "nothing");
  assert.equal(await it.check(RESTARTED, { ...FAIL, symptom: "login-refused" }), "error");
  assert.deepEqual(it.lines, ["maintenance-wait", "back"]);
});

timerTest("maintenance: a young run that this agent did not start is somebody's restart", async () => {
  for (
    const [fresh, ageMs, restarts, expected] of [
      ["inherited", 118_500, 0, "nothing nothing error"],
      ["inherited", 121_000, 0, "error error error"],
      ["inherited", 2_000, 1, "error error error"],
      ["started", 2_000, 0, "error error error"],
    ] as const
  ) {
    await using it = await online(DEFAULT, fresh);
    const health = { ...RUNS, restarts, startedMs: performance.now() - ageMs };
    assert.equal([await it.check(health), await it.check(health), await it.check(health)].join(" "), expected);
  }
});

timerTest("maintenance: an inherited run from before the group came online excuses no failure", async () => {
  for (const [onlineForMs, expected] of [[9_000, "error"], [11_000, "nothing"]]) {
    await using it = await online(DEFAULT, "inherited", onlineForMs);
    assert.equal(await it.check({ ...RUNS, startedMs: performance.now() - 10_000 }), expected);
  }
});

timerTest("maintenance: a check that passes before the new run is noticed ends the excuse of a restart", async () => {
  await using it = await online();
  assert.equal(await it.check(STARTING), "nothing");
  await sleep(500);
  const restarted = { ...RESTARTED, startedMs: performance.now() - 1_400 };
  assert.equal(await it.check(restarted, { ...PASS, took: { ms: 100 } }), "normal");
  assert.equal(await it.check(restarted), "error");
});

timerTest("maintenance: a start time that is inexact or far too early takes no excuse from a restart", async () => {
  for (const agoMs of [1_900, 3_600_000]) {
    await using it = await online();
    assert.equal(await it.check({ ...RESTARTED, startedMs: performance.now() - agoMs }), "nothing");
  }
});

timerTest("maintenance: Baton's own unfinished start job is no maintenance", async () => {
  await using it = await online(DEFAULT, "started");
  Object.assign(it.group, { phase: "activating", isUnfinished: (resource) => resource === "db" });
  it.watch.stepped();
  assert.deepEqual([await it.check(STARTING), it.lines], ["error", []]);
});

/** Returns for how many seconds the failures are withheld. */
async function secondsWithheld(it, health: ServiceHealth): Promise<number> {
  let seconds = 0;
  while (await it.check(health) === "nothing") seconds++;
  return seconds;
}

timerTest("maintenance: a cleanly stopped Windows service is left to its administrator", async () => {
  await using it = await online();
  for (let second = 0; second < 50; second++) assert.equal(await it.check(CLEANLY_STOPPED), "nothing");
  assert.partialDeepStrictEqual(it.watch.troubles(), [{ kind: "maintenance", message: "db was stopped" }]);
  assert.deepEqual([await it.check(RESTARTED), await it.check(RESTARTED, PASS)], ["nothing", "normal"]);
  assert.deepEqual(it.lines, ["maintenance-wait", "back"]);
  assert.equal(await it.check(CRASHED), "error");
});

timerTest("maintenance: a service that exits cleanly by mistake costs one minute, and not each time", async () => {
  await using it = await online();
  assert.equal(await secondsWithheld(it, CLEANLY_STOPPED), 60);
  assert.deepEqual(it.lines, ["maintenance-wait", "timeout"]);
  await it.check(RESTARTED, PASS);
  await sleep(30_000);
  assert.equal(await secondsWithheld(it, CLEANLY_STOPPED), 0);
  await it.check(RUNS, PASS);
  await sleep(600_000);
  assert.equal(await secondsWithheld(it, CLEANLY_STOPPED), 60);
});

timerTest(
  "maintenance: a stopped service also waits while another of its group changes, within the limit",
  async () => {
    await using it = await online();
    it.db.others = STARTING;
    assert.equal(await secondsWithheld(it, CLEANLY_STOPPED), 240);
  },
);

timerTest(
  "maintenance: a clean stop delays no recovery in progress, and nothing with maintenanceWait: 0s",
  async () => {
    await using recovering = await online();
    recovering.monitor.status = "error";
    assert.equal(await recovering.check(CLEANLY_STOPPED), "error");
    await using impatient = await online(NO_WAIT);
    assert.equal(await impatient.check(CLEANLY_STOPPED), "error");
  },
);
