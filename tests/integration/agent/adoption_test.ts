/** A starting agent verifies whether a frozen group is still running, instead of guessing. */
import assert from "node:assert/strict";
import { Contexts } from "../../../core/agent/contexts.ts";
import { inspect, startUpGroup } from "../../../core/agent/groups/group_startup.ts";
import type { GroupConfig, MonitorConfig } from "../../../core/config/config.ts";
import type { Os } from "../../../core/os/os.ts";
import type { Verdict } from "../../../core/plugin/verdict.ts";
import { timerTest } from "../../unit/fake_clock.ts";
import { wordingOf } from "../../kit/wording.ts";

const wording = wordingOf(import.meta);
const quiet = { debug() {}, info() {}, warn() {} };
const never = new AbortController().signal;
const normal: Verdict = { status: "normal", message: "it runs" };
const silent: Verdict = { status: "unknown", code: 6, message: "no answer" };
const gone: Verdict = { status: "error", code: 5, message: "it is gone" };

function groupOf(): GroupConfig {
  const common = { group: "web", activateTimeoutMs: 1_000, deactivateTimeoutMs: 1_000, plugin: {} };
  const options = new Map([["server1", { ip: "10.0.0.9" }]]);
  return { name: "web", servers: ["server1"], resources: [{ ...common, name: "vip1", type: "vip", options }] } as never;
}

/** Inspects a frozen group whose monitor returns these verdicts in turn, repeating the last one. */
const inspected = (...verdicts: Verdict[]) => inspectedUntil(Infinity, verdicts);

/** Like `inspected`, but the group is thawed at check number `thaw`. */
async function inspectedUntil(thaw: number, verdicts: readonly Verdict[]) {
  const reported: string[] = [];
  let checks = 0;
  const monitor = {
    name: "vipw1",
    type: "vip",
    options: new Map(),
    timeoutMs: 1_000,
    recovery: { target: { kind: "resource", group: "web", resource: "vip1" } },
    plugin: { check: () => Promise.resolve(verdicts[Math.min(checks++, verdicts.length - 1)]) },
  } as unknown as MonitorConfig;
  const contexts = new Contexts("server1", {} as Os, { callTimeoutMs: 1 }, () => quiet, () => 0);
  const reportInconclusive = (name: string) => reported.push(name);
  const parts = {
    config: { monitors: [monitor] },
    contexts,
    signal: never,
    reportInconclusive,
    thawed: () => checks >= thaw,
  };
  const failure = (await inspect(groupOf().resources, parts))[0]?.failure;
  contexts.close();
  return { failure, looks: checks, told: reported };
}

Deno.test("adoption: a resource that passes its check is running; an inconclusive check is repeated", async () => {
  assert.deepEqual(await inspected(normal), { failure: undefined, looks: 1, told: [] });
  assert.deepEqual(await inspected(silent, gone, silent, normal), { failure: undefined, looks: 4, told: [] });
});

Deno.test("adoption: a resource counts as missing after several consecutive failed checks", async () => {
  const { failure, looks: checks } = await inspected(silent, gone);
  assert.deepEqual([failure, checks], [{ code: 5, message: "vip1: it is gone" }, 4]);
});

Deno.test("adoption: once the group is thawed, a resource counts as missing after some inconclusive checks", async (t) => {
  for (const [thaw, expected] of [[2, 10], [12, 12]] as const) {
    const { failure, looks: checks, told: reported } = await inspectedUntil(thaw, [silent]);
    assert.deepEqual([failure?.code, checks, reported], [6, expected, ["vip1"]]);
    await wording(t, failure!.message);
  }
});

timerTest(
  "adoption: an incomplete group is not cleaned up, and what is still missing is reported after the thaw",
  async () => {
    for (const isStartedByHand of [false, true]) {
      const thawMs = performance.now() + 5_000, thawed = () => performance.now() >= thawMs;
      const missing = [{ resource: groupOf().resources[0], failure: gone }], reports: unknown[] = [];
      let isHandled = false;
      const orders = {
        // The recovery of another resource comes first.
        get isUp() {
          return performance.now() > thawMs + 2_000;
        },
        hasHandled: () => isHandled,
        prepare() {},
        expectStarts() {},
        endExpectedStarts: () => reports.push("running"),
        startupCleanup: () => assert.fail("the group is stopped"),
      };
      await startUpGroup("web", orders as never, {
        switches: { runningPid() {}, waitUntilStopped: () => false, forget() {} },
        timing: () => ({ stopMs: 1_000, pauseMs: 100 }),
        resources: [],
        signal: never,
        handle: (event) => reports.push([event.missing, isHandled = orders.isUp]),
        frozen: {
          inspect: () => isStartedByHand && thawed() ? [] : missing,
          keepAddresses() {},
          thawed,
          isInForce: () => !thawed(),
          isResultAwaited: () => true,
        },
      } as never);
      assert.deepEqual(reports, [["vip1", false], ...isStartedByHand ? ["running"] : [["vip1", true]]]);
    }
  },
);
