/** Starts an executable as a single agent, to measure its start time and its memory. */
import assert from "node:assert/strict";
import { createSocket } from "node:dgram";
import { once } from "node:events";
import { join } from "node:path";
import { freePort } from "../../../sandbox/demo/ports.ts";
import { type Answer, runBare } from "./executable.ts";
import { type Memory, memoryOf } from "./memory.ts";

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
  directory: string,
): Promise<{ firstHeartbeatMs: number; memory: Memory; second: Answer }> {
  await Deno.mkdir(join(directory, "machine", "nics"), { recursive: true });
  await Deno.writeTextFile(join(directory, "machine", "hostname"), "server1");
  await Deno.writeTextFile(join(directory, "baton.key"), crypto.randomUUID(), { mode: 0o600 });
  const peer = createSocket("udp4");
  peer.bind(0, "127.0.0.1");
  await once(peer, "listening");
  await Deno.writeTextFile(
    join(directory, "cluster.yaml"),
    `cluster: alone
key: baton.key
state: state
status: 127.0.0.1:${freePort()}
timing: fast
servers:
  server1: { interconnect: 127.0.0.1:${freePort()} }
  server2: { interconnect: 127.0.0.1:${peer.address().port} }
groups:
  failover1:
    resources:
      app1: { type: script, start: ["true"], stop: ["true"] }
`,
  );
  const startedMs = performance.now();
  const agent = new Deno.Command(executable, {
    args: ["run", "--server", "server1"],
    cwd: directory,
    env: { PATH: "/usr/bin:/bin", HOME: "", BATON_SANDBOX: join(directory, "machine") },
    clearEnv: true,
    stdin: "null",
    stdout: "null",
    stderr: "null",
  }).spawn();
  try {
    await once(peer, "message", { signal: AbortSignal.timeout(WAIT_TIMEOUT_MS) });
    const firstHeartbeatMs = performance.now() - startedMs;
    await new Promise((resolve) => setTimeout(resolve, SETTLE_MS));
    const memory = await memoryOf(agent.pid);
    const second = await runBare(executable, ["run", "--server", "server1"], directory);
    agent.kill("SIGTERM");
    assert.equal((await agent.status).code, 0);
    return { firstHeartbeatMs, memory, second };
  } finally {
    try {
      agent.kill("SIGKILL");
    } catch {
      // It has already exited.
    }
    await agent.status;
    await new Promise<void>((resolve) => peer.close(() => resolve()));
  }
}
