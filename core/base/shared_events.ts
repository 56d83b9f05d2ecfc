/**
 * Lets any number of readers share one source of events, such as a socket or a file watch.
 *
 * @module
 */
import { EventEmitter, on } from "node:events";

/** Yields events until `signal` aborts. */
export type EventSource<Event> = (signal: AbortSignal) => AsyncIterable<Event>;

/**
 * Returns a source that runs `source` for as long as it has a reader. If that fails, the readers get no more events,
 * so they must also poll.
 */
export function sharedEvents<Event>(source: EventSource<Event>): EventSource<Event> {
  const emitter = new EventEmitter().setMaxListeners(0);
  let running: { end: AbortController; ended: Promise<void> } | undefined;
  const relay = async (signal: AbortSignal): Promise<void> => {
    for await (const event of source(signal)) emitter.emit("event", event);
  };
  return async function* (signal) {
    if (signal.aborted) return;
    const events = on(emitter, "event", { signal });
    if (running === undefined) {
      const end = new AbortController();
      running = { end, ended: relay(end.signal).catch(() => {}) };
    }
    try {
      for await (const [event] of events) yield event;
    } catch (error) {
      if (!signal.aborted) throw error;
    } finally {
      const last = emitter.listenerCount("event") === 0 ? running : undefined;
      if (last) running = undefined;
      last?.end.abort();
      await last?.ended;
    }
  };
}
