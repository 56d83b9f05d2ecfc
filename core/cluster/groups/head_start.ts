/**
 * Gives a group's last active server (its holder) a head start after an outage in which this server also had no quorum.
 *
 * The holder has probably paused the group: it has halted the processes, and resumes them if it regains its lease.
 * Links don't all recover at the same moment, and a standby that reached the witness first would restart a service that
 * could have resumed. A standby that has kept its quorum, as in an ordinary failover, does not wait. Waiting is always
 * safe.
 *
 * @module
 */
import type { LocalContext } from "../local_context.ts";
import type { Peers } from "../protocol/peers.ts";
import type { Why } from "../reasons/why.ts";
import type { Fencing } from "../stopping/fencing.ts";
import { LOST_HEARTBEATS } from "../timing.ts";
import type { Voter } from "../votes/voter.ts";
import type { VoteCounter } from "../votes/vote_counter.ts";
import type { GroupRun } from "./group.ts";
import { mayBeActive } from "./status.ts";

/** The head start as a share of the lease. It covers a witness request that times out, a read, a write, and slack. */
const HEAD_START_SHARE = 0.6;

/** The latest loss of quorum. */
export interface HeadStartState {
  /** When it began; null if this server has quorum. */
  lostMs: number | null;
  /** When the head start after it ends. */
  untilMs: number;
}

/** Returns the state of a server that has not lost its quorum. */
export function newHeadStart(): HeadStartState {
  return { lostMs: null, untilMs: -Infinity };
}

/** The head start that one server gives. */
export class HeadStart {
  constructor(
    private readonly state: HeadStartState,
    private readonly local: LocalContext,
    private readonly peers: Peers,
    private readonly voter: Voter,
    private readonly voteCounter: VoteCounter,
    private readonly fencing: Fencing,
  ) {}

  /** Tracks the loss and return of quorum. Runs in every step. */
  trackQuorum(): void {
    const { nowMs, majority, spec: { groups, timing } } = this.local;
    // No head start where fencing replaces a vote (two servers and no third vote), because there every failover begins
    // without quorum. Nor is one needed if no group can be paused.
    if (this.fencing.countsVotes || !groups.some(({ maxPauseMs }) => maxPauseMs)) return;
    if (this.voteCounter.reachable(undefined, majority).length < majority) return void (this.state.lostMs ??= nowMs);
    // Ignore a brief loss of quorum. A slow witness appears unreachable between its responses, which would otherwise
    // postpone a takeover again and again.
    if (nowMs - (this.state.lostMs ?? nowMs) >= LOST_HEARTBEATS * timing.intervalMs) {
      this.state.untilMs = nowMs + HEAD_START_SHARE * timing.leaseMs;
    }
    this.state.lostMs = null;
  }

  /** Returns why this server does not claim the group yet; undefined if its holder can't be about to resume. */
  waitsFor(run: GroupRun): Why | undefined {
    const leftMs = Math.ceil(this.state.untilMs - this.local.nowMs);
    const { maxPauseMs } = run.spec;
    if (leftMs <= 0 || !maxPauseMs) return undefined;
    const record = this.voter.voteRecord(run.name);
    // A failed claim leaves a released vote record, which no longer names the holder. The holder is then the server
    // that last reported the group as active.
    const holder = record.released
      ? this.local.others.find((server) => mayBeActive(this.peers.groupReport(server, run.name)?.status ?? "offline"))
      : record.holder;
    if (!holder || this.fencing.isConfirmedOff(holder)) return undefined;
    const mayBePaused = this.peers.sinceLastHeartbeatMs(holder) < run.timing.detectionMs + maxPauseMs;
    return mayBePaused ? { kind: "may-resume", server: holder, leftMs } : undefined;
  }
}
