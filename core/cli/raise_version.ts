import { AgentClient } from "./agent_client.ts";
import type { Command } from "./command.ts";
import { CONFIG_HELP, JSON_HELP, readOptions, URL_HELP } from "./options.ts";
import { printDone } from "./result.ts";

/** `baton raise-version`. */
export const raiseVersion: Command = {
  help: `baton raise-version [--dry-run] [-c FILE [--url URL]] [--json]

Ends an upgrade. The cluster then uses the newest cluster version of this agent,
and all that is new in it. Every server must run a release that has this
version. No group stops or moves.

Afterwards no server can go back to an earlier release.

  --dry-run          only say whether it would be refused
${CONFIG_HELP}
${URL_HELP}
${JSON_HELP}

Exit status: 0 accepted, also if the cluster has that version already;
1 refused, with the servers that hold it back; 2 usage error.`,
  options: { string: ["config", "url"], boolean: ["dry-run"] },

  async run(argv) {
    const options = readOptions("raise-version", argv, raiseVersion.options);
    const client = await AgentClient.find(options);
    const dryRun = options.boolean("dry-run");
    await client.operate("raise-version", { dryRun });
    const { cluster, view: { version } } = await client.status();
    const text = version?.couldUse
      ? `${cluster} could use cluster version ${version.couldUse}; nothing was changed`
      : `${cluster} uses cluster version ${version?.uses}`;
    printDone(options, { about: cluster, state: "done", text });
    return 0;
  },
};
