import assert from "node:assert/strict";
import { type CheckTiming, MonitorRunner } from "../../../core/agent/monitors/monitor_runner.ts";
import type { MonitorConfig } from "../../../core/config/config.ts";
import { Fault } from "../../../core/base/fault.ts";
import { normal, type Verdict } from "../../../core/plugin/verdict.ts";
import { contextsOn, FakeOs, monitor } from "../../unit/agent/helpers.ts";
import { sleep, until } from "../../kit/wait.ts";
import { timerTest } from "../../unit/fake_clock.ts";

/** Runs a monitor until `count` verdicts are there. */
async function verdictsOf(config: MonitorConfig, count: number): Promise<Verdict[]> {
  const verdicts: Verdict[] = [];
  const contexts = contextsOn(new FakeOs());
  const runner = new MonitorRunner(config, contexts, (name, verdict) => {
    assert.equal(name, "m");
    verdicts.push(verdict);
  });
  runner.run(true);
  await until("verdicts", () => verdicts.length >= count);
  assert.deepEqual(runner.latest?.verdict, verdicts.at(-1));
  await runner.close();
  contexts.close();
  return verdicts;
}

timerTest("a check begins each interval, however long the one before took", async () => {
  const starts: number[] = [];
  await verdictsOf(
    monitor(async () => {
      starts.push(performance.now());
      await sleep(starts.length % 2 === 0 ? 30 : 1);
      return normal("well");
    }, { intervalMs: 60, timeoutMs: 1_000 }),
    6,
  );
  assert.deepEqual(starts.slice(0, 6).map((ms) => ms - starts[0]!), [0, 60, 120, 180, 240, 300]);
});

timerTest("checks never overlap, and do not pile up behind a slow one", async () => {
  let running = 0;
  let count = 0;
  const startedMs = performance.now();
  await verdictsOf(
    monitor(async () => {
      assert.equal(++running, 1);
      await sleep(50);
      running -= 1;
      count += 1;
      return normal("well");
    }, { intervalMs: 10, timeoutMs: 1_000 }),
    4,
  );
  assert.ok(count <= (performance.now() - startedMs) / 50);
});

timerTest(
  "a check without an answer in time is unknown with code 6, whether it honours its signal or not",
  async () => {
    const honoursSignal = ({ signal }: { signal: AbortSignal }) =>
      new Promise<never>((_, reject) => signal.addEventListener("abort", () => reject(signal.reason)));
    for (const check of [honoursSignal, () => new Promise<never>(() => {})]) {
      const [verdict] = await verdictsOf(monitor(check, { timeoutMs: 20 }), 1);
      assert.equal(verdict!.status, "unknown");
      assert.equal(verdict!.code, 6);
      assert.match(verdict!.message, /^Timeout occurred: no response within 20 ms/);
    }
  },
);

timerTest("an uncaught refused connection is an error only under a resource's check", async () => {
  const config = monitor(() => Promise.reject(new Fault(5, "refused", { symptom: "connection-refused" })));
  assert.equal((await verdictsOf(config, 1))[0]!.status, "unknown");
  assert.equal((await verdictsOf({ ...config, checks: { group: "g", resource: "r" } }, 1))[0]!.status, "error");
});

timerTest("a check that throws is unknown with code 99, a fault with its own code, and checking goes on", async () => {
  const thrown = [new TypeError("oh no"), new Fault(5, "refused"), "a string"];
  const [first, second, third] = await verdictsOf(
    monitor(() => {
      throw thrown.shift() ?? new Error("more");
    }, { intervalMs: 5 }),
    3,
  );
  assert.deepEqual([first!.status, first!.code], ["unknown", 99]);
  assert.match(first!.message, /oh no/);
  assert.deepEqual([second!.status, second!.code, second!.message], ["unknown", 5, "refused"]);
  assert.deepEqual([third!.status, third!.code], ["unknown", 99]);
});

timerTest("an invalid verdict never reaches the engine", async () => {
  for (const value of [undefined, null, 7, {}, { status: "fine", message: "" }, { status: "normal" }]) {
    const [verdict] = await verdictsOf(monitor(() => Promise.resolve(value as unknown as Verdict)), 1);
    assert.deepEqual([verdict!.status, verdict!.code], ["unknown", 99]);
    assert.match(verdict!.message, /"fake" .*\bstatus\b.*\bmessage\b/);
  }
});

timerTest("the first check waits for the start delay", async () => {
  const startedMs = performance.now();
  await verdictsOf(monitor(() => Promise.resolve(normal("")), { startDelayMs: 80 }), 1);
  assert.ok(performance.now() - startedMs >= 79);
});

timerTest("a monitor stops promptly in the middle of a check, reports nothing more, and starts again", async () => {
  const contexts = contextsOn(new FakeOs());
  const reports: string[] = [];
  let checks = 0;
  const runner = new MonitorRunner(
    monitor(({ signal }) => {
      checks += 1;
      return new Promise((resolve, reject) => {
        if (checks > 1) resolve(normal(`check ${checks}`));
        signal.addEventListener("abort", () => reject(signal.reason));
      });
    }, { intervalMs: 10, timeoutMs: 60_000 }),
    contexts,
    (_, { message }) => reports.push(message),
  );
  runner.run(true);
  runner.run(true);
  await until("the first check", () => checks === 1);
  runner.run(false);
  runner.run(true);
  await until("a report", () => reports.length >= 2);
  assert.equal(reports[0], "check 2");
  const startedMs = performance.now();
  await runner.close();
  assert.equal(performance.now(), startedMs);
  const count = reports.length;
  await sleep(30);
  assert.equal(reports.length, count);
  await runner.close();
  contexts.close();
});

timerTest("closing waits for the check of a monitor that was stopped just before", async () => {
  const contexts = contextsOn(new FakeOs());
  let ended = false;
  let begun = false;
  const runner = new MonitorRunner(
    monitor(({ signal }) => {
      begun = true;
      return new Promise((_, reject) =>
        signal.addEventListener("abort", () =>
          setTimeout(() => {
            ended = true;
            reject(signal.reason);
          }, 40))
      );
    }, { timeoutMs: 60_000 }),
    contexts,
    () => {},
  );
  runner.run(true);
  await until("the check", () => begun);
  runner.run(false);
  await runner.close();
  assert.equal(ended, true);
  contexts.close();
});

timerTest("the engine learns how long a check took, and whether it ended in time", async () => {
  const contexts = contextsOn(new FakeOs());
  const seen: CheckTiming[] = [];
  let checks = 0;
  const runner = new MonitorRunner(
    monitor(() => ++checks === 1 ? new Promise<never>(() => {}) : Promise.resolve(normal("")), {
      intervalMs: 5,
      timeoutMs: 300,
    }),
    contexts,
    (_name, _verdict, check) => seen.push(check),
  );
  runner.run(true);
  await until("two checks", () => seen.length >= 2);
  await runner.close();
  contexts.close();
  const [late, quick] = seen;
  assert.equal(late?.timedOut, true);
  assert.ok(late.took.ms >= 300 && late.took.ofMs === 300);
  assert.equal(quick?.timedOut, false);
  assert.ok(quick.took.ms < late.took.ms);
});

timerTest("the local probe runs between the checks, even while a check waits for a cloud API", async () => {
  const reported: Verdict[] = [];
  const contexts = contextsOn(new FakeOs());
  let [here, checks] = [true, 0];
  const look = (): Promise<Verdict> =>
    Promise.resolve(here ? normal("it is here") : { status: "error", code: 7, message: "it is gone" });
  const check = async ({ signal }: { signal: AbortSignal }): Promise<Verdict> => {
    checks++;
    // The second check waits for the cloud until its timeout.
    if (checks === 2) await new Promise((resolve) => signal.addEventListener("abort", resolve));
    return normal(`check ${checks}`);
  };
  const config = monitor(check, { intervalMs: 600, timeoutMs: 60_000 });
  const watched = { ...config, plugin: { ...config.plugin, look } };
  const runner = new MonitorRunner(watched, contexts, (_, verdict) => reported.push(verdict), { localProbeMs: 20 });
  runner.run(true);
  await until("the first check", () => reported.length === 1);
  await sleep(100);
  assert.equal(reported.length, 1, "what is well on this machine is no verdict");
  here = false;
  await until("looks that count", () => reported.filter(({ message }) => message === "it is gone").length >= 2);
  assert.equal(runner.latest?.verdict.message, "it is gone");
  await until("the check that waits", () => checks === 2);
  const before = reported.length;
  await until("checks continue", () => reported.length > before + 1);
  await runner.close();
  contexts.close();
  assert.ok(reported.slice(1).every(({ message }) => message === "it is gone" || message === "check 2"));
});

timerTest("when the local probe passes after a failure, a full check follows", async () => {
  const reported: string[] = [];
  const contexts = contextsOn(new FakeOs());
  let here = false;
  const config = monitor(() => Promise.resolve(normal("all of it is well")), { intervalMs: 3_600_000 });
  const look = (): Promise<Verdict> =>
    Promise.resolve(here ? normal("it is here") : { status: "error", code: 7, message: "it is gone" });
  const runner = new MonitorRunner(
    { ...config, plugin: { ...config.plugin, look } },
    contexts,
    (_, { message }) => reported.push(message),
    { localProbeMs: 10 },
  );
  runner.run(true);
  await until("a failed probe", () => reported.at(-1) === "it is gone");
  here = true;
  await until("the check", () => reported.at(-1) === "all of it is well");
  assert.equal(reported.filter((message) => message === "all of it is well").length, 2);
  await runner.close();
  contexts.close();
});

timerTest("a cloud monitor's local probe runs within seconds, not at the monitor's interval", async () => {
  const contexts = contextsOn(new FakeOs());
  const config = monitor(() => Promise.resolve(normal("well")), { intervalMs: 30_000 });
  let probes = 0;
  const look = () => Promise.resolve(normal(`look ${++probes}`));
  const runner = new MonitorRunner({ ...config, plugin: { ...config.plugin, look } }, contexts, () => {});
  const startedMs = performance.now();
  runner.run(true);
  await until("the first probe", () => probes === 1);
  const passedMs = performance.now() - startedMs;
  await runner.close();
  contexts.close();
  assert.ok(passedMs >= 5_000 && passedMs <= 5_005, `it took ${passedMs} ms`);
});

timerTest(
  "checks are frequent while a start waits for the monitor, and then return to the normal interval",
  async () => {
    const starts: number[] = [];
    const contexts = contextsOn(new FakeOs());
    const config = monitor(() => (starts.push(performance.now()), Promise.resolve(normal("well"))), {
      intervalMs: 60_000,
    });
    const runner = new MonitorRunner(config, contexts, () => starts.length === 60 && runner.run(true));
    runner.run(true, true);
    await sleep(100_000);
    await runner.close();
    contexts.close();
    const gaps = starts.slice(1).map((ms, index) => Math.round(ms - starts[index]!));
    assert.deepEqual([gaps[0], gaps[58], ...gaps.slice(59)], [25, 1_000, 60_000]);
  },
);

timerTest("an event brings forward the checks up to the first error, and no later one", async () => {
  const [contexts, statuses] = [contextsOn(new FakeOs()), []];
  let isHealthy = true;
  const config = monitor(() => Promise.resolve(isHealthy ? normal("well") : { status: "error", message: "gone" }), {
    intervalMs: 60_000,
    retries: 1,
    followsEvents: true,
  });
  const ended = Promise.withResolvers();
  config.plugin.events = async function* () {
    for (isHealthy of [true, false, false]) {
      await sleep(10);
      yield;
    }
    ended.resolve();
  };
  const runner = new MonitorRunner(config, contexts, (_, { status }) => statuses.push(status));
  runner.run(true);
  await ended.promise;
  await runner.close();
  contexts.close();
  assert.deepEqual(statuses, ["normal", "error", "error"]);
});

timerTest("an event brings forward the remaining checks if a regular check has failed first", async () => {
  const [contexts, statuses] = [contextsOn(new FakeOs()), []];
  const check = () => Promise.resolve({ status: "error", message: "gone" });
  const config = monitor(check, { intervalMs: 60_000, retries: 1, followsEvents: true });
  config.plugin.events = async function* () {
    yield await sleep(10);
  };
  const runner = new MonitorRunner(config, contexts, (_, { status }) => statuses.push(status));
  runner.run(true);
  await sleep(100);
  await runner.close();
  contexts.close();
  assert.deepEqual(statuses, ["error", "error"]);
});
