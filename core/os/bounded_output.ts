import { atMost } from "../base/deadline.ts";
import { consoleText } from "./windows/win32/texts.ts";

/** Most bytes that are kept from the beginning of a stream. */
export const MAX_OUTPUT_BYTES = 64 * 1024;

/** Bytes that are also kept from its end. */
const TAIL_BYTES = 4 * 1024;
/** Lines that are reported from that end. */
const LAST_LINES = 5;
/** The most that a pause of this process takes from a grace, in milliseconds. */
const STEP_MS = 20;

/** Reads a pipe to its end, so that the writer never blocks, and keeps the first 64 KiB. */
export class BoundedOutput {
  readonly #reader: ReadableStreamDefaultReader<Uint8Array>;
  readonly #kept = new Uint8Array(MAX_OUTPUT_BYTES);
  #length = 0;
  #tail: Uint8Array = new Uint8Array(0);
  #left = false;
  readonly #done: Promise<void>;
  /** True when the stream had more than was kept. */
  truncated = false;

  constructor(stream: ReadableStream<Uint8Array>) {
    this.#reader = stream.getReader();
    this.#done = this.#read();
  }

  async #read(): Promise<void> {
    try {
      for (;;) {
        const { done, value } = await this.#reader.read();
        if (done) return;
        if (this.#left) continue;
        this.#tail = tailOf(this.#tail, value);
        const kept = value.subarray(0, MAX_OUTPUT_BYTES - this.#length);
        this.#kept.set(kept, this.#length);
        this.#length += kept.length;
        if (kept.length < value.length) this.truncated = true;
      }
    } catch {
      // A broken pipe counts as ended.
    }
  }

  /**
   * Waits for the end of the stream for `graceMs` milliseconds in which this process runs. Returns false when it is
   * still open.
   */
  async ended(graceMs: number): Promise<boolean> {
    // After a pause of this process, one long timer would fire before the pipe is read, and the output would be lost.
    for (let leftMs = graceMs; leftMs > 0; leftMs -= STEP_MS) {
      if (await atMost(Math.min(STEP_MS, leftMs), this.#done)) return true;
    }
    return false;
  }

  /** Closes the stream. A program that still writes gets a broken pipe. */
  async close(): Promise<void> {
    await this.#reader.cancel().catch(() => {});
    await this.#done;
  }

  /** Continues to read for as long as somebody writes, and keeps nothing more. */
  leave(): void {
    this.#left = true;
  }

  /** Returns the kept output. A character that was cut at the limit becomes a replacement character. */
  text(): string {
    return textOf(this.#kept.subarray(0, this.#length));
  }

  /** Returns the last lines without empty ones. The first of them may be incomplete. */
  lastLines(): string[] {
    return textOf(this.#tail).split("\n").map((line) => line.trim()).filter((line) => line !== "")
      .slice(-LAST_LINES);
  }
}

function tailOf(before: Uint8Array, chunk: Uint8Array): Uint8Array {
  if (chunk.length >= TAIL_BYTES) return chunk.slice(-TAIL_BYTES);
  const kept = before.subarray(Math.max(0, before.length + chunk.length - TAIL_BYTES));
  const tail = new Uint8Array(kept.length + chunk.length);
  tail.set(kept);
  tail.set(chunk, kept.length);
  return tail;
}

function textOf(bytes: Uint8Array): string {
  return Deno.build.os === "windows" ? consoleText(bytes) : new TextDecoder().decode(bytes);
}
