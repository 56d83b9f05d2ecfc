/**
 * Sets up the log of a running agent. It goes to standard error, to journald, or with `--json` to standard output as
 * JSON lines. The permanent record is Baton's own journal in the state directory.
 *
 * @module
 */
import { configure, type LogRecord } from "@logtape/logtape";
import type { JournalLine } from "../agent/journal.ts";
import { explained } from "../base/fault.ts";
import { defined } from "../base/defined.ts";
import { bareClock } from "../base/local_time.ts";
import { exportLine } from "../base/telemetry.ts";
import { failuresIn } from "../explain/facts.ts";
import { print } from "./command.ts";
import { styleFor } from "../base/style.ts";
import { printLog } from "./output_queue.ts";

/** Configures the log. Without `verbose`, plugins log only warnings and errors. */
export async function startLogging({ verbose, json }: { verbose: boolean; json: boolean }): Promise<void> {
  const style = styleFor(Deno.stderr.isTerminal());
  const journald = Deno.env.has("JOURNAL_STREAM") && await (await import("./journald_log.ts")).journaldLog();
  await configure({
    sinks: {
      log: (record: LogRecord) => {
        const plugin = record.category[2];
        const text = `${plugin ? `${plugin}: ` : ""}${record.message.map(String).join("")}`;
        exportLine(record.level, text);
        if (json) {
          print(JSON.stringify(dataOf(record)));
          return;
        }
        if (journald) {
          journald({ level: record.level, text, plugin, line: record.properties["line"] as JournalLine | undefined });
          return;
        }
        const line = `${style.dim(bareClock(record.timestamp))} ${text}`;
        if (record.level === "error") printLog("error", style.bad(line));
        else if (record.level === "warning") printLog("warning", style.warn(line));
        else printLog("info", line);
      },
    },
    loggers: [
      { category: ["baton"], sinks: ["log"], lowestLevel: "info" },
      {
        category: ["baton", "plugin"],
        sinks: ["log"],
        parentSinks: "override",
        lowestLevel: verbose ? "debug" : "warning",
      },
      { category: ["logtape", "meta"], sinks: ["log"], lowestLevel: "error" },
    ],
    reset: true,
  });
}

/** Returns a journal entry, or a plugin's log message, as data. */
function dataOf({ properties: { line }, timestamp, level, category, message }: LogRecord): unknown {
  if (line !== undefined) return line;
  const time = new Date(timestamp).toISOString();
  return { time, level, ...defined({ plugin: category[2] }), text: message.map(String).join("") };
}

/**
 * Returns the log line for a journal entry. Warnings and errors without a numeric code end with their journal code, for
 * `baton explain`.
 */
export function journalText(line: JournalLine): string {
  const { level, code, text } = line;
  return level === "info" || failuresIn(line).length > 0 ? text : explained(text, code);
}
