/**
 * Binds a socket, retrying briefly if its address is still in use.
 *
 * @module
 */
import { elapsed } from "./deadline.ts";

/** How long to retry, and the delay between attempts. */
const RETRY_TIMEOUT_MS = 1_000;
const RETRY_DELAY_MS = 20;

/** The retries are short, so they can't be aborted. */
const NEVER = new AbortController().signal;

/**
 * Returns the socket that `open` binds. If the address is in use, retries for a second: while this process spawns a
 * program, the child briefly holds a copy of every socket, even of one that was just closed here. Rejects with the last
 * "address in use" error, or immediately with any other error.
 */
export async function bind<Socket>(open: () => Socket): Promise<Socket> {
  const endsAt = performance.now() + RETRY_TIMEOUT_MS;
  for (;;) {
    try {
      return open();
    } catch (error) {
      if (!(error instanceof Deno.errors.AddrInUse) || performance.now() >= endsAt) throw error;
      await elapsed(RETRY_DELAY_MS, NEVER);
    }
  }
}
