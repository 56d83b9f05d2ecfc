/**
 * `baton status --watch`: shows the status repeatedly. On a terminal, each frame is drawn over the previous one in a
 * single write, so that nothing flickers. Otherwise the status is printed again only when more than its times has
 * changed.
 *
 * @module
 */
import { elapsed, until } from "../../base/deadline.ts";
import { localClock } from "../../base/local_time.ts";
import type { StatusReport } from "../../status/report.ts";
import { printMessage, WorkError } from "../command.ts";
import { onReaderGone, printStreamLine } from "../stream_output.ts";
import { onSignals } from "../signals.ts";

const POLL_INTERVAL_MS = 1_000;

/** Fetches and renders the status. Rejects with a {@linkcode WorkError} if no agent responds. */
export type PollStatus = () => Promise<{ report: StatusReport; text: string }>;

/** Where the status is shown. */
export interface Screen {
  /** `changed` is true if more than the times has changed since the last call. */
  draw(text: string, changed: boolean): void;
  /** Called once when the agent stops responding. If absent, that message is drawn like a status. */
  reportNoAgent?(text: string): void;
  close(): void;
}

/**
 * Shows the status, as text or as `json`, until the user presses q or Ctrl-C, the process gets a signal, or the output
 * pipe is closed.
 */
export async function watchStatus(poll: PollStatus, json: boolean): Promise<void> {
  const stop = new AbortController();
  const removeSignalListeners = onSignals(() => stop.abort());
  const removePipeListener = onReaderGone(() => stop.abort());
  const terminal = Deno.stdout.isTerminal();
  const screen = terminal ? openTerminal() : json ? JSON_SCREEN : TEXT_SCREEN;
  const restoreInput = terminal && Deno.stdin.isTerminal() ? onKeys(() => stop.abort()) : () => {};
  try {
    await pollAndDraw(poll, screen, stop.signal);
  } finally {
    restoreInput();
    screen.close();
    removePipeListener();
    removeSignalListeners();
  }
}

/**
 * Draws the status until `signal` aborts. While no agent responds, the last known status stays under a line that says
 * so.
 */
export async function pollAndDraw(
  poll: PollStatus,
  screen: Screen,
  signal: AbortSignal,
  intervalMs = POLL_INTERVAL_MS,
): Promise<void> {
  let last = "";
  let goneMs: number | null = null;
  let drawn = "";
  do {
    let key: string;
    let text: string;
    try {
      const { report, text: now } = await until(poll(), signal);
      [last, goneMs, key, text] = [now, null, keyOf(report), now];
    } catch (thrown) {
      if (signal.aborted) return;
      if (!(thrown instanceof WorkError)) throw thrown;
      goneMs ??= Date.now();
      const gone = `No agent has responded since ${localClock(goneMs)}: ${thrown.message}`;
      if (screen.reportNoAgent !== undefined) {
        if (drawn !== "gone") screen.reportNoAgent(gone);
        drawn = "gone";
        continue;
      }
      [key, text] = ["gone", last === "" ? gone : `${gone}\n\nLast known status:\n\n${last}`];
    }
    screen.draw(text, key !== drawn);
    drawn = key;
  } while (await elapsed(intervalMs, signal));
}

/** Returns a key for detecting changes. It leaves out values, such as times, that differ with every poll. */
function keyOf({ groups, problems, servers, monitors }: StatusReport): string {
  return JSON.stringify([
    groups.map(({ name, state, servers, reserve }) => [name, state, servers, reserve]),
    problems.map(({ kind, subject }) => [kind, subject]),
    servers.map(({ name, status }) => [name, status]),
    monitors.map(({ name, status }) => [name, status]),
  ]);
}

/** JSON lines, for programs. */
const JSON_SCREEN: Screen = {
  draw: (text, changed) => changed ? printStreamLine(text) : undefined,
  reportNoAgent: printMessage,
  close: () => {},
};

/** Text, for a pipe or a file. */
const TEXT_SCREEN: Screen = {
  draw: (text, changed) => changed ? printStreamLine(`${text}\n`) : undefined,
  close: () => {},
};

// Draws on a terminal, and reads its keys.

/** Switches to the alternate screen, which preserves the terminal's content, hides the cursor and disables wrapping. */
const OPEN = "\x1b[?1049h\x1b[?25l\x1b[?7l";
const CLOSE = "\x1b[?7h\x1b[?25h\x1b[?1049l";

/** The keys that quit: q, and Ctrl-C where the terminal does not turn it into a signal. */
const QUIT_KEYS = ["q", "Q", "\x03"];

/** Opens the terminal for drawing. */
function openTerminal(): { draw(text: string): void; close(): void } {
  write(OPEN);
  return { draw: (text) => write(renderFrame(text, rows())), close: () => write(CLOSE) };
}

/**
 * Returns the text as one frame for a terminal with `rows` rows. It overwrites the previous frame line by line and
 * clears only the remainder, so that nothing flickers.
 */
export function renderFrame(text: string, rows: number): string {
  const lines = text.split("\n");
  const shown = lines.length <= rows
    ? lines
    : [...lines.slice(0, rows - 1), `(${lines.length - rows + 1} more lines; press q to quit)`];
  return `\x1b[H${shown.map((line) => `${line}\x1b[K`).join("\r\n")}\x1b[J`;
}

/** Calls `end` when the user presses q or Ctrl-C. Returns a function that restores the terminal's input mode. */
function onKeys(end: () => void): () => void {
  // With `cbreak`, Ctrl-C still raises a signal. Windows supports only full raw mode.
  Deno.stdin.setRaw(true, { cbreak: Deno.build.os !== "windows" });
  const reader = Deno.stdin.readable.getReader();
  const read = async () => {
    const decoder = new TextDecoder();
    for (let part = await reader.read(); !part.done; part = await reader.read()) {
      const typed = decoder.decode(part.value);
      if (QUIT_KEYS.some((key) => typed.includes(key))) return end();
    }
  };
  // If the keyboard can't be read, a signal can still stop the command.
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
