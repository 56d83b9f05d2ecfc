/**
 * The steps for the one partition in which a tie-breaker can't prevent a split brain: the servers can't reach each
 * other, but both reach the tie-breaker, so each concludes that it is not isolated.
 */
import type { Machine } from "./machine.ts";
import type { Story } from "./story.ts";

/** Runs the steps. Afterwards, the given server is active again. */
export async function tellWeakVote(story: Story, activeServer: Machine): Promise<void> {
  const { cluster } = story;
  const { observer, times: { detectionMs, leaseMs, intervalMs, moveMs, operateMs } } = cluster;
  const other = cluster.other(activeServer);
  const online = async (machine: Machine) => {
    const status = await machine.status();
    return status?.view.groups[0]?.status === "online" && machine.appRuns() ? status : undefined;
  };
  observer.tolerates = true;
  await story.step(
    "weak vote: split brain",
    "A weak vote allows a split brain if only the link between the servers is cut. " +
      "Both servers can still reach the tie-breaker.",
    // The other server has just returned, and its tie-breaker counts only after it has been reachable for the whole
    // detection time.
    detectionMs + 2 * moveMs,
    () => cluster.cut(),
    async () => {
      const won = await online(other);
      return won && await online(activeServer)
        ? `both servers are active; ${story.latest(won, "won") ?? "no reason"}`
        : undefined;
    },
  );
  await story.step(
    "weak vote: both stop",
    "The servers can reach each other again, and detect the split brain.",
    // One heartbeat interval, the tolerated stall and the stop time.
    intervalMs + detectionMs - leaseMs,
    () => cluster.heal(),
    async () => {
      if (observer.activeServers().length > 0) return undefined;
      const told = await Promise.all(cluster.machines.map((machine) => machine.status()));
      return told.flatMap((status) => status ? story.latest(status, "dual-active") ?? [] : [])[0];
    },
  );
  observer.tolerates = false;
  await story.step(
    "weak vote: an operator decides",
    `An operator runs: baton move failover1 ${activeServer.name}. The group does not start by itself.`,
    operateMs,
    async () => {
      const { status, text } = await activeServer.baton("move", "failover1", activeServer.name);
      if (status !== 0) throw new Error(`baton move failed: ${text}`);
    },
    async () => {
      const said = await story.carriedBy(activeServer);
      const ready = (await activeServer.status())?.view.groups[0]?.servers.find(({ name }) => name === other.name)
        ?.ready;
      return ready ? said : undefined;
    },
  );
}
