/**
 * Fails a group over between two copies of an executable, and measures the outages from outside: after kill -9, a move,
 * an isolation and a graceful shutdown.
 */
import assert from "node:assert/strict";
import type { Machine } from "../../../sandbox/demo/machine.ts";
import { STANDARD } from "../agents/times.ts";
import { answerOf, ensureActiveOn, online } from "../../kit/agents.ts";
import { sleep, until } from "../../kit/wait.ts";
import { type Memory, memoryOf } from "./memory.ts";
import { demoCluster } from "../../kit/loopback.ts";

/** The sampling interval of the measurements. */
const MEASURE_EVERY_MS = 10;
/** How long a lost tie-breaker must be reachable again before its vote counts: the detection time. */
const REGAIN_MS = STANDARD.detectionMs + 500;

/** The measurements. */
export interface FailoverMeasurements {
  /** How long clients waited during each failover, in milliseconds. */
  took: Map<string, number>;
  /** The memory of both agents: the active server's and the standby's. */
  memory: [Memory, Memory];
}

async function ready(machine: Machine, asked: Machine): Promise<boolean> {
  const servers = (await asked.status())?.view.groups[0]?.servers;
  return servers?.find(({ name }) => name === machine.name)?.ready === true;
}

/** Runs all the failovers on one topology. */
export async function failOver(
  kind: "vip" | "eip",
  executable: string,
): Promise<FailoverMeasurements> {
  await using cluster = await demoCluster(kind, { executable, times: STANDARD });
  const [server1, server2] = cluster.machines as [Machine, Machine];
  assert.ok((await Deno.readTextFile(`${server1.directory}/cluster.yaml`)).includes("key: baton.key"));
  const took = new Map<string, number>();
  const waitUntilActiveOn = (machine: Machine) =>
    until(
      `${machine.name} carries`,
      async () => await online(machine) && cluster.observer.answering() === machine.name,
      { everyMs: MEASURE_EVERY_MS },
    );
  try {
    cluster.observer.start();
    server1.start();
    server2.start();
    const firstMs = performance.now();
    await ensureActiveOn(server1, [server2], cluster.observer);
    took.set("start", performance.now() - firstMs);
    await until("server2 is ready", () => ready(server2, server1));

    await server1.kill();
    took.set("kill -9 of the carrier", await waitUntilActiveOn(server2));
    assert.deepEqual(cluster.observer.activeServers(), ["server2"], "the dead man's switch left something behind");
    // The history has a thread of its own, which the executable has to contain.
    const why = await server2.baton("why");
    assert.match(why.text, /failover1 moved from server1 to server2\./);

    server1.start();
    await until("server1 is ready again", () => ready(server1, server2));
    const startedMs = performance.now();
    const moved = await server2.baton("move", "failover1", "server1");
    assert.equal(moved.status, 0, moved.text);
    await waitUntilActiveOn(server1);
    took.set("planned move", performance.now() - startedMs);

    await until("server2 is ready again", () => ready(server2, server1));
    cluster.isolate(server1);
    took.set("isolation of the carrier", await waitUntilActiveOn(server2));
    await answerOf(server1);
    assert.notEqual(server1.pid, undefined, "an agent that reaches nobody has ended");
    assert.deepEqual(cluster.observer.activeServers(), ["server2"]);
    cluster.heal();
    await until("server1 is ready again", () => ready(server1, server2));

    await sleep(REGAIN_MS);
    let [activeServer, standby] = [server2, server1];
    if (kind === "eip") {
      // The guide's check: the drop-in port443 beside the executable finds that the endpoint no longer listens for it.
      cluster.endpoints.get(server2.name)!.listen(false);
      took.set("the endpoint is silent for the carrier", await waitUntilActiveOn(server1));
      cluster.endpoints.get(server2.name)!.listen(true);
      await until("server2 is ready again", () => ready(server2, server1));
      await sleep(REGAIN_MS);
      [activeServer, standby] = [server1, server2];
    }
    const memory: [Memory, Memory] = [await memoryOf(activeServer.pid!), await memoryOf(standby.pid!)];

    const stoppedMs = performance.now();
    assert.equal(await activeServer.stop(), 0);
    await waitUntilActiveOn(standby);
    took.set("orderly stop of the carrier", performance.now() - stoppedMs);
    assert.deepEqual(cluster.observer.activeServers(), [standby.name]);

    assert.equal(await standby.stop(), 0);
    assert.deepEqual(cluster.observer.activeServers(), [], "the last server left something behind");
    assert.equal(cluster.observer.overlaps, 0);
    assert.ok(cluster.observer.looks > 100);
    return { took, memory };
  } catch (error) {
    for (const machine of cluster.machines) console.log(machine.name, machine.log());
    throw error;
  }
}
