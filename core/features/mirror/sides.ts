/**
 * The two sides of a mirror whose copies are apart: what an operator needs to know before giving one of them up.
 *
 * @module
 */
import { MOST_RECORDS } from "../history/questions.ts";
import { localTime } from "../../base/local_time.ts";
import { reasonIn } from "../history/story/serving.ts";
import type { AgentClient } from "../../cli/agent_client.ts";
import { WorkError } from "../../cli/command.ts";
import { askedHistory } from "../history/client.ts";

/** One copy. */
export interface Side {
  server: string;
  /** How much it has changed since the copies were the same; null if its server does not say. */
  changedKiB: number | null;
  /**
   * Since when the votes let it go on alone, in milliseconds since 1970, and under which epoch. Null if the latest
   * records of its history don't show that.
   */
  alone: { sinceMs: number; epoch: number } | null;
}

/** Asks the agents for both sides of the mirror of `group`. `monitor` is its monitor. Empty if no agent answers. */
export async function sidesOf(
  agent: AgentClient,
  { group, monitor, servers }: { group: string; monitor: string | undefined; servers: readonly string[] },
): Promise<Side[]> {
  try {
    const { statuses } = await agent.statuses();
    const { records } = await askedHistory(agent, { servers, limit: MOST_RECORDS });
    const changes = records.flatMap((record) => {
      const reason = reasonIn(record);
      return reason?.kind === "data-current" && reason.group === group ? [{ ...reason, sinceMs: record.wallMs }] : [];
    }).sort((a, b) => a.epoch - b.epoch || a.sinceMs - b.sinceMs);
    const apart = changes.slice(changes.findLastIndex(({ current }) => current.length > 1) + 1);
    return servers.map((server) => {
      const first = apart.find(({ current }) => current.includes(server));
      return {
        server,
        changedKiB: statuses[server]?.checks[monitor ?? ""]?.verdict.measurements?.remainingKiB ?? null,
        alone: first ? { sinceMs: first.sinceMs, epoch: first.epoch } : null,
      };
    });
  } catch (thrown) {
    if (thrown instanceof WorkError) return [];
    throw thrown;
  }
}

/** Returns the sentences about one side. */
export function sideText({ server, changedKiB, alone }: Side): string {
  const changed = changedKiB === null
    ? `${server} does not say how much it has changed.`
    : `${server} has changed ${changedKiB} KiB.`;
  return alone === null
    ? `${changed} The history does not show that Baton let it go on alone.`
    : `${changed} It went on alone at ${localTime(alone.sinceMs)}, under epoch ${alone.epoch}.`;
}
