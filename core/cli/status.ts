/**
 * `baton status`: the cluster as one server sees it.
 *
 * @module
 */
import { previewStatus } from "../status/compat/status.ts";
import type { Status } from "./agent_client.ts";
import { type Command, print, UsageError } from "./command.ts";
import { CONFIG_HELP, readOptions } from "./options.ts";
import { quickStatus } from "./quick_status.ts";
import { reportOf } from "../status/report.ts";
import { renderReport } from "../status/text.ts";
import { type Style, styleFor } from "../base/style.ts";

/** The command. */
export const status: Command = {
  help: `baton status [-c FILE | --url URL] [-o wide | --json] [--watch]

Shows the cluster as this server sees it: its overall health, where each group
is running, every problem with its next steps, and servers, votes and monitors.

${CONFIG_HELP}
  --url URL          an agent's API address, such as http://127.0.0.1:7711
  -o, --output wide  add columns, resources, drop-in plugins and recent events
  --json             print the status as JSON (see docs/status.md)
  --watch            refresh every second until you press q or Ctrl-C

Exit status: 0 the agent responded, 1 it did not. For an exit status that
reflects the cluster's health, use baton health.`,
  options: {
    string: ["config", "url", "output"],
    boolean: ["watch"],
  },

  async run(argv) {
    const options = readOptions("status", argv, status.options);
    const output = options.string("output") ?? "narrow";
    if (output !== "wide" && output !== "narrow") {
      throw new UsageError(`-o ${output}: unknown output format; use -o wide`);
    }
    const json = options.boolean("json");
    const watches = options.boolean("watch");
    const show = async (agentStatus: Status, style: Style) => {
      const nowMs = Date.now();
      const report = reportOf(agentStatus, nowMs);
      // Programs that follow the status get each JSON document on one line.
      const indent = watches && !Deno.stdout.isTerminal() ? 0 : 2;
      // Add the fields of the preview (the release before 0.1.0), except with `--watch`, which it did not have.
      if (json) {
        return {
          report,
          text: JSON.stringify(watches ? report : { ...report, ...previewStatus(agentStatus) }, null, indent),
        };
      }
      const details = output === "wide"
        ? (await import("./status/details.ts")).renderDetails(agentStatus, style, nowMs)
        : null;
      return { report, text: renderReport(report, style, details).join("\n") };
    };
    const style = styleFor(Deno.stdout.isTerminal());
    const quick = watches ? undefined : await quickStatus(options);
    if (quick) {
      print((await show(quick, style)).text);
      return 0;
    }
    const client = await (await import("./agent_client.ts")).AgentClient.find(options, json || watches);
    const fetchAndRender = async () => await show(await client.status(), style);
    if (watches) await (await import("./status/watch.ts")).watchStatus(fetchAndRender, json);
    else {print(
        (json
          ? await fetchAndRender()
          : await (await import("./journal_tail.ts")).withJournalIfDown(client, fetchAndRender)).text,
      );}
    return 0;
  },
};
