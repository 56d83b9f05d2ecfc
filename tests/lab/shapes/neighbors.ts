/** Starts the neighbors of an episode's services, and waits for those that are finishing their work. */
import { happensWithin, sleep } from "../../kit/wait.ts";
import type { Cluster } from "./cluster.ts";
import { SLOW_STOP_MS } from "./drawn_shapes.ts";
import { GONE_MS } from "./impact.ts";

const START_MS = 30_000;
/** The first step comes this long after the start, when Baton has checked the service again. */
const RUNNING_MS = 2_000;
const POLL_MS = 500;

/** Starts those that the service does not pull in, on its active server, as an administrator or a timer would. */
export async function startNeighbors(cluster: Cluster, active: Readonly<Record<string, string>>): Promise<void> {
  for (const { name, shape } of cluster.groups) {
    const roles = shape.neighbors?.filter(({ isPulled }) => !isPulled).map(({ role }) => role) ?? [];
    if (roles.length === 0) continue;
    const units = roles.map((role) => `${name}-${role}`).join(" ");
    await cluster.server(active[name]!).run(`systemctl start --no-block ${units}`);
    const haveActed = async (): Promise<boolean> => {
      const runs = await cluster.watch.runs();
      return roles.every((role) => runs.some((run) => run.group === name && run.role === role));
    };
    if (!await happensWithin(START_MS, haveActed, POLL_MS)) throw new Error(`not all of these units start: ${units}`);
    await sleep(RUNNING_MS);
  }
}

/** Waits until those that are stopping have ended and could have returned. Only then is their fate known. */
export async function awaitNeighbors({ groups, watch }: Cluster): Promise<void> {
  if (!groups.some(({ shape }) => shape.neighbors)) return;
  const stopping = (await watch.runs()).map(({ phase }) => phase !== "working");
  const haveEnded = async (): Promise<boolean> =>
    (await watch.runs()).every(({ actsMs }, at) => !stopping[at] || actsMs.at(-1)! < Date.now() - 2 * GONE_MS);
  await happensWithin(SLOW_STOP_MS + 3 * GONE_MS, haveEnded, POLL_MS);
}
