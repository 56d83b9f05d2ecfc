/**
 * The tie-breaker of network partition resolution: a **weak** vote. It says "you are not cut off", and may say so to
 * both sides of a partition at once. It promises one carrier as long as at most one side of a partition reaches it at
 * any moment.
 *
 * Therefore:
 *
 * - It only stands in for servers that are silent, or that say yes themselves and wait for their disk. It never decides
 *   against a server that can be heard.
 * - It supports a claim only after it has been reached without a gap for the whole detection time. A server that was
 *   cut off may reach the tie-breaker again a moment before it hears its peers. In the detection time it hears them, or
 *   the former carrier has stopped.
 * - A server that has restarted behind a link that lets nothing through to it can't be believed (`peers.ts`), but it is
 *   there. The tie-breaker does not stand in for it, and does not confirm a carrier that this server is about to
 *   replace.
 * - It does not stand in for a server that is there but not understood (`presence.ts`).
 *
 * ## A yes that waits for its disk
 *
 * X claims, and Y is heard with a yes to that claim, which is not yet on Y's disk (`disk.ts`). Y's vote does not count,
 * because a power loss would forget it. Until then Y hears X, and says no to every other claim of an earlier epoch. So
 * Y challenges X no more than a server that has said yes for good. That is why the tie-breaker stands in for Y after Y
 * has waited for longer than a disk may take.
 *
 * After a power loss Y is a server that has restarted. It counts X's silence from its own start, and takes over with
 * the tie-breaker only after X has been silent to it for the detection time. The rules for restarted servers apply to
 * it as they do where X took over from a silent Y.
 *
 * Two majorities still share a vote that is on a disk. Of n servers and the tie-breaker, a majority with the
 * tie-breaker has the votes of at least half of the servers for good, and one without it has more than half.
 *
 * ## After the end of a lease
 *
 * A machine that could not stop in time may stay on while a majority confirms that nobody else has the group
 * (`last_resort.ts`). The tie-breaker does not count there. It remembers nobody, so its earlier answer does not keep
 * the other side from claiming. And a network that is whole for a moment, too short for a heartbeat, lets both sides
 * reach it.
 *
 * ## How long an answer confirms a carrier
 *
 * If every other server was silent when the carrier asked, the answer confirms the latest heartbeat that the carrier
 * had *sent* by then. A silent server is off, or cut off in both directions. So it did not reach the tie-breaker when
 * the carrier asked, and must reach it for the detection time before it claims. The inequality of `timing.ts` holds
 * here unchanged.
 *
 * If another server was still heard, the answer confirms no more than that server has confirmed. That server may no
 * longer hear the carrier, and may reach the tie-breaker too. It counts the silence from the latest heartbeat that it
 * received, which is the one that it confirmed. The carrier may count up to there and no further, whatever it has sent
 * since, and whichever server falls silent afterwards.
 *
 * A server whose answers take longer than a lease would so end every lease, although it never takes over. Such a server
 * promises to wait longer for a silent one, and the carrier may count as much further
 * (`protocol/detection_promise.ts`). This holds for the tie-breaker only: a vote confirms what it has received, and no
 * more.
 *
 * For a claim, the detection time counts from the first answer, not from the question. While that question was under
 * way, the tie-breaker may have answered the other side once more. So the answer is the latest moment at which the
 * tie-breaker can have changed sides.
 *
 * @module
 */
import type { Local } from "../local.ts";
import type { Peers } from "../protocol/peers.ts";
import type { Presence } from "../protocol/presence.ts";
import { info, warning } from "../reasons.ts";
import type { Why } from "../reasons/why.ts";
import type { VoterSet } from "./voter_set.ts";
import { LOST_HEARTBEATS } from "../timing.ts";

/** The results of the questions to the tie-breaker. */
export interface TieBreakerState {
  /** When this server sent the latest question that was answered. */
  reachedMs: number;
  /** When this server sent its latest heartbeat before that question. The tie-breaker confirms a carrier up to then. */
  confirmedMs: number;
  /** When this server sent the heartbeats of the last lease time. */
  sentMs: number[];
  /** When the first answer of the current unbroken run came. */
  sinceMs: number;
  /** When the first answer came of the present run without a gap of a lease's time. */
  steadyMs: number;
  /** True if the latest question was answered; null before the first. */
  reached: boolean | null;
  message: string;
}

/** Returns the state before the first question. */
export function newTieBreaker(): TieBreakerState {
  return {
    reachedMs: -Infinity,
    confirmedMs: -Infinity,
    sentMs: [],
    sinceMs: Infinity,
    steadyMs: Infinity,
    reached: null,
    message: "not checked yet",
  };
}

/** The tie-breaker as this server has seen it. */
export class TieBreaker {
  constructor(
    private readonly state: TieBreakerState,
    private readonly local: Local,
    private readonly peers: Peers,
    private readonly voterSet: VoterSet,
    private readonly presence: Presence,
  ) {}

  /** When this server sent the latest question that was answered. */
  get reachedMs(): number {
    return this.state.reachedMs;
  }

  /** The time up to which the tie-breaker confirms a carrier. */
  get confirmedMs(): number {
    return this.state.confirmedMs;
  }

  /** Returns what the status shows. */
  view(): { reached: boolean | null; message: string } {
    return { reached: this.state.reached, message: this.state.message };
  }

  /** Notes that a heartbeat goes out now. */
  sent(): void {
    const { nowMs, spec: { timing } } = this.local;
    if (!this.local.spec.tieBreaker) return;
    while (this.state.sentMs.length > 0 && this.state.sentMs[0]! < nowMs - timing.leaseMs) this.state.sentMs.shift();
    this.state.sentMs.push(nowMs);
  }

  /**
   * From now on another tie-breaker is asked. It supports a claim only by its own answers. Groups that are carried stay
   * confirmed.
   */
  anew(): void {
    this.state.sinceMs = Infinity;
  }

  observe(startedMs: number, reached: boolean, message: string): void {
    if (!reached) this.state.sinceMs = Infinity;
    else {
      if (startedMs - this.state.reachedMs > this.local.spec.timing.leaseMs) this.state.steadyMs = this.local.nowMs;
      // A long time without a question (a pause of this server) is a gap too.
      if (this.state.sinceMs === Infinity || startedMs - this.state.reachedMs > this.local.spec.timing.leaseMs) {
        this.state.sinceMs = this.local.nowMs;
      }
      this.state.reachedMs = Math.max(this.state.reachedMs, startedMs);
      this.state.confirmedMs = Math.max(
        this.state.confirmedMs,
        this.state.sentMs.findLast((ms) => ms <= startedMs) ?? -Infinity,
      );
    }
    this.state.message = message;
    if (this.state.reached === reached) return;
    const again = this.state.reached !== null;
    this.state.reached = reached;
    if (reached) this.local.say(info({ kind: "tie-breaker-reached", again, message }));
    else this.local.say(warning({ kind: "tie-breaker-lost", failure: { message } }));
  }

  /** True if the tie-breaker confirms the groups that this server already carries. */
  get fresh(): boolean {
    return this.isReachedWithin(this.local.spec.timing.leaseMs);
  }

  /** Returns whether the tie-breaker confirms a group whose lease lasts `leaseMs`. */
  isReachedWithin(leaseMs: number): boolean {
    return this.local.spec.tieBreaker && this.local.nowMs - this.state.reachedMs < leaseMs &&
      this.#impatient() === undefined;
  }

  /**
   * Returns whether the tie-breaker has been reached since `ms`, a time on this server's clock, without a gap of a
   * lease's time.
   */
  isReachedSince(ms: number): boolean {
    return this.fresh && this.state.steadyMs <= ms;
  }

  /** Returns whether the tie-breaker has been reached for `waitMs`, as a claim needs it. */
  isSettled(waitMs: number): boolean {
    return this.fresh && this.local.nowMs - this.state.sinceMs >= waitMs;
  }

  /**
   * Returns why the tie-breaker does not support a claim of this server now, or undefined if it does. The servers in
   * `agreeing` have said yes themselves. `detectionMs`: the wait of the group.
   */
  refusal(
    agreeing: { has(server: string): boolean },
    detectionMs = this.local.spec.timing.detectionMs,
  ): Why | undefined {
    if (!this.local.spec.tieBreaker) return { kind: "no-tie-breaker" };
    const impatient = this.#impatient();
    if (impatient !== undefined) return { kind: "tie-breaker-other-times", server: impatient };
    if (!this.fresh) return { kind: "tie-breaker-lost" };
    const waiting = this.local.others.find((server) =>
      !agreeing.has(server) && !this.peers.left(server) && this.peers.silentMs(server) < detectionMs
    );
    if (waiting !== undefined) {
      const silentMs = Math.floor(this.peers.silentMs(waiting));
      return { kind: "tie-breaker-not-silent", server: waiting, silentMs, ofMs: detectionMs };
    }
    const knocking = this.local.others.find((server) => this.peers.knocking(server, detectionMs));
    if (knocking !== undefined) {
      return { kind: "tie-breaker-restarted", server: knocking, whom: this.local.me };
    }
    const obscure = this.#obscure(agreeing, detectionMs);
    if (obscure !== undefined) return obscure;
    // It has not answered yet since it was last missed, or since another one was set.
    const reachedMs = Math.max(0, this.local.nowMs - this.state.sinceMs);
    if (reachedMs >= detectionMs) return undefined;
    return { kind: "tie-breaker-new", forMs: Math.floor(reachedMs), ofMs: detectionMs };
  }

  /**
   * Finds a server that is there but not understood. If there is a fence, the fence waits for such a server
   * (`fencing.ts`).
   */
  #obscure(agreeing: { has(server: string): boolean }, waitMs: number): Why | undefined {
    if (this.local.spec.fence) return undefined;
    for (const server of this.local.others) {
      const unclear = agreeing.has(server) ? undefined : this.presence.there(server, waitMs);
      if (unclear !== undefined) return { kind: "tie-breaker-unclear", server, unclear };
    }
    return undefined;
  }

  /**
   * Returns the time up to which the tie-breaker may confirm. It does not stand in for a server that was still heard
   * when it was asked, so it confirms no more than that server did. A server that has just come back gets a lease's
   * time to confirm, counted from the first heartbeat that may have been lost.
   */
  speaksUntilMs(confirmed: ReadonlyMap<string, number>, leaseMs: number): number {
    const lostMs = LOST_HEARTBEATS * this.local.spec.timing.intervalMs;
    let untilMs = Infinity;
    for (const server of this.local.others) {
      // A server that knows that this one is there waits as long before it takes over as a server that confirms it.
      const confirmedMs = Math.max(confirmed.get(server) ?? -Infinity, this.peers.noticedMs(server));
      if (this.peers.left(server) || this.peers.overdue(server, this.state.reachedMs)) continue;
      untilMs = Math.min(untilMs, Math.max(confirmedMs, this.peers.heardSinceMs(server) - lostMs));
    }
    return Math.min(untilMs, this.#knockedAtMs(leaseMs));
  }

  /**
   * Returns the same limit for servers that have restarted and are not believed yet, because they hear nothing of this
   * server. Such a server counts the silence from its start, and its first heartbeats may have been lost.
   */
  #knockedAtMs(withinMs: number): number {
    const { leaseMs, intervalMs } = this.local.spec.timing;
    const lostMs = LOST_HEARTBEATS * intervalMs;
    let untilMs = Infinity;
    for (const server of this.local.others) {
      const knock = this.peers.knocking(server, withinMs);
      if (!knock || knock.latestMs - knock.sinceMs < leaseMs - 2 * lostMs) continue;
      untilMs = Math.min(untilMs, knock.sinceMs - lostMs);
    }
    return untilMs;
  }

  /** Finds a server that would take over with the same tie-breaker before this server has stopped. */
  #impatient(): string | undefined {
    return this.local.others.find((server) => this.voterSet.impatient(server) && !this.peers.left(server));
  }

  /** Returns when the tie-breaker will have been reached for `waitMs` if nothing changes; Infinity if that is unknown. */
  supportsAtMs(waitMs: number): number {
    return this.fresh ? this.state.sinceMs + waitMs : Infinity;
  }
}
