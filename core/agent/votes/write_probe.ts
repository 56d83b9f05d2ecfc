/**
 * Tests periodically that the witness accepts writes. A healthy cluster only reads it, so a store that is full or
 * read-only would otherwise go unnoticed until a server fails and the other one needs the vote.
 *
 * Each server replaces one record of its own, under a key that no group can have. The engine never sees these requests,
 * and its own do not wait for them.
 *
 * @module
 */
import { bounded, elapsed, isTimeout } from "../../base/deadline.ts";
import { Fault } from "../../base/fault.ts";
import type { Obstacle } from "../../cluster/protocol/obstacle.ts";
import type { ClusterConfig, WitnessConfig } from "../../config/config.ts";
import type { Contexts } from "../contexts.ts";
import { failureDetailsOf } from "../fault_text.ts";

/** The longest time between two probes, in milliseconds. A shorter `preflight.interval` applies too. */
export const MAX_PROBE_INTERVAL_MS = 300_000;
/** The time to the first probe, and to the next after a failure, in milliseconds. */
const RETRY_INTERVAL_MS = 15_000;
/** A failure counts if it happens again after this delay, in milliseconds. */
const CONFIRM_DELAY_MS = 1_000;
/** A request may take this multiple of the witness's timeout, because a slow store still votes. */
const TIMEOUT_FACTOR = 4;
const TEXT = '{"probe":"Baton tests that it can write here"}';
/** The symptoms of a missing permission. */
const DENIED: readonly unknown[] = ["access-denied", "no-rights", "not-allowed"];

/** The parts of the agent that the probe uses. */
export interface WriteProbeParts {
  config(): Pick<ClusterConfig, "cluster" | "witness" | "preflight">;
  contexts: Pick<Contexts, "server" | "of">;
  /** Returns whether the witness answers the engine. */
  isReached(): boolean;
  /** Returns whether the latest write of a vote record was denied. */
  isVoteDenied(): boolean;
  signal: AbortSignal;
}

/** Returns whether a store has refused a request for lack of permission. */
export function isDenied(thrown: unknown): boolean {
  return DENIED.includes(failureDetailsOf(thrown).symptom) || (thrown as { denied?: unknown } | null)?.denied === true;
}

/** The write probe of one agent. */
export class WriteProbe {
  #found: readonly Obstacle[] = [];
  #running: Promise<void> | undefined;
  #probedMs = -Infinity;

  constructor(private readonly parts: WriteProbeParts) {}

  /** Returns the failure of the latest probe, if any, as a reason why this server might fail to take over. */
  obstacles(): readonly Obstacle[] {
    return this.#found;
  }

  /** Probes until the agent stops. */
  async run(): Promise<void> {
    const intervalMs = (): number =>
      Math.min(MAX_PROBE_INTERVAL_MS, this.parts.config().preflight.intervalMs || MAX_PROBE_INTERVAL_MS);
    while (await elapsed(Math.min(RETRY_INTERVAL_MS, intervalMs()), this.parts.signal)) {
      if (this.#found[0]?.kind === "write" || performance.now() - this.#probedMs >= intervalMs()) await this.probeNow();
    }
    await this.#running;
  }

  /** Probes at once, or joins the probe that is in flight. Never rejects. */
  probeNow(): Promise<void> {
    return this.#running ??= this.#probe().finally(() => this.#running = undefined);
  }

  async #probe(): Promise<void> {
    const { witness } = this.parts.config();
    // A witness that does not answer, or belongs to another cluster, is reported already.
    if (!witness || !this.parts.isReached()) return;
    let found = await this.#attempt(witness);
    if (found?.length !== 0) {
      if (!await elapsed(CONFIRM_DELAY_MS, this.parts.signal)) return;
      found = await this.#attempt(witness);
    }
    if (found === undefined || this.parts.signal.aborted) return;
    this.#found = found;
    this.#probedMs = performance.now();
  }

  /** Returns the failures that the attempt found (none on success), or undefined if it was inconclusive. */
  async #attempt({ name, options, plugin, timeoutMs }: WitnessConfig): Promise<Obstacle[] | undefined> {
    const { contexts, signal } = this.parts;
    const key = `${this.parts.config().cluster}/.probe-${contexts.server}`;
    const limitMs = TIMEOUT_FACTOR * timeoutMs;
    let isRead = false;
    try {
      const before = await bounded(
        signal,
        limitMs,
        (within) => plugin.read(contexts.of({ name, options }, within), key),
      );
      // A drop-in that ignores the key has returned a vote record.
      if (before !== null && before.text !== TEXT) {
        throw new Error(`the key ${key}, which Baton uses only to check write access, contains unexpected data`);
      }
      isRead = true;
      const written = await bounded(
        signal,
        limitMs,
        (within) => plugin.write(contexts.of({ name, options }, within), key, before?.version ?? null, TEXT),
      );
      return written === "conflict" ? undefined : [];
    } catch (thrown) {
      const isTransient = !isDenied(thrown) && (isTimeout(thrown) || (thrown instanceof Fault && thrown.uncertain));
      if (!isRead && (isTransient || !this.parts.isReached())) return undefined;
      // An access policy may allow only the vote records, and deny the probe's key.
      const fails = isDenied(thrown) ? this.parts.isVoteDenied() : isRead;
      const { code, message } = failureDetailsOf(thrown);
      return [{ kind: fails ? "write" : "write-untested", name, code, message }];
    }
  }
}
