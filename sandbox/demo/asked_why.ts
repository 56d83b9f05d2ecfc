/**
 * Asks `baton why` about the latest outage, and compares its length with what clients had.
 *
 * @module
 */
import type { DemoCluster } from "./cluster.ts";
import type { Machine } from "./machine.ts";
import type { SeenOutage } from "./observer.ts";
import { apartMs, meantBy, spanText, type ToldStory } from "./told_outage.ts";

/** The time in which servers that hear each other again can ask each other, in milliseconds. */
const REJOIN_MS = 10_000;
const PAUSE_MS = 200;

/** The answer to `baton why --json`. */
interface Told {
  story: ToldStory & { outageMs: number | null } | null;
  missing: { server: string }[];
}

/** An outage of clients, as `baton why` tells it. */
export interface ToldOutage {
  /** Its length; null if it tells none. In milliseconds. */
  toldMs: number | null;
  /** Where it disagrees with clients; null if it does not. */
  problem: string | null;
}

/** Asks `asked` about the latest outage, which clients have seen as `had`. */
export async function toldOutage(cluster: DemoCluster, asked: Machine, had: SeenOutage): Promise<ToldOutage> {
  const { story, missing } = await ask(cluster, asked);
  if (story === null || story.outageMs === null) {
    return { toldMs: null, problem: `baton why reports no outage, but clients saw one of ${spanText([had])}` };
  }
  const former = missing.map(({ server }) => server).find((server) => server === story.from?.server);
  const served = former !== undefined && cluster.machine(former).pid !== undefined;
  // Without a survivor only its own last record is known, and it writes one each half a minute.
  const alone = story.phases.some(({ kind }) => kind === "agent-start");
  const { intervalMs, leaseMs, switchMs, exactMs } = cluster.times;
  const spans = meantBy(story, {
    intervalMs,
    // A carrier that is only cut off serves until its lease ends. In the partition with a witness, only that hears it,
    // and it is asked once in a lease.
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

/** Asks again while a server can't be asked that the others hear. */
async function ask(cluster: DemoCluster, asked: Machine): Promise<Told> {
  for (const untilMs = performance.now() + REJOIN_MS;;) {
    const { status, answer } = await asked.baton("why", "--last", "--json");
    const told: Told = status === 0 ? JSON.parse(answer) : { story: null, missing: [] };
    const joins = !cluster.isCut && told.missing.some(({ server }) => cluster.machine(server).pid !== undefined);
    if (!joins || performance.now() > untilMs) return told;
    await new Promise((resolve) => setTimeout(resolve, PAUSE_MS));
  }
}
