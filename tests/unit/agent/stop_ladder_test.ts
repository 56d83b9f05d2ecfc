/** The ladder of a graceful stop, on a fake clock: when a service is awaited, killed, or reported as failed. */
import assert from "node:assert/strict";
import { LadderRun } from "../../../core/agent/groups/ladder_run.ts";
import { bounded, delay, remainingMs } from "../../../core/base/deadline.ts";
import { stopPolicyOf } from "../../../core/config/stop_policy.ts";
import { timerTest } from "../fake_clock.ts";
import { resource } from "./helpers.ts";

/** Stops a fake service, and returns what happened at which second. All times in `facts` are seconds. */
async function stop(facts, signal = new AbortController().signal) {
  const { stopsAt = Infinity, worksUntil = 0, allows = Infinity, awaitedAt = 0, latest = Infinity } = facts;
  const [beganMs, steps] = [performance.now(), []];
  const now = () => (performance.now() - beganMs) / 1_000;
  const note = (step) => steps.push(`${step} ${Math.floor(now())}`);
  let [isDead, asks] = [false, 0];
  const kill = (step) => (note(step), isDead = !facts.isImmortal, true);
  const config = resource("db", {}, { deactivateTimeoutMs: 120_000, ...facts.config });
  const failure = await new LadderRun({
    policy: stopPolicyOf(config, 1, facts.isHung ?? false),
    target: {
      hasProcesses: true,
      inspect: facts.inspect ?? (() =>
        Promise.resolve({
          pids: facts.pids?.(now()) ?? [7],
          isComplete: !facts.isHidden,
          killable: [7],
          stopping: now() < allows ? [now() < (facts.nextPartAt ?? Infinity) ? "db.service" : "part.service"] : [],
          forbidsKill: facts.forbidsKill ?? false,
        })),
      // It flushes its log every three seconds.
      ioOf: () =>
        Promise.resolve({
          diskBytes: 120_000 * Math.floor(now() / 3) + 1e7 * Math.min(now(), worksUntil),
          readBytes: 0,
        }),
      describe: () => Promise.resolve(isDead ? "" : "db (7) sleeping"),
      async end(_untilMs, within) {
        if (facts.exitsAt === undefined) return false;
        while (now() < facts.exitsAt) await delay(250, within);
        return isDead = true;
      },
      kill: () => kill("kill"),
      killAll: () => Promise.resolve(!facts.isUnreachable && kill("kill-all")),
    },
    ask: (limit) =>
      bounded(limit, 1e9, async (within) => {
        const isFirst = asks++ === 0;
        while (!isDead && now() < stopsAt) await delay(250, within);
        assert.ok(remainingMs(within) > 0 && remainingMs(within) <= 120_000, "the rest of the stop knows its time");
        if (facts.fails && isFirst) throw new Error("status 1");
      }).then(() => undefined, (cause) => ({ cause, message: cause.message })),
    isAwaited: () => now() >= awaitedAt,
    latestMs: () => beganMs + 1_000 * latest,
    report: ({ processes }) => assert.ok(processes || facts.inspect, "the states are read before the kill"),
  }, signal).run();
  note(failure ? failure.isSpared ? "spared" : "failed" : "down");
  return steps.join(", ");
}

const [HUNG, ALONE] = [{ isHung: true }, { awaitedAt: Infinity }];
const BLIND = { inspect: () => Promise.resolve(undefined) };
const AT_TIMEOUT = "kill-all 120, down 120";
const workers = (now) => [7, 8, 28, 48, 68, 88, 108, 128].filter((pid) => pid === 7 || pid > now);
const CASES = {
  "a hung service is killed": [HUNG, "kill 10, down 10"],
  "a hung service is killed without a standby": [{ ...HUNG, ...ALONE }, "kill 10, down 10"],
  "a hung service gets the time in which it works": [{ ...HUNG, worksUntil: 40 }, "kill 50, down 50"],
  "the workers of a hung service gain it no time": [{ ...HUNG, pids: workers }, "kill 10, down 10"],
  "each part gets its own time": [{ ...HUNG, nextPartAt: 7.2 }, "kill 17, down 17"],
  "an explicit timeout is kept": [{ ...HUNG, config: { explicitStopTimeout: true } }, AT_TIMEOUT],
  "a unit that forbids kills gets the timeout": [{ ...HUNG, ...ALONE, forbidsKill: true }, AT_TIMEOUT],
  "killAfter overrides both": [
    { ...HUNG, forbidsKill: true, config: { explicitStopTimeout: true, killAfterMs: 2_000 } },
    "kill 2, down 2",
  ],
  "a final action replaces the kill": [{ ...HUNG, ...ALONE, config: { explicitFinalAction: true } }, "failed 120"],
  "onTimeout replaces the kill": [{ ...HUNG, config: { deactivateStallAction: "reboot" } }, "failed 120"],
  "a retry comes before the kill": [{ config: { deactivateRetries: 1 } }, "failed 120"],
  "without samples, the timeout applies": [{ ...HUNG, ...BLIND }, AT_TIMEOUT],
  "hidden work is no evidence of a hang": [{ ...HUNG, isHidden: true }, AT_TIMEOUT],
  "a sample that hangs barely delays the kill": [
    { ...HUNG, inspect: () => new Promise(() => {}) },
    "kill-all 121, down 121",
  ],
  "a healthy service gets its timeout": [{}, AT_TIMEOUT],
  "I/O extends a stop, even beyond an hour": [{ worksUntil: 3_700, stopsAt: 3_700 }, "down 3700"],
  "exits extend a stop": [{ pids: workers }, "kill-all 158, down 158"],
  "short-lived children extend nothing": [{ pids: (now) => [7, 100 + now] }, AT_TIMEOUT],
  "no extension exceeds what the unit allows": [{ ...ALONE, worksUntil: 500, allows: 90 }, "spared 120"],
  "an explicit timeout is not extended": [{ ...ALONE, config: { explicitStopTimeout: true } }, AT_TIMEOUT],
  "a stop that nobody awaits is extended": [{ ...ALONE, stopsAt: 140, allows: 135 }, "down 140"],
  "that extension ends after an hour": [ALONE, "kill-all 3600, down 3600"],
  "that extension ends when a standby waits": [{ awaitedAt: 200 }, "kill-all 200, down 200"],
  "an extension ends before the agent is killed": [{ worksUntil: 900, latest: 480 }, "kill-all 480, down 480"],
  "a timer alone kills nothing that nobody awaits": [{ ...ALONE, ...BLIND }, "spared 120"],
  "a failed stop is followed by a kill": [{ fails: true, stopsAt: 1 }, "kill-all 1, down 1"],
  "a daemon that outlasts its failed stop command is not killed": [
    { fails: true, stopsAt: 60, exitsAt: 90 },
    "down 90",
  ],
  "that daemon gets only the rest of the timeout": [{ fails: true, stopsAt: 60, exitsAt: 150 }, AT_TIMEOUT],
  "a hung daemon does not get it": [{ ...HUNG, fails: true, stopsAt: 1, exitsAt: 90 }, "kill-all 1, down 1"],
  "a stop that the kill has made fail is repeated": [{ ...HUNG, fails: true, isUnreachable: true }, "kill 10, down 10"],
  "a kill that can't fence is a failure": [{ isUnreachable: true }, "failed 120"],
  "a kill without effect is a failure": [{ isImmortal: true }, "kill-all 120, failed 180"],
};

for (const [name, [facts, expected]] of Object.entries(CASES)) {
  timerTest(`stop ladder: ${name}`, async () => assert.equal(await stop(facts), expected));
}

timerTest("stop ladder: a newer order ends it without a kill", async () => {
  const order = new AbortController();
  setTimeout(() => order.abort(), 5_000);
  assert.equal(await stop(HUNG, order.signal), "failed 5");
});
