/**
 * `baton journal`: prints the journal (Baton's event log) of this server or of all servers, in chronological order.
 *
 * @module
 */
import { type Command, UsageError } from "../../cli/command.ts";
import { CONFIG_HELP, readOptions, URL_HELP } from "../../cli/options.ts";

/** `baton journal`. */
export const journal: Command = {
  help: `baton journal [--since TIME] [--group GROUP] [--server NAME | --all]
              [--follow] [--json] [-c FILE [--url URL]]

Prints this server's journal: every event and decision, with its reason. Use
baton explain WORD to look up a term or code, and baton why to see the timeline
of one outage.

  --since TIME       2h (ago), 14:12 or 2026-01-31T14:12; default: last 50 lines
  --group GROUP      show only lines about this group
  --server NAME      show the journal of another server; can be repeated
  --all              show the journals of all servers, in chronological order
  --follow           keep printing new lines until Ctrl-C
  --json             print one history record per line, including resource
                     operations, their results, and clock offsets
${CONFIG_HELP}
${URL_HELP}

Exit status: 0 success, 1 the journal does not exist or can't be retrieved.`,
  options: {
    string: ["config", "url", "since", "group"],
    list: ["server"],
    boolean: ["all", "follow"],
  },

  async run(argv) {
    const options = readOptions("journal", argv, journal.options);
    if (options.boolean("all") && options.list("server").length > 0) {
      throw new UsageError("--all and --server can't be used together (see baton help journal)");
    }
    // Imported late, because an agent does not need it.
    const { printJournal } = await import("./journal_lines.ts");
    await printJournal(options);
    return 0;
  },
};
