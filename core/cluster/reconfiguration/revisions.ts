/**
 * Keeps a server with an outdated configuration from acquiring a group that has changed. This component holds the
 * latest configuration revision that this server knows (`revision.ts`), and manages the *stamps*: the notes of a
 * revision in the witness's per-group records. The *coordinator* of a change is the server that runs `baton apply`; the
 * others first *prepare* the configuration, and then commit it. In stored and sent fields, the revision is called
 * `edition`, and the participants of a change `asked`; a `strict` change is one that leaves some server out.
 *
 * ## Why a server with an old configuration wins no claim
 *
 * Let group G have changed in generation n, and let server X have an earlier configuration.
 *
 * 1. A server that knows the revision but lacks its configuration claims no group that has changed. It withdraws such a
 *    claim in the step in which it receives the revision.
 * 2. A voter that knows the revision grants its vote only to a candidate whose heartbeats show that revision. So 1
 *    applies to that candidate.
 * 3. G's record in the witness has a stamp with n. A server that knows no such revision does not replace that record,
 *    and Baton 0.1.0 can't read it. Every write preserves the stamp, so the compare-and-swap covers it too.
 * 4. If X does not take part in `baton apply`, the configuration is committed only after *all* records are stamped, and
 *    the participants form a majority together with the witness. So every majority that X could find includes a vote
 *    that knows the revision.
 *
 * None of this ends a lease: a vote keeps confirming the holder that it names. A tie-breaker keeps no state, so with a
 * tie-breaker, 4 does not hold.
 *
 * ## One configuration per generation
 *
 * Both sides of a partition may reach the witness, and each may apply a configuration without the other. But a server
 * never overwrites a stamp whose revision it does not know, and a coordinator gives up when it receives a revision with
 * the generation of its own proposal. So at most one side stamps all records, unless somebody deletes stamped records
 * during the partition. A stamp is identified by its generation and coordinator, so a coordinator never reuses a
 * generation that it may have stamped. If a server finds that the record of a group that has run is missing, it applies
 * a change only with all servers.
 *
 * A configuration is committed without a stamp if there is no witness, or if all servers take part and the witness is
 * unreachable. In that case the coordinator commits first, after a majority has prepared the configuration. Every
 * majority includes one of those servers, and each of them prevents a different configuration from being committed:
 *
 * - While the coordinator is unreachable, they are *in doubt*. They prepare no other configuration, unless an operator
 *   declares that the coordinator will never return, and they fetch no earlier one.
 * - While the coordinator is reachable, they hold the prepared configuration for longer than an apply takes, even
 *   across a restart (`prepare_lock.ts`).
 * - One that shuts down transfers its vote only to another of them, and a server that is shutting down prepares no
 *   configuration that leaves a server out.
 *
 * A server that still uses the first cluster version commits a harmless change without a revision, and so without a
 * stamp. If such a server is left out of the first revision, that revision skips a thousand generations. Whatever the
 * server has committed meanwhile then counts as outdated, and it commits nothing more once it has read a stamp.
 *
 * ## A stamp without a commit
 *
 * The coordinator may fail between stamping and committing, and its stamps must not block a failover.
 *
 * - **If all servers take part, the first stamp decides.** It is written only after all of them have prepared the
 *   configuration, so each server that still has the configuration commits it on reading the stamp. No other
 *   configuration has that generation: one that leaves a server out is overtaken by the stamp, and one with all servers
 *   has replaced what they had prepared. The coordinator can't revoke such a stamp.
 * - **Otherwise only the coordinator's commit decides.** So it may revoke its stamps, even after a restart.
 *
 * A stamp is *void* if it is revoked, or if all servers, and all participants of its change, report for the detection
 * time that they run the same configuration, lack the stamp's revision, and are not applying one. A server that could
 * still commit a prepared configuration reports that it is applying one, with its generation. That configuration has
 * replaced all that the server had prepared before, so the report does not keep the stamp of an earlier generation from
 * becoming void. The same rule unblocks a cluster that was rebuilt with empty disks. If the stamped records were
 * deleted before the prepared server read them, it never commits. The others then forget the stamp, as they would at a
 * restart.
 *
 * @module
 */
import type { Event } from "../events.ts";
import type { LocalContext } from "../local_context.ts";
import type { ClusterVersion } from "../protocol/cluster_version.ts";
import type { AdmittedHeartbeat, HeartbeatRevision } from "../protocol/message.ts";
import type { Peers } from "../protocol/peers.ts";
import { warning } from "../reasons.ts";
import type { Condition } from "../reasons/why.ts";
import type { StateDisk } from "../votes/state_disk.ts";
import { REVISIONS_VERSION } from "../votes/durable.ts";
import {
  type ConfigRevision,
  type ConfigRevisionRecord,
  generationOf,
  mergeGenerations,
  NO_REVISION,
  type PreparedConfig,
  type Proposal,
  type Stamp,
  stampKey,
} from "./revision.ts";

/** The state that is lost when the agent restarts. The revision itself is in the durable state. */
export interface ConfigRevisionsState {
  /**
   * The generation of the configuration on the disk.
   *
   * Invariant: this server claims no group that, by the revision, has changed in a later generation.
   */
  has: number;
  /** The generation of the running configuration. */
  runs: number;
  /** The digest of the running configuration, as it appears in heartbeats; null until the agent reports it. */
  digest: string | null;
  proposal: Proposal | null;
  prepared: PreparedConfig | null;
  /** The generation of a configuration that this server proposed and left prepared. A later draft replaces it. */
  abandoned?: number;
  /** True while the agent is committing a configuration. */
  commits?: true;
  /** Stamps of revisions that this server does not know, and when it first read them. */
  unknown: Map<string, { stamp: Stamp; sinceMs: number }>;
  /** Groups that stay down here until the next configuration runs. */
  vacated: readonly string[];
}

/** A prepared configuration of which only its coordinator knows whether it was committed. */
export interface InDoubtConfig {
  generation: number;
  coordinator: string;
}

type Applying = Pick<HeartbeatRevision, "applies" | "prepared">;

/** Returns whether a server that reports this state may still commit the configuration of a stamp. */
function mayCommit({ applies, prepared = 0 }: Applying, stamp: Stamp): boolean {
  return applies === true && prepared <= stamp.generation;
}

/** Returns the state before the agent has reported its generations. */
export function newRevisions(): ConfigRevisionsState {
  return { has: 0, runs: 0, digest: null, proposal: null, prepared: null, unknown: new Map(), vacated: [] };
}

/** The latest configuration revision that this server knows, and the stamps that it has read. */
export class ConfigRevisions {
  constructor(
    private readonly state: ConfigRevisionsState,
    private readonly local: LocalContext,
    private readonly stateDisk: StateDisk,
    private readonly peers: Peers,
    private readonly clusterVersion: ClusterVersion,
  ) {}

  get record(): ConfigRevisionRecord {
    return this.local.durable.editions ?? NO_REVISION;
  }

  /** The generation of the configuration on the disk. */
  get has(): number {
    return this.state.has;
  }

  /** The generation of the running configuration. */
  get runs(): number {
    return this.state.runs;
  }

  /** True if an agent that started now might run a different configuration than this agent does. */
  get isChanging(): boolean {
    return this.state.commits === true || this.state.has !== this.state.runs;
  }

  get proposal(): Proposal | null {
    return this.state.proposal;
  }

  get abandoned(): number {
    return this.state.abandoned ?? 0;
  }

  /** True if another server has read a stamp of this server's proposal, and has committed that configuration first. */
  get isCommittedElsewhere(): boolean {
    const { proposal } = this.state, { generation, digest } = this.record.edition;
    return proposal?.strict === false && proposal.edition.generation === generation &&
      proposal.edition.digest === digest;
  }

  /** True if this server has received a revision with the generation of its proposal, or a later one. */
  get isProposalSuperseded(): boolean {
    return this.record.edition.generation >= (this.state.proposal?.edition.generation ?? Infinity);
  }

  /**
   * Returns what the witness shows about the prepared configuration: that it is committed (`counts`), that it never
   * will be (`superseded`), or neither (undefined).
   */
  get preparedOutcome(): "counts" | "superseded" | undefined {
    const { prepared } = this.state;
    if (prepared === null) return undefined;
    const stamps = this.unknown.filter((stamp) => stamp.generation >= prepared.generation && !this.#isAmbiguous(stamp));
    if (this.#isVoid(prepared) || stamps.some((stamp) => !this.#isPrepared(stamp))) return "superseded";
    const isNext = prepared.generation > this.record.edition.generation;
    return stamps.length > 0 && isNext && !prepared.strict ? "counts" : undefined;
  }

  /** The prepared configuration, if its coordinator is unreachable and may have committed it without a stamp. */
  get doubt(): InDoubtConfig | undefined {
    const { prepared } = this.state, { me, spec } = this.local;
    if (prepared === null || prepared.generation <= this.record.edition.generation) return undefined;
    const { generation, strict, asked: [coordinator = me] } = prepared;
    const isKnown = coordinator === me || this.peers.isMutuallyReachable(coordinator) || (strict && spec.witness) ||
      this.preparedOutcome === "superseded";
    return isKnown ? undefined : { generation, coordinator };
  }

  /** The stamps of revisions that this server does not know. */
  get unknown(): Stamp[] {
    return [...this.state.unknown.values()].map(({ stamp }) => stamp);
  }

  /** Returns the servers that may have the configuration of a stamp: those that took part, and those that it adds. */
  holdersOf({ asked, servers }: Stamp): string[] {
    return [...new Set([...asked, ...servers.filter((server) => !this.local.spec.servers.includes(server))])];
  }

  /** The generation of a configuration that removes this server; undefined if none is known. */
  get removedBy(): number | undefined {
    if (this.local.durable.editions === undefined && this.state.unknown.size === 0) return undefined;
    const latest = this.unknown.reduce<Stamp | ConfigRevision>(
      (one, other) => other.generation > one.generation ? other : one,
      this.record.edition,
    );
    return latest.generation > this.runs && !latest.servers.includes(this.local.me) ? latest.generation : undefined;
  }

  /** True if a configuration that is committed, or may yet be, removes this server. */
  get mayBeRemoved(): boolean {
    const { prepared } = this.state;
    const isUndecided = prepared !== null && prepared.generation > this.record.edition.generation;
    return this.removedBy !== undefined || (isUndecided && !prepared.servers.includes(this.local.me));
  }

  /**
   * Returns whether this server may transfer its vote to `server`. A server that is being removed would take the vote
   * with it. One that was left out of an undecided change could use the vote to commit a different change.
   */
  mayGetVote(server: string): boolean {
    const { prepared } = this.state;
    const isUndecided = prepared !== null && prepared.generation > this.record.edition.generation &&
      !this.local.spec.witness;
    return !this.#mayRemove(server) && !(isUndecided && !prepared.asked.includes(server));
  }

  /** Returns whether a configuration that does not run here yet, and may be committed, removes a server. */
  #mayRemove(server: string): boolean {
    const { prepared } = this.state;
    const later = [this.record.edition, ...this.unknown, ...prepared ? [prepared] : []];
    return later.some(({ generation, servers }) => generation > this.runs && !servers.includes(server));
  }

  /** Stores the generations that the agent reports, and the revision that came with the configuration on the disk. */
  updateGenerations(
    { has, runs, digest, edition: revision, prepared, commits }: Extract<Event, { type: "generation" }>,
  ): void {
    Object.assign(this.state, { has, runs, digest: digest ?? null, prepared: prepared ?? null });
    if (prepared?.asked[0] === this.local.me) this.state.abandoned = prepared.generation;
    // In a change that leaves a server out, only the coordinator's commit decides. If this server coordinated it, and
    // the agent that proposed it has exited or given up, that commit will never happen, so its stamps are revoked.
    const isGivenUp = prepared?.strict && prepared.asked[0] === this.local.me && prepared.generation > has && !commits;
    if (isGivenUp && this.local.remembers && this.local.spec.witness) this.#void(stampKey(prepared));
    if (commits) this.state.commits = true;
    else delete this.state.commits;
    if (revision) this.#merge({ ...NO_REVISION, edition: revision });
    if (has >= (this.state.proposal?.edition.generation ?? Infinity)) this.state.proposal = null;
    this.local.urgent = true;
  }

  /** Begins to stamp the witness's records for a proposal. Null gives up, and revokes the stamps if that is allowed. */
  propose(proposal: Proposal | null): void {
    const before = this.state.proposal;
    this.state.proposal = proposal;
    if (before?.strict && this.local.spec.witness) this.#void(stampKey({ ...before.edition, asked: before.asked }));
    this.local.urgent = true;
  }

  /** Keeps these groups down here, and no others. */
  vacate(groups: readonly string[]): void {
    this.state.vacated = groups;
    this.local.urgent = true;
  }

  isVacated(group: string): boolean {
    return this.state.vacated.includes(group);
  }

  /** Returns why this server's configuration does not allow it to claim the group; undefined if it does. */
  whyNotReady(group: string): Condition | undefined {
    const removedBy = this.removedBy;
    if (removedBy !== undefined) return { kind: "removed", generation: removedBy };
    if (this.isVacated(group)) return { kind: "makes-way" };
    const { changed, closed } = this.record.edition;
    if (this.has < generationOf(changed, group)) return { kind: "old-file", generation: generationOf(changed, group) };
    return this.runs < generationOf(closed, group)
      ? { kind: "old-file", generation: generationOf(closed, group) }
      : undefined;
  }

  /** Returns the generation of the revision that `server` is known to have persisted. */
  persistedGenerationOf(server: string): number {
    const { editions: revisions } = server === this.local.me
      ? this.stateDisk.written
      : this.peers.heartbeat(server) ?? {};
    return revisions?.edition.generation ?? 0;
  }

  /**
   * Returns the revision state for the heartbeat; undefined if there is none. Only a persisted revision is reported.
   */
  forHeartbeat(): HeartbeatRevision | undefined {
    const written = this.stateDisk.written.editions;
    const applying = this.persistedGenerationOf(this.local.me) < this.record.edition.generation
      ? { applies: true } as const
      : this.#applying;
    if (written === undefined && !applying.applies) return undefined;
    return { ...written ?? NO_REVISION, runs: this.runs, ...applying };
  }

  receive({ editions: revisions }: AdmittedHeartbeat): void {
    if (revisions) this.#merge(revisions);
  }

  /** Updates the cluster's progress with the revision. */
  advance(progress: Partial<ConfigRevisionRecord>): void {
    this.#write({ ...this.record, ...progress });
  }

  /** Notes the stamp of a witness record that was just read. */
  observeStamp(stamp: Stamp | null): void {
    if (stamp === null || !this.#isUnknown(stamp)) return;
    const known = this.state.unknown.get(stampKey(stamp));
    if (known && this.#isPrepared(stamp)) known.stamp = stamp;
    if (known) return;
    this.state.unknown.set(stampKey(stamp), { stamp, sinceMs: this.local.nowMs });
    const { me } = this.local, { generation } = stamp;
    if (this.removedBy === generation) this.local.log(warning({ kind: "removed-from-file", me, generation }));
  }

  /** Returns whether a stamp forbids this server to replace its record. */
  forbids(stamp: Stamp | null): stamp is Stamp {
    return stamp !== null && stamp.changed > this.record.edition.generation && !this.#isVoid(stamp);
  }

  /** Returns whether the stamp belongs to this server's proposal. */
  isProposed(stamp: Stamp | null): boolean {
    const { proposal } = this.state;
    return stamp !== null && proposal !== null &&
      stampKey(stamp) === stampKey({ ...proposal.edition, asked: proposal.asked });
  }

  /**
   * Returns whether the stamp belongs to another server's competing change, which this server's proposal may not
   * overwrite.
   */
  isOvertakenBy(stamp: Stamp | null): boolean {
    return stamp !== null && this.#isUnknown(stamp) && !this.state.proposal?.over.includes(stampKey(stamp));
  }

  /** Returns the stamp that a group's record should have; `present` itself if no change is needed. */
  stampFor(group: string, present: Stamp | null): Stamp | null {
    const proposal = this.isProposalSuperseded ? null : this.state.proposal;
    const { generation, servers, changed: changedGenerations } = (proposal ?? this.record).edition;
    const changed = generationOf(changedGenerations, group);
    const keepsStamp = proposal
      ? this.isProposed(present) || this.isOvertakenBy(present)
      : changed <= (present?.changed ?? 0);
    if (keepsStamp) return present;
    return {
      generation,
      changed: Math.max(changed, present?.changed ?? 0),
      servers,
      asked: proposal?.asked ?? servers,
    };
  }

  /**
   * Voids the stamps whose configuration was never committed. `isInWitness` returns whether any record still has a
   * stamp.
   */
  voidAbandonedStamps(isInWitness: (key: string) => boolean): void {
    const { me, nowMs, spec: { timing, servers } } = this.local;
    for (const [key, { stamp, sinceMs }] of this.state.unknown) {
      // A peer denies the stamp if it has been in contact for the detection time since the stamp was read, supports
      // revisions, and runs the same configuration as this server.
      const deniesStamp = (server: string) =>
        server === me
          ? !mayCommit(this.#applying, stamp)
          : this.peers.isMutuallyReachable(server) && this.peers.confirmedMs(server) > sinceMs + timing.detectionMs &&
            (this.clusterVersion.speaks(server) ?? 0) >= REVISIONS_VERSION &&
            (this.peers.heartbeat(server)?.file?.running ?? null) === this.state.digest;
      const isPending = (server: string) => mayCommit(this.peers.heartbeat(server)?.editions ?? {}, stamp);
      const involved = [...servers, ...stamp.asked];
      if (!this.#isUnknown(stamp)) this.state.unknown.delete(key);
      else if (nowMs <= sinceMs + timing.detectionMs || !involved.every(deniesStamp)) continue;
      else if (!involved.some((server) => server !== me && isPending(server))) {
        this.#void(key);
        this.local.log(warning({ kind: "stamp-void", generation: stamp.generation }));
      } else if (!isInWitness(key)) this.state.unknown.delete(key);
    }
  }

  get #applying(): Applying {
    const { proposal, prepared } = this.state;
    if (proposal !== null) return { applies: true };
    return prepared?.strict === false ? { applies: true, prepared: prepared.generation } : {};
  }

  #isPrepared({ generation, asked }: Stamp): boolean {
    const { prepared } = this.state;
    return generation === prepared?.generation && asked.join() === prepared.asked.join();
  }

  /**
   * Returns whether a stamp with the generation of the prepared configuration could have either of two origins, and so
   * proves nothing about that configuration:
   *
   * - A server that has committed the prepared configuration stamps the remaining records. It no longer knows the
   *   participants, so it lists all servers.
   * - A competing change with all servers, coordinated by the first of them, writes an identical stamp.
   *
   * Only the second origin is left once all participants have sent heartbeats without the revision.
   */
  #isAmbiguous(stamp: Stamp): boolean {
    const { generation, asked, servers } = stamp;
    const { prepared, unknown } = this.state, { me, spec: { timing } } = this.local;
    if (generation !== prepared?.generation || this.#isPrepared(stamp)) return false;
    const readMs = unknown.get(stampKey(stamp))!.sinceMs;
    const mayHaveCommitted = (server: string) =>
      server !== me && !(this.peers.confirmedMs(server) > readMs + timing.detectionMs);
    return asked.join() === servers.join() && servers.join() === prepared.servers.join() &&
      prepared.asked.some(mayHaveCommitted);
  }

  #isUnknown(stamp: Stamp): boolean {
    return stamp.generation > this.record.edition.generation && !this.#isVoid(stamp) && !this.isProposed(stamp);
  }

  #isVoid(stamp: Pick<Stamp, "generation" | "asked">): boolean {
    return this.record.voided.includes(stampKey(stamp));
  }

  #void(key: string): void {
    this.#merge({ ...NO_REVISION, voided: [key] });
  }

  #merge(theirs: ConfigRevisionRecord): void {
    const mine = this.record;
    const revision = theirs.edition.generation > mine.edition.generation ? theirs.edition : mine.edition;
    const voided = [...new Set([...mine.voided, ...theirs.voided])].sort();
    this.#write({
      edition: revision,
      cleared: mergeGenerations(mine.cleared, theirs.cleared),
      met: Math.max(mine.met, theirs.met),
      voided: voided.filter((key) => parseInt(key) > revision.generation),
      stage: revision.times?.generation === mine.edition.times?.generation ? mine.stage : 0,
    });
  }

  #write(record: ConfigRevisionRecord): void {
    const { edition: revision, ...progress } = record, { edition: known, ...before } = this.record;
    if (revision === known && JSON.stringify(progress) === JSON.stringify(before)) return;
    if (!this.clusterVersion.adopt(REVISIONS_VERSION)) return;
    this.local.durable.editions = record;
    this.local.markDirty();
  }
}
