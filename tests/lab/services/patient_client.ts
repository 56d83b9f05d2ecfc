/**
 * A client like most applications: each request has a connection of its own, waits for up to 30 s, and is never
 * repeated. An outage that only delays requests costs it nothing.
 *
 * @module
 */
import { connectTcp } from "../../../core/base/connect.ts";
import { ask } from "../../kit/ask.ts";
import type { Pace } from "./client.ts";
import type { Protocol } from "./protocols.ts";

const REQUEST_TIMEOUT_MS = 30_000;
/** It sends one request for every so many requests of the measuring client. */
const THINNING = 5;

/** The client. It begins at once. */
export class PatientClient implements Disposable {
  readonly #requests: Promise<boolean>[] = [];
  readonly #timer: ReturnType<typeof setInterval>;
  readonly #ended = new AbortController();

  constructor(private readonly address: string, private readonly protocol: Protocol, { pauseMs }: Pace) {
    this.#timer = setInterval(() => this.#requests.push(this.#request().catch(() => false)), THINNING * pauseMs);
  }

  /** Sends no more requests, and waits for those that are pending. Returns how many have failed. */
  async end(): Promise<number> {
    clearInterval(this.#timer);
    return (await Promise.all(this.#requests)).filter((served) => !served).length;
  }

  [Symbol.dispose](): void {
    clearInterval(this.#timer);
    this.#ended.abort();
  }

  async #request(): Promise<boolean> {
    const { port, request, served, refused } = this.protocol;
    const untilMs = performance.now() + REQUEST_TIMEOUT_MS;
    const signal = AbortSignal.any([this.#ended.signal, AbortSignal.timeout(REQUEST_TIMEOUT_MS)]);
    using connection = await connectTcp(this.address, port, signal);
    return served.test(await ask(connection, request(0), [served, refused], untilMs - performance.now()));
  }
}
