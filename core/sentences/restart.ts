/** The sentences about a restart of the agent under running groups. */
import { measured } from "../base/durations.ts";
import type { RestartHappenings, RestartObstacle, RestartWhys } from "../cluster/reasons/restart.ts";
import type { Wording } from "./words.ts";

const OBSTACLES: Readonly<Record<RestartObstacle, string>> = {
  "earlier-release": "another server runs an earlier release; use baton restart to keep the groups running",
  "unconfirmed": "no other server or witness agreed in time to delay the failover during the restart",
  "watchdog":
    "the watchdog would reset the machine without a running agent; use baton restart to keep the groups running",
  "configuration": "the agent will restart with a different configuration",
};

/** The clauses. */
export const RESTART_CLAUSES: Wording<RestartWhys> = {
  "inherited": () => "the group kept running while the agent restarted",
  "agent-restarts": ({ server }) => `the agent of ${server} is restarting, and the group keeps running there`,
};

/** The sentences of the journal. */
export const RESTART_SENTENCES: Wording<RestartHappenings> = {
  "restart-keeps": ({ group, withinMs }) =>
    `${group} keeps running while the agent restarts. If the agent does not return, ` +
    `the group fails over after ${measured(withinMs)}.`,
  "restart-stops": ({ cause }) => `This restart of the agent stops its groups: ${OBSTACLES[cause]}.`,
  "restart-expired": ({ group, peer }) =>
    `The agent of ${peer} has not confirmed its restart in time, so ${group} may fail over.`,
  "inherited": ({ group }) => `${group} kept running while the agent restarted, and is monitored again.`,
};
