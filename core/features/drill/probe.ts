/**
 * Checks from here, every 100 ms, whether clients are served: by a TCP connection, an HTTP request or a program.
 *
 * @module
 */
import { every } from "../../base/callbacks.ts";
import { directRequest } from "../../base/direct_request.ts";
import { exec } from "../../os/exec.ts";
import { tcpConnect } from "../../plugin/tcp.ts";
import { UsageError } from "../../cli/command.ts";
import type { Check } from "./measured_outage.ts";

/** The time between two checks, and the time that each has. In milliseconds. */
const EVERY_MS = 100;
const CHECK_MS = 1_000;
/** Checks that have no answer yet go on beside the next ones, so that the end of an outage is seen at once. */
const AT_ONCE = CHECK_MS / EVERY_MS;

/** Resolves if the client was served, and rejects otherwise. */
type Ask = (signal: AbortSignal) => Promise<unknown>;

/** Returns what `--probe` asks for. Throws a {@linkcode UsageError}. */
function askOf(text: string): Ask {
  const [, host, port] = /^tcp:\[?([^\s\]]+?)\]?:(\d+)$/.exec(text) ?? [];
  if (host !== undefined && Number(port) >= 1 && Number(port) <= 65_535) {
    return (signal) => tcpConnect(host, Number(port), signal);
  }
  if (/^https?:/.test(text) && URL.canParse(text)) return (signal) => request(text, signal);
  const [program = "", ...args] = text.trim().split(/\s+/);
  if (program === "" || /^(?:tcp|https?):/.test(program)) {
    throw new UsageError(`--probe ${text}: use a form like tcp:10.1.0.20:5432, http://10.1.0.20/ or /opt/probe.sh`);
  }
  return async (signal) => {
    const { status } = await exec([program, ...args], { signal });
    if (status !== 0) throw new Error(`${program} exited with status ${status}`);
  };
}

async function request(url: string, signal: AbortSignal): Promise<void> {
  await new Promise<void>((resolve, reject) => {
    const asked = directRequest(url, { method: "GET", signal }, (response) => {
      const { statusCode = 0 } = response;
      response.on("error", reject);
      response.resume();
      if (statusCode >= 200 && statusCode < 400) resolve();
      else reject(new Error(`the response has HTTP status ${statusCode}`));
    });
    asked.on("error", reject);
    asked.end();
  });
}

/** A probe. */
export class Probe {
  readonly #ask: Ask;
  readonly #checks: Check[] = [];
  readonly #open = new Set<Promise<void>>();
  readonly #end = new AbortController();
  #timer: ReturnType<typeof setInterval> | undefined;
  /** Why the latest check that failed did so. */
  said = "";

  /** Throws a {@linkcode UsageError} if `text` is no probe. */
  constructor(readonly text: string) {
    this.#ask = askOf(text);
  }

  /** Returns the checks that have ended, in the order in which they started. */
  get checks(): Check[] {
    return this.#checks.toSorted((a, b) => a.startedMs - b.startedMs);
  }

  /** Returns whether the latest check that has ended was served, and began at `sinceMs` or later. */
  servedSince(sinceMs: number): boolean {
    const latest = this.checks.at(-1);
    return latest !== undefined && latest.served && latest.startedMs >= sinceMs;
  }

  /** Checks once, and from now on. Resolves with true if the client was served. */
  async start(): Promise<boolean> {
    const first = this.#look();
    this.#timer = every("a probe", EVERY_MS, () => {
      if (this.#open.size < AT_ONCE) void this.#look();
    });
    await first;
    return this.#checks[0]!.served;
  }

  /** Ends the probe. Resolves when its last checks have ended; `atOnce` ends these too, with their programs. */
  async stop(atOnce = false): Promise<void> {
    clearInterval(this.#timer);
    if (atOnce) this.#end.abort();
    await Promise.all(this.#open);
  }

  #look(): Promise<void> {
    const look = this.#check().finally(() => this.#open.delete(look));
    this.#open.add(look);
    return look;
  }

  async #check(): Promise<void> {
    const startedMs = performance.now();
    let served = true;
    try {
      await this.#ask(AbortSignal.any([AbortSignal.timeout(CHECK_MS), this.#end.signal]));
    } catch (thrown) {
      served = false;
      this.said = thrown instanceof Error ? thrown.message : String(thrown);
    }
    this.#checks.push({ startedMs, endedMs: performance.now(), served });
  }
}
