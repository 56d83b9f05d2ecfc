/**
 * Decides when a server may start its agent again with a new file. The servers take turns, in the order that was
 * decided with the file, so that never more than one vote is missing. Carriers come last, and only if the operator
 * allowed it. Every server decides for itself from the heartbeats: no server has to lead, and no server that dies
 * leaves the work half done.
 *
 * @module
 */
import type { FileWait } from "../../cluster/reasons/file.ts";
import type { View } from "../../cluster/view.ts";
import type { Applied } from "./config_store.ts";
import type { FileNewsBoard } from "./file_news.ts";

/** The facts that decide whether it is a server's turn. */
export interface RestartOrderFacts {
  me: string;
  applied: Applied;
  view: View;
  board: FileNewsBoard;
  /**
   * The time for which everything has been in order, except that no other server was ready for the own groups. In
   * milliseconds.
   */
  waitedMs: number;
  /** Groups that have to be down here. If absent, all of them, because the agent starts again. */
  groups?: readonly string[];
  /**
   * No server may carry a group until all run the file. So no vote is missed, and no server waits for one: servers
   * whose times differ do not count each other's votes.
   */
  still?: boolean;
}

/** A carrier waits this long for another server that is ready to take its groups, then stops them all the same. */
export const READY_MS = 30_000;

/**
 * Returns what this server waits for before it starts again, or null if it is its turn. With `patient`, it may go
 * without that after a while.
 */
export function waitsFor(facts: RestartOrderFacts): { why: FileWait; patient?: true } | null {
  const { me, applied, view, board, still = false } = facts;
  const before = applied.order.slice(0, Math.max(0, applied.order.indexOf(me)));
  for (const server of before) {
    const seen = view.servers.find(({ name }) => name === server);
    // A server that is not in the file that runs here is none of those whose votes count.
    if (!seen || server === me) continue;
    const waits = (is: "unheard" | "behind" | "without-vote") => ({
      why: { kind: "comes-before" as const, server, is },
    });
    // A group that is down may need this server with the new file.
    if (seen.status !== "online" && isAwaited(view)) continue;
    if (seen.status !== "online") return waits("unheard");
    if (board.of(server)?.running !== applied.digest) return waits("behind");
    if (!still && !seen.votes.includes(server)) return waits("without-vote");
  }
  if (!still && !view.votes.quorum) return { why: { kind: "no-majority" } };
  const carried = view.groups.filter(({ name, carrier, status }) =>
    (carrier === me || status !== "offline") && (facts.groups?.includes(name) ?? true)
  );
  if (carried.length === 0) return null;
  if (!applied.mayMove) return { why: { kind: "may-not-move", groups: carried.map(({ name }) => name) } };
  const unready = carried.find(({ servers }) => !servers.some(({ name, ready }) => name !== me && ready));
  if (unready && facts.waitedMs < READY_MS) {
    return { why: { kind: "no-taker", group: unready.name }, patient: true };
  }
  return null;
}

function isAwaited({ groups, me }: View): boolean {
  return groups.some(({ carrier, intent, servers }) =>
    intent.run && carrier === null && servers.some(({ name, why }) => name === me && why?.kind === "old-file")
  );
}

/**
 * Returns the server that takes a group while this one takes up the file, if possible one that runs the file already.
 */
export function takerOf(name: string, { me, applied, view, board }: RestartOrderFacts): string | undefined {
  const ready = view.groups.find((group) => group.name === name)?.servers.filter((one) => one.name !== me && one.ready);
  return (ready?.find((one) => board.of(one.name)?.running === applied.digest) ?? ready?.[0])?.name;
}

/** Returns true if a group that has left this server is online on another one, or nobody wants it online. */
export function settledElsewhere(view: View, name: string, me: string): boolean {
  const group = view.groups.find((one) => one.name === name);
  if (!group?.intent.run) return true;
  return group.carrier !== me && group.servers.some((one) => one.name === group.carrier && one.status === "online");
}
