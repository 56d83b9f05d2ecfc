/** How self-fencing uses its group's time limits, and the ordinary stop that may replace it. */
import assert from "node:assert/strict";
import { delay } from "../../../core/base/deadline.ts";
import { Contexts } from "../../../core/agent/contexts.ts";
import { GroupSwitch } from "../../../core/agent/groups/dead_mans_switch.ts";
import { startUpGroup } from "../../../core/agent/groups/group_startup.ts";
import { InheritedSwitch } from "../../../core/agent/groups/inherited_switch.ts";
import { powerMs } from "../../../core/cluster/stopping/stop_budget.ts";
import { down, selfFencing, up, withOrders } from "../../unit/agent/group_orders_bench.ts";
import { FakeOs, group, quiet, resource } from "../../unit/agent/helpers.ts";
import { sleep } from "../../kit/wait.ts";
import { timerTest } from "../../unit/fake_clock.ts";

const FORCED = { leaseMs: 8_300, pauseMs: 1_000, stopMs: 680, stopTimeMs: 0, killsFirst: true };
const POOLED = { ...FORCED, stopMs: 20_680, stopTimeMs: 20_000 };
const signal = new AbortController().signal;

/** Resources whose stops take the given times, in start order. */
function slow(calls: string[], times: Record<string, number>) {
  return Object.entries(times).map(([name, ms]) =>
    resource(name, {
      address: name === "ip",
      guard: () => Promise.resolve([["off", name]]),
      kill: () => Promise.resolve((calls.push(`kill ${name}`), [])),
      async deactivate({ signal }) {
        calls.push(`stop ${name}`);
        await delay(ms, signal);
        calls.push(`${name} is down`);
      },
    }, { deactivateTimeoutMs: 60_000 })
  );
}

timerTest("one stop may use all of the stop time, and leaves the others their shares", async () => {
  for (const [timing, budgetMs] of [[POOLED, 20_510], [{ ...POOLED, stopMs: 23_970, killsFirst: false }, 22_977]]) {
    const calls: string[] = [];
    await withOrders(
      slow(calls, { disk: 10, db: 19_900 }),
      async ({ order, answers }) => {
        await order(selfFencing(budgetMs));
        assert.deepEqual([calls, answers[0].failure], [
          ["stop db", "db is down", "stop disk", "disk is down"],
          undefined,
        ]);
      },
      new FakeOs(),
      {},
      timing,
    );
  }
});

timerTest("a stop that outlasts the stop time is killed and retried within the budget", async () => {
  const calls: string[] = [];
  await withOrders(
    slow(calls, { db: 30_000 }),
    async ({ order, answers }) => {
      const startedMs = performance.now();
      await order(selfFencing(20_510));
      assert.ok(performance.now() - startedMs <= 20_510);
      assert.deepEqual(calls, ["stop db", "kill db", "stop db"]);
      assert.match(answers[0].failure.message, /^db: no response/);
    },
    new FakeOs(),
    {},
    POOLED,
  );
});

timerTest(
  "without time for a graceful stop, the kill comes at once, and the stop gets the remaining time to confirm it",
  async () => {
    const calls: string[] = [];
    await withOrders(
      slow(calls, { web: 10, db: 400, ip: 300 }),
      async ({ order, answers }) => {
        await order(selfFencing(510));
        assert.deepEqual(calls.slice(0, 4), ["stop ip", "kill db", "kill web", "stop db"]);
        assert.equal(answers[0].failure, undefined);
      },
      new FakeOs(),
      {},
      FORCED,
    );
  },
);

timerTest("after a confirmation no stop is cut off, and none runs twice", async () => {
  const calls: string[] = [];
  await withOrders(
    slow(calls, { disk: 10, db: 10_000, web: 10 }),
    async ({ order, answers, os }) => {
      await order(up("disk"));
      calls.length = 0;
      const stopping = order(selfFencing(3_000));
      await sleep(100);
      for (const name of ["web", "db", "disk"]) await order({ ...down(name), confirmed: true });
      await stopping;
      assert.deepEqual(calls, ["web", "db", "disk"].flatMap((name) => [`stop ${name}`, `${name} is down`]));
      assert.deepEqual([answers.length, answers.filter(({ failure }) => failure), os.killed], [4, [], []]);
    },
    new FakeOs(),
    { mark: ":g:" },
  );
});

timerTest("a stop that was left to finish is aborted by the next self-fencing", async () => {
  const calls: string[] = [];
  await withOrders(slow(calls, { db: 10_000, ip: 5_000 }), async ({ order }) => {
    const orders = [order(selfFencing(3_000))];
    await sleep(500);
    orders.push(order({ ...down("ip"), confirmed: true }));
    await sleep(100);
    await Promise.all([...orders, order(selfFencing(3_000))]);
    await sleep(20_000);
    assert.deepEqual(calls.filter((line) => line.endsWith("is down")), []);
  });
});

/** Returns the armed switch of a group on two servers, and the deadline updates that it receives. */
async function armed(extras, servers = ["server1", "server2"]) {
  const [updates, lease, os] = [[] as string[], { leftMs: 8_000 }, new FakeOs()];
  const machine = {
    powerCommands: (action) => [["end", action]],
    deadMansSwitch: async (plan) => ({ ...await os.deadMansSwitch(plan), deadline: (ms) => updates.push(`by ${ms}`) }),
  };
  const contexts = new Contexts("server1", machine as never, { callTimeoutMs: 1 }, () => quiet, () => lease.leftMs);
  const none = () => Promise.resolve();
  const switches = {
    add: none,
    forget: none,
    filesOf: () => ({}),
    reasonFileOf: () => undefined,
    postpone: (_g, _pid, ms) => updates.push(`later ${ms}`),
  };
  const config = { ...group(...slow([], { db: 1 })), servers };
  const guard = new GroupSwitch(config, contexts, () => POOLED, { switches, mayTakePowerAction: true, ...extras });
  await guard.arm(signal);
  return { guard, told: updates, lease, os, [Symbol.asyncDispose]: () => guard.disarm().then(() => contexts.close()) };
}

timerTest("a switch has the last resort only where the agent has it, and another server may take over", async () => {
  const resortOf = async (...parts) => {
    await using bench = await armed(...parts);
    return bench.os.plans[0].lastResort;
  };
  assert.deepEqual(await resortOf({ emergencyStop: "reboot" }), {
    action: "reboot",
    ways: [["end", "reboot"]],
    otherWays: [["end", "shutdown"]],
    withinMs: 170,
  });
  assert.equal(await resortOf({ mayTakePowerAction: false }), undefined);
  assert.equal(await resortOf({ emergencyStop: "stop-service" }), undefined);
  assert.equal(await resortOf({}, ["server1"]), undefined);
});

timerTest("only a lease moves the deadline, and a confirmation replaces a switch that has fired", async () => {
  await using bench = await armed({});
  const { guard, told: updates, lease, os } = bench;
  lease.leftMs = -1;
  const release = guard.holdOff();
  await sleep(10_000);
  guard.updateLease();
  os.fire();
  await sleep(1);
  release();
  assert.deepEqual(updates, ["by 29510"]);
  lease.leftMs = 7_000;
  await guard.followLeaseAgain(signal);
  assert.deepEqual([updates.slice(1), os.calls], [["later 28510", "by 28510"], ["arm", "arm", "disarm"]]);
});

timerTest("an inherited switch keeps the time for the last resort of a short lease", async () => {
  await using bench = await armed({ usualStopMs: () => 1_490 });
  const updates = [];
  const inherited = Object.create(InheritedSwitch.prototype, {
    fired: { value: new Promise(() => {}) },
    alive: { value() {} },
    disarm: { value() {} },
    deadline: { value: (ms) => updates.push(ms) },
  });
  await bench.guard.disarm();
  bench.lease.leftMs += 1_000;
  bench.guard.inherit(inherited);
  assert.deepEqual(updates, [9_000 + POOLED.pauseMs + POOLED.stopMs - powerMs(1_490)]);
});

timerTest(
  "a new agent extends an inherited switch's deadline while votes confirm it, and trusts the switch's result",
  async () => {
    for (const isDown of [true, false]) {
      const [startedMs, deadlines, cleanups] = [performance.now(), [], []];
      const sinceMs = () => performance.now() - startedMs;
      const switches = {
        runningPid: () => Promise.resolve(sinceMs() < 9_000 ? 7 : undefined),
        waitUntilStopped: (_group, ms) => sleep(ms).then(() => isDown),
        postpone: (_group, pid, ms) => Promise.resolve(deadlines.push([pid, sinceMs() + ms])),
        forget: () => Promise.resolve(),
      };
      const orders = {
        startupCleanup: (_signal, mayBeUp) => Promise.resolve(void cleanups.push(mayBeUp)),
        prepare() {},
      };
      await startUpGroup("g", orders as never, {
        switches,
        timing: () => FORCED,
        // Confirmed after 1 s and 2 s, and no more.
        leaseLeftMs: () => sinceMs() < 1_000 ? -Infinity : (sinceMs() < 2_000 ? 9_000 : 10_000) - sinceMs(),
        holds: () => true,
        booted: Promise.resolve(false),
        resources: [],
        signal,
        handle() {},
      } as never);
      assert.deepEqual([deadlines.map(([pid, ms]) => [pid, Math.round(ms)]), cleanups], [[[7, 10_510], [7, 11_510]], [
        !isDown,
      ]]);
    }
  },
);

timerTest("a new agent without votes leaves an inherited switch the previous agent's lease and stop time", async () => {
  const endMs = performance.now() + POOLED.leaseMs + POOLED.pauseMs + POOLED.stopMs;
  let cleanedUpMs = 0;
  const switches = {
    runningPid: () => Promise.resolve(performance.now() < endMs ? 7 : undefined),
    waitUntilStopped: (_group, ms) => sleep(ms).then(() => true),
  };
  const orders = { startupCleanup: () => Promise.resolve(void (cleanedUpMs = performance.now())), prepare() {} };
  await startUpGroup("g", orders as never, {
    ...{ switches, timing: () => FORCED, stopTimeMs: 20_000, leaseLeftMs: () => -Infinity, holds: () => true },
    ...{ booted: Promise.resolve(false), resources: [], signal, handle() {} },
  } as never);
  assert.ok(cleanedUpMs >= endMs);
});
