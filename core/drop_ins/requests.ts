import { errorOf } from "./failure.ts";
import type { FromThread, Reply } from "./protocol.ts";

/** Sends a request out of the plugin thread. Rejects with the reason of `signal` as soon as it aborts. */
export type SendRequest = (what: string, args: unknown[], signal: AbortSignal) => Promise<unknown>;

/** The maximum number of pending requests per thread. */
const MAX_WAITING = 64;

/** Tracks the plugin thread's requests to the host's main thread and to the agent, and matches their replies. */
export class RequestClient {
  #next = 1;
  readonly #waiting = new Map<number, (reply: Reply) => void>();

  constructor(private readonly post: (message: FromThread) => void) {}

  /** Returns the function that sends the requests of one plugin call. */
  senderFor(call: number): SendRequest {
    return (what, args, signal) => {
      signal.throwIfAborted();
      if (this.#waiting.size >= MAX_WAITING) {
        throw new Error(`too many concurrent requests from drop-in plugins: ${MAX_WAITING} are still pending`);
      }
      const id = this.#next++;
      return new Promise((resolve, reject) => {
        const settle = () => {
          this.#waiting.delete(id);
          signal.removeEventListener("abort", onAbort);
        };
        const onAbort = () => {
          settle();
          this.post({ t: "unask", id });
          reject(signal.reason);
        };
        this.#waiting.set(id, ({ value, failure }) => {
          settle();
          if (failure) reject(errorOf(failure));
          else resolve(value);
        });
        signal.addEventListener("abort", onAbort, { once: true });
        this.post({ t: "ask", id, call, what, args });
      });
    };
  }

  onReply(reply: Reply): void {
    this.#waiting.get(reply.id)?.(reply);
  }
}
