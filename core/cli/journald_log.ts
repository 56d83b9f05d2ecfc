/**
 * The agent's log under systemd: each line becomes a journald entry, with a priority and searchable fields.
 *
 * @module
 */
import type { JournalLine } from "../agent/journal.ts";
import { type Entry, logsToJournald, openJournald, PRIORITIES } from "../os/linux/journald.ts";
import { printToStderr } from "./command.ts";
import { openOutputQueue, type Sink } from "./output_queue.ts";

/** A log line. `line` holds its data if it comes from Baton's own journal (its log of events and decisions). */
export interface LogLine {
  level: string;
  text: string;
  plugin?: string | undefined;
  line?: JournalLine | undefined;
}

/** Returns a function that logs a line and never waits; undefined if the log of this process goes elsewhere. */
export async function journaldLog(): Promise<((line: LogLine) => void) | undefined> {
  if (!await logsToJournald()) return undefined;
  const queue = openOutputQueue(entrySink(openJournald(), printToStderr));
  return (line) => queue.put(JSON.stringify(entryOf(line)));
}

/** Returns the entry for a line. */
export function entryOf({ level, text, plugin, line }: LogLine): Entry {
  const named = (key: string) => {
    const value = (line as Record<string, unknown> | undefined)?.[key];
    return typeof value === "string" || typeof value === "number" ? value : undefined;
  };
  return {
    MESSAGE: text,
    PRIORITY: PRIORITIES[level as keyof typeof PRIORITIES] ?? PRIORITIES.info,
    SYSLOG_IDENTIFIER: "baton",
    BATON_PLUGIN: plugin,
    ...Object.fromEntries(
      ["code", "group", "resource", "monitor", "peer", "epoch"].map((
        key,
      ) => [`BATON_${key.toUpperCase()}`, named(key)]),
    ),
  };
}

/** Returns a sink for JSON lines, each holding one entry. Entries that journald does not accept go to `fallback`. */
export function entrySink(send: (entry: Entry) => Promise<void>, fallback: (text: string) => void): Sink {
  return async (bytes) => {
    for (const text of new TextDecoder().decode(bytes).trimEnd().split("\n")) {
      // The output queue itself writes plain text, such as its note about dropped lines.
      const entry: Entry = text.startsWith("{") ? JSON.parse(text) : entryOf({ level: "warning", text });
      await send(entry).catch(() => fallback(`<${entry["PRIORITY"]}>${entry["MESSAGE"]}`));
    }
    return bytes.length;
  };
}
