/**
 * The steps of the demo for both topologies: start, kill -9, rejoin, switchover, partition, repair, and loss of a zone.
 * With the Elastic IP, the guide's port-443 monitor also triggers a failover.
 */
import { join } from "node:path";
import { EC2_LATENCY_MS } from "./cluster.ts";
import type { Story } from "./story.ts";
import { tellWeakVote } from "./weak_vote.ts";

/** Runs all steps for one cluster. */
export async function tell(story: Story): Promise<void> {
  const { cluster } = story;
  const { detectionMs, moveMs, startMs, operateMs } = cluster.times;
  const [server1, server2] = cluster.machines as [typeof cluster.machines[0], typeof cluster.machines[0]];
  const stays = cluster.kind === "vip" ? "the VIP's routes stay" : "the Elastic IP stays";

  await begin(story);

  await story.step(
    "active server's agent killed",
    `The agent on server1 is killed (kill -9). Every EC2 call takes ${EC2_LATENCY_MS} ms.`,
    detectionMs + moveMs,
    () => server1.kill(),
    () => story.carriedBy(server2),
  );

  await story.step(
    "first server returns",
    "The agent on server1 starts again. Failback is manual, so the group stays on server2.",
    startMs,
    () => server1.start(),
    async () => {
      const seen = (await server2.status())?.view;
      const back = seen?.groups[0]?.servers.find(({ name }) => name === server1.name);
      if (!back?.ready || await story.carriedBy(server2) === undefined) return undefined;
      return `${server1.name} is ready to take over; ${seen?.groups[0]?.why.text}`;
    },
  );

  await story.step(
    "switchover",
    "An operator runs: baton move failover1 server1",
    operateMs,
    async () => {
      const { status, text } = await server2.baton("move", "failover1", "server1");
      if (status !== 0) throw new Error(`baton move failed: ${text}`);
    },
    () => story.carriedBy(server1),
  );

  await story.step(
    "partition: active server self-fences",
    `server1 is cut off from server2, from the tie-breaker and from EC2.`,
    detectionMs,
    () => cluster.isolate(server1),
    async () => {
      if (server1.appRuns() || server1.addresses().length > 0) return undefined;
      const reasons = (await server1.status())?.reasons ?? [];
      const sinceStart = reasons.slice(reasons.findLastIndex(({ code }) => code === "online") + 1);
      // A monitor that has lost EC2 may stop the group before the lease expires.
      return sinceStart.find(({ code }) => code === "lease-lost" || code === "recovery")?.text;
    },
  );
  await story.step(
    "partition: standby takes over",
    "server2 still reaches the tie-breaker.",
    detectionMs + moveMs,
    () => {},
    () => story.carriedBy(server2),
  );

  await story.step("network repaired", "The network is repaired.", startMs, () => cluster.heal(), async () => {
    const back = (await server2.status())?.view.groups[0]?.servers.find(({ name }) => name === server1.name);
    if (!back?.ready || await story.carriedBy(server2) === undefined) return undefined;
    return `${server1.name} is ready to take over again; ${stays} with ${server2.name}`;
  });

  if (cluster.kind === "eip") {
    await story.step(
      "drop-in monitor triggers failover",
      "Port 443 of the regional endpoint becomes unreachable from server2. The drop-in monitor port443 detects it.",
      operateMs + 2 * moveMs,
      () => cluster.endpoints.get(server2.name)!.listen(false),
      () => story.carriedBy(server1),
    );
    // The tie-breaker counts for a failover only after it has been reachable for the whole detection time.
    await story.step("the endpoint is back", "server2 can reach port 443 again.", startMs, () => {
      cluster.endpoints.get(server2.name)!.listen(true);
    }, async () => {
      const back = (await server1.status())?.view.groups[0]?.servers.find(({ name }) => name === server2.name);
      return back?.ready ? `${server2.name} is ready to take over` : undefined;
    });
    await new Promise((resolve) => setTimeout(resolve, detectionMs));
  }

  if (cluster.kind === "vip") await tellWeakVote(story, server2);

  const activeServer = cluster.kind === "eip" ? server1 : server2;
  const survivor = cluster.other(activeServer);
  await story.step(
    "loss of an availability zone",
    `${cluster.zoneOf(activeServer)} fails: ${activeServer.name} loses power.`,
    detectionMs + moveMs,
    () => cluster.loseZone(activeServer),
    () => story.carriedBy(survivor),
  );
}

/** Starts both agents. Expects the group to be online on the first server, and the second to be ready. */
export async function begin(story: Story): Promise<void> {
  const { observer, times, machines: [server1, server2] } = story.cluster;
  await story.step("start", "Both agents start.", times.startMs, () => {
    observer.start();
    server1!.start();
    server2!.start();
  }, () => story.carriedFirstBy(server1!));
  await standbyReady(story);
}

/** Waits until the standby could take over, so that the next step measures the failover and not the start. */
async function standbyReady(story: Story): Promise<void> {
  const [server1] = story.cluster.machines;
  for (const untilMs = performance.now() + story.cluster.times.startMs; performance.now() < untilMs;) {
    const group = (await server1!.status())?.view.groups[0];
    if (group?.servers.every(({ ready }) => ready)) break;
    await new Promise((resolve) => setTimeout(resolve, 50));
  }
  // After it is ready, the standby still loads the SDK, the credentials and the state of its ENI.
  await new Promise((resolve) => setTimeout(resolve, 1_500));
}

/** Returns the path of an agent's log. */
export function logOf(directory: string): string {
  return join(directory, "agent.log");
}
