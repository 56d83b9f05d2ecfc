import { AsyncLocalStorage } from "node:async_hooks";
import assert from "node:assert/strict";
import { type Clock, SystemClock } from "../../../core/agent/clock.ts";
import { Driver, type DriverPorts } from "../../../core/agent/driver.ts";
import { type DurableState, emptyDurableState } from "../../../core/cluster/votes/durable.ts";
import { Engine } from "../../../core/cluster/engine.ts";
import type { Command, Event, Output } from "../../../core/cluster/events.ts";
import { info } from "../../../core/cluster/reasons.ts";
import { TIMING_PRESETS } from "../../../core/cluster/timing.ts";
import { heartbeatOf } from "../../unit/agent/helpers.ts";
import { sleep, until } from "../../kit/wait.ts";
import { timerTest } from "../../unit/fake_clock.ts";
import { catchUp } from "../../../core/base/stalls.ts";

/** A fake engine that returns these outputs in order. */
function scripted(...outputs: Partial<Output>[]) {
  const events: Event[] = [];
  const engine = {
    step(event: Event, nowMs: number): Output {
      events.push(event);
      return { commands: [], reasons: [], wakeMs: nowMs + 60_000, ...outputs.shift() };
    },
  };
  return { engine: engine as unknown as Engine, events };
}

/** Driver ports that record their calls. The test completes disk writes by hand. */
function ports(more: Partial<DriverPorts> = {}) {
  const calls: string[] = [];
  const writes: { resolve(): void; reject(error: Error): void }[] = [];
  const own: DriverPorts = {
    clock: { nowMs: () => performance.now(), suspendedMs: () => 0 },
    save: (state) =>
      new Promise((resolve, reject) => {
        calls.push(`save ${state.voteRecords.g?.epoch}`);
        writes.push({ resolve, reject });
      }),
    send: (heartbeat) => calls.push(`heartbeat ${heartbeat.sequence}`),
    accept: (command) => {
      calls.push(`accept ${command.do}`);
      return () => calls.push(command.do);
    },
    record: (reasons) => reasons.forEach((reason) => calls.push(`note ${reason.kind}`)),
    stepped: () => {},
    onDiskFailure: (error) => calls.push(`disk: ${(error as Error).message}`),
    ...more,
  };
  return { said: calls, writes, own };
}

const state = (epoch: number): DurableState => ({
  ...emptyDurableState(),
  voteRecords: { g: { epoch, holder: null, won: false, released: false } },
});
const write = (number: number) => ({ number, state: state(number) });

const activate: Command = { do: "activate", group: "g", resource: "r", epoch: 1, cause: "start", attempt: 1 };
const selfFencing: Command = { do: "emergency-stop", group: "g", epoch: 1, budgetMs: 100 };
const power: Command = { do: "power", action: "shutdown", reason: { kind: "leaves", server: "x" } };
const exit: Command = { do: "exit", reason: { kind: "leaves", server: "x" } };
const tick: Event = { type: "tick" };
const settle = () => sleep(0);

timerTest(
  "catching up runs a step only if it is overdue, never within another step, and in the driver's own context",
  async () => {
    const { engine, events } = scripted({ wakeMs: 100 }, { wakeMs: 200 });
    const scope = new AsyncLocalStorage();
    const scopes: unknown[] = [];
    let [nowMs, stallMs] = [0, 0];
    const stepped = () => {
      scopes.push(scope.getStore());
      nowMs += stallMs;
      catchUp();
    };
    const driver = new Driver(engine, ports({ clock: { nowMs: () => nowMs, suspendedMs: () => 0 }, stepped }).own);
    const stepsAfterCatchUp = () => (scope.run("a start", catchUp), events.length);
    driver.handle(tick);
    nowMs = 99;
    assert.equal(stepsAfterCatchUp(), 1);
    [nowMs, stallMs] = [100, 5_000];
    assert.equal(stepsAfterCatchUp(), 2);
    assert.equal(stepsAfterCatchUp(), 3, "a step that has stalled leaves the next one overdue");
    assert.equal(stepsAfterCatchUp(), 3);
    assert.deepEqual(scopes, [undefined, undefined, undefined]);
    await driver.stop();
  },
);

timerTest("nothing waits for the disk: the engine is notified when a write completes", async () => {
  const { engine, events } = scripted(
    {
      persist: write(1),
      heartbeat: heartbeatOf("s", 1),
      commands: [activate],
      reasons: [info({ kind: "released", group: "g" })],
    },
    { heartbeat: heartbeatOf("s", 2) },
    { persist: write(2), commands: [exit] },
  );
  const { said: calls, writes, own } = ports();
  const driver = new Driver(engine, own);
  driver.handle(tick);
  driver.handle(tick);
  assert.deepEqual(calls.splice(0), [
    "note released",
    "save 1",
    "accept activate",
    "heartbeat 1",
    "activate",
    "heartbeat 2",
  ]);
  assert.deepEqual(events.splice(0), [tick, tick]);
  writes[0]!.resolve();
  await settle();
  assert.deepEqual(events.splice(0), [{ type: "written", number: 1 }]);
  assert.deepEqual(calls.splice(0), ["save 2", "accept exit", "exit"]);
  writes[1]!.resolve();
  await driver.stop();
});

timerTest("an overdue step counts as late, even if another event triggers it before its timer", async () => {
  const { engine } = scripted({ wakeMs: 100 }, { wakeMs: 600 }, { wakeMs: 900 });
  let nowMs = 0;
  const { own } = ports({ clock: { nowMs: () => nowMs, suspendedMs: () => 0 } });
  const driver = new Driver(engine, own);
  for (nowMs of [0, 350, 500]) driver.handle(tick);
  const { count, sumMs, within } = driver.times.lateness;
  assert.deepEqual([count, sumMs], [1, 250], "the first has no time, and the last comes early");
  assert.deepEqual(within.filter(({ count }) => count === 1).map(({ ms }) => ms)[0], 250);
  await driver.stop();
});

timerTest("every write of the state is measured", async () => {
  const { engine } = scripted({ persist: write(1) });
  let nowMs = 0;
  const { own, writes } = ports({ clock: { nowMs: () => nowMs, suspendedMs: () => 0 } });
  const driver = new Driver(engine, own);
  driver.handle(tick);
  nowMs = 1_600;
  writes[0]!.resolve();
  await driver.stop();
  const { count, sumMs } = driver.writes.view;
  assert.deepEqual([count, sumMs], [1, 1_600]);
});

timerTest(
  "all commands of a step are accepted, and its heartbeat is out, before one of them takes effect",
  async () => {
    const { engine } = scripted({ heartbeat: heartbeatOf("s", 1), commands: [activate, selfFencing] });
    const { said: calls, own } = ports();
    const driver = new Driver(engine, own);
    driver.handle(tick);
    assert.deepEqual(calls, ["accept activate", "accept emergency-stop", "heartbeat 1", "activate", "emergency-stop"]);
    await driver.stop();
  },
);

timerTest(
  "a write that completes or fails after the agent has stopped is ignored",
  async () => {
    for (const end of ["resolve", "reject"] as const) {
      const { engine, events } = scripted({ persist: write(1), heartbeat: heartbeatOf("s", 1) });
      const { said: calls, writes, own } = ports();
      const driver = new Driver(engine, own);
      driver.handle(tick);
      const stopped = driver.stop();
      writes[0]![end](new Error("let go"));
      await stopped;
      assert.deepEqual(calls, ["save 1", "heartbeat 1"]);
      assert.deepEqual(events, [tick]);
    }
  },
);

timerTest("a disk failure is reported once, and from then on only commands that stop groups are executed", async () => {
  const { engine } = scripted(
    { persist: write(1), heartbeat: heartbeatOf("s", 1) },
    { persist: write(2), heartbeat: heartbeatOf("s", 3), commands: [activate, power] },
    { heartbeat: heartbeatOf("s", 4), commands: [selfFencing] },
  );
  const { said: calls, writes, own } = ports({ accept: ({ do: name }) => () => calls.push(name) });
  const driver = new Driver(engine, own);
  driver.handle(tick);
  writes[0]!.reject(new Error("no space left"));
  await settle();
  assert.deepEqual(calls.splice(0), ["save 1", "heartbeat 1", "disk: no space left"]);
  driver.handle(tick);
  driver.handle(tick);
  assert.deepEqual(calls, ["power", "emergency-stop"]);
  await driver.stop();
});

timerTest("the engine learns that the machine slept before it gets any later event", async () => {
  const { engine, events } = scripted({ heartbeat: heartbeatOf("s", 1) }, { heartbeat: heartbeatOf("s", 2) });
  const clock: Clock = { nowMs: () => 0, suspendedMs: () => 5_000 };
  const { said: calls, own } = ports({ clock });
  const driver = new Driver(engine, own);
  driver.handle(tick);
  assert.deepEqual(events, [{ type: "suspended", forMs: 5_000 }, tick]);
  assert.deepEqual(calls, ["heartbeat 1", "heartbeat 2"]);
  await driver.stop();
});

timerTest("the reply to an operator is passed on, and a stopped driver accepts no more events", async () => {
  const { engine, events } = scripted({ refused: { kind: "no-group", group: "g", groups: [] } }, {});
  const { said: calls, own } = ports();
  const driver = new Driver(engine, own);
  const request: Event = { type: "operator", request: { op: "start", group: "g", by: "x" } };
  assert.equal(driver.handle(request)?.kind, "no-group");
  assert.equal(driver.handle(request), undefined);
  await driver.stop();
  assert.equal(driver.handle(request)?.kind, "agent-stopping");
  assert.equal(events.length, 2);
  assert.deepEqual(calls, []);
});

timerTest("the driver wakes the engine at the time that the engine requested", async () => {
  const times: number[] = [];
  const engine = {
    step(_: Event, nowMs: number): Output {
      times.push(nowMs);
      return { commands: [], reasons: [], wakeMs: nowMs + 30 };
    },
  };
  const { own } = ports();
  const driver = new Driver(engine as unknown as Engine, own);
  driver.handle(tick);
  await until("ticks", () => times.length >= 6);
  await driver.stop();
  const count = times.length;
  for (const [index, ms] of times.entries()) {
    if (index > 0) assert.ok(ms - times[index - 1]! >= 29.9, `${ms - times[index - 1]!}`);
  }
  await sleep(60);
  assert.equal(times.length, count);
});

/** Drives a real single-server engine whose resources start and stop instantly. */
function real(more: Partial<DriverPorts> = {}) {
  const engine = new Engine({
    spec: {
      servers: ["s"],
      tieBreaker: false,
      witness: false,
      timing: TIMING_PRESETS.fast,
      groups: [{
        name: "g",
        servers: ["s"],
        startup: "auto",
        failover: "auto",
        failback: "manual",
        resources: [{
          name: "r",
          address: false,
          activateRetries: 0,
          deactivateRetries: 0,
          deactivateFinalAction: "none",
        }],
      }],
      monitors: [],
      emergencyStop: "shutdown",
    },
    me: "s",
    incarnation: "1",
    durable: emptyDurableState(),
    remembers: true,
    nowMs: performance.now(),
    seed: 1,
  });
  const done: string[] = [];
  const answer = (event: Event) => void Promise.resolve().then(() => driver.handle(event));
  const { own } = ports({
    save: () => Promise.resolve(),
    send: () => {},
    accept: (command) => () => {
      done.push(command.do);
      if (command.do === "activate") answer({ type: "activated", group: "g", resource: "r", epoch: command.epoch });
      if (command.do === "emergency-stop") answer({ type: "emergency-stopped", group: "g", epoch: command.epoch });
    },
    ...more,
  });
  const driver: Driver = new Driver(engine, own);
  return { engine, driver, done };
}

timerTest(
  "a real engine brings a group online through the driver and keeps its lease by its own wake-ups",
  async () => {
    const { engine, driver, done } = real();
    driver.handle(tick);
    driver.handle({ type: "swept", group: "g" });
    await until("online", () => engine.view().groups[0]!.status === "online");
    // Longer than the lease lasts.
    await sleep(1_500);
    assert.equal(engine.view().groups[0]!.status, "online");
    assert.deepEqual(done, ["activate"]);
    await driver.stop();
  },
);

timerTest(
  "with a hanging disk, a real engine keeps running, reports it, and self-fences after the machine slept",
  async () => {
    let suspendedMs = 0;
    let hangs = false;
    let heartbeats = 0;
    let release = () => {};
    const codes: string[] = [];
    const { engine, driver, done } = real({
      record: (reasons) => reasons.forEach(({ code }) => codes.push(code)),
      clock: { nowMs: () => performance.now(), suspendedMs: () => suspendedMs },
      save: () => hangs ? new Promise((resolve) => release = resolve) : Promise.resolve(),
      send: () => heartbeats += 1,
    });
    driver.handle(tick);
    driver.handle({ type: "swept", group: "g" });
    await until("online", () => engine.view().groups[0]!.status === "online");
    hangs = true;
    driver.handle({ type: "operator", request: { op: "start", group: "g", by: "x" } });
    const before = heartbeats;
    await until("the disk is reported as slow", () => codes.includes("disk-slow"));
    await until("heartbeats", () => heartbeats > before + 3);
    assert.equal(engine.view().disk.slow?.kind, "disk-waits");
    assert.deepEqual(done, ["activate"]);
    suspendedMs = 10_000;
    driver.handle(tick);
    suspendedMs = 0;
    assert.deepEqual(done, ["activate", "emergency-stop"]);
    await until("down", () => codes.includes("emergency-stopped"));
    hangs = false;
    const stopped = driver.stop();
    release();
    await stopped;
  },
);

timerTest("the ports can schedule a step even if the engine requests none", async () => {
  const { engine, events } = scripted();
  const startedMs = performance.now();
  const { own } = ports({ dueMs: () => startedMs + 50 * events.length });
  const driver = new Driver(engine, own);
  driver.handle(tick);
  await until("some steps", () => events.length >= 4);
  const passedMs = performance.now() - startedMs;
  assert.ok(passedMs >= 150 && passedMs <= 160, `${passedMs} ms`);
  await driver.stop();
});

Deno.test("a wall clock that is set ahead or back neither causes self-fencing nor extends a lease", async () => {
  const { engine, driver, done } = real({ clock: new SystemClock() });
  driver.handle(tick);
  driver.handle({ type: "swept", group: "g" });
  await until("online", () => engine.view().groups[0]!.status === "online");
  const wall = Date.now;
  try {
    for (const hours of [1, -1, 24 * 365]) {
      Date.now = () => wall() + hours * 3_600_000;
      const leftMs = engine.leaseUntilMs("g") - performance.now();
      driver.handle(tick);
      assert.ok(leftMs <= TIMING_PRESETS.fast.leaseMs);
      await sleep(30);
      assert.ok(engine.leaseUntilMs("g") - performance.now() <= TIMING_PRESETS.fast.leaseMs);
    }
  } finally {
    Date.now = wall;
  }
  assert.equal(engine.view().groups[0]!.status, "online");
  assert.deepEqual(done, ["activate"]);
  await driver.stop();
});

timerTest(
  "a monotonic clock that goes back causes self-fencing at once, because the elapsed time is unknown",
  async () => {
    let setBackMs = 0;
    const clock = new SystemClock(() => performance.now() - setBackMs, {
      nowMs: () => performance.now() - setBackMs,
      noiseMs: 100,
    });
    const { engine, driver, done } = real({ clock });
    driver.handle(tick);
    driver.handle({ type: "swept", group: "g" });
    await until("online", () => engine.view().groups[0]!.status === "online");
    setBackMs = 60_000;
    driver.handle(tick);
    assert.deepEqual(done, ["activate", "emergency-stop"]);
    await driver.stop();
  },
);

timerTest("an error in the history is reported, and blocks no event and no command", async () => {
  const { engine, events } = scripted({ commands: [activate] });
  const fail = () => {
    throw new Error("no such record");
  };
  const { said: calls, own } = ports({ recorder: { stepping: fail, ordered: fail, stepped: fail } });
  const reported: string[] = [];
  const listener = (raised: ErrorEvent) => {
    raised.preventDefault();
    reported.push(raised.message);
  };
  globalThis.addEventListener("error", listener);
  const driver = new Driver(engine, own);
  try {
    driver.handle(tick);
    assert.deepEqual([events, calls], [[tick], ["accept activate", "activate"]]);
    await until("it is reported", () => reported.length > 0);
    driver.handle(tick);
    await settle();
    assert.equal(reported.length, 1);
    assert.match(
      reported[0]!,
      /"the history".*: no such record/,
    );
  } finally {
    globalThis.removeEventListener("error", listener);
    await driver.stop();
  }
});

timerTest("the progress of self-fencing of all groups reaches the engine in one step", async () => {
  const steps = [];
  const step = (event, nowMs, earlier) => {
    steps.push([...earlier, event].map(({ group, type }) => group ?? type).join(" "));
    return { commands: [], reasons: [], wakeMs: nowMs + 60_000 };
  };
  const driver = new Driver({ step }, ports().own);
  for (const group of ["a", "b"]) driver.handle({ type: "self-fenced", group, epoch: 1 });
  await settle();
  driver.handle({ type: "paused", group: "a", epoch: 1 });
  driver.handle({ type: "written", number: 1 });
  await settle();
  assert.deepEqual(steps, ["a b", "a written"]);
  await driver.stop();
});

timerTest(
  "a step includes the waiting events, but heartbeats come only after the engine knows that the machine slept",
  async () => {
    const steps = [];
    const step = (event, nowMs, earlier) => {
      steps.push([...earlier, event].map(({ type }) => type).join(" "));
      return { commands: [], reasons: [], wakeMs: nowMs + 60_000 };
    };
    let suspendedMs = 0;
    const driver = new Driver({ step }, ports({ clock: { nowMs: () => 0, suspendedMs: () => suspendedMs } }).own);
    for (suspendedMs of [0, 5_000]) {
      driver.handle({ type: "heartbeat", heartbeat: heartbeatOf("s", 1) });
      driver.handle({ type: "self-fenced", group: "a", epoch: 1 });
      driver.handle(tick);
    }
    await driver.stop();
    assert.deepEqual(steps, ["self-fenced heartbeat tick", "self-fenced suspended", "heartbeat tick"]);
  },
);
