/** Tests the work that runs concurrently with a group's start and stop to shorten a failover. */
import assert from "node:assert/strict";
import { delay, until as unlessAborted } from "../../../core/base/deadline.ts";
import { timerTest } from "../fake_clock.ts";
import { down, selfFencing, up, withOrders } from "./group_orders_bench.ts";
import { FakeOs, resource } from "./helpers.ts";
import { sleep, until } from "../../kit/wait.ts";

const LONG = { activateTimeoutMs: 240_000, deactivateTimeoutMs: 240_000 };
const told = (answers) =>
  answers.map(({ type, resource, unfinished, failure }) => [type, resource, unfinished ?? failure?.message]);
const untilAborted = (actions, name) => (signal) =>
  delay(240_000, signal).finally(() => actions.push(`${name} aborted`));

Deno.test("preactivation: it runs once, concurrently with the start, and its result is used by one start only", async () => {
  const actions = [];
  const resources = [
    resource("app", { activate: () => until("it has begun", () => actions.length > 0) }, LONG),
    resource("ip", {
      preactivate: () => Promise.resolve(actions.push("preactivate") > 0),
      activate: async ({ preactivated }) => void actions.push(await preactivated),
    }, LONG),
  ];
  await withOrders(resources, async ({ order }) => {
    for (const one of [{ ...up("app"), preactivates: ["ip"] }, { ...up("app"), preactivates: ["ip"] }]) {
      await order(one);
    }
    await order(up("ip"));
    await order(up("ip"));
    assert.deepEqual(actions, ["preactivate", true, false]);
  });
});

Deno.test("preactivation: if it fails, or a stop follows it, the start does all the work itself", async () => {
  const [actions, results] = [[], [() => Promise.reject(new Error("no interface")), () => Promise.resolve(true)]];
  const resources = [
    resource("app", {}, LONG),
    resource("ip", {
      preactivate: () => results.shift()(),
      activate: async ({ preactivated }) => void actions.push(await preactivated),
    }, LONG),
  ];
  await withOrders(resources, async ({ order, answers }) => {
    const first = { ...up("app"), preactivates: ["ip"] };
    for (const one of [first, up("ip"), first, down("app"), up("app"), up("ip")]) await order(one);
    assert.deepEqual([actions, answers.filter(({ failure }) => failure)], [[false, false], []]);
  });
});

Deno.test("preactivation: after a failed start, the release waits for a change in the cloud", async () => {
  const [actions, answer] = [[], Promise.withResolvers()];
  let calls;
  const preactivate = async ({ signal }) => {
    const succeeded = calls.sent("g");
    await unlessAborted(answer.promise, signal);
    succeeded();
    actions.push("the route is changed");
    return true;
  };
  const app = {
    activate: () => Promise.reject(new Error("no")),
    deactivate: () => Promise.resolve(void actions.push("down")),
  };
  await withOrders([resource("app", app, LONG), resource("ip", { preactivate }, LONG)], async (bench) => {
    calls = bench.cloudCalls;
    await bench.order({ ...up("app"), preactivates: ["ip"] });
    const stop = bench.order(down("app"));
    await until("the service is down", () => actions.length > 0);
    await sleep(50);
    assert.deepEqual(told(bench.answers), [["activated", "app", "no"]]);
    answer.resolve();
    await stop;
    assert.deepEqual([actions, bench.answers.length], [["down", "the route is changed"], 2]);
  });
});

for (const [name, stop] of [["a stop", down("app")], ["self-fencing", selfFencing(200_000)]]) {
  Deno.test(`${name} aborts a probe and the announcements`, async () => {
    const actions = [];
    const resources = [
      resource("app", {
        activate: ({ afterwards }) => Promise.resolve(afterwards(untilAborted(actions, "announcing"))),
      }, LONG),
      resource("ip", { preactivate: ({ signal }) => untilAborted(actions, "probe")(signal) }, LONG),
    ];
    await withOrders(resources, async ({ order }) => {
      await order({ ...up("app"), preactivates: ["ip"] });
      assert.deepEqual(actions, []);
      await order(stop);
      assert.deepEqual(actions.toSorted(), ["announcing aborted", "probe aborted"]);
    });
  });
}

/** Runs `work` once the service listens and the address is up, while the job of the service still runs. */
function whileUnfinished(work, mayExtendStart = undefined) {
  const [actions, job] = [[], Promise.withResolvers()];
  const resources = [
    resource("app", {
      activate({ listening, signal }) {
        listening.notify();
        return unlessAborted(job.promise, signal).finally(() => actions.push("the job ends"));
      },
    }, LONG),
    resource("ip", { deactivate: () => Promise.resolve(void actions.push("down ip")) }, LONG),
  ];
  return withOrders(
    resources,
    async (bench) => {
      const start = bench.order(up("app"));
      await until("the service listens", () => bench.answers.length > 0);
      await bench.order(up("ip"));
      assert.deepEqual(told(bench.answers.splice(0)), [["activated", "app", true], ["activated", "ip", undefined]]);
      await work({ ...bench, said: actions, job, start });
    },
    new FakeOs(),
    { readyPort: ({ name }) => name === "app" ? 80 : undefined, mayExtendStart },
  );
}

Deno.test("unfinished start: the end of its job is reported, also a failure", async () => {
  for (const failure of [undefined, "ExecStartPost has failed"]) {
    await whileUnfinished(async ({ job, start, answers }) => {
      if (failure) job.reject(new Error(failure));
      else job.resolve();
      await start;
      assert.deepEqual(told(answers), [["start-finished", "app", failure]]);
    });
  }
});

Deno.test("unfinished start: a graceful stop waits for the job, and serves the clients meanwhile", () =>
  whileUnfinished(async ({ order, job, start, said: actions, answers }) => {
    const stop = order(down("ip"));
    await sleep(50);
    job.resolve();
    await Promise.all([start, stop]);
    assert.deepEqual([actions, told(answers)], [["the job ends", "down ip"], [["deactivated", "ip", undefined]]]);
  }));

timerTest("unfinished start: its timeout is extended while the engine allows that, up to five times", async () => {
  for (const [allowedMs, endsMs] of [[0, 240_000], [300_000, 300_000], [Infinity, 1_200_000]]) {
    const beganMs = performance.now();
    await whileUnfinished(async ({ start, answers }) => {
      await sleep(endsMs - 2_000);
      assert.deepEqual(answers, []);
      await sleep(4_000);
      assert.partialDeepStrictEqual(answers, [{ type: "start-finished", failure: { timedOut: true } }]);
      await start;
    }, () => performance.now() - beganMs < allowedMs);
  }
});

Deno.test("unfinished start: self-fencing does not wait for the job", () =>
  whileUnfinished(async ({ order, start, answers }) => {
    await Promise.all([start, order(selfFencing(200_000))]);
    assert.deepEqual(told(answers).at(-1), ["emergency-stopped", undefined, undefined]);
    assert.ok(!answers.some(({ type }) => type === "start-finished"));
  }));

Deno.test("early probe: the start relies on it, but a route waits for the lease", async () => {
  const actions = [];
  const address = (name, fencedBy) =>
    resource(name, {
      stopTraits: () => ({ fencedBy }),
      preactivate: () => Promise.resolve(actions.push(`preactivate ${name}`) > 0),
      activate: async ({ preactivated }) => void actions.push(`${name} ${await preactivated}`),
    }, LONG);
  const resources = [resource("app", {}, LONG), address("ip", "address"), address("vip", "routed-address")];
  await withOrders(resources, async ({ order, orders }) => {
    orders.probeEarly();
    await sleep(0);
    assert.deepEqual(actions, ["preactivate ip"]);
    for (const one of [{ ...up("app"), preactivates: ["ip", "vip"] }, up("ip"), up("vip")]) await order(one);
    assert.deepEqual(actions, ["preactivate ip", "preactivate vip", "ip true", "vip true"]);
  });
});

Deno.test("early probe: one that was answered is repeated, and none runs ahead of a user's program", async () => {
  for (const [app, expected] of [[{}, [false, true]], [{ stopTraits: () => ({ programs: true }) }, [false]]]) {
    const results = [];
    const ip = {
      stopTraits: () => ({ fencedBy: "address" }),
      preactivate: () => Promise.resolve(results[results.push(results.length > 0) - 1]),
      activate: async ({ preactivated }) => void await preactivated,
    };
    await withOrders([resource("app", app, LONG), resource("ip", ip, LONG)], async ({ order, orders }) => {
      orders.probeEarly();
      for (const one of [{ ...up("app"), preactivates: ["ip"] }, up("ip")]) await order(one);
      assert.deepEqual(results, expected);
    });
  }
});
