/**
 * `baton drain` and `baton undrain`.
 *
 * @module
 */
import { list } from "../sentences/words.ts";
import type { ToldView } from "../sentences/view.ts";
import { resetAfter } from "../sentences/problems/maintenance.ts";
import { AgentClient } from "./agent_client.ts";
import type { Command } from "./command.ts";
import { OPERATION_HELP, reach, waitOf } from "./operations/goals.ts";
import { withLastWords } from "./last_words.ts";
import { CONFIG_HELP, JSON_HELP, readOptions, URL_HELP } from "./options.ts";
import { printDone } from "./result.ts";
import type { Fate } from "./operations/progress.ts";

/** `baton drain`. */
export const drain: Command = {
  help: `baton drain SERVER [--force] [--reason TEXT] [--on SERVER] [--wait SECONDS]
            [-c FILE [--url URL]] [--json]

Moves the groups of a server to others, one after the other. The server takes no
group until \`baton undrain\`, also after a restart. It still votes.

A group that no other server can take runs on where it is. It moves as soon as
one can, also when this command has ended.

  --force            move all groups at once, and stop those that no other
                     server can take
  --reason TEXT      for the status and the journal
${OPERATION_HELP}
${CONFIG_HELP}
${URL_HELP}
${JSON_HELP}

Without --wait, the command ends as soon as nothing more can move now.

Exit status: 0 the server carries nothing; 1 refused, or something stays there,
with the reason; 2 usage error.`,
  options: {
    string: ["config", "url", "reason", "on", "wait"],
    boolean: ["force"],
    args: ["SERVER"],
  },

  async run(argv) {
    const options = readOptions("drain", argv, drain.options);
    const [server = ""] = options.args;
    const waitMs = waitOf(options);
    const patient = options.string("wait") !== undefined;
    const client = await AgentClient.find(options);
    const [reason, on, force] = [options.string("reason"), options.string("on"), options.boolean("force")];
    return await withLastWords(client, async () => {
      await client.operate("drain", { server, force, reason, on });
      const fate = (view: ToldView) => drainFate(view, server, patient);
      return await reach(client, [{ about: server, missing: `${server} is not drained`, fate }], waitMs, options);
    });
  },
};

/** `baton undrain`. */
export const undrain: Command = {
  help: `baton undrain SERVER [--on SERVER] [-c FILE [--url URL]] [--json]

Ends \`baton drain\`. Groups with \`failback: auto\` may come back. The others stay
where they are.

  --on SERVER        the server that is asked; default: this one
${CONFIG_HELP}
${URL_HELP}
${JSON_HELP}

Exit status: 0 accepted; 1 refused, with the reason; 2 usage error.`,
  options: { string: ["config", "url", "on"], args: ["SERVER"] },

  async run(argv) {
    const options = readOptions("undrain", argv, undrain.options);
    const [server = ""] = options.args;
    const client = await AgentClient.find(options);
    await client.operate("undrain", { server, on: options.string("on") });
    printDone(options, { about: server, state: "accepted", text: `${server} may take groups again` });
    return 0;
  },
};

/** Returns how far a drain is. `patient`: wait also for groups that no other server can take now. */
export function drainFate({ servers, groups }: ToldView, name: string, patient: boolean): Fate {
  const server = servers.find((each) => each.name === name);
  if (!server?.drained) return { is: "over", text: `somebody has ended the drain of ${name} meanwhile`, final: true };
  const { left, known } = server.drained;
  const stays = left.flatMap(({ group, why }) => why?.kind === "no-other-able" ? [{ group, why }] : []);
  if (stays.length > 0 && stays.length === left.length) {
    const text = stays.map(({ group, why }) => {
      const reset = resetAfter(group, why);
      return `${group} stays on ${name}: ${why.text}${reset === undefined ? "" : `; ${reset}`}`;
    }).join("\n");
    return patient
      ? { is: "in progress", text }
      : { is: "over", text: `${text}\nThe drain goes on as soon as another server can take it`, final: false };
  }
  if (left.length > 0) return { is: "in progress", text: movingText(left.map(({ group }) => group)) };
  if (!known && server.status === "online") return { is: "in progress", text: `${name} has not heard of it yet` };
  const down = groups.filter(({ carrier, intent }) => carrier === null && intent.run);
  const nowhere = down.map((group) => `${group.name} is down: ${(group.waiting ?? group.why).text}\n`).join("");
  return { is: "done", text: `${nowhere}${name} is drained: it carries no group` };
}

function movingText(groups: readonly string[]): string {
  return `${list(groups)} ${groups.length === 1 ? "is" : "are"} on the way to another server`;
}
