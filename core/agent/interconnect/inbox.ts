/**
 * Keeps the heartbeats that wait for the engine. If a processor is so slow that a step takes longer than the time to
 * the next heartbeat, they pile up, and a server that takes them one by one answers later and later: it is heard, but
 * confirms what was sent many seconds ago. Each heartbeat describes the whole present, so the inbox only hands over the
 * latest one of each life of a server. The others are as if the network had lost them. Then a server is late by the
 * time that its steps take, and by no more, however long that goes on.
 *
 * @module
 */
import { setImmediate } from "node:timers";
import type { Event } from "../../cluster/events.ts";
import { type Heartbeat, ofOneLife } from "../../cluster/protocol/message.ts";
import { runNamed } from "../../base/callbacks.ts";

/** The heartbeats and events that wait for one engine. */
export class Inbox {
  #waiting: Heartbeat[] = [];

  /** The heartbeat of each server that was handed over last. */
  readonly #latest = new Map<string, Heartbeat>();
  #decidedMs = -Infinity;

  /** The engine decides after a heartbeat that says nothing new only once in `decideMs`. */
  constructor(private readonly handle: (event: Event) => void, public decideMs = 0) {}

  /** Hands `heartbeat` over once everything that has arrived at the sockets is read. Returns whether it has news. */
  put(heartbeat: Heartbeat): boolean {
    if (this.#waiting.length === 0) setImmediate(() => runNamed("heartbeats that waited", () => this.#flush()));
    const same = this.#waiting.findIndex((other) => ofOneLife(heartbeat, other));
    if (same === -1) this.#waiting.push(heartbeat);
    else if (heartbeat.sequence > this.#waiting[same]!.sequence) this.#waiting[same] = heartbeat;
    const before = this.#latest.get(heartbeat.from);
    return before === undefined || !isAlike(before, heartbeat);
  }

  /** Hands an event over after everything that already waits. */
  pass(event: Event): void {
    this.#flush();
    this.handle(event);
  }

  #flush(): void {
    const waiting = this.#waiting;
    this.#waiting = [];
    for (const heartbeat of waiting) {
      const before = this.#latest.get(heartbeat.from);
      this.#latest.set(heartbeat.from, heartbeat);
      const isUnchanged = before !== undefined && isAlike(before, heartbeat) &&
        performance.now() - this.#decidedMs < this.decideMs;
      if (!isUnchanged) this.#decidedMs = performance.now();
      this.handle({ type: "heartbeat", heartbeat, ...isUnchanged && { unchanged: true } });
    }
  }
}

/** News that has not changed is the same object as before (`news.ts`). */
function isAlike(before: Heartbeat, now: Heartbeat): boolean {
  return ofOneLife(before, now) && before.groups === now.groups && now.signs === undefined;
}
