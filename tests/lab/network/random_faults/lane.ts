/**
 * Runs random faults on one network of the lab, one after the other.
 *
 * @module
 */
import type { LabCluster } from "../cluster.ts";
import { nowMs } from "../../../kit/commands.ts";
import { draw } from "./draw.ts";
import { type Episode, episode, waitUntilHealthy } from "./episode.ts";
import { Ledger } from "./ledger.ts";
import { Logs } from "./logs.ts";
import { FaultInjector } from "./injector.ts";

/** The timeout for a cluster that has just settled, which is normally healthy at once. */
const HEALTHY_TIMEOUT_MS = 30_000;

/** Injects the faults with these numbers of a seed into a cluster that has settled. */
export async function runRandomFaults(
  cluster: LabCluster,
  directory: string,
  { seed, numbers }: { seed: number; numbers: readonly number[] },
  report: (result: { episode: Episode }) => void,
): Promise<void> {
  const scene = {
    cluster,
    striker: new FaultInjector(cluster),
    ledger: new Ledger(),
    logs: new Logs(directory, cluster.servers.map(({ name }) => name)),
  };
  if (!await waitUntilHealthy(cluster, HEALTHY_TIMEOUT_MS, new Set())) {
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
