/**
 * Fetches history records for a CLI command: from the local agent, which also queries the other servers, or directly
 * from this server's database if the agent does not respond.
 *
 * @module
 */
import { defined } from "../../base/defined.ts";
import type { OutageSelector } from "./find_outage.ts";
import type { JoinedHistory, JoinedQuery } from "./joined_history.ts";
import { recordsIn } from "./record_schema.ts";
import { MAX_RECORDS_PER_RESPONSE } from "./rpcs.ts";
import { faultOf, type HistoryQuery, Store } from "./store.ts";
import { localTime } from "../../base/local_time.ts";
import { plainValue } from "../../base/plain_text.ts";
import { recordKey } from "./outage/record.ts";
import type { AgentClient } from "../../cli/agent_client.ts";
import { printMessage, WorkError } from "../../cli/command.ts";
import type { WhyAnswer } from "./why_route.ts";

/** More records than a server keeps. */
export const ALL_RECORDS = 1_000_000;

/** A long timeout, because the agent has to query the other servers. */
const REQUEST_OPTIONS = { timeoutMs: 15_000, what: "the servers to send their history" } as const;

/** Sends one history request to the agent, and returns the unvalidated response. Throws a {@linkcode WorkError}. */
export async function requestHistory(
  client: AgentClient,
  { fromMs, toMs, limit, servers = [] }: JoinedQuery,
): Promise<JoinedHistory> {
  const query = new URLSearchParams({ limit: String(limit) });
  if (fromMs !== undefined) query.set("from", String(Math.round(fromMs)));
  if (toMs !== undefined) query.set("to", String(Math.round(toMs)));
  if (servers.length > 0) query.set("servers", servers.join());
  return await client.get(`/api/v1/history?${query}`, REQUEST_OPTIONS) as JoinedHistory;
}

/** Returns what happened to a group. Throws a {@linkcode WorkError}. */
export async function requestWhy(client: AgentClient, { group, atMs }: OutageSelector): Promise<WhyAnswer> {
  const query = new URLSearchParams(defined({ group, at: atMs === undefined ? undefined : String(Math.round(atMs)) }));
  return await client.read(`/api/v1/why?${query}`, REQUEST_OPTIONS) as WhyAnswer;
}

/**
 * Returns the validated records, in several requests if necessary. Throws a {@linkcode WorkError} if the agent does not
 * respond.
 */
export async function fetchHistory(client: AgentClient, selection: JoinedQuery): Promise<JoinedHistory> {
  const joined = await pageOf(client, selection);
  if (selection.limit <= MAX_RECORDS_PER_RESPONSE) return joined;
  const records = new Map(joined.records.map((record) => [recordKey(record), record]));
  const missing = [...joined.missing];
  // A response has only the latest records of each server, so page backwards for each one.
  for (const server of new Set(joined.records.map(({ server }) => server))) {
    let page = joined;
    let reachedMs = Infinity;
    for (let count = MAX_RECORDS_PER_RESPONSE; count < selection.limit; count += MAX_RECORDS_PER_RESPONSE) {
      const times = page.records.filter((one) => one.server === server).map(({ wallMs }) => wallMs);
      times.sort((a, b) => b - a);
      // The latest record was created for this response, so it shows how far the server's clock is ahead.
      const aheadMs = times[0]! - page.nowMs;
      // Records beyond the limit are only the sparse older ones that are added as context.
      const firstMs = times[Math.min(times.length, MAX_RECORDS_PER_RESPONSE) - 1]!;
      if (firstMs >= reachedMs || firstMs - aheadMs < (selection.fromMs ?? 0)) break;
      reachedMs = firstMs;
      page = await pageOf(client, { ...selection, servers: [server], toMs: firstMs - aheadMs });
      const before = `records before ${localTime(firstMs - aheadMs)}`;
      missing.push(...page.missing.map(({ server, why }) => ({ server, why: `${before}: ${why}` })));
      if (page.missing.length > 0) break;
      for (const record of page.records) if (!records.has(recordKey(record))) records.set(recordKey(record), record);
    }
  }
  return { ...joined, records: [...records.values()], missing };
}

async function pageOf(client: AgentClient, selection: JoinedQuery): Promise<JoinedHistory> {
  const joined = await requestHistory(client, selection);
  return { ...joined, records: recordsIn(joined.records) };
}

/**
 * Returns the records that `ask` gets from the agent, or else those in this server's database. Throws a {@linkcode
 * WorkError} if neither is available.
 */
export async function historyOf(
  client: AgentClient,
  selection: JoinedQuery,
  ask = () => fetchHistory(client, selection),
): Promise<JoinedHistory> {
  try {
    return await ask();
  } catch (thrown) {
    return ownRecords(client, thrown)(selection);
  }
}

/**
 * Returns a function that reads this server's database directly, after the request to its agent failed with `thrown`.
 * The function prints a notice once, and throws `thrown` if there is nothing to read.
 */
export function ownRecords(client: AgentClient, thrown: unknown): (selection: HistoryQuery) => JoinedHistory {
  let hasWarned = false;
  return (selection) => {
    const here = thrown instanceof WorkError && client.stateDir !== undefined
      ? fromFile(client.stateDir, selection)
      : null;
    if (here === null) throw thrown;
    if (!hasWarned) {
      printMessage(
        `The local agent is not responding, so only this server's own history is shown. (${(thrown as Error).message})`,
      );
    }
    hasWarned = true;
    return here;
  };
}

/** Returns what this server has written; null if it has written nothing, or if this account may not read it. */
function fromFile(dir: string, selection: HistoryQuery): JoinedHistory | null {
  let store: Store | undefined;
  try {
    store = Store.read(dir);
    const records = recordsIn(plainValue(store.select(selection)));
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
