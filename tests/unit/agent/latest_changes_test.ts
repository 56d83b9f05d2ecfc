/** Compares the latest changes in the status with the outage reports of `baton why`. */
import assert from "node:assert/strict";
import { LatestChanges } from "../../../core/features/history/latest_changes.ts";
import { isLasting } from "../../../core/features/history/outage/record.ts";
import { buildWhyReport, changesOf } from "../../../core/features/history/outage/report.ts";
import { sleep } from "../../kit/wait.ts";
import { timerTest } from "../fake_clock.ts";
import { BEGIN_MS, CLOCK_OFFSET_MS, RecordedCluster } from "../history/recorded.ts";

const FILE = ["cluster servers=server1,server2,server3", "group failover1", "start all", "run 15s"];
const SERVERS = ["server1", "server2", "server3"];

/** Returns the latest changes as the agent on `server` knows them. `asked` lists the servers that it has queried. */
function changesAt(cluster: RecordedCluster, server: string) {
  const asked: string[] = [];
  const clockMs = () => cluster.world!.machine(server).clockMs;
  const wallMs = () => BEGIN_MS + cluster.world!.nowMs + SERVERS.indexOf(server) * CLOCK_OFFSET_MS;
  const written = () => cluster.records.filter(({ event }) => event.type !== "alive");
  let noted = written().length;
  const changes = new LatestChanges({
    server,
    nowMs: clockMs,
    wallMs,
    view: () => cluster.world!.machine(server).engine!.view(),
    changes: (group, { fromMs = 0, toMs = Infinity }, others) => {
      asked.push(...others);
      const records = cluster.records.filter((record) => {
        const { server: of, wallMs, event } = record;
        const ms = wallMs - (SERVERS.indexOf(of) - SERVERS.indexOf(server)) * CLOCK_OFFSET_MS;
        const chosen = ms <= toMs && (ms >= fromMs || isLasting(record));
        return [server, ...others].includes(of) && (chosen || event.type === "alive");
      });
      return Promise.resolve(changesOf(records, server, group));
    },
  });
  const refresh = async () => {
    for (const record of written().slice(noted)) if (record.server === server) changes.addRecord(record);
    noted = written().length;
    await changes.refresh();
    return changes.view()["failover1"]!;
  };
  const outageReport = () => buildWhyReport(cluster.records, server, { group: "failover1", nowMs: wallMs() }).story!;
  return { look: refresh, told: outageReport, asked };
}

Deno.test("latest changes: each server reports the same outage as baton why, and counts it once", async () => {
  const cluster = new RecordedCluster();
  cluster.play(...FILE);
  const all = SERVERS.slice(1).map((server) => changesAt(cluster, server));
  for (const { look: refresh } of all) {
    const { latest, outages } = await refresh();
    assert.deepEqual([latest?.from, latest?.to, latest?.outageMs, outages], [null, "server1", null, 0]);
  }
  cluster.play("kill server1", "run 5s");
  for (const { look: refresh, told: outageReport, asked } of all) {
    const { latest, outages, outagesMs, failovers } = await refresh();
    const { outageMs } = outageReport();
    assert.deepEqual([latest?.from, latest?.to, outages, failovers], ["server1", "server2", 1, 1]);
    assert.ok(Math.abs(latest!.outageMs! - outageMs!) <= 1, `${latest!.outageMs} and ${outageMs}`);
    assert.ok(Math.abs(outagesMs - outageMs!) <= 1);
    assert.ok(latest!.agoMs > 1_000 && latest!.agoMs < 3_000, `${latest!.agoMs}`);
    assert.ok(asked.every((server) => server === "server1" || server === "server2"), "nobody else knows more");
  }
  cluster.play("run 20s");
  for (const { look: refresh } of all) {
    const { outages, failovers } = await refresh();
    assert.deepEqual([outages, failovers], [1, 1]);
  }
  cluster.play("stop failover1", "run 3s", "start failover1", "run 3s");
  for (const { look: refresh } of all) {
    const { outages, failovers } = await refresh();
    assert.deepEqual([outages, failovers], [2, 1], "the same server has it again");
  }

  const next = await changesAt(cluster, "server3").look();
  assert.deepEqual([next.latest?.to, next.outages], ["server2", 0], "the next agent knows it, and has counted nothing");
});

Deno.test("latest changes: the history is not read again until something happens", async () => {
  const cluster = new RecordedCluster();
  cluster.play(...FILE, "move failover1 server2", "run 3s");
  const { look: refresh, asked } = changesAt(cluster, "server3");
  await refresh();
  const first = asked.length;
  assert.ok(first > 0);
  cluster.play("run 11s");
  await refresh();
  const second = asked.length;
  assert.ok(second > first, "once more when the others have written everything");
  cluster.play("run 60s");
  await refresh();
  assert.equal(asked.length, second);
});

Deno.test("latest changes: a frozen group whose agent is away has not gone down", async () => {
  const cluster = new RecordedCluster();
  cluster.play(...FILE, "freeze failover1", "run 2s");
  const { look: refresh } = changesAt(cluster, "server3");
  const { latest } = await refresh();
  cluster.play("kill server1", "run 15s");
  const away = await refresh();
  assert.deepEqual([away.latest?.to, away.latest?.outageMs, away.outages], ["server1", latest!.outageMs, 0]);
  cluster.play("start server1", "run 15s");
  for (const server of SERVERS) {
    const { latest: again, outages } = await changesAt(cluster, server).look();
    assert.deepEqual([again?.to, again?.from, outages], ["server1", null, 0], server);
  }
  const back = await refresh();
  assert.deepEqual([back.latest?.to, back.latest?.from, back.outages], ["server1", null, 0]);
});

Deno.test("latest changes: a settled group is read again only after an update from another server", async () => {
  let [nowMs, reads] = [0, 0];
  const changes = new LatestChanges({
    server: "server1",
    nowMs: () => nowMs,
    wallMs: () => BEGIN_MS + nowMs,
    view: () => ({ servers: [], groups: [{ name: "web", known: true }] }),
    changes: () => {
      reads += 1;
      return Promise.resolve([]);
    },
  });
  const readsAfter = async (ms: number) => {
    [nowMs, reads] = [nowMs + ms, 0];
    await changes.refresh();
    return reads;
  };
  await readsAfter(1_000);
  await readsAfter(60_000);
  assert.equal(await readsAfter(60_000), 0);
  changes.changed("web");
  assert.notEqual(await readsAfter(1_000), 0);
});

timerTest("latest changes: a server that stays overloaded waits once, and then reads all groups in turn", async () => {
  const groups = Array.from({ length: 10 }, (_, index) => ({ name: `group${index}`, known: true }));
  const [startedMs, firstMs, stop] = [performance.now(), new Map(), new AbortController()];
  const changes = new LatestChanges({
    server: "server1",
    nowMs: () => performance.now(),
    wallMs: () => Date.now(),
    view: () => ({ servers: [], groups }),
    async changes(group) {
      if (!firstMs.has(group)) firstMs.set(group, performance.now() - startedMs);
      if (firstMs.size === groups.length) stop.abort();
      // The first group never settles.
      changes.changed("group0");
      await sleep(150);
      return [];
    },
  });
  await changes.watch(stop.signal, (_, patienceMs = 60_000) => sleep(patienceMs));
  const times = [...firstMs.values()];
  assert.ok(times[0] >= 60_000 && times[1] - times[0] >= 2_000 && times.at(-1) < 100_000, times.join());
});
