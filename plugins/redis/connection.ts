/**
 * One connection to Redis, with one command in flight at a time. Baton needs only a few small RESP2 replies, and must
 * never have a command queued or replayed, as client libraries do after a reconnection.
 *
 * @module
 */
import { Buffer } from "node:buffer";
import { connect, type Socket } from "node:net";
import { until } from "../../core/base/deadline.ts";
import { Fault, FAULT_CODES } from "../../core/base/fault.ts";
import { sharedLookup } from "../../core/base/resolver.ts";
import { confirmStart } from "../../core/base/stalls.ts";
import type { Symptom } from "../../core/base/symptom.ts";
import { socketFault } from "../../core/plugin/http.ts";

const MAX_REPLY_BYTES = 256 * 1024;
const ERRORS: readonly (readonly [RegExp, Symptom])[] = [
  [/^LOADING /, "starting"],
  [/^(BUSY |ERR max number of clients)/, "overloaded"],
  [/^(NOAUTH|WRONGPASS|NOPERM|DENIED|ERR AUTH) /, "login-refused"],
];

/** An error reply. Unlike other faults, it shows that Redis is responding. */
export class ErrorReply extends Fault {}

export class Connection {
  readonly #socket: Socket;
  readonly #failed = new AbortController();
  #received = Buffer.alloc(0);
  #wake = (): void => {};
  #password: string | undefined;

  constructor(host: string, port: number, private readonly label: string) {
    this.#socket = connect({ host, port, lookup: sharedLookup, noDelay: true })
      .on("data", (chunk: Buffer) => {
        this.#received = Buffer.concat([this.#received, chunk]);
        if (this.#received.length > MAX_REPLY_BYTES) this.#fail(this.#invalid());
        this.#wake();
      })
      .on("error", (error) => this.#fail(socketFault(label, error)))
      .on("close", () => this.close());
    this.#socket.unref();
  }

  get isOpen(): boolean {
    return !this.#failed.signal.aborted;
  }

  async logIn(signal: AbortSignal, user: string | undefined, password: string): Promise<void> {
    this.#password = password;
    await this.send(signal, "AUTH", ...user === undefined ? [] : [user], password);
  }

  /** Returns the reply as text: empty for null, and the last element of an array. */
  async send(signal: AbortSignal, ...words: string[]): Promise<string> {
    confirmStart(signal);
    const encoded = words.map((word) => `$${Buffer.byteLength(word)}\r\n${word}\r\n`);
    if (this.isOpen) this.#socket.write(`*${words.length}\r\n${encoded.join("")}`);
    try {
      return await this.#reply(signal);
    } catch (error) {
      // A late reply would be taken for that of the next command.
      if (!(error instanceof ErrorReply)) this.close();
      throw error;
    }
  }

  close(): void {
    this.#fail(new Fault(FAULT_CODES.requestFailed, `${this.label} closed the connection`, { symptom: "unreachable" }));
  }

  #fail(fault: Fault): void {
    this.#failed.abort(fault);
    this.#socket.destroy();
    this.#wake();
  }

  #invalid(): Fault {
    return new Fault(FAULT_CODES.requestFailed, `${this.label} sent an invalid reply`, { symptom: "answer-wrong" });
  }

  async #reply(signal: AbortSignal): Promise<string> {
    let text = "";
    for (let left = 1; left > 0; left--) {
      while (!this.#received.includes("\r\n")) await this.#more(signal);
      const line = this.#take(this.#received.indexOf("\r\n"));
      text = line.slice(1);
      if (line[0] === "-") throw this.#errorReply(text);
      if (line[0] === "+" || line[0] === ":") continue;
      if (!/^(\$(-1|\d+)|\*\d)$/.test(line)) throw this.#invalid();
      const length = Number(text);
      text = "";
      if (line[0] === "*") left += length;
      else if (length >= 0) {
        while (this.#received.length < length + 2) await this.#more(signal);
        text = this.#take(length);
      }
    }
    return text;
  }

  #errorReply(text: string): ErrorReply {
    const symptom = ERRORS.find(([pattern]) => pattern.test(text))?.[1] ?? "answer-wrong";
    // Redis quotes the arguments of a command that it does not know, possibly truncated.
    const [short = ""] = text.split(", with args");
    const shown = this.#password === undefined ? short : short.replaceAll(this.#password, "(secret)");
    return new ErrorReply(FAULT_CODES.requestFailed, `${this.label}: ${shown.slice(0, 160)}`, { symptom });
  }

  #take(length: number): string {
    const text = this.#received.toString("utf8", 0, length);
    this.#received = this.#received.subarray(length + 2);
    return text;
  }

  #more(signal: AbortSignal): Promise<void> {
    this.#failed.signal.throwIfAborted();
    return until(new Promise<void>((resolve) => this.#wake = resolve), signal);
  }
}
