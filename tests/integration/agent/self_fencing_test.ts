/**
 * Self-fencing of real processes at the standard timing, which gives the agent 2,977 ms (see
 * `core/cluster/stopping/stop_budget.ts`). The budget is divided in the same proportions at every timing, and at this
 * one the scripts get their share even on a busy machine.
 */
import assert from "node:assert/strict";
import { join } from "node:path";
import { GroupOrders } from "../../../core/agent/groups/group_orders.ts";
import type { GroupOrdersExtras } from "../../../core/agent/groups/local_group.ts";
import { markOf } from "../../../core/agent/groups/leftover_processes.ts";
import { SELF_FENCING_SHARE } from "../../../core/cluster/stopping/self_fencing.ts";
import type { Event } from "../../../core/cluster/events.ts";
import { agentSelfFenceMs } from "../../../core/cluster/stopping/stop_budget.ts";
import { type Timing, TIMING_PRESETS } from "../../../core/cluster/timing.ts";
import type { ResourceConfig } from "../../../core/config/config.ts";
import { SimulatedOs } from "../../../core/os/simulated/mod.ts";
import type { ResourcePlugin } from "../../../core/plugin/contract.ts";
import script from "../../../plugins/script/resource.ts";
import service from "../../../plugins/service/resource.ts";
import { inDirectory } from "../../kit/directory.ts";
import { until } from "../../kit/wait.ts";
import { Stopwatch } from "../../unit/stopwatch.ts";
import { endLeftovers, running } from "../os/leftover_processes.ts";
import { programsEnded } from "../os/programs_ended.ts";
import { contextsOn, type FakeOs, group, resource } from "../../unit/agent/helpers.ts";

/** Factors that scale the time budget for retries on an overloaded machine, where programs start that much later. */
const FACTORS = [1, 4, 8] as const;
/** If the machine stalled for this long, the attempt says nothing about self-fencing. */
const MAX_STALL_MS = 100;
const TIMING = TIMING_PRESETS.standard;
const VIP = "10.1.0.20";

interface Bench {
  dir: string;
  os: SimulatedOs;
  /** A resource of the type `script`. `$1` is the test's directory. */
  script(name: string, start: string, stop: string): ResourceConfig;
  activate(...resources: ResourceConfig[]): Promise<void>;
  /**
   * Self-fences the group. Resolves with the failure, if any, and the duration, excluding the time that this thread
   * waited for a processor.
   */
  emergencyStop(): Promise<{ failure?: string; ms: number }>;
  /** The time limit for self-fencing. */
  budgetMs: number;
  /** The log of the test. */
  log(): Promise<string[]>;
}

async function withBench(work: (bench: Bench) => Promise<void>, extras: GroupOrdersExtras = {}) {
  for (const factor of FACTORS) {
    const watch = new Stopwatch();
    try {
      return await withTime({ ...TIMING, stopMs: TIMING.stopMs * factor }, work, extras);
    } catch (error) {
      if (factor === FACTORS.at(-1) || watch.passedMs - watch.ownMs < MAX_STALL_MS) throw error;
    }
  }
}

async function withTime(timing: Timing, work: (bench: Bench) => Promise<void>, extras: GroupOrdersExtras) {
  const budgetMs = Math.floor(timing.stopMs * SELF_FENCING_SHARE);
  await inDirectory(async (dir) => {
    await Deno.mkdir(join(dir, "nics", "eth0", "addresses"), { recursive: true });
    await Deno.mkdir(join(dir, "services"));
    const os = new SimulatedOs(dir, () => {});
    const contexts = contextsOn(os as unknown as FakeOs);
    const answers: Event[] = [];
    let orders: GroupOrders | undefined;
    try {
      await work({
        dir,
        os,
        script: (name, start, stop) => {
          const options = { start: ["sh", "-c", start, name, dir], stop: ["sh", "-c", stop, name, dir] };
          return resource(name, script as Partial<ResourcePlugin<never>> as ResourcePlugin, {
            options: new Map([["server1", options]]),
          });
        },
        activate: async (...resources) => {
          const own = { mark: markOf(dir, "server1", "g"), ...extras };
          orders = new GroupOrders(group(...resources), contexts, () => timing, (event) => answers.push(event), own);
          for (const { name } of resources) {
            const order = { do: "activate", group: "g", resource: name, epoch: 1, cause: "start", attempt: 1 } as const;
            await orders.execute(order, orders.ticket());
            assert.equal((answers.at(-1) as { failure?: unknown }).failure, undefined);
          }
        },
        emergencyStop: async () => {
          const watch = new Stopwatch();
          await orders!.execute({ do: "emergency-stop", group: "g", epoch: 1, budgetMs }, orders!.ticket());
          const { failure } = answers.at(-1) as { failure?: { message: string } };
          const ms = watch.ownMs;
          return failure === undefined ? { ms } : { failure: failure.message, ms };
        },
        budgetMs,
        log: async () => (await Deno.readTextFile(join(dir, "log")).catch(() => "")).trim().split("\n"),
      });
    } finally {
      await orders?.close();
      await orders?.disarm();
      await programsEnded();
      contexts.close();
    }
  });
}

/** An address on the simulated NIC, and one that needs a network that is gone. */
const vip = resource("vip", {
  address: true,
  activate: ({ os, signal }) => os.addAddress("eth0", VIP, signal),
  deactivate: ({ os, signal }) => os.removeAddress(VIP, signal),
  guard: ({ os }) => Promise.resolve([os.removeAddressCommand("eth0", VIP)]),
});
const eip = resource("eip", {
  address: true,
  deactivate: ({ signal }) =>
    new Promise((_, reject) => signal.addEventListener("abort", () => reject(signal.reason), { once: true })),
});

const DAEMON = 'setsid sh -c \'trap "" TERM HUP; echo $$ >"$0"; sleep 30 & wait\' "$1/daemon" & ' +
  'until [ -s "$1/daemon" ]; do sleep 0.01; done';

Deno.test("self-fencing: a stop script that hangs, ignores SIGTERM and has left its session is killed in time", () =>
  withBench(async ({ dir, os, script, activate, emergencyStop: selfFencing, budgetMs }) => {
    const stop = 'trap "" TERM; setsid sh -c \'trap "" TERM; echo $$ >"$0"; sleep 30 & wait\' "$1/child" & sleep 30';
    await activate(script("app", DAEMON, stop), vip);
    assert.equal((await os.nics(AbortSignal.timeout(1_000)))[0]?.addresses.length, 1);
    let over = false;
    const stopping = selfFencing().finally(() => over = true);
    // The address is removed without waiting for anything else.
    await until("the address is off", async () => {
      return (await os.nics(AbortSignal.timeout(10_000)))[0]?.addresses.length === 0;
    });
    assert.equal(over, false);
    const { failure, ms } = await stopping;
    const pids = new Map<string, number>();
    for (const name of ["daemon", "child"]) pids.set(name, Number(await Deno.readTextFile(join(dir, name))));
    try {
      assert.ok(ms <= budgetMs, `${ms} ms of ${budgetMs}`);
      assert.match(failure!, /^app: no response within [\d.]+ m?s$/);
      // The first attempt's processes are gone. Those of the second attempt are left to the final action.
      assert.deepEqual((await running(pids)).filter((name) => name === "daemon"), []);
    } finally {
      await endLeftovers(pids);
    }
  }));

Deno.test("self-fencing: a stop script that waits for a hung process succeeds once that is killed", () =>
  withBench(async ({ dir, script, activate, emergencyStop: selfFencing, log, budgetMs }) => {
    const stop =
      'echo asked >>"$1/log"; while grep -q "^State:.[RSD]" "/proc/$(cat "$1/daemon")/status"; do sleep 0.02; done';
    await activate(script("app", DAEMON, stop));
    const { failure, ms } = await selfFencing();
    assert.equal(failure, undefined);
    assert.ok(ms <= budgetMs, `${ms} ms of ${budgetMs}`);
    // On a busy machine the second attempt may miss its share too, and the time is enough for another.
    assert.ok((await log()).length >= 2);
    const pids = new Map([["daemon", Number(await Deno.readTextFile(join(dir, "daemon")))]]);
    assert.deepEqual(await running(pids), []);
  }));

Deno.test("self-fencing: a hanging stop leaves the others their time, and an address without a network causes only a short delay", () =>
  withBench(async ({ script, activate, emergencyStop: selfFencing, log, budgetMs }) => {
    const logging = (name: string, more = "") => `echo "${name}" >>"$1/log"; ${more}`;
    await activate(
      script("disk", "true", logging("disk", "sleep 0.1")),
      eip,
      script("app", "true", logging("app", 'trap "" TERM; sleep 30')),
    );
    const { failure, ms } = await selfFencing();
    assert.deepEqual(await log(), ["app", "disk", "app"]);
    assert.deepEqual(failure!.split("; ").map((text) => text.split(":")[0]).sort(), ["app", "eip"]);
    assert.ok(ms <= budgetMs, `${ms} ms of ${budgetMs}`);
  }));

Deno.test("self-fencing: processes that a well-behaved stop script leaves behind are killed too", () =>
  withBench(async ({ dir, script, activate, emergencyStop: selfFencing, budgetMs }) => {
    await activate(script("app", DAEMON, "true"));
    const { failure, ms } = await selfFencing();
    assert.equal(failure, undefined);
    assert.ok(ms < budgetMs / 2, `${ms} ms`);
    assert.deepEqual(await running(new Map([["daemon", Number(await Deno.readTextFile(join(dir, "daemon")))]])), []);
  }));

Deno.test("self-fencing: a service whose stop hangs is killed and stopped again", async () => {
  const calls: string[] = [];
  class Stubborn extends SimulatedOs {
    override async stopService(name: string, signal: AbortSignal): Promise<void> {
      calls.push("stop");
      if (calls.length === 1) {
        await new Promise((_, reject) => signal.addEventListener("abort", () => reject(signal.reason), { once: true }));
      }
      await super.stopService(name, signal);
    }
    override killServiceCommand(name: string): [string, ...string[]] {
      calls.push("kill");
      return ["test", name];
    }
  }
  await inDirectory(async (dir) => {
    await Deno.mkdir(join(dir, "services"));
    await Deno.writeTextFile(join(dir, "services", "db"), "running");
    const os = new Stubborn(dir, () => {});
    const contexts = contextsOn(os as unknown as FakeOs);
    const answers: Event[] = [];
    const config = group(
      resource("db", service as Partial<ResourcePlugin<never>> as ResourcePlugin, {
        options: new Map([["server1", { service: "db" }]]),
      }),
    );
    const orders = new GroupOrders(config, contexts, () => TIMING, (event) => answers.push(event));
    try {
      const budgetMs = Math.floor(TIMING.stopMs * SELF_FENCING_SHARE);
      await orders.execute({ do: "emergency-stop", group: "g", epoch: 1, budgetMs }, orders.ticket());
      assert.deepEqual(answers, ["self-fenced", "emergency-stopped"].map((type) => ({ type, group: "g", epoch: 1 })));
      assert.deepEqual(calls, ["stop", "kill", "stop"]);
      assert.equal(await Deno.readTextFile(join(dir, "services", "db")), "stopped");
    } finally {
      await orders.close();
      await orders.disarm();
      contexts.close();
    }
  });
});

Deno.test("self-fencing: an agent that will hand over to its switch uses half of the time, and leaves the rest to the switch", () =>
  withBench(async ({ script, activate, emergencyStop: selfFencing, budgetMs }) => {
    await activate(script("app", "true", 'trap "" TERM; sleep 30'));
    const { failure, ms } = await selfFencing();
    assert.match(failure!, /^app: no response/);
    assert.ok(ms <= agentSelfFenceMs(budgetMs, "stop-service") && ms > 250, `${ms} ms`);
  }, { emergencyStop: "stop-service" }));

Deno.test("self-fencing: a process that can't be killed causes a failure that names it", () =>
  withBench(async ({ os, script, activate, emergencyStop: selfFencing }) => {
    await activate(script("app", "true", "true"));
    os.killMarked = () => Promise.resolve(["nfsd (process 77)"]);
    const { failure } = await selfFencing();
    assert.match(failure ?? "", /: nfsd \(process 77\)$/);
  }));

Deno.test("self-fencing: process marks differ by directory, server and group", () => {
  const marks = [markOf("/a", "s", "g"), markOf("/b", "s", "g"), markOf("/a", "t", "g"), markOf("/a", "s", "h")];
  assert.equal(new Set(marks).size, marks.length);
  assert.match(marks[0]!, /^:[0-9a-f]{32}:$/);
});
