/**
 * The witness: one more **strong** vote, kept as one record per group in an external store. A client can replace a
 * record only by naming the version that it replaces (compare-and-swap). The store has no clock and no voting logic. So
 * the server that wants this vote applies the voter's rules (`voter.ts`) itself, and the compare-and-swap lets only one
 * server succeed at a time. The *holder* is the server that a record names.
 *
 * ## Why this vote is as good as a server's
 *
 * 1. The witness confirms a holder by accepting its write, and the confirmation counts from the time at which the
 *    holder **sent** the write.
 * 2. So a version that a claimant has read confirms nothing later than the moment at which the response arrived.
 * 3. The claimant counts the holder's silence from that moment, on its own clock. After `detectionMs` it replaces that
 *    same version. So there was no other write in between, and the inequality in `timing.ts` holds as for any other
 *    vote.
 *
 * The claimant need not wait if the holder has left or died and has reported the release of that same epoch, in a
 * heartbeat or through its dead man's switch (`switch_release.ts`). A release is final, so it is as good as one in the
 * record.
 *
 * A write that arrives late or twice, or that is based on an old response, names an outdated version and changes
 * nothing. If the response to a write is lost, the server later recognizes its write by the writer and the write
 * number.
 *
 * An overdue request does not hold back the next one, and its response counts whenever it arrives: steps 1 and 2 do not
 * depend on how long a response takes.
 *
 * Servers write only when a group changes hands, and while they have no majority without the witness. Otherwise the
 * record stays unchanged, so the wait in step 3 has already passed when the vote is needed. Each server reads the
 * record several times per lease, so an unreachable witness causes a warning before it is needed.
 *
 * ## A deleted record
 *
 * A deleted record has lost its promises. Only an active server with a lease, or a server that can reach all the
 * others, may create it again. An operator's confirmation that a server is off counts as reaching it: its groups are
 * down, and when it returns it needs a majority, which shares a vote with the new holder's. It may have won epochs that
 * only it and the deleted record knew, so the new holder skips far more epochs than it could have won. The new holder's
 * mirrored data is then in doubt (`replicas/replica_fitness.ts`). If no record shows a later configuration, Baton can't
 * detect one, and relies on the operator to know of it.
 *
 * ## Stamps
 *
 * A record also has a *stamp*: the generation of the configuration in which its group last changed. It keeps a server
 * with an outdated configuration from winning this vote (`reconfiguration/revisions.ts`).
 *
 * @module
 */
import { type Stamp, stampKey } from "../reconfiguration/revision.ts";
import type { ConfigRevisions } from "../reconfiguration/revisions.ts";
import { confirm, grantedEpoch, isWon, type Lease } from "./lease_record.ts";
import { latest } from "../replicas/data_record.ts";
import type { StateDisk } from "./state_disk.ts";
import type { Command, Event, WitnessOutcome, WitnessRecord } from "../events.ts";
import { isFreeze, mergePins, NO_PIN } from "../freeze/pin.ts";
import type { GroupRun } from "../groups/group.ts";
import type { LocalContext } from "../local_context.ts";
import type { GroupWaits } from "../protocol/group_waits.ts";
import type { Peers } from "../protocol/peers.ts";
import type { Leases } from "./lease.ts";
import { info, warning } from "../reasons.ts";
import type { ReportedFailure } from "../reasons/kinds.ts";
import type { Why } from "../reasons/why.ts";
import type { ClusterSpec } from "../spec.ts";
import { emptyVoteRecord, isPromisedTo, type VoteRecord } from "./vote_record.ts";
import { neededWaitMs, ROUND_TRIP_MS } from "../timing.ts";
import { WITNESS_VOTE } from "./vote_names.ts";
import type { Voter } from "./voter.ts";

/** The outcome of a request that got no response. */
type Unreached = Extract<WitnessOutcome, { kind: "unreached" }>;

/** Several reads per lease time, so that a lost one does no harm. */
const READS_PER_LEASE = 3;

/** The number of unanswered writes that a server remembers, so that it recognizes them when they turn up. */
const MAX_LOST_WRITES = 16;

/** The number of epochs to skip when a server that is off may know later epochs than any other server. */
const SKIPPED_EPOCHS = 1_000_000;

/** A write that was sent. */
export interface WitnessWrite {
  record: WitnessRecord;
  sentMs: number;
  request: number;
  /** The version that it replaces. */
  expected: string | null;
}

/** This server's cached view of one group's record, and its requests for that record. */
export interface RecordView {
  /** Undefined before the first read; null if there is no record. */
  version: string | null | undefined;
  /** A write may have changed the record. Nothing is decided before the next read. */
  stale: boolean;
  record: WitnessRecord | null;
  /** The servers that an operator has confirmed to be off while there is no record, and an epoch beyond theirs. */
  vouched?: { servers: string[]; epoch: number };
  /** The record's stamp. If a record has nothing else, it counts as missing, and `record` is null. */
  stamp: Stamp | null;
  /** When the first response with this version arrived. */
  sinceMs: number;
  /** When this server sent the latest request that got a response. */
  answeredMs: number;
  /** When the next read is due. */
  dueMs: number;
  request: number;
  /** When this server sent the request that is in flight; null if there is none. */
  askedMs: number | null;
  /** The write that is in flight. */
  writing: WitnessWrite | null;
  /** Writes without a response. They may have been executed, or may still be. */
  lost: WitnessWrite[];
  /** The latest read that timed out; null if there is none. */
  overdue: { request: number; sentMs: number } | null;
}

/** The results of the requests to the witness. */
export interface WitnessState {
  /** True if the latest request got a response; null before the first. */
  reached: boolean | null;
  message: string;
  /** Group -> the view of its record. Empty without a witness. */
  pages: Map<string, RecordView>;
  /** The number of requests, and of writes, so far. */
  requests: number;
  writes: number;
}

/** Returns the state before the first request. */
export function newWitness({ groups, witness }: ClusterSpec): WitnessState {
  const views = witness ? groups.map(({ name }) => [name, newRecordView()] as const) : [];
  return { reached: null, message: "not checked yet", pages: new Map(views), requests: 0, writes: 0 };
}

/** Returns the view of a record that has not been read yet. */
export function newRecordView(): RecordView {
  return {
    version: undefined,
    stale: false,
    record: null,
    stamp: null,
    sinceMs: Infinity,
    answeredMs: -Infinity,
    dueMs: -Infinity,
    request: 0,
    askedMs: null,
    writing: null,
    lost: [],
    overdue: null,
  };
}

function isEmpty({ version, record }: RecordView): boolean {
  return version !== undefined && record === null;
}

/** The witness as this server has seen it. */
export class Witness {
  constructor(
    private readonly state: WitnessState,
    private readonly local: LocalContext,
    private readonly stateDisk: StateDisk,
    private readonly peers: Peers,
    private readonly groupWaits: GroupWaits,
    private readonly voter: Voter,
    private readonly leases: Leases,
    private readonly revisions: ConfigRevisions,
  ) {}

  /** Returns what the status shows. */
  view(): { reached: boolean | null; message: string } {
    return { reached: this.state.reached, message: this.state.message };
  }

  /** Returns whether the witness has responded for `group` (default: any group) within the last lease time. */
  isReachable(group?: string): boolean {
    const { nowMs, spec: { timing: { leaseMs } } } = this.local;
    if (group !== undefined) return nowMs - (this.state.pages.get(group)?.answeredMs ?? -Infinity) < leaseMs;
    for (const { answeredMs } of this.state.pages.values()) if (nowMs - answeredMs < leaseMs) return true;
    return false;
  }

  /** Returns the latest epoch that the witness has granted. */
  epoch(group: string): number {
    const cached = this.state.pages.get(group);
    return (cached?.record ?? cached?.vouched)?.epoch ?? 0;
  }

  /** True if a record is missing, and its creation may be waiting for unreachable servers. */
  get lacksRecord(): boolean {
    return this.voter.awaitedServers().length === 0 && [...this.state.pages.values()].some(isEmpty);
  }

  /** True if the witness has neither a record nor a stamp for a group that has run. */
  get hasLostRecord(): boolean {
    return [...this.state.pages].some(([group, cached]) =>
      isEmpty(cached) && cached.stamp === null && this.voter.voteRecord(group).epoch > 0
    );
  }

  /** Records an operator's confirmation that `server` is off. */
  confirmOff(server: string): void {
    for (const [group, cached] of this.state.pages) {
      if (!isEmpty(cached)) continue;
      const { servers = [], epoch = this.voter.voteRecord(group).epoch + SKIPPED_EPOCHS } = cached.vouched ?? {};
      // The missing record may have said that only that server has the latest data, so the local replica may be
      // outdated.
      this.local.data.doubt(group);
      cached.vouched = { servers: [...new Set([...servers, server])], epoch };
    }
  }

  /**
   * Returns whether this server's configuration may be outdated: a record is still unread, or has a later stamp. A
   * later configuration may have moved the resources of a group without a record to another group.
   */
  #mayHaveOldConfig(): boolean {
    return [...this.state.pages.values()].some(({ version, stamp }) =>
      version === undefined || this.revisions.forbids(stamp)
    );
  }

  /** Cancels an operator's confirmation that `server` is off, because a heartbeat from it has arrived. */
  cancelConfirmedOff(server: string): void {
    for (const cached of this.state.pages.values()) if (cached.vouched?.servers.includes(server)) delete cached.vouched;
  }

  /** Returns why the witness would not give the group to this server now, or undefined if it would. */
  refusal(group: string): Why | undefined {
    const cached = this.state.pages.get(group);
    if (!cached) return { kind: "no-witness" };
    if (!this.isReachable(group) || cached.version === undefined || cached.stale) return this.#unreachableReason();
    if (this.revisions.forbids(cached.stamp)) return { kind: "witness-later-file", generation: cached.stamp.changed };
    const [server] = this.local.pins.servers(group, this.local.me);
    if (server !== undefined) return { kind: "frozen", group, server };
    const silentMs = Math.floor(this.local.nowMs - cached.sinceMs);
    if (cached.record === null) {
      const confirmedOff = cached.vouched && !this.#mayHaveOldConfig() ? cached.vouched.servers : [];
      const unseen = this.local.others.filter((server) =>
        !this.peers.isMutuallyReachable(server) && !confirmedOff.includes(server)
      );
      if (unseen.length > 0) return { kind: "witness-empty", group, unseen };
      const withoutGroup = this.local.others.filter((server) =>
        !confirmedOff.includes(server) && this.#lacksGroup(server, group)
      );
      if (withoutGroup.length > 0) return { kind: "witness-empty", group, unseen: withoutGroup, differs: true };
      if (silentMs < this.groupWaits.waitMs(group)) return { kind: "witness-forgot", group, agoMs: silentMs };
      return undefined;
    }
    const { holder, released, epoch } = cached.record;
    const limitMs = this.#detectionMs(cached);
    if (holder === null || released || holder === this.local.me || silentMs >= limitMs) return undefined;
    const hasExited = this.peers.died(holder) || this.peers.left(holder);
    if (hasExited && this.#reportedVoteRecord(holder, group, epoch)?.released) return undefined;
    return { kind: "witness-waits", holder, epoch, silentMs, ofMs: limitMs };
  }

  /** Returns whether the witness would give the group to this server if all the others had left gracefully. */
  supports(group: string): boolean {
    const refusal = this.refusal(group);
    if (refusal?.kind === "witness-waits" || refusal?.kind === "witness-forgot") {
      // Both waits would end when the holder leaves, because it releases the group. If the record is missing, the
      // holder creates it, and the next read finds it.
      const { holder, epoch } = refusal.kind === "witness-waits" ? refusal : this.voter.voteRecord(group);
      return holder !== null && this.peers.isReachable(holder) &&
        this.#reportedVoteRecord(holder, group, epoch)?.won === true;
    }
    // A refusal because the group is frozen counts as support. A frozen group needs no vote from the witness, and a
    // holder that leaves should keep its own vote, which it needs for the thaw.
    return refusal === undefined || refusal.kind === "frozen";
  }

  /** Returns what `holder` last reported about its own `epoch` of the group. */
  #reportedVoteRecord(holder: string, group: string, epoch: number): VoteRecord | undefined {
    const record = this.peers.groupReport(holder, group)?.voteRecord;
    return record?.holder === holder && record.epoch === epoch ? record : undefined;
  }

  /**
   * Returns whether a server lacks the group, although its configuration is not older. One of the two configurations
   * was then never committed, and that server may run the same service under another name.
   */
  #lacksGroup(server: string, group: string): boolean {
    const generation = this.peers.heartbeat(server)?.file?.generation ?? 0;
    return this.peers.groupReport(server, group) === undefined && generation >= this.revisions.has;
  }

  /**
   * Returns the record if it names this server and `epoch`. A server that replaces the record has read it, and so knows
   * everything in it.
   */
  recordFor(group: string, epoch: number): WitnessRecord | undefined {
    const cached = this.state.pages.get(group);
    return cached?.record && !cached.stale && isPromisedTo(cached.record, this.local.me, epoch)
      ? cached.record
      : undefined;
  }

  /** Returns the generation that the witness demands for a claim of the group; 0 if it is not known to demand one. */
  stampOf(group: string): number {
    return this.state.pages.get(group)?.stamp?.changed ?? 0;
  }

  /** Returns whether a record has the stamp with this key. */
  hasStamp(key: string): boolean {
    return [...this.state.pages.values()].some(({ stamp }) => stamp !== null && stampKey(stamp) === key);
  }

  /** Returns the progress of stamping the records with the configuration that this server is about to commit. */
  stampProgress(): "done" | "waits" | "overtaken" {
    const views = [...this.state.pages.values()];
    if (views.some(({ stamp }) => this.revisions.isOvertakenBy(stamp))) return "overtaken";
    return views.every((cached) => this.revisions.isProposed(cached.stamp) || this.#needsNoStamp(cached))
      ? "done"
      : "waits";
  }

  /**
   * Returns whether a missing record can do without a stamp. Only a server that reaches all the others creates such a
   * record, and it receives the configuration revision from them.
   */
  #needsNoStamp({ version }: RecordView): boolean {
    return version === null && !this.revisions.proposal?.strict;
  }

  /** Returns the witness's vote record; undefined if this server does not know the current one. */
  voteRecord(group: string): WitnessRecord | undefined {
    return this.knowsRecord(group) ? this.state.pages.get(group)!.record! : undefined;
  }

  /** Returns a time at which `voteRecord` was still the witness's record; -Infinity until a later request shows that. */
  unchangedUntilMs(group: string): number {
    const cached = this.state.pages.get(group);
    return cached !== undefined && cached.answeredMs >= cached.sinceMs ? cached.answeredMs : -Infinity;
  }

  /** Returns whether this server knows the current record of the group. */
  knowsRecord(group: string): boolean {
    const cached = this.state.pages.get(group);
    return cached !== undefined && this.isReachable(group) && !cached.stale && cached.record !== null;
  }

  /** Returns the state of the witness for `group`, to explain why a lease expired. */
  explain(group: string): Why {
    const cached = this.state.pages.get(group);
    if (!cached || !this.isReachable(group)) return this.#unreachableReason();
    const { record } = cached;
    if (record && record.holder !== this.local.me) {
      return { kind: "witness-knows", holder: record.holder, epoch: record.epoch };
    }
    return { kind: "witness-silent" };
  }

  /** Sends the read or write that is due for a group. */
  sendDueRequest(run: GroupRun): void {
    const cached = this.state.pages.get(run.name);
    if (!cached) return;
    const { nowMs, spec: { timing } } = this.local;
    // No response has arrived, so the request counts as lost.
    if (cached.askedMs !== null && nowMs - cached.askedMs >= timing.leaseMs) {
      const failure = { symptom: "store-silent", message: "no response in time" };
      this.#handleNoResponse(cached, { message: failure.message, failure });
    }
    if (cached.askedMs !== null) return;
    const next = cached.version === undefined || cached.stale ? undefined : this.#recordToWrite(run, cached);
    if (next) return this.#write(run, cached, next);
    const isKnown = cached.version !== undefined && !cached.stale && !this.#needsNoStamp(cached);
    if (isKnown && this.revisions.stampFor(run.name, cached.stamp) !== cached.stamp) {
      return this.#send(run.name, cached, cached.record ?? { ...emptyVoteRecord(), detectionMs: 0 });
    }
    if (nowMs >= cached.dueMs) {
      this.#sendRequest(cached, { do: "witness-read", group: run.name, request: ++this.state.requests });
    }
  }

  /** Returns the latest time at which `sendDueRequest` must run again. */
  wakeMs(): number {
    const { leaseMs } = this.local.spec.timing;
    let wakeMs = Infinity;
    for (const cached of this.state.pages.values()) {
      wakeMs = Math.min(wakeMs, cached.askedMs === null ? cached.dueMs : cached.askedMs + leaseMs);
      // The vote becomes available once the record has been unchanged for long enough.
      const opensMs = cached.sinceMs + this.#detectionMs(cached);
      if (opensMs > this.local.nowMs) wakeMs = Math.min(wakeMs, opensMs);
    }
    return wakeMs;
  }

  /** Handles a response. Returns the vote record that another holder wrote, if there is one. */
  handleResponse(event: Extract<Event, { type: "witness" }>, lease: Lease | null): VoteRecord | undefined {
    const cached = this.state.pages.get(event.group);
    if (!cached) return undefined;
    if (cached.askedMs === null || event.request !== cached.request) {
      return this.#handleLateResponse(event, cached, lease);
    }
    const { outcome } = event;
    if (outcome.kind === "unreached") {
      this.#handleNoResponse(cached, outcome);
      return undefined;
    }
    const sentMs = cached.askedMs;
    const written = cached.writing;
    cached.askedMs = null;
    cached.writing = null;
    cached.answeredMs = sentMs;
    cached.dueMs = sentMs + this.local.spec.timing.leaseMs / READS_PER_LEASE;
    this.#setReachable(true, "it responded");
    switch (outcome.kind) {
      case "written":
        if (written) {
          this.#updateView(cached, outcome.version, written.record);
          this.#confirm(written, lease);
        }
        return undefined;
      case "conflict":
        cached.stale = true;
        cached.dueMs = this.local.nowMs;
        return undefined;
      case "none":
        this.#updateView(cached, null, null);
        return undefined;
      case "record":
        return this.#handleRecord(event.group, cached, outcome, lease);
    }
  }

  /** Handles the response to a request that had timed out. It never overwrites the result of a later request. */
  #handleLateResponse(
    { group, request, outcome }: Extract<Event, { type: "witness" }>,
    cached: RecordView,
    lease: Lease | null,
  ): VoteRecord | undefined {
    const write = cached.lost.find((lost) => lost.request === request);
    if (write && outcome.kind === "written") {
      this.#confirm(write, lease);
      cached.answeredMs = Math.max(cached.answeredMs, write.sentMs);
      if (cached.version !== write.expected) return undefined;
      cached.lost = [];
      this.#updateView(cached, outcome.version, write.record);
    }
    const read = cached.overdue;
    if (read?.request !== request || read.sentMs <= cached.answeredMs || cached.writing) return undefined;
    if (outcome.kind !== "record" && outcome.kind !== "none") return undefined;
    cached.answeredMs = read.sentMs;
    if (outcome.kind === "record") return this.#handleRecord(group, cached, outcome, lease);
    this.#updateView(cached, null, null);
    return undefined;
  }

  /**
   * Returns how long the holder must be silent. The witness has no configuration, so the record contains the time from
   * the holder's configuration.
   */
  #detectionMs({ record }: RecordView): number {
    return Math.max(this.local.spec.timing.detectionMs, record?.detectionMs ?? 0);
  }

  /** Returns what should be written into the record now, or undefined if the record is right or may not be replaced. */
  #recordToWrite(run: GroupRun, cached: RecordView): VoteRecord | undefined {
    const { record } = cached;
    const { lease } = run;
    const { me } = this.local;
    const namesThisServer = record?.holder === me && !record.released;
    // This is also true during a stop or a startup cleanup, because a confirmed server may stay on if that fails
    // (`stopping/last_resort.ts`).
    const isHolder = lease && isPromisedTo(this.voter.voteRecord(run.name), me, lease.epoch);
    // A claim must not be published before it is on this server's own disk.
    if (isHolder && !isPromisedTo(this.stateDisk.voteRecord(run.name), me, lease.epoch)) return undefined;
    if (!isHolder) {
      // A thaw waits until the end of its pin is stored, also if no claim follows.
      const pin = record?.pins?.[me] ?? NO_PIN;
      const lacksThaw = isFreeze(pin) && pin.number < (this.stateDisk.pins(run.name)[me]?.number ?? 0);
      if (lacksThaw && record?.holder === me && record.released) return record;
      // Release the record once the group is down here. A server without stored state must not: it may be a new
      // machine, and the holder an old one with the same name that is still active.
      const shouldRelease = namesThisServer && run.phase === "offline" && this.voter.awaitedServers().length === 0;
      return shouldRelease ? { ...record, released: true } : undefined;
    }
    if (run.waives) return undefined;
    // Don't recreate a deleted record after the lease has ended, because it may have named the next holder.
    if (lease.endedMs !== null && record === null) return undefined;
    // Most startup cleanups finish at once, and need no write.
    if (run.phase === "sweeping" && this.local.nowMs - run.bornMs < this.local.spec.timing.intervalMs) return undefined;
    const won = isWon(lease);
    const wanted = { epoch: lease.epoch, holder: me, won, released: false };
    if (namesThisServer && record.epoch === lease.epoch) {
      const known = record.pins ?? {};
      const hasNewPins = mergePins(known, this.stateDisk.pins(run.name)) !== known;
      const hasNewDataRecord = latest(record.data, this.stateDisk.data(run.name)) !== record.data;
      return record.won !== won || hasNewPins || hasNewDataRecord || this.#needsWitness(lease, run.paused)
        ? wanted
        : undefined;
    }
    // The winner of an epoch may always write it: no other server can have won the same epoch, and the holder of an
    // earlier one is inactive. That is not true of an epoch that is merely raised (`Election.raiseEpoch`).
    if (won) {
      const mayBeRaised = lease.isRestored && this.local.others.length === 1 && !this.#isKnownToIdlePeer(lease);
      const provenEpoch = record?.holder === me ? lease.epoch : mayBeRaised ? 0 : grantedEpoch(lease);
      return (record?.epoch ?? 0) <= provenEpoch ? wanted : undefined;
    }
    return (record?.epoch ?? 0) < lease.epoch && this.refusal(run.name) === undefined ? wanted : undefined;
  }

  /**
   * Returns whether another server has persisted the lease's epoch or a later one, and is idle. It can then run the group
   * only under a later epoch. The epoch alone is not enough, because that server may have won it. The report must be
   * newer than this agent, and so than any raise.
   */
  #isKnownToIdlePeer({ group, epoch }: Lease): boolean {
    const { me, others, incarnation } = this.local;
    return others.some((server) => {
      const report = this.peers.groupReport(server, group);
      if (!report?.idle || report.voteRecord.epoch < epoch) return false;
      return this.peers.heartbeat(server)?.acks[me]?.incarnation === incarnation;
    });
  }

  /** Returns whether the lease needs the witness: the servers' own last confirmation is older than is healthy. */
  #needsWitness(lease: Lease, isPaused: boolean): boolean {
    if (!isWon(lease)) return false;
    const { intervalMs } = this.local.spec.timing;
    if (this.local.nowMs - this.leases.confirmedMs(lease, WITNESS_VOTE) < intervalMs) return false;
    // A paused group always needs the witness. A restarted server's confirmation renews the lease, but is not enough to
    // resume the group (`stopping/paused_groups.ts`).
    if (isPaused) return true;
    const servers = this.leases.majority(lease, WITNESS_VOTE);
    return this.local.nowMs - servers.confirmedMs > 2 * intervalMs + ROUND_TRIP_MS;
  }

  #write({ name: group, lease }: GroupRun, cached: RecordView, voteRecord: VoteRecord): void {
    const { epoch, holder, won, released } = voteRecord;
    const detectionMs = neededWaitMs((lease?.next ?? lease)?.timing ?? this.local.spec.timing);
    const pins = mergePins(cached.record?.pins ?? {}, this.stateDisk.pins(group));
    const data = latest(cached.record?.data, this.stateDisk.data(group));
    this.#send(group, cached, {
      epoch,
      holder,
      won,
      released,
      detectionMs,
      ...(Object.keys(pins).length > 0 ? { pins } : {}),
      ...(data === undefined ? {} : { data }),
    });
  }

  #send(group: string, cached: RecordView, content: Omit<WitnessRecord, "writer" | "write">): void {
    const stamp = this.revisions.stampFor(group, cached.stamp);
    const record = { ...content, writer: this.local.incarnation, write: ++this.state.writes, ...(stamp && { stamp }) };
    const write = { record, request: ++this.state.requests, expected: cached.version ?? null };
    cached.writing = { ...write, sentMs: this.local.nowMs };
    cached.overdue = null;
    this.#sendRequest(cached, { do: "witness-write", group, ...write });
  }

  #sendRequest(cached: RecordView, command: Extract<Command, { do: "witness-read" | "witness-write" }>): void {
    cached.request = command.request;
    cached.askedMs = this.local.nowMs;
    this.local.issueCommand(command);
  }

  #handleRecord(
    group: string,
    cached: RecordView,
    { version, record }: Extract<WitnessOutcome, { kind: "record" }>,
    lease: Lease | null,
  ): VoteRecord | undefined {
    this.local.pins.merge(group, record.pins);
    this.voter.noteWitnessRead(group);
    this.local.data.learn(group, record.data);
    const ownLostWrite = cached.lost.find(({ record: lost }) =>
      lost.writer === record.writer && lost.write === record.write
    );
    if (ownLostWrite) this.#confirm(ownLostWrite, lease);
    // Lost writes that arrive from now on name outdated versions, and will fail.
    if (version !== cached.version) cached.lost = [];
    this.#updateView(cached, version, record);
    const { epoch, holder, won, released } = record;
    return holder === null || holder === this.local.me ? undefined : { epoch, holder, won, released };
  }

  #updateView(cached: RecordView, version: string | null, record: WitnessRecord | null): void {
    if (version !== cached.version) cached.sinceMs = this.local.nowMs;
    cached.version = version;
    cached.record = record?.holder === null ? null : record;
    if (cached.record !== null) delete cached.vouched;
    cached.stamp = record?.stamp ?? null;
    this.revisions.observeStamp(cached.stamp);
    cached.stale = false;
  }

  /** Counts an accepted write as a confirmation of the lease, if the record promises a long enough wait. */
  #confirm({ record, sentMs }: Pick<WitnessWrite, "record" | "sentMs">, lease: Lease | null): void {
    if (record.holder !== this.local.me || record.detectionMs < (lease ? neededWaitMs(lease.timing) : 0)) return;
    if (lease && !record.released && lease.epoch === record.epoch) confirm(lease, WITNESS_VOTE, sentMs);
    if (lease?.next) this.#confirm({ record, sentMs }, lease.next);
  }

  #handleNoResponse(cached: RecordView, { message, failure }: Pick<Unreached, "message" | "failure">): void {
    if (cached.writing) {
      cached.lost.push(cached.writing);
      if (cached.lost.length > MAX_LOST_WRITES) cached.lost.shift();
      cached.stale = true;
    } else if (cached.askedMs !== null) cached.overdue = { request: cached.request, sentMs: cached.askedMs };
    cached.dueMs = (cached.askedMs ?? this.local.nowMs) + this.local.spec.timing.intervalMs;
    cached.askedMs = null;
    cached.writing = null;
    this.#setReachable(false, message, failure);
  }

  #unreachableReason(): Why {
    return { kind: "witness-lost", message: this.state.reached ? "it has not responded recently" : this.state.message };
  }

  #setReachable(reached: boolean, message: string, failure: ReportedFailure = { message }): void {
    this.state.message = message;
    if (this.state.reached === reached) return;
    const again = this.state.reached !== null;
    this.state.reached = reached;
    if (reached) this.local.log(info({ kind: "witness-reached", again }));
    else this.local.log(warning({ kind: "witness-lost", failure }));
  }
}
