/**
 * `baton status`: the cluster as one server sees it.
 *
 * @module
 */
import { previewStatus } from "../status/compat/status.ts";
import { AgentClient } from "./agent_client.ts";
import { type Command, print, UsageError } from "./command.ts";
import { orLastWords } from "./last_words.ts";
import { CONFIG_HELP, readOptions } from "./options.ts";
import { renderDetails } from "./status/details.ts";
import { reportOf } from "../status/report.ts";
import { renderReport } from "../status/text.ts";
import { watchStatus } from "./status/watch.ts";
import { type Style, styleFor } from "../base/style.ts";

/** The command. */
export const status: Command = {
  help: `baton status [-c FILE | --url URL] [-o wide | --json] [--watch]

Shows whether the cluster is well, where each group is, every problem with its
next steps, then servers, votes and monitors, as this server sees them.

${CONFIG_HELP}
  --url URL          the status endpoint of an agent: http://127.0.0.1:7711
  -o, --output wide  more columns, resources, drop-ins, the latest reasons
  --json             print it as JSON (docs/status.md describes the fields)
  --watch            show it again every second until you press q or Ctrl-C

Exit status: 0 the agent answered, 1 it did not. For monitoring: baton health.`,
  options: {
    string: ["config", "url", "output"],
    boolean: ["watch"],
  },

  async run(argv) {
    const options = readOptions("status", argv, status.options);
    const output = options.string("output") ?? "narrow";
    if (output !== "wide" && output !== "narrow") throw new UsageError(`-o ${output}: there is only -o wide`);
    const json = options.boolean("json");
    const watches = options.boolean("watch");
    const client = await AgentClient.find(options, json || watches);
    const look = async (style: Style) => {
      const seen = await client.status();
      const nowMs = Date.now();
      const report = reportOf(seen, nowMs);
      // Programs that follow the status get one line for each text.
      const indent = watches && !Deno.stdout.isTerminal() ? 0 : 2;
      // The preview could not watch, so its fields don't lengthen those lines.
      if (json) {
        return { report, text: JSON.stringify(watches ? report : { ...report, ...previewStatus(seen) }, null, indent) };
      }
      const details = output === "wide" ? renderDetails(seen, style, nowMs) : null;
      return { report, text: renderReport(report, style, details).join("\n") };
    };
    const style = styleFor(Deno.stdout.isTerminal());
    if (watches) await watchStatus(() => look(style), json);
    else print((json ? await look(style) : await orLastWords(client, () => look(style))).text);
    return 0;
  },
};
