/**
 * A service in the explorer that needs more than two intervals to stop. A kill and a power-off come as late as the stop
 * budget allows (`stop_budget.ts`), so a dead man's switch gives the service the rest of the lease.
 */
import type { Event } from "../../../core/cluster/events.ts";
import { deadlineMs, powerMs } from "../../../core/cluster/stopping/stop_budget.ts";
import type { GroupTiming } from "../../../core/cluster/timing.ts";

/**
 * The kinds of slow stops:
 *
 * - `unseen`: the stop command takes the time, and nothing can kill the service.
 * - `members`: the command returns at once, and Baton waits for the processes or kills them.
 * - `early`: the command returns at once, and Baton tracks no process. A running agent has to trust the command; after
 *   a stop by the switch, the service exits by itself before other servers may start the group.
 * - `too-long`: as `unseen`, but it outlasts a `stopTime`.
 */
export const STOP_KINDS = ["unseen", "members", "early", "too-long"] as const;

/** One of {@linkcode STOP_KINDS}. */
export type StopKind = typeof STOP_KINDS[number];

/** The time from the first request to stop until the service is down, in milliseconds. It just fits a `stopTime`. */
const STOPS_MS = 2_100;
const TOO_LONG_MS = 4_100;

/** The times of a stop; Infinity: it is not due. */
const NOTHING_DUE = {
  /** The service exits, by itself or by a kill. */
  endsMs: Infinity,
  /** The agent's time for self-fencing runs out. */
  overMs: Infinity,
  /** The switch fires, because the agent hangs. */
  firesMs: Infinity,
};

/** The next thing that happens to a slow stop. */
export type StopEvent = "ends" | "over" | "fires" | "last-resort";

/** The stop of the service on one server. */
export class SlowStop {
  #due = NOTHING_DUE;
  /** When the switch's last resort will have powered off the machine, according to the leases reported to it. */
  #offMs = -Infinity;
  #fired = false;
  /** The event for the agent when the service is down; null if it waits for none. */
  answer: Event | null = null;

  constructor(readonly stopKind: StopKind) {}

  /** Returns an independent copy. */
  fork(): SlowStop {
    const copy = new SlowStop(this.stopKind);
    [copy.#due, copy.#offMs, copy.#fired, copy.answer] = [this.#due, this.#offMs, this.#fired, this.answer];
    return copy;
  }

  /** True until the service is asked to stop. */
  get isIdle(): boolean {
    return this.#due.endsMs === Infinity && this.#due.firesMs === Infinity;
  }

  /** Reports the end of a lease to the switch. */
  extendDeadline(untilMs: number, timing: GroupTiming): void {
    this.#offMs = Math.max(this.#offMs, deadlineMs(untilMs, timing) + powerMs(timing.stopMs, timing.stopTimeMs));
  }

  /** Begins an ordinary stop, which cancels the deadline of self-fencing. */
  requestStop(nowMs: number, answer: Event | null): void {
    const stopsMs = this.stopKind === "too-long" ? TOO_LONG_MS : STOPS_MS;
    this.#due = { ...this.#due, endsMs: Math.min(this.#due.endsMs, nowMs + stopsMs), overMs: Infinity };
    this.answer = answer;
  }

  /** Begins self-fencing. */
  beginSelfFencing(nowMs: number, budgetMs: number, answer: Event): void {
    this.requestStop(nowMs, answer);
    this.#due = { ...this.#due, overMs: nowMs + budgetMs };
  }

  /** Lets the switch fire at a time, or never. */
  fireAt(firesMs: number): void {
    if (!this.#fired) this.#due = { ...this.#due, firesMs };
  }

  /** Fires the switch. */
  fire(nowMs: number): void {
    this.requestStop(nowMs, this.answer);
    this.#due = { ...this.#due, firesMs: Infinity };
    this.#fired = true;
  }

  /** Replaces a switch that has fired by a new one. */
  rearm(): void {
    this.#fired = false;
  }

  /** Notes that the service is down. */
  end(): void {
    [this.#due, this.#offMs, this.#fired, this.answer] = [NOTHING_DUE, -Infinity, false, null];
  }

  /** Returns what happens next, and when. */
  get next(): { what: StopEvent; atMs: number } {
    const { endsMs, overMs, firesMs } = this.#due;
    const offMs = this.#fired ? this.#offMs : Infinity;
    const atMs = Math.min(endsMs, overMs, firesMs, offMs);
    if (atMs === endsMs) return { what: "ends", atMs };
    if (atMs === firesMs) return { what: "fires", atMs };
    // A kill is done just in time.
    if (atMs === overMs) return this.stopKind === "members" ? { what: "ends", atMs: atMs - 1 } : { what: "over", atMs };
    return { what: this.stopKind === "members" || this.stopKind === "early" ? "ends" : "last-resort", atMs };
  }

  /** Records that the time for self-fencing has run out. */
  over(): void {
    this.#due = { ...this.#due, overMs: Infinity };
  }

  /** Returns the facts on which the future depends. */
  key(nowMs: number): string {
    const times = [...Object.values(this.#due), this.#offMs].map((ms) => Math.max(0, ms - nowMs));
    return `${this.stopKind} ${times.join()} ${this.#fired} ${this.answer?.type}`;
  }
}
