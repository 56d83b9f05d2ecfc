/**
 * `baton journal`: the lines of the journals of this server or of all, in the order in which things happened.
 *
 * @module
 */
import { type Command, UsageError } from "../../cli/command.ts";
import { CONFIG_HELP, readOptions, URL_HELP } from "../../cli/options.ts";

/** The command. */
export const journal: Command = {
  help: `baton journal [--since TIME] [--group GROUP] [--server NAME | --all]
              [--follow] [--json] [-c FILE [--url URL]]

Prints the journal of this server: every observation and decision with its
reason. baton explain WORD explains a line, baton why tells what belongs
together.

  --since TIME       2h (ago), 14:12 or 2026-01-31T14:12; default: 50 lines
  --group GROUP      only lines about this group
  --server NAME      the journal of another server; several times for several
  --all              of all servers, in the order in which things happened
  --follow           go on with new lines until Ctrl-C
  --json             one record of the history on each line, also those that are
                     no lines of the journal: orders, their outcome, clocks
${CONFIG_HELP}
${URL_HELP}

Exit status: 0 success, 1 there is no such journal, or no server has it.`,
  options: {
    string: ["config", "url", "since", "group"],
    list: ["server"],
    boolean: ["all", "follow"],
  },

  async run(argv) {
    const options = readOptions("journal", argv, journal.options);
    if (options.boolean("all") && options.list("server").length > 0) {
      throw new UsageError("--all and --server exclude each other (see baton help journal)");
    }
    // An agent does not need this.
    const { printJournal } = await import("./journal_lines.ts");
    await printJournal(options);
    return 0;
  },
};
