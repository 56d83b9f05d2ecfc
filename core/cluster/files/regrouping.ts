/**
 * Groups that have to be seen down under an earlier file: because another group may have got one of their resources,
 * because they were removed, or because other votes count now.
 *
 * ## Why a resource never runs twice
 *
 * Generation n *closes* such a group P: a server that knows the edition claims P only if it runs n (`editions.ts`).
 * The groups that may have got a resource of P are its *heirs*. Nobody claims an heir before P is **cleared**. P is
 * cleared when a server S that runs n has a lease for P, from a majority of votes that all have the edition on their
 * disks.
 *
 * 1. S runs nothing of the earlier P. A running agent takes a file up only while the groups that change are down, and
 *    one that starts has waited for the switch of its predecessor.
 * 2. By the proof in `voter.ts`, no other server has anything of P up while S has its lease.
 * 3. A later claim of P needs a vote of that majority, which gives it only to a server that runs n.
 *
 * So from then on the earlier P runs nowhere, wherever it ran and whichever server was away. The votes of two files
 * share a majority only if they differ by one (`voter_set.ts`). So a change of the votes closes all groups, and the
 * next such change waits until they are cleared.
 *
 * The carrier clears a group as it goes. If nobody is about to carry it, a server claims it only to clear it, and
 * starts nothing. For this the engine keeps a removed group, without resources, until it is cleared.
 *
 * ## Another witness, or several votes at once
 *
 * Then majorities of the two files need not share a vote. So nobody claims anything before it has heard that every
 * server runs the new one. Such a file removes no server, because nobody would wait for that one.
 *
 * @module
 */
import type { GroupRun } from "../groups/group.ts";
import type { Local } from "../local.ts";
import type { Peers } from "../protocol/peers.ts";
import { info } from "../reasons.ts";
import type { Why } from "../reasons/why.ts";
import type { Fencing } from "../stopping/fencing.ts";
import type { Leases } from "../votes/lease.ts";
import { TIE_BREAKER_VOTE, WITNESS_VOTE } from "../votes/vote_names.ts";
import { isPromisedTo } from "../votes/vote_record.ts";
import type { VoteTransfer } from "../votes/vote_transfer.ts";
import type { Witness } from "../votes/witness.ts";
import { isUncleared, marked, markOf } from "./edition.ts";
import type { Editions } from "./editions.ts";

/** The groups that have to be seen down, as one server knows them. */
export class Regrouping {
  constructor(
    private readonly local: Local,
    private readonly peers: Peers,
    private readonly editions: Editions,
    private readonly voteTransfer: VoteTransfer,
    private readonly fencing: Fencing,
    private readonly witness: Witness,
    private readonly leases: Leases,
    private readonly groups: readonly GroupRun[],
  ) {}

  /** The groups that may still run somewhere as an earlier file had them. */
  get uncleared(): string[] {
    const { record } = this.editions;
    return this.groups.map(({ name }) => name).filter((name) => isUncleared(record, name));
  }

  /** Returns why nobody may start the group yet; undefined if the files allow it. */
  waitsFor(group: string): Why | undefined {
    const { record } = this.editions;
    const servers = this.#behind();
    if (servers.length > 0) return { kind: "other-witness", servers };
    if (!record.edition.heirs.includes(group)) return undefined;
    const groups = record.edition.givers.filter((giver) => giver !== group && isUncleared(record, giver));
    return groups.length === 0 ? undefined : { kind: "awaits-givers", groups };
  }

  /** Returns whether this server could clear a group by a claim that starts nothing. */
  mayClear({ name }: GroupRun): boolean {
    const { record } = this.editions;
    if (!isUncleared(record, name) || this.editions.unready(name) || this.#behind().length > 0) return false;
    if (this.local.pins.holder(name) !== undefined) return false;
    // Only a group that waits is worth the end of another machine.
    return !this.fencing.required || record.edition.givers.includes(name) ||
      this.local.others.every((server) => this.peers.mutual(server));
  }

  /** Notes that a group is cleared if its lease here shows that. Returns whether it is. */
  clear(run: GroupRun): boolean {
    const { record, runs } = this.editions;
    if (!isUncleared(record, run.name)) return true;
    const closed = markOf(record.edition.closed, run.name);
    if (runs < closed || !this.#isConfirmed(run, closed)) return false;
    this.editions.advance({ cleared: marked(record.cleared, [run.name], closed) });
    if (record.edition.givers.includes(run.name)) this.local.say(info({ kind: "handed-over", group: run.name }));
    return true;
  }

  /** Clears the groups that are up here, and notes what the whole cluster has reached. */
  watch(): void {
    if (this.local.durable.editions === undefined) return;
    const { record: { edition, cleared, met }, runs } = this.editions;
    if (met < (edition.witness ?? 0) && this.#behind().length === 0) this.editions.advance({ met: edition.witness! });
    if (cleared.all >= edition.generation) return;
    for (const run of this.groups) if (run.phase === "activating" || run.phase === "online") this.clear(run);
    const { record } = this.editions;
    if (runs < edition.generation || edition.removed.some((name) => isUncleared(record, name))) return;
    if (this.uncleared.length === 0) this.editions.advance({ cleared: marked(cleared, "all", edition.generation) });
  }

  /** Returns the servers that may still count votes that share no majority with the present ones. */
  #behind(): readonly string[] {
    const { record: { edition: { witness = 0 }, met }, runs } = this.editions;
    if (met >= witness) return [];
    const { me, spec: { servers } } = this.local;
    return servers.filter((one) => (one === me ? runs : this.peers.heartbeat(one)?.editions?.runs ?? 0) < witness);
  }

  /** Returns whether the lease has a majority of votes that will refuse the group to files before `closed`. */
  #isConfirmed({ name, epoch, lease }: GroupRun, closed: number): boolean {
    const { me, others, majority, spec } = this.local;
    const knows = (server: string) => this.editions.echoOf(server) >= closed;
    const stamped = this.witness.stampOf(name) >= closed;
    // A server that is left out later must not find a record without a stamp, unless it knows the edition itself.
    if (lease === null || !knows(me) || (spec.witness && !stamped && !others.every(knows))) return false;
    const knowing = [TIE_BREAKER_VOTE, ...stamped ? [WITNESS_VOTE] : [], ...this.voteTransfer.votes];
    for (const server of others) {
      const news = this.peers.news(server, name);
      if (this.fencing.countsVotes && this.fencing.stopped(server)) knowing.push(server);
      else if (news && knows(server) && isPromisedTo(news.voteRecord, me, epoch)) {
        knowing.push(...this.peers.heartbeat(server)!.votes);
      }
    }
    return this.leases.confirming(lease).filter((vote) => knowing.includes(vote)).length >= majority;
  }
}
