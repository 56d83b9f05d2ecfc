/** The lines of the journal about dead man's switches. */
export interface SwitchHappenings {
  /** The agent of `peer` has died, and its switch has stopped and released the group. */
  "peer-died": { peer: string; group: string; epoch: number };
  /** The switch has fired although the agent runs and has a lease. */
  "switch-fired": { group: string; epoch: number };
  /** A command that ends the agent's service may end the switch too. */
  "switch-tied": { group: string; message: string };
  "switch-lost": { group: string; message: string };
}

/** Their words for `baton explain`. */
export const SWITCH_CODES = {
  "switch-tied": "safeguard",
  "switch-lost": "safeguard",
  "switch-fired": "safeguard",
} as const;
