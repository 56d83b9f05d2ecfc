/**
 * The log of an agent under systemd: each line is an entry of its journal, with a priority and fields to search by.
 *
 * @module
 */
import type { JournalLine } from "../agent/journal.ts";
import { type Entry, logsToJournald, openJournald, PRIORITIES } from "../os/linux/journald.ts";
import { printToStderr } from "./command.ts";
import { openOutlet, type Sink } from "./output_queue.ts";

/** A line of the log. `line`: its data, if it is one of the journal of Baton. */
export interface LogLine {
  level: string;
  text: string;
  plugin?: string | undefined;
  line?: JournalLine | undefined;
}

/** Returns a function that logs a line and never waits; undefined if the log of this process goes elsewhere. */
export async function journaldLog(): Promise<((line: LogLine) => void) | undefined> {
  if (!await logsToJournald()) return undefined;
  const outlet = openOutlet(entrySink(openJournald(), printToStderr));
  return (line) => outlet.put(JSON.stringify(entryOf(line)));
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

/** Returns a sink for lines of JSON with one entry each. What the journal does not take goes to `otherwise`. */
export function entrySink(send: (entry: Entry) => Promise<void>, otherwise: (text: string) => void): Sink {
  return async (bytes) => {
    for (const text of new TextDecoder().decode(bytes).trimEnd().split("\n")) {
      // The outlet itself writes plain lines.
      const entry: Entry = text.startsWith("{") ? JSON.parse(text) : entryOf({ level: "warning", text });
      await send(entry).catch(() => otherwise(`<${entry["PRIORITY"]}>${entry["MESSAGE"]}`));
    }
    return bytes.length;
  };
}
