/**
 * Compares the latest outage according to `baton why` with the outage that clients saw.
 *
 * @module
 */
import type { DemoCluster } from "./cluster.ts";
import type { Machine } from "./machine.ts";
import type { SeenOutage } from "./observer.ts";
import { apartMs, meantBy, spanText, type ToldStory } from "./reported_outage.ts";

/** The time that reconnected servers may need before they can exchange requests, in milliseconds. */
const REJOIN_MS = 10_000;
const PAUSE_MS = 200;

/** The output of `baton why --json`. */
interface Told {
  story: ToldStory & { outageMs: number | null } | null;
  missing: { server: string }[];
}

/** An outage as `baton why` reports it. */
export interface ToldOutage {
  /** Its length in milliseconds; null if none is reported. */
  toldMs: number | null;
  /** How the report differs from what clients saw; null if they agree. */
  problem: string | null;
}

/** Queries a server for the latest outage, and compares it with the one that clients saw. */
export async function toldOutage(cluster: DemoCluster, asked: Machine, had: SeenOutage): Promise<ToldOutage> {
  const { story, missing } = await ask(cluster, asked);
  if (story === null || story.outageMs === null) {
    return { toldMs: null, problem: `baton why reports no outage, but clients saw one of ${spanText([had])}` };
  }
  const former = missing.map(({ server }) => server).find((server) => server === story.from?.server);
  const served = former !== undefined && cluster.machine(former).pid !== undefined;
  // If no server survived, the only evidence is the server's own last record, which it writes every 30 s.
  const alone = story.phases.some(({ kind }) => kind === "agent-start");
  const { intervalMs, leaseMs, switchMs, exactMs } = cluster.times;
  const spans = meantBy(story, {
    intervalMs,
    // An isolated active server keeps serving until its lease expires. In the partition with a witness, only the
    // witness sees that server, and it is read once per lease.
    silentMs: served || alone ? Infinity : cluster.kind === "witness" ? leaseMs : intervalMs,
    switchMs,
  });
  const lateMs = Math.round(cluster.observer.waitedAround(had));
  const fits = apartMs(spans, had) <= exactMs + lateMs;
  return {
    toldMs: Math.round(story.outageMs),
    problem: fits
      ? null
      : `baton why reports an outage of ${spanText(spans)}, but clients saw one of ${spanText([had])}` +
        ` (CPU load delayed the demo by ${lateMs} ms)`,
  };
}

/** Runs `baton why`, and retries while the history of a reachable server is still missing. */
async function ask(cluster: DemoCluster, asked: Machine): Promise<Told> {
  for (const untilMs = performance.now() + REJOIN_MS;;) {
    const { status, answer } = await asked.baton("why", "--last", "--json");
    const told: Told = status === 0 ? JSON.parse(answer) : { story: null, missing: [] };
    const joins = !cluster.isCut && told.missing.some(({ server }) => cluster.machine(server).pid !== undefined);
    if (!joins || performance.now() > untilMs) return told;
    await new Promise((resolve) => setTimeout(resolve, PAUSE_MS));
  }
}
