/**
 * Simulates an overloaded server, on which every engine step takes time. Events wait in a queue, and the server reads
 * the clock when it handles one. It notices the expiry of a lease within one step, because every step checks for it.
 *
 * @module
 */
import { canWait, type Event } from "../cluster/events.ts";
import { type Heartbeat, isSameIncarnation } from "../cluster/protocol/message.ts";
import type { Server } from "./world_view.ts";

/** The event queue of one server. */
export class SlowProcessor {
  /** The duration of a step, in milliseconds; 0 if the server is not slow. */
  stepMs = 0;
  #queue: Event[] = [];
  #isScheduled = false;

  constructor(
    private readonly machine: Server,
    private readonly batchesEvents: boolean,
    private readonly step: (event: Event, earlier: Event[]) => void,
  ) {}

  /** True if events have to wait. */
  get busy(): boolean {
    return this.stepMs > 0 || this.#queue.length > 0;
  }

  /** Queues an event. */
  enqueue(event: Event): undefined {
    // An agent probes the tie-breaker again only when it has processed the last result
    // (`core/agent/votes/tie_breakers.ts`).
    const isQueuedOnlyOnce = event.type === "tick" || event.type === "tie-breaker";
    if (isQueuedOnlyOnce && this.#queue.some(({ type }) => type === event.type)) return undefined;
    if (event.type === "heartbeat" && this.#mergeHeartbeat(event.heartbeat)) return undefined;
    // The agent's driver checks whether the machine has slept before anything else.
    if (event.type === "suspended") this.#queue.unshift(event);
    else this.#queue.push(event);
    this.#scheduleStep();
    return undefined;
  }

  /**
   * Merges a heartbeat with a queued one of the same incarnation, keeping the newer (`core/agent/inbox.ts`). Returns
   * false if none is queued.
   */
  #mergeHeartbeat(heartbeat: Heartbeat): boolean {
    const same = this.#queue.findIndex((event) =>
      event.type === "heartbeat" && isSameIncarnation(event.heartbeat, heartbeat)
    );
    const waiting = this.#queue[same];
    if (waiting?.type !== "heartbeat") return false;
    if (heartbeat.sequence > waiting.heartbeat.sequence) this.#queue[same] = { type: "heartbeat", heartbeat };
    return true;
  }

  /** Returns whether a verdict of the monitor is queued. */
  hasVerdict(monitor: string): boolean {
    return this.#queue.some((event) => event.type === "verdict" && event.monitor === monitor);
  }

  /** Returns whether an event of this type is queued. */
  hasEvent(type: Event["type"]): boolean {
    return this.#queue.some((event) => event.type === type);
  }

  /** Drops everything, because the process has exited. */
  abandon(): void {
    this.#queue = [];
    this.#isScheduled = false;
  }

  #scheduleStep(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    const { runId } = this.machine;
    this.machine.after(this.stepMs, () => this.#next(runId));
  }

  /**
   * Dequeues the events for one step: all batchable events at the head of the queue (heartbeats last), followed by the
   * first event that is not batchable.
   */
  #takeBatch(): Event[] {
    const end = this.#queue.findIndex((event) => !canWait(event));
    const waiting = this.#queue.splice(0, end === -1 ? Infinity : end);
    const rank = ({ type }: Event) => Number(type === "heartbeat");
    return [...waiting.sort((a, b) => rank(a) - rank(b)), ...this.#queue.splice(0, 1)];
  }

  #next(runId: number): void {
    const { machine } = this;
    if (runId !== machine.runId) return;
    if (machine.stalled) return machine.after(machine.stalledForMs + this.stepMs, () => this.#next(runId));
    this.#isScheduled = false;
    const earlier = this.batchesEvents && !machine.isPrevious ? this.#takeBatch() : this.#queue.splice(0, 1);
    const event = earlier.pop();
    if (!event) return;
    this.step(event, earlier);
    if (runId === machine.runId && this.#queue.length > 0) this.#scheduleStep();
  }
}
