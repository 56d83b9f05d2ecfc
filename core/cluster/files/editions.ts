/**
 * The edition of the file (`edition.ts`) as one server knows it, and the stamps that keep it in the witness.
 *
 * ## Why a server with an old file wins no claim
 *
 * Let group G have changed with generation n, and let X have an earlier file.
 *
 * 1. A server that knows the edition, and lacks the file, claims nothing that has changed. It withdraws such a claim in
 *    the step in which it hears of the edition.
 * 2. A voter that knows the edition says yes only to a claimant that names it in its heartbeats. So 1 holds for it.
 * 3. The record of G in the witness has a *stamp* with n. A server that knows no such edition does not replace that
 *    record, and 0.1.0 can't read it. Every write keeps the stamp, so the compare-and-swap covers it too.
 * 4. If X does not take part in `baton apply`, the file counts only after *all* records have their stamp, and the
 *    servers that take part are a majority with the witness. So X finds no majority that does not know.
 *
 * None of this ends a lease: a vote goes on confirming the holder that it names. A tie-breaker remembers nothing, so
 * with one, 4 does not hold.
 *
 * ## One file for each generation
 *
 * Both sides of a partition may reach the witness, and apply a file without the other. But a server puts its stamp over
 * no other one whose edition it does not know. One that hears of an edition with the generation of its own file gives up. So
 * at most one of them stamps all records, unless somebody deletes stamped records during the partition. A stamp is known by
 * its generation and coordinator, so a coordinator never reuses a generation that it may have stamped. A server that
 * misses the record of a group that has run leaves no server out.
 *
 * A file counts without a stamp if there is no witness, or if all servers take part and the witness is not reached. Its
 * coordinator commits it first then, and a majority has prepared it. Those servers are *in doubt* while they don't hear
 * the coordinator, and prepare no other file unless an operator says that it never returns, nor fetch an earlier one.
 * Every majority has one of them. While they hear it, they hold the file for longer than an apply takes, also after a
 * restart (`hold.ts`). One that leaves gives its vote only to another of them, and a leaving server prepares no file
 * that leaves a server out.
 *
 * A server that still uses the first cluster version commits a harmless change without an edition, and so without a
 * stamp. If such a server is left out of the first edition, that edition skips a thousand generations. Whatever the server
 * has committed meanwhile then counts as an old file, and it commits nothing more once it has read a stamp.
 *
 * ## A stamp without a file
 *
 * The coordinator may fail between its stamps and the commit, and its stamps must not block the failover.
 *
 * - **If all servers take part, the first stamp decides.** It is written only after all of them have prepared the file,
 *   so each one that still has it commits it on reading the stamp. No other file has that generation: one without some
 *   server is overtaken by the stamp, and one with all servers has replaced what they had prepared. The coordinator
 *   can't take such a stamp back.
 * - **Otherwise only the coordinator's commit decides.** So it may take its stamps back, also after a restart.
 *
 * A stamp is *void* if it is taken back, or if all servers, and all that took part, say for the detection time that
 * they run the same file, and neither have the edition nor apply one. A server that could still commit a prepared file
 * says that it applies one, and names its generation. That file has replaced all earlier ones, so it keeps no earlier
 * stamp alive. The same rule frees a cluster that was rebuilt with empty disks. If the stamped records were deleted
 * before that server read them, it never commits. The others then forget the stamp, as they would at a restart.
 *
 * @module
 */
import type { Event } from "../events.ts";
import type { Local } from "../local.ts";
import type { ClusterVersion } from "../protocol/cluster_version.ts";
import type { AdmittedHeartbeat, EditionNews } from "../protocol/message.ts";
import type { Peers } from "../protocol/peers.ts";
import { warning } from "../reasons.ts";
import type { Condition } from "../reasons/why.ts";
import type { Disk } from "../votes/disk.ts";
import { EDITIONS_VERSION } from "../votes/durable.ts";
import {
  type Edition,
  type EditionRecord,
  keyOf,
  later,
  markOf,
  NO_EDITION,
  type PreparedFile,
  type Proposal,
  type Stamp,
} from "./edition.ts";

/** The facts of one life. The edition itself is in the durable memory. */
export interface EditionsState {
  /** The generation of the file on the disk, and of the one that runs. */
  has: number;
  runs: number;
  /** The digest of the file that runs, as heartbeats name it; null if nobody has said it. */
  digest: string | null;
  proposal: Proposal | null;
  prepared: PreparedFile | null;
  /** The generation of a file that this server has proposed and left prepared. A later draft replaces that file. */
  abandoned?: number;
  /** True while the agent puts another file in place. */
  commits?: true;
  /** Stamps of editions that this server does not know, and when it first read them. */
  unknown: Map<string, { stamp: Stamp; sinceMs: number }>;
  /** Groups that stay down here until the next file runs. */
  vacated: readonly string[];
}

/** A prepared file of which only its coordinator knows whether it counts. */
export interface Doubt {
  generation: number;
  coordinator: string;
}

type Applying = Pick<EditionNews, "applies" | "prepared">;

/** Returns whether a server that says this may yet commit the file of a stamp. */
function mayCommit({ applies, prepared = 0 }: Applying, stamp: Stamp): boolean {
  return applies === true && prepared <= stamp.generation;
}

/** Returns the state before the agent has named its generation. */
export function newEditions(): EditionsState {
  return { has: 0, runs: 0, digest: null, proposal: null, prepared: null, unknown: new Map(), vacated: [] };
}

/** The edition, as one server knows it. */
export class Editions {
  constructor(
    private readonly state: EditionsState,
    private readonly local: Local,
    private readonly disk: Disk,
    private readonly peers: Peers,
    private readonly version: ClusterVersion,
  ) {}

  get record(): EditionRecord {
    return this.local.durable.editions ?? NO_EDITION;
  }

  /** The generation of the file on the disk. */
  get has(): number {
    return this.state.has;
  }

  /** The generation of the file that runs. */
  get runs(): number {
    return this.state.runs;
  }

  /** True if an agent that started now might run another file than this one. */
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

  /** True if this server has heard of another file with the generation of its proposal. */
  get isOutdone(): boolean {
    return this.record.edition.generation >= (this.state.proposal?.edition.generation ?? Infinity);
  }

  /** Whether the witness shows that the prepared file counts, or that it never will. */
  get preparedFate(): "counts" | "superseded" | undefined {
    const { prepared } = this.state;
    if (prepared === null) return undefined;
    const stamps = this.unknown.filter((stamp) => stamp.generation >= prepared.generation && !this.#isSilent(stamp));
    if (this.#isVoid(prepared) || stamps.some((stamp) => !this.#isPrepared(stamp))) return "superseded";
    const isNext = prepared.generation > this.record.edition.generation;
    return stamps.length > 0 && isNext && !prepared.strict ? "counts" : undefined;
  }

  /** The prepared file, if its coordinator is not heard and may have committed it without a stamp. */
  get doubt(): Doubt | undefined {
    const { prepared } = this.state, { me, spec } = this.local;
    if (prepared === null || prepared.generation <= this.record.edition.generation) return undefined;
    const { generation, strict, asked: [coordinator = me] } = prepared;
    const isKnown = coordinator === me || this.peers.mutual(coordinator) || (strict && spec.witness) ||
      this.preparedFate === "superseded";
    return isKnown ? undefined : { generation, coordinator };
  }

  /** The stamps of files that this server knows nothing of. */
  get unknown(): Stamp[] {
    return [...this.state.unknown.values()].map(({ stamp }) => stamp);
  }

  /** Returns the servers that may have the configuration of a stamp: those that took part, and those that it adds. */
  holdersOf({ asked, servers }: Stamp): string[] {
    return [...new Set([...asked, ...servers.filter((server) => !this.local.spec.servers.includes(server))])];
  }

  /** The generation of a file that does not have this server; undefined if none is known. */
  get removedBy(): number | undefined {
    if (this.local.durable.editions === undefined && this.state.unknown.size === 0) return undefined;
    const latest = this.unknown.reduce<Stamp | Edition>(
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
   * Returns whether a server may get this one's vote. One that is removed would end with it. One that was left out of an
   * undecided change could use it to commit another.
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

  /** Notes the generations of the files here, and the edition that came with the one on the disk. */
  told({ has, runs, digest, edition, prepared, commits }: Extract<Event, { type: "generation" }>): void {
    Object.assign(this.state, { has, runs, digest: digest ?? null, prepared: prepared ?? null });
    if (prepared?.asked[0] === this.local.me) this.state.abandoned = prepared.generation;
    // Only this server's commit could have decided it, and the agent that proposed it has ended or given up.
    const isGivenUp = prepared?.strict && prepared.asked[0] === this.local.me && prepared.generation > has && !commits;
    if (isGivenUp && this.local.remembers && this.local.spec.witness) this.#void(keyOf(prepared));
    if (commits) this.state.commits = true;
    else delete this.state.commits;
    if (edition) this.#learn({ ...NO_EDITION, edition });
    if (has >= (this.state.proposal?.edition.generation ?? Infinity)) this.state.proposal = null;
    this.local.urgent = true;
  }

  /** Begins to stamp the records for a file; null gives up, and takes back the stamps if it may. */
  propose(proposal: Proposal | null): void {
    const before = this.state.proposal;
    this.state.proposal = proposal;
    if (before?.strict && this.local.spec.witness) this.#void(keyOf({ ...before.edition, asked: before.asked }));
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

  /** Returns why the file here does not let this server claim the group; undefined if it does. */
  unready(group: string): Condition | undefined {
    const removedBy = this.removedBy;
    if (removedBy !== undefined) return { kind: "removed", generation: removedBy };
    if (this.isVacated(group)) return { kind: "makes-way" };
    const { changed, closed } = this.record.edition;
    if (this.has < markOf(changed, group)) return { kind: "old-file", generation: markOf(changed, group) };
    return this.runs < markOf(closed, group) ? { kind: "old-file", generation: markOf(closed, group) } : undefined;
  }

  /** Returns the generation of the edition that `server` has on its disk, as far as was heard. */
  echoOf(server: string): number {
    const { editions } = server === this.local.me ? this.disk.written : this.peers.heartbeat(server) ?? {};
    return editions?.edition.generation ?? 0;
  }

  /** Returns what the heartbeat says; undefined if there is nothing to say. Only what is on the disk is echoed. */
  news(): EditionNews | undefined {
    const written = this.disk.written.editions;
    const applying = this.echoOf(this.local.me) < this.record.edition.generation
      ? { applies: true } as const
      : this.#applying;
    if (written === undefined && !applying.applies) return undefined;
    return { ...written ?? NO_EDITION, runs: this.runs, ...applying };
  }

  receive({ editions }: AdmittedHeartbeat): void {
    if (editions) this.#learn(editions);
  }

  /** Notes how far the cluster has come. */
  advance(progress: Partial<EditionRecord>): void {
    this.#write({ ...this.record, ...progress });
  }

  /** Notes the stamp of a record that was read. */
  seen(stamp: Stamp | null): void {
    if (stamp === null || !this.#isUnknown(stamp)) return;
    const known = this.state.unknown.get(keyOf(stamp));
    if (known && this.#isPrepared(stamp)) known.stamp = stamp;
    if (known) return;
    this.state.unknown.set(keyOf(stamp), { stamp, sinceMs: this.local.nowMs });
    const { me } = this.local, { generation } = stamp;
    if (this.removedBy === generation) this.local.say(warning({ kind: "removed-from-file", me, generation }));
  }

  /** Returns whether a stamp forbids this server to replace its record. */
  forbids(stamp: Stamp | null): stamp is Stamp {
    return stamp !== null && stamp.changed > this.record.edition.generation && !this.#isVoid(stamp);
  }

  /** Returns whether this is the stamp of the file that this server is about to commit. */
  isProposed(stamp: Stamp | null): boolean {
    const { proposal } = this.state;
    return stamp !== null && proposal !== null &&
      keyOf(stamp) === keyOf({ ...proposal.edition, asked: proposal.asked });
  }

  /** Returns whether another server has stamped a record for a file of its own. */
  isOvertakenBy(stamp: Stamp | null): boolean {
    return stamp !== null && this.#isUnknown(stamp) && !this.state.proposal?.over.includes(keyOf(stamp));
  }

  /** Returns the stamp that the record of a group should have; `present` itself if that is right. */
  stampFor(group: string, present: Stamp | null): Stamp | null {
    const proposal = this.isOutdone ? null : this.state.proposal;
    const { generation, servers, changed: marks } = (proposal ?? this.record).edition;
    const changed = markOf(marks, group);
    const stays = proposal
      ? this.isProposed(present) || this.isOvertakenBy(present)
      : changed <= (present?.changed ?? 0);
    if (stays) return present;
    return {
      generation,
      changed: Math.max(changed, present?.changed ?? 0),
      servers,
      asked: proposal?.asked ?? servers,
    };
  }

  /** Finds the stamps whose file never counted. `isShown` tells whether a record still has a stamp. */
  watch(isShown: (key: string) => boolean): void {
    const { me, nowMs, spec: { timing, servers } } = this.local;
    for (const [key, { stamp, sinceMs }] of this.state.unknown) {
      const denies = (server: string) =>
        server === me
          ? !mayCommit(this.#applying, stamp)
          : this.peers.mutual(server) && this.peers.confirmedMs(server) > sinceMs + timing.detectionMs &&
            (this.version.speaks(server) ?? 0) >= EDITIONS_VERSION &&
            (this.peers.heartbeat(server)?.file?.running ?? null) === this.state.digest;
      const isPending = (server: string) => mayCommit(this.peers.heartbeat(server)?.editions ?? {}, stamp);
      const involved = [...servers, ...stamp.asked];
      if (!this.#isUnknown(stamp)) this.state.unknown.delete(key);
      else if (nowMs <= sinceMs + timing.detectionMs || !involved.every(denies)) continue;
      else if (!involved.some((server) => server !== me && isPending(server))) {
        this.#void(key);
        this.local.say(warning({ kind: "stamp-void", generation: stamp.generation }));
      } else if (!isShown(key)) this.state.unknown.delete(key);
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
   * Returns whether a stamp says nothing about the prepared file. A server that has committed that file stamps the
   * remaining records, but no longer knows who took part, and names all servers. So does the first server for a file of
   * its own, which is what remains once all that took part were heard without the edition.
   */
  #isSilent(stamp: Stamp): boolean {
    const { generation, asked, servers } = stamp;
    const { prepared, unknown } = this.state, { me, spec: { timing } } = this.local;
    if (generation !== prepared?.generation || this.#isPrepared(stamp)) return false;
    const readMs = unknown.get(keyOf(stamp))!.sinceMs;
    const mayHaveCommitted = (server: string) =>
      server !== me && !(this.peers.confirmedMs(server) > readMs + timing.detectionMs);
    return asked.join() === servers.join() && servers.join() === prepared.servers.join() &&
      prepared.asked.some(mayHaveCommitted);
  }

  #isUnknown(stamp: Stamp): boolean {
    return stamp.generation > this.record.edition.generation && !this.#isVoid(stamp) && !this.isProposed(stamp);
  }

  #isVoid(stamp: Pick<Stamp, "generation" | "asked">): boolean {
    return this.record.voided.includes(keyOf(stamp));
  }

  #void(key: string): void {
    this.#learn({ ...NO_EDITION, voided: [key] });
  }

  #learn(theirs: EditionRecord): void {
    const mine = this.record;
    const edition = theirs.edition.generation > mine.edition.generation ? theirs.edition : mine.edition;
    const voided = [...new Set([...mine.voided, ...theirs.voided])].sort();
    this.#write({
      edition,
      cleared: later(mine.cleared, theirs.cleared),
      met: Math.max(mine.met, theirs.met),
      voided: voided.filter((key) => parseInt(key) > edition.generation),
      stage: edition.times?.generation === mine.edition.times?.generation ? mine.stage : 0,
    });
  }

  #write(record: EditionRecord): void {
    const { edition, ...progress } = record, { edition: known, ...before } = this.record;
    if (edition === known && JSON.stringify(progress) === JSON.stringify(before)) return;
    if (!this.version.rise(EDITIONS_VERSION)) return;
    this.local.durable.editions = record;
    this.local.remember();
  }
}
