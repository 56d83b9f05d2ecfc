/**
 * Retries file operations on Windows, where a file can't be replaced, and often not written, while another program has
 * it open. Virus scanners, indexers and backups briefly open files all the time.
 *
 * @module
 */
import { delay } from "./deadline.ts";

/** How long to retry, and the delay between attempts. */
const [RETRY_TIMEOUT_MS, RETRY_DELAY_MS] = [10_000, 20];
/** Access denied, sharing violation, lock violation, and a file that is mapped into memory. */
const FILE_IN_USE = /\(os error (?:5|32|33|1224)\)/;

/** Runs `work`, and retries while another program has its file open. Throws the last error after 10 s. */
export async function retryWhileInUse<T>(work: () => Promise<T>, signal = new AbortController().signal): Promise<T> {
  for (const untilMs = performance.now() + RETRY_TIMEOUT_MS;; await delay(RETRY_DELAY_MS, signal)) {
    try {
      return await work();
    } catch (error) {
      if (Deno.build.os !== "windows" || !FILE_IN_USE.test(String(error)) || performance.now() >= untilMs) throw error;
    }
  }
}

/** Renames a file, replacing the target if it exists. */
export function rename(from: string, to: string, signal?: AbortSignal): Promise<void> {
  return retryWhileInUse(() => Deno.rename(from, to), signal);
}
