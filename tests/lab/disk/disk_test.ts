/** Real agents on a slow disk: `deno task suite tests/lab/disk` (Linux, a C compiler). Each test prints its measurements. */
import assert from "node:assert/strict";
import { TIMING_PRESETS } from "../../../core/cluster/timing.ts";
import { SlowCluster } from "./slow_cluster.ts";

/** The wait before a fault, in which a server receives heartbeats from all others and runs its preflight. */
const SETTLE_MS = 12_000;
/** An iteration of an agent's loop counts as late after this: a tenth of the heartbeat interval. */
const LATE_MS = 100;
/** How long to observe a cluster that should keep running. */
const WATCH_MS = 40_000;

async function withCluster(
  servers: number,
  timing: "fast" | "standard",
  work: (cluster: SlowCluster) => Promise<void>,
): Promise<void> {
  const tieBreaker = servers === 2 ? Deno.listen({ hostname: "127.0.0.1", port: 0 }) : undefined;
  const accepting = (async () => {
    for await (const connection of tieBreaker ?? []) connection.close();
  })();
  const cluster = await SlowCluster.start(servers, timing, tieBreaker?.addr.port);
  try {
    await cluster.watch(SETTLE_MS);
    await work(cluster);
    assert.equal(cluster.overlaps, 0);
  } catch (thrown) {
    console.log(cluster.journals());
    throw thrown;
  } finally {
    await cluster.close();
    tieBreaker?.close();
    await accepting;
  }
}

for (const [timing, ms] of [["standard", 1_500], ["fast", 400], ["fast", 30_000]] as const) {
  Deno.test(`two servers and a tie-breaker at ${timing}: the active server's sync takes ${ms} ms, and its group has to move`, () =>
    withCluster(2, timing, async (cluster) => {
      const [activeServer] = cluster.activeServers();
      await cluster.disk(activeServer!, ms);
      await cluster.failService(activeServer!, true);
      const seen = await cluster.watch(25_000, true);
      console.log(`figure slow carrier, ${timing}, ${ms} ms: moved after ${seen.movedAfterMs} ms`);
      assert.ok(seen.movedAfterMs !== null, "nobody carries");
      const boundMs = 2 * TIMING_PRESETS[timing].detectionMs + 3_000 + seen.lateMs;
      assert.ok(seen.movedAfterMs < boundMs, `${seen.movedAfterMs} ms; this machine was late by ${seen.lateMs} ms`);
    }));
}

Deno.test("two servers and a tie-breaker at fast: the standby's sync takes 4 s, and the active server stalls: it keeps the group", () =>
  withCluster(2, "fast", async (cluster) => {
    const [activeServer] = cluster.activeServers();
    await cluster.disk(cluster.servers.find((server) => server !== activeServer)!, 4_000);
    await cluster.stall(activeServer!, 1_300);
    const seen = await cluster.watch(WATCH_MS);
    console.log(`figure slow standby, fast, 4000 ms: down in ${(100 * seen.downShare).toFixed(1)} % of all looks`);
    // A stall longer than a lease ends in self-fencing; afterwards the server runs the group again.
    const share = 0.1 + seen.lateMs / WATCH_MS;
    assert.ok(seen.downShare < share, `down in ${seen.downShare} of all looks; late by ${seen.lateMs} ms`);
    assert.ok(seen.activeServer !== null);
  }));

Deno.test("three servers at standard: the preferred standby's sync takes 3 s, and a monitor asks for a failover", () =>
  withCluster(3, "standard", async (cluster) => {
    const [activeServer] = cluster.activeServers();
    const [preferred, third] = cluster.servers.filter((server) => server !== activeServer);
    await cluster.disk(preferred!, 3_000);
    await cluster.failService(activeServer!, true);
    const seen = await cluster.watch(40_000, true);
    console.log(
      `figure slow standby of three, standard, 3000 ms: moved after ${seen.movedAfterMs} ms to ${seen.activeServer}`,
    );
    assert.equal(seen.activeServer, third);
    assert.ok(seen.movedAfterMs! < 12_000 + seen.lateMs, `${seen.movedAfterMs} ms; late by ${seen.lateMs} ms`);
  }));

Deno.test("a disk that takes 2 s for each sync, also of the history, does not delay the loop that renews the leases", () =>
  withCluster(2, "standard", async (cluster) => {
    const [activeServer] = cluster.activeServers();
    const before = await cluster.lateTurns(activeServer!, LATE_MS);
    await cluster.disk(activeServer!, 2_000);
    // What happens now is written to the history.
    await cluster.failService(activeServer!, true);
    const { lateMs } = await cluster.watch(15_000);
    const after = await cluster.lateTurns(activeServer!, LATE_MS);
    const [late, all] = [after.late - before.late, after.all - before.all];
    console.log(
      `figure history on a disk with syncs of 2 s: ${late} of ${all} turns of the loop late by over ${LATE_MS} ms`,
    );
    assert.ok(all > 5, `only ${all} turns`);
    assert.ok(late <= lateMs / LATE_MS, `${late} of ${all} turns were late; this machine was late by ${lateMs} ms`);
  }));
