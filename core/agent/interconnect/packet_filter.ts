/**
 * Drops forged and replayed UDP packets cheaply. Every packet starts with a header: its sender, the sender's
 * incarnation (a random ID of its process), a sequence number, and a MAC over these and the receiver's name. So most
 * bad packets are rejected before anything is parsed, inflated or hashed in full:
 *
 * - A packet of another program costs a comparison, and a forged one costs one MAC (a microsecond).
 * - A replay from the sender's current incarnation costs a lookup in a window of sequence numbers.
 * - Replays from an earlier incarnation are limited to the rate of a few healthy servers. The limit applies to every
 *   incarnation until it is *proven* to be the current one, by acknowledging what was just sent to it. An earlier
 *   incarnation can't do that.
 * - The packet with which a dead man's switch releases a group was signed long before it is sent, and has the sequence
 *   number 0. It has its own rate limit.
 *
 * The filter stores nothing about unknown senders. For a configured server it stores the incarnation, the sequence
 * numbers seen, and the few other incarnations that claim to be the current one (`unproven_incarnations.ts`).
 *
 * @module
 */
import { Buffer } from "node:buffer";
import { createHash, randomBytes } from "node:crypto";
import { TokenBucket } from "../../base/token_bucket.ts";
import { MAX_COUNT } from "../../cluster/numbers.ts";
import type { KeyRing } from "../keys/key_ring.ts";
import { Trials, UNPROVEN } from "./unproven_incarnations.ts";

// The MAC over a packet's header is HMAC-SHA-256 of one block, truncated to 16 bytes. Every forged packet costs one
// MAC. It is implemented here because a call into the runtime's hash takes about ten times as long as the hash itself.

/** The size of a MAC. */
export const SEAL_BYTES = 16;
/** The longest message, in bytes. With its length and the end mark it fills one block. */
export const MAX_SEALED_BYTES = 55;

const BLOCK_BYTES = 64;
const PRIMES = primes(64);
/** The constants that SHA-256 adds in each round, and those with which it begins: the first bits of roots of primes. */
const ROUNDS = Int32Array.from(PRIMES, (prime) => fraction(Math.cbrt(prime)));
const START = Int32Array.from(PRIMES.slice(0, 8), (prime) => fraction(Math.sqrt(prime)));

/** Computes and verifies the MACs of short messages with one key. */
export class Seal {
  readonly #inner: Int32Array;
  readonly #outer: Int32Array;
  readonly #words = new Int32Array(64);
  readonly #state = new Int32Array(8);

  constructor(key: Uint8Array) {
    const short = key.length > BLOCK_BYTES ? createHash("sha256").update(key).digest() : key;
    const padded = (by: number) => Uint8Array.from({ length: BLOCK_BYTES }, (_, at) => (short[at] ?? 0) ^ by);
    this.#inner = this.#begun(padded(0x36));
    this.#outer = this.#begun(padded(0x5c));
  }

  /** Returns the MAC of `message`, which has at most {@linkcode MAX_MAC_INPUT_BYTES} bytes. */
  of(message: Uint8Array): Uint8Array {
    const state = this.#sealed(message);
    const seal = Buffer.alloc(SEAL_BYTES);
    for (let word = 0; word < SEAL_BYTES / 4; word++) seal.writeInt32BE(state[word]!, word * 4);
    return seal;
  }

  /** Returns true if `mac` is that of `message`. Runs in constant time. */
  fits(message: Uint8Array, seal: Uint8Array): boolean {
    if (seal.length !== SEAL_BYTES) return false;
    const state = this.#sealed(message);
    let differs = 0;
    for (let at = 0; at < SEAL_BYTES; at++) differs |= (state[at >> 2]! >>> (24 - 8 * (at & 3)) & 0xff) ^ seal[at]!;
    return differs === 0;
  }

  #sealed(message: Uint8Array): Int32Array {
    if (message.length > MAX_SEALED_BYTES) {
      throw new RangeError(`internal error: can't sign ${message.length} bytes; the limit is ${MAX_SEALED_BYTES}`);
    }
    const words = this.#words;
    words.fill(0, 0, 16);
    for (let at = 0; at < message.length; at++) words[at >> 2]! |= message[at]! << (24 - 8 * (at & 3));
    this.#end(message.length);
    this.#state.set(this.#inner);
    this.#compress();
    words.set(this.#state);
    words.fill(0, 8, 16);
    this.#end(32);
    this.#state.set(this.#outer);
    this.#compress();
    return this.#state;
  }

  /** Adds the SHA-256 padding to a message of `length` bytes that follows one whole block. */
  #end(length: number): void {
    this.#words[length >> 2]! |= 0x80 << (24 - 8 * (length & 3));
    this.#words[15] = (BLOCK_BYTES + length) * 8;
  }

  #begun(block: Uint8Array): Int32Array {
    for (let word = 0; word < 16; word++) this.#words[word] = Buffer.from(block).readInt32BE(word * 4);
    this.#state.set(START);
    this.#compress();
    return this.#state.slice();
  }

  /** Takes the block of the first 16 words into the state (FIPS 180-4, 6.2.2). */
  #compress(): void {
    const words = this.#words;
    const state = this.#state;
    for (let t = 16; t < 64; t++) {
      const w15 = words[t - 15]!;
      const w2 = words[t - 2]!;
      const s0 = (w15 >>> 7 | w15 << 25) ^ (w15 >>> 18 | w15 << 14) ^ (w15 >>> 3);
      const s1 = (w2 >>> 17 | w2 << 15) ^ (w2 >>> 19 | w2 << 13) ^ (w2 >>> 10);
      words[t] = words[t - 16]! + s0 + words[t - 7]! + s1 | 0;
    }
    let a = state[0]!, b = state[1]!, c = state[2]!, d = state[3]!;
    let e = state[4]!, f = state[5]!, g = state[6]!, h = state[7]!;
    for (let t = 0; t < 64; t++) {
      const s1 = (e >>> 6 | e << 26) ^ (e >>> 11 | e << 21) ^ (e >>> 25 | e << 7);
      const one = h + s1 + (e & f ^ ~e & g) + ROUNDS[t]! + words[t]! | 0;
      const s0 = (a >>> 2 | a << 30) ^ (a >>> 13 | a << 19) ^ (a >>> 22 | a << 10);
      const two = s0 + (a & b ^ a & c ^ b & c) | 0;
      h = g, g = f, f = e, e = d + one | 0, d = c, c = b, b = a, a = one + two | 0;
    }
    state[0]! += a, state[1]! += b, state[2]! += c, state[3]! += d;
    state[4]! += e, state[5]! += f, state[6]! += g, state[7]! += h;
  }
}

function primes(count: number): number[] {
  const found: number[] = [];
  for (let n = 2; found.length < count; n++) if (found.every((prime) => n % prime !== 0)) found.push(n);
  return found;
}

function fraction(root: number): number {
  return (root - Math.floor(root)) * 2 ** 32 | 0;
}

const MAGIC = Buffer.from("BTN2");
const NAME_BYTES = 8;
const LIFE_AT: number = MAGIC.length + NAME_BYTES;
const LIFE_BYTES = 8;
const NUMBER_AT: number = LIFE_AT + LIFE_BYTES;
const SEALED_BYTES: number = NUMBER_AT + 8;

/** The size of a packet's header. */
export const HEAD_BYTES: number = SEALED_BYTES + SEAL_BYTES;

/** The number of packets that may arrive out of order. */
const WINDOW = 1_024;

/** The sequence number of a packet that is signed in advance and sent at an unknown time. */
export const UNNUMBERED = 0;
/** The rate limit for those from one server: three copies for each of 100 groups on two paths, and then a trickle. */
const UNNUMBERED_RATE = { perSecond: 10, atOnce: 600 } as const;

/** Returns true if a packet has Baton's magic bytes, but those of another version. */
export function isOfOtherVersion(packet: Uint8Array): boolean {
  return MAGIC.every((byte, at) => (packet[at] === byte) === (at < MAGIC.length - 1));
}

/**
 * Why a packet is rejected: it is malformed (`shape`), has a wrong MAC (`key`), is a duplicate (`repeated`), or exceeds
 * a rate limit (`crowded`). The last two are not faults, because the sender had the key.
 */
export type Refused = "shape" | "key" | "repeated" | "crowded";

/** A packet whose header the filter has accepted. */
export interface Guest {
  /** The sender; undefined if it has the key but is not a configured server. */
  from: string | undefined;
  /** The cluster key with which the header was signed, and therefore the body too. */
  key: Uint8Array;
  body: Uint8Array;
  /** True if the packet has already come over another path. */
  isDuplicate: boolean;
  /** True if the sender is known to be alive. */
  proven: boolean;
  life: string;
  number: number;
  path: number;
}

interface Known {
  name: string;
  /** The incarnation that is proven to be the current one; null until there is one. */
  life: string | null;
  seen: Window;
  seenOn: Map<number, Window>;
  trials: Trials;
  unnumbered: TokenBucket;
}

/** Adds headers to one server's outgoing packets, and checks those of incoming packets. */
export class PacketFilter {
  readonly #seals = new Map<Uint8Array, Seal>();
  readonly #life = randomBytes(LIFE_BYTES);
  readonly #known = new Map<string, Known>();
  readonly #unknown = new TokenBucket(UNPROVEN.perSecond, UNPROVEN.atOnce);
  readonly #me: Buffer;
  /** The buffer for the MAC's input: the header and the receiver's name. */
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

  /** Adds these servers to the known senders. */
  expect(peers: Iterable<string>): void {
    for (const name of peers) {
      const of = this.#named(name).toString("latin1");
      if (this.#known.has(of)) continue;
      const unnumbered = new TokenBucket(UNNUMBERED_RATE.perSecond, UNNUMBERED_RATE.atOnce);
      this.#known.set(of, { name, life: null, ...unseen(), trials: new Trials(), unnumbered });
    }
  }

  /** Returns `body` with a header for the server `to`. */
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

  /** Checks the header of a packet that came over `path`. `nowMs` never goes back. */
  check(packet: Uint8Array, path: number, nowMs: number): Guest | Refused {
    if (packet.length <= HEAD_BYTES || MAGIC.some((byte, at) => packet[at] !== byte)) return "shape";
    const bytes = Buffer.from(packet.buffer, packet.byteOffset, packet.byteLength);
    const number = bytes.readUInt32BE(NUMBER_AT) * 2 ** 32 + bytes.readUInt32BE(NUMBER_AT + 4);
    if (number > MAX_COUNT) return "shape";
    const known = this.#known.get(bytes.toString("latin1", MAGIC.length, LIFE_AT));
    const life = bytes.toString("latin1", LIFE_AT, NUMBER_AT);
    const proven = known !== undefined && known.life === life;
    // This is safe before the MAC check: forging a sequence number that was seen only gets the packet dropped.
    if (number === UNNUMBERED ? !proven : proven && known.seenOn.get(path)?.has(number)) return "repeated";
    bytes.copy(this.#sealed, 0, 0, SEALED_BYTES);
    this.#me.copy(this.#sealed, SEALED_BYTES);
    const seal = bytes.subarray(SEALED_BYTES, HEAD_BYTES);
    const key = this.keys.accepted.find((one) => this.#sealWith(one).fits(this.#sealed, seal));
    if (key === undefined) return "key";
    if (!proven && !(known ? known.trials.takeTurn(life, nowMs) : this.#unknown.take(nowMs))) return "crowded";
    if (number === UNNUMBERED && !known?.unnumbered.take(nowMs)) return "crowded";
    const isDuplicate = proven && known.seen.has(number);
    return { from: known?.name, key, body: bytes.subarray(HEAD_BYTES), isDuplicate, proven, life, number, path };
  }

  /**
   * Records a packet whose body was valid, so that it is not accepted again. Returns false, and records nothing, if the
   * sender's incarnation is not proven yet.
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

  /**
   * Notes that this packet acknowledges what was just sent, which proves that its incarnation is the sender's current
   * one.
   */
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
