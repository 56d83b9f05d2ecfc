/** While a group is frozen and thawed, the engine's view of its dead man's switch stays accurate. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { FrozenDefinitions } from "../../../core/agent/groups/frozen_definitions.ts";
import type { Watchdog } from "../../../core/agent/power/watchdog.ts";
import type { JournalEvent } from "../../../core/cluster/reasons/journal_events.ts";
import { down, recording, up, withOrders } from "../../unit/agent/group_orders_bench.ts";
import { FakeOs } from "../../unit/agent/helpers.ts";
import { inDirectory } from "../../kit/directory.ts";
import { until } from "../../kit/wait.ts";

const GUARDED = { type: "guarded", group: "g" };

Deno.test("a thaw finds the switch disarmed, even if the freeze has not reached the disk yet", async () => {
  const os = new FakeOs();
  os.disarmMs = 20;
  const disk = Promise.withResolvers<void>();
  const frozen = { save: () => disk.promise, forget: () => Promise.resolve() };
  await withOrders(
    recording([], ["app"]),
    async ({ order, orders, answers }) => {
      await order(up("app"));
      const freeze = orders.guard(false);
      await orders.guard(true);
      assert.deepEqual(answers.at(-1), GUARDED);
      disk.resolve();
      await freeze;
      assert.deepEqual([os.calls, os.armed], [["arm", "disarm", "arm"], 1]);
    },
    os,
    { frozen },
  );
});

/** A watchdog that can be made to refuse groups, or to keep them waiting. */
function controllableWatchdog() {
  let answer = () => Promise.resolve();
  const watchdog = { hold: () => answer(), release: () => {} } as unknown as Watchdog;
  return { watchdog, is: (next: () => Promise<void>) => void (answer = next) };
}

Deno.test("a switch that is armed without its watchdog is disarmed again, because the group stays frozen", async () => {
  const os = new FakeOs();
  const { watchdog, is } = controllableWatchdog();
  await withOrders(
    recording([], ["app"]),
    async ({ order, orders, answers }) => {
      await order(up("app"));
      await orders.guard(false);
      is(() => Promise.reject(new Error("it is busy")));
      await orders.guard(true);
      assert.deepEqual(answers.at(-1), { ...GUARDED, failure: { code: 99, message: "it is busy" } });
      assert.equal(os.armed, 0);
    },
    os,
    { watchdog },
  );
});

Deno.test("a stop that interrupts the arming of a switch proceeds under that switch", async () => {
  const os = new FakeOs();
  const { watchdog, is } = controllableWatchdog();
  await withOrders(
    recording(os.calls, ["app"]),
    async ({ order, orders, answers }) => {
      await order(up("app"));
      await orders.guard(false);
      os.calls.length = 0;
      is(() => new Promise(() => {}));
      const thaw = orders.guard(true);
      await until("the switch is armed", () => os.armed === 1);
      await Promise.all([thaw, order(down("app"))]);
      assert.deepEqual(os.calls, ["arm", "down app stop", "disarm"]);
      assert.equal(answers.some(({ type }) => type === "guarded"), false);
    },
    os,
    { watchdog },
  );
});

Deno.test("the group's definition is stored for as long as the group is frozen", () =>
  inDirectory(async (dir) => {
    const noted = async () => (await Array.fromAsync(Deno.readDir(dir))).map(({ name }) => name);
    await withOrders(
      recording([], ["app"]),
      async ({ order, orders }) => {
        await order(up("app"));
        await orders.guard(false);
        assert.deepEqual((await noted()).sort(), ["frozen.g.digest", "frozen.g.json"]);
        await orders.guard(true);
        assert.deepEqual(await noted(), [], "the group is thawed");
        await orders.guard(false);
        await orders.startupCleanup(new AbortController().signal);
        assert.deepEqual(await noted(), [], "nothing is left of the group");
      },
      new FakeOs(),
      { frozen: new FrozenDefinitions(dir, "server1") },
    );
  }));

Deno.test("a failure to store the definition is reported, and the group is frozen anyway", () =>
  inDirectory(async (dir) => {
    const reported: JournalEvent[] = [];
    const extras = {
      frozen: new FrozenDefinitions(join(dir, "gone"), "server1"),
      report: (journalEvent: JournalEvent) => reported.push(journalEvent),
    };
    await withOrders(
      recording([], ["app"]),
      async ({ os, order, orders }) => {
        await order(up("app"));
        await orders.guard(false);
        assert.deepEqual([os.armed, reported.map(({ kind }) => kind)], [0, ["freeze-not-noted"]]);
      },
      new FakeOs(),
      extras,
    );
  }));
