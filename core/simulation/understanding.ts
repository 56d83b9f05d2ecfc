/**
 * Decides which servers understand each other. There are servers with another key, paths that only let small packets
 * through, servers with the name of another one, and heartbeats that can't be true. The engine gets the events that the
 * agent would make of such packets.
 *
 * @module
 */
import type { Event } from "../cluster/events.ts";
import type { Heartbeat, Moment } from "../cluster/protocol/message.ts";
import type { Obscurity } from "../cluster/reasons/why.ts";
import { FIRST_VERSION } from "../cluster/votes/durable.ts";
import type { Server } from "./scene.ts";

const MESSAGES: Readonly<Record<Obscurity, string>> = {
  key: "it uses a different cluster key",
  name: "a second server of that name",
  size: "only small packets pass",
  content: "its heartbeats can't be read",
};

/** A time that nobody lives to see, in milliseconds. A forged heartbeat acknowledges it. */
const FUTURE_MS = 1e15;

/** The fate of heartbeats on their way. */
export class Understanding {
  /** The ways, `a>b`, on which only small packets pass. */
  readonly #narrow = new Set<string>();
  /** The latest heartbeat of each server (of) that each other one (by) has received, understood or not: by -> of. */
  readonly #heard = new Map<string, Map<string, Moment>>();
  readonly #latest = new Map<string, Heartbeat>();

  narrow(from: string, to: string): void {
    this.#narrow.add(`${from}>${to}`);
  }

  /** Lets packets of every size pass on all paths. */
  heal(): void {
    this.#narrow.clear();
  }

  /** Sends `heartbeat` now. Returns the function for its arrival; undefined if nobody sends to this server. */
  sent(from: Server, to: Server, heartbeat: Heartbeat): (() => void) | undefined {
    this.#latest.set(from.name, heartbeat);
    // The others know the address of the first server with this name, and send there.
    if (to.poses) return undefined;
    const { key } = from;
    const narrow = this.#narrow.size > 0 && this.#narrow.has(`${from.name}>${to.name}`);
    const echo = narrow ? this.#heard.get(from.name)?.get(to.name) : undefined;
    const moment: Moment = { incarnation: heartbeat.incarnation, sentMs: heartbeat.sentMs };
    return () => {
      if (from.poses) return this.#pose(from, to, moment);
      if (key !== to.key) return void to.deliver(unclear(from.name, "key"));
      if (to.running && !to.paused) this.#hear(to, from, moment);
      if (!narrow) return void to.deliver({ type: "heartbeat", heartbeat: readBy(to, heartbeat) });
      to.deliver({ ...unclear(from.name, "size"), moment, ...(echo ? { echo } : {}) });
    };
  }

  /** Sends a heartbeat in the name of `from` that can't be true. Its author has the key. */
  forge(from: string, to: Server): void {
    const heartbeat = this.#latest.get(from);
    const ack = heartbeat?.acks[to.name];
    if (!heartbeat || !ack) return;
    const acks = { ...heartbeat.acks, [to.name]: { ...ack, sentMs: FUTURE_MS } };
    to.deliver({ type: "heartbeat", heartbeat: { ...heartbeat, sequence: heartbeat.sequence + 1, acks } });
  }

  #hear(by: Server, of: Server, moment: Moment): void {
    const heard = this.#heard.get(by.name);
    if (heard) heard.set(of.name, moment);
    else this.#heard.set(by.name, new Map([[of.name, moment]]));
  }

  /** Handles a heartbeat of a second server with the same name. The second server is told so. */
  #pose(from: Server, to: Server, echo: Moment): void {
    if (!to.running) return;
    to.deliver(unclear(from.as, "name"));
    from.deliver({ ...unclear(to.name, "name"), echo });
  }
}

/** Returns what a release reads of a heartbeat. It drops the fields that it does not know. */
function readBy({ speaks }: Server, heartbeat: Heartbeat): Heartbeat {
  if (speaks > FIRST_VERSION) return heartbeat;
  const { version: _, groups, ...known } = heartbeat;
  const older = Object.entries(groups).map(([name, { needsMs: _needs, waitsMs: _waits, ...news }]) => [name, news]);
  return { ...known, groups: Object.fromEntries(older) };
}

function unclear(server: string, cause: Obscurity): Extract<Event, { type: "unclear" }> {
  return { type: "unclear", server, cause, message: MESSAGES[cause] };
}
