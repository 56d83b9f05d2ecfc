/**
 * `baton why`: explains how a group moved or why it was down, with the length of each phase.
 *
 * @module
 */
import type { Command } from "../../cli/command.ts";
import { CONFIG_HELP, JSON_HELP, readOptions, URL_HELP } from "../../cli/options.ts";

/** `baton why`. */
export const why: Command = {
  help: `baton why [GROUP] [--last | --at TIME] [-c FILE [--url URL]] [--verbose]
          [--json]

Explains a group's latest failover, switchover or outage from the history of all
servers: what caused it, how long each phase took, and how long clients were
without service. Without GROUP, shows the latest change of any group. Also shows
why Baton last shut down or rebooted a server, once its agent is running again.

  --last             show the latest change; the default
  --at TIME          show the change at this time, or the latest one before it:
                     14:12, 2h (ago), 2026-01-31T14:12
  --verbose          add the voters, exact bounds, assumptions and clock offsets
${CONFIG_HELP}
${URL_HELP}
${JSON_HELP}

If the local agent is not running, only this server's own history is used.
Exit status: 0 success, 1 nothing was found in the history.`,
  options: {
    string: ["config", "url", "at"],
    boolean: ["last", "verbose"],
    args: ["GROUP?"],
  },

  async run(argv) {
    const options = readOptions("why", argv, why.options);
    // Imported late, because an agent does not need it.
    const { printOutageReport } = await import("./why_text.ts");
    await printOutageReport(options);
    return 0;
  },
};
