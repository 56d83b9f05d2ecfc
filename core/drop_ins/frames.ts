/**
 * The framing of messages on the pipes between an agent and the host process of its drop-ins. A frame consists of a
 * head, the length of the JSON text in four bytes, and the text. The head of a host's frames is a random marker that
 * only that host and its agent know. It distinguishes frames from anything that plugins write to the host's standard
 * output.
 *
 * @module
 */

/** The maximum size of a message's JSON text. The agent's thread parses that much in a few milliseconds. */
export const MAX_FRAME_BYTES = 256 * 1024;
/** The length of the head of a host's messages, in bytes. */
export const HEAD_BYTES = 16;

const LENGTH_BYTES = 4;

function tooLong(bytes: number): RangeError {
  return new RangeError(
    `a message between the drop-in plugin and the agent has ${bytes} bytes; the limit is ${MAX_FRAME_BYTES} bytes`,
  );
}

/** Encodes a message. Throws a `RangeError` when it is too long. */
export function encodeFrame(message: unknown, head: Uint8Array = new Uint8Array(0)): Uint8Array {
  const text = new TextEncoder().encode(JSON.stringify(message));
  if (text.length > MAX_FRAME_BYTES) throw tooLong(text.length);
  const bytes = new Uint8Array(head.length + LENGTH_BYTES + text.length);
  bytes.set(head);
  new DataView(bytes.buffer).setUint32(head.length, text.length);
  bytes.set(text, head.length + LENGTH_BYTES);
  return bytes;
}

/** Extracts messages from a stream of bytes. */
export class FrameReader {
  #bytes: Uint8Array = new Uint8Array(0);

  /** `onStrayBytes` is called with the bytes between frames, which only a plugin can have written. */
  constructor(private readonly head: Uint8Array, private readonly onStrayBytes: (bytes: Uint8Array) => void) {}

  /** Returns the messages that are complete now. Throws when the stream can't be decoded. */
  *add(chunk: Uint8Array): Generator<unknown> {
    this.#bytes = joined(this.#bytes, chunk);
    for (;;) {
      const start = indexOf(this.#bytes, this.head);
      // A head may arrive in two parts.
      const strayEnd = start < 0 ? this.#bytes.length - partialMatchLength(this.#bytes, this.head) : start;
      if (strayEnd > 0) {
        this.onStrayBytes(this.#bytes.subarray(0, strayEnd));
        this.#bytes = this.#bytes.subarray(strayEnd);
      }
      if (start < 0) return;
      const from = this.head.length + LENGTH_BYTES;
      if (this.#bytes.length < from) return;
      const length = new DataView(this.#bytes.buffer, this.#bytes.byteOffset).getUint32(this.head.length);
      if (length > MAX_FRAME_BYTES) throw tooLong(length);
      if (this.#bytes.length < from + length) return;
      const text = new TextDecoder("utf-8", { fatal: true }).decode(this.#bytes.subarray(from, from + length));
      this.#bytes = this.#bytes.slice(from + length);
      yield JSON.parse(text);
    }
  }
}

function joined(a: Uint8Array, b: Uint8Array): Uint8Array {
  if (a.length === 0) return b;
  const bytes = new Uint8Array(a.length + b.length);
  bytes.set(a);
  bytes.set(b, a.length);
  return bytes;
}

/** Returns the index of `wanted`, or -1. */
function indexOf(bytes: Uint8Array, wanted: Uint8Array): number {
  const first = wanted[0];
  if (first === undefined) return bytes.length > 0 ? 0 : -1;
  for (let at = bytes.indexOf(first); at >= 0; at = bytes.indexOf(first, at + 1)) {
    if (at + wanted.length > bytes.length) return -1;
    if (wanted.every((byte, index) => bytes[at + index] === byte)) return at;
  }
  return -1;
}

/** Returns the number of bytes at the end that may be the beginning of `wanted`. */
function partialMatchLength(bytes: Uint8Array, wanted: Uint8Array): number {
  for (let length = Math.min(wanted.length - 1, bytes.length); length > 0; length--) {
    const from = bytes.length - length;
    if (wanted.subarray(0, length).every((byte, index) => bytes[from + index] === byte)) return length;
  }
  return 0;
}

/** A rate limiter with a fixed window. */
export class RateLimiter {
  #untilMs = 0;
  #sum = 0;

  constructor(private readonly limit: number, private readonly windowMs: number) {}

  /** Returns false when the amount exceeds the limit of the current window. */
  take(amount: number): boolean {
    const nowMs = performance.now();
    if (nowMs >= this.#untilMs) {
      this.#untilMs = nowMs + this.windowMs;
      this.#sum = 0;
    }
    this.#sum += amount;
    return this.#sum <= this.limit;
  }
}
