/** Summarizes a group's state across the cluster as one word and the servers that it applies to. */
import type { Requester } from "../cluster/reasons/why.ts";
import type { GroupView } from "../cluster/view.ts";

/** The state of a group in the whole cluster, as one server knows it. */
export interface GroupLocation {
  /**
   * `unknown`: the local server can't know. `failed`: part of the group could not be stopped on the server. `stopped`:
   * by an operator. `down`: not running, although no operator has stopped it.
   */
  state: "online" | "starting" | "stopping" | "failed" | "unknown" | "stopped" | "down";
  /** The servers on which the group is in that state. More than one is a problem. */
  servers: string[];
}

const STATES = [
  ["online", "online"],
  ["online-pending", "starting"],
  ["offline-pending", "stopping"],
  ["offline-failure", "failed"],
] as const;

/** Returns the state and location of a group. */
export function groupLocationOf(group: GroupView): GroupLocation {
  const { servers, known, intent } = group;
  for (const [status, state] of STATES) {
    const there = servers.filter((server) => server.status === status).map(({ name }) => name);
    if (there.length > 0) return { state, servers: there };
  }
  if (!intent.run && typeof authorOf(group) === "string") return { state: "stopped", servers: [] };
  return { state: known ? "down" : "unknown", servers: [] };
}

/**
 * Returns who made the latest request to run or stop a group. In a view with texts added (`core/messages/view.ts`),
 * `by` is a text and the structured author is in `because`.
 */
export function authorOf({ intent }: GroupView): Requester {
  return (intent as { because?: Requester }).because ?? intent.by;
}
