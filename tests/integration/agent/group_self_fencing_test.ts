import assert from "node:assert/strict";
import { Fault } from "../../../core/base/fault.ts";
import { down, recording, selfFencing, unabortable, up, withOrders } from "../../unit/agent/group_orders_bench.ts";
import { FakeOs, resource } from "../../unit/agent/helpers.ts";
import { sleep, until } from "../../kit/wait.ts";
import { timerTest } from "../../unit/fake_clock.ts";

timerTest("a command that was superseded while it waited for the disk is not executed", async () => {
  const calls: string[] = [];
  await withOrders(recording(calls, ["app"]), async ({ orders, answers }) => {
    const early = orders.ticket();
    const late = orders.ticket();
    await orders.execute(selfFencing(500), late);
    await orders.execute(up("app"), early);
    assert.deepEqual(calls, ["down app emergency-stop"]);
    assert.deepEqual(answers.map(({ type }) => type), ["self-fenced", "emergency-stopped"]);
  });
});

timerTest(
  "self-fencing aborts what is in flight, removes all addresses first, and stops the rest in reverse order",
  async () => {
    const calls: string[] = [];
    const resources = recording(calls, ["ip1", "disk", "ip2", "app"]);
    resources[3]!.plugin.activate = ({ signal }) =>
      new Promise((_, reject) => signal.addEventListener("abort", () => reject(signal.reason)));
    await withOrders(resources, async ({ order, answers, os }) => {
      for (const name of ["ip1", "disk", "ip2"]) await order(up(name));
      calls.length = 0;
      const hanging = order(up("app"));
      await sleep(5);
      await Promise.all([order(selfFencing(1_000)), hanging]);
      assert.deepEqual(calls, [
        "down ip2 emergency-stop",
        "down ip1 emergency-stop",
        "down app emergency-stop",
        "down disk emergency-stop",
      ]);
      assert.deepEqual(answers.at(-1), { type: "emergency-stopped", group: "g", epoch: 1 });
      await until("disarmed", () => os.armed === 0);
    });
  },
);

timerTest("self-fencing reports within its budget even if everything ignores its signal", async () => {
  for (const budgetMs of [200, 500]) {
    const ignoringAbort = ["ip", "disk", "app"].map((name) =>
      resource(name, { address: name === "ip", activate: unabortable(400), deactivate: unabortable(2 * budgetMs) })
    );
    await withOrders(ignoringAbort, async ({ order, answers }) => {
      void order(up("app"));
      await sleep(5);
      const startedMs = performance.now();
      await order(selfFencing(budgetMs));
      const tookMs = performance.now() - startedMs;
      assert.ok(tookMs <= budgetMs, `${tookMs} of ${budgetMs} ms`);
      const { failure } = answers[0] as { failure: { message: string } };
      for (const name of ["ip", "disk", "app"]) assert.ok(failure.message.includes(`${name}: `), failure.message);
    });
  }
});

timerTest("an address that hangs does not keep the rest of a group alive", async () => {
  const calls: string[] = [];
  const resources = [resource("ip", { address: true, deactivate: unabortable(500) }), ...recording(calls, ["app"])];
  await withOrders(resources, async ({ order, answers }) => {
    await order(selfFencing(400));
    assert.deepEqual(calls, ["down app emergency-stop"]);
    assert.match((answers[0] as { failure: { message: string } }).failure.message, /^ip: no response/);
  });
});

timerTest("incomplete self-fencing keeps the switch armed", async () => {
  const os = new FakeOs();
  const app = resource("app", {
    deactivate: () => Promise.reject(new Fault(1, "it hangs", { remedy: "kill it" })),
    guard: () => Promise.resolve([["off"]]),
  });
  await withOrders([app], async ({ order, answers }) => {
    await order(up("app"));
    await order(selfFencing(300));
    assert.deepEqual((answers.at(-1) as { failure: unknown }).failure, {
      code: 99,
      message: "app: it hangs; kill it",
    });
    assert.equal(os.armed, 1);
  }, os);
});

timerTest(
  "the result of self-fencing does not wait for the switch, and the next activation arms a new one",
  async () => {
    const os = new FakeOs();
    os.disarmMs = 300;
    await withOrders(recording([], ["app"]), async ({ order, answers }) => {
      await order(up("app"));
      const startedMs = performance.now();
      await order(selfFencing(1_000));
      assert.equal(performance.now(), startedMs);
      assert.deepEqual(answers.at(-1), { type: "emergency-stopped", group: "g", epoch: 1 });
      await order(up("app", 2));
      assert.deepEqual(os.calls, ["arm", "disarm", "arm"]);
      assert.equal(os.armed, 1);
    }, os);
  },
);

timerTest("an activation that is aborted while the switch is being armed never begins", async () => {
  const os = new FakeOs();
  os.armMs = 150;
  const calls: string[] = [];
  await withOrders(recording(calls, ["app"]), async ({ order }) => {
    const first = order(up("app"));
    await sleep(10);
    await Promise.all([order(selfFencing(1_000)), first]);
    await sleep(200);
    assert.deepEqual(calls, ["down app emergency-stop"]);
  }, os);
});

timerTest(
  "a resource that starts late, because its activation ignored the abort, is stopped before self-fencing reports",
  async () => {
    let on = false;
    const late = resource("app", {
      activate: unabortable(300, () => on = true),
      deactivate: () => Promise.resolve(void (on = false)),
    });
    await withOrders([late], async ({ order, answers }) => {
      void order(up("app"));
      await sleep(5);
      await order(selfFencing(1_000));
      assert.deepEqual(answers, ["self-fenced", "emergency-stopped"].map((type) => ({ type, group: "g", epoch: 1 })));
      assert.equal(on, false);
      await sleep(350);
      assert.equal(on, false);
    });
  },
);

timerTest("a resource does not count as stopped while its activation is still running", async () => {
  const late = resource("app", { activate: unabortable(900) }, { activateTimeoutMs: 20, deactivateTimeoutMs: 100 });
  await withOrders([late], async ({ order, answers }) => {
    await order(up("app"));
    await order(down("app"));
    await order(selfFencing(200));
    for (const answer of answers.slice(1)) {
      assert.match((answer as { failure: { message: string } }).failure.message, /a start of app .*still running/);
    }
    assert.equal(answers.length, 3);
  });
});

timerTest(
  "if self-fencing is repeated while the first attempt hangs, the second reports, and the switch is held throughout",
  async () => {
    const os = new FakeOs();
    let hangs = true;
    const app = resource("app", {
      deactivate: () => hangs ? unabortable(1_500)() : Promise.resolve(),
      guard: () => Promise.resolve([["off"]]),
    });
    await withOrders([app], async ({ order, answers }) => {
      await order(up("app"));
      const first = order(selfFencing(1_000));
      await sleep(200);
      hangs = false;
      await order(selfFencing(3_000));
      assert.deepEqual(answers.at(-1), { type: "emergency-stopped", group: "g", epoch: 1 });
      await first;
      assert.equal(answers.filter(({ type }) => type === "emergency-stopped").length, 1);
      await until("disarmed", () => os.armed === 0);
    }, os);
  },
);

timerTest("self-fencing that a majority turns into a normal stop lifts the switch's deadline first", async () => {
  const os = new FakeOs(), calls = [];
  const spawn = os.deadMansSwitch.bind(os);
  os.deadMansSwitch = async (plan) => ({ ...await spawn(plan), calm: () => calls.push("calm") });
  const deactivate = ({ reason }) => unabortable(300, () => calls.push(reason))();
  await withOrders(recording([], ["app"], { deactivate }), async ({ order }) => {
    await order(up("app"));
    const fencing = order(selfFencing(1_000));
    await sleep(50);
    assert.deepEqual([os.hurried, calls], [1, []]);
    await Promise.all([fencing, order({ ...down("app"), confirmed: true })]);
    assert.deepEqual(calls, ["calm", "emergency-stop"], "the running stop finishes, and is not repeated");
  }, os);
});
