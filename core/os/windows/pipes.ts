/**
 * The pipes to a program, as streams. Windows can't signal that such a pipe has data, and a thread for each would use
 * up those that write the state of the agent. So they are polled, less often the longer they are quiet.
 *
 * @module
 */
import { elapsed } from "../../base/pause.ts";
import { kernel32 } from "./win32/kernel32.ts";
import type { Handle } from "./win32/library.ts";

/** The room in a pipe, in bytes. */
const ROOM = 1 << 20;
/** The shortest and the longest pause between two looks, in milliseconds. */
const PAUSE_MS = { min: 2, max: 100 } as const;

/** Looks until `look` returns something. A pause is a tenth of the wait so far. Undefined when `signal` aborts. */
export async function poll<T>(
  look: () => T | undefined,
  signal = new AbortController().signal,
): Promise<T | undefined> {
  const sinceMs = performance.now();
  const pauseMs = () => Math.min(PAUSE_MS.max, Math.max(PAUSE_MS.min, (performance.now() - sinceMs) / 10));
  // A pause comes first, so that a program that prints without end can't keep the loop for itself.
  while (await elapsed(pauseMs(), signal) && !signal.aborted) {
    const seen = look();
    if (seen !== undefined) return seen;
  }
  return undefined;
}

/** Returns the two ends of a new pipe. */
export function createPipe(): { read: Handle; write: Handle } {
  const [read, write] = [new BigUint64Array(1), new BigUint64Array(1)];
  if (!kernel32().CreatePipe(read, write, null, ROOM)) throw new Error("Windows has no room for another pipe");
  return { read: read[0]!, write: write[0]! };
}

/** Returns a stream that owns the reading end of a pipe. */
export function readable(pipe: Handle): ReadableStream<Uint8Array> {
  const { PeekNamedPipe, ReadFile, CloseHandle } = kernel32();
  const count = new Uint32Array(1);
  const closed = new AbortController();
  const close = () => {
    if (!closed.signal.aborted) CloseHandle(pipe);
    closed.abort();
  };
  const read = () => {
    if (!PeekNamedPipe(pipe, null, 0, null, count, null)) return null;
    if (count[0] === 0) return undefined;
    const bytes = new Uint8Array(Math.min(ROOM, count[0]!));
    return ReadFile(pipe, bytes, bytes.length, count, null) ? bytes.subarray(0, count[0]) : null;
  };
  return new ReadableStream({
    async pull(controller) {
      const bytes = await poll(read, closed.signal);
      if (closed.signal.aborted) return;
      if (bytes) return controller.enqueue(bytes);
      close();
      controller.close();
    },
    cancel: close,
  }, { highWaterMark: 0 });
}

/** Returns a stream that owns the writing end of a pipe. */
export function writable(pipe: Handle): WritableStream<Uint8Array> {
  let isOpen = true;
  const close = () => {
    if (isOpen) kernel32().CloseHandle(pipe);
    isOpen = false;
  };
  return new WritableStream({
    async write(bytes) {
      if (await kernel32().WriteFile(pipe, bytes.slice(), bytes.length, new Uint32Array(1), null)) return;
      close();
      throw new Deno.errors.BrokenPipe("the program does not read any more");
    },
    close,
    abort: close,
  });
}
