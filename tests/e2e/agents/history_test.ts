/**
 * `baton why` after a real failover: the outage that it reports matches the one that an observer of the clients
 * measured.
 */
import assert from "node:assert/strict";
import { join } from "node:path";
import { recordsIn } from "../../../core/features/history/record_schema.ts";
import { MAX_RECORDS_PER_RESPONSE } from "../../../core/features/history/rpcs.ts";
import { HISTORY_FILE, Store } from "../../../core/features/history/store.ts";
import type { HistoryEvent } from "../../../core/features/history/outage/record.ts";
import { toldOutage } from "../../../sandbox/demo/asked_why.ts";
import type { Machine } from "../../../sandbox/demo/machine.ts";
import { assertContains } from "./facts.ts";
import { STANDARD } from "./times.ts";
import { allReady, ensureActiveOn, online } from "../../kit/agents.ts";
import { until } from "../../kit/wait.ts";
import { demoCluster } from "../../kit/loopback.ts";

/**
 * The tolerance between two computations of one outage, which differ because the clock offsets are measured repeatedly.
 */
const SAME_MS = 20;

interface WhyAnswer {
  reference: string;
  story: {
    title: string;
    from: { server: string } | null;
    to: { server: string } | null;
    began: { ms: number; how: string } | null;
    outageMs: number | null;
    phases: { kind: string; fromMs: number; toMs: number }[];
  };
  missing: { server: string }[];
}

async function why(machine: Machine): Promise<WhyAnswer> {
  const { status, text, answer } = await machine.baton("why", "--last", "--json");
  assert.equal(status, 0, text);
  return JSON.parse(answer);
}

/** Returns the latest change in the status of a server. */
async function latestOf(machine: Machine): Promise<{ to: string | null; outageMs: number | null } | null | undefined> {
  const status = await machine.status() as
    | { changes?: Record<string, { latest: ReturnType<typeof JSON.parse> }> }
    | null;
  return status?.changes?.["failover1"]?.latest;
}

/** Returns the contents of a server's history file. Only its agent can open it, so this reads a copy. */
async function written({ directory }: Machine): Promise<HistoryEvent[]> {
  const copy = await Deno.makeTempDir({ dir: directory });
  try {
    for (const name of [HISTORY_FILE, `${HISTORY_FILE}-wal`]) {
      await Deno.copyFile(join(directory, "state", name), join(copy, name));
    }
    const store = Store.open(copy);
    const records = recordsIn(store.select({ limit: MAX_RECORDS_PER_RESPONSE }));
    store.close();
    return records.map(({ event }) => event);
  } catch {
    // The agent has not created it yet, or was just writing.
    return [];
  } finally {
    await Deno.remove(copy, { recursive: true });
  }
}

Deno.test("baton why: kill -9 of the active server, as reported by the survivor, by the dead server, and by both", async () => {
  // With `fast`, a busy machine causes spurious failovers.
  await using cluster = await demoCluster("vip", { times: STANDARD });
  const { observer } = cluster;
  const [server1, server2] = cluster.machines as [Machine, Machine];
  observer.start();
  server1.start();
  server2.start();
  await until("server1 carries, server2 could take over, and both have written what the test needs", async () => {
    // On a busy machine the group may go back at any time.
    await ensureActiveOn(server1, [server2], observer);
    const online = (await written(server1)).some((event) => event.type === "reason" && event.reason.kind === "online");
    const compared = (await written(server2)).some(({ type }) => type === "clock");
    return online && compared && await allReady(server2) && observer.answering() === "server1";
  });

  const killedMs = performance.now();
  await server1.kill();
  await until(
    "server2 carries, and clients have seen it",
    async () => await online(server2) && observer.answering() === "server2" && (observer.ended?.toMs ?? 0) > killedMs,
  );
  const { problem, toldMs } = await toldOutage(cluster, server2, observer.ended!);
  assert.equal(problem, null);

  const { story, missing, reference } = await why(server2);
  assert.deepEqual([story.from?.server, story.to?.server, reference], ["server1", "server2", "server2"]);
  const sumMs = story.phases.reduce((sum, { fromMs, toMs }) => sum + toMs - fromMs, 0);
  assert.ok(Math.abs(sumMs - story.outageMs!) < 1, "the phases add up to the outage");
  assert.deepEqual(missing.map(({ server }) => server), ["server1"]);
  const statusMatchesReport = async (machine: Machine) => {
    const shown = await latestOf(machine);
    const { story } = await why(machine);
    return shown?.to === "server2" && Math.abs(shown.outageMs! - story.outageMs!) <= SAME_MS;
  };
  await until("the status of server2 tells it too", () => statusMatchesReport(server2));

  const file = join(cluster.directory, "report.txt");
  const reported = await server2.baton("report", "--out", file);
  assert.equal(reported.status, 0, reported.text);
  const report = await Deno.readTextFile(file);
  assert.doesNotMatch(report, /^not available/m);
  for (const part of ["server1 is unreachable", story.title.split(".")[0]!, "eth0 "]) {
    assert.ok(report.includes(part), part);
  }
  const key = await Deno.readTextFile(join(cluster.directory, "baton.key"));
  assert.ok(!report.includes(key.trim()));

  // On the server without an agent, its own part is read from its file.
  const own = await server1.baton("why", "--json");
  assert.equal(own.status, 0, own.text);
  assertContains(JSON.parse(own.answer), { reference: "server1", story: { to: { server: "server1" } }, now: [] });
  assert.match(own.text.replace(own.answer.trim(), ""), /own history/, "a notice on standard error");

  server1.start();
  await until("server1 is back", () => allReady(server2));
  await until("both can be asked", async () => (await why(server1)).missing.length === 0);
  const whole = await toldOutage(cluster, server1, observer.ended!);
  assert.equal(whole.problem, null);
  console.log(
    `figure outage: ${Math.round(observer.ended!.mostMs)} ms measured, ${toldMs} and ${whole.toldMs} ms told`,
  );
  await until("server1 knows what was before its agent", () => statusMatchesReport(server1));
  const journal = await server1.baton("journal", "--all", "--group", "failover1");
  assert.match(journal.text, /server2: failover1 is online after/);
  assert.match(journal.text, /server1: /);
});
