/**
 * `baton start`, `baton stop`, `baton move` and `baton reset`.
 *
 * @module
 */
import { AgentClient } from "./agent_client.ts";
import type { Command } from "./command.ts";
import { dryMove } from "../features/whatif/dry_move.ts";
import { type Goal, OPERATION_HELP, reach, waitOf } from "./operations/goals.ts";
import { ONE_OR_ALL, operateOnGroups } from "./group_operation.ts";
import { withLastWords } from "./last_words.ts";
import { CONFIG_HELP, JSON_HELP, readOptions, URL_HELP } from "./options.ts";
import { printDone } from "./result.ts";
import { fateOf, type Placing } from "./operations/progress.ts";

const COMMON = `${OPERATION_HELP}
${CONFIG_HELP}
${URL_HELP}
${JSON_HELP}

Exit status: 0 done (with --wait 0: accepted); 1 refused or not done in time,
with the reason; 2 usage error.`;

/** `baton start`. */
export const start: Command = {
  help: `baton start GROUP|--all [--on SERVER] [--wait SECONDS] [-c FILE [--url URL]]
            [--json]

Starts a group, also after failures have stopped it. The recorded failures of
its servers are cleared.

  --all              all groups of the cluster
${COMMON}`,
  options: ONE_OR_ALL,

  run: (argv) => operateOnGroups("start", argv, ONE_OR_ALL, (group) => goalOf(group, { op: "start" })),
};

/** `baton stop`. */
export const stop: Command = {
  help: `baton stop GROUP|--all [--on SERVER] [--wait SECONDS] [-c FILE [--url URL]]
           [--json]

Stops a group on whichever server it runs. No server takes it over until
\`baton start\`. The agents run on.

  --all              all groups of the cluster
${COMMON}`,
  options: ONE_OR_ALL,

  run: (argv) => operateOnGroups("stop", argv, ONE_OR_ALL, (group) => goalOf(group, { op: "stop" })),
};

/** `baton move`. */
export const move: Command = {
  help: `baton move GROUP SERVER [--dry-run] [--on SERVER] [--wait SECONDS]
           [-c FILE [--url URL]] [--json]

Moves a group in order: it stops on its server, then starts on the other one.
This sets no preference: a later failure may move the group again.

  --dry-run          do nothing; say whether the move is possible now, which
                     steps it has, and how long clients would wait
${COMMON}`,
  options: {
    string: ["config", "url", "on", "wait"],
    boolean: ["dry-run"],
    args: ["GROUP", "SERVER"],
  },

  async run(argv) {
    const options = readOptions("move", argv, move.options);
    const [group = "", to = ""] = options.args;
    const waitMs = waitOf(options);
    const client = await AgentClient.find(options);
    if (options.boolean("dry-run")) return await dryMove(client, options, group, to);
    return await withLastWords(client, async () => {
      await client.operate("move", { group, to, on: options.string("on") });
      return await reach(client, [goalOf(group, { op: "move", to })], waitMs, options);
    });
  },
};

/** `baton reset`. */
export const reset: Command = {
  help: `baton reset GROUP [--on SERVER] [-c FILE [--url URL]] [--json]

After a repair: all servers forget the errors that are recorded against them for
the group, so they are ready for it at once. Its monitors begin again with the
first step of their recovery. The group stays as it is.

  --on SERVER        the server that is asked; default: this one
${CONFIG_HELP}
${URL_HELP}
${JSON_HELP}

Exit status: 0 accepted; 1 refused, with the reason; 2 usage error.`,
  options: { string: ["config", "url", "on"], args: ["GROUP"] },

  async run(argv) {
    const options = readOptions("reset", argv, reset.options);
    const [group = ""] = options.args;
    const client = await AgentClient.find(options);
    await client.operate("reset", { group, on: options.string("on") });
    const text = `the servers forget the errors, cool-downs and recovery steps of ${group}`;
    printDone(options, { about: group, state: "accepted", text });
    return 0;
  },
};

const GOALS = { start: "online", stop: "offline", move: "online on", freeze: "frozen", thaw: "thawed" } as const;

function goalOf(group: string, wish: Placing): Goal {
  const goal = wish.op === "move" ? `${GOALS.move} ${wish.to}` : GOALS[wish.op];
  return {
    about: group,
    missing: `${group} is not ${goal}`,
    fate: (view, nowMs) => fateOf(view, group, wish, nowMs),
  };
}
