import type { Blindness } from "../stopping/sight.ts";

/** The lines of the journal about dead man's switches, and about the processes that have to end with a group. */
export interface SwitchHappenings {
  /** The agent of `peer` has died, and its switch has stopped and released the group. */
  "peer-died": { peer: string; group: string; epoch: number };
  /** The switch has fired although the agent runs and has a lease. */
  "switch-fired": { group: string; epoch: number };
  /** A command that ends the agent's service may end the switch too. */
  "switch-tied": { group: string; message: string };
  "switch-lost": { group: string; message: string };
  /** If the agent dies, the switch releases the group; or it does not, because it can't see a resource end. */
  "switch-sees": { group: string };
  "switch-blind": { group: string; resource: string; blindness: Blindness };
  /** The group gives up its long lease, because a kill would not reach all of a resource. */
  "lease-shortened": { group: string; resource: string; blindness: Blindness };
  /** The stop of a resource has ended, and its processes have not. */
  "members-awaited": { group: string; resource: string; processes: string };
  "members-ended": { group: string; resource: string; processes: string; signal: "SIGTERM" | "SIGKILL" };
  /** A stop has failed at the start of an agent, where nothing can have been left. */
  "stop-excused": { group: string; resource: string; message: string };
}

/** Their words for `baton explain`. */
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

/** Returns whether a line only informs, and asks nothing of an operator. */
export function isRoutine({ kind }: { kind: string }): boolean {
  return ["switch-sees", "switch-blind", "lease-shortened", "members-awaited", "stop-excused"].includes(kind);
}
