/**
 * Holds the events that wait for the engine, so that an overloaded server slows down instead of collapsing.
 *
 * A step looks at every group, and its heartbeat causes a step on every other server. With a step for each event, a
 * cluster would make itself more work the further it falls behind. So:
 *
 * - One step takes everything that waits.
 * - A heartbeat describes the whole present, so only the latest one of each life of a server waits. The others are as
 *   if the network had lost them. A group has one open order, so the answers are bounded too.
 * - After a burst of steps the server is overloaded: events wait until the steps have taken only their share of the
 *   time. That time includes waiting for a processor, so the pauses grow with the load of the machine.
 *
 * A wait is as safe as a slow network or a slow plugin. It is short compared with what is left of the leases. Timers,
 * operators, the disk and self-fencing never wait, and their steps take along what does.
 *
 * @module
 */
import { afterIo, later, soon } from "../base/callbacks.ts";
import { elapsed } from "../base/deadline.ts";
import { type Event, isFencingProgress } from "../cluster/events.ts";
import { type Heartbeat, ofOneLife } from "../cluster/protocol/message.ts";

/** The share of the time that steps get in the long run. */
const SHARE = 0.03;
/** The time that steps may take before the share applies, in milliseconds. A failover of a few groups needs less. */
const BURST_MS = 100;
/** The longest wait of an event: as a part of the interval, and of the time left of the lease that ends first. */
const [OF_INTERVAL, OF_LEASE] = [1 / 2, 1 / 8];
/** The whole wait applies if the last step took along so many more events. An event alone gains nothing by waiting. */
const CROWD = 8;
/** For this part of an interval, a decision also serves the heartbeats that have no news. */
const DECISION = 1 / 4;
/** A server counts as overloaded for this time after its share was used up, in milliseconds. */
const CALM_MS = 2_000;
/** The longest wait of other work for the end of an overload, in milliseconds. */
const DEFER_MS = 60_000;
/** A server counts as starved for this time after it was overloaded and its leases were confirmed late. */
const STARVED_MS = 30_000;
/** The longest wait of other work for the end of that, in milliseconds. */
const STARVED_DEFER_MS = 600_000;

/**
 * Waits while the server is overloaded, but at most `patienceMs` (a minute by default), and up to ten minutes while it
 * is starved. Never rejects.
 */
export type Calm = (signal: AbortSignal, patienceMs?: number) => Promise<void>;

/** The events that wait for one engine. */
export class Inbox {
  /** The interval of the heartbeats, in milliseconds. */
  intervalMs = 0;

  #answers: Event[] = [];
  #heartbeats: Heartbeat[] = [];
  /** The heartbeat of each server that was taken last. */
  readonly #latest = new Map<string, Heartbeat>();
  #decidedMs = -Infinity;
  /** When the steps so far will have taken only their share. */
  #restedMs = -Infinity;
  #overloadedUntilMs = -Infinity;
  #starvedUntilMs = -Infinity;
  /** The number of events that were taken last. */
  #taken = 0;
  #cancel: (() => void) | undefined;

  /**
   * `due` is called when the waiting events should be taken. `leaseLeftMs` is about the lease that ends first, and
   * `lags` returns whether this server's heartbeats are confirmed late.
   */
  constructor(
    private readonly due: () => void,
    private readonly leaseLeftMs = (): number => Infinity,
    private readonly lags = (): boolean => false,
  ) {}

  /** Lets an event wait, at least until everything that has arrived at the sockets is read. */
  put(event: Event): void {
    if (event.type !== "heartbeat") this.#answers.push(event);
    else {
      const same = this.#heartbeats.findIndex((other) => ofOneLife(event.heartbeat, other));
      if (same === -1) this.#heartbeats.push(event.heartbeat);
      else if (event.heartbeat.sequence > this.#heartbeats[same]!.sequence) this.#heartbeats[same] = event.heartbeat;
    }
    if (isFencingProgress(event)) soon("the progress of self-fencing", this.due);
    else this.#cancel ??= this.#schedule();
  }

  /** Returns whether a heartbeat says more than the last one of its server. */
  hasNews(heartbeat: Heartbeat): boolean {
    const before = this.#latest.get(heartbeat.from);
    // News that has not changed is the same object as before (`interconnect/news.ts`).
    return before === undefined || !ofOneLife(before, heartbeat) || before.groups !== heartbeat.groups ||
      heartbeat.signs !== undefined;
  }

  /** Removes and returns all events. Answers come first, because a heartbeat may replace their orders. */
  take(): Event[] {
    this.#cancel?.();
    this.#cancel = undefined;
    const events = this.#answers;
    const hasDecided = performance.now() - this.#decidedMs < this.intervalMs * DECISION;
    for (const heartbeat of this.#heartbeats) {
      const isUnchanged = hasDecided && !this.hasNews(heartbeat);
      if (!isUnchanged) this.#decidedMs = performance.now();
      this.#latest.set(heartbeat.from, heartbeat);
      events.push({ type: "heartbeat", heartbeat, ...isUnchanged && { unchanged: true } });
    }
    [this.#answers, this.#heartbeats] = [[], []];
    if (events.length > 0) this.#taken = events.length;
    return events;
  }

  /** Notes that a step, or the reading of a heartbeat, has just taken `ms`. */
  worked(ms: number): void {
    const nowMs = performance.now();
    const restedMs = Math.max(this.#restedMs, nowMs - BURST_MS / SHARE) + ms / SHARE;
    // One stall must not slow the server down for long.
    this.#restedMs = Math.min(restedMs, nowMs + this.intervalMs * OF_INTERVAL);
    if (restedMs <= nowMs) return;
    this.#overloadedUntilMs = nowMs + CALM_MS;
    if (this.lags()) this.#starvedUntilMs = nowMs + STARVED_MS;
  }

  /** True if the steps have lately taken more than their share. */
  get isOverloaded(): boolean {
    return performance.now() < this.#overloadedUntilMs;
  }

  /** True if an overload has lately put the leases at risk. */
  get isStarved(): boolean {
    return performance.now() < this.#starvedUntilMs;
  }

  readonly calm: Calm = async (signal, patienceMs = DEFER_MS) => {
    const startedMs = performance.now();
    const limitMs = () => this.isStarved ? STARVED_DEFER_MS : this.isOverloaded ? patienceMs : 0;
    while (performance.now() - startedMs < limitMs() && await elapsed(CALM_MS, signal));
  };

  #schedule(): () => void {
    let restMs = (this.#restedMs - performance.now()) * Math.min(1, Math.max(0, this.#taken - 1) / CROWD);
    if (restMs >= 1) restMs = Math.min(restMs, this.leaseLeftMs() * OF_LEASE);
    if (restMs >= 1) {
      const timer = later("events that waited", restMs, this.due);
      return () => clearTimeout(timer);
    }
    return afterIo("events that waited", this.due);
  }
}
