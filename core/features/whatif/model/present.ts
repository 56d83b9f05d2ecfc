/**
 * The present state of a running cluster, as far as a simulation can begin with it: which server carries which group,
 * which servers are away, and what operators have asked for. Recorded errors, and work that is in flight, are left out.
 *
 * @module
 */
import type { OperatorRequest } from "../../../cluster/events.ts";
import type { View } from "../../../cluster/view.ts";

/** The present state. */
export interface Present {
  /** Group -> the server that carries it. A group that nobody carries has no entry. */
  carriers: ReadonlyMap<string, string>;
  /** Groups that an operator has stopped, or has not started yet. */
  stopped: readonly string[];
  /** Servers whose agents do not run, or are not heard: `left` if another one has their vote. */
  away: ReadonlyMap<string, "left" | "lost">;
  /** Drains and suspensions. */
  requests: readonly OperatorRequest[];
  /** False if the tie-breaker or the witness does not answer. */
  thirdVote: boolean;
}

/** Returns the present state as one server sees it. */
export function presentOf({ me, servers, groups, monitors, tieBreaker, witness }: View): Present {
  const held = servers.flatMap(({ name, votes }) => votes.filter((vote) => vote !== name));
  return {
    carriers: new Map(groups.flatMap(({ name, carrier }) => carrier === null ? [] : [[name, carrier] as const])),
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
