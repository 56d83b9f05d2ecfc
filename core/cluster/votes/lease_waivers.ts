/**
 * Keeps a group's holder (its last active server) from blocking a takeover once it has no quorum and has fenced the
 * group, that is, paused or killed its processes.
 *
 * The holder can't release the group, which is paused or not yet cleaned up. Nor can it distinguish a total outage from
 * a link that is cut in one direction, where its heartbeats would keep the voters waiting forever. So its heartbeats
 * **waive** the lease: the holder will count no confirmation of this heartbeat or an earlier one. It writes nothing to
 * the witness meanwhile. A holder whose disk hangs does the same although it has quorum (`recovery/hung_disk.ts`).
 *
 * ## Why a voter may treat such a holder as silent
 *
 * 1. The latest heartbeat that voter v has accepted from holder A contains a waiver. It was created after v got its
 *    current votes (`Peers.waivedAtMs`), so those votes have confirmed no later heartbeat.
 * 2. A was fenced when it sent that heartbeat. It can act again only once a majority has confirmed a later one.
 * 3. Once v has voted for another server, it confirms nothing of A. So v is in no such majority, which is all that the
 *    proof in `voter.ts` needs from v's wait.
 *
 * ## Voters of earlier Baton releases
 *
 * They ignore the waiver, and react only to silence. So while the holder receives no heartbeats from a majority, it
 * leaves gaps between its own that are long enough for a takeover.
 *
 * @module
 */
import type { GroupRun } from "../groups/group.ts";
import type { LocalContext } from "../local_context.ts";
import type { Peers } from "../protocol/peers.ts";
import type { HungDiskState } from "../recovery/hung_disk_state.ts";
import type { VoteTransfer } from "./vote_transfer.ts";
import type { VoteCounter } from "./vote_counter.ts";

/** The length of such a gap, in detection times. It must be finite, or two such holders would never reconnect. */
const GAP_DETECTION_TIMES = 3;

/** The lease waivers of one server. */
export class LeaseWaivers {
  constructor(
    private readonly local: LocalContext,
    private readonly peers: Peers,
    private readonly voteTransfer: VoteTransfer,
    private readonly voteCounter: VoteCounter,
    private readonly groups: readonly GroupRun[],
    private readonly hungDisk: Pick<HungDiskState, "fenced">,
  ) {}

  /** Sets whether the group's lease is waived. Runs in every step, before anything is sent. */
  updateWaiver(run: GroupRun): void {
    if (this.hungDisk.fenced.has(run.name)) return run.waive(true);
    // Waive only once the fencing is confirmed. If a pause has not taken effect, the processes are killed at a
    // deadline, and a waiver would let another server start before that.
    if (!run.isFenceConfirmed && !run.waives) return;
    const hasQuorum = this.voteCounter.whyNoQuorum(run.name) === undefined ||
      (this.#hasPeerWithoutWaivers() && this.#isMajorityReachable());
    run.waive(!hasQuorum);
  }

  /** True if no heartbeat may be sent now. */
  get keepsSilent(): boolean {
    const { nowMs, sentMs } = this.local;
    return this.groups.some((run) => run.waives && nowMs - sentMs < GAP_DETECTION_TIMES * run.timing.detectionMs) &&
      this.#hasPeerWithoutWaivers() && this.groups.every((run) => run.waives || !run.leased);
  }

  #hasPeerWithoutWaivers(): boolean {
    return this.local.others.some((server) => this.peers.everHeard(server) && !this.peers.heartbeat(server)?.waivers);
  }

  #isMajorityReachable(): boolean {
    const reachable = this.local.others.filter((server) => this.peers.isReachable(server));
    const votes = reachable.flatMap((server) => this.peers.heartbeat(server)?.votes ?? []);
    return new Set([...this.voteTransfer.votes, ...votes]).size >= this.local.majority;
  }
}
