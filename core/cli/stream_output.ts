/**
 * Output for commands that run until they are interrupted. Detects a closed pipe, as after `baton status --watch | head
 * -1`.
 *
 * @module
 */
import { onAbort } from "../base/callbacks.ts";

const pipeClosed = new AbortController();

/** Prints a line. Unlike `console.log`, it detects a closed pipe. */
export function printStreamLine(text: string): void {
  const bytes = new TextEncoder().encode(`${text}\n`);
  try {
    for (let taken = 0; taken < bytes.length;) taken += Deno.stdout.writeSync(bytes.subarray(taken));
  } catch (thrown) {
    if (!(thrown instanceof Deno.errors.BrokenPipe)) throw thrown;
    pipeClosed.abort();
  }
}

/** Calls `end` once a write has hit a closed pipe. Returns a function that removes the listener. */
export function onReaderGone(end: () => void): () => void {
  return onAbort("the end of the reader", pipeClosed.signal, end);
}
