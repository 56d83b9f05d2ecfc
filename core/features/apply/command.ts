/**
 * The commands `baton apply`, which installs a configuration on all servers or on none, and `baton diff`, which
 * compares two configurations.
 *
 * @module
 */
import { folded } from "../../base/style.ts";
import { type Command, printToStderr } from "../../cli/command.ts";
import { openConfig } from "../../cli/config_file.ts";
import { JSON_HELP, readOptions } from "../../cli/options.ts";
import { printFinalJson, printResult } from "../../cli/result.ts";
import type { ClusterConfig } from "../../config/config.ts";
import {
  agentOf,
  changeDescription,
  dryRunApply,
  followRollout,
  OPTIONS,
  OPTIONS_HELP,
  planOf,
  printPlan,
  readText,
  sendApply,
  waitMsOf,
} from "./cli_steps.ts";

/** `baton apply`. */
export const apply: Command = {
  help: `baton apply NEW [-c FILE [--url URL]] [--without SERVER,...] [--allow-restart]
            [--gone SERVER,...] [--force] [--dry-run] [--wait SECONDS]
            [--verbose] [--json]

Validates the configuration file NEW, shows how it differs from the committed
configuration and what must restart, and sends it to every server together with
its drop-in plugins. Either all servers accept the new configuration, or none
uses it. The servers first test the checks and resources that change, and refuse
a mistake that would take a running group down.

What happens next depends on what has changed:
- servers, timing, monitors, rules, tie-breakers, new groups, plugins: the
  running agents apply the change, and no group moves;
- the resources of a group, or their options: that group moves once;
- anything else: the agents restart one at a time, standbys first. An active
  server moves its groups to another server before its agent restarts.
The last two require --allow-restart if a group must move. If an agent or a
changed group can't start with the new configuration, all servers roll back to
the previous one.

${OPTIONS_HELP}`,
  options: { ...OPTIONS, args: ["NEW"] },

  async run(argv) {
    const options = readOptions("apply", argv, apply.options);
    const waitMs = waitMsOf(options);
    const plan = await planOf(options, options.args[0]!);
    printPlan(options, plan);
    const { description, warnings: fileWarnings } = plan;
    if (options.boolean("dry-run")) {
      printFinalJson(options, {
        ...description?.data,
        fileWarnings,
        applied: null,
        ...await dryRunApply(options, plan),
      });
      return 0;
    }
    const { client, status } = await agentOf(options, plan.before?.config);
    if (plan.before && status.file && status.file.running !== plan.before.config.digest) {
      printToStderr(
        "warning: the changes shown are relative to the configuration stored on disk, but the local agent is " +
          "running a different one, so the actual changes will differ",
      );
    }
    const applied = await sendApply(options, plan, client, status);
    const results = await followRollout(options, plan, { client, status, applied }, waitMs);
    printFinalJson(options, { ...description?.data, fileWarnings, changed: applied.changed, applied, results });
    return 0;
  },
};

/** `baton diff`. */
export const diff: Command = {
  help: `baton diff OLD NEW [--json]

Compares two configuration files. Shows the keys that differ, and what
\`baton apply\` would have to do to take a running cluster from OLD to NEW.
This command changes nothing.

${JSON_HELP}

Exit status: 0 the files are equivalent, 1 they differ, 2 a file is invalid.`,
  options: { args: ["OLD", "NEW"] },

  async run(argv) {
    const options = readOptions("diff", argv, diff.options);
    const [oldPath, newPath] = options.args as [string, string];
    const [before, after]: ClusterConfig[] = [await openConfig(oldPath), await openConfig(newPath)];
    const { change, words, data } = changeDescription({ config: before!, text: await readText(oldPath) }, {
      config: after!,
      text: await readText(newPath),
    });
    printResult(options, data, () => folded(words));
    return change.reach === "nothing" ? 0 : 1;
  },
};
