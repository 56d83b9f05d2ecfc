/**
 * `baton why`: tells how a group changed hands, or why it was down, with the length of each part.
 *
 * @module
 */
import type { Command } from "../../cli/command.ts";
import { CONFIG_HELP, JSON_HELP, readOptions, URL_HELP } from "../../cli/options.ts";

/** The command. */
export const why: Command = {
  help: `baton why [GROUP] [--last | --at TIME] [-c FILE [--url URL]] [--json]

Tells how a group changed servers or was down, from the histories of all
servers: what it began with, what each part of the time was needed for, and for
how long clients were without the group. Without GROUP it takes the latest
change of all groups. It also tells why Baton last shut down or rebooted a
machine, once the agent there runs again.

  --last             the latest change; the default
  --at TIME          the change at this time, or else the latest one before it:
                     14:12, 2h (ago), 2026-01-31T14:12
${CONFIG_HELP}
${URL_HELP}
${JSON_HELP}

Without an agent on this server it tells what this server has written itself.
Exit status: 0 success, 1 nothing is known.`,
  options: {
    string: ["config", "url", "at"],
    boolean: ["last"],
    args: ["GROUP?"],
  },

  async run(argv) {
    const options = readOptions("why", argv, why.options);
    // An agent does not need this.
    const { printStory } = await import("./why_text.ts");
    await printStory(options);
    return 0;
  },
};
