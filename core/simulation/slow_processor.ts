/**
 * A server on which every step takes time. Events wait in a row, and the server reads the clock when it handles one. It
 * notices the end of a lease within one step, because every step checks for it.
 *
 * @module
 */
import { canWait, type Event } from "../cluster/events.ts";
import { type Heartbeat, ofOneLife } from "../cluster/protocol/message.ts";
import type { Server } from "./scene.ts";

/** The row of one server. */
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

  /** Takes an event. */
  take(event: Event): undefined {
    // An agent asks the tie-breaker again only when it has taken in the answer (`core/agent/votes/tie_breakers.ts`).
    const once = event.type === "tick" || event.type === "tie-breaker";
    if (once && this.#row.some(({ type }) => type === event.type)) return undefined;
    if (event.type === "heartbeat" && this.#known(event.heartbeat)) return undefined;
    // The driver looks for a suspension before anything else.
    if (event.type === "suspended") this.#row.unshift(event);
    else this.#row.push(event);
    this.#turn();
    return undefined;
  }

  /** Of the waiting heartbeats, the agent takes the latest of each incarnation (`core/agent/inbox.ts`). */
  #known(heartbeat: Heartbeat): boolean {
    const same = this.#row.findIndex((event) => event.type === "heartbeat" && ofOneLife(event.heartbeat, heartbeat));
    const waiting = this.#row[same];
    if (waiting?.type !== "heartbeat") return false;
    if (heartbeat.sequence > waiting.heartbeat.sequence) this.#row[same] = { type: "heartbeat", heartbeat };
    return true;
  }

  /** Returns whether a verdict of the monitor waits. */
  holds(monitor: string): boolean {
    return this.#row.some((event) => event.type === "verdict" && event.monitor === monitor);
  }

  /** Returns whether an event of this type waits. */
  holdsEvent(type: Event["type"]): boolean {
    return this.#row.some((event) => event.type === type);
  }

  /** Drops everything, because the process has ended. */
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

  /** Removes the events of one step: those that can wait, answers first, and the next one that can't. */
  #gathered(): Event[] {
    const end = this.#row.findIndex((event) => !canWait(event));
    const waiting = this.#row.splice(0, end === -1 ? Infinity : end);
    const rank = ({ type }: Event) => Number(type === "heartbeat");
    return [...waiting.sort((a, b) => rank(a) - rank(b)), ...this.#row.splice(0, 1)];
  }

  #next(life: number): void {
    const { machine } = this;
    if (life !== machine.life) return;
    if (machine.paused) return machine.after(machine.pausedForMs + this.stepMs, () => this.#next(life));
    this.#turning = false;
    const earlier = this.gathers && !machine.isPrevious ? this.#gathered() : this.#row.splice(0, 1);
    const event = earlier.pop();
    if (!event) return;
    this.step(event, earlier);
    if (life === machine.life && this.#row.length > 0) this.#turn();
  }
}
