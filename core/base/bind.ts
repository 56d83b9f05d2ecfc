/**
 * Binds addresses that may still be in use for a moment.
 *
 * @module
 */
import { elapsed } from "./deadline.ts";

/** For how long an address that is in use is tried again, and the pause in between, in milliseconds. */
const LASTS_MS = 1_000;
const PAUSE_MS = 20;

/** Nothing ends the tries early. They are short. */
const NEVER = new AbortController().signal;

/**
 * Returns what `open` binds. If the address is in use, it tries again for a second: while this process starts a
 * program, the new process holds a copy of every socket, also of one that is closed here meanwhile. Rejects with the
 * last error of `open`, and with any other error at once.
 */
export async function bind<Socket>(open: () => Socket): Promise<Socket> {
  const endsAt = performance.now() + LASTS_MS;
  for (;;) {
    try {
      return open();
    } catch (error) {
      if (!(error instanceof Deno.errors.AddrInUse) || performance.now() >= endsAt) throw error;
      await elapsed(PAUSE_MS, NEVER);
    }
  }
}
