/**
 * Prints the last entries of the local agent's journal when the agent has exited, because they explain more than a
 * refused connection does. An operation can terminate the very agent that executes it, through a recovery's final
 * action or because its machine shuts down.
 *
 * @module
 */
import { join } from "node:path";
import * as z from "zod/mini";
import type { JournalLine } from "../agent/journal.ts";
import { FAULT_CODES } from "../base/fault.ts";
import { bareClock, localTime } from "../base/local_time.ts";
import { plainValue } from "../base/plain_text.ts";
import type { AgentClient } from "./agent_client.ts";
import { printMessage, printToStderr, WorkError } from "./command.ts";

/** The maximum number of entries shown. */
const MAX_LINES = 8;
/** How long to wait for the last entry to reach the disk. */
const FLUSH_DELAY_MS = 300;

/** Runs `work`. If the agent exits meanwhile, prints its last journal entries and throws an error that says so. */
export async function withJournalOnExit<T>(client: AgentClient, work: () => Promise<T>): Promise<T> {
  try {
    return await work();
  } catch (thrown) {
    if (!client.gone) throw thrown;
    const lines = await linesSince(client);
    printLines(lines);
    throw new WorkError(
      `the agent at ${client.url} exited after the request was sent${
        lines.length > 0 ? " (its last journal entries are shown above)" : ""
      }; ` +
        "run baton status on another server to see what happens to its groups",
      FAULT_CODES.noAgent,
    );
  }
}

/**
 * Runs `work`. If no agent responds, prints the last journal entries of the previous one on this server, and throws an
 * error that suggests trying another server.
 */
export async function withJournalIfDown<T>(client: AgentClient, work: () => Promise<T>): Promise<T> {
  try {
    return await work();
  } catch (thrown) {
    if (!(thrown instanceof WorkError) || client.answered || client.stateDir === undefined) throw thrown;
    await printJournalTail(client.stateDir);
    const elsewhere = "run baton status on another server to see the state of the groups";
    throw new WorkError(`${thrown.message}; ${elsewhere}`, thrown.code, thrown.details);
  }
}

/** Prints the last journal entries of the previous agent on this server, if there are any. */
export async function printJournalTail(stateDir: string): Promise<void> {
  printLines((await journalTail(stateDir)).slice(-MAX_LINES));
}

function printLines(lines: readonly JournalLine[]): void {
  const [first] = lines;
  if (first === undefined) return;
  printToStderr(`The last entries in the agent's journal, starting at ${localTime(first.time)}:`);
  for (const { time, text } of lines) printMessage(`  ${bareClock(time)} ${text}`);
}

async function linesSince({ stateDir, since }: AgentClient) {
  if (stateDir === undefined) return [];
  await new Promise((resolve) => setTimeout(resolve, FLUSH_DELAY_MS));
  return (await journalTail(stateDir)).filter(({ time }) => time >= since).slice(-MAX_LINES);
}

// Reads the end of this server's journal file. The status has only the latest entries, and those about a given group or
// resource may be older.

const MAX_BYTES = 1024 * 1024;

/** The required fields of an entry. A note about lost entries has fewer, and is skipped. */
const LINE = z.looseObject({
  time: z.string(),
  server: z.string(),
  code: z.string(),
  level: z.enum(["info", "warning", "error"]),
  text: z.string(),
});

/**
 * Returns the latest lines, the oldest first. Empty when the journal is not on this machine, or this account may not
 * read it.
 */
export async function journalTail(stateDir: string, maxBytes = MAX_BYTES): Promise<JournalLine[]> {
  let text: string;
  try {
    text = await lastBytes(join(stateDir, "journal.jsonl"), maxBytes);
  } catch {
    return [];
  }
  return text.split("\n").flatMap((line) => {
    try {
      const parsed = LINE.safeParse(JSON.parse(line));
      return parsed.success ? [plainValue(parsed.data) as unknown as JournalLine] : [];
    } catch {
      // The first line may be cut off, and the last one may be incomplete.
      return [];
    }
  });
}

async function lastBytes(path: string, maxBytes: number): Promise<string> {
  using file = await Deno.open(path, { read: true });
  const { size } = await file.stat();
  await file.seek(Math.max(0, size - maxBytes), Deno.SeekMode.Start);
  const bytes = new Uint8Array(Math.min(size, maxBytes));
  let length = 0;
  while (length < bytes.length) {
    const count = await file.read(bytes.subarray(length));
    if (count === null) break;
    length += count;
  }
  return new TextDecoder().decode(bytes.subarray(0, length));
}
