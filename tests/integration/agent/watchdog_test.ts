import type { JournalEvent } from "../../../core/cluster/reasons/journal_events.ts";
import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
import { loadWatchdogDriver, openWatchdog, Watchdog, WatchdogError } from "../../../core/agent/power/watchdog.ts";
import { TIMING_PRESETS } from "../../../core/cluster/timing.ts";
import type { Os } from "../../../core/os/os.ts";
import { WatchdogDevice } from "../../../core/os/watchdog.ts";
import { Lateness } from "../../../sandbox/demo/lateness.ts";
import { FakeWatchdog } from "./fake_watchdog.ts";
import { inDirectory } from "../../kit/directory.ts";
import { sleep, until } from "../../kit/wait.ts";
import { masked, rejectionOf } from "../messages.ts";
import { wordingOf } from "../../kit/wording.ts";

const wording = wordingOf(import.meta);
const TIMING = TIMING_PRESETS.standard;
const CONFIG = { device: "/dev/watchdog", timeoutMs: 4_000, required: true };
const signal = new AbortController().signal;

/** A watchdog on a machine whose clock and leases are set by hand. */
async function withWatchdog(
  facts: Parameters<typeof FakeWatchdog.make>[1],
  work: (bench: {
    fake: FakeWatchdog;
    watchdog: Watchdog;
    reported: JournalEvent[];
    clock: { nowMs: number };
    leases: Map<string, number>;
    /** Steps every `everyMs` up to `untilMs`. */
    run(untilMs: number, everyMs?: number): void;
  }) => Promise<void>,
  config = CONFIG,
) {
  await inDirectory(async (dir) => {
    const fake = await FakeWatchdog.make(dir, facts);
    const reported: JournalEvent[] = [];
    const clock = { nowMs: 0 };
    const leases = new Map<string, number>();
    const watchdog = new Watchdog(config, TIMING, fake.device(), {
      nowMs: () => clock.nowMs,
      leaseUntilMs: (group) => leases.get(group) ?? -Infinity,
      report: (journalEvent) => reported.push(journalEvent),
    });
    const run = (untilMs: number, everyMs = 500) => {
      for (clock.nowMs += everyMs; clock.nowMs <= untilMs; clock.nowMs += everyMs) watchdog.step();
      clock.nowMs = untilMs;
    };
    try {
      await work({ fake, watchdog, reported, clock, leases, run });
    } finally {
      watchdog.close();
    }
  });
}

Deno.test("watchdog: its timeout is set and read back before any group runs, without starting the device", () =>
  withWatchdog({}, async ({ fake, watchdog, reported }) => {
    await watchdog.prepare();
    const asked = await fake.wdctlCalls();
    assert.equal(asked.length, 1);
    assert.match(asked[0]!, /^-s 4 \/.*\/dev\/watchdog$/);
    assert.equal(await fake.written(), "");
    assert.equal(watchdog.dueMs(), Infinity);
    assert.deepEqual(reported, []);
  }));

Deno.test("watchdog: opened and fed with the first group, stopped after the last, and again", () =>
  withWatchdog({}, async ({ fake, watchdog, leases, run }) => {
    await watchdog.prepare();
    for (const name of ["g", "h"]) leases.set(name, 60_000);
    await Promise.all([watchdog.hold("g", signal), watchdog.hold("h", signal)]);
    assert.equal(await fake.written(), "\n");
    assert.equal(watchdog.dueMs(), 500);
    run(2_000);
    assert.equal(await fake.written(), "\n".repeat(5));
    watchdog.release("g");
    assert.equal(await fake.written(), "\n".repeat(5));
    watchdog.release("h");
    watchdog.release("h");
    assert.equal(await fake.written(), "\n".repeat(5) + "V");
    run(5_000);
    await watchdog.hold("h", signal);
    assert.equal(watchdog.dueMs(), 5_500);
  }));

Deno.test("watchdog: a group whose command was aborted meanwhile does not keep it running", () =>
  withWatchdog({}, async ({ fake, watchdog, leases }) => {
    await watchdog.prepare();
    for (const name of ["g", "h"]) leases.set(name, 60_000);
    await watchdog.hold("g", signal);
    await assert.rejects(watchdog.hold("h", AbortSignal.abort()));
    watchdog.release("g");
    assert.equal(await fake.written(), "\nV");
  }));

Deno.test("watchdog: many steps in a row feed no more often than it is due", () =>
  withWatchdog({}, async ({ fake, watchdog, leases, run }) => {
    await watchdog.prepare();
    leases.set("g", 60_000);
    await watchdog.hold("g", signal);
    run(2_000, 5);
    const { length } = await fake.written();
    assert.ok(length >= 5 && length <= 10, `${length}`);
  }));

Deno.test("watchdog: with one lease of two ended, it is fed only as long as the reset still comes in time", () =>
  withWatchdog({}, async ({ fake, watchdog, reported, leases, run }) => {
    await watchdog.prepare();
    leases.set("g", 10_000).set("h", 3_000);
    await Promise.all([watchdog.hold("g", signal), watchdog.hold("h", signal)]);
    run(2_500);
    const before = (await fake.written()).length;
    // Another server may start h 4,980 ms after self-fencing began, so a reset that takes 4,000 ms can be put off until
    // the clock shows 3,480.
    watchdog.selfFence("h");
    run(9_000);
    assert.equal((await fake.written()).length - before, 1, "at 3,000");
    assert.deepEqual(reported, [{ kind: "watchdog-starves", device: "/dev/watchdog", resetMs: 4_000 }]);
    // Self-fencing has finished after all.
    watchdog.release("h");
    run(9_600);
    assert.equal((await fake.written()).length - before, 2);
  }));

Deno.test("watchdog: self-fencing that is retried under a renewed lease causes no reset while that lease lasts", () =>
  withWatchdog({}, async ({ fake, watchdog, reported, leases, run }) => {
    await watchdog.prepare();
    leases.set("g", 3_000);
    await watchdog.hold("g", signal);
    run(3_000);
    watchdog.selfFence("g");
    run(5_500);
    const before = (await fake.written()).length;
    // Quorum is back, and the engine passes the new lease with the command for the next attempt.
    leases.set("g", 9_000);
    watchdog.confirmed("g");
    run(9_000);
    assert.ok((await fake.written()).length >= before + 6, "it is fed again");
    // The new lease expires like any other.
    run(14_000);
    assert.equal(reported.at(-1)?.kind, "watchdog-starves");
  }));

Deno.test("watchdog: a server that wakes up counts from when self-fencing began, whatever the stale lease says", () =>
  withWatchdog({}, async ({ fake, watchdog, leases, run }) => {
    await watchdog.prepare();
    leases.set("g", 60_000);
    await watchdog.hold("g", signal);
    run(1_000);
    watchdog.selfFence("g");
    const before = (await fake.written()).length;
    run(20_000);
    assert.equal((await fake.written()).length - before, 1, "at 1,500");
  }));

Deno.test("watchdog: a nowayout device is fed for as long as the agent runs, and its timeout is not touched", () =>
  withWatchdog({ nowayout: "1", timeout: "3" }, async ({ fake, watchdog, reported, leases, run }) => {
    await watchdog.prepare();
    assert.deepEqual(await fake.wdctlCalls(), []);
    assert.deepEqual(reported, [{ kind: "watchdog-unstoppable", device: "/dev/watchdog" }]);
    leases.set("g", 60_000);
    await watchdog.hold("g", signal);
    watchdog.release("g");
    run(5_000);
    const written = await fake.written();
    assert.ok(written.length > 5 && !written.includes("V"));
  }));

for (
  const [name, facts] of [
    ["is already active", { state: "active" }],
    ["is too slow and can't be stopped", { nowayout: "1", timeout: "60" }],
    ["has no timeout", { timeout: "" }],
  ] as const
) {
  Deno.test(`watchdog: a device that ${name} is refused with a remedy`, (t) =>
    withWatchdog(facts, async ({ watchdog, fake }) => {
      const error = await watchdog.prepare().catch((error) => error);
      assert.ok(error instanceof WatchdogError, String(error));
      await wording(t, masked(error.message));
      assert.equal(await fake.written(), "");
    }));
}

Deno.test("watchdog: if the timeout can't be set, the device's actual timeout is validated", (t) =>
  inDirectory(async (dir) => {
    const ports = {
      nowMs: () => 0,
      leaseUntilMs: () => 0,
      report: (journalEvent: JournalEvent) => void reported.push(journalEvent),
    };
    const reported: JournalEvent[] = [];
    const slow = await FakeWatchdog.make(dir, { timeout: "60" }, false);
    await wording(t, masked(await rejectionOf(new Watchdog(CONFIG, TIMING, slow.device(), ports).prepare())));
    assert.equal(reported[0]!.kind, "watchdog-not-set");
    assert.match(JSON.stringify(reported[0]), /no ioctl/);
    // A timeout that is shorter than requested, but still safe, is used as it is.
    const quick = await FakeWatchdog.make(dir, { timeout: "2" }, false);
    await new Watchdog(CONFIG, TIMING, quick.device(), ports).prepare();
  }));

Deno.test("watchdog: without the device the agent refuses to start or only warns, as configured", (t) =>
  inDirectory(async (dir) => {
    const reported: JournalEvent[] = [];
    const ports = {
      nowMs: () => 0,
      leaseUntilMs: () => 0,
      report: (journalEvent: JournalEvent) => void reported.push(journalEvent),
    };
    const places = { dev: dir, sys: dir, wdctl: "false" };
    const os = { name: "linux", watchdog: (device: string) => new WatchdogDevice(device, places) } as unknown as Os;
    const open = (required: boolean, on = os) =>
      openWatchdog({ config: { timing: TIMING, watchdog: { ...CONFIG, required } }, os: on }, ports);
    await wording(t, masked(await rejectionOf(open(true))));
    assert.equal(await open(false), undefined);
    assert.deepEqual(reported.map(({ kind }) => kind), ["watchdog-unused"]);
    assert.match(JSON.stringify(reported[0]), /"without":"agent","message":".*no watchdog device/);
    const windows = { name: "windows", watchdog: () => null } as unknown as Os;
    await wording(t, await rejectionOf(open(true, windows)));
    assert.equal(await openWatchdog({ config: { timing: TIMING }, os }, ports), undefined);
  }));

Deno.test("watchdog: with --no-power the device is not even inspected, and that is reported", async () => {
  const reported: JournalEvent[] = [];
  const ports = {
    nowMs: () => 0,
    leaseUntilMs: () => 0,
    report: (journalEvent: JournalEvent) => void reported.push(journalEvent),
  };
  const os = { name: "linux", watchdog: () => assert.fail("it was touched") } as unknown as Os;
  const config = { timing: TIMING, watchdog: { ...CONFIG, required: true } };
  assert.equal(await openWatchdog({ config, os, noPower: true }, ports), undefined);
  assert.deepEqual(reported, [{ kind: "watchdog-withheld", device: "/dev/watchdog" }]);
});

Deno.test("watchdog: a device that was taken meanwhile keeps a group from going up, unless it is not required", () =>
  inDirectory(async (dir) => {
    const reported: JournalEvent[] = [];
    const ports = {
      nowMs: () => 0,
      leaseUntilMs: () => 9_000,
      report: (journalEvent: JournalEvent) => void reported.push(journalEvent),
    };
    const fake = await FakeWatchdog.make(dir, { timeout: "4" });
    await Deno.remove(`${dir}/dev/watchdog`);
    await Deno.mkdir(`${dir}/dev/watchdog`);
    await assert.rejects(new Watchdog(CONFIG, TIMING, fake.device(), ports).hold("g", signal), /can't be opened/);
    const optional = new Watchdog({ ...CONFIG, required: false }, TIMING, fake.device(), ports);
    await optional.hold("g", signal);
    assert.deepEqual(reported.map(({ kind }) => kind), ["watchdog-unused"]);
    assert.match(JSON.stringify(reported[0]), /"without":"group","message":".*can't be opened/);
    assert.equal(optional.dueMs(), Infinity);
    optional.step();
    optional.release("g");
  }));

const AGENT = fileURLToPath(new URL("./watched_agent.ts", import.meta.url));

Deno.test("watchdog: a real agent feeds it on its own wake-ups, not while hung or dead, and stops it on a graceful exit", () =>
  inDirectory(async (dir) => {
    const fake = await FakeWatchdog.make(dir, { timeout: "1" });
    const path = await fake.pipe();
    const agent = new Deno.Command(Deno.execPath(), {
      args: ["run", "-A", "--no-check", AGENT, dir],
      stdin: "null",
      stdout: "null",
      stderr: "inherit",
    }).spawn();
    const fed: number[] = [];
    let stopped = false;
    // Hold the pipe's other end open, so that it survives a writer that closes and reopens it. "." ends the reading.
    using holder = await Deno.open(path, { read: true, write: true });
    using device = await Deno.open(path, { read: true });
    const reading = (async () => {
      const buffer = new Uint8Array(64);
      for (let text = ""; !text.includes(".");) {
        text = new TextDecoder().decode(buffer.subarray(0, await device.read(buffer) ?? 0));
        stopped = text.includes("V");
        if (!stopped) fed.push(performance.now());
      }
    })();
    try {
      const lateness = new Lateness();
      await until("it is fed", () => fed.length >= 8);
      lateness.look([agent.pid]);
      const gaps = fed.slice(1).map((ms, index) => ms - fed[index]!);
      // It is fed every 150 ms at the fast timing, and never a whole timeout later.
      const lateMs = lateness.totalMs;
      assert.ok(
        Math.max(...gaps) < 700 + lateMs,
        `${gaps.map(Math.round).join(" ")}; the machine late by ${lateMs} ms`,
      );
      agent.kill("SIGSTOP");
      await sleep(100);
      const count = fed.length;
      await sleep(1_200);
      assert.equal(fed.length, count, "a frozen agent feeds nothing");
      agent.kill("SIGCONT");
      await until("it is fed again", () => fed.length > count);
      agent.kill("SIGTERM");
      assert.equal((await agent.status).code, 0);
      await until("the last thing it says is V", () => stopped);
    } finally {
      try {
        agent.kill("SIGKILL");
      } catch {
        // It has already exited, as it should.
      }
      await agent.status;
      await holder.write(new TextEncoder().encode("."));
      await reading;
    }
  }));

Deno.test("watchdog: under a long lease it is fed only while its reset would come before the detection time", () =>
  inDirectory(async (dir) => {
    const fake = await FakeWatchdog.make(dir, { timeout: "4" });
    let nowMs = 0;
    const watchdog = new Watchdog(CONFIG, TIMING, fake.device(), {
      nowMs: () => nowMs,
      leaseUntilMs: () => 8_300,
      timing: (group) => ({ ...TIMING, leaseMs: 8_300, detectionMs: group === "slow" ? 30_000 : 10_000 }),
      report: () => {},
    });
    const isFedAt = async (ms: number) => {
      const before = await fake.written();
      nowMs = ms;
      watchdog.step();
      return await fake.written() !== before;
    };
    for (const group of ["quick", "slow"]) await watchdog.hold(group, signal);
    assert.deepEqual([await isFedAt(5_500), await isFedAt(6_000)], [true, false]);
    watchdog.release("quick");
    assert.deepEqual([await isFedAt(25_500), await isFedAt(26_000)], [true, false]);
    watchdog.close();
  }));

Deno.test("watchdog: a lease that becomes shorter does not starve it", () =>
  inDirectory(async (dir) => {
    const fake = await FakeWatchdog.make(dir, { timeout: "4" });
    let [nowMs, leaseMs] = [0, 8_300];
    const watchdog = new Watchdog(CONFIG, TIMING, fake.device(), {
      nowMs: () => nowMs,
      leaseUntilMs: () => leaseMs,
      timing: () => ({ ...TIMING, leaseMs, detectionMs: 10_000 }),
      report: (journalEvent) => assert.fail(journalEvent.kind),
    });
    await watchdog.hold("g", signal);
    const before = await fake.written();
    [nowMs, leaseMs] = [4_000, 5_000];
    watchdog.step();
    assert.notEqual(await fake.written(), before);
    watchdog.close();
  }));

Deno.test("watchdog: it is fed at once when a group is fenced, and follows the lease again after a resume", () =>
  withWatchdog({}, async ({ fake, watchdog, leases, run }) => {
    const feeds = async (work) => -(await fake.written()).length + (work(), (await fake.written()).length);
    await watchdog.prepare();
    leases.set("g", 3_000);
    await watchdog.hold("g", signal);
    run(3_000);
    watchdog.selfFence("g");
    assert.equal(await feeds(() => watchdog.fenced("g", true)), 1);
    run(30_000);
    assert.ok(await feeds(() => run(32_000)) > 0);
    leases.set("g", 40_000);
    watchdog.fenced("g", false);
    assert.ok(await feeds(() => run(45_000)) > 0);
    assert.equal(await feeds(() => run(50_000)), 0);
  }));

Deno.test("watchdog: a missing softdog is loaded only if the boot should have loaded it", () =>
  inDirectory(async (dir) => {
    await FakeWatchdog.make(dir, { timeout: "4" });
    const [dev, modprobe] = [`${dir}/dev`, `${dir}/modprobe`];
    await Deno.remove(`${dev}/watchdog`);
    await Deno.writeTextFile(modprobe, `#!/bin/sh\necho "$@" >>${dev}/watchdog\n`, { mode: 0o755 });
    const paths = { dev, sys: `${dir}/sys`, wdctl: "false", drivers: { modprobe, lists: [`${dir}/none`, dir] } };
    const ports = { nowMs: () => 0, leaseUntilMs: () => 0, report: () => {} };
    const os = { name: "linux", watchdog: (device: string) => new WatchdogDevice(device, paths) } as const;
    const prepare = async (noPower = false) => {
      const owner = { config: { timing: TIMING, watchdog: CONFIG }, os };
      await loadWatchdogDriver({ ...owner, noPower });
      await openWatchdog(owner, ports);
    };
    await Deno.writeTextFile(`${dir}/watchdog.conf`, "# softdog\niTCO_wdt\n");
    await assert.rejects(prepare(), WatchdogError);
    await Deno.writeTextFile(`${dir}/watchdog.conf`, "# For Baton\nsoftdog\n");
    await assert.rejects(prepare(true), WatchdogError);
    await prepare();
    await prepare();
    assert.equal(await Deno.readTextFile(`${dev}/watchdog`), "softdog\n");
  }));
