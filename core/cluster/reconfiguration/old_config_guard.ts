/**
 * Confirms that a group no longer runs under an earlier configuration. That is needed if one of its resources may have
 * moved to another group, if the group was removed, or if the set of votes has changed. The facts come from the
 * configuration revision (`revision.ts`), whose stored name is `edition`.
 *
 * ## Why a resource never runs twice
 *
 * Generation n of the configuration *closes* such a group P, that is, it retires P's old definition: a server that
 * knows the revision claims P only if it runs n (`revisions.ts`). If resources of P may have moved, P is a *giver*, and
 * the groups that may have received them are its *heirs*. No server claims an heir before P is **cleared**, that is,
 * confirmed down under its old definition. P is cleared when a server S that runs n has a lease for P from a majority
 * of votes that have all persisted the revision.
 *
 * 1. S runs no part of the old P. A running agent reloads a configuration only while the changed groups are down, and a
 *    starting agent has waited for its predecessor's dead man's switch.
 * 2. By the proof in `voter.ts`, no other server has any part of P up while S has its lease.
 * 3. A later claim of P needs a vote from that majority, and such a vote is granted only to a server that runs n.
 *
 * So from then on the old P runs nowhere, wherever it ran and whichever server was down. Majorities of two
 * configurations are certain to overlap only if their votes differ by at most one (`voter_set.ts`). A change of the
 * votes therefore closes all groups, and the next such change waits until they are cleared.
 *
 * The active server clears a group while it runs it. If no server is about to run the group, a server claims it only to
 * clear it, and starts nothing. For this purpose the engine keeps a removed group, without resources, until it is
 * cleared.
 *
 * ## A different witness, or several votes at once
 *
 * Majorities of the two configurations then need not share a vote. So no server claims anything until it has seen every
 * server report that it runs the new configuration. Such a change removes no server, because the others would not wait
 * for a removed one.
 *
 * @module
 */
import type { GroupRun } from "../groups/group.ts";
import type { LocalContext } from "../local_context.ts";
import type { Peers } from "../protocol/peers.ts";
import { info } from "../reasons.ts";
import type { Why } from "../reasons/why.ts";
import type { Fencing } from "../stopping/fencing.ts";
import type { Leases } from "../votes/lease.ts";
import { TIE_BREAKER_VOTE, WITNESS_VOTE } from "../votes/vote_names.ts";
import { isPromisedTo } from "../votes/vote_record.ts";
import type { VoteTransfer } from "../votes/vote_transfer.ts";
import type { Witness } from "../votes/witness.ts";
import { generationOf, isUncleared, withGeneration } from "./revision.ts";
import type { ConfigRevisions } from "./revisions.ts";

/** Clears closed groups, and holds back the groups that wait for that. */
export class OldConfigGuard {
  constructor(
    private readonly local: LocalContext,
    private readonly peers: Peers,
    private readonly revisions: ConfigRevisions,
    private readonly voteTransfer: VoteTransfer,
    private readonly fencing: Fencing,
    private readonly witness: Witness,
    private readonly leases: Leases,
    private readonly groups: readonly GroupRun[],
  ) {}

  /** The groups that may still run somewhere under an earlier configuration. */
  get uncleared(): string[] {
    const { record } = this.revisions;
    return this.groups.map(({ name }) => name).filter((name) => isUncleared(record, name));
  }

  /** Returns why a configuration change keeps every server from starting the group; undefined if it does not. */
  waitsFor(group: string): Why | undefined {
    const { record } = this.revisions;
    const servers = this.#serversWithOldVotes();
    if (servers.length > 0) return { kind: "other-witness", servers };
    if (!record.edition.heirs.includes(group)) return undefined;
    const groups = record.edition.givers.filter((giver) => giver !== group && isUncleared(record, giver));
    return groups.length === 0 ? undefined : { kind: "awaits-givers", groups };
  }

  /** Returns whether this server could clear a group by a claim that starts nothing. */
  mayClaimToClear({ name }: GroupRun): boolean {
    const { record } = this.revisions;
    if (!isUncleared(record, name) || this.revisions.whyNotReady(name) || this.#serversWithOldVotes().length > 0) {
      return false;
    }
    if (this.local.pins.holder(name) !== undefined) return false;
    // The claim could fence another server, which is justified only if an heir waits for this group.
    return !this.fencing.required || record.edition.givers.includes(name) ||
      this.local.others.every((server) => this.peers.isMutuallyReachable(server));
  }

  /** Marks a group as cleared if this server's lease proves it. Returns whether the group is cleared. */
  clearIfProven(run: GroupRun): boolean {
    const { record, runs: runningGeneration } = this.revisions;
    if (!isUncleared(record, run.name)) return true;
    const closedGeneration = generationOf(record.edition.closed, run.name);
    if (runningGeneration < closedGeneration || !this.#isConfirmed(run, closedGeneration)) return false;
    this.revisions.advance({ cleared: withGeneration(record.cleared, [run.name], closedGeneration) });
    if (record.edition.givers.includes(run.name)) this.local.log(info({ kind: "handed-over", group: run.name }));
    return true;
  }

  /** Clears the groups that are up here, and records the cluster's overall progress. */
  update(): void {
    if (this.local.durable.editions === undefined) return;
    const { record: { edition: revision, cleared, met: generationOnAllServers }, runs: runningGeneration } =
      this.revisions;
    if (generationOnAllServers < (revision.witness ?? 0) && this.#serversWithOldVotes().length === 0) {
      this.revisions.advance({ met: revision.witness! });
    }
    if (cleared.all >= revision.generation) return;
    for (const run of this.groups) if (run.phase === "activating" || run.phase === "online") this.clearIfProven(run);
    const { record } = this.revisions;
    if (runningGeneration < revision.generation || revision.removed.some((name) => isUncleared(record, name))) return;
    if (this.uncleared.length === 0) {
      this.revisions.advance({ cleared: withGeneration(cleared, "all", revision.generation) });
    }
  }

  /**
   * Returns the servers that may still count an old set of votes, whose majorities need not overlap with the new ones.
   */
  #serversWithOldVotes(): readonly string[] {
    const {
      record: { edition: { witness: newVotesGeneration = 0 }, met: generationOnAllServers },
      runs: runningGeneration,
    } = this.revisions;
    if (generationOnAllServers >= newVotesGeneration) return [];
    const { me, spec: { servers } } = this.local;
    return servers.filter((one) =>
      (one === me ? runningGeneration : this.peers.heartbeat(one)?.editions?.runs ?? 0) < newVotesGeneration
    );
  }

  /**
   * Returns whether a majority confirms the lease with votes that know the revision, and so will refuse the group to
   * any server that runs a generation before `closedGeneration`.
   */
  #isConfirmed({ name, epoch, lease }: GroupRun, closedGeneration: number): boolean {
    const { me, others, majority, spec } = this.local;
    const knowsRevision = (server: string) => this.revisions.persistedGenerationOf(server) >= closedGeneration;
    const isStamped = this.witness.stampOf(name) >= closedGeneration;
    // A server that is later left out of a change must not find a witness record without a stamp (the note of the
    // revision), unless that server knows the revision itself.
    if (lease === null || !knowsRevision(me) || (spec.witness && !isStamped && !others.every(knowsRevision))) {
      return false;
    }
    const informedVotes = [TIE_BREAKER_VOTE, ...isStamped ? [WITNESS_VOTE] : [], ...this.voteTransfer.votes];
    for (const server of others) {
      const report = this.peers.groupReport(server, name);
      if (this.fencing.countsVotes && this.fencing.isConfirmedOff(server)) informedVotes.push(server);
      else if (report && knowsRevision(server) && isPromisedTo(report.voteRecord, me, epoch)) {
        informedVotes.push(...this.peers.heartbeat(server)!.votes);
      }
    }
    return this.leases.confirming(lease).filter((vote) => informedVotes.includes(vote)).length >= majority;
  }
}
