/**
 * Tracks which replicas of a group's mirrored data have every acknowledged write, and so which servers may run the
 * group.
 *
 * Votes alone are not enough for mirrored data: a server that was off while another continued alone would win the votes
 * and serve stale data. The voters therefore also persist a *data record* (`data_record.ts`), which lists the
 * **current** replicas. In events and heartbeats, a replica is called `copy`, and its field `together` lists the
 * servers whose replicas are connected to it and up to date.
 *
 * ## The rules
 *
 * 1. **Shrink first.** When the active server loses the connection to another replica, its mirror stops acknowledging
 *    writes (`Replica.held`). The active server creates a record without that replica. Writes resume when a majority of
 *    votes has persisted this record *together with a vote record that names the active server and its epoch*
 *    (`write_quorum.ts`).
 * 2. **Only a server with a current replica wins a claim.** A voter refuses a server that its data record does not
 *    list, or whose volume has changed since.
 * 3. **Grow late.** The active server adds a replica only after it has seen it connected and up to date. After a loss,
 *    only votes that have persisted the active server's latest record count, so an addition that is still in flight
 *    can't undo the removal.
 *
 * ## Why no acknowledged write is lost
 *
 * Assume that active server A has acknowledged a write that C's replica lacks, and that C runs the group later.
 *
 * 1. A's mirror had lost C when it acknowledged the write. By rule 1, a majority W had by then persisted a record
 *    without C, together with a vote record that names A and its epoch.
 * 2. C won a later epoch. So some vote v in W was granted to C, and since epochs only grow, this was after v persisted
 *    that record.
 * 3. By rule 2, v had a later record by then, which lists C. Each active server creates a record under its own epoch
 *    when it wins, and records are ordered by epoch, then by generation. So the later record was also created later in
 *    time, by A or by a later active server, which has since seen C's replica up to date. A later active server had the
 *    write itself, by the same argument for its epoch. So C had the write too, which contradicts the assumption.
 *
 * A listed replica can still miss writes if its disk fails while the mirror is connected. It then disqualifies itself
 * (`DurableState.lacking`) until an active server has seen it up to date and has created a record that counts this
 * failure (`DataRecord.failures`). A record that is merely later is not enough, because a record from before the
 * failure may arrive after it. If the record lists no other replica, the writes may be on a connected one that is not
 * listed yet. This server knows that only from the report of the failure, which must therefore name it in `together`.
 * The writes are back if the mirror has since overwritten this replica from that one (`Replica.resynced`), even if the
 * other agent is unreachable: a blank volume is never the source. A volume that was restored from a snapshot can be, so
 * this does not count if that agent has reported another volume. If it is unreachable, that goes unnoticed.
 * `idle_failures.ts` covers a disk that fails while nobody writes.
 *
 * Step 2 requires votes that keep their records. `replica_fitness.ts` covers the cases in which they may not: the
 * server's replica must then have been synchronized with the others, and `connected_replicas.ts` says when a connection
 * proves that.
 *
 * @module
 */
import type { Event } from "../events.ts";
import type { GroupRun } from "../groups/group.ts";
import type { LocalContext } from "../local_context.ts";
import { hasNext } from "../numbers.ts";
import type { Peers } from "../protocol/peers.ts";
import { info, warning } from "../reasons.ts";
import type { Fencing } from "../stopping/fencing.ts";
import type { Leases } from "../votes/lease.ts";
import { grantedEpoch, isWon } from "../votes/lease_record.ts";
import type { TieBreaker } from "../votes/tie_breaker.ts";
import { TIE_BREAKER_VOTE } from "../votes/vote_names.ts";
import type { WriteQuorum } from "../votes/write_quorum.ts";
import type { Replica } from "./replica.ts";
import type { DataRecord, OwnReplica, RecordPosition } from "./data_record.ts";
import { isSyncedWith, volumeOf } from "./connected_replicas.ts";
import type { IdleFailures, IdleFailuresState } from "./idle_failures.ts";

/** An operator's decision to discard the writes that only `server` has, so that this server can run the group. */
interface Discard extends RecordPosition {
  server: string;
  /** When it was last certain that `server` can't continue without the votes visible here, on this server's clock. */
  certainMs: number;
}

/** The in-memory state of this server's replicas. */
export interface ReplicasState {
  /** Group -> the mirror's latest report on the local replica. */
  seen: Map<string, Replica>;
  /**
   * Group -> the number of the latest replica loss (`held`) after which the mirror was ordered to resume writes.
   *
   * Invariant: at that order, the data record lists no replica that is lost. Unless the group is frozen, it is of the
   * granted epoch or later.
   */
  resumed: Map<string, number>;
  idle: IdleFailuresState;
  discards: Map<string, Discard>;
  /** Groups for which the command `outdate` was issued since the mirror's latest report. */
  outdated: Set<string>;
  /**
   * Groups that are active here, and whose record lists the local replica because an operator discarded other writes.
   */
  chosen: Set<string>;
  /** Groups whose latest record has not been logged yet. */
  untold: Set<string>;
  /** Group -> when this server last held its lease. */
  carriedMs: Map<string, number>;
}

/** Returns the state before the mirror's first report. */
export function newReplicas(): ReplicasState {
  return {
    seen: new Map(),
    resumed: new Map(),
    idle: { lastEpochs: new Map(), recoveredMs: new Map() },
    discards: new Map(),
    outdated: new Set(),
    chosen: new Set(),
    untold: new Set(),
    carriedMs: new Map(),
  };
}

/** Maintains the data records of the groups that run on this server, and controls their mirrors. */
export class Replicas {
  constructor(
    private readonly state: ReplicasState,
    private readonly local: LocalContext,
    private readonly peers: Peers,
    private readonly tieBreaker: TieBreaker,
    private readonly fencing: Fencing,
    private readonly idleFailures: IdleFailures,
  ) {}

  /** Stores the mirror's report on the local replica, and persists the fact if the replica has failed. */
  observe({ group, copy: replica }: Extract<Event, { type: "copy" }>): void {
    const before = this.state.seen.get(group);
    this.state.seen.set(group, replica);
    this.state.outdated.delete(group);
    this.idleFailures.noteReport(group, replica);
    const { me, durable } = this.local;
    const record = this.local.data.of(group);
    // A mirror that is starting has no disk yet, which is not a failure. Its report names no server in `together`.
    const wasUpToDate = before?.state === "up-to-date" || (before?.state === "unknown" && replica.together.length > 0);
    if (replica.state === "up-to-date" || replica.state === "unknown" || !wasUpToDate) return;
    // A replica that the known record does not list needs no note of its failure, unless its disk has failed: a record
    // that lists it may still be in flight, and only a failed disk can return looking up to date.
    if (record?.current[me] !== replica.volume && replica.state !== "diskless") return;
    // If this is the only replica, no other server can have acknowledged writes meanwhile.
    const others = Object.keys(record?.current ?? {}).filter((server) => server !== me);
    if (others.length + replica.together.length === 0) return;
    this.idleFailures.noteFailure(group, replica);
    // If writes from an earlier failure are still missing, only the volumes connected at both failures are complete.
    const volumesAtEarlierFailure = this.local.data.isLacking(group) ? durable.lacking[group] : undefined;
    const failures = Math.max(durable.failures[group] ?? 0, record?.failures?.[me] ?? 0) + 1;
    if (hasNext(failures)) durable.failures[group] = failures;
    const connectedVolumes = replica.together.map((server) =>
      [server, this.peers.groupReport(server, group)?.copy?.volume] as const
    );
    durable.lacking[group] = Object.fromEntries(
      connectedVolumes.filter((one): one is [string, string] =>
        one[1] !== undefined && (volumesAtEarlierFailure === undefined || volumesAtEarlierFailure[one[0]] === one[1])
      ),
    );
    this.local.markDirty();
  }

  /** Returns the local replica's state for the heartbeat; undefined before the mirror's first report. */
  forHeartbeat(group: string): OwnReplica | undefined {
    const replica = this.state.seen.get(group);
    if (replica === undefined) return undefined;
    const discards = this.state.discards.get(group);
    const { lacking, failures } = this.local.durable;
    const hasRecovered = lacking[group] && replica.state === "up-to-date";
    return {
      volume: replica.volume,
      ...(discards === undefined ? {} : { discards: { epoch: discards.epoch, generation: discards.generation } }),
      ...(hasRecovered ? { failures: failures[group]! } : {}),
    };
  }

  /**
   * Runs in every step: maintains the records of the groups that run here, and marks stale local replicas as outdated.
   */
  update(groups: readonly GroupRun[], leases: Leases, writeQuorum: WriteQuorum): void {
    for (const run of groups) {
      const replica = run.spec.mirrored ? this.state.seen.get(run.name) : undefined;
      if (replica === undefined) continue;
      this.#clearLackingIfResynced(run.name, replica);
      if (run.frozen || (run.lease && isWon(run.lease) && leases.untilMs(run.lease) > this.local.nowMs)) {
        this.state.carriedMs.set(run.name, this.local.nowMs);
        // A restarted agent that is only cleaning up has not verified its replica, so it can't vouch for others.
        const onlyCleansUp = run.phase === "sweeping" && replica.held === undefined;
        if (onlyCleansUp || this.#mayBeOvertaken(run)) continue;
        this.idleFailures.trackEpoch(run);
        this.#updateRecord(run, replica);
        const { current = {} } = this.local.data.of(run.name) ?? {};
        const allCurrent = run.spec.servers.every((server) => current[server] !== undefined);
        if (allCurrent && run.phase === "online") this.local.data.trust(run.name);
        this.#resumeWrites(run, replica, writeQuorum);
        this.#logRecord(run, replica);
      } else if (run.phase === "offline") {
        this.state.chosen.delete(run.name);
        this.state.untold.delete(run.name);
        this.#outdateIfStale(run.name, replica);
      }
    }
  }

  /**
   * Returns whether another server may have run the group alone since this server's lease ended, and then lost its
   * state (`forgot`). That server would confirm the old epoch, and a tie-breaker keeps no state that contradicts it.
   */
  #mayBeOvertaken({ name, lease, frozen }: GroupRun): boolean {
    const { spec, others } = this.local;
    return spec.tieBreaker && !frozen && lease!.endedMs !== null &&
      others.some((server) => this.peers.groupReport(server, name)?.forgot);
  }

  /**
   * Clears the local replica's `lacking` flag once the mirror has synchronized it with a complete replica. If the
   * record lists other replicas, one of them is complete. Otherwise the missing writes went to the replicas that were
   * connected when this one failed. These prove nothing if their volume has been replaced, so either the mirror must
   * have copied from them, or their agent must report the same volume. The votes may also prove that no write is
   * missing.
   */
  #clearLackingIfResynced(group: string, replica: Replica): void {
    const { me, durable: { lacking, volumes } } = this.local;
    const record = this.local.data.of(group);
    if (lacking[group] === undefined || replica.state !== "up-to-date" || record?.current[me] !== replica.volume) {
      return;
    }
    const others = Object.keys(record.current).filter((server) => server !== me);
    const { peers } = this;
    const isSynced = (server: string) => isSyncedWith(server, { group, copy: replica, record, peers });
    const connectedVolumes = Object.entries(lacking[group]);
    const isReplaced = Object.entries({ ...volumes[group], ...lacking[group] }).some(([server, volume]) =>
      (peers.groupReport(server, group)?.copy?.volume ?? volume) !== volume
    );
    const isComplete = others.length > 0 ? others.every(isSynced) : (replica.resynced && !isReplaced) ||
      this.idleFailures.hasMissedNoWrite(group) ||
      connectedVolumes.some(([server, volume]) => isSynced(server) && volumeOf(server, group, this.peers) === volume);
    if (!isComplete) return;
    delete lacking[group];
    this.local.markDirty();
  }

  /** Creates a new data record if the present one is out of date. */
  #updateRecord(run: GroupRun, replica: Replica): void {
    const { name: group, lease } = run;
    const record = this.local.data.of(group);
    // A frozen group may run under an epoch that it has only claimed (`Election.reclaim`). Another server can still win
    // that epoch once this one is confirmed off, and its records must then be the later ones.
    const epoch = run.frozen && record ? record.epoch : lease ? grantedEpoch(lease) : run.epoch;
    const current = this.#currentReplicas(run, replica, record);
    const failures = this.#recoveredFailures(run, replica, record, current);
    if (this.#isChosen(run, replica)) this.state.chosen.add(group);
    const isSame = record !== undefined && areSame(record.current, current);
    const isOwn = record !== undefined && record.epoch >= epoch;
    if (isSame && isOwn && areSame(record.failures ?? {}, failures)) return;
    const generation = (record?.generation ?? 0) + 1;
    if (!hasNext(generation)) return;
    const since = isSame ? record.since : replica.lostAt;
    // With a tie-breaker, the current epoch can be lower than a past one.
    this.local.data.write(group, {
      epoch: Math.max(epoch, record?.epoch ?? 0),
      generation,
      current,
      ...(Object.keys(failures).length === 0 ? {} : { failures }),
      ...(since === undefined ? {} : { since }),
    });
    this.local.urgent = true;
    if (!isSame) this.state.untold.add(group);
  }

  /** Logs a new record, but not while writes are held: until then it is a proposal that may never reach a majority. */
  #logRecord(run: GroupRun, { held }: Replica): void {
    const { name: group, epoch } = run;
    if ((held !== undefined && this.state.resumed.get(group) !== held) || !this.state.untold.delete(group)) return;
    const { current = {} } = this.local.data.of(group) ?? {};
    const allCurrent = run.spec.servers.every((server) => current[server] !== undefined);
    const facts = { kind: "data-current", group, epoch, current: Object.keys(current) } as const;
    this.local.log(allCurrent ? info(facts) : warning(facts));
  }

  /**
   * Returns whether an operator has chosen this replica and discarded the other replicas' additional writes. The choice
   * applies only once per activation of the group here, because the others may get ahead again later. It takes
   * effect when the promotion holds back writes, or at once if this replica is in sync with the discarded ones: it then
   * has all that they have, and the mirror holds back nothing.
   */
  #isChosen({ name, discards }: GroupRun, { state, held, together }: Replica): boolean {
    const isInSync = state === "up-to-date" && discards.every((server) => together.includes(server));
    return discards.length > 0 && !this.state.chosen.has(name) && state !== "diskless" &&
      (held !== undefined || isInSync);
  }

  /** Returns the replicas that have every acknowledged write right now, as server -> volume. */
  #currentReplicas(run: GroupRun, replica: Replica, record: DataRecord | undefined): Readonly<Record<string, string>> {
    const { name: group, phase } = run;
    const { me } = this.local;
    const known = record?.current ?? {};
    if (replica.state === "unknown") return known;
    if (!this.#isCurrent(group, replica, record)) {
      if (this.#isChosen(run, replica)) return { [me]: replica.volume };
      // The other replicas have the data now. If there are none, no better replica than this one is known.
      const { [me]: _mine, ...others } = known;
      return Object.keys(others).length > 0 ? others : known;
    }
    const current: Record<string, string> = { [me]: replica.volume };
    // Until the mirror is in use here, the other replicas stay current even if they are not connected.
    if (phase !== "online" && replica.held === undefined && known[me] === replica.volume) Object.assign(current, known);
    for (const server of replica.together) {
      // The mirror may be connected although the peer's agent is unreachable.
      const volume = volumeOf(server, group, this.peers) ?? known[server];
      if (volume !== undefined) current[server] = volume;
    }
    return current;
  }

  /** Returns whether the local replica is current: it has missed no write, or it is connected to a current replica. */
  #isCurrent(group: string, { state, volume, together }: Replica, record: DataRecord | undefined): boolean {
    if (state !== "up-to-date") return false;
    if (record === undefined) return true;
    const isListed = (server: string) => {
      const known = record.current[server];
      return known !== undefined && known === volumeOf(server, group, this.peers);
    };
    if (together.some(isListed)) return true;
    return record.current[this.local.me] === volume && !this.local.data.isLacking(group);
  }

  /** Returns, for each replica in `current`, how many of its failures it is known to have recovered from. */
  #recoveredFailures(
    run: GroupRun,
    replica: Replica,
    record: DataRecord | undefined,
    current: DataRecord["current"],
  ): Record<string, number> {
    const { name: group } = run;
    const { me, durable } = this.local;
    const isComplete = this.#isCurrent(group, replica, record);
    const failureCountOf = (server: string) => {
      if (server === me) return isComplete || this.#isChosen(run, replica) ? durable.failures[group] : undefined;
      return isComplete && replica.together.includes(server)
        ? this.peers.groupReport(server, group)?.copy?.failures
        : undefined;
    };
    const all = Object.keys(current).map((server) =>
      [server, Math.max(failureCountOf(server) ?? 0, record?.failures?.[server] ?? 0)] as const
    );
    return Object.fromEntries(all.filter(([, failures]) => failures > 0));
  }

  /** Lets the mirror resume writes without the lost replicas, once a majority has persisted that they are stale. */
  #resumeWrites(run: GroupRun, replica: Replica, writeQuorum: WriteQuorum): void {
    const { name: group } = run;
    const record = this.local.data.of(group);
    if (replica.held === undefined || this.state.resumed.get(group) === replica.held || !record) return;
    if (!this.#isCurrent(group, replica, record)) return;
    const { votes, servers } = writeQuorum.votesWith(
      run,
      ({ data }) => data?.epoch === record.epoch && data.generation === record.generation,
    );
    const serversOff = this.local.others.filter((server) => this.fencing.isConfirmedOff(server));
    const all = new Set(this.fencing.countsVotes ? [...votes, ...serversOff] : votes);
    if (this.local.spec.tieBreaker && this.#countsTieBreaker(servers, serversOff)) all.add(TIE_BREAKER_VOTE);
    // A frozen group (one in maintenance mode) needs only one vote. No other server gets it unless this server thaws
    // it, is confirmed off or loses its state. In the last two cases, that server doubts its own data (`freeze/pins.ts`).
    if (all.size < (run.frozen ? 1 : this.local.majority)) return;
    this.state.resumed.set(group, replica.held);
    this.local.issueCommand({ do: "resume-writes", group, held: replica.held });
    const without = run.spec.servers.filter((server) => record.current[server] === undefined);
    this.local.log(warning({ kind: "goes-on-without", group, epoch: run.epoch, without, votes: [...all] }));
  }

  /**
   * Returns whether the tie-breaker stands in for the servers that have not persisted the record. If a fence is
   * configured, both sides of a partition may reach the tie-breaker, so these servers must be confirmed off.
   */
  #countsTieBreaker(written: ReadonlySet<string>, serversOff: readonly string[]): boolean {
    if (!this.fencing.contested) return this.tieBreaker.refusal(written) === undefined;
    return this.local.others.every((server) => written.has(server) || serversOff.includes(server));
  }

  /**
   * Marks a stale local replica as outdated, so that it stays unused even without Baton. This requires that a server
   * with a current replica is reachable; otherwise a later record may exist that lists the local replica.
   */
  #outdateIfStale(group: string, replica: Replica): void {
    const { current = {} } = this.local.data.of(group) ?? {};
    const behind = this.local.data.whyBehind(group, this.local.me, this.forHeartbeat(group)) !== undefined;
    const isCurrentPeerReachable = this.local.others.some((server) =>
      current[server] !== undefined && this.peers.isMutuallyReachable(server)
    );
    if (
      !behind || !isCurrentPeerReachable || replica.state !== "up-to-date" || replica.together.length > 0 ||
      this.state.outdated.has(group)
    ) return;
    this.state.outdated.add(group);
    this.local.issueCommand({ do: "outdate", group });
  }
}

function areSame<Value>(a: Readonly<Record<string, Value>>, b: Readonly<Record<string, Value>>): boolean {
  const names = Object.keys(a);
  return names.length === Object.keys(b).length && names.every((name) => a[name] === b[name]);
}
