/**
 * On Windows a file can't be replaced, and often not written, while another program has it open. Virus scanners,
 * indexers and backups do that all the time, for a moment.
 *
 * @module
 */
import { pause } from "./deadline.ts";

/** The longest wait for a file, and the pause between two tries, in milliseconds. */
const [PATIENCE_MS, AGAIN_MS] = [10_000, 20];
/** Access denied, sharing violation, lock violation, and a file that is mapped into memory. */
const HELD = /\(os error (?:5|32|33|1224)\)/;

/** Runs `work`, and again while another program holds its file. Throws the last error after 10 s. */
export async function whenFree<T>(work: () => Promise<T>, signal = new AbortController().signal): Promise<T> {
  for (const untilMs = performance.now() + PATIENCE_MS;; await pause(AGAIN_MS, signal)) {
    try {
      return await work();
    } catch (error) {
      if (Deno.build.os !== "windows" || !HELD.test(String(error)) || performance.now() >= untilMs) throw error;
    }
  }
}

/** Renames a file, also over another one. */
export function rename(from: string, to: string, signal?: AbortSignal): Promise<void> {
  return whenFree(() => Deno.rename(from, to), signal);
}
