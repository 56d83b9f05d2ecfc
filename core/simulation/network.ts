/**
 * Simulates the network between the servers. Each direction of a link can be cut, and heartbeats are lost, duplicated
 * and delayed. Each link has its own random generator and takes the same number of values from it for every heartbeat,
 * so the events on one link do not depend on another.
 *
 * @module
 */
import type { Random, Streams } from "./random.ts";
import { sealedOptions } from "./options.ts";

/** The effects of the network on heartbeats. */
export interface NetworkConditions {
  /** The shares of heartbeats that are lost, and that arrive twice. */
  loss: number;
  duplicates: number;
  delayMs: [number, number];
}

/** The additional delay of a link that is not slow. */
const NO_DELAY: readonly [number, number] = [0, 0];

/** A network without faults. */
export const HEALTHY_NETWORK: NetworkConditions = { loss: 0, duplicates: 0, delayMs: [0.2, 2] };

function checkedConditions(conditions: NetworkConditions): NetworkConditions {
  return sealedOptions("the conditions of the network", conditions, HEALTHY_NETWORK);
}

interface Link {
  cut: boolean;
  /** The delay of this link, in addition to that of the whole network. */
  lateMs: readonly [number, number];
  random: Random;
}

/** All links. */
export class Network {
  #conditions = checkedConditions({ ...HEALTHY_NETWORK, delayMs: [...HEALTHY_NETWORK.delayMs] });
  /** The number of heartbeats sent so far, including lost ones. */
  heartbeats = 0;
  readonly #links = new Map<string, Map<string, Link>>();

  constructor(private readonly streams: Streams) {}

  get conditions(): NetworkConditions {
    return this.#conditions;
  }

  set conditions(conditions: NetworkConditions) {
    this.#conditions = checkedConditions(conditions);
  }

  /** Cuts the link from `from` to `to`, in that direction only. */
  cut(from: string, to: string): void {
    this.#link(from, to).cut = true;
  }

  /** Restores the link from `from` to `to`. */
  restore(from: string, to: string): void {
    this.#link(from, to).cut = false;
  }

  /**
   * Delays everything that `from` sends to `to` by `lateMs`. The delay is random for each heartbeat, so they can be
   * reordered.
   */
  delay(from: string, to: string, lateMs: readonly [number, number]): void {
    this.#link(from, to).lateMs = lateMs;
  }

  /** Makes all links fast again. */
  clearDelays(): void {
    for (const links of this.#links.values()) for (const link of links.values()) link.lateMs = NO_DELAY;
  }

  /** Restores all links. */
  heal(): void {
    for (const links of this.#links.values()) for (const link of links.values()) link.cut = false;
  }

  /** Calls `arrive` for each copy of a heartbeat that gets through, with its delay in milliseconds. */
  send(from: string, to: string, arrive: (delayMs: number) => void): void {
    this.heartbeats += 1;
    const { cut, lateMs, random } = this.#link(from, to);
    const { loss, duplicates, delayMs: [least, most] } = this.conditions;
    const lost = random.chance(loss);
    const twice = random.chance(duplicates);
    const delayMs = random.between(least, most);
    const secondMs = random.between(least, most);
    if (cut || lost) return;
    const [minLateMs, maxLateMs] = lateMs;
    const extraDelayMs = maxLateMs > 0 ? random.between(minLateMs, maxLateMs) : 0;
    arrive(delayMs + extraDelayMs);
    if (twice) arrive(secondMs + extraDelayMs);
  }

  #link(from: string, to: string): Link {
    let links = this.#links.get(from);
    if (!links) this.#links.set(from, links = new Map());
    let link = links.get(to);
    if (!link) links.set(to, link = { cut: false, lateMs: NO_DELAY, random: this.streams(`network ${from} ${to}`) });
    return link;
  }
}

/** The base of external services, such as the witness, that each server may or may not be able to reach. */
export class ExternalService {
  readonly #unreached = new Set<string>();

  /** Sets whether `server` reaches it from now on. */
  setReachable(server: string, reached: boolean): void {
    if (reached) this.#unreached.delete(server);
    else this.#unreached.add(server);
  }

  /** Lets every server reach it. */
  heal(): void {
    this.#unreached.clear();
  }

  /** Returns whether `server` reaches it. */
  reachedBy(server: string): boolean {
    return !this.#unreached.has(server);
  }
}
