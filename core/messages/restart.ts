/** The messages about restarting an agent while its groups keep running. */
import { measured } from "../base/durations.ts";
import type { RestartJournalEvents, RestartObstacle, RestartWhys } from "../cluster/reasons/restart.ts";
import type { Formatters } from "./format.ts";

const INSTEAD = "To keep the groups running, use `baton restart` instead of the service manager";

const OBSTACLES: Readonly<Record<RestartObstacle, string>> = {
  "earlier-release": "another server runs an older Baton release that would treat the restart as a failure. " + INSTEAD,
  "unconfirmed":
    "the agent asked the cluster not to fail them over during the restart, but got no confirmation in time",
  "watchdog": "while a group runs, the watchdog is armed, and would reset the machine once the agent exits. " + INSTEAD,
  "configuration": "the agent will restart with a different configuration",
};

/** The clauses for these reasons; see `why.ts`. */
export const RESTART_CLAUSES: Formatters<RestartWhys> = {
  "inherited": () => "the group kept running while the agent restarted",
  "agent-restarts": ({ server }) => `the agent of ${server} is restarting, and the group keeps running there`,
};

/** The messages for these journal entries. */
export const RESTART_MESSAGES: Formatters<RestartJournalEvents> = {
  "restart-keeps": ({ group, withinMs }) =>
    `${group} keeps running while the agent restarts. If the agent does not return, ` +
    `the group fails over after ${measured(withinMs)}.`,
  "restart-stops": ({ cause }) => `The agent must stop its groups before it restarts: ${OBSTACLES[cause]}.`,
  "restart-stops-group": ({ group }) =>
    `The agent must stop ${group} before it restarts: only a fully online group with a confirmed lease can keep running.`,
  "restart-unknown": () =>
    "The agent could not ask systemd whether it is being stopped or restarted, and assumes a stop.",
  "own-unit-unknown": () =>
    "The agent was started by systemd, but can't find its own service unit in /proc/self/cgroup. A restart of the " +
    "agent will therefore move its groups, and at a shutdown systemd may stop their services before the agent does. " +
    "Run the agent as the service that baton install creates.",
  "restart-expired": ({ group, peer }) =>
    `The agent of ${peer} began a planned restart and has not reported back in time, so ${group} may fail over.`,
  "inherited": ({ group }) => `${group} kept running while the agent restarted, and is monitored again.`,
};
