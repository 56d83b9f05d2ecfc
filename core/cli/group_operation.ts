/**
 * Carries out an operation on one group, or with `--all` on every group of the cluster.
 *
 * @module
 */
import { AgentClient } from "./agent_client.ts";
import { type OptionNames, UsageError, WorkError } from "./command.ts";
import { durationOf, MAX_FOR_MS } from "./duration_option.ts";
import { type Goal, reach, waitOf } from "./operations/goals.ts";
import { withLastWords } from "./last_words.ts";
import { readOptions } from "./options.ts";
import type { Result } from "./result.ts";

/** The options of these operations. */
export const ONE_OR_ALL = { string: ["config", "url", "on", "wait"], boolean: ["all"], args: ["GROUP?"] };

/** Returns the exit status. `goalOf` says when the operation has come true for a group. */
export async function operateOnGroups(
  op: "start" | "stop" | "freeze" | "thaw",
  argv: readonly string[],
  names: OptionNames,
  goalOf: (group: string) => Goal,
): Promise<number> {
  const options = readOptions(op, argv, names);
  const [group] = options.args;
  if (options.boolean("all") === (group !== undefined)) {
    throw new UsageError(`baton ${op} needs either a GROUP or --all (see baton help ${op})`);
  }
  const waitMs = waitOf(options);
  const client = await AgentClient.find(options);
  const [on, reason, time] = [options.string("on"), options.string("reason"), options.string("for")];
  const forMs = time === undefined ? undefined : durationOf("for", time, MAX_FOR_MS);
  return await withLastWords(client, async () => {
    const groups = group === undefined ? inOrder((await client.status()).view.groups) : [group];
    const refused: Result[] = [];
    const asked: Goal[] = [];
    for (const name of groups) {
      try {
        await client.operate(op, { group: name, on, reason, forMs });
        asked.push(goalOf(name));
      } catch (thrown) {
        if (!(thrown instanceof WorkError) || groups.length === 1) throw thrown;
        refused.push({ about: name, state: "refused", text: `${name}: ${thrown.message}` });
      }
    }
    return await reach(client, asked, waitMs, options, refused);
  });
}

/** Returns the names, each after those of its `stopAfter`. A group waits only for those that are to stop too. */
function inOrder(groups: readonly { name: string; stopAfter?: readonly string[] }[]): string[] {
  const [seen, names] = [new Set<string>(), [] as string[]];
  const add = (name: string): void => {
    if (seen.has(name)) return;
    seen.add(name);
    groups.find((group) => group.name === name)?.stopAfter?.forEach(add);
    names.push(name);
  };
  for (const { name } of groups) add(name);
  return names;
}
