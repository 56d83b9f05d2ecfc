/**
 * Queues and batches the events for the engine, so that an overloaded server slows down instead of collapsing.
 *
 * Each step (call) of the engine evaluates every group, and its heartbeat causes a step on every other server. With one
 * step for each event, a cluster would create more work for itself the further it fell behind. So:
 *
 * - One step takes all queued events.
 * - A heartbeat contains its sender's complete state, so only the latest one of each run (incarnation) of an agent is
 *   kept. Dropping the others is equivalent to packet loss. A group has only one order in progress, so the number of
 *   command results is bounded too.
 * - After a burst of steps the server counts as overloaded: events are delayed until the steps have taken only their
 *   share of the elapsed time. Waiting for a CPU counts as step time, so the delays grow with the load of the machine.
 *
 * Such a delay is as safe as a slow network or a slow plugin. It is short compared with the remaining time of the
 * leases. Timers, operator requests, disk writes and self-fencing are never delayed, and their steps take the queued
 * events along.
 *
 * @module
 */
import { afterIo, later, soon } from "../base/callbacks.ts";
import { elapsed } from "../base/deadline.ts";
import { type Event, isFencingProgress } from "../cluster/events.ts";
import { type Heartbeat, isSameIncarnation } from "../cluster/protocol/message.ts";

/** The share of the time that steps get in the long run. */
const STEP_TIME_SHARE = 0.03;
/** The time that steps may take before the share applies, in milliseconds. A failover of a few groups needs less. */
const BURST_MS = 100;
/** The longest delay of an event: as a fraction of the heartbeat interval, and of the shortest remaining lease. */
const [MAX_DELAY_PER_INTERVAL, MAX_DELAY_PER_LEASE] = [1 / 2, 1 / 8];
/**
 * The full delay applies if the last step had this many events beyond the first, and a proportional part if it had
 * fewer. A lone event gains nothing by waiting.
 */
const FULL_DELAY_BATCH_SIZE = 8;
/** For this fraction of a heartbeat interval after a decision, heartbeats with unchanged state trigger no new one. */
const DECISION_REUSE_FRACTION = 1 / 4;
/** A server counts as overloaded for this time after its share was used up, in milliseconds. */
const OVERLOAD_HOLD_MS = 2_000;
/** The longest time that optional work is deferred during an overload. */
const MAX_DEFER_MS = 60_000;
/** A server counts as starved for this time after it was overloaded and its leases were confirmed late. */
const STARVED_HOLD_MS = 30_000;
/** The longest time that optional work is deferred while the server is starved. */
const MAX_STARVED_DEFER_MS = 600_000;

/**
 * Waits while the server is overloaded, but at most `patienceMs` (a minute by default), and up to ten minutes while it
 * is starved. Never rejects.
 */
export type WaitForLowLoad = (signal: AbortSignal, patienceMs?: number) => Promise<void>;

/** The events that wait for one engine. */
export class Inbox {
  /** The interval of the heartbeats, in milliseconds. */
  intervalMs = 0;

  #results: Event[] = [];
  #heartbeats: Heartbeat[] = [];
  /** The last heartbeat of each server that was passed to the engine. */
  readonly #latest = new Map<string, Heartbeat>();
  #decidedMs = -Infinity;
  /**
   * The time at which the work done so far will amount to no more than `STEP_TIME_SHARE` of the elapsed time. While it
   * is in the future, the server is overloaded.
   */
  #withinShareAtMs = -Infinity;
  #overloadedUntilMs = -Infinity;
  #starvedUntilMs = -Infinity;
  /** The number of events that were taken last. */
  #lastBatchSize = 0;
  #cancel: (() => void) | undefined;

  /**
   * `due` is called when the queued events should be taken. `leaseLeftMs` returns the shortest remaining lease, and
   * `isConfirmedLate` whether this server's heartbeats are confirmed late.
   */
  constructor(
    private readonly onDue: () => void,
    private readonly leaseLeftMs = (): number => Infinity,
    private readonly isConfirmedLate = (): boolean => false,
  ) {}

  /** Queues an event, at least until all packets that have arrived at the sockets are read. */
  put(event: Event): void {
    if (event.type !== "heartbeat") this.#results.push(event);
    else {
      const same = this.#heartbeats.findIndex((other) => isSameIncarnation(event.heartbeat, other));
      if (same === -1) this.#heartbeats.push(event.heartbeat);
      else if (event.heartbeat.sequence > this.#heartbeats[same]!.sequence) this.#heartbeats[same] = event.heartbeat;
    }
    if (isFencingProgress(event)) soon("the progress of self-fencing", this.onDue);
    else this.#cancel ??= this.#schedule();
  }

  /** Returns whether a heartbeat's state differs from that of its sender's previous heartbeat. */
  hasStateChanged(heartbeat: Heartbeat): boolean {
    const before = this.#latest.get(heartbeat.from);
    // Unchanged state is the same object as before (`interconnect/heartbeat_state.ts`).
    return before === undefined || !isSameIncarnation(before, heartbeat) || before.groups !== heartbeat.groups ||
      heartbeat.signs !== undefined;
  }

  /** Removes and returns all events. Command results come first, because a heartbeat may supersede their commands. */
  take(): Event[] {
    this.#cancel?.();
    this.#cancel = undefined;
    const events = this.#results;
    const hasDecided = performance.now() - this.#decidedMs < this.intervalMs * DECISION_REUSE_FRACTION;
    for (const heartbeat of this.#heartbeats) {
      const isUnchanged = hasDecided && !this.hasStateChanged(heartbeat);
      if (!isUnchanged) this.#decidedMs = performance.now();
      this.#latest.set(heartbeat.from, heartbeat);
      events.push({ type: "heartbeat", heartbeat, ...isUnchanged && { unchanged: true } });
    }
    [this.#results, this.#heartbeats] = [[], []];
    if (events.length > 0) this.#lastBatchSize = events.length;
    return events;
  }

  /** Notes that a step, or the reading of a heartbeat, has just taken `ms`. */
  recordWork(ms: number): void {
    const nowMs = performance.now();
    const withinShareAtMs = Math.max(this.#withinShareAtMs, nowMs - BURST_MS / STEP_TIME_SHARE) + ms / STEP_TIME_SHARE;
    // One stall must not slow the server down for long.
    this.#withinShareAtMs = Math.min(withinShareAtMs, nowMs + this.intervalMs * MAX_DELAY_PER_INTERVAL);
    if (withinShareAtMs <= nowMs) return;
    this.#overloadedUntilMs = nowMs + OVERLOAD_HOLD_MS;
    if (this.isConfirmedLate()) this.#starvedUntilMs = nowMs + STARVED_HOLD_MS;
  }

  /** True if the steps have lately taken more than their share. */
  get isOverloaded(): boolean {
    return performance.now() < this.#overloadedUntilMs;
  }

  /** True if an overload has lately put the leases at risk. */
  get isStarved(): boolean {
    return performance.now() < this.#starvedUntilMs;
  }

  readonly waitForLowLoad: WaitForLowLoad = async (signal, patienceMs = MAX_DEFER_MS) => {
    const startedMs = performance.now();
    const limitMs = () => this.isStarved ? MAX_STARVED_DEFER_MS : this.isOverloaded ? patienceMs : 0;
    while (performance.now() - startedMs < limitMs() && await elapsed(OVERLOAD_HOLD_MS, signal));
  };

  #schedule(): () => void {
    let delayMs = (this.#withinShareAtMs - performance.now()) *
      Math.min(1, Math.max(0, this.#lastBatchSize - 1) / FULL_DELAY_BATCH_SIZE);
    if (delayMs >= 1) delayMs = Math.min(delayMs, this.leaseLeftMs() * MAX_DELAY_PER_LEASE);
    if (delayMs >= 1) {
      const timer = later("events that waited", delayMs, this.onDue);
      return () => clearTimeout(timer);
    }
    return afterIo("events that waited", this.onDue);
  }
}
