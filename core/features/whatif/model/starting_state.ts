/**
 * The current state of a running cluster, as the starting point of a simulation: which server runs which group, which
 * servers are down, and what operators have requested. Recorded errors and operations in progress are omitted.
 *
 * @module
 */
import type { OperatorRequest } from "../../../cluster/events.ts";
import type { View } from "../../../cluster/view.ts";

/** The current state of a running cluster. */
export interface StartingState {
  /** Group -> its active server. A group that runs nowhere has no entry. */
  activeServers: ReadonlyMap<string, string>;
  /** Groups that an operator has stopped, or has not started yet. */
  stopped: readonly string[];
  /** Servers whose agents are stopped or unreachable: `left` if they have transferred their vote to another server. */
  away: ReadonlyMap<string, "left" | "lost">;
  /** Drains and suspensions. */
  requests: readonly OperatorRequest[];
  /** False if the tie-breaker or the witness is unreachable. */
  thirdVote: boolean;
}

/** Returns the current state as one server sees it. */
export function startingStateOf({ me, servers, groups, monitors, tieBreaker, witness }: View): StartingState {
  const held = servers.flatMap(({ name, votes }) => votes.filter((vote) => vote !== name));
  return {
    activeServers: new Map(
      groups.flatMap(({ name, carrier: activeServer }) => activeServer === null ? [] : [[name, activeServer] as const]),
    ),
    stopped: groups.filter(({ intent }) => !intent.run).map(({ name }) => name),
    away: new Map(
      servers.filter(({ name, status }) => name !== me && status !== "online")
        .map(({ name }) => [name, held.includes(name) ? "left" : "lost"] as const),
    ),
    requests: [
      ...servers.flatMap(({ name: server, drained }): OperatorRequest[] =>
        drained ? [{ op: "drain", server, force: drained.force, by: drained.by }] : []
      ),
      ...monitors.flatMap(({ name: monitor, suspended }): OperatorRequest[] =>
        suspended
          ? [{
            op: "suspend",
            monitor,
            by: suspended.by,
            ...(suspended.leftMs === null ? {} : { forMs: suspended.leftMs }),
          }]
          : []
      ),
    ],
    thirdVote: tieBreaker?.reached !== false && witness?.reached !== false,
  };
}
