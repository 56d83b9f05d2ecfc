/**
 * Adding, changing and removing an agent's monitors. Checks of one monitor never overlap, and an inactive monitor is
 * not checked.
 */
import assert from "node:assert/strict";
import { Monitors } from "../../../core/agent/monitors/monitors.ts";
import { trackProgram, watchPrograms } from "../../../core/os/programs.ts";
import type { MonitorConfig } from "../../../core/config/config.ts";
import { normal } from "../../../core/plugin/verdict.ts";
import { contextsOn, FakeOs, monitor } from "../../unit/agent/helpers.ts";
import { sleep, until } from "../../kit/wait.ts";
import { timerTest } from "../../unit/fake_clock.ts";

/** Returns checks that take a moment to end after an abort, and a record of their runs. */
function slowChecks() {
  const seen = { begun: 0, running: 0, most: 0 };
  const config = monitor(({ signal }) => {
    seen.begun++;
    seen.most = Math.max(seen.most, ++seen.running);
    return new Promise((_, reject) =>
      signal.addEventListener("abort", async () => {
        await sleep(50);
        seen.running--;
        reject(signal.reason);
      })
    );
  }, { timeoutMs: 60_000 });
  return { seen, config };
}

async function withMonitors(
  config: MonitorConfig,
  work: (monitors: Monitors, reported: string[]) => Promise<void>,
): Promise<void> {
  const contexts = contextsOn(new FakeOs());
  const reported: string[] = [];
  const monitors = new Monitors([config], contexts, (event) => {
    if (event.type === "verdict") reported.push(event.verdict.message);
  });
  try {
    await work(monitors, reported);
  } finally {
    await monitors.close();
    contexts.close();
  }
}

timerTest("stopping or removing a monitor waits for the check that is in flight", async () => {
  for (const end of [(all: Monitors) => all.close(), (all: Monitors) => all.remove("m")]) {
    const { seen, config } = slowChecks();
    await withMonitors(config, async (monitors) => {
      monitors.run("m", true);
      await until("a check is in flight", () => seen.running === 1);
      await end(monitors);
      assert.deepEqual(seen, { begun: 1, running: 0, most: 1 });
    });
  }
});

timerTest(
  "a changed monitor uses its new settings once the previous check is over, and keeps its last verdict",
  async () => {
    const { seen, config } = slowChecks();
    await withMonitors(monitor(() => Promise.resolve(normal("as before"))), async (monitors, reported) => {
      monitors.run("m", true);
      await until("it has said something", () => reported.length > 0);
      await monitors.change(config);
      assert.equal(monitors.checks["m"]?.verdict.message, "as before");
      await until("it is checked in the new way", () => seen.running === 1);
      let running: number | undefined;
      await monitors.change(monitor(() => {
        running ??= seen.running;
        return Promise.resolve(normal("in a third way"));
      }));
      await until("it is checked in the third way", () => reported.at(-1) === "in a third way");
      assert.equal(running, 0, "two ways at once");
    });
  },
);

timerTest(
  "a changed or added monitor is checked only if it is active",
  async () => {
    const { seen, config } = slowChecks();
    await withMonitors(monitor(() => Promise.resolve(normal("well"))), async (monitors, reported) => {
      await monitors.change(config);
      await sleep(20);
      assert.deepEqual([seen.begun, reported], [0, []]);
      await monitors.change({ ...config, name: "another" });
      monitors.add({ ...monitor(() => Promise.resolve(normal("another"))), name: "another" });
      assert.deepEqual(monitors.checks, { m: null, another: null });
      monitors.run("another", true);
      await until("it is checked", () => reported.includes("another"));
      await monitors.remove("another");
      assert.deepEqual(Object.keys(monitors.checks), ["m"]);
      const count = reported.length;
      await sleep(80);
      assert.equal(reported.length, count, "checked after it was removed");
    });
  },
);

timerTest(
  "of two overlapping changes the later one counts, and a monitor that is removed meanwhile is not checked again",
  async () => {
    const { seen, config } = slowChecks();
    await withMonitors(config, async (monitors, reported) => {
      monitors.run("m", true);
      await until("a check is in flight", () => seen.running === 1);
      const named = (message: string) => monitor(() => Promise.resolve(normal(message)));
      const changes = [monitors.change(named("first")), monitors.change(named("second"))];
      await Promise.all(changes);
      await until("it is checked", () => reported.length >= 2);
      assert.deepEqual([...new Set(reported)], ["second"]);
      const { seen: slow, config: last } = slowChecks();
      await monitors.change(last);
      await until("a check is in flight", () => slow.running === 1);
      const change = monitors.change(named("third"));
      await monitors.remove("m");
      await change;
      await sleep(20);
      assert.ok(!reported.includes("third"));
    });
  },
);

timerTest("a monitor whose change is in flight at shutdown is not checked afterwards", async () => {
  const { seen, config } = slowChecks();
  await withMonitors(config, async (monitors, reported) => {
    monitors.run("m", true);
    await until("a check is in flight", () => seen.running === 1);
    const change = monitors.change(monitor(() => Promise.resolve(normal("after the end"))));
    await monitors.close();
    await change;
    await sleep(20);
    assert.deepEqual(reported, []);
  });
});

timerTest("the programs of a check concern only the dead man's switch of the monitor's group", async () => {
  const reported = [];
  const ends = [":web:", ":db:"].map((mark) => watchPrograms({ mark, begun: () => reported.push(mark), ended() {} }));
  const config = monitor(() => {
    trackProgram(1).end();
    return Promise.resolve(normal("fine"));
  });
  config.recovery = { ...config.recovery, target: { group: "web" } };
  const contexts = contextsOn(new FakeOs());
  const monitors = new Monitors([config], contexts, () => {}, { markOf: (group) => `:${group}:` });
  monitors.run("m", true);
  await until("a check", () => reported.length > 0);
  await monitors.close();
  contexts.close();
  for (const end of ends) end();
  assert.deepEqual(new Set(reported), new Set([":web:"]));
});
