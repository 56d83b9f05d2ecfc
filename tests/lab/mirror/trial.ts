/**
 * Injects faults into a mirror cluster, one after the other. After a failure, it continues with a new cluster.
 *
 * @module
 */
import assert from "node:assert/strict";
import { nowMs } from "../../kit/commands.ts";
import { longestMs } from "../../kit/intervals.ts";
import { sleep } from "../../kit/wait.ts";
import { randomOf } from "../../kit/random.ts";
import { MirrorCluster, type Vote } from "./cluster.ts";
import { DOUBLE_FAULTS, type MirrorFault, SINGLE_FAULTS } from "./faults.ts";
import { auditOutsideWriter, startOutsideWriter } from "./outside_writer.ts";
import { PAUSE_FAULTS } from "./pauses.ts";
import { REPLACEMENTS } from "./releases.ts";
import { REPAIRS } from "./repairs.ts";
import { writeSpeed } from "./speed.ts";

/** All faults by their names, and one turn that only measures. */
export const FAULTS: Record<string, MirrorFault> = {
  ...SINGLE_FAULTS,
  ...DOUBLE_FAULTS,
  ...PAUSE_FAULTS,
  ...REPAIRS,
  speed: writeSpeed,
};

/** A fault, and the time before it in milliseconds: it may come at any moment between two heartbeats. */
export interface Turn {
  fault: string;
  afterMs: number;
}

/** The things that are counted during a fault. */
type Counts = ReturnType<typeof countsOf>;

/** The result of a fault. */
export interface Result extends Counts {
  fault: string;
  /** The longest time without an acknowledged row, in milliseconds. */
  outageMs: number;
  figure?: string | undefined;
  failure?: string;
}

/** Draws faults as from a deck of cards that is shuffled when it is used up, so that a short run has many kinds. */
export function draw(count: number, seed: number): Turn[] {
  const random = randomOf(seed);
  const deck: string[] = [];
  return Array.from({ length: count }, () => {
    if (deck.length === 0) deck.push(...Object.keys({ ...SINGLE_FAULTS, ...DOUBLE_FAULTS, ...PAUSE_FAULTS }));
    return { fault: deck.splice(Math.floor(random() * deck.length), 1)[0]!, afterMs: 2_000 * random() };
  });
}

/** Yields the result of each turn. Throws if no cluster comes up. `release` is an executable that creates it. */
export async function* play(turns: readonly Turn[], vote: Vote, release?: string): AsyncGenerator<Result> {
  for (const left = [...turns]; left.length > 0;) {
    await using cluster = await MirrorCluster.start(vote);
    try {
      await cluster.install(release);
      await cluster.recover();
    } catch (cause) {
      throw new Error(`the cluster does not come up\n${await cluster.evidence()}`, { cause });
    }
    while (left.length > 0) {
      const result = await playOne(cluster, left.shift()!);
      yield result;
      // The later turns of an upgrade need the earlier ones.
      if (result.failure !== undefined && release !== undefined) return;
      if (result.failure !== undefined) break;
    }
  }
}

async function playOne(cluster: MirrorCluster, { fault, afterMs }: Turn): Promise<Result> {
  const { client, observer } = cluster;
  const before = countsOf(cluster);
  const fromMs = nowMs();
  const measured = () => {
    const counts = countsOf(cluster);
    for (const key of Object.keys(counts) as (keyof Counts)[]) counts[key] -= before[key];
    return { fault, ...counts, outageMs: Math.round(longestMs(client.outages(fromMs))) };
  };
  try {
    const roles = await cluster.recover();
    await startOutsideWriter(roles.activeServer);
    await sleep(afterMs);
    const figure = await (FAULTS[fault] ?? REPLACEMENTS[fault]!)({ cluster, ...roles }) ?? undefined;
    const after = await cluster.recover();
    await client.audit(after.activeServer);
    await auditOutsideWriter(cluster, after.activeServer);
    assert.deepEqual([...client.lost], [], "confirmed rows are lost");
    assert.equal(observer.overlaps, 0, "both servers could use the data");
    if (fault in PAUSE_FAULTS) assert.equal(cluster.shutdowns, before.shutdowns, "a pause has cost a machine");
    return { ...measured(), figure };
  } catch (error) {
    return { ...measured(), failure: `${(error as Error).message}\n${await cluster.evidence()}` };
  }
}

function countsOf({ client, observer: { looks, overlaps }, shutdowns }: MirrorCluster) {
  const { answers, lost, staleFailovers } = client;
  return { rows: answers.length, lost: lost.size, staleFailovers, looks, overlaps, shutdowns };
}
