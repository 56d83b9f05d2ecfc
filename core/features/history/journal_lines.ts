/**
 * Gets and prints what `baton journal` is asked for.
 *
 * @module
 */
import type { JoinedHistory } from "./joined_history.ts";
import { given } from "../../base/defined.ts";
import { bareClock, localTime } from "../../base/local_time.ts";
import { elapsed } from "../../base/pause.ts";
import { groupOf, recordKey } from "./story/record.ts";
import { type Placed, timelineOf } from "./story/timeline.ts";
import { sentenceOf } from "../../sentences/reason.ts";
import { AgentClient } from "../../cli/agent_client.ts";
import { print, printMessage, WorkError } from "../../cli/command.ts";
import type { Options } from "../../cli/options.ts";
import { onReaderGone, printNews } from "../../cli/reader.ts";
import { type Style, styleFor } from "../../cli/style.ts";
import { ALL_RECORDS, askedHistory, historyOf } from "./client.ts";
import { folded } from "../../cli/wrapped.ts";
import { timeOption } from "./time_option.ts";

/** The number of records that are asked for if no time is given. */
const RECORDS = 2_000;
/** The number of lines that are shown if no time is given. */
const LINES = 50;
/** The pause between two questions with `--follow`, and the time that is asked for again. In milliseconds. */
const FOLLOW_MS = 1_000;
const AGAIN_MS = 60_000;

/** Prints the lines; with `--follow`, until the process ends or nobody reads them. */
export async function printJournal(options: Options): Promise<void> {
  const since = options.string("since");
  const fromMs = since === undefined ? undefined : timeOption("since", since);
  const client = await AgentClient.find(options);
  let servers = options.boolean("all") ? undefined : options.list("server");
  const limitOf = (fromMs?: number) => fromMs === undefined ? RECORDS : ALL_RECORDS;
  const ask = async (fromMs?: number) => {
    // Without a name, it is the journal of the server that answers.
    if (servers?.length === 0) servers = [(await client.status()).server];
    return await askedHistory(client, { limit: limitOf(fromMs), ...given({ servers, fromMs }) });
  };
  const shown = new Set<string>();
  const show = (history: JoinedHistory, sinceMs: number | undefined) => {
    const lines = linesOf(history, options, sinceMs).filter(({ record }) => !shown.has(recordKey(record)));
    for (const { record } of lines) shown.add(recordKey(record));
    const latest = sinceMs === undefined ? lines.slice(-LINES) : lines;
    const terminal = Deno.stdout.isTerminal();
    const style = styleFor(terminal);
    const write = options.boolean("follow") ? printNews : print;
    for (const line of latest) {
      if (options.boolean("json")) write(JSON.stringify(line.record));
      // Programs that read the journal get one line for each.
      else write(terminal ? folded(lineText(line, style)) : lineText(line, style));
    }
  };
  const first = await historyOf(client, { limit: limitOf(fromMs), ...given({ fromMs }) }, () => ask(fromMs));
  show(first, fromMs);
  const missing = first.missing.map(({ server, why }) => `The journal of ${server} is missing: ${why}.`);
  const follows = options.boolean("follow");
  if (missing.length > 0 && first.records.length === 0 && !follows) throw new WorkError(missing.join(" "));
  for (const line of missing) printMessage(line);
  if (follows) await follow(ask, (history) => show(history, first.nowMs - AGAIN_MS));
}

async function follow(ask: (fromMs: number) => Promise<JoinedHistory>, show: (history: JoinedHistory) => void) {
  const stop = new AbortController();
  const leave = onReaderGone(() => stop.abort());
  let answeredMs = Date.now();
  let gone = false;
  while (await elapsed(FOLLOW_MS, stop.signal)) {
    try {
      // After a pause, what the others wrote meanwhile is new too.
      const askedMs = Date.now();
      show(await ask(answeredMs - AGAIN_MS));
      [answeredMs, gone] = [askedMs, false];
    } catch (thrown) {
      // An agent that starts again is back in a moment.
      if (!gone) printMessage((thrown as Error).message);
      gone = true;
    }
  }
  leave();
}

/** Returns the records to show, the oldest first. */
function linesOf({ records, server }: JoinedHistory, options: Options, sinceMs = -Infinity): Placed[] {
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

function lineText({ record, ms }: Placed, style: Style): string {
  if (record.event.type !== "reason") return "";
  const { reason } = record.event;
  const time = `${localTime(ms).slice(0, 10)} ${bareClock(ms)}`;
  const text = sentenceOf(reason);
  const said = reason.level === "error" ? style.bad(text) : reason.level === "warning" ? style.warn(text) : text;
  return `${style.dim(time)} ${record.server}: ${said}`;
}
