/**
 * The door of the interconnect. Every packet starts with a head: its sender, the sender's life (a random number of its
 * process), a number that grows by one with each packet, and a seal over them, a keyed hash that also names the
 * receiver. So the door turns most bad packets away before anything is parsed, inflated or hashed whole:
 *
 * - a packet of another program costs a comparison, and one that a stranger made up costs the seal (a microsecond);
 * - a packet that was recorded in the present life of its sender costs a look into a window of numbers;
 * - packets that were recorded in an earlier life get in at the rate of a few healthy servers, and no faster, until
 *   that life has proved to be the present one by acknowledging what was sent to it just now. An earlier one can't;
 * - the release of a dead man's switch was sealed long ago, and has the number 0. It has a rate of its own.
 *
 * The door keeps nothing of a stranger. Of a server of the file it keeps the life, the numbers that it has seen, and
 * the few other lives that say they are the present one (`unproven_incarnations.ts`).
 *
 * @module
 */
import { Buffer } from "node:buffer";
import { createHash, randomBytes } from "node:crypto";
import { MAX_COUNT } from "../../cluster/numbers.ts";
import { Allowance } from "../../base/token_bucket.ts";
import type { KeyRing } from "../keys/key_ring.ts";
import { Seal, SEAL_BYTES } from "./seal.ts";
import { Trials, UNPROVEN } from "./unproven_incarnations.ts";

const MAGIC = Buffer.from("BTN2");
const NAME_BYTES = 8;
const LIFE_AT: number = MAGIC.length + NAME_BYTES;
const LIFE_BYTES = 8;
const NUMBER_AT: number = LIFE_AT + LIFE_BYTES;
const SEALED_BYTES: number = NUMBER_AT + 8;

/** The size of the head of a packet. */
export const HEAD_BYTES: number = SEALED_BYTES + SEAL_BYTES;

/** The number of packets that may arrive out of order. */
const WINDOW = 1_024;

/** The number of a packet that is sent at an unknown time. */
export const UNNUMBERED = 0;
/** The rate of those from one server: three copies for each of 100 groups on two paths, and then a trickle. */
const UNNUMBERED_RATE = { perSecond: 10, atOnce: 600 } as const;

/** Returns true if a packet has the mark of Baton, but of another version than this. */
export function isOfOtherVersion(packet: Uint8Array): boolean {
  return MAGIC.every((byte, at) => (packet[at] === byte) === (at < MAGIC.length - 1));
}

/** The reason why a packet is not let in. `repeated` and `crowded` are no news: the sender had the key. */
export type Refused = "shape" | "key" | "repeated" | "crowded";

/** A packet whose head the door has accepted. */
export interface Guest {
  /** The sender; undefined if it has the key but is no server of the file. */
  from: string | undefined;
  /** The key of ours with which the head was sealed, and so the rest. */
  key: Uint8Array;
  body: Uint8Array;
  /** True if the packet has already come over another path. */
  copy: boolean;
  /** True if the sender is known to be alive. */
  proven: boolean;
  life: string;
  number: number;
  path: number;
}

interface Known {
  name: string;
  /** The life that has proved itself; null until one has. */
  life: string | null;
  seen: Window;
  seenOn: Map<number, Window>;
  trials: Trials;
  unnumbered: Allowance;
}

/** The door of one server. */
export class Door {
  readonly #seals = new Map<Uint8Array, Seal>();
  readonly #life = randomBytes(LIFE_BYTES);
  readonly #known = new Map<string, Known>();
  readonly #unknown = new Allowance(UNPROVEN.perSecond, UNPROVEN.atOnce);
  readonly #me: Buffer;
  /** The sealed bytes: the head and the name of the receiver. */
  readonly #sealed = Buffer.alloc(SEALED_BYTES + NAME_BYTES);
  readonly #names = new Map<string, Buffer>();
  #number = 0;

  constructor(
    private readonly cluster: string,
    private readonly me: string,
    peers: Iterable<string>,
    private readonly keys: Pick<KeyRing, "for" | "accepted">,
  ) {
    this.#me = this.#named(me);
    this.expect(peers);
  }

  /** Lets the packets of these servers in too. */
  expect(peers: Iterable<string>): void {
    for (const name of peers) {
      const of = this.#named(name).toString("latin1");
      if (this.#known.has(of)) continue;
      const unnumbered = new Allowance(UNNUMBERED_RATE.perSecond, UNNUMBERED_RATE.atOnce);
      this.#known.set(of, { name, life: null, ...unseen(), trials: new Trials(), unnumbered });
    }
  }

  /** Returns the packet with its head, for one server. */
  wrap(to: string, body: Uint8Array, number = ++this.#number): Buffer {
    const packet = Buffer.alloc(HEAD_BYTES + body.length);
    MAGIC.copy(packet);
    this.#me.copy(packet, MAGIC.length);
    this.#life.copy(packet, LIFE_AT);
    packet.writeBigUInt64BE(BigInt(number), NUMBER_AT);
    packet.copy(this.#sealed, 0, 0, SEALED_BYTES);
    this.#named(to).copy(this.#sealed, SEALED_BYTES);
    packet.set(this.#sealWith(this.keys.for(to)).of(this.#sealed), SEALED_BYTES);
    packet.set(body, HEAD_BYTES);
    return packet;
  }

  /** Checks the head of a packet that came over `path`. `nowMs` never goes back. */
  look(packet: Uint8Array, path: number, nowMs: number): Guest | Refused {
    if (packet.length <= HEAD_BYTES || MAGIC.some((byte, at) => packet[at] !== byte)) return "shape";
    const bytes = Buffer.from(packet.buffer, packet.byteOffset, packet.byteLength);
    const number = bytes.readUInt32BE(NUMBER_AT) * 2 ** 32 + bytes.readUInt32BE(NUMBER_AT + 4);
    if (number > MAX_COUNT) return "shape";
    const known = this.#known.get(bytes.toString("latin1", MAGIC.length, LIFE_AT));
    const life = bytes.toString("latin1", LIFE_AT, NUMBER_AT);
    const proven = known !== undefined && known.life === life;
    // This comes before the seal: a stranger who makes up a number that was seen only has the packet turned away.
    if (number === UNNUMBERED ? !proven : proven && known.seenOn.get(path)?.has(number)) return "repeated";
    bytes.copy(this.#sealed, 0, 0, SEALED_BYTES);
    this.#me.copy(this.#sealed, SEALED_BYTES);
    const seal = bytes.subarray(SEALED_BYTES, HEAD_BYTES);
    const key = this.keys.accepted.find((one) => this.#sealWith(one).fits(this.#sealed, seal));
    if (key === undefined) return "key";
    if (!proven && !(known ? known.trials.takeTurn(life, nowMs) : this.#unknown.take(nowMs))) return "crowded";
    if (number === UNNUMBERED && !known?.unnumbered.take(nowMs)) return "crowded";
    const copy = proven && known.seen.has(number);
    return { from: known?.name, key, body: bytes.subarray(HEAD_BYTES), copy, proven, life, number, path };
  }

  /**
   * Notes that the packet was what its head said, so that it is not let in again. Returns false if the sender has yet
   * to prove that it is alive, so that nothing is kept of it.
   */
  admit({ from, life, number, path }: Guest): boolean {
    const known = from === undefined ? undefined : this.#of(from);
    if (known?.life !== life) return false;
    known.seen.add(number);
    let on = known.seenOn.get(path);
    if (!on) known.seenOn.set(path, on = new Window());
    on.add(number);
    return true;
  }

  /** Notes that this guest has acknowledged what was sent just now: its life is the present one of its sender. */
  prove({ from, life }: Guest): void {
    const known = from === undefined ? undefined : this.#of(from);
    if (!known || known.life === life) return;
    Object.assign(known, { life, ...unseen() });
    known.trials.clear();
  }

  #sealWith(key: Uint8Array): Seal {
    let seal = this.#seals.get(key);
    if (!seal) this.#seals.set(key, seal = new Seal(key));
    return seal;
  }

  #of(name: string): Known | undefined {
    return this.#known.get(this.#named(name).toString("latin1"));
  }

  #named(name: string): Buffer {
    let of = this.#names.get(name);
    if (!of) {
      of = createHash("sha256").update(`${this.cluster}\0${name}`).digest().subarray(0, NAME_BYTES);
      this.#names.set(name, of);
    }
    return of;
  }
}

function unseen(): Pick<Known, "seen" | "seenOn"> {
  return { seen: new Window(), seenOn: new Map() };
}

/** Remembers which of the latest numbers were seen. Older numbers count as seen. */
class Window {
  readonly #numbers = new Float64Array(WINDOW);
  #highest = 0;

  has(number: number): boolean {
    return number <= this.#highest - WINDOW || this.#numbers[number % WINDOW] === number;
  }

  add(number: number): void {
    this.#numbers[number % WINDOW] = number;
    this.#highest = Math.max(this.#highest, number);
  }
}
