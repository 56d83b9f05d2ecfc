/**
 * Why a group that should run is online nowhere, as far as the viewing server knows. There is always a reason, and each
 * has its own next steps.
 *
 * @module
 */
import type { GroupView } from "../cluster/view.ts";
import { mayBeActive } from "../cluster/groups/status.ts";
import { awayServers } from "./away.ts";
import { discardsOf } from "./discard.ts";
import { authorOf } from "./place.ts";
import type { Outage } from "./problem.ts";
import { unreadyServers } from "./reserve.ts";
import type { Seen } from "./seen.ts";
import { missingVotes, unheardOf } from "./votes.ts";

/** Returns the reason for the outage of a group. */
export function outageOf(seen: Seen, group: GroupView): Outage {
  const { view } = seen;
  const { name, intent: { run }, servers, waiting } = group;
  const by = authorOf(group);
  if (!run && typeof by !== "string") {
    return by.kind === "dual-active"
      ? { kind: "dual-active", carriers: by.carriers, servers: servers.map(({ name }) => name) }
      : { kind: "given-up", by };
  }
  const busy = servers.find(({ status }) => status !== "unknown" && mayBeActive(status));
  if (busy !== undefined) {
    const status = busy.status as Exclude<typeof busy.status, "unknown">;
    return { kind: "on-its-way", server: busy.name, status, waiting: null, away: [] };
  }
  if (group.frozen?.server) return { kind: "frozen", server: group.frozen.server };
  if (view.leaving) {
    const alone = servers.every(({ name, status }) => name === view.me || status === "unknown");
    return { kind: "asked-server-leaves", server: view.me, ...(alone ? { alone } : {}) };
  }
  const mine = servers.find((server) => server.name === view.me);
  if (!mine) return { kind: "asked-elsewhere", server: view.me, servers: servers.map(({ name }) => name) };
  const unheard = unheardOf(view, group);
  if (unheard.length > 0) return { kind: "first-start", votes: { ...missingVotes(seen), unheard } };
  if (!view.votes.quorum) return { kind: "no-majority", votes: missingVotes(seen) };
  const unfenced = (view.fence?.required ? view.fence.targets : []).filter(({ server, stopped }) =>
    !stopped && servers.some((one) => one.name === server)
  );
  if (unfenced.length > 0) {
    return { kind: "fence", servers: unfenced.map(({ server, said }) => ({ server, said })) };
  }
  const groups = group.startAfter.filter((other) => !isOnline(seen, other));
  if (groups.length > 0 && mine.ready) return { kind: "starts-after", groups };
  if (!servers.some(({ ready }) => ready)) {
    const unready = unreadyServers(seen, group, servers.map(({ name }) => name));
    return { kind: "no-server-ready", servers: unready, discard: discardsOf(unready) };
  }
  if (group.byHand && group.epoch > 0) return { kind: "failover-by-hand" };
  const away = awayServers(seen);
  const unclear = away.filter((one) => one.unclear !== null);
  if (waiting?.kind === "too-few-agree" && unclear.length > 0) {
    return { kind: "not-understood", waiting, away: unclear };
  }
  return { kind: "on-its-way", server: null, status: null, waiting, away };

  function isOnline({ view: { groups } }: Seen, other: string): boolean {
    if (other === name) return true;
    return groups.find((one) => one.name === other)?.servers.some(({ status }) => status === "online") ?? true;
  }
}
