/**
 * Ends an agent in which something has failed that must not: a callback threw an error, or a promise was rejected, and
 * nobody handled it. The state that is left may be wrong, and a service must not depend on that. So the agent reports
 * the error and its place, leaves in order (its groups go down under their leases, another server takes over), and ends
 * with status 1, so that a service manager starts it afresh. If it can't leave, or the same happens again, it ends at
 * once, and its dead man's switches do the rest.
 *
 * @module
 */
import { measured } from "../base/durations.ts";
import { error, type Reason } from "../cluster/reasons.ts";
import { later } from "../base/callbacks.ts";

/** The agent has this time to leave; then it ends without order. */
const LEAVE_MS = 60_000;

/** The agent's side of a breakdown. */
export interface BreakdownPorts {
  record(reasons: readonly Reason[]): void;
  /** Leaves in order; may throw. */
  leave(): void;
  /** Ends at once. */
  abandon(reason: string): void;
}

/** The breakdown of one agent. */
export class Breakdown {
  /** The first failure; undefined while there is none. */
  reason: string | undefined;
  #timer: ReturnType<typeof setTimeout> | undefined;

  constructor(private readonly ports: BreakdownPorts, private readonly leaveMs = LEAVE_MS) {}

  /** Reports an error that nobody handled. Throws nothing itself. */
  report(thrown: unknown): void {
    const what = `internal error in the agent: ${wordsOf(thrown)}`;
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
      this.ports.abandon(`${what}; the agent then failed to shut down gracefully: ${wordsOf(second)}`);
    }
  }

  /** Notes that the agent has ended. */
  close(): void {
    clearTimeout(this.#timer);
  }
}

/** Describes an error with its place, the first line of the stack that is code of a file. */
function wordsOf(thrown: unknown): string {
  if (!(thrown instanceof Error)) return String(thrown);
  const cause = thrown.cause instanceof Error ? thrown.cause : thrown;
  const frame = /^\s+at .*?([^/\\(]+:\d+:\d+)\)?$/m.exec(cause.stack ?? "")?.[1];
  return frame === undefined ? thrown.message : `${thrown.message} (at ${frame})`;
}
