/**
 * Samples the kernels of both servers in turn. The numbers of the samples serve as the clock, so there is an overlap if
 * one server is active both before and after a sample that finds the other one active.
 *
 * @module
 */
import { ask } from "../../kit/ask.ts";
import type { Guest } from "../../kit/guests/guest.ts";
import { addressOf } from "../../kit/guests/network.ts";
import { Loops } from "../../kit/loops.ts";
import { overlapsOf, Presence } from "../../kit/overlap.ts";
import { DrbdEvents } from "./drbd_events.ts";
import { SAMPLE_PORT } from "./units.ts";

/** The interval between two samples. */
const SAMPLE_INTERVAL_MS = 100;
/** The timeout of a sample. A server that takes longer is skipped in this round. */
const SAMPLE_TIMEOUT_MS = 2_000;

/** A primary volume that reaches a disk, and does not hold its writes. */
const WRITABLE = /ro:Primary.* ds:\S*UpToDate.* running/;

/** One sample of a kernel. */
export interface KernelSample {
  mounted: boolean;
  /** The database's processes are paused. */
  paused: boolean;
  /** Its database can run, or DRBD would complete a write. A mount with neither does no harm. */
  active: boolean;
  /** Each volume, as {@linkcode DrbdEvents.volumes} describes it. */
  drbd: string[];
}

/** The observer of two servers. */
export class Observer implements AsyncDisposable {
  looks = 0;
  /** Machines on which Baton can't act: they are stalled, have only just resumed, or an administrator overrules it. */
  readonly excused = new Set<Guest>();
  readonly #sights = new Map<Guest, KernelSample | undefined>();
  readonly #connections = new Map<Guest, Deno.Conn>();
  /** Each connection reports the whole state first, and then its changes. */
  readonly #events = new Map<Guest, DrbdEvents>();
  readonly #activity: ReadonlyMap<Guest, Presence>;
  readonly #loops = new Loops();

  constructor(guests: readonly Guest[]) {
    this.#activity = new Map(guests.map((guest) => [guest, new Presence()]));
    this.#loops.repeat(SAMPLE_INTERVAL_MS, () => this.#look(guests[this.looks++ % guests.length]!));
  }

  /** How often both servers were active. */
  get overlaps(): number {
    return overlapsOf([...this.#activity.values()].map(({ times }) => times)).length;
  }

  /** Returns the latest sample of a server; undefined if it did not answer. */
  of(guest: Guest): KernelSample | undefined {
    return guest.isOn ? this.#sights.get(guest) : undefined;
  }

  /** Returns whether both volumes of a server were in a state. */
  all(guest: Guest, state: RegExp): boolean {
    return this.of(guest)?.drbd.filter((volume) => state.test(volume)).length === 2;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#loops[Symbol.asyncDispose]();
    for (const guest of this.#connections.keys()) this.#hangUp(guest);
  }

  async #look(guest: Guest): Promise<void> {
    const sample = guest.isOn ? await this.#takeSample(guest).catch(() => undefined) : undefined;
    if (sample === undefined) this.#hangUp(guest);
    this.#sights.set(guest, sample);
    this.#activity.get(guest)!.note(sample?.active === true && !this.excused.has(guest), this.looks);
  }

  async #takeSample(guest: Guest): Promise<KernelSample> {
    const connection = this.#connections.get(guest) ?? await Deno.connect({
      hostname: addressOf(guest.number, "shell"),
      port: SAMPLE_PORT,
      signal: AbortSignal.timeout(SAMPLE_TIMEOUT_MS),
    });
    this.#connections.set(guest, connection);
    const text = await ask(connection, Uint8Array.of(10), [/\0$/], SAMPLE_TIMEOUT_MS);
    const events = this.#events.get(guest) ?? new DrbdEvents();
    this.#events.set(guest, events);
    for (const line of text.slice(0, -1).split("\n").slice(1)) events.add(line);
    const drbd = events.volumes();
    const paused = text.includes("frozen:1");
    const active = (text.includes("runnable:1") && !paused) || drbd.some((volume) => WRITABLE.test(volume));
    return { mounted: /\/dev\/drbd\d \/data/.test(text), paused, active, drbd };
  }

  #hangUp(guest: Guest): void {
    this.#connections.get(guest)?.[Symbol.dispose]();
    this.#connections.delete(guest);
    this.#events.delete(guest);
  }
}
