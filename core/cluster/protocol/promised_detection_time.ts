/**
 * How long this server, as a voter, promises to wait for a silent active server (a holder) before it votes for another.
 * The promise is part of its heartbeats. A holder counts only voters that wait at least as long as it may keep running.
 * So servers with different timing configurations never form a majority that could grant a group too soon.
 *
 * A promise outlives the configuration under which it was made. A server that restarts with a shorter detection time
 * first waits the previous one once more. A server to which a vote is transferred waits as long as the vote's previous
 * owner did.
 *
 * ## Late acknowledgements
 *
 * A tie-breaker never overrides a reachable standby, so it confirms the active server's lease no further than that
 * standby does (`tie_breaker.ts`). If the standby's acknowledgements take longer than a lease, because its CPU or a
 * link is slow, a healthy active server would lose its lease repeatedly. So with a tie-breaker, a server that sees late
 * acknowledgements waits longer for silent servers, by at least as much as the acknowledgements exceed a lease. It
 * announces this in its heartbeats, and the active server may rely on it (`extraLeaseMs` in `timing.ts`).
 *
 * Let server X announce that it waits `e` longer than the detection time, in a heartbeat that acknowledges one that
 * active server A sent at time `s`.
 *
 * 1. X accepted A's heartbeat at `s` or later. X counts A's silence from `e` after the latest heartbeat that it
 *    accepted (`Peers`). So on its own clock, X neither grants nor claims the group before `s + e + detectionMs`.
 * 2. The tie-breaker confirms A up to `s + e` at most, less the clock drift. By the inequality in `timing.ts`, all of
 *    A's resources are down before the time in step 1.
 * 3. A restart does not shorten this wait. X announces `e` only once it is persisted. After a start, X treats every
 *    server as if its heartbeat had just arrived, and waits that much longer for it.
 * 4. X stops announcing `e` before it shortens its wait. For heartbeats accepted until then, the silence still counts
 *    from `e` later.
 *
 * The delay is symmetric: a round trip takes as long for one server as for the other. So each server measures it
 * itself, and none has to request a longer wait.
 *
 * @module
 */
import type { LocalContext } from "../local_context.ts";
import { info } from "../reasons.ts";
import { LOST_HEARTBEATS, MAX_DETECTION_MS, worstConfirmationMs } from "../timing.ts";

/** The largest extension of the detection time because of late acknowledgements, in detection times. */
const LONGEST_EXTENSION = 2;
/** An extension ends after this time without late acknowledgements, in detection times. */
const PROMPT_DETECTION_TIMES = 2;

/** How late a server's acknowledgements are. They count as late once a brief partition or stall can't explain them. */
interface AckDelay {
  /**
   * The delay of the latest late acknowledgement: the age of the previously acknowledged heartbeat when it arrived.
   * Infinity if there was none.
   */
  tookMs: number;
  /** When the current series of slow acknowledgements began; Infinity if the latest one was prompt. */
  sinceMs: number;
  /** When they last counted as late. */
  lateMs: number;
}

/** The volatile state. The longest promise is in the durable state. */
export interface PromisedDetectionTimeState {
  /** An earlier promise may be binding until this time. */
  bindsUntilMs: number;
  /** How much longer than its detection time this server waits, because acknowledgements are late. */
  lateByMs: number;
  /** When an acknowledgement was last late. */
  lateMs: number;
  /** Server -> how late its acknowledgements are. A server without an entry is prompt. */
  answers: Map<string, AckDelay>;
}

/** Returns the state at the agent's start, and records the configured detection time as a promise. */
export function newPromisedDetectionTime(local: LocalContext): PromisedDetectionTimeState {
  const { startedMs, durable, spec: { tieBreaker, timing } } = local;
  // Assume that acknowledgements that were late before a restart are still late.
  const lateByMs = tieBreaker
    ? Math.max(0, Math.min(durable.detectionMs - timing.detectionMs, maxExtensionMs(local)))
    : 0;
  const state = {
    bindsUntilMs: startedMs + durable.detectionMs,
    lateByMs,
    lateMs: lateByMs > 0 ? startedMs : -Infinity,
    answers: new Map(),
  };
  if (timing.detectionMs > durable.detectionMs) {
    durable.detectionMs = timing.detectionMs;
    local.markDirty();
  }
  return state;
}

/** Returns the largest extension. Other servers would reject a promise longer than `MAX_DETECTION_MS`. */
function maxExtensionMs({ spec: { timing: { detectionMs } } }: LocalContext): number {
  return Math.min(LONGEST_EXTENSION * detectionMs, MAX_DETECTION_MS - detectionMs);
}

/** The promises of one server. */
export class PromisedDetectionTime {
  constructor(private readonly state: PromisedDetectionTimeState, private readonly local: LocalContext) {}

  /** By how much the promises made so far exceed this server's configured detection time. */
  get excessMs(): number {
    return Math.max(0, this.local.durable.detectionMs - this.#configuredMs);
  }

  /** How much longer than the detection time this server waits after a heartbeat that arrives now. */
  get lateByMs(): number {
    return this.state.lateByMs;
  }

  /** How long this server waits in total after a heartbeat that arrives now. */
  get waitsMs(): number {
    return this.#configuredMs + this.state.lateByMs;
  }

  /** Applies a changed detection time. Returns whether an earlier promise is longer. */
  retime(): boolean {
    this.inherit(this.local.durable.detectionMs);
    if (this.waitsMs > this.local.durable.detectionMs) this.#recordPromise(this.waitsMs);
    return this.excessMs > 0;
  }

  /** Takes over the promises of another server, whose `detectionMs` counts from now. */
  inherit(detectionMs: number): void {
    this.state.bindsUntilMs = Math.max(this.state.bindsUntilMs, this.local.nowMs + detectionMs);
    if (detectionMs > this.local.durable.detectionMs) this.#recordPromise(detectionMs);
  }

  /**
   * Records that `server` has acknowledged a newer heartbeat. The one that it had acknowledged before was sent `tookMs`
   * ago.
   */
  recordAck(server: string, tookMs: number): void {
    const { nowMs, spec: { tieBreaker, timing } } = this.local;
    // Only a tie-breaker's vote depends on the acknowledgements of each single server.
    if (!tieBreaker) return;
    const { answers } = this.state;
    const before = answers.get(server);
    // The acknowledgement is prompt, or its delay is unknown (Infinity), as for the first one after an agent's start.
    if (tookMs <= worstConfirmationMs(timing) || tookMs === Infinity) {
      if (this.lateAckAgeMs(server) === undefined) answers.delete(server);
      else if (before) before.sinceMs = Infinity;
      return;
    }
    const sinceMs = Math.min(before?.sinceMs ?? Infinity, nowMs);
    // Slow acknowledgements count as late only once they have lasted a while. Right after a partition or a stall they
    // are normal, because the first heartbeats acknowledge what was sent before it.
    const late = nowMs - sinceMs >= LOST_HEARTBEATS * timing.intervalMs;
    if (!late) {
      answers.set(server, { tookMs: before?.tookMs ?? Infinity, sinceMs, lateMs: before?.lateMs ?? -Infinity });
    } else {
      // A larger value would not lengthen the wait any further.
      const capMs = worstConfirmationMs(timing) + maxExtensionMs(this.local);
      answers.set(server, { tookMs: Math.round(Math.min(tookMs, capMs)), sinceMs, lateMs: nowMs });
      this.#extendWait(server, Math.min(tookMs, before?.tookMs ?? Infinity));
    }
  }

  /** Lengthens this server's wait by as much as an acknowledgement that took `tookMs` needs. */
  #extendWait(peer: string, tookMs: number): void {
    const { me, nowMs, spec: { timing } } = this.local;
    this.state.lateMs = nowMs;
    // Round up to whole leases, so that the promise seldom changes. A lease keeps its slack for lost heartbeats.
    const extraLeases = Math.ceil((tookMs - worstConfirmationMs(timing)) / timing.leaseMs);
    const lateByMs = Math.min(extraLeases * timing.leaseMs, maxExtensionMs(this.local));
    if (lateByMs <= this.state.lateByMs) return;
    this.state.lateByMs = lateByMs;
    if (this.waitsMs > this.local.durable.detectionMs) this.#recordPromise(this.waitsMs);
    this.local.log(info({ kind: "peer-late", me, peer, tookMs: Math.round(tookMs), detectionMs: this.waitsMs }));
  }

  /** Returns the age of the heartbeats that `server` acknowledges, if it is late; undefined if it is prompt. */
  lateAckAgeMs(server: string): number | undefined {
    const delay = this.state.answers.get(server);
    if (!delay || this.local.nowMs - delay.lateMs >= this.#configuredMs) return undefined;
    return delay.tookMs;
  }

  /** Drops promises that are no longer binding. */
  expirePromises(): void {
    const { nowMs, durable } = this.local;
    if (this.state.lateByMs > 0) {
      this.state.bindsUntilMs = Math.max(this.state.bindsUntilMs, nowMs + durable.detectionMs);
      if (nowMs - this.state.lateMs >= PROMPT_DETECTION_TIMES * this.#configuredMs) {
        this.state.lateByMs = 0;
        this.state.lateMs = -Infinity;
      }
    }
    if (this.excessMs > 0 && nowMs >= this.state.bindsUntilMs) this.#recordPromise(this.#configuredMs);
  }

  get #configuredMs(): number {
    return this.local.spec.timing.detectionMs;
  }

  #recordPromise(detectionMs: number): void {
    this.local.durable.detectionMs = detectionMs;
    this.local.markDirty();
  }
}
