/** Tests which checks are told that a late answer is a failure. */
import assert from "node:assert/strict";
import { monitorPartsOf } from "../../../core/agent/monitors/monitor_parts.ts";
import { Monitors } from "../../../core/agent/monitors/monitors.ts";
import { timerTest } from "../fake_clock.ts";
import { contextsOn, FakeOs, monitor } from "./helpers.ts";
import { sleep } from "../../kit/wait.ts";

timerTest("a timeout is strict under `healthy`, and if it is explicitly recovered", async () => {
  const cases = [
    { onTimeout: "recover", expected: true },
    { onUnknown: "recover", expected: true },
    { isListed: true, expected: true },
    { onTimeout: "recover", hasDefaultOnTimeout: true },
    { onTimeout: "warn", onUnknown: "recover" },
    {},
  ];
  for (const { expected, isListed, hasDefaultOnTimeout, ...policy } of cases) {
    const seen = new Set(), contexts = contextsOn(new FakeOs());
    const config = monitor(({ hasStrictTimeout }) => {
      seen.add(hasStrictTimeout);
      return Promise.resolve({ status: "normal", message: "" });
    }, { hasDefaultOnTimeout });
    config.recovery = { ...config.recovery, ...policy };
    const groups = [{ healthy: { monitors: [isListed ? config.name : "other"] } }];
    const { hasStrictTimeout } = monitorPartsOf({ contexts, config: () => ({ groups }) }, {});
    const monitors = new Monitors([config], contexts, () => {}, { hasStrictTimeout });
    monitors.run(config.name, true);
    await sleep(100);
    await monitors.close();
    contexts.close();
    assert.deepEqual([...seen], [expected]);
  }
});
