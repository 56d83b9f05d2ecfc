/**
 * `baton report`: writes a support bundle, one text file with the configuration, status and logs of the cluster.
 *
 * @module
 */
import { type Command, WorkError } from "../../cli/command.ts";
import { FAULT_CODES } from "../../base/fault.ts";
import { CONFIG_HELP, JSON_HELP, readOptions, URL_HELP } from "../../cli/options.ts";
import { printResult } from "../../cli/result.ts";
import { writePrivate } from "../../base/private_files.ts";

/** The command. */
export const report: Command = {
  help: `baton report [--since TIME] [--out FILE] [-c FILE [--url URL]] [--json]

Creates a support bundle: one text file with cluster.yaml (without secrets and
comments), the status as each server sees it, a preflight of all servers, the
latest failover, all journals and histories, the heartbeat paths, versions, and
this server's network setup. Nothing is sent anywhere. The file contains host
names and addresses, so review it before you share it.

  --since TIME       include journals since 2h (ago), 14:12 or 2026-01-31T14:12;
                     default: one day ago
  --out FILE         the file to create; default: baton-report-CLUSTER-TIME.txt
                     in the current directory
${CONFIG_HELP}
${URL_HELP}
${JSON_HELP}

The bundle notes any data that is unavailable, for example if no agent runs.

Exit status: 0 success, 1 the file can't be written.`,
  options: { string: ["config", "url", "since", "out"] },

  async run(argv) {
    const options = readOptions("report", argv, report.options);
    // Loaded lazily, because an agent does not need it.
    const { collect } = await import("./sections.ts");
    const { cluster, sections } = await collect(options);
    const time = new Date().toISOString().replace(/[-:]|\..*/g, "");
    const path = options.string("out") ?? `baton-report-${cluster}-${time}.txt`;
    const contents = sections.map(({ title, text }) => `- ${title} (${text.split("\n").length} lines)`);
    const text = [
      `Support bundle for cluster ${cluster}, created by baton report at ${new Date().toISOString()}`,
      "",
      ...contents,
      ...sections.flatMap(({ title, text }) => ["", `== ${title}`, "", text.trimEnd()]),
      "",
    ].join("\n");
    try {
      await writePrivate(path, text, { createNew: true });
    } catch (error) {
      throw new WorkError(`${path} can't be written: ${(error as Error).message}`, FAULT_CODES.output);
    }
    const data = sections.map(({ title, text }) => ({ title, lines: text.split("\n").length }));
    printResult(
      options,
      { file: path, sections: data },
      () => [`Created the support bundle ${path} with:`, ...contents].join("\n"),
    );
    return 0;
  },
};
