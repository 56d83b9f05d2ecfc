/** Pausing and resuming a group through `GroupOrders`, on a simulated machine with a real dead man's switch. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { GroupOrders } from "../../../core/agent/groups/group_orders.ts";
import { markOf } from "../../../core/agent/groups/leftover_processes.ts";
import { SimulatedOs } from "../../../core/os/simulated/mod.ts";
import floatingIp from "../../../plugins/floating-ip/resource.ts";
import service from "../../../plugins/service/resource.ts";
import { selfFencing, up } from "../../unit/agent/group_orders_bench.ts";
import { contextsOn, group, resource } from "../../unit/agent/helpers.ts";
import { inDirectory } from "../../kit/directory.ts";
import { until } from "../../kit/wait.ts";
import { programsEnded } from "../os/programs_ended.ts";
import { wordingOf } from "../../kit/wording.ts";

const wording = wordingOf(import.meta);
const TIMING = { stopMs: 60_000, pauseMs: 60_000, killsFirst: true };
const RESUME = { do: "resume", group: "g", epoch: 1 };
const on = (options) => ({
  options: new Map([["server1", options]]),
  activateTimeoutMs: 60_000,
  deactivateTimeoutMs: 60_000,
});

function whilePaused(work, marked = []) {
  return inDirectory(async (dir) => {
    const [addresses, file] = [join(dir, "nics", "eth0", "addresses"), join(dir, "services", "db")];
    for (const directory of [addresses, join(dir, "services")]) await Deno.mkdir(directory, { recursive: true });
    await Deno.writeTextFile(file, "stopped");
    const world = { leaseMs: 60_000, obstruction: undefined };
    const contexts = Object.assign(contextsOn(new SimulatedOs(dir, () => {})), { leaseLeftMs: () => world.leaseMs });
    contexts.os.marked = () => Promise.resolve(marked);
    const resources = [
      resource("disk", {
        stopTraits: () => ({ fencedBy: "exclusive-storage", storage: true }),
        obstruction: () => Promise.resolve(world.obstruction),
      }, on({})),
      resource("db", service, on({ service: "db" })),
      resource("ip", floatingIp, on({ ip: "10.0.0.9", nic: "eth0", probe: 1, announcements: 0 })),
    ];
    const answers = [];
    const answer = ({ type, failure, message = failure?.message }) =>
      answers.push(message ? `${type}: ${message}` : type);
    const orders = new GroupOrders(group(...resources), contexts, () => TIMING, answer, {
      mark: markOf(dir, "server1", "g"),
      hasRecoveryScripts: () => true,
    });
    const order = (one) => orders.execute(one, orders.ticket());
    const state = () => [Deno.readTextFileSync(file), [...Deno.readDirSync(addresses)].length];
    try {
      for (const { name } of resources) await order(up(name));
      answers.length = 0;
      const pause = order({ ...selfFencing(45_000), pause: true });
      assert.deepEqual(state(), ["paused", 0], "before anything is awaited");
      await until("it is paused", () => answers.length >= 2);
      assert.deepEqual(answers.splice(0, 2), ["self-fenced", "paused"]);
      await work({ order, state, answers, world, pause, file });
    } finally {
      await orders.close();
      await orders.disarm();
      await programsEnded();
      contexts.close();
    }
  });
}

Deno.test("pause: a resume restores the address and the service", () =>
  whilePaused(async ({ order, state, answers }) => {
    await order(RESUME);
    assert.deepEqual([answers, state()], [["resumed"], ["running", 1]]);
  }));

Deno.test("pause: a second pause that overtakes a resume does not forget the address", () =>
  whilePaused(async ({ order, state }) => {
    await Promise.all([order(RESUME), order({ ...selfFencing(45_000), pause: true }), order(RESUME)]);
    assert.deepEqual(state(), ["running", 1]);
  }));

Deno.test("pause: nothing resumes without a lease", (t) =>
  whilePaused(async ({ order, state, answers, world }) => {
    world.leaseMs = 0;
    await order(RESUME);
    assert.deepEqual(state(), ["paused", 0]);
    await wording(t, answers);
  }));

Deno.test("pause: if another program resumes the service, it is killed, and nothing resumes afterwards", (t) =>
  whilePaused(async ({ order, state, answers, pause, file }) => {
    await Deno.writeTextFile(file, "running");
    await pause;
    await order(RESUME);
    await wording(t, answers);
    assert.deepEqual(state(), ["stopped", 0]);
  }));

Deno.test("pause: a resource that blocks a takeover ends the pause", () =>
  whilePaused(async ({ state, answers, world, pause }) => {
    world.obstruction = "another server wants it";
    await pause;
    assert.deepEqual([answers[0], state()], ['pause-failed: resource "disk": another server wants it', ["stopped", 0]]);
  }));

Deno.test("pause: a process that a recovery script has left outside the service ends the pause", () =>
  whilePaused(async ({ answers }) => {
    await until("it has ended", () => answers.includes("emergency-stopped"));
    assert.match(answers[0], /^pause-failed: .*recovery script.*: pg_ctl \(process 7\)$/);
  }, ["pg_ctl (process 7)"]));
