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
import { UNPROVEN_RATE, UnprovenIncarnations } from "./unproven_incarnations.ts";

// The MAC over a packet's header is HMAC-SHA-256 of one block, truncated to 16 bytes. Every forged packet costs one
// MAC. It is implemented here because a call into the runtime's hash takes about ten times as long as the hash itself.

/** The size of a MAC. */
export const MAC_BYTES = 16;
/** The longest message, in bytes. With its length and the end mark it fills one block. */
export const MAX_MAC_INPUT_BYTES = 55;

const BLOCK_BYTES = 64;
const PRIMES = primes(64);
/** The constants that SHA-256 adds in each round, and those with which it begins: the first bits of roots of primes. */
const ROUNDS = Int32Array.from(PRIMES, (prime) => fraction(Math.cbrt(prime)));
const START = Int32Array.from(PRIMES.slice(0, 8), (prime) => fraction(Math.sqrt(prime)));

/** Computes and verifies the MACs of short messages with one key. */
export class ShortHmac {
  readonly #inner: Int32Array;
  readonly #outer: Int32Array;
  readonly #words = new Int32Array(64);
  readonly #state = new Int32Array(8);

  constructor(key: Uint8Array) {
    const short = key.length > BLOCK_BYTES ? createHash("sha256").update(key).digest() : key;
    const padded = (by: number) => Uint8Array.from({ length: BLOCK_BYTES }, (_, at) => (short[at] ?? 0) ^ by);
    this.#inner = this.#stateAfterBlock(padded(0x36));
    this.#outer = this.#stateAfterBlock(padded(0x5c));
  }

  /** Returns the MAC of `message`, which has at most {@linkcode MAX_MAC_INPUT_BYTES} bytes. */
  of(message: Uint8Array): Uint8Array {
    const state = this.#compute(message);
    const mac = Buffer.alloc(MAC_BYTES);
    for (let word = 0; word < MAC_BYTES / 4; word++) mac.writeInt32BE(state[word]!, word * 4);
    return mac;
  }

  /** Returns true if `mac` is that of `message`. Runs in constant time. */
  verify(message: Uint8Array, mac: Uint8Array): boolean {
    if (mac.length !== MAC_BYTES) return false;
    const state = this.#compute(message);
    let differs = 0;
    for (let at = 0; at < MAC_BYTES; at++) differs |= (state[at >> 2]! >>> (24 - 8 * (at & 3)) & 0xff) ^ mac[at]!;
    return differs === 0;
  }

  #compute(message: Uint8Array): Int32Array {
    if (message.length > MAX_MAC_INPUT_BYTES) {
      throw new RangeError(`internal error: can't sign ${message.length} bytes; the limit is ${MAX_MAC_INPUT_BYTES}`);
    }
    const words = this.#words;
    words.fill(0, 0, 16);
    for (let at = 0; at < message.length; at++) words[at >> 2]! |= message[at]! << (24 - 8 * (at & 3));
    this.#pad(message.length);
    this.#state.set(this.#inner);
    this.#compress();
    words.set(this.#state);
    words.fill(0, 8, 16);
    this.#pad(32);
    this.#state.set(this.#outer);
    this.#compress();
    return this.#state;
  }

  /** Adds the SHA-256 padding to a message of `length` bytes that follows one whole block. */
  #pad(length: number): void {
    this.#words[length >> 2]! |= 0x80 << (24 - 8 * (length & 3));
    this.#words[15] = (BLOCK_BYTES + length) * 8;
  }

  #stateAfterBlock(block: Uint8Array): Int32Array {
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
const INCARNATION_AT: number = MAGIC.length + NAME_BYTES;
const INCARNATION_BYTES = 8;
const NUMBER_AT: number = INCARNATION_AT + INCARNATION_BYTES;
const SIGNED_BYTES: number = NUMBER_AT + 8;

/** The size of a packet's header. */
export const HEADER_BYTES: number = SIGNED_BYTES + MAC_BYTES;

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
export type RejectReason = "shape" | "key" | "repeated" | "crowded";

/** A packet whose header the filter has accepted. */
export interface AcceptedPacket {
  /** The sender; undefined if it has the key but is not a configured server. */
  from: string | undefined;
  /** The cluster key with which the header was signed, and therefore the body too. */
  key: Uint8Array;
  body: Uint8Array;
  /** True if the packet has already come over another path. */
  isDuplicate: boolean;
  /** True if the sender is known to be alive. */
  proven: boolean;
  incarnation: string;
  number: number;
  path: number;
}

interface KnownSender {
  name: string;
  /** The incarnation that is proven to be the current one; null until there is one. */
  incarnation: string | null;
  seen: ReplayWindow;
  seenOn: Map<number, ReplayWindow>;
  unproven: UnprovenIncarnations;
  unnumbered: TokenBucket;
}

/** Adds headers to one server's outgoing packets, and checks those of incoming packets. */
export class PacketFilter {
  readonly #hmacs = new Map<Uint8Array, ShortHmac>();
  readonly #incarnation = randomBytes(INCARNATION_BYTES);
  readonly #known = new Map<string, KnownSender>();
  readonly #unknown = new TokenBucket(UNPROVEN_RATE.perSecond, UNPROVEN_RATE.atOnce);
  readonly #me: Buffer;
  /** The buffer for the MAC's input: the header and the receiver's name. */
  readonly #macInput = Buffer.alloc(SIGNED_BYTES + NAME_BYTES);
  readonly #names = new Map<string, Buffer>();
  #number = 0;

  constructor(
    private readonly cluster: string,
    private readonly me: string,
    peers: Iterable<string>,
    private readonly keys: Pick<KeyRing, "for" | "accepted">,
  ) {
    this.#me = this.#nameHash(me);
    this.addPeers(peers);
  }

  /** Adds these servers to the known senders. */
  addPeers(peers: Iterable<string>): void {
    for (const name of peers) {
      const of = this.#nameHash(name).toString("latin1");
      if (this.#known.has(of)) continue;
      const unnumbered = new TokenBucket(UNNUMBERED_RATE.perSecond, UNNUMBERED_RATE.atOnce);
      this.#known.set(of, {
        name,
        incarnation: null,
        ...emptyWindows(),
        unproven: new UnprovenIncarnations(),
        unnumbered,
      });
    }
  }

  /** Returns `body` with a header for the server `to`. */
  wrap(to: string, body: Uint8Array, number = ++this.#number): Buffer {
    const packet = Buffer.alloc(HEADER_BYTES + body.length);
    MAGIC.copy(packet);
    this.#me.copy(packet, MAGIC.length);
    this.#incarnation.copy(packet, INCARNATION_AT);
    packet.writeBigUInt64BE(BigInt(number), NUMBER_AT);
    packet.copy(this.#macInput, 0, 0, SIGNED_BYTES);
    this.#nameHash(to).copy(this.#macInput, SIGNED_BYTES);
    packet.set(this.#hmacFor(this.keys.for(to)).of(this.#macInput), SIGNED_BYTES);
    packet.set(body, HEADER_BYTES);
    return packet;
  }

  /** Checks the header of a packet that came over `path`. `nowMs` never goes back. */
  check(packet: Uint8Array, path: number, nowMs: number): AcceptedPacket | RejectReason {
    if (packet.length <= HEADER_BYTES || MAGIC.some((byte, at) => packet[at] !== byte)) return "shape";
    const bytes = Buffer.from(packet.buffer, packet.byteOffset, packet.byteLength);
    const number = bytes.readUInt32BE(NUMBER_AT) * 2 ** 32 + bytes.readUInt32BE(NUMBER_AT + 4);
    if (number > MAX_COUNT) return "shape";
    const known = this.#known.get(bytes.toString("latin1", MAGIC.length, INCARNATION_AT));
    const incarnation = bytes.toString("latin1", INCARNATION_AT, NUMBER_AT);
    const proven = known !== undefined && known.incarnation === incarnation;
    // This is safe before the MAC check: forging a sequence number that was seen only gets the packet dropped.
    if (number === UNNUMBERED ? !proven : proven && known.seenOn.get(path)?.has(number)) return "repeated";
    bytes.copy(this.#macInput, 0, 0, SIGNED_BYTES);
    this.#me.copy(this.#macInput, SIGNED_BYTES);
    const mac = bytes.subarray(SIGNED_BYTES, HEADER_BYTES);
    const key = this.keys.accepted.find((one) => this.#hmacFor(one).verify(this.#macInput, mac));
    if (key === undefined) return "key";
    if (!proven && !(known ? known.unproven.takeTurn(incarnation, nowMs) : this.#unknown.take(nowMs))) return "crowded";
    if (number === UNNUMBERED && !known?.unnumbered.take(nowMs)) return "crowded";
    const isDuplicate = proven && known.seen.has(number);
    return {
      from: known?.name,
      key,
      body: bytes.subarray(HEADER_BYTES),
      isDuplicate,
      proven,
      incarnation,
      number,
      path,
    };
  }

  /**
   * Records a packet whose body was valid, so that it is not accepted again. Returns false, and records nothing, if the
   * sender's incarnation is not proven yet.
   */
  admit({ from, incarnation, number, path }: AcceptedPacket): boolean {
    const known = from === undefined ? undefined : this.#senderByName(from);
    if (known?.incarnation !== incarnation) return false;
    known.seen.add(number);
    let on = known.seenOn.get(path);
    if (!on) known.seenOn.set(path, on = new ReplayWindow());
    on.add(number);
    return true;
  }

  /**
   * Notes that this packet acknowledges what was just sent, which proves that its incarnation is the sender's current
   * one.
   */
  prove({ from, incarnation }: AcceptedPacket): void {
    const known = from === undefined ? undefined : this.#senderByName(from);
    if (!known || known.incarnation === incarnation) return;
    Object.assign(known, { incarnation, ...emptyWindows() });
    known.unproven.clear();
  }

  #hmacFor(key: Uint8Array): ShortHmac {
    let mac = this.#hmacs.get(key);
    if (!mac) this.#hmacs.set(key, mac = new ShortHmac(key));
    return mac;
  }

  #senderByName(name: string): KnownSender | undefined {
    return this.#known.get(this.#nameHash(name).toString("latin1"));
  }

  #nameHash(name: string): Buffer {
    let of = this.#names.get(name);
    if (!of) {
      of = createHash("sha256").update(`${this.cluster}\0${name}`).digest().subarray(0, NAME_BYTES);
      this.#names.set(name, of);
    }
    return of;
  }
}

function emptyWindows(): Pick<KnownSender, "seen" | "seenOn"> {
  return { seen: new ReplayWindow(), seenOn: new Map() };
}

/** Remembers which of the latest numbers were seen. Older numbers count as seen. */
class ReplayWindow {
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
