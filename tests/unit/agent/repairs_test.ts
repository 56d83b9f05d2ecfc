/** Repairs in place: the engine's rule with the agent's runner. */
import assert from "node:assert/strict";
import { Monitors } from "../../../core/agent/monitors/monitors.ts";
import { delay } from "../../../core/base/deadline.ts";
import type { Reason } from "../../../core/cluster/reasons.ts";
import { AddressRepairs } from "../../../core/cluster/recovery/address_repairs.ts";
import { normal, type Verdict } from "../../../core/plugin/verdict.ts";
import { timerTest } from "../fake_clock.ts";
import { contextsOn, FakeOs, monitor } from "./helpers.ts";
import { sleep } from "../../kit/wait.ts";

const WRONG: Verdict = { status: "error", code: 8, symptom: "route-elsewhere", message: "it leads elsewhere" };
const RIGHT = normal("it leads here");

function bench(tolerated = 0) {
  const world = { route: RIGHT, isFrozen: false, isDenied: false, attempts: 0, lines: [] as Reason[] };
  const repairs = { group: "g", resource: "vip", symptoms: ["route-elsewhere"], tolerated };
  const { signal } = new AbortController();
  const config = monitor(() => Promise.resolve(world.route), { repairs, intervalMs: 60_000, timeoutMs: 10_000 });
  let counted: (verdict: Verdict) => void;
  const local = {
    get nowMs() {
      return performance.now();
    },
    log: (line: Reason) => world.lines.push(line),
    issueCommand: ({ monitor }) => monitors.repair(monitor),
  };
  const group = { name: "g", phase: "online", epoch: 7 };
  const rule = new AddressRepairs(new Map(), local, [group], { of: () => world.isFrozen ? { frozen: {} } : {} });
  const handle = (event) => {
    if (event.type === "repaired") return rule.recordRepair(config, event.tookMs);
    const verdict = rule.admit(config, event.verdict);
    if (!verdict) return;
    const { took: _took, timedOut: _timedOut, repair: _repair, ...found } = verdict;
    counted(found);
  };
  let monitors: Monitors;
  const repair = async () => {
    world.attempts += 1;
    await delay(200, signal);
    if (world.isDenied) throw new Error("denied");
    world.route = RIGHT;
    return true;
  };
  /** Runs one check, and returns the verdict that counts. */
  const check = async (route: Verdict) => {
    world.route = route;
    const contexts = contextsOn(new FakeOs());
    monitors = new Monitors([config], contexts, handle, { repair });
    monitors.run(config.name, true);
    const verdict = await new Promise<Verdict>((resolve) => counted = resolve);
    await monitors.close();
    contexts.close();
    return verdict;
  };
  return { world, check };
}

timerTest("repair: the first error is repaired, and the journal dates the outage", async () => {
  const { world, check } = bench();
  await check(RIGHT);
  await sleep(30_000);
  assert.deepEqual(await check(WRONG), RIGHT);
  assert.partialDeepStrictEqual(world.lines, [{ kind: "repaired", epoch: 7, passedAgoMs: 30_200, failedAgoMs: 200 }]);
});

timerTest("repair: none for an uncertain result, another symptom, or a frozen group", async () => {
  const { world, check } = bench();
  await check({ ...WRONG, status: "unknown" });
  await check({ ...WRONG, symptom: "address-gone" });
  world.isFrozen = true;
  assert.deepEqual(await check(WRONG), WRONG);
  assert.equal(world.attempts, 0);
});

timerTest("repair: explicit retries are tolerated first", async () => {
  const { check } = bench(1);
  for (const expected of [WRONG, RIGHT, WRONG, RIGHT]) assert.deepEqual(await check(WRONG), expected);
});

timerTest("repair: a failure leaves the error to the recovery, and is reported once", async () => {
  const { world, check } = bench();
  world.isDenied = true;
  assert.deepEqual([await check(WRONG), await check(WRONG), world.attempts], [WRONG, WRONG, 2]);
  assert.deepEqual(world.lines.map(({ kind }) => kind), ["repair-failed"]);
});

timerTest(
  "repair: an address that keeps being changed is a warning for an hour, and clients keep the address",
  async () => {
    const { world, check } = bench();
    for (const status of ["normal", "normal", "warning", "warning"]) assert.equal((await check(WRONG)).status, status);
    assert.equal(world.route, RIGHT);
    assert.match((await check(RIGHT)).message, /vip 4 times/);
    await sleep(3_600_000);
    assert.deepEqual(await check(RIGHT), RIGHT);
  },
);
