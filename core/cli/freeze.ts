/**
 * `baton freeze` and `baton thaw`.
 *
 * @module
 */
import type { Command } from "./command.ts";
import { type Goal, OPERATION_HELP } from "./operations/goals.ts";
import { ONE_OR_ALL, operateOnGroups } from "./group_operation.ts";
import { CONFIG_HELP, JSON_HELP, URL_HELP } from "./options.ts";
import { fateOf } from "./operations/progress.ts";

const COMMON = `${OPERATION_HELP}
${CONFIG_HELP}
${URL_HELP}
${JSON_HELP}

Exit status: 0 done (with --wait 0: accepted); 1 refused or not done in time,
with the reason; 2 usage error.`;

/** `baton freeze`. */
export const freeze: Command = {
  help: `baton freeze GROUP|--all [--for TIME] [--reason TEXT] [--on SERVER]
             [--wait SECONDS] [-c FILE [--url URL]] [--json]

For maintenance. The group stays on its server whatever happens, without
recovery and without failover, until \`baton thaw\`. Meanwhile the agent of that
server can be stopped, replaced and started, and the service does not notice.

If the server itself fails, the group is down until somebody thaws it.

Wait for the answer before you stop the agent: a majority of votes must remember
the freeze first.

  --all              all groups of the cluster
  --for TIME         how long it should last, such as 30m or 2h. Then the status
                     warns until somebody thaws the group; nothing thaws it by
                     itself. To change the time, freeze the group again.
  --reason TEXT      for the journal
${COMMON}`,
  options: { ...ONE_OR_ALL, string: [...ONE_OR_ALL.string, "reason", "for"] },

  run: (argv) => operateOnGroups("freeze", argv, freeze.options, (group) => freezeGoal(group, "freeze")),
};

/** `baton thaw`. */
export const thaw: Command = {
  help: `baton thaw GROUP|--all [--on SERVER] [--wait SECONDS] [-c FILE [--url URL]]
           [--json]

Ends a freeze: the group is monitored, recovered and moved again. The agent of
its server must run for this. If there is a fence, and that agent does not start
within two minutes, the server is stopped, and another one takes the group.
Without a fence, make sure that the server is off, then type on another one:
baton confirm-stopped SERVER --yes

  --all              all groups of the cluster
${COMMON}`,
  options: ONE_OR_ALL,

  run: (argv) => operateOnGroups("thaw", argv, ONE_OR_ALL, (group) => freezeGoal(group, "thaw")),
};

/** Returns the goal of a freeze or a thaw. */
export function freezeGoal(group: string, op: "freeze" | "thaw"): Goal {
  return {
    about: group,
    missing: `${group} is not ${op === "freeze" ? "frozen" : "thawed"}`,
    fate: (view, nowMs) => fateOf(view, group, { op }, nowMs),
  };
}
