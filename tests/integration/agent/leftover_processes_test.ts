import assert from "node:assert/strict";
import type { JournalEvent } from "../../../core/cluster/reasons/journal_events.ts";
import { join } from "node:path";
import { GroupOrders } from "../../../core/agent/groups/group_orders.ts";
import { leftoversOf, markOf } from "../../../core/agent/groups/leftover_processes.ts";
import { SimulatedOs } from "../../../core/os/simulated/mod.ts";
import type { ResourcePlugin } from "../../../core/plugin/contract.ts";
import script from "../../../plugins/script/resource.ts";
import { endLeftovers, running } from "../os/leftover_processes.ts";
import { down, up } from "../../unit/agent/group_orders_bench.ts";
import { contextsOn, FakeOs, group, resource } from "../../unit/agent/helpers.ts";
import { inDirectory } from "../../kit/directory.ts";
import { sleep, until } from "../../kit/wait.ts";

const RELEASED = { group: "g", server: "server1", mark: ":m:" };

/** Returns the processes that are reported if consecutive scans find these lists. */
async function reportedAfter(...scans: string[][]): Promise<string | null> {
  const os = new FakeOs();
  os.leftovers = scans;
  const found = await leftoversOf(RELEASED, os, new AbortController().signal, 5);
  if (found === null) return null;
  const { processes, ...others } = found as Extract<JournalEvent, { kind: "leftovers" }>;
  assert.deepEqual(others, { kind: "leftovers", group: "g", me: "server1" });
  return processes;
}

Deno.test("leftover processes: only those found by both scans are reported, by name", async () => {
  assert.equal(await reportedAfter([]), null);
  assert.equal(await reportedAfter(["db (process 7)"], []), null);
  assert.equal(await reportedAfter(["db (process 7)"], ["db (process 8)"]), null);
  assert.equal(await reportedAfter(["db (process 7)", "sh (process 8)"], ["db (process 7)"]), "db (process 7)");
  const many = (length: number) => Array.from({ length }, (_, index) => `w (process ${index})`);
  assert.match((await reportedAfter(many(9)))!, /w \(process 4\) and 4 more$/);
  assert.match((await reportedAfter(many(5)))!, /w \(process 4\)$/);
});

Deno.test("leftover processes: nothing is reported once the group is restarting, or if the machine can't list processes", async () => {
  const os = new FakeOs();
  os.leftovers = [["db (process 7)"]];
  const started = new AbortController();
  const scan = leftoversOf(RELEASED, os, started.signal, 5_000);
  started.abort();
  assert.equal(await scan, null);
  const withoutProc = { marked: () => Promise.reject(new Deno.errors.NotFound("/proc")) };
  assert.equal(await leftoversOf(RELEASED, withoutProc, new AbortController().signal, 5), null);
});

/**
 * Runs a test with a resource whose start fails after spawning a process in its own session. Its type does not track
 * its processes.
 */
async function halfStarted(
  stop: string,
  work: (orders: GroupOrders, reported: JournalEvent[], pids: ReadonlyMap<string, number>) => Promise<void>,
): Promise<void> {
  await inDirectory(async (dir) => {
    const contexts = contextsOn(new SimulatedOs(dir, () => {}) as unknown as FakeOs);
    const start = `setsid sh -c 'echo $$ >"$1/pid"; exec sleep 30' stray "$1" & ` +
      'until test -s "$1/pid"; do sleep 0.05; done; exit 7';
    const options = { start: ["sh", "-c", start, "app", dir], stop: ["sh", "-c", stop, "app", dir] };
    const app = resource("app", { ...script, stopTraits: undefined } as ResourcePlugin, {
      options: new Map([["server1", options]]),
    });
    const reported: JournalEvent[] = [];
    const answers: unknown[] = [];
    const orders = new GroupOrders(
      group(app),
      contexts,
      () => ({ stopMs: 1_500, pauseMs: 300 }),
      (event) => answers.push(event),
      { mark: markOf(dir, "server1", "g"), report: (journalEvent) => reported.push(journalEvent) },
    );
    const pids = new Map<string, number>();
    try {
      await orders.execute(up("app"), orders.ticket());
      pids.set("stray", Number(await Deno.readTextFile(join(dir, "pid"))));
      assert.match(JSON.stringify(answers[0]), /exited with status 7/);
      await orders.execute(down("app"), orders.ticket());
      assert.deepEqual(answers[1], { type: "deactivated", group: "g", resource: "app", epoch: 1 });
      await work(orders, reported, pids);
    } finally {
      await orders.close();
      await orders.disarm();
      contexts.close();
      await endLeftovers(pids);
    }
  });
}

Deno.test("leftover processes: a process that survives a failed start and a successful stop is reported and not killed", () =>
  halfStarted("true", async (_orders, reported, pids) => {
    await until("it is reported", () => reported.length > 0);
    const processes = `sleep (process ${pids.get("stray")})`;
    assert.deepEqual(reported, [{ kind: "leftovers", group: "g", me: "server1", processes }]);
    assert.deepEqual(await running(pids), ["stray"]);
  }));

Deno.test("leftover processes: startup cleanup reports what a previous agent left, and nothing after a complete stop", async () => {
  await halfStarted("true", async (orders, reported) => {
    await until("it is reported", () => reported.length === 1);
    assert.equal(await orders.startupCleanup(AbortSignal.timeout(5_000)), undefined);
    await until("it is reported again", () => reported.length === 2);
  });
  await halfStarted('kill "$(cat "$1/pid")"', async (_orders, reported) => {
    await sleep(1_500);
    assert.deepEqual(reported, []);
  });
});
