/**
 * Counts votes: those that are reachable (quorum), and those that would be granted to a claim of this server (the
 * pre-vote). It also explains why there are not more.
 *
 * @module
 */
import type { ExternalVote } from "./external_vote.ts";
import type { Fencing } from "../stopping/fencing.ts";
import type { VoteTransfer } from "./vote_transfer.ts";
import type { LocalContext } from "../local_context.ts";
import { effectiveVoteRecord } from "../protocol/message.ts";
import type { Peers } from "../protocol/peers.ts";
import type { Condition, Why } from "../reasons/why.ts";
import type { Voter } from "./voter.ts";

/** The votes that would agree to a claim. */
export interface Agreement {
  votes: string[];
  enough: boolean;
  /** Why there are not more. */
  missing: Why;
}

/** Adds the votes in `more` to `votes`, without duplicates. For so few entries, an array is faster than a set. */
function merge(votes: string[], more: readonly string[]): void {
  for (const vote of more) if (!votes.includes(vote)) votes.push(vote);
}

/** The votes of the cluster as one server sees them. */
export class VoteCounter {
  constructor(
    private readonly local: LocalContext,
    private readonly peers: Peers,
    private readonly externalVote: ExternalVote,
    private readonly fencing: Fencing,
    private readonly voter: Voter,
    private readonly voteTransfer: VoteTransfer,
  ) {}

  /**
   * Returns the votes that are reachable for `group` (default: any group), whether or not they would be granted.
   * Counting may stop at `enough`.
   */
  reachable(group?: string, enough = Infinity): string[] {
    const votes = [...this.voteTransfer.votes];
    for (const server of this.local.others) {
      if (votes.length >= enough) return votes;
      if (this.peers.isMutuallyReachable(server) && !this.peers.left(server)) {
        merge(votes, this.peers.heartbeat(server)?.votes ?? []);
      }
    }
    merge(votes, this.fencing.dispensableVoters());
    const external = this.externalVote.reachableVote(group);
    if (external !== undefined) votes.push(external);
    return votes;
  }

  /** Returns whether `votes`, which are a majority, show that the group's latest epoch is released. */
  showsReleased(group: string, votes: readonly string[]): boolean {
    const records = [this.voter.voteRecord(group), ...this.externalVote.records(group, votes)];
    for (const server of this.local.others) {
      const report = this.peers.heartbeat(server)?.votes.some((vote) => votes.includes(vote)) &&
        this.peers.groupReport(server, group);
      if (report) records.push(effectiveVoteRecord(report));
    }
    // Only an epoch that was won supersedes earlier records. A withdrawn claim shows nothing about the holder before
    // it.
    const latestWonEpoch = Math.max(...records.map(({ epoch, won }) => won ? epoch : 0));
    return records.every(({ epoch, released }) => released || epoch < latestWonEpoch);
  }

  /** Returns why this server has no quorum for `group`; undefined if it has. */
  whyNoQuorum(group: string): Condition | undefined {
    if (this.voteTransfer.votes.length === 0) {
      return { kind: "has-no-vote", why: this.voteTransfer.explain() ?? null };
    }
    const votes = this.reachable(group, this.local.majority);
    if (votes.length >= this.local.majority) return undefined;
    const fenceable = this.fencing.fenceableVoters().filter((server) => !votes.includes(server));
    if (votes.length + fenceable.length >= this.local.majority) return undefined;
    return { kind: "sees-minority", votes, total: this.local.totalVotes, needed: this.local.majority };
  }

  /**
   * Returns the votes that would agree to a claim of this server now. With `assumeFenced`, it also counts the votes
   * that this server would gain by fencing other servers, to know whether fencing is worth it.
   */
  agreement(group: string, assumeFenced = false): Agreement {
    const votes: string[] = [];
    const agreeing = new Set<string>();
    const ownRefusal = this.voter.refusal(group, this.local.me);
    if (ownRefusal === undefined) merge(votes, this.voteTransfer.votes);
    for (const server of this.local.others) {
      const report = this.peers.groupReport(server, group);
      if (!this.peers.isMutuallyReachable(server) || this.peers.left(server) || !report) continue;
      // A peer agrees if it would grant the group to any server (`open`), or if its vote is still promised to this one.
      // After a release only `open` counts, because the peer may have lost its state and abstain.
      const { holder, released } = effectiveVoteRecord(report);
      if (!report.open && (holder !== this.local.me || released)) continue;
      agreeing.add(server);
      merge(votes, this.peers.heartbeat(server)?.votes ?? []);
    }
    merge(votes, assumeFenced ? this.fencing.fenceableVoters() : this.fencing.fencedVoters());
    const external = this.externalVote.agreement(group, agreeing);
    if (external && "vote" in external) votes.push(external.vote);
    const third = external && "refusal" in external ? [external.refusal] : [];
    const { totalVotes: total, majority: needed } = this.local;
    const missing = ownRefusal ?? { kind: "too-few-agree", votes, total, needed, third };
    return { votes, enough: ownRefusal === undefined && votes.length >= needed, missing };
  }
}
