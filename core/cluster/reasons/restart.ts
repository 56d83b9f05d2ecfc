/**
 * The journal events and reasons about restarting the agent while its groups keep running (`freeze/agent_restarts.ts`).
 *
 * @module
 */

/**
 * Why a restart of the agent stops the groups after all. `earlier-release`: an earlier version of Baton is involved.
 */
export type RestartObstacle = "earlier-release" | "unconfirmed" | "watchdog" | "configuration";

/** The journal events. */
export interface RestartJournalEvents {
  /**
   * The group fails over unless the next agent takes control within `withinMs`. Its dead man's switch stops it after
   * `switchMs`.
   */
  "restart-keeps": { group: string; epoch: number; withinMs: number; switchMs: number };
  "restart-stops": { cause: RestartObstacle };
  /** The group is not fully online, so the next agent can't inherit it. */
  "restart-stops-group": { group: string; epoch: number };
  /** Systemd has not answered whether it is stopping or restarting the agent. */
  "restart-unknown": unknown;
  /** Systemd runs the agent, but its cgroup names no service. */
  "own-unit-unknown": unknown;
  /** `switchAgoMs`: roughly how long ago the dead man's switch on `peer` began to stop the group. */
  "restart-expired": { group: string; peer: string; switchAgoMs: number };
  "inherited": { group: string; epoch: number };
}

/** The reasons for which a group is where it is, or waits. */
export interface RestartWhys {
  "inherited": unknown;
  "agent-restarts": { server: string };
}
