/**
 * Runs random faults on one network of the lab, one after the other.
 *
 * @module
 */
import type { LabCluster } from "../cluster.ts";
import { nowMs } from "../commands.ts";
import { draw } from "./draw.ts";
import { becomesWell, type Episode, episode } from "./episode.ts";
import { Ledger } from "./ledger.ts";
import { Logs } from "./logs.ts";
import { Striker } from "./strike.ts";

/** The timeout for a cluster that has just settled, which is normally healthy at once. */
const WELL_MS = 30_000;

/** Injects the faults with these numbers of a seed into a cluster that has settled. */
export async function drawnFaults(
  cluster: LabCluster,
  directory: string,
  { seed, numbers }: { seed: number; numbers: readonly number[] },
  report: (news: { episode: Episode }) => void,
): Promise<void> {
  const scene = {
    cluster,
    striker: new Striker(cluster),
    ledger: new Ledger(),
    logs: new Logs(directory, cluster.servers.map(({ name }) => name)),
  };
  if (!await becomesWell(cluster, WELL_MS, new Set())) {
    throw new Error(`the cluster is not well\n${await cluster.logs(20)}`);
  }
  let sinceMs = nowMs();
  cluster.observer.forget();
  for (const number of numbers) {
    const { seen, endMs } = await episode(scene, draw(seed, number), sinceMs);
    report({ episode: seen });
    sinceMs = endMs;
  }
}
