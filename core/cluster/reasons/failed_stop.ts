/**
 * The journal events and reasons for what follows a failed stop: a power action (shutdown or reboot), or a *blocked*
 * group, which stays reserved for its server until the stop succeeds (`groups/blocked_groups.ts`).
 *
 * @module
 */

/** A command of the dead man's switch that did not fence its resource. */
export interface FailedCommand {
  resource: string;
  command?: string;
  /** The exit status. Absent if the command had not exited. */
  status?: number;
  stderr: string;
}

/** The journal events. `Why` is a parameter because that type includes {@linkcode FailedStopWhys}. */
export interface FailedStopJournalEvents<Why> {
  "blocked": { group: string; me: string; why: Why };
  "unblocked": { group: string };
  "operator-unblocks": { group: string; by: string };
  /**
   * A service had not stopped after `afterMs`, and was killed. `idleMs`: it was hung, and its stop had made no progress
   * for that long. `message`: its stop had failed with this error. `processes`: their states just before the kill.
   */
  "stop-killed": {
    group: string;
    resource: string;
    afterMs: number;
    idleMs?: number;
    message?: string;
    processes?: string;
  };
  /** A power action waits until `groups` are down. */
  "evacuating": { groups: readonly string[]; action: string; withinMs: number };
  /** An earlier agent ordered a power action at `at` (ISO 8601). */
  "power-action": { me: string; action: string; at: string; why: Why };
  /**
   * The dead man's switch of a group ordered a power action at `at`, because the commands in `failed` did not fence it.
   */
  "switch-power-action": { me: string; action: string; at: string; group: string; failed: readonly FailedCommand[] };
}

/** The reasons for which a group waits, or a request is refused. */
export interface FailedStopWhys {
  "blocked": { group: string; server: string };
  "unblocked": Record<never, never>;
  "is-blocked": { group: string; server: string };
  "unstoppable": { group: string; monitor: string };
  "not-blocked": { group: string };
  "block-unconfirmed": { group: string };
  "still-serves": Record<never, never>;
  "not-killed": Record<never, never>;
  "no-power": Record<never, never>;
  /** The other servers would have no quorum without `server`. */
  "vote-needed": { server: string };
  /** Another group of this server could run nowhere else. */
  "would-strand": { group: string };
}

/** The codes of these events for `baton explain`. */
export const FAILED_STOP_CODES = {
  "unblocked": "blocked",
  "stop-killed": "recovery",
  "evacuating": "final-action",
  "power-action": "final-action",
  "switch-power-action": "final-action",
} as const;
