import assert from "node:assert/strict";
import { withRepair } from "../../../core/agent/groups/repairs.ts";
import { pause } from "../../../core/base/deadline.ts";
import type { Reason } from "../../../core/cluster/reasons.ts";
import type { PluginContext } from "../../../core/plugin/contract.ts";
import { normal, type Verdict } from "../../../core/plugin/verdict.ts";
import { timerTest } from "../fake_clock.ts";
import { monitor, sleep } from "./helpers.ts";

const WRONG: Verdict = { status: "error", code: 8, symptom: "route-elsewhere", message: "it leads elsewhere" };
const RIGHT = normal("it leads here");

function bench(tolerated = 0) {
  const world = { route: RIGHT, isFrozen: false, isDenied: false, attempts: 0, lines: [] as Reason[] };
  const repairs = { group: "g", resource: "vip", symptoms: ["route-elsewhere"], tolerated };
  const { signal } = new AbortController();
  const { plugin } = withRepair(monitor(() => Promise.resolve(world.route), { repairs }), {
    epoch: () => world.isFrozen ? undefined : 7,
    async repair() {
      world.attempts += 1;
      await pause(200, signal);
      if (world.isDenied) throw new Error("denied");
      world.route = RIGHT;
      return true;
    },
    record: (lines) => world.lines.push(...lines),
  });
  const check = (route: Verdict) => {
    world.route = route;
    return plugin.check({ signal } as PluginContext);
  };
  return { world, check };
}

timerTest("repair: the first sighting is repaired, and the journal dates the outage", async () => {
  const { world, check } = bench();
  await check(RIGHT);
  await sleep(30_000);
  assert.equal(await check(WRONG), RIGHT);
  assert.partialDeepStrictEqual(world.lines, [{ kind: "repaired", epoch: 7, passedAgoMs: 30_200, failedAgoMs: 200 }]);
});

timerTest("repair: none for an uncertain result, another symptom, or a frozen group", async () => {
  const { world, check } = bench();
  await check({ ...WRONG, status: "unknown" });
  await check({ ...WRONG, symptom: "address-gone" });
  world.isFrozen = true;
  assert.equal(await check(WRONG), WRONG);
  assert.equal(world.attempts, 0);
});

timerTest("repair: explicit retries are tolerated first", async () => {
  const { check } = bench(1);
  for (const expected of [WRONG, RIGHT, WRONG, RIGHT]) assert.equal(await check(WRONG), expected);
});

timerTest("repair: a failure leaves the error to the recovery, and is reported once", async () => {
  const { world, check } = bench();
  world.isDenied = true;
  assert.deepEqual([await check(WRONG), await check(WRONG), world.attempts], [WRONG, WRONG, 2]);
  assert.deepEqual(world.lines.map(({ kind }) => kind), ["repair-failed"]);
});

timerTest("repair: a tug of war is a warning for an hour, and clients keep the address", async () => {
  const { world, check } = bench();
  for (const status of ["normal", "normal", "warning", "warning"]) assert.equal((await check(WRONG)).status, status);
  assert.equal(world.route, RIGHT);
  assert.match((await check(RIGHT)).message, /had to restore the AWS settings of vip 4 times/);
  await sleep(3_600_000);
  assert.equal(await check(RIGHT), RIGHT);
});
