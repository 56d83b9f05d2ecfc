/**
 * The interface of the agent's watchers. A watcher observes something that the engine can't see, and reports facts: as
 * events for the engine, or as troubles for the status. It never decides whether a service has failed.
 *
 * @module
 */
import type { Trouble } from "../../cluster/protocol/trouble.ts";
import type { Reason } from "../../cluster/reasons.ts";

/** A watcher. It implements the methods that it needs. */
export interface Watcher {
  /** Watches until `signal` aborts. */
  run?(signal: AbortSignal): Promise<void>;
  /** Called after each step of the engine, and must be cheap. */
  stepped?(): void;
  /** Called for each line of the journal. */
  readLine?(line: Reason): void;
  /** Returns what is wrong now. It is called for each heartbeat. */
  troubles?(): Trouble[];
}
