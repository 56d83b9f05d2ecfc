/**
 * Finds the story that `baton why` is asked for: first among the latest records, and if much has happened since, among
 * those of its time.
 *
 * @module
 */
import type { Reason } from "../../cluster/reasons.ts";
import type { HistoryRecord } from "./story/record.ts";
import type { Told, Wanted } from "./story/story.ts";
import type { JoinedHistory, JoinedQuery } from "./joined_history.ts";
import type { HistoryQuery } from "./store.ts";

/** The story that somebody wants. */
export type WantedStory = Omit<Wanted, "nowMs">;

/** A story, and the servers whose records are missing. */
export interface FoundStory {
  told: Told;
  missing: JoinedHistory["missing"];
  /** The reasons for the latest power actions, the latest first. Left out: there are none. */
  powerActions?: Reason[];
}

/** Makes a story of records: `core/features/history/story/story.ts`, or a thread that has it. */
export type Teller = (records: HistoryRecord[], reference: string, wanted: Wanted) => Told | Promise<Told>;

/** The number of records of each server that a story is looked for in. */
const RECORDS = 1_000;
/** Records up to this time after a story may belong to it, in milliseconds. */
const AFTER_MS = 60_000;
/** The same time, computed from other records, differs by less than this. In milliseconds. */
const SAME_MS = 10;
/** So many power actions are told with a story. */
const POWER_ACTIONS = 3;

/** Returns the latest power actions, each once: an agent that stops soon after the boot leaves its report to be repeated. */
function powerActionsIn(records: readonly HistoryRecord[]): Pick<FoundStory, "powerActions"> {
  const found = new Map<string, Reason>();
  for (const { event } of records) {
    const reason = event.type === "reason" ? event.reason : undefined;
    if (reason?.kind !== "power-action" && reason?.kind !== "switch-power-action") continue;
    found.set(`${reason.at} ${reason.me} ${reason.group}`, reason);
  }
  const latest = [...found.keys()].sort().reverse().slice(0, POWER_ACTIONS);
  return latest.length === 0 ? {} : { powerActions: latest.map((key) => found.get(key)!) };
}

/** Finds the story in the records that `ask` gets. */
export async function findStory(
  ask: (query: HistoryQuery) => Promise<JoinedHistory>,
  wanted: WantedStory,
  tellStory: Teller,
): Promise<FoundStory> {
  const { atMs } = wanted;
  const about = async ({ records, server, nowMs }: JoinedHistory, atMs: number | undefined) =>
    await tellStory(records, server, { ...wanted, ...(atMs === undefined ? {} : { atMs }), nowMs });
  const history = await ask({ limit: RECORDS, ...(atMs === undefined ? {} : { toMs: atMs + AFTER_MS }) });
  const first = await about(history, atMs);
  // A file does not say what is the case now.
  const told = history.fromFile ? { ...first, now: [] } : first;
  const actions = powerActionsIn(history.records);
  const endMs = told.story?.servedMs;
  const until = history.records.filter(({ wallMs }) => wallMs <= (endMs ?? Infinity) + AFTER_MS);
  if (!endMs || until.length >= history.records.length / 2) return { told, missing: history.missing, ...actions };
  // Much has happened since, so the records of that time may not be among the latest ones. Those do not say how it went
  // on.
  const then = await ask({ limit: RECORDS, toMs: Math.round(endMs + AFTER_MS) });
  return { told: { ...await about(then, endMs + SAME_MS), now: told.now }, missing: then.missing, ...actions };
}

declare module "../../agent/extension.ts" {
  interface AgentApi {
    /** The records of this server and others. */
    history: { read(query: JoinedQuery): Promise<JoinedHistory>; why(wanted: WantedStory): Promise<FoundStory> };
  }
}
