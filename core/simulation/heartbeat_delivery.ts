/**
 * Simulates heartbeats that arrive but are unusable: a sender with a different cluster key, a path that only passes
 * small packets, a second server with the same name, or forged content. The engine gets the same events that the real
 * agent would produce for such packets, mostly of the type `unclear`.
 *
 * @module
 */
import type { Event } from "../cluster/events.ts";
import type { Heartbeat, Moment } from "../cluster/protocol/message.ts";
import type { UnusableCause } from "../cluster/reasons/why.ts";
import { FIRST_VERSION } from "../cluster/votes/durable.ts";
import type { Server } from "./world_view.ts";

const MESSAGES: Readonly<Record<UnusableCause, string>> = {
  key: "it uses a different cluster key",
  name: "a second server of that name",
  size: "only small packets pass",
  content: "its heartbeats can't be read",
};

/** A time far in the future, in milliseconds. A forged heartbeat acknowledges it. */
const FUTURE_MS = 1e15;

/** Turns each sent heartbeat into the event that its receiver gets. */
export class HeartbeatDelivery {
  /** The paths, `a>b`, on which only small packets pass. */
  readonly #sizeLimited = new Set<string>();
  /** Receiver -> sender -> the incarnation and time of the latest heartbeat received, whether usable or not. */
  readonly #received = new Map<string, Map<string, Moment>>();
  readonly #latest = new Map<string, Heartbeat>();

  limitPacketSize(from: string, to: string): void {
    this.#sizeLimited.add(`${from}>${to}`);
  }

  /** Lets packets of every size pass on all paths. */
  heal(): void {
    this.#sizeLimited.clear();
  }

  /** Records that `heartbeat` is sent now. Returns the function that delivers it; undefined if `to` is an impostor. */
  sent(from: Server, to: Server, heartbeat: Heartbeat): (() => void) | undefined {
    this.#latest.set(from.name, heartbeat);
    // The others know the address of the first server with this name, and send there.
    if (to.isImpostor) return undefined;
    const { key } = from;
    const isSizeLimited = this.#sizeLimited.size > 0 && this.#sizeLimited.has(`${from.name}>${to.name}`);
    const echo = isSizeLimited ? this.#received.get(from.name)?.get(to.name) : undefined;
    const moment: Moment = { incarnation: heartbeat.incarnation, sentMs: heartbeat.sentMs };
    return () => {
      if (from.isImpostor) return this.#deliverFromImpostor(from, to, moment);
      if (key !== to.key) return void to.deliver(unusablePacketEvent(from.name, "key"));
      if (to.running && !to.stalled) this.#recordReceived(to, from, moment);
      if (!isSizeLimited) return void to.deliver({ type: "heartbeat", heartbeat: readBy(to, heartbeat) });
      to.deliver({ ...unusablePacketEvent(from.name, "size"), moment, ...(echo ? { echo } : {}) });
    };
  }

  /** Sends an authenticated heartbeat in the name of `from`, with an impossible acknowledgement. */
  forge(from: string, to: Server): void {
    const heartbeat = this.#latest.get(from);
    const ack = heartbeat?.acks[to.name];
    if (!heartbeat || !ack) return;
    const acks = { ...heartbeat.acks, [to.name]: { ...ack, sentMs: FUTURE_MS } };
    to.deliver({ type: "heartbeat", heartbeat: { ...heartbeat, sequence: heartbeat.sequence + 1, acks } });
  }

  #recordReceived(by: Server, of: Server, moment: Moment): void {
    const received = this.#received.get(by.name);
    if (received) received.set(of.name, moment);
    else this.#received.set(by.name, new Map([[of.name, moment]]));
  }

  /** Handles a heartbeat from a second server with the same name. Both it and the receiver learn of the conflict. */
  #deliverFromImpostor(from: Server, to: Server, echo: Moment): void {
    if (!to.running) return;
    to.deliver(unusablePacketEvent(from.as, "name"));
    from.deliver({ ...unusablePacketEvent(to.name, "name"), echo });
  }
}

/** Returns a heartbeat as the receiver's version of Baton reads it, without the fields that it does not know. */
function readBy({ supportedVersion }: Server, heartbeat: Heartbeat): Heartbeat {
  if (supportedVersion > FIRST_VERSION) return heartbeat;
  const { version: _, groups, ...known } = heartbeat;
  const older = Object.entries(groups).map(([name, { needsMs: _needs, waitsMs: _waits, ...state }]) => [name, state]);
  return { ...known, groups: Object.fromEntries(older) };
}

function unusablePacketEvent(server: string, cause: UnusableCause): Extract<Event, { type: "unclear" }> {
  return { type: "unclear", server, cause, message: MESSAGES[cause] };
}
