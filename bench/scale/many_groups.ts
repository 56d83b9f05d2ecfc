/**
 * Measures how long three real agents need to bring many groups online, and to take them over after a loss of power.
 *
 * @module
 */
import { join } from "node:path";
import { TIMING_PRESETS } from "../../core/cluster/timing.ts";
import { happensWithin, sleep } from "../../tests/kit/wait.ts";
import { journalIn } from "../measure/local_agent.ts";
import { Agents } from "../peers/baton.ts";
import { SERVERS, type Testbed } from "../peers/testbed.ts";

/** The resource of each group. */
export const RESOURCES = {
  script: () => `{ type: script, start: ["true"], stop: ["true"] }`,
  "floating-ip": (index: number) => `{ type: floating-ip, ip: 10.0.51.${index + 1} }`,
} as const;

/** The times in milliseconds. */
export interface ManyGroups {
  /** From the first claim to the last group that is online. */
  onlineMs: number;
  /** From the loss of power to the last group that is online again, without the detection time. */
  failoverMs: number;
}

const WAIT_MS = 180_000;

/** Returns the times for `count` groups (at most 250) at `timing: fast`. Throws if a lease is lost. */
export async function manyGroups(
  testbed: Testbed,
  executable: string,
  count: number,
  type: keyof typeof RESOURCES,
): Promise<ManyGroups> {
  const groups = Array.from(
    { length: count },
    (_, n) => `  group${n}: { resources: { app${n}: ${RESOURCES[type](n)} } }\n`,
  );
  const agents = new Agents(testbed, executable, SERVERS.baton, `timing: fast\ngroups:\n${groups.join("")}`);
  const lines = (kind: string) =>
    agents.servers.flatMap((server) =>
      journalIn(join(testbed.directoryOf(server), "state")).map((line) => ({ ...line, server }))
    )
      .filter((line) => line.kind === kind).sort((a, b) => a.atMs - b.atMs);
  const online = async (total: number) => {
    const came = await happensWithin(WAIT_MS, () => lines("online").length >= total, 500);
    const [lost] = lines("lease-lost");
    if (lost) throw new Error(`${lost.server} has lost a lease: ${lost.text}`);
    if (!came) throw new Error(`only ${lines("online").length} of ${total} starts have ended`);
    return lines("online").at(-1)!.atMs;
  };
  try {
    for (const server of agents.servers) await testbed.wipe(server);
    for (const server of agents.servers) await agents.start(server);
    const onlineMs = await online(count) - lines("claim")[0]!.atMs;
    // The first preflight and the first scan of the history are over by then.
    await sleep(25_000);
    await happensWithin(WAIT_MS, () => agents.isReady(), 1_000);
    const activeServer = lines("online").at(-1)!.server;
    const onlineCount = lines("online").filter(({ server }) => server === activeServer).length;
    if (onlineCount < count / 2) throw new Error(`${activeServer} carries only ${onlineCount} of ${count} groups`);
    const lostMs = Date.now();
    await testbed.network.powerOff(activeServer);
    await sleep(TIMING_PRESETS.fast.detectionMs + 1_500);
    return { onlineMs, failoverMs: await online(count + onlineCount) - lostMs - TIMING_PRESETS.fast.detectionMs };
  } finally {
    for (const server of agents.servers) await testbed.network.powerOff(server);
  }
}
