/**
 * One lane (parallel job) of the network lab: a network of its own and the work that runs on it. The process runs in
 * the "aws" namespace of that network, so that the sandbox is where the servers expect EC2. `main.ts` starts it and
 * cleans up after it.
 *
 *     lane.ts JSON
 */
import { join } from "node:path";
import { LabCluster } from "./cluster.ts";
import { type Kill, killOnce } from "./kills.ts";
import type { Kind } from "./kinds.ts";
import { runRandomFaults } from "./random_faults/lane.ts";
import type { Episode } from "./random_faults/episode.ts";
import type { Network } from "./network.ts";
import { randomOf } from "../../kit/random.ts";
import { faultOf } from "./selection.ts";
import { type Row, trial } from "./trial.ts";

/** The task of a lane. */
export type Work =
  | { kind: "faults"; cluster: Kind; faults: readonly string[]; runs: number }
  | { kind: "kills"; seed: number; count: number }
  | { kind: "drawn"; seed: number; numbers: readonly number[] };

/** The input of a lane. */
export interface LaneOrder {
  network: ReturnType<Network["plan"]>;
  directory: string;
  work: Work;
  executable?: string;
}

/** The output of a lane, a line of JSON each. */
export type LaneResult = { row: Row } | { episode: Episode } | { kill: Kill } | { failure: string } | { looks: number };

/** The cluster that a lane works on. */
export function kindOf(work: Work): Kind {
  if (work.kind === "faults") return work.cluster;
  return work.kind === "kills" ? "three" : "witness";
}

/** Does the lane's work, and reports each result. */
async function runLane(network: Network, order: LaneOrder, report: (result: LaneResult) => void): Promise<void> {
  const { work, directory } = order;
  const cluster = await LabCluster.make(network, kindOf(work), directory, order.executable);
  try {
    await cluster.start();
    if (work.kind === "faults") await faults(cluster, work, report);
    else if (work.kind === "drawn") await runRandomFaults(cluster, directory, work, report);
    else {
      const random = randomOf(work.seed);
      for (let count = 0; count < work.count; count++) report({ kill: await killOnce(cluster, random) });
    }
    report({ looks: cluster.observer.looks });
  } finally {
    await cluster.close();
  }
}

async function faults(
  cluster: LabCluster,
  work: Extract<Work, { kind: "faults" }>,
  report: (result: LaneResult) => void,
): Promise<void> {
  for (let round = 0; round < work.runs; round++) {
    for (const fault of work.faults.map((name) => faultOf(work.cluster, name))) {
      const row = await trial(cluster, fault);
      report({ row });
      if (row.problems.length > 0) console.error(`${fault.name}, ${row.system}:\n${await cluster.logs(25)}`);
    }
  }
}

if (import.meta.main) {
  const { Network } = await import("./network.ts");
  const order = JSON.parse(Deno.args[0] ?? "{}") as LaneOrder;
  const report = (result: LaneResult) => Deno.stdout.writeSync(new TextEncoder().encode(`${JSON.stringify(result)}\n`));
  let status = 0;
  try {
    await runLane(Network.of(order.network), order, report);
  } catch (error) {
    status = 1;
    report({ failure: `${join(order.directory)}: ${error instanceof Error ? error.message : String(error)}` });
  }
  Deno.exit(status);
}
