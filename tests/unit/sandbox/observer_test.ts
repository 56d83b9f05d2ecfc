import assert from "node:assert/strict";
import type { Machine } from "../../../sandbox/demo/machine.ts";
import { Observer } from "../../../sandbox/demo/observer.ts";
import { sleep } from "../../kit/wait.ts";
import { timerTest } from "../fake_clock.ts";

timerTest("demo: the longest outage counts, and a late observer has seen none", async (clock) => {
  let up = true;
  const machine = { name: "server1", appRuns: () => up, addresses: () => [], pids: [] } as unknown as Machine;
  const observer = new Observer({
    kind: "eip",
    machines: [machine],
    machine: () => machine,
    target: () => "server1",
  });
  const isDown = async (ms: number) => {
    up = false;
    await sleep(ms);
    up = true;
    await sleep(50);
  };
  observer.start();
  try {
    await sleep(50);
    // The observer does not run meanwhile.
    clock.jump(150);
    await sleep(50);
    assert.equal(observer.takeLongest(), null);
    await isDown(300);
    await isDown(60);
    assert.ok(observer.ended!.mostMs < 290, "the latest one");
    const { leastMs, mostMs } = observer.takeLongest()!;
    assert.ok(mostMs >= 290 && leastMs <= mostMs && leastMs > 200, `${leastMs} to ${mostMs} ms`);
    assert.equal(observer.takeLongest(), null);
  } finally {
    observer.stop();
  }
});
