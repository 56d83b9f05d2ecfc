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
  let carrier = cluster.machines[0]!;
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
      carrier = cluster.machine(cluster.observer.answering() ?? carrier.name);
      const waiting = (await cluster.other(carrier).status())?.view.groups[0]?.waiting;
      if (await story.carriedBy(carrier) === undefined || !waiting) return undefined;
      return `${carrier.name} is the only active server; ${cluster.other(carrier).name} is waiting: ${waiting.text}`;
    },
  );

  const other = cluster.other(carrier);
  await story.step(
    "witness: failover in the partition",
    `The agent on ${carrier.name} is killed (kill -9) while the network is still partitioned.`,
    // The other server must first read the dead server's last witness record.
    detectionMs + leaseMs + moveMs,
    () => carrier.kill(),
    () => story.carriedBy(other),
  );

  await story.step(
    "witness: network repaired",
    `The network is repaired, and ${carrier.name} starts. No group stops, and no operator has to decide anything.`,
    startMs,
    () => {
      cluster.heal();
      carrier.start();
    },
    async () => {
      const back = (await other.status())?.view.groups[0]?.servers.find(({ name }) => name === carrier.name);
      if (!back?.ready || await story.carriedBy(other) === undefined) return undefined;
      return `${carrier.name} is ready to take over; the group stays on ${other.name}`;
    },
  );
}
