/** Tests starts whose processes Baton can't track. */
import assert from "node:assert/strict";
import { up, withOrders } from "./group_orders_bench.ts";
import { FakeOs, resource } from "./helpers.ts";
import { sleep } from "../../kit/wait.ts";
import { timerTest } from "../fake_clock.ts";
import service from "../../../plugins/service/resource.ts";

const PACKET = { from: "127.0.0.1", host: "127.0.0.1", port: 1, bytes: "" };
const KILLS_FIRST = { stopMs: 680, pauseMs: 1_000, killsFirst: true, stopTimeMs: 0 };
const guard = () => Promise.resolve([["stop"]]);

/**
 * Starts a resource that leaves these processes. Returns what is reported to the engine, the switch and the journal.
 */
async function started(one, members, timing = KILLS_FIRST) {
  const os = Object.assign(new FakeOs(), { serviceMembers: () => Promise.resolve(members) });
  const reported = [];
  const releases = { seal: () => [PACKET], fingerprint: () => "" };
  const extras = {
    mark: ":m:",
    releases,
    report: ({ kind, blindness: trackingGap }) => reported.push(`${kind} ${trackingGap?.kind}`),
  };
  let result;
  await withOrders(
    [one],
    async ({ order, orders, answers }) => {
      await order(up(one.name));
      orders.updateSwitch();
      const events = answers.map(({ type }) => type);
      result = { events, releases: os.calls.includes("settled"), told: reported, release: os.plans[0].release };
    },
    os,
    extras,
    timing,
  );
  return result;
}

const unit = resource("db", { guard, stopTraits: service.stopTraits });

Deno.test("a unit that holds its processes keeps the long lease, and its switch may release it", async () => {
  const { events, releases } = await started(unit, ["postgres (process 7)", "ssh (process 8)"]);
  assert.deepEqual([events, releases], [["activated"], true]);
});

for (const [kind, members] of [["client", ["docker (process 7)"]], ["no-member", []]]) {
  Deno.test(`a unit under another manager (${kind}) has no early release, and gets its stop time back`, async () => {
    const { events, releases, told: reported } = await started(unit, members);
    assert.deepEqual([events, releases], [["unseen", "activated"], false]);
    assert.deepEqual(reported, [`lease-shortened ${kind}`, `switch-blind ${kind}`]);
  });
}

Deno.test("such a unit keeps the lease that its stopTime gives it", async () => {
  const { events, releases } = await started(unit, [], { ...KILLS_FIRST, stopMs: 20_680, stopTimeMs: 20_000 });
  assert.deepEqual([events, releases], [["activated"], false]);
});

Deno.test("a resource that can confirm its stop needs no tracked process, and its release waits for that confirmation", async () => {
  const ocf = resource("db", {
    stopTraits: () => ({ fencedBy: "stop", programs: true, probed: true }),
    stopPlan: () => Promise.resolve({ stop: [["stop"]], probe: [["probe", "db"]] }),
  });
  const { releases, release } = await started(ocf, [], { stopMs: 3_970, pauseMs: 1_000 });
  assert.deepEqual([releases, JSON.parse(release.command.at(-1))], [true, [["probe", "db"]]]);
});

timerTest("a unit that stops being pausable for good gets its stop time back, but not during a restart", async () => {
  const fence = { unpausable: undefined, isSteady: true, refresh: () => Promise.resolve() };
  const os = Object.assign(new FakeOs(), {
    serviceMembers: () => Promise.resolve(["app (process 7)"]),
    serviceFence: () => fence,
  });
  await withOrders(
    [unit],
    async ({ order, orders, answers }) => {
      const eventsAfter = async (seconds) => {
        orders.updateSwitch();
        await sleep(1_000 * seconds);
        orders.updateSwitch();
        await sleep(1);
        return answers.map(({ type }) => type);
      };
      await order(up("db"));
      Object.assign(fence, { unpausable: "it runs docker", isSteady: false });
      assert.deepEqual(await eventsAfter(45), ["activated"]);
      fence.isSteady = true;
      assert.deepEqual(await eventsAfter(30), ["activated"]);
      assert.deepEqual(await eventsAfter(15), ["activated", "unseen"]);
      assert.deepEqual(await eventsAfter(45), ["activated", "unseen"]);
    },
    os,
    { mark: ":m:" },
    KILLS_FIRST,
  );
});

Deno.test("a unit that is down at the thaw keeps the long lease only if its start leaves processes", async () => {
  for (const [afterStart, isShortened] of [[["postgres (process 7)"], false], [[], true], [null, true]]) {
    let members = [];
    const os = Object.assign(new FakeOs(), { serviceMembers: () => Promise.resolve(members) });
    const thaw = async ({ order, orders, answers }) => {
      orders.expectStarts([unit]);
      await orders.guard(true);
      members = afterStart;
      if (afterStart) await order(up(unit.name));
      else orders.endExpectedStarts();
      assert.equal(answers.some(({ type }) => type === "unseen"), isShortened);
    };
    await withOrders([unit], thaw, os, { mark: ":m:" }, KILLS_FIRST);
  }
});
