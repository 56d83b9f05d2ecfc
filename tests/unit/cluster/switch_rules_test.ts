import assert from "node:assert/strict";
import { fireSwitch, firingDeadlineMs } from "../../../core/cluster/stopping/switch_rules.ts";
import { sleep } from "../../kit/wait.ts";
import { timerTest } from "../fake_clock.ts";

const TIMES = { sharesMs: 500, poolMs: 8_000, stopTimeMs: 0, killsFirst: true, overtimeMs: 100, commands: 1 };

/** Fires a dead man's switch whose stop attempts all fail after 10 ms. Returns its actions. */
function failing(report, { mayTakePowerAction = true, isFenced = false } = {}) {
  const log: string[] = [];
  const port = {
    nowMs: () => performance.now(),
    after(ms, then) {
      const timer = setTimeout(then, ms);
      return () => clearTimeout(timer);
    },
    run({ mode, budgetMs }, fenced, done) {
      log.push(`${mode} ${budgetMs}`);
      if (isFenced) fenced();
      setTimeout(() => done(false), 10);
    },
    cleanUp: (_ms, done) => (log.push("clean up"), setTimeout(done)),
    lastResort: mayTakePowerAction ? (done) => (log.push("power"), setTimeout(done)) : undefined,
  };
  const state = { hurried: false, fenced: false, ...report, deadlineMs: performance.now() + report.inMs };
  return { log, firing: fireSwitch(TIMES, state, port, (isDown) => log.push(`down ${isDown}`)) };
}

timerTest("a switch retries with twice the time until its deadline, and then takes the last resort", async () => {
  const { log } = failing({ inMs: 620 });
  await sleep(5_000);
  const runs = ["graceful 620", "kill 200", "kill 400", "kill 800", "power", "kill 1600"];
  assert.deepEqual(log, [...runs, "clean up", "down false"]);
});

timerTest("a group that the agent or the executor has fenced causes no power action", async () => {
  const all = [failing({ inMs: -1, hurried: true, fenced: true }), failing({ inMs: 300 }, { isFenced: true })];
  await sleep(5_000);
  for (const { log } of all) assert.deepEqual([log.includes("power"), log.at(-1)], [false, "down false"]);
});

timerTest("without a last resort, a switch retries once", async () => {
  const { log } = failing({ inMs: 60_000 }, { mayTakePowerAction: false });
  await sleep(1_000);
  assert.deepEqual(log, ["graceful 8500", "kill 200", "clean up", "down false"]);
});

timerTest("a deadline only moves forwards, and a cancelled switch starts nothing", async () => {
  const { log, firing } = failing({ inMs: 500 });
  firing.postpone(performance.now() + 2_000);
  firing.postpone(performance.now() + 100);
  await sleep(1_900);
  firing.cancel();
  const before = [...log];
  await sleep(5_000);
  assert.deepEqual([log, log.includes("power")], [before, false]);
});

Deno.test("only a switch whose machine has slept counts its deadline from now", () => {
  const deadline = (report, mayEndMachine = true) =>
    firingDeadlineMs(TIMES, { hurried: false, fenced: false, deadlineMs: 1_000, ...report }, mayEndMachine, 900);
  assert.deepEqual([deadline({}), deadline({ deadlineMs: 1_200 }), deadline({ deadlineMs: 0 })], [1_400, 1_200, 9_400]);
  assert.deepEqual([deadline({ hurried: true }), deadline({}, false)], [1_000, 1_000]);
});
