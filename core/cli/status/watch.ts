/**
 * Shows the status again and again. On a terminal each picture is drawn over the one before, in one write, so that
 * nothing flickers. Otherwise a new text is printed when something has changed besides the times.
 *
 * @module
 */
import { elapsed, until } from "../../base/deadline.ts";
import { localClock } from "../../base/local_time.ts";
import type { StatusReport } from "../../status/report.ts";
import { printMessage, WorkError } from "../command.ts";
import { onReaderGone, printNews } from "../reader.ts";
import { onSignals } from "../signals.ts";

/** The time between two looks, in milliseconds. */
const INTERVAL_MS = 1_000;

/** A look at the agent. Rejects with a {@linkcode WorkError} if no agent answers. */
export type Look = () => Promise<{ report: StatusReport; text: string }>;

/** Where the status is shown. */
export interface Screen {
  /** `changed`: something has happened since the last text. */
  draw(text: string, changed: boolean): void;
  /** Gets, once, that no agent answers. Without it, that is drawn like a status. */
  tell?(text: string): void;
  close(): void;
}

/**
 * Shows the status, as text or as `json`, until somebody presses q or Ctrl-C, the process gets a signal, or nobody
 * reads it.
 */
export async function watchStatus(look: Look, json: boolean): Promise<void> {
  const stop = new AbortController();
  const ignore = onSignals(() => stop.abort());
  const leave = onReaderGone(() => stop.abort());
  const terminal = Deno.stdout.isTerminal();
  const screen = terminal ? openTerminal() : json ? LINES : LOG;
  const unread = terminal && Deno.stdin.isTerminal() ? onKeys(() => stop.abort()) : () => {};
  try {
    await repeat(look, screen, stop.signal);
  } finally {
    unread();
    screen.close();
    leave();
    ignore();
  }
}

/**
 * Draws the status until `signal` aborts. If the agent ends, what it last said stays, under a line that says so, until
 * an agent answers again.
 */
export async function repeat(look: Look, screen: Screen, signal: AbortSignal, intervalMs = INTERVAL_MS): Promise<void> {
  let last = "";
  let goneMs: number | null = null;
  let drawn = "";
  do {
    let key: string;
    let text: string;
    try {
      const { report, text: now } = await until(look(), signal);
      [last, goneMs, key, text] = [now, null, keyOf(report), now];
    } catch (thrown) {
      if (signal.aborted) return;
      if (!(thrown instanceof WorkError)) throw thrown;
      goneMs ??= Date.now();
      const gone = `No agent has responded since ${localClock(goneMs)}: ${thrown.message}`;
      if (screen.tell !== undefined) {
        if (drawn !== "gone") screen.tell(gone);
        drawn = "gone";
        continue;
      }
      [key, text] = ["gone", last === "" ? gone : `${gone}\n\nLast known status:\n\n${last}`];
    }
    screen.draw(text, key !== drawn);
    drawn = key;
  } while (await elapsed(intervalMs, signal));
}

/** Returns what changes when something happens, and not with every look. */
function keyOf({ groups, problems, servers, monitors }: StatusReport): string {
  return JSON.stringify([
    groups.map(({ name, state, servers, reserve }) => [name, state, servers, reserve]),
    problems.map(({ kind, subject }) => [kind, subject]),
    servers.map(({ name, status }) => [name, status]),
    monitors.map(({ name, status }) => [name, status]),
  ]);
}

/** For programs. */
const LINES: Screen = {
  draw: (text, changed) => changed ? printNews(text) : undefined,
  tell: printMessage,
  close: () => {},
};

/** For a pipe or a file. */
const LOG: Screen = {
  draw: (text, changed) => changed ? printNews(`${text}\n`) : undefined,
  close: () => {},
};

// Draws on a terminal, and reads its keys.

/** Another screen, so that what stood on the terminal comes back; without cursor, and without wrapping long lines. */
const OPEN = "\x1b[?1049h\x1b[?25l\x1b[?7l";
const CLOSE = "\x1b[?7h\x1b[?25h\x1b[?1049l";

/** The keys that end the drawing: q, and Ctrl-C where the terminal makes no signal of it. */
const END = ["q", "Q", "\x03"];

/** Opens the terminal for drawing. */
function openTerminal(): { draw(text: string): void; close(): void } {
  write(OPEN);
  return { draw: (text) => write(picture(text, rows())), close: () => write(CLOSE) };
}

/**
 * Returns the text as one picture for a terminal with so many `rows`. It replaces the former picture line by line, and
 * clears only what is left of it, so that nothing flickers.
 */
export function picture(text: string, rows: number): string {
  const lines = text.split("\n");
  const shown = lines.length <= rows
    ? lines
    : [...lines.slice(0, rows - 1), `(${lines.length - rows + 1} more lines; press q to quit)`];
  return `\x1b[H${shown.map((line) => `${line}\x1b[K`).join("\r\n")}\x1b[J`;
}

/** Calls `end` when somebody presses q or Ctrl-C. Returns a function that gives the keys back to the shell. */
function onKeys(end: () => void): () => void {
  // With `cbreak`, Ctrl-C is a signal as ever. Windows has only the other mode.
  Deno.stdin.setRaw(true, { cbreak: Deno.build.os !== "windows" });
  const reader = Deno.stdin.readable.getReader();
  const read = async () => {
    const decoder = new TextDecoder();
    for (let part = await reader.read(); !part.done; part = await reader.read()) {
      const typed = decoder.decode(part.value);
      if (END.some((key) => typed.includes(key))) return end();
    }
  };
  // Without a keyboard there is still the signal.
  read().catch(() => {});
  return () => {
    Deno.stdin.setRaw(false);
    reader.cancel().catch(() => {});
  };
}

function rows(): number {
  try {
    return Math.max(2, Deno.consoleSize().rows);
  } catch {
    return Infinity;
  }
}

function write(text: string): void {
  const bytes = new TextEncoder().encode(text);
  for (let written = 0; written < bytes.length;) written += Deno.stdout.writeSync(bytes.subarray(written));
}
