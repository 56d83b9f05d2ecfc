/** Two servers with the same configuration, and a port that both reach as a tie-breaker. */
import type { Machine } from "../../../sandbox/demo/machine.ts";
import { freePort } from "../../../sandbox/demo/ports.ts";
import { SHORTEST } from "../../../sandbox/demo/times.ts";
import { Cluster } from "../../kit/cluster.ts";
import { loopback, type LoopbackCluster } from "../../kit/loopback.ts";
import { until } from "../../kit/wait.ts";

/** No agent runs yet. `more`: further lines of the configuration. `groups`: returns other groups and monitors. */
export async function openPair(
  more = "",
  timing = SHORTEST.timing,
  groups?: (directory: string) => string,
): Promise<LoopbackCluster> {
  const pair = await Cluster.on(loopback);
  const { port } = pair.cleanup.use(Deno.listen({ hostname: "127.0.0.1", port: 0 })).addr;
  const usual = `groups: { orders: { resources: { app: { type: script, start: ["true"], stop: ["true"] } } } }
monitors: { answers: { type: tcp, host: 127.0.0.1, port: ${port}, recovery: { target: app } } }`;
  const file = `cluster: shop
key: baton.key
state: state
timing: ${timing}
servers:
  server1: { interconnect: "127.0.0.1:${freePort()}" }
  server2: { interconnect: "127.0.0.1:${freePort()}" }
quorum: { web: { type: tcp, host: 127.0.0.1, port: ${port}, interval: 300ms } }
${groups?.(pair.directory) ?? usual}
${more}`;
  for (const server of ["server1", "server2"]) await pair.add(server, file);
  return pair;
}

/** Waits until `baton health` on server1 finds nothing wrong. */
export async function untilHealthy(pair: LoopbackCluster): Promise<void> {
  await until("all is well", async () => (await pair.host("server1").ask("health")).status === 0, { everyMs: 500 });
}

/** Returns the problems that `baton status` shows on a server; none while its agent does not respond. */
export async function problemsOf(machine: Machine): Promise<unknown[]> {
  return JSON.parse((await machine.ask("status", "--json")).answer).problems ?? [];
}
