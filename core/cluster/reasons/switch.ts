import type { TrackingGap } from "../stopping/process_tracking.ts";

/**
 * The journal events about dead man's switches (the processes that stop a group if its agent dies or hangs), and about
 * processes that must exit with their group. Kinds and fields are stored names, in which "members" are a resource's
 * processes, and "blindness" is a gap in their tracking.
 */
export interface SwitchJournalEvents {
  /** The agent of `peer` has died, and its switch has stopped and released the group. */
  "peer-died": { peer: string; group: string; epoch: number };
  /** The switch has fired although the agent runs and has a lease. */
  "switch-fired": { group: string; epoch: number };
  /** A command that stops the agent's service may kill the switch too. */
  "switch-tied": { group: string; message: string };
  "switch-lost": { group: string; message: string };
  /**
   * `switch-sees`: if the agent dies, the switch stops the group and then releases it, so that another server takes
   * over early. `switch-blind`: it can't release the group, because it can't verify that `resource` has stopped.
   */
  "switch-sees": { group: string };
  "switch-blind": { group: string; resource: string; blindness: TrackingGap };
  /** The group gives up its extended lease, because a kill would not reach all processes of a resource. */
  "lease-shortened": { group: string; resource: string; blindness: TrackingGap };
  /** A resource's stop has finished, but its processes have not exited. */
  "members-awaited": { group: string; resource: string; processes: string };
  "members-ended": { group: string; resource: string; processes: string; signal: "SIGTERM" | "SIGKILL" };
  /** A stop has failed during the startup cleanup, and is ignored because nothing can have been left running. */
  "stop-excused": { group: string; resource: string; message: string };
}

/** The codes of these events for `baton explain`. */
export const SWITCH_CODES = {
  "switch-tied": "safeguard",
  "switch-lost": "safeguard",
  "switch-fired": "safeguard",
  "switch-sees": "safeguard",
  "switch-blind": "safeguard",
  "lease-shortened": "safeguard",
  "members-awaited": "leftovers",
  "members-ended": "leftovers",
  "stop-excused": "leftovers",
} as const;

/** Returns whether an entry is purely informational, and needs no action from an operator. */
export function isRoutine({ kind }: { kind: string }): boolean {
  return ["switch-sees", "switch-blind", "lease-shortened", "members-awaited", "stop-excused"].includes(kind);
}
