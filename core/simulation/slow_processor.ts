/**
 * Simulates an overloaded server, on which every engine step takes time. Events wait in a queue, and the server reads
 * the clock when it handles one. It notices the expiry of a lease within one step, because every step checks for it.
 *
 * @module
 */
import { canWait, type Event } from "../cluster/events.ts";
import { type Heartbeat, isSameIncarnation } from "../cluster/protocol/message.ts";
import type { Server } from "./scene.ts";

/** The event queue of one server. */
export class SlowProcessor {
  /** The duration of a step, in milliseconds; 0 if the server is not slow. */
  stepMs = 0;
  #row: Event[] = [];
  #turning = false;

  constructor(
    private readonly machine: Server,
    private readonly gathers: boolean,
    private readonly step: (event: Event, earlier: Event[]) => void,
  ) {}

  /** True if events have to wait. */
  get busy(): boolean {
    return this.stepMs > 0 || this.#row.length > 0;
  }

  /** Queues an event. */
  take(event: Event): undefined {
    // An agent probes the tie-breaker again only when it has processed the last result
    // (`core/agent/votes/tie_breakers.ts`).
    const once = event.type === "tick" || event.type === "tie-breaker";
    if (once && this.#row.some(({ type }) => type === event.type)) return undefined;
    if (event.type === "heartbeat" && this.#known(event.heartbeat)) return undefined;
    // The agent's driver checks whether the machine has slept before anything else.
    if (event.type === "suspended") this.#row.unshift(event);
    else this.#row.push(event);
    this.#turn();
    return undefined;
  }

  /**
   * Merges a heartbeat with a queued one of the same incarnation, keeping the newer (`core/agent/inbox.ts`). Returns
   * false if none is queued.
   */
  #known(heartbeat: Heartbeat): boolean {
    const same = this.#row.findIndex((event) =>
      event.type === "heartbeat" && isSameIncarnation(event.heartbeat, heartbeat)
    );
    const waiting = this.#row[same];
    if (waiting?.type !== "heartbeat") return false;
    if (heartbeat.sequence > waiting.heartbeat.sequence) this.#row[same] = { type: "heartbeat", heartbeat };
    return true;
  }

  /** Returns whether a verdict of the monitor is queued. */
  holds(monitor: string): boolean {
    return this.#row.some((event) => event.type === "verdict" && event.monitor === monitor);
  }

  /** Returns whether an event of this type is queued. */
  holdsEvent(type: Event["type"]): boolean {
    return this.#row.some((event) => event.type === type);
  }

  /** Drops everything, because the process has exited. */
  abandon(): void {
    this.#row = [];
    this.#turning = false;
  }

  #turn(): void {
    if (this.#turning) return;
    this.#turning = true;
    const { life } = this.machine;
    this.machine.after(this.stepMs, () => this.#next(life));
  }

  /**
   * Dequeues the batch for one step: the leading events that can wait, heartbeats last, and the first one that can't.
   */
  #gathered(): Event[] {
    const end = this.#row.findIndex((event) => !canWait(event));
    const waiting = this.#row.splice(0, end === -1 ? Infinity : end);
    const rank = ({ type }: Event) => Number(type === "heartbeat");
    return [...waiting.sort((a, b) => rank(a) - rank(b)), ...this.#row.splice(0, 1)];
  }

  #next(life: number): void {
    const { machine } = this;
    if (life !== machine.life) return;
    if (machine.stalled) return machine.after(machine.stalledForMs + this.stepMs, () => this.#next(life));
    this.#turning = false;
    const earlier = this.gathers && !machine.isPrevious ? this.#gathered() : this.#row.splice(0, 1);
    const event = earlier.pop();
    if (!event) return;
    this.step(event, earlier);
    if (life === machine.life && this.#row.length > 0) this.#turn();
  }
}
