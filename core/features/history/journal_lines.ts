/**
 * Implements `baton journal`: fetches the journal entries from the history and prints them. Also parses time options
 * such as `--since`.
 *
 * @module
 */
import { elapsed } from "../../base/deadline.ts";
import { defined } from "../../base/defined.ts";
import { parseDurationMs } from "../../base/durations.ts";
import { bareClock, localTime } from "../../base/local_time.ts";
import { AgentClient } from "../../cli/agent_client.ts";
import { print, printMessage, UsageError, WorkError } from "../../cli/command.ts";
import type { Options } from "../../cli/options.ts";
import { onReaderGone, printStreamLine } from "../../cli/stream_output.ts";
import { folded, type Style, styleFor } from "../../base/style.ts";
import { messageOf } from "../../messages/journal.ts";
import { ALL_RECORDS, fetchHistory, historyOf } from "./client.ts";
import type { JoinedHistory } from "./joined_history.ts";
import { groupOf, recordKey } from "./outage/record.ts";
import { type PlacedRecord, timelineOf } from "./outage/timeline.ts";

/** The number of records to fetch if no time is given. */
const DEFAULT_RECORD_LIMIT = 2_000;
/** The number of lines that are shown if no time is given. */
const DEFAULT_LINES = 50;
/** The polling interval of `--follow`, and how far back each poll overlaps with the previous one. */
const FOLLOW_INTERVAL_MS = 1_000;
const FOLLOW_OVERLAP_MS = 60_000;

/** Prints the lines; with `--follow`, until the process exits or its output is closed. */
export async function printJournal(options: Options): Promise<void> {
  const since = options.string("since");
  const fromMs = since === undefined ? undefined : timeOption("since", since);
  const client = await AgentClient.find(options);
  let servers = options.boolean("all") ? undefined : options.list("server");
  const limitOf = (fromMs?: number) => fromMs === undefined ? DEFAULT_RECORD_LIMIT : ALL_RECORDS;
  const ask = async (fromMs?: number) => {
    // Without `--server`, show the journal of the server that responds.
    if (servers?.length === 0) servers = [(await client.status()).server];
    return await fetchHistory(client, { limit: limitOf(fromMs), ...defined({ servers, fromMs }) });
  };
  const shown = new Set<string>();
  const show = (history: JoinedHistory, sinceMs: number | undefined) => {
    const lines = linesOf(history, options, sinceMs).filter(({ record }) => !shown.has(recordKey(record)));
    for (const { record } of lines) shown.add(recordKey(record));
    const latest = sinceMs === undefined ? lines.slice(-DEFAULT_LINES) : lines;
    const terminal = Deno.stdout.isTerminal();
    const style = styleFor(terminal);
    const write = options.boolean("follow") ? printStreamLine : print;
    for (const line of latest) {
      if (options.boolean("json")) write(JSON.stringify(line.record));
      // Lines are wrapped only on a terminal, so that programs get one line per entry.
      else write(terminal ? folded(lineText(line, style)) : lineText(line, style));
    }
  };
  const first = await historyOf(client, { limit: limitOf(fromMs), ...defined({ fromMs }) }, () => ask(fromMs));
  show(first, fromMs);
  const missing = first.missing.map(({ server, why }) => `The journal of ${server} is unavailable: ${why}.`);
  const follows = options.boolean("follow");
  if (missing.length > 0 && first.records.length === 0 && !follows) throw new WorkError(missing.join(" "));
  for (const line of missing) printMessage(line);
  if (follows) await follow(ask, (history) => show(history, first.nowMs - FOLLOW_OVERLAP_MS));
}

async function follow(ask: (fromMs: number) => Promise<JoinedHistory>, show: (history: JoinedHistory) => void) {
  const stop = new AbortController();
  const unsubscribe = onReaderGone(() => stop.abort());
  let answeredMs = Date.now();
  let gone = false;
  while (await elapsed(FOLLOW_INTERVAL_MS, stop.signal)) {
    try {
      // Starts from the last successful poll, so that entries written during failed polls are shown too.
      const askedMs = Date.now();
      show(await ask(answeredMs - FOLLOW_OVERLAP_MS));
      [answeredMs, gone] = [askedMs, false];
    } catch (thrown) {
      // The agent may be restarting, so keep polling.
      if (!gone) printMessage((thrown as Error).message);
      gone = true;
    }
  }
  unsubscribe();
}

/** Returns the records to show, the oldest first. */
function linesOf({ records, server }: JoinedHistory, options: Options, sinceMs = -Infinity): PlacedRecord[] {
  const group = options.string("group");
  return timelineOf(records, server).placed.filter(({ record, ms }) =>
    ms >= sinceMs && (group === undefined || groupOf(record) === group) &&
    (options.boolean("json") ? record.event.type !== "alive" : record.event.type === "reason")
  );
}

/** Returns the lines of the journals in a history, without styles, the oldest first. */
export function journalText({ records, server }: JoinedHistory): string[] {
  const lines = timelineOf(records, server).placed.filter(({ record }) => record.event.type === "reason");
  return lines.map((line) => lineText(line, styleFor(false)));
}

function lineText({ record, ms }: PlacedRecord, style: Style): string {
  if (record.event.type !== "reason") return "";
  const { reason } = record.event;
  const time = `${localTime(ms).slice(0, 10)} ${bareClock(ms)}`;
  const text = messageOf(reason);
  const styled = reason.level === "error" ? style.bad(text) : reason.level === "warning" ? style.warn(text) : text;
  return `${style.dim(time)} ${record.server}: ${styled}`;
}

// The functions below parse the times in command options: a duration ago (`2h`, `30min`), a time of day (`14:12`), or a
// date with or without a time.

/**
 * Returns the time in milliseconds since 1970. A time of the day is the latest one that has passed. Throws a
 * {@linkcode UsageError} for anything else.
 */
export function timeOption(option: string, text: string, nowMs = Date.now()): number {
  const agoMs = parseDurationMs(text);
  if (agoMs !== undefined) return nowMs - agoMs;
  const [, hours, minutes, seconds = "0"] = /^([01]?\d|2[0-3]):([0-5]\d)(?::([0-5]\d))?$/.exec(text) ?? [];
  if (hours !== undefined) {
    const at = new Date(nowMs);
    at.setHours(Number(hours), Number(minutes), Number(seconds), 0);
    if (at.getTime() > nowMs) at.setDate(at.getDate() - 1);
    return at.getTime();
  }
  // Commands print times with their zone, and people copy them: "2026-01-31 14:12:05 UTC", or "... +09:00".
  const iso = text.replace(/ UTC$/, "Z").replace(/ (?=[+-]\d\d:\d\d$)/, "").replace(" ", "T");
  const ms = /^\d{4}-\d\d-\d\d/.test(iso) ? new Date(iso).getTime() : NaN;
  if (Number.isFinite(ms)) return ms;
  throw new UsageError(`--${option} ${text}: specify a time like 14:12, 2h, or 2026-01-31T14:12`);
}

/** A date, a time of the day, or both. The parts are there if the text has minutes, seconds and their fractions. */
const PARTS = /^(?:\d{4}-\d\d-\d\d)?[T ]?(\d\d?:\d\d)?(:\d\d)?(\.\d+)?/;

/**
 * Returns the last millisecond that `text` can mean: `14:12` lasts until 14:12:59.999, and a date until midnight. Else
 * as {@linkcode timeOption}.
 */
export function wholeTimeOption(option: string, text: string, nowMs = Date.now()): number {
  const ms = timeOption(option, text, nowMs);
  if (parseDurationMs(text) !== undefined) return ms;
  const [, minutes, seconds, fraction] = PARTS.exec(text) ?? [];
  if (fraction !== undefined) return ms;
  return ms + (seconds !== undefined ? 1_000 : minutes !== undefined ? 60_000 : 86_400_000) - 1;
}
