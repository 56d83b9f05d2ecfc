/**
 * Tests how in-place repairs of an address, and the closing of its connections, interleave with a group's start and
 * stop.
 */
import assert from "node:assert/strict";
import type { GroupOrder } from "../../../core/agent/groups/group_orders.ts";
import type { GroupOrdersExtras } from "../../../core/agent/groups/local_group.ts";
import { delay } from "../../../core/base/deadline.ts";
import { timerTest } from "../fake_clock.ts";
import { down, recording, selfFencing, up, withOrders } from "./group_orders_bench.ts";
import { FakeOs } from "./helpers.ts";
import { sleep } from "../../kit/wait.ts";

const RELEASING: GroupOrdersExtras = { mark: ":g:", releases: { seal: () => [{} as never], fingerprint: () => "1" } };

/** Runs `work` with an address that is up, and whose repair takes a second. */
function withAddress(work: Parameters<typeof withOrders>[1]): Promise<void> {
  const os = new FakeOs();
  const run = async ({ signal }: { signal: AbortSignal }) => {
    os.calls.push("repairing");
    await delay(1_000, signal);
    os.calls.push("repaired");
  };
  const started: typeof work = async (bench) => {
    assert.equal(await bench.orders.repair("ip", 5_000), false);
    await bench.order(up("ip"));
    bench.orders.updateSwitch();
    os.calls.length = 0;
    await work(bench);
  };
  return withOrders(recording(os.calls, ["ip"], { repair: { symptoms: [], run } }), started, os, RELEASING);
}

timerTest(
  "the dead man's switch may not release the group during a repair",
  () =>
    withAddress(async ({ os, orders }) => {
      await Promise.all([orders.repair("ip", 5_000), sleep(500).then(() => orders.updateSwitch())]);
      orders.updateSwitch();
      assert.deepEqual(os.calls, ["unsettled", "repairing", "repaired", "settled"]);
    }),
);

timerTest(
  "a planned stop waits for a repair, and allows no further one",
  () =>
    withAddress(async ({ os, orders, order }) => {
      const results = await Promise.all([orders.repair("ip", 5_000), order(down("ip")), orders.repair("ip", 5_000)]);
      assert.deepEqual(results, [true, undefined, false]);
      assert.deepEqual(os.calls, ["unsettled", "repairing", "repaired", "down ip stop", "disarm"]);
    }),
);

timerTest("self-fencing aborts a repair without waiting", () =>
  withAddress(async ({ orders, order }) => {
    const aborted = assert.rejects(orders.repair("ip", 5_000), /superseded/);
    await sleep(100);
    const startedMs = performance.now();
    await Promise.all([order(selfFencing(1_500)), aborted]);
    assert.equal(performance.now(), startedMs);
  }));

timerTest("nothing is repaired after the switch has fired", () =>
  withAddress(async ({ os, orders }) => {
    os.fire();
    await sleep(1);
    assert.equal(await orders.repair("ip", 5_000), false);
  }));

timerTest("connections are closed by planned stops, unless their service stays up", async () => {
  const because = (cause: string) => ({ ...down("ip"), cause }) as GroupOrder;
  const cases: [names: string[], stop: GroupOrder, staysUp: number, closes: boolean][] = [
    [["app", "ip"], because("move"), 0, true],
    [["app", "ip"], because("failover"), 0, true],
    [["ip"], because("stop"), 0, true],
    [["app", "ip"], because("recover"), 0, true],
    [["app", "ip"], because("recover"), 1, false],
    [["ip"], because("recover"), 0, false],
    [["ip"], selfFencing(1_500), 0, false],
  ];
  for (const [names, stop, staysUp, closes] of cases) {
    const seen: boolean[] = [];
    const resources = recording([], names, {
      deactivate: ({ disconnects = false }) => Promise.resolve(void seen.push(disconnects)),
    });
    await withOrders(
      resources,
      async ({ order }) => {
        for (const one of [...names.map((name) => up(name)), stop]) await order(one);
      },
      new FakeOs(),
      { staysUp: () => staysUp },
    );
    assert.deepEqual(seen, [closes], JSON.stringify([names, stop, staysUp]));
  }
});

timerTest("in a restart, a service's dependents stop while clients still reach its address", async () => {
  const cases: [cause: string, staysUp: number, expected: string[]][] = [
    ["recover", 0, ["prepare shop", "down ip recover"]],
    ["recover", 1, ["down ip recover"]],
    ["recover", 0, ["down ip recover"], { kind: "monitor-error", condition: "hung" }],
    ["move", 0, ["down ip move"]],
  ];
  for (const [cause, staysUp, expected, why] of cases) {
    const calls: string[] = [];
    const app = recording([], ["app"], {
      stopTraits: () => ({ fencedBy: "stop", occupies: { kind: "service", name: "shop" } }),
    });
    const prepareRestart = (service: string) => {
      calls.push(`prepare ${service}`);
      return Promise.reject(new Error("a failure must not prevent the restart"));
    };
    await withOrders(
      [...app, ...recording(calls, ["ip"])],
      async ({ order }) => {
        for (const one of [up("app"), up("ip"), { ...down("ip"), cause } as GroupOrder]) await order(one);
      },
      Object.assign(new FakeOs(), { prepareRestart }),
      { staysUp: () => staysUp, why: () => why },
    );
    assert.deepEqual(calls.slice(1), expected);
  }
});
