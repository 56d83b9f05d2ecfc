/**
 * Keeps a holder that is fenced and has no quorum out of the way of a takeover.
 *
 * It can't release the group, because that is paused or not cleaned up yet. And it can't tell a total outage from a cut
 * in one direction, in which its heartbeats would keep the voters waiting for ever. So they say that it **waives** its
 * lease: no confirmation of this heartbeat or an earlier one counts. It writes nothing to the witness meanwhile.
 *
 * ## Why a voter may treat such a holder as silent
 *
 * 1. The latest heartbeat that voter v has taken from holder A waives. It was made after v got its present votes
 *    (`Peers.waivedAtMs`), so these have confirmed no later one.
 * 2. A was fenced when it sent that. It can act again only when a majority has confirmed something later.
 * 3. Once v has said yes to another server, it confirms nothing of A. So v is in no such majority, which is all that
 *    the proof in `voter.ts` needs of its wait.
 *
 * ## Voters of earlier releases
 *
 * They ignore the waiver, and only understand silence. So while the holder can't hear a majority, it leaves gaps
 * between its heartbeats that are long enough for a takeover.
 *
 * @module
 */
import type { GroupRun } from "../groups/group.ts";
import type { Local } from "../local.ts";
import type { Peers } from "../protocol/peers.ts";
import type { VoteTransfer } from "./vote_transfer.ts";
import type { Votes } from "./votes.ts";

/** The length of such a gap, in detection times. It has an end, or two such holders would never hear each other. */
const GAP_DETECTION_TIMES = 3;

/** The waivers of one server. */
export class Waivers {
  constructor(
    private readonly local: Local,
    private readonly peers: Peers,
    private readonly voteTransfer: VoteTransfer,
    private readonly votes: Votes,
    private readonly groups: readonly GroupRun[],
  ) {}

  /** Runs in every step, before anything is sent. */
  watch(run: GroupRun): void {
    // A waiver lets another server start before the deadline, at which a freeze without effect becomes a kill.
    if (!run.isFenceConfirmed && !run.waives) return;
    const hasQuorum = this.votes.minority(run.name) === undefined || (this.#isIgnored() && this.#hearsMajority());
    run.waive(!hasQuorum);
  }

  /** True if no heartbeat may be sent now. */
  get keepsSilent(): boolean {
    const { nowMs, sentMs } = this.local;
    return this.groups.some((run) => run.waives && nowMs - sentMs < GAP_DETECTION_TIMES * run.timing.detectionMs) &&
      this.#isIgnored() && this.groups.every((run) => run.waives || !run.leased);
  }

  #isIgnored(): boolean {
    return this.local.others.some((server) => this.peers.everHeard(server) && !this.peers.heartbeat(server)?.waivers);
  }

  #hearsMajority(): boolean {
    const heard = this.local.others.filter((server) => this.peers.fresh(server));
    const votes = heard.flatMap((server) => this.peers.heartbeat(server)?.votes ?? []);
    return new Set([...this.voteTransfer.votes, ...votes]).size >= this.local.majority;
  }
}
