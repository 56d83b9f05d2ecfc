/**
 * A common interface to the vote that belongs to no server: that of the tie-breaker or of the witness. A cluster has at
 * most one of the two.
 *
 * @module
 */
import type { Lease } from "./lease_record.ts";
import type { LocalContext } from "../local_context.ts";
import type { GroupWaits } from "../protocol/group_waits.ts";
import type { Why } from "../reasons/why.ts";
import type { TieBreaker } from "./tie_breaker.ts";
import { TIE_BREAKER_VOTE, WITNESS_VOTE } from "./vote_names.ts";
import type { VoteRecord } from "./vote_record.ts";
import type { Witness } from "./witness.ts";

/** The external vote as one server sees it. */
export class ExternalVote {
  constructor(
    private readonly local: LocalContext,
    private readonly groupWaits: GroupWaits,
    private readonly tieBreaker: TieBreaker,
    private readonly witness: Witness,
  ) {}

  /**
   * Returns the vote's name if it is reachable for `group` (default: any group), whether or not it would be granted.
   */
  reachableVote(group?: string): string | undefined {
    if (this.tieBreaker.isReachable) return TIE_BREAKER_VOTE;
    return this.witness.isReachable(group) ? WITNESS_VOTE : undefined;
  }

  /** True if the vote would support a claim of this server if all other servers had left. */
  get wouldSupportClaim(): boolean {
    const { groups, witness } = this.local.spec;
    if (!witness) return groups.every(({ name }) => this.tieBreaker.isReachedFor(this.groupWaits.waitMs(name)));
    // A witness that this server can read but not write to confirms no lease, so it gives no support.
    if (this.local.obstacles?.some(({ kind }) => kind === "write")) return false;
    return groups.every(({ name }) => this.witness.supports(name));
  }

  /**
   * Returns the vote if it would be granted to this server, or why it would not; undefined if the cluster has no
   * external vote. `agreeing` are the servers that would grant theirs.
   */
  agreement(group: string, agreeing: ReadonlySet<string>): { vote: string } | { refusal: Why } | undefined {
    const { tieBreaker, witness } = this.local.spec;
    if (!tieBreaker && !witness) return undefined;
    const refusal = tieBreaker
      ? this.tieBreaker.refusal(agreeing, this.groupWaits.waitMs(group))
      : this.witness.refusal(group);
    return refusal === undefined ? { vote: tieBreaker ? TIE_BREAKER_VOTE : WITNESS_VOTE } : { refusal };
  }

  /** Returns the witness's record of the group, if the witness is among `votes`. */
  records(group: string, votes: readonly string[]): VoteRecord[] {
    const record = votes.includes(WITNESS_VOTE) ? this.witness.voteRecord(group) : undefined;
    return record ? [record] : [];
  }

  /** Returns why the vote has confirmed nothing after `confirmedMs` for the lease; undefined if it has. */
  whyNotConfirming(lease: Lease, confirmedMs: number): Why | undefined {
    const { nowMs, spec } = this.local;
    if (spec.tieBreaker && this.tieBreaker.confirmedMs <= confirmedMs) {
      const agoMs = Math.round(nowMs - this.tieBreaker.reachedMs);
      return { kind: "tie-breaker-reached", agoMs: agoMs === Infinity ? null : agoMs };
    }
    if (spec.witness && (lease.confirmedMs.get(WITNESS_VOTE) ?? -Infinity) <= confirmedMs) {
      return this.witness.explain(lease.group);
    }
    return undefined;
  }
}
