import type { LateBy } from "../agent/lateness.ts";
import { measured } from "../base/durations.ts";
import { partOfState, stateLines } from "../cluster/state_text.ts";
import { AgentClient } from "./agent_client.ts";
import { type Command, UsageError } from "./command.ts";
import { CONFIG_HELP, JSON_HELP, readOptions, URL_HELP } from "./options.ts";
import { printResult } from "./result.ts";

/** `baton debug`. */
export const debug: Command = {
  help: `baton debug state [PART] [-c FILE [--url URL]] [--json]
baton debug lateness [-c FILE [--url URL]] [--json]

"state" prints the internal state of the agent on this server: votes, leases and
the latest heartbeat from each server. Attach it to a bug report. For a readable
summary, use baton status; core/cluster/state.ts describes each part.

"lateness" prints how late the agent's timers have fired since the agent
started, and what delayed them.

  PART               print only this part of the state, such as peers.server2 or
                     groups.web.lease
${CONFIG_HELP}
${URL_HELP}
${JSON_HELP}

Fields whose names end in Ms are times in milliseconds from now; past times are
negative. Another server's times are relative to its latest heartbeat.
Exit status: 0 the agent responded, 1 it did not.`,
  options: {
    string: ["config", "url"],
    args: ["state|lateness", "PART?"],
  },

  async run(argv) {
    const options = readOptions("debug", argv, debug.options);
    const [what, part] = options.args;
    if (what === "lateness") {
      if (part !== undefined) {
        throw new UsageError(`unexpected argument "${part}": \`baton debug lateness\` takes no arguments`);
      }
      const { lateness, lateBy = [] } = await (await AgentClient.find(options)).status();
      printResult(options, { lateness, lateBy }, () => latenessText(lateness?.count ?? 0, lateBy));
      return 0;
    }
    if (what !== "state") {
      throw new UsageError(`unknown subcommand ${what}; use baton debug state or baton debug lateness`);
    }
    const state = await (await AgentClient.find(options)).engineState();
    const shown = partOfState(state, part);
    if (shown === undefined) {
      throw new UsageError(
        `unknown part "${part}" of the agent's state; valid parts: ${Object.keys(state).join(", ")}`,
      );
    }
    printResult(options, shown, () => stateLines(shown).join("\n"));
    return 0;
  },
};

function latenessText(steps: number, sources: readonly LateBy[]): string {
  const late = sources.reduce((sum, { count }) => sum + count, 0);
  const row = (count: string, worst: string, source: string) => `${count.padStart(6)}  ${worst.padStart(8)}  ${source}`;
  return [
    `${late} of ${steps} timer events in the agent were handled more than 5 ms late.`,
    ...late === 0 ? [] : ["", row("EVENTS", "WORST", "DELAYED BY")],
    ...sources.map(({ count, worstMs, source }) => row(String(count), measured(worstMs), source)),
  ].join("\n");
}
