/**
 * Shuts the agent down after an uncaught exception or an unhandled rejection. The agent's state may then be
 * inconsistent, and no service must depend on it. So the agent logs the error and its location, leaves the cluster
 * gracefully (its groups stop under their leases, and another server takes over), and exits with status 1, so that the
 * service manager restarts it. If it can't leave, or a second error occurs, it exits at once, and its dead man's
 * switches (separate processes) stop the groups.
 *
 * @module
 */
import { measured } from "../base/durations.ts";
import { error, type Reason } from "../cluster/reasons.ts";
import { later } from "../base/callbacks.ts";

/** The time allowed for leaving gracefully; after that the agent exits at once. */
const LEAVE_TIMEOUT_MS = 60_000;

/** The agent's functions that the handler calls. */
export interface FatalErrorPorts {
  record(reasons: readonly Reason[]): void;
  /** Leaves the cluster gracefully; may throw. */
  leave(): void;
  /** Exits at once. */
  abandon(reason: string): void;
}

/** Handles the uncaught errors of one agent. */
export class FatalErrorHandler {
  /** The first failure; undefined while there is none. */
  reason: string | undefined;
  #timer: ReturnType<typeof setTimeout> | undefined;

  constructor(private readonly ports: FatalErrorPorts, private readonly leaveMs = LEAVE_TIMEOUT_MS) {}

  /** Reports an uncaught error. Never throws. */
  report(thrown: unknown): void {
    const what = `internal error in the agent: ${describeError(thrown)}`;
    const again = this.reason !== undefined;
    this.reason ??= what;
    try {
      this.ports.record([error({ kind: "broken", message: what, again })]);
      if (again) return this.ports.abandon(what);
      this.#timer = later("the end of a broken agent", this.leaveMs, () => {
        this.ports.abandon(`${what}; the agent then did not shut down gracefully within ${measured(this.leaveMs)}`);
      });
      this.ports.leave();
    } catch (second) {
      this.ports.abandon(`${what}; the agent then failed to shut down gracefully: ${describeError(second)}`);
    }
  }

  /** Cancels the timeout once the agent has stopped. */
  close(): void {
    clearTimeout(this.#timer);
  }
}

/** Describes an error with its location: the first stack frame that names a file. */
function describeError(thrown: unknown): string {
  if (!(thrown instanceof Error)) return String(thrown);
  const cause = thrown.cause instanceof Error ? thrown.cause : thrown;
  const frame = /^\s+at .*?([^/\\(]+:\d+:\d+)\)?$/m.exec(cause.stack ?? "")?.[1];
  return frame === undefined ? thrown.message : `${thrown.message} (at ${frame})`;
}
