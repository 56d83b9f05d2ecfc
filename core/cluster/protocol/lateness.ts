/**
 * Answers that come, but late, because a link or a processor is slow and not dead. A server that is confirmed later
 * than a healthy one ever is (`worstConfirmationMs`) loses its leases again and again. In between it wins them, because
 * it is heard. So it reports for the detection time that it is late, and placement prefers other servers.
 *
 * Some lateness only shows when it has cost a lease. Such a server reports it until a majority has confirmed it
 * promptly for a whole detection time. Otherwise two slow servers that each carry for longer than that would hand a
 * group to and fro while healthy ones stand by. The lease tells whether lateness was the reason, not the heartbeats: a
 * prompt voter whose yes waits for its disk confirms nothing.
 *
 * A server also counts as late if it has twice in a row lost a lease soon after winning it, whatever the reason. A
 * processor that does not keep up also hears nobody in time, and links with a different delay for each packet look as
 * if they let nothing through.
 *
 * Otherwise, only the answers of servers that are heard all the time count. Silent servers are a matter of the majority
 * (`votes.ts`). Servers that are heard again are late because nobody heard them before, until the next heartbeats have
 * gone there and back.
 *
 * @module
 */
import type { Lease } from "../votes/lease_record.ts";
import type { FurtherVote } from "../votes/further_vote.ts";
import type { VoteTransfer } from "../votes/vote_transfer.ts";
import type { Local } from "../local.ts";
import type { Peers } from "./peers.ts";
import type { Leases } from "../votes/lease.ts";
import type { Condition } from "../reasons/why.ts";
import { LOST_HEARTBEATS, ROUND_TRIP_MS, type Timing, worstConfirmationMs } from "../timing.ts";

/**
 * Returns the longest time without a confirmation that a server sees if nothing is late and one heartbeat is lost, in
 * milliseconds.
 */
function promptMs({ intervalMs }: Pick<Timing, "intervalMs">): number {
  return 2 * intervalMs + ROUND_TRIP_MS;
}

/**
 * A healthy confirmation is at most one interval old when it arrives, and is replaced after another one. A server lags
 * if it exceeds one of these by so many intervals.
 */
const LAG_INTERVALS = 0.5;

/** A lease that was held for fewer detection times than this was lost soon. */
const SHORT_DETECTION_TIMES = 2;

/** The lateness of the answers to this server. */
export interface LatenessState {
  /** When the current unbroken lateness began; Infinity if this server is not late. */
  sinceMs: number;
  /** When it was last late, and by how many milliseconds. */
  latestMs: number;
  lateByMs: number;
  /** True if the lateness has cost a lease. */
  lost: boolean;
  /** True if this server has lost a lease soon after winning it, twice in a row. */
  again: boolean;
  /** When it last lost a lease soon after winning it. */
  shortMs: number;
  /** When it began to be prompt without a break after that. */
  promptMs: number;
  /** When a majority was last within reach, but lagged with its confirmations. */
  laggedMs: number;
}

/** Returns the state of a server that was never late. */
export function newLateness(): LatenessState {
  return {
    sinceMs: Infinity,
    latestMs: -Infinity,
    lateByMs: 0,
    lost: false,
    again: false,
    shortMs: -Infinity,
    promptMs: Infinity,
    laggedMs: -Infinity,
  };
}

/** The lateness of the answers to this server. */
export class Lateness {
  constructor(
    private readonly state: LatenessState,
    private readonly local: Local,
    private readonly peers: Peers,
    private readonly voteTransfer: VoteTransfer,
    private readonly furtherVote: FurtherVote,
    private readonly leases: Leases,
  ) {}

  /** Runs in every step. */
  watch(): void {
    const { nowMs, spec: { timing } } = this.local;
    const byMs = this.#now();
    this.state.sinceMs = byMs === undefined ? Infinity : Math.min(this.state.sinceMs, nowMs);
    if (byMs !== undefined && nowMs - this.state.sinceMs >= LOST_HEARTBEATS * timing.intervalMs) {
      this.#recordLateness(byMs);
    }
    if (this.#lags()) this.state.laggedMs = nowMs;
    if (!this.state.lost) return;
    const prompt = this.#votes((server) => this.#ageMs(server) <= promptMs(timing));
    this.state.promptMs = prompt < this.local.majority ? Infinity : Math.min(this.state.promptMs, nowMs);
    this.state.lost = nowMs - this.state.promptMs < timing.detectionMs;
  }

  /**
   * Notes that a lease has ended which a majority had confirmed up to `confirmedMs`. This server counts as late in two
   * cases. It has lost leases soon after winning them, again. Or it still hears a majority, and a server of that
   * majority goes on confirming but has not confirmed `lease` since. A server that no longer confirms anything is deaf,
   * which shows by itself.
   */
  lost(lease: Lease, confirmedMs: number): void {
    if (confirmedMs === -Infinity) return;
    const again = this.#lostAgain(lease);
    if (!again && !this.#waited(lease, confirmedMs)) return;
    this.#recordLateness(this.local.nowMs - confirmedMs);
    this.state.again = again;
    this.state.lost = true;
    this.state.promptMs = Infinity;
  }

  /**
   * Returns whether this lease and one before it were lost soon after they were won. That would go on, whatever the
   * reason is.
   */
  #lostAgain({ wonMs }: Lease): boolean {
    const { nowMs, spec: { timing: { detectionMs } } } = this.local;
    if (wonMs === null || nowMs - wonMs >= SHORT_DETECTION_TIMES * detectionMs) return false;
    const again = wonMs - this.state.shortMs < SHORT_DETECTION_TIMES * detectionMs;
    this.state.shortMs = nowMs;
    return again;
  }

  #waited(lease: Lease, confirmedMs: number): boolean {
    if (this.#votes((server) => this.#steady(server)) < this.local.majority) return false;
    const limitMs = worstConfirmationMs(this.local.spec.timing);
    return this.local.others.some((server) =>
      this.#steady(server) && this.leases.confirmedMs(lease, server) <= confirmedMs &&
      this.peers.listens(server, limitMs)
    );
  }

  #recordLateness(byMs: number): void {
    this.state.latestMs = this.local.nowMs;
    this.state.lateByMs = byMs;
  }

  /** Returns by how much a majority that is heard confirms late at the moment; undefined if it does not. */
  #now(): number | undefined {
    const { majority, others, spec: { timing } } = this.local;
    const limitMs = worstConfirmationMs(timing);
    // A server that is prompt but has a slow disk would answer a claim late all the same.
    if (this.#votes((server) => this.#ageMs(server) <= limitMs && !this.peers.hasSlowDisk(server)) >= majority) {
      return undefined;
    }
    if (this.#votes((server) => this.#steady(server)) < majority) return undefined;
    let byMs = Infinity;
    for (const server of others) {
      const ageMs = this.#ageMs(server);
      if (ageMs > limitMs && !this.peers.left(server)) byMs = Math.min(byMs, ageMs);
    }
    return byMs === Infinity ? undefined : byMs;
  }

  #lags(): boolean {
    const { majority, spec: { timing: { intervalMs } } } = this.local;
    const keepsUp = (server: string) =>
      this.#ageMs(server) <= (2 + LAG_INTERVALS) * intervalMs &&
      this.#ageMs(server) - this.peers.quietMs(server) <= (1 + LAG_INTERVALS) * intervalMs;
    return this.#votes(keepsUp) < majority && this.#votes((server) => this.peers.mutual(server)) >= majority;
  }

  /** Counts the votes of this server, of a third vote, and of the servers that `are`. */
  #votes(are: (server: string) => boolean): number {
    let votes = this.voteTransfer.votes.length + (this.furtherVote.visible() === undefined ? 0 : 1);
    for (const server of this.local.others) {
      if (!this.peers.left(server) && are(server)) votes += this.peers.heartbeat(server)?.votes.length ?? 0;
    }
    return votes;
  }

  /** Returns how long ago this server sent the latest heartbeat that `server` has confirmed. */
  #ageMs(server: string): number {
    return this.local.nowMs - this.peers.confirmedMs(server);
  }

  /** Returns whether the server is heard all the time. */
  #steady(server: string): boolean {
    const { nowMs, spec: { timing } } = this.local;
    return !this.peers.left(server) && nowMs - this.peers.heardSinceMs(server) >= worstConfirmationMs(timing) &&
      this.peers.quietMs(server) <= timing.intervalMs * (1 + LOST_HEARTBEATS);
  }

  /** The time since the confirmations last lagged. That shows long before the server is `slow`. */
  get laggedAgoMs(): number {
    return this.local.nowMs - this.state.laggedMs;
  }

  /** Why another server should be named; undefined if this one is not late. */
  get slow(): Condition | undefined {
    const { lost, again, latestMs } = this.state;
    if (!lost && this.local.nowMs - latestMs >= this.local.spec.timing.detectionMs) return undefined;
    if (lost && again) return { kind: "loses-leases" };
    return { kind: "answered-late", byMs: Math.round(this.state.lateByMs) };
  }
}
