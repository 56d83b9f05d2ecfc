/**
 * The console's search in the journals of all servers, one page at a time from the present backwards.
 *
 * @module
 */
import { hasRight } from "../../http/access.ts";
import { Refused } from "../../http/refusal.ts";
import type { ConsoleQuery } from "../../http/feature.ts";
import type { JoinedHistory } from "./joined_history.ts";
import { messageOf } from "../../messages/journal.ts";

/** The largest number of lines in an answer. */
const MAX_LINES = 200;
/** Further words are ignored, because the thread that searches also renews the leases. */
const MAX_WORDS = 12;

/** The number of records, over all servers, that one page of a search reads. */
const RECORDS_PER_PAGE = 1_000;

/** Handles the query of the console's search panel. */
export const searchQuery: ConsoleQuery = async ({ agent, caller, historyQueryLimit }, { to = "", q = "" }) => {
  if (!hasRight(caller, "operate") && !historyQueryLimit.take(performance.now())) {
    throw new Refused(429, "too many searches at once; try again in 5 s", { headers: { "Retry-After": "5" } });
  }
  const toMs = /^\d{1,15}$/.test(to) ? Number(to) : Number.MAX_SAFE_INTEGER;
  const limit = Math.ceil(RECORDS_PER_PAGE / agent.layout().servers.length);
  return search(await agent.history.read({ limit, ...(to === "" ? {} : { toMs }) }), q, toMs, limit);
};

/** One page of the result. Times are in milliseconds since 1970, each by the clock of its server. */
export interface SearchPage {
  /** The latest first. */
  lines: { ms: number; server: string; level: "info" | "warning" | "error"; text: string }[];
  /** The upper time limit for the next page; null if there is none. */
  nextMs: number | null;
  missing: JoinedHistory["missing"];
}

/**
 * Returns the lines up to `toMs` that contain all words of `query`, ignoring case. `perServerLimit`: each server has
 * sent at least this many of its latest records, if it has them.
 */
export function search(
  { records, missing }: JoinedHistory,
  query: string,
  toMs: number,
  perServerLimit: number,
): SearchPage {
  const words = query.toLowerCase().split(/\s+/, MAX_WORDS);
  // The page ends at the oldest record of any server that has more; before that, its lines would be missing.
  const oldest = [...Map.groupBy(records, ({ server }) => server).values()].map((own) =>
    own.map(({ wallMs }) => wallMs).sort((a, b) => b - a)[perServerLimit - 1] ?? 0
  );
  const fromMs = Math.floor(Math.max(0, ...oldest));
  const all = records.flatMap(({ wallMs: ms, server, event }) => {
    if (event.type !== "reason" || ms < fromMs || ms > toMs) return [];
    const { level, code } = event.reason;
    const text = messageOf(event.reason);
    const searched = `${server} ${level} ${code} ${text}`.toLowerCase();
    return words.every((word) => searched.includes(word)) ? [{ ms, server, level, text }] : [];
  }).reverse().sort((a, b) => b.ms - a.ms);
  const lastMs = Math.floor(all[MAX_LINES - 1]?.ms ?? fromMs);
  return { lines: all.filter(({ ms }) => ms >= lastMs), nextMs: lastMs > 0 ? lastMs - 1 : null, missing };
}
