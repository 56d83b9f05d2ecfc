import type { JournalEvent } from "../../../core/cluster/reasons/journal_events.ts";
import assert from "node:assert/strict";
import { Contexts } from "../../../core/agent/contexts.ts";
import { GroupSwitch } from "../../../core/agent/groups/dead_mans_switch.ts";
import type { DeadMansSwitch, Os, SwitchPlan } from "../../../core/os/os.ts";
import { FakeOs, group, quiet, resource } from "../../unit/agent/helpers.ts";
import { sleep, until } from "../../kit/wait.ts";
import { timerTest } from "../../unit/fake_clock.ts";

const TIMING = { pauseMs: 90, stopMs: 1_000 };
const signal = new AbortController().signal;

/** A group's dead man's switch on a fake machine. `lease.leftMs` is the remaining lease. */
function guarded(os = new FakeOs(), reported: JournalEvent[] = [], timing = TIMING) {
  const lease = { leftMs: 500 };
  const contexts = new Contexts(
    "server1",
    os as unknown as Os,
    { callTimeoutMs: 1_000 },
    () => quiet,
    () => lease.leftMs,
  );
  const app = resource("app", { guard: () => Promise.resolve([["true"]]) });
  const guard = new GroupSwitch(group(app), contexts, () => timing, {
    report: (journalEvent) => reported.push(journalEvent),
  });
  return { os, lease, guard, contexts };
}

timerTest("a switch gets the lease's end plus the tolerated stall as soon as it is armed", async () => {
  const { os, guard, contexts } = guarded();
  guard.updateLease();
  assert.deepEqual(os.alive, []);
  await guard.arm(signal);
  assert.deepEqual(os.alive, [590]);
  await guard.disarm();
  contexts.close();
});

timerTest("a switch is updated only when the lease ends noticeably later, and not by an expired lease", async () => {
  const { os, lease, guard, contexts } = guarded();
  await guard.arm(signal);
  guard.updateLease();
  lease.leftMs = 510;
  guard.updateLease();
  assert.equal(os.alive.length, 1);
  lease.leftMs = 800;
  guard.updateLease();
  assert.equal(os.alive.at(-1), 890);
  for (const leftMs of [-91, -Infinity, 100]) {
    lease.leftMs = leftMs;
    guard.updateLease();
  }
  assert.equal(os.alive.length, 2);
  await guard.disarm();
  guard.updateLease();
  assert.equal(os.alive.length, 2);
  contexts.close();
});

timerTest("self-fencing postpones the switch by one tolerated stall at a time, and only while it lasts", async () => {
  const { os, lease, guard, contexts } = guarded();
  await guard.arm(signal);
  lease.leftMs = -1;
  os.alive.length = 0;
  // The last deadline that the switch was given has not passed yet.
  await sleep(600);
  assert.equal(os.hurried, 0);
  const release = guard.holdOff();
  await until("it is told again and again", () => os.alive.length >= 3);
  release();
  assert.equal(os.hurried, 1, "should it fire now, the stop time runs already");
  const reported = os.alive.length;
  assert.deepEqual([...new Set(os.alive)], [90]);
  await sleep(100);
  assert.equal(os.alive.length, reported);
  await guard.disarm();
  contexts.close();
});

/** A machine whose switches can be killed from outside. */
class KillableSwitchOs extends FakeOs {
  readonly ends: (() => void)[] = [];

  override async deadMansSwitch(plan: SwitchPlan): Promise<DeadMansSwitch> {
    const { promise, resolve } = Promise.withResolvers<void>();
    this.ends.push(resolve);
    const armed = await super.deadMansSwitch(plan);
    return { ...armed, ended: promise, fired: Promise.race([armed.fired, promise.then(() => false)]) };
  }
}

timerTest("a killed switch is re-armed while the lease lasts, and no longer", async () => {
  const os = new KillableSwitchOs();
  const { lease, guard, contexts } = guarded(os);
  await guard.arm(signal);
  os.ends[0]!();
  await until("a new one", () => os.ends.length === 2);
  await until("it is reported", () => os.alive.length === 2);
  lease.leftMs = -50;
  os.ends[1]!();
  await sleep(20);
  assert.equal(os.ends.length, 2);
  // The switch is gone, so the next activation arms a new one.
  lease.leftMs = 500;
  await guard.arm(signal);
  assert.equal(os.ends.length, 3);
  await guard.disarm();
  contexts.close();
});

timerTest("a switch that has fired while the agent runs is not re-armed, although the lease lasts", async () => {
  const os = new KillableSwitchOs();
  const { guard, contexts } = guarded(os);
  await guard.arm(signal);
  os.fire();
  await sleep(1);
  os.ends[0]!();
  await sleep(20);
  assert.equal(os.ends.length, 1);
  await guard.disarm();
  contexts.close();
});

timerTest("a pause keeps the switch armed and informs it, and can't be resumed once the switch is due", async () => {
  const calls: string[] = [];
  const os = new class extends KillableSwitchOs {
    override async deadMansSwitch(plan: SwitchPlan): Promise<DeadMansSwitch> {
      const words = ["hurry", "fenced", "calm"].map((word) => [word, () => calls.push(word)]);
      return { ...await super.deadMansSwitch(plan), ...Object.fromEntries(words) };
    }
  }();
  const { lease, guard, contexts } = guarded(os);
  await guard.arm(signal);
  lease.leftMs = -1_000;
  const release = guard.holdOff();
  guard.fenced();
  os.ends[0]!();
  await sleep(1_000);
  release();
  lease.leftMs = 500;
  assert.equal(guard.resume(), true);
  assert.deepEqual([calls, os.alive.at(-1)], [["hurry", "fenced", "hurry", "fenced", "calm"], 590]);
  await sleep(600);
  assert.equal(guard.resume(), false);
  await guard.disarm();
  contexts.close();
});

/** A machine that temporarily can't start processes. */
class ProcessLimitOs extends KillableSwitchOs {
  atLimit = false;
  attempts = 0;

  override deadMansSwitch(plan: SwitchPlan): Promise<DeadMansSwitch> {
    this.attempts += 1;
    return this.atLimit ? Promise.reject(new Error("no memory")) : super.deadMansSwitch(plan);
  }
}

timerTest(
  "a killed switch that can't be restarted is reported once, and retried until it starts",
  async () => {
    const os = new ProcessLimitOs();
    const reported: JournalEvent[] = [];
    const { guard, contexts } = guarded(os, reported);
    await guard.arm(signal);
    os.atLimit = true;
    os.ends[0]!();
    await until("two more attempts", () => os.attempts === 3);
    assert.deepEqual(reported, [{ kind: "switch-lost", group: "g", message: "no memory" }]);
    os.atLimit = false;
    await until("a new one", () => os.ends.length === 2);
    await until("it is reported", () => os.alive.length === 2);
    await guard.disarm();
    contexts.close();
  },
);

timerTest("a group that is down needs no new switch", async () => {
  const os = new ProcessLimitOs();
  const { guard, contexts } = guarded(os);
  await guard.arm(signal);
  os.atLimit = true;
  os.ends[0]!();
  await until("an attempt", () => os.attempts === 2);
  await guard.disarm();
  os.atLimit = false;
  await sleep(300);
  assert.equal(os.attempts, 2);
  contexts.close();
});

timerTest("the plan has the resources in their stop order, and the time limit for self-fencing", async () => {
  const os = new FakeOs();
  const contexts = new Contexts("server1", os as unknown as Os, { callTimeoutMs: 1 }, () => quiet, () => 500);
  const off = (name: string, more = {}) =>
    resource(name, { guard: () => Promise.resolve([["off", name]]), address: name === "ip", ...more });
  const kill = () => Promise.resolve([["kill", "db"]] as const);
  const resources = group(off("disk"), off("ip"), off("db", { kill }));
  const timing = { pauseMs: 300, stopMs: 1_490 };
  for (const selfFencing of ["shutdown", "stop-service"] as const) {
    const guard = new GroupSwitch(resources, contexts, () => timing, { emergencyStop: selfFencing, mark: ":m:" });
    await guard.arm(signal);
    assert.deepEqual(os.plans.at(-1), {
      group: "g",
      resources: ["ip", "db", "disk"].map((name) => ({
        ...{ name, fencedBy: "stop", address: name === "ip", timeoutMs: resources.resources[0]!.deactivateTimeoutMs },
        ...{ stop: [["off", name]], kill: name === "db" ? [["kill", "db"]] : [] },
      })),
      mark: ":m:",
      poolMs: 0,
      stopTimeMs: 0,
      sharesMs: selfFencing === "shutdown" ? 1_117 : 745,
      overtimeMs: 1_490,
    });
    await guard.disarm();
  }
  contexts.close();
});

timerTest("a stop time that is too short for the stop commands is refused, with the figures", async () => {
  const os = new FakeOs();
  const contexts = new Contexts("server1", os as unknown as Os, { callTimeoutMs: 1 }, () => quiet, () => 500);
  const many = Array.from({ length: 9 }, (_, i) => resource(`r${i}`, { guard: () => Promise.resolve([["off"]]) }));
  const guard = new GroupSwitch(group(...many), contexts, () => ({ pauseMs: 150, stopMs: 597 }));
  await assert.rejects(
    guard.arm(signal),
    /\b9 stop commands .* 257 ms.* 28 ms/,
  );
  assert.equal(os.armed, 0);
  contexts.close();
});

timerTest("a switch that is disarmed while it is being armed stays off", async () => {
  const os = new FakeOs();
  os.armMs = 30;
  const { guard, contexts } = guarded(os);
  await Promise.all([guard.arm(signal), guard.disarm()]);
  await sleep(100);
  assert.deepEqual(os.calls, ["arm", "disarm"]);
  await guard.disarm();
  contexts.close();
});

/** A machine on which no switch can leave the cgroup of the agent. */
class ConfinedOs extends FakeOs {
  override async deadMansSwitch(plan: SwitchPlan): Promise<DeadMansSwitch> {
    return { ...await super.deadMansSwitch(plan), tied: "it may not" };
  }
}

timerTest("a switch that would die with the agent's cgroup is reported once", async () => {
  const reported: JournalEvent[] = [];
  const { guard, contexts } = guarded(new ConfinedOs(), reported);
  for (let time = 0; time < 2; time++) {
    await guard.arm(signal);
    await guard.disarm();
  }
  assert.deepEqual(reported, [{ kind: "switch-tied", group: "g", message: "it may not" }]);
  contexts.close();
});

timerTest(
  "a paused group survives a stall of the agent, and a resume restores the switch's short deadline",
  async () => {
    const { os, lease, guard, contexts } = guarded(new FakeOs(), [], { ...TIMING, leaseMs: 8_000 });
    await guard.arm(signal);
    lease.leftMs = 0;
    const release = guard.holdOff();
    guard.fenced();
    await sleep(1_000);
    assert.equal(os.alive.at(-1), 90, "until the freeze is confirmed");
    guard.paused();
    release();
    await sleep(3_000);
    lease.leftMs = 500;
    assert.deepEqual([guard.resume(), os.alive.slice(-2)], [true, [8_090, 590]]);
    await guard.disarm();
    contexts.close();
  },
);

timerTest("a switch whose supervisor can't be started is reported", async () => {
  const os = new FakeOs(), reported = [], weakness = Promise.withResolvers();
  const spawn = os.deadMansSwitch.bind(os);
  os.deadMansSwitch = async (plan) => Object.assign(await spawn(plan), { weakened: weakness.promise });
  const { guard, contexts } = guarded(os, reported);
  await guard.arm(signal);
  assert.deepEqual(reported, []);
  weakness.resolve("no supervisor");
  await sleep(1);
  assert.deepEqual(reported, [{ kind: "switch-lost", group: "g", message: "no supervisor" }]);
  await guard.disarm();
  contexts.close();
});
