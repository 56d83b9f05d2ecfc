/**
 * The probe of `baton drill`: checks every 100 ms from this machine whether the service responds, with a TCP
 * connection, an HTTP request or a program.
 *
 * @module
 */
import { every } from "../../base/callbacks.ts";
import { directRequest } from "../../base/direct_request.ts";
import { exec } from "../../os/exec.ts";
import { tcpConnect } from "../../plugin/tcp.ts";
import { UsageError } from "../../cli/command.ts";
import type { Check } from "./measured_outage.ts";

const CHECK_INTERVAL_MS = 100;
const CHECK_TIMEOUT_MS = 1_000;
/** Pending checks overlap with the next ones, so that the end of an outage is seen immediately. */
const MAX_CONCURRENT_CHECKS = CHECK_TIMEOUT_MS / CHECK_INTERVAL_MS;

/** One check. Resolves if the service responded, and rejects otherwise. */
type CheckFunction = (signal: AbortSignal) => Promise<unknown>;

/** Parses the value of `--probe`. Throws a {@linkcode UsageError}. */
function parseProbe(text: string): CheckFunction {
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
    const outgoing = directRequest(url, { method: "GET", signal }, (response) => {
      const { statusCode = 0 } = response;
      response.on("error", reject);
      response.resume();
      if (statusCode >= 200 && statusCode < 400) resolve();
      else reject(new Error(`the response has HTTP status ${statusCode}`));
    });
    outgoing.on("error", reject);
    outgoing.end();
  });
}

/** Checks a service periodically, and keeps the results. */
export class Probe {
  readonly #checkService: CheckFunction;
  readonly #checks: Check[] = [];
  readonly #pending = new Set<Promise<void>>();
  readonly #end = new AbortController();
  #timer: ReturnType<typeof setInterval> | undefined;
  /** The error of the latest failed check. */
  lastError = "";

  /** Throws a {@linkcode UsageError} if `text` is not a valid probe. */
  constructor(readonly text: string) {
    this.#checkService = parseProbe(text);
  }

  /** Returns the completed checks, sorted by their start. */
  get checks(): Check[] {
    return this.#checks.toSorted((a, b) => a.startedMs - b.startedMs);
  }

  /** Returns whether the latest completed check succeeded, and began at `sinceMs` or later. */
  servedSince(sinceMs: number): boolean {
    const latest = this.checks.at(-1);
    return latest !== undefined && latest.served && latest.startedMs >= sinceMs;
  }

  /** Starts the periodic checks. Resolves with whether the first one succeeded. */
  async start(): Promise<boolean> {
    const first = this.#startCheck();
    this.#timer = every("a probe", CHECK_INTERVAL_MS, () => {
      if (this.#pending.size < MAX_CONCURRENT_CHECKS) void this.#startCheck();
    });
    await first;
    return this.#checks[0]!.served;
  }

  /** Stops the probe, and waits for the pending checks. `atOnce` aborts them, and kills their programs. */
  async stop(atOnce = false): Promise<void> {
    clearInterval(this.#timer);
    if (atOnce) this.#end.abort();
    await Promise.all(this.#pending);
  }

  #startCheck(): Promise<void> {
    const check = this.#check().finally(() => this.#pending.delete(check));
    this.#pending.add(check);
    return check;
  }

  async #check(): Promise<void> {
    const startedMs = performance.now();
    let served = true;
    try {
      await this.#checkService(AbortSignal.any([AbortSignal.timeout(CHECK_TIMEOUT_MS), this.#end.signal]));
    } catch (thrown) {
      served = false;
      this.lastError = thrown instanceof Error ? thrown.message : String(thrown);
    }
    this.#checks.push({ startedMs, endedMs: performance.now(), served });
  }
}
