/**
 * The steps for a partition with a witness. Only one side can get the witness's vote, so only one server is active. If
 * that server dies during the partition, the other side gets the vote.
 */
import { begin } from "./chapters.ts";
import type { Story } from "./story.ts";

/** Runs the steps. */
export async function tellWitness(story: Story): Promise<void> {
  const { cluster } = story;
  const { detectionMs, leaseMs, moveMs, startMs } = cluster.times;
  // The time for which nothing may change during the partition.
  const quietMs = 2 * detectionMs;
  // The final holder of the vote; on a busy machine it may change hands first.
  let activeServer = cluster.machines[0]!;
  await begin(story);

  let cutMs = 0;
  await story.step(
    "witness: one active server",
    `For ${quietMs / 1_000} s, the servers can reach the witness, but not each other.`,
    quietMs + moveMs,
    () => {
      cluster.cut();
      cutMs = performance.now();
    },
    async () => {
      if (performance.now() - cutMs < quietMs) return undefined;
      activeServer = cluster.machine(cluster.observer.answering() ?? activeServer.name);
      const waiting = (await cluster.other(activeServer).status())?.view.groups[0]?.waiting;
      if (await story.carriedBy(activeServer) === undefined || !waiting) return undefined;
      return `${activeServer.name} is the only active server; ${
        cluster.other(activeServer).name
      } is waiting: ${waiting.text}`;
    },
  );

  const other = cluster.other(activeServer);
  await story.step(
    "witness: failover in the partition",
    `The agent on ${activeServer.name} is killed (kill -9) while the network is still partitioned.`,
    // The other server must first read the dead server's last witness record.
    detectionMs + leaseMs + moveMs,
    () => activeServer.kill(),
    () => story.carriedBy(other),
  );

  await story.step(
    "witness: network repaired",
    `The network is repaired, and ${activeServer.name} starts. No group stops, and no operator has to decide anything.`,
    startMs,
    () => {
      cluster.heal();
      activeServer.start();
    },
    async () => {
      const back = (await other.status())?.view.groups[0]?.servers.find(({ name }) => name === activeServer.name);
      if (!back?.ready || await story.carriedBy(other) === undefined) return undefined;
      return `${activeServer.name} is ready to take over; the group stays on ${other.name}`;
    },
  );
}
