/**
 * `baton restart GROUP|RESOURCE`: restarts the target on its current server, and waits until it is online there again.
 *
 * @module
 */
import { AgentClient } from "../agent_client.ts";
import type { Options } from "../options.ts";
import { awaitAndPrintGoals, type Goal, waitOf } from "./goals.ts";
import { progressOf } from "./progress.ts";

/** Returns the exit status. */
export async function restartInPlace(target: string, options: Options): Promise<number> {
  const waitMs = waitOf(options);
  const client = await AgentClient.find(options);
  const { on } = await client.operate("restart", { target });
  const goal: Goal = {
    about: target,
    missing: `${target} has not restarted`,
    progress(view, nowMs) {
      const group = view.groups.find(({ name, resources }) =>
        name === target || resources.some((one) => one.name === target)
      );
      const progress = progressOf(view, group?.name ?? target, { op: "start" }, nowMs);
      if (group === undefined) return progress;
      const hasFailed = group.servers.some(({ name, status }) => name === on && status.endsWith("failure"));
      if (hasFailed || (group.carrier !== null && group.carrier !== on)) {
        return { is: "over", text: `${target} did not restart on ${on}; see baton why ${group.name}`, final: true };
      }
      return progress.is === "done" ? { is: "done", text: `${target} has restarted on ${on}` } : progress;
    },
  };
  return await awaitAndPrintGoals(client, [goal], waitMs, options);
}
