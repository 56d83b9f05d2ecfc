/**
 * Gets the history for a command: from the agent, which asks the other servers too, or without an agent from the file
 * on this server.
 *
 * @module
 */
import { defined } from "../../base/defined.ts";
import type { WantedStory } from "./find_story.ts";
import type { JoinedHistory, JoinedQuery } from "./joined_history.ts";
import { recordsIn } from "./record_schema.ts";
import { MOST_RECORDS } from "./questions.ts";
import { faultOf, type HistoryQuery, Store } from "./store.ts";
import { localTime } from "../../base/local_time.ts";
import { plainValue } from "../../base/plain_text.ts";
import { recordKey } from "./story/record.ts";
import type { AgentClient } from "../../cli/agent_client.ts";
import { printMessage, WorkError } from "../../cli/command.ts";
import type { WhyAnswer } from "./why_route.ts";

/** More records than a server keeps. */
export const ALL_RECORDS = 1_000_000;

/** The other servers have to be asked too. */
const PATIENCE = { timeoutMs: 15_000, what: "the servers to send their history" } as const;

/** Returns one answer of the agent, unchecked. Throws a {@linkcode WorkError}. */
export async function askHistory(
  client: AgentClient,
  { fromMs, toMs, limit, servers = [] }: JoinedQuery,
): Promise<JoinedHistory> {
  const query = new URLSearchParams({ limit: String(limit) });
  if (fromMs !== undefined) query.set("from", String(Math.round(fromMs)));
  if (toMs !== undefined) query.set("to", String(Math.round(toMs)));
  if (servers.length > 0) query.set("servers", servers.join());
  return await client.get(`/api/v1/history?${query}`, PATIENCE) as JoinedHistory;
}

/** Returns what happened to a group. Throws a {@linkcode WorkError}. */
export async function askWhy(client: AgentClient, { group, atMs }: WantedStory): Promise<WhyAnswer> {
  const query = new URLSearchParams(defined({ group, at: atMs === undefined ? undefined : String(Math.round(atMs)) }));
  return await client.read(`/api/v1/why?${query}`, PATIENCE) as WhyAnswer;
}

/** Returns the records that the agent has. Throws a {@linkcode WorkError} if it does not answer. */
export async function askedHistory(client: AgentClient, wish: JoinedQuery): Promise<JoinedHistory> {
  const joined = await pageOf(client, wish);
  if (wish.limit <= MOST_RECORDS) return joined;
  const records = new Map(joined.records.map((record) => [recordKey(record), record]));
  const missing = [...joined.missing];
  // A server gives only its latest records at once, so each is asked again for what was before.
  for (const server of new Set(joined.records.map(({ server }) => server))) {
    let page = joined;
    let reachedMs = Infinity;
    for (let count = MOST_RECORDS; count < wish.limit; count += MOST_RECORDS) {
      const times = page.records.filter((one) => one.server === server).map(({ wallMs }) => wallMs);
      times.sort((a, b) => b - a);
      // The latest record was made for this answer, so it tells how far the clock of the server is ahead.
      const aheadMs = times[0]! - page.nowMs;
      // Older ones than these are only some, for the others to be understood.
      const firstMs = times[Math.min(times.length, MOST_RECORDS) - 1]!;
      if (firstMs >= reachedMs || firstMs - aheadMs < (wish.fromMs ?? 0)) break;
      reachedMs = firstMs;
      page = await pageOf(client, { ...wish, servers: [server], toMs: firstMs - aheadMs });
      const before = `records before ${localTime(firstMs - aheadMs)}`;
      missing.push(...page.missing.map(({ server, why }) => ({ server, why: `${before}: ${why}` })));
      if (page.missing.length > 0) break;
      for (const record of page.records) if (!records.has(recordKey(record))) records.set(recordKey(record), record);
    }
  }
  return { ...joined, records: [...records.values()], missing };
}

async function pageOf(client: AgentClient, wish: JoinedQuery): Promise<JoinedHistory> {
  const joined = await askHistory(client, wish);
  return { ...joined, records: recordsIn(joined.records) };
}

/**
 * Returns the records that `ask` gets from the agent, or else those in the file on this server. Throws a
 * {@linkcode WorkError} if there are none to be had.
 */
export async function historyOf(
  client: AgentClient,
  wish: JoinedQuery,
  ask = () => askedHistory(client, wish),
): Promise<JoinedHistory> {
  try {
    return await ask();
  } catch (thrown) {
    return ownRecords(client, thrown)(wish);
  }
}

/**
 * Returns a function that reads what this server has written itself, after its agent did not answer because of
 * `thrown`. The function says so once. It throws `thrown` if there is nothing to read.
 */
export function ownRecords(client: AgentClient, thrown: unknown): (wish: HistoryQuery) => JoinedHistory {
  let said = false;
  return (wish) => {
    const here = thrown instanceof WorkError && client.stateDir !== undefined ? fromFile(client.stateDir, wish) : null;
    if (here === null) throw thrown;
    if (!said) {
      printMessage(
        `The local agent is not responding, so only this server's own history is shown. (${(thrown as Error).message})`,
      );
    }
    said = true;
    return here;
  };
}

/** Returns what this server has written; null if it has written nothing, or if this account may not read it. */
function fromFile(dir: string, wish: HistoryQuery): JoinedHistory | null {
  let store: Store | undefined;
  try {
    store = Store.read(dir);
    const records = recordsIn(plainValue(store.select(wish)));
    const server = records.at(-1)?.server;
    return server === undefined ? null : { server, nowMs: Date.now(), records, missing: [], fromFile: true };
  } catch (thrown) {
    const { kind, message } = faultOf(thrown);
    if (kind === "other-version") printMessage(`The history on this server can't be read: ${message}.`);
    return null;
  } finally {
    store?.close();
  }
}
