/**
 * The voter in every server. It grants or refuses other servers' *claims*, their requests to run a group under a new
 * epoch. Its *vote record* names the server that it last voted for, the *holder* (`vote_record.ts`).
 *
 * ## Why there is at most one active server
 *
 * Holder A runs group G under epoch e only while a *majority of votes* has confirmed heartbeats that A **sent** less
 * than `leaseMs` ago. Each confirmation comes from a voter whose vote record named A and e at that moment. A challenger
 * C runs G only after a majority has written C into its vote records.
 *
 * 1. These two majorities share a vote v.
 * 2. When v wrote C, its vote record named A. So by `refusal`, either A had released G, or v had received no heartbeat
 *    from A for `detectionMs` on its own clock.
 * 3. In the second case, the latest heartbeat of A that v can have confirmed is older than `detectionMs`. By the
 *    inequality in `timing.ts`, A has by now noticed that its lease expired, and has stopped everything.
 * 4. Nothing can extend that lease. The earlier confirmations by v count from the times at which A sent its heartbeats,
 *    and after writing C, v's vote record no longer names A.
 *
 * A restart loses nothing that matters: the voter persists its vote record first, and counts silence from its own
 * start. After a lost disk, a voter abstains until it has received a heartbeat from every server (`lost_state.ts`).
 *
 * ## Other votes
 *
 * The shared vote v may be a witness; `witness.ts` explains why the timing argument holds for it too. A tie-breaker is
 * not such a vote; `tie_breaker.ts` states what it guarantees. Two majorities that include it need not share a vote v,
 * so a current epoch can be lower than one that has ended. A later epoch then does not end a promise to a holder; only
 * the holder's own report or its silence does (`learn` here, `mergeTransferredRecord` in `vote_record.ts`). Where
 * fencing decides, no shared vote is needed; `fencing.ts` explains why.
 *
 * ## Groups with a stop time
 *
 * For these, `detectionMs` above is the group's own, longer wait (`protocol/group_waits.ts`).
 *
 * ## Paused groups
 *
 * "Stopped" above means fenced: unable to act (`stopping/paused_groups.ts`). A fenced holder may waive its lease, so that the
 * voters need not wait (`lease_waivers.ts`).
 *
 * ## Frozen groups
 *
 * A frozen group is *pinned* to its server, and is not granted to another however long that server is silent
 * (`freeze/pins.ts`).
 *
 * @module
 */
import { assert } from "../assert.ts";
import { generationOf, NO_REVISION } from "../reconfiguration/revision.ts";
import { isInForce } from "../freeze/pin.ts";
import type { LocalContext } from "../local_context.ts";
import {
  type AdmittedHeartbeat,
  effectiveVoteRecord,
  type Heartbeat,
  type HeartbeatGroup,
} from "../protocol/message.ts";
import type { GroupWaits } from "../protocol/group_waits.ts";
import type { FencingState } from "../stopping/fence_target.ts";
import type { Peers } from "../protocol/peers.ts";
import type { HungDiskState } from "../recovery/hung_disk_state.ts";
import { info } from "../reasons.ts";
import type { Condition, Why } from "../reasons/why.ts";
import type { ClusterSpec } from "../spec.ts";
import { awaitedServers, recordConfirmedOff } from "./lost_state.ts";
import {
  advancedTo,
  emptyVoteRecord,
  isPromisedTo,
  recoverRecord,
  updateRecord,
  type VoteRecord,
} from "./vote_record.ts";
import type { Phase } from "../groups/phase.ts";
import { mayBeActive } from "../groups/status.ts";

/** The volatile state of a voter. Its vote records are in the durable state. */
export interface VoterState {
  /** Servers whose vote records a voter without stored state has adopted. */
  listened: Set<string>;
  /** Group -> when its vote record last changed. A group without an entry has not changed since the start. */
  sinceMs: Map<string, number>;
  /** Group -> whether this voter would have granted it to any server, as of the previous step. */
  opened: Map<string, boolean>;
  /** Groups whose first startup cleanup has not ended. */
  unswept: Set<string>;
  /** Those of them for which the witness may have a pin to this server that no other server knows. */
  unverified: Set<string>;
}

/** Returns the state of a voter that has received no heartbeat yet. */
export function newVoter({ groups, witness }: Pick<ClusterSpec, "groups" | "witness">): VoterState {
  const unswept = new Set(groups.map(({ name }) => name));
  const unverified = new Set(witness ? unswept : []);
  return { listened: new Set(), sinceMs: new Map(), opened: new Map(), unswept, unverified };
}

/** This server as a voter. */
export class Voter {
  constructor(
    private readonly state: VoterState,
    private readonly local: LocalContext,
    private readonly peers: Peers,
    private readonly groupWaits: GroupWaits,
    private readonly fencing: Pick<FencingState, "targets">,
    private readonly hungDisk: Pick<HungDiskState, "fenced">,
  ) {}

  voteRecord(group: string): VoteRecord {
    return this.local.durable.voteRecords[group] ?? emptyVoteRecord();
  }

  /** Returns whether the vote record says that this server may be active. */
  holds(group: string): boolean {
    const { holder, released } = this.voteRecord(group);
    return holder === this.local.me && !released;
  }

  write(group: string, voteRecord: VoteRecord): void {
    assert(voteRecord.epoch >= this.voteRecord(group).epoch, "the epoch of a saved vote must never decrease");
    assert(
      voteRecord.holder !== null || voteRecord.released,
      "a vote that is in effect must name the server that it was granted to",
    );
    assert((voteRecord.under ?? 0) <= voteRecord.epoch, "a saved vote must be carried over only to a later epoch");
    this.local.durable.voteRecords[group] = voteRecord;
    this.state.sinceMs.set(group, this.local.nowMs);
    this.local.markDirty();
  }

  /**
   * Records that this server has finished with the group, under every epoch so far. Returns the released epoch, or
   * undefined if it held none. This bypasses `write`, because it changes nothing about other servers: their earlier
   * reports stay valid.
   */
  release(group: string): number | undefined {
    const { voteRecords } = this.local.durable;
    const voteRecord = voteRecords[group];
    if (!voteRecord || voteRecord.holder !== this.local.me || voteRecord.released) return undefined;
    voteRecords[group] = { ...voteRecord, released: true };
    this.local.markDirty();
    return voteRecord.epoch;
  }

  /** Updates the vote records with the facts in a heartbeat that need no vote. */
  learn(heartbeat: AdmittedHeartbeat): void {
    const isRecovering = !this.#hasCompleteState && !this.state.listened.has(heartbeat.from);
    // The lost state may also have covered groups that the local configuration does not have yet.
    for (
      const group of isRecovering ? Object.keys(heartbeat.groups).map((name) => ({ name })) : this.local.spec.groups
    ) {
      const report = heartbeat.groups[group.name];
      if (!report) continue;
      // The sender could not run a group that is frozen here.
      if (report.status === "online" && !report.paused) this.state.unverified.delete(group.name);
      const mine = this.voteRecord(group.name);
      if (
        report.voteRecord.epoch > mine.epoch && this.#isStillBinding(group.name, mine, report, heartbeat.from)
      ) continue;
      const recovered = isRecovering ? this.#recoverRecord(group.name, mine, effectiveVoteRecord(report)) : mine;
      let updated = recovered !== mine
        ? recovered
        : report.voteRecord.holder === this.local.me
        ? mine
        : updateRecord(mine, report.voteRecord, heartbeat.from);
      // The holder itself reports that it has finished, whatever its own vote record names by now. But a heartbeat from
      // before its claim shows nothing about that claim: the vote record may have come from the witness, ahead of a
      // delayed heartbeat.
      const coversClaim = report.voteRecord.epoch >= (updated.under ?? updated.epoch) ||
        this.#isNewerThanRecord(heartbeat, group.name);
      if (updated.holder === heartbeat.from && report.idle && coversClaim && !updated.released) {
        updated = { ...updated, released: true };
      }
      if (updated !== mine) this.write(group.name, updated);
    }
    this.state.listened.add(heartbeat.from);
  }

  /**
   * Adopts a vote record after a loss of state. If the record names another server's pending claim and the group may
   * still run here, it is adopted in a form that confirms no lease, so that the claim is not granted.
   */
  #recoverRecord(group: string, mine: VoteRecord, theirs: VoteRecord): VoteRecord {
    const record = recoverRecord(mine, theirs), { holder, won, released, epoch } = record;
    const isPendingClaim = record !== mine && holder !== this.local.me && !won && !released;
    return isPendingClaim && this.local.nowMs < this.#mayRunUntilMs(group) ? advancedTo(record, epoch) : record;
  }

  /**
   * Returns whether the heartbeat was created after this server's vote record for the group last changed. If so, a
   * claim that the sender has forgotten is over, although the sender can't report that. Such a claim was never
   * persisted there, so it never won.
   */
  #isNewerThanRecord({ acks }: AdmittedHeartbeat, group: string): boolean {
    const { me, incarnation, startedMs } = this.local;
    const ack = acks[me];
    return ack?.incarnation === incarnation && ack.sentMs > (this.state.sinceMs.get(group) ?? startedMs);
  }

  /**
   * Returns whether `mine` is a promise that the sender's later epoch does not end. With a tie-breaker, or after a lost
   * disk, the later epoch may have been won and ended before this promise was made. So a server that is active under
   * the earlier epoch continues (`raiseEpoch` in `election.ts`). While the holder is reachable, other voters accept only
   * its own report that it has finished.
   */
  #isStillBinding(
    group: string,
    { holder, won, released }: VoteRecord,
    { voteRecord, status, idle }: HeartbeatGroup,
    from: string,
  ): boolean {
    if (holder === null || released || holder === from) return false;
    const { spec: { tieBreaker }, me } = this.local;
    // A voter without stored state knows `mine` only from other servers. So it accepts that the later epoch is over
    // only if that epoch's own holder reports it.
    const hasFinished = this.#hasCompleteState ? !mayBeActive(status) : voteRecord.holder === from && idle;
    const isLaterEpochOver = voteRecord.released || hasFinished;
    if (holder === me) return won && isLaterEpochOver;
    const silentMs = isInForce(this.local.pins.of(group, holder)) ? 0 : this.peers.silentMs(holder);
    return (isLaterEpochOver || tieBreaker) && silentMs < this.#waitMs(group, holder);
  }

  /**
   * Returns how long a holder must be silent to end the promise to it. A holder that is confirmed off needs no time to
   * stop, so the plain detection time is enough. The exception is a promise that came with a transferred vote, or dates
   * from before a restart: it may have been made to that holder's successor as the active server, from which no
   * heartbeat ever arrived here.
   */
  #waitMs(group: string, holder: string): number {
    const mayBeInherited = this.local.nowMs - this.local.droppedMs < this.groupWaits.waitMs(group);
    const isOff = !mayBeInherited && (this.fencing.targets.get(holder)?.stoppedMs ?? -Infinity) !== -Infinity;
    return isOff ? this.local.spec.timing.detectionMs : this.groupWaits.waitMs(group);
  }

  /** Updates the vote record from the witness. What a holder wrote there counts like its own heartbeat. */
  learnFromWitness(group: string, theirs: VoteRecord): void {
    const mine = this.voteRecord(group);
    const updated = updateRecord(mine, theirs, theirs.holder ?? "");
    if (updated !== mine) this.write(group, updated);
  }

  /** Notes that this server has read the group's record, with its pins. A deleted record proves nothing. */
  noteWitnessRead(group: string): void {
    this.state.unverified.delete(group);
  }

  /** Grants or refuses the claims in a heartbeat. */
  voteOnClaims(heartbeat: AdmittedHeartbeat): void {
    for (const { name } of this.local.spec.groups) {
      const epoch = heartbeat.groups[name]?.claim;
      if (epoch === undefined || epoch <= this.voteRecord(name).epoch) continue;
      const why = this.refusal(name, heartbeat.from);
      if (why !== undefined) {
        this.local.log(info({ kind: "refused", group: name, peer: heartbeat.from, asked: epoch, why }));
        continue;
      }
      assert(
        !this.holds(name) || this.#hasAbandoned(name),
        "a server that may be running a group must not vote for another server to run it",
      );
      assert(heartbeat.from !== this.local.me, "a vote request in a received heartbeat must come from another server");
      this.write(name, { epoch, holder: heartbeat.from, won: false, released: false });
      this.local.log(info({ kind: "granted", group: name, peer: heartbeat.from, epoch }));
    }
  }

  /** Returns why this voter would not give the group to `claimant` now, or undefined if it would. */
  refusal(group: string, claimant: string): Why | undefined {
    const outdated = this.#whyOutdated(group, claimant);
    if (outdated !== undefined) return { kind: "server", server: claimant, is: outdated };
    if (this.#wouldGrant(group, claimant)) return undefined;
    const abstention = this.#abstains();
    if (abstention !== undefined) return abstention;
    const [server] = this.local.pins.servers(group, claimant);
    if (server !== undefined) return { kind: "frozen", group, server };
    const { holder, epoch } = this.voteRecord(group);
    if (holder === null || holder === this.local.me) return { kind: "holds-itself", holder, epoch };
    const silentMs = Math.floor(this.peers.silentMs(holder));
    return { kind: "may-be-active", holder, epoch, silentMs, ofMs: this.#waitMs(group, holder) };
  }

  /**
   * Returns why another server lacks the current configuration revision (`reconfiguration/revisions.ts`) or some of the
   * group's data (`replicas/replicas.ts`); undefined if it has both. This server itself does not claim a group without
   * them. `editions` is the stored name of the revision, and `copy` is the claimant's replica.
   */
  #whyOutdated(group: string, claimant: string): Condition | undefined {
    if (claimant === this.local.me) return undefined;
    const generation = generationOf((this.local.durable.editions ?? NO_REVISION).edition.changed, group);
    const claimantGeneration = this.peers.heartbeat(claimant)?.editions?.edition.generation ?? 0;
    if (claimantGeneration < generation) return { kind: "old-file", generation };
    return this.local.data.whyBehind(group, claimant, this.peers.groupReport(claimant, group)?.copy);
  }

  /**
   * Returns whether this voter would grant the group to `claimant`, provided that the claimant is up to date. Every
   * step calls this.
   */
  #wouldGrant(group: string, claimant: string): boolean {
    if (this.#abstains() !== undefined) return false;
    if (this.local.pins.servers(group, claimant).length > 0) return false;
    if (claimant !== this.local.me && this.local.nowMs < this.#mayRunUntilMs(group)) return false;
    const { holder, released } = this.voteRecord(group);
    if (holder === null || released || holder === claimant) return true;
    if (this.#hasAbandoned(group)) return true;
    if (this.local.nowMs >= this.#waivedAtMs(group, holder)) return true;
    return holder !== this.local.me && this.peers.silentMs(holder) >= this.#waitMs(group, holder);
  }

  /** Returns whether this server holds the group, but has fenced it for good (`recovery/hung_disk.ts`). */
  #hasAbandoned(group: string): boolean {
    const epoch = this.hungDisk.fenced.get(group);
    return epoch !== undefined && isPromisedTo(this.voteRecord(group), this.local.me, epoch);
  }

  /** True if any group may still run here although no vote record says so. */
  get mayRunForgottenGroup(): boolean {
    return [...this.state.unswept].some((group) => this.local.nowMs < this.#mayRunUntilMs(group));
  }

  /**
   * True if this server has lost its state, and a group may be frozen here, or the previous agent's dead man's switch
   * may still be stopping it. No vote record would tell that to a server that took over this one's vote. This holds at
   * epoch 0 too, because the other servers may have missed even the first election.
   */
  get mayRunAfterLossOfState(): boolean {
    const { remembers, durable, nowMs, startedMs } = this.local;
    if (remembers && durable.voteTransfer.unsure.length === 0) return false;
    return [...this.state.unswept].some((group) =>
      this.#mayBeFrozen(group) ||
      nowMs < Math.min(this.#mayRunUntilMs(group), startedMs + this.groupWaits.waitMs(group))
    );
  }

  /**
   * Returns whether this server has lost its state, and only the witness can tell that the group is not frozen here. If
   * no server knows of any election, the cluster counts as new, so that it can start without the witness. That is wrong
   * only if the other servers have been cut off ever since the group's first claim.
   */
  #mayBeFrozen(group: string): boolean {
    return this.state.unverified.has(group) && this.local.durable.voteTransfer.unsure.length > 0 &&
      this.voteRecord(group).epoch > 0;
  }

  /**
   * Returns until when the group may still run here although no vote record shows it. That is possible until the first
   * startup cleanup has ended: with a witness, a tie-breaker, a fence or another server's vote, this server may have
   * won the group alone and then lost its state. Even an agent with stored state can't always rule that out, because
   * the previous agent may have started without any, and 0.4.0 can clear `unsure` before its cleanup has ended. But in
   * that case the wait is limited to the time that the previous agent's dead man's switch needs. A frozen group has no
   * such switch.
   */
  #mayRunUntilMs(group: string): number {
    if (!this.state.unswept.has(group)) return -Infinity;
    const { spec, remembers, startedMs, durable } = this.local;
    const canWinAlone = spec.tieBreaker || spec.fence;
    if (canWinAlone && !remembers) return Infinity;
    if (this.#mayBeFrozen(group)) return Infinity;
    return canWinAlone || durable.voteTransfer.unsure.length > 0
      ? startedMs + this.groupWaits.waitMs(group)
      : -Infinity;
  }

  /** Returns when the holder's waiver of its lease ends the promise to it (`lease_waivers.ts`); Infinity if there is none. */
  #waivedAtMs(group: string, holder: string): number {
    const report = this.peers.groupReport(holder, group);
    // A delayed heartbeat shows nothing about an epoch that this voter has learned from another source.
    if (!report?.waives || !isPromisedTo(this.voteRecord(group), holder, report.voteRecord.epoch)) return Infinity;
    return report.voteRecord.holder === holder ? this.peers.waivedAtMs(holder) : Infinity;
  }

  /** Returns whether the group is *open*: this voter would grant it to any server now. */
  open(group: string): boolean {
    return this.#wouldGrant(group, "");
  }

  /**
   * Runs in every step. Requests an immediate heartbeat when a group opens or closes, because a claimant waits for it.
   */
  announceOpenGroups(groups: readonly { name: string; phase: Phase }[]): void {
    for (const { name, phase } of groups) {
      if (phase !== "sweeping" && this.state.unswept.delete(name)) this.state.unverified.delete(name);
      const open = this.open(name);
      if (this.state.opened.get(name) !== open) this.local.urgent = true;
      this.state.opened.set(name, open);
    }
  }

  /** Returns when the group will open if no further heartbeat arrives; -Infinity if it is open. */
  opensAtMs(group: string): number {
    if (this.local.pins.servers(group).length > 0) return Infinity;
    const { holder, released } = this.voteRecord(group);
    const abstainsUntilMs = Math.max(
      this.#mayRunUntilMs(group),
      this.#abstains() === undefined ? -Infinity : this.local.startedMs + this.local.spec.timing.detectionMs,
    );
    if (holder === null || released) return abstainsUntilMs;
    if (holder === this.local.me) return Infinity;
    const silentAtMs = this.peers.silentAtMs(holder, this.#waitMs(group, holder));
    return Math.max(abstainsUntilMs, Math.min(silentAtMs, this.#waivedAtMs(group, holder)));
  }

  /**
   * True if this server has received a heartbeat from every server since its disk was new. `vote_transfer.ts` records
   * this.
   */
  get #hasCompleteState(): boolean {
    return this.local.durable.voteTransfer.closed[this.local.me] !== undefined || this.local.others.length === 0;
  }

  /** Returns the servers whose heartbeats this one needs before it votes, because it has no stored state. */
  awaitedServers(): string[] {
    return this.#hasCompleteState ? [] : awaitedServers(this.local, this.state.listened);
  }

  /** Returns why this voter abstains, or undefined if it votes. */
  #abstains(): Why | undefined {
    const unheard = this.awaitedServers();
    return unheard.length === 0 ? undefined : { kind: "no-memory", server: this.local.me, unheard };
  }

  /** Records an operator's confirmation that `server` is off. Returns false if this voter was not waiting for it. */
  confirmOff(server: string): boolean {
    return !this.#hasCompleteState && recordConfirmedOff(server, this.local, this.state.listened);
  }
}

// Fails to compile if the voter accepts a heartbeat that `Peers.admit` has not checked.
true satisfies Heartbeat extends Parameters<Voter["learn"]>[0] ? false : true;
