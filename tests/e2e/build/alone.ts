/** Starts an executable as a single agent, to measure its start time and its memory. */
import assert from "node:assert/strict";
import { createSocket } from "node:dgram";
import { once } from "node:events";
import { freePort } from "../../../sandbox/demo/ports.ts";
import { type Answer, runBare } from "./executable.ts";
import { type Memory, memoryOf } from "./memory.ts";
import { sleep } from "../../kit/wait.ts";
import { Cluster } from "../../kit/cluster.ts";
import { loopback } from "../../kit/loopback.ts";

/** The time to wait for the agent's first heartbeat. */
const WAIT_TIMEOUT_MS = 120_000;
/** The time after which the agent has loaded all modules that a start needs. */
const SETTLE_MS = 1_500;

/**
 * Runs an agent without AWS resources, with this process as its only peer, until it has sent a heartbeat and has
 * settled. Also runs a second agent beside it, which must refuse to start.
 */
export async function startAlone(
  executable: string,
): Promise<{ firstHeartbeatMs: number; memory: Memory; second: Answer }> {
  await using cluster = await Cluster.on(loopback);
  const peer = cluster.cleanup.adopt(createSocket("udp4"), async (socket) => void await once(socket.close(), "close"));
  peer.bind(0, "127.0.0.1");
  await once(peer, "listening");
  const file = `cluster: alone
key: baton.key
state: state
timing: fast
servers:
  server1: { interconnect: 127.0.0.1:${freePort()} }
  server2: { interconnect: 127.0.0.1:${peer.address().port} }
groups:
  failover1:
    resources:
      app1: { type: script, start: ["true"], stop: ["true"] }
`;
  const machine = await cluster.add("server1", file, { executable });
  const startedMs = performance.now();
  machine.start();
  await once(peer, "message", { signal: AbortSignal.timeout(WAIT_TIMEOUT_MS) });
  const firstHeartbeatMs = performance.now() - startedMs;
  await sleep(SETTLE_MS);
  const memory = await memoryOf(machine.pid!);
  const second = await runBare(executable, ["run", "--server", "server1", "--no-power"], machine.directory);
  assert.equal(await machine.stop(), 0);
  return { firstHeartbeatMs, memory, second };
}
