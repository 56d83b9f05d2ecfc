/**
 * Mirrored data: which copies have every confirmed write, and which servers may therefore carry the group.
 *
 * Votes say who *may* carry a group. With mirrored data that is not enough: a server that was off while another one
 * went on alone would get the votes, and serve old data. So the voters also remember which copies are **current**.
 *
 * ## The rules
 *
 * 1. **Shrink first.** When the carrier loses the copy of another server, its mirror confirms no write any more
 *    (`Copy.held`). The carrier makes a record without that copy. When a majority of votes has written this record
 *    *beside a vote record that names the carrier and its epoch* (`written_votes.ts`), the mirror goes on.
 * 2. **Only a current server claims.** A voter refuses the group to a server that its record does not name, and to one
 *    whose volume is another one by now.
 * 3. **Grow late.** The carrier adds a copy after it was seen connected and up to date. The answer to a loss counts
 *    only votes that have written the latest record of the carrier, so no growth that is still in flight can undo it.
 *
 * ## Why no confirmed write is lost
 *
 * Assume that carrier A has confirmed a write that the copy of C lacks, and that C carries the group later.
 *
 * 1. The mirror of A had lost C when it confirmed the write. By rule 1 a majority W had written a record without C by
 *    then, beside a vote record that names A and its epoch.
 * 2. C won a later epoch. So a vote v of W has said yes to C after it wrote that record, because epochs only grow.
 * 3. By rule 2, v had a later record by then, which names C. Each carrier makes a record of its own epoch when it has
 *    won, and records are ordered by epoch, then by generation. So a later record was made later, by A or by a later
 *    carrier, and that one has seen the copy of C up to date since. A later carrier had the write itself, by the same
 *    argument for its epoch. So had C.
 *
 * A copy that lacks something although the record names it, because its disk failed while the mirror was connected,
 * disqualifies itself (`DurableState.lacking`), until a carrier has seen it whole and made a record that counts this
 * failure (`DataRecord.failures`). To be later is not enough for that: a record from before the failure may arrive
 * after it.
 *
 * Step 2 needs votes that remember. `copy_fitness.ts` says what a server does where they may not: it has to have met
 * the copies of the others, and `connected_copies.ts` says when a connection proves that.
 *
 * @module
 */
import type { Event } from "../events.ts";
import type { GroupRun } from "../groups/group.ts";
import type { Local } from "../local.ts";
import { hasNext } from "../numbers.ts";
import type { Peers } from "../protocol/peers.ts";
import { info, warning } from "../reasons.ts";
import type { Fencing } from "../stopping/fencing.ts";
import type { Leases } from "../votes/lease.ts";
import { isWon } from "../votes/lease_record.ts";
import type { TieBreaker } from "../votes/tie_breaker.ts";
import { TIE_BREAKER_VOTE } from "../votes/vote_names.ts";
import type { WrittenVotes } from "../votes/written_votes.ts";
import type { Copy } from "./copy.ts";
import type { DataRecord, Moment, OwnCopy } from "./data_record.ts";
import { hasMet, volumeOf } from "./connected_copies.ts";

/** The data that an operator has given up, so that this server can carry the group. */
interface Discard extends Moment {
  server: string;
  /** When it was last certain that `server` can't go on without the votes here, on this server's clock. */
  certainMs: number;
}

/** The copies of one server. */
export interface CopiesState {
  /** Group -> the copy here, as the mirror last saw it. */
  seen: Map<string, Copy>;
  /** Group -> the number of the latest loss after which its mirror was told to go on. */
  resumed: Map<string, number>;
  discards: Map<string, Discard>;
  /** Groups whose copy was ordered to be marked as outdated since the mirror last looked. */
  outdated: Set<string>;
  /** Groups that are active here, and whose record names this copy because an operator has chosen it. */
  chosen: Set<string>;
  /** Groups whose latest record is not in the journal yet. */
  untold: Set<string>;
  /** Group -> when this server last had the lease of it. */
  carriedMs: Map<string, number>;
}

/** Returns the state before the first look. */
export function newCopies(): CopiesState {
  return {
    seen: new Map(),
    resumed: new Map(),
    discards: new Map(),
    outdated: new Set(),
    chosen: new Set(),
    untold: new Set(),
    carriedMs: new Map(),
  };
}

/** The copies of the data on one server. */
export class Copies {
  constructor(
    private readonly state: CopiesState,
    private readonly local: Local,
    private readonly peers: Peers,
    private readonly tieBreaker: TieBreaker,
    private readonly fencing: Fencing,
  ) {}

  /** Takes in what the mirror has seen. */
  observe({ group, copy }: Extract<Event, { type: "copy" }>): void {
    const before = this.state.seen.get(group);
    this.state.seen.set(group, copy);
    this.state.outdated.delete(group);
    const { me, durable } = this.local;
    const record = this.local.data.of(group);
    // While a mirror starts, its disk is not there yet, and has not failed.
    if (copy.state === "up-to-date" || copy.state === "unknown" || before?.state !== "up-to-date") return;
    // A record that names this copy may still be in flight. Only a failed disk can come back as if it were whole.
    if (record?.current[me] !== copy.volume && copy.state !== "diskless") return;
    // If it is the only copy, nobody else can have confirmed anything meanwhile.
    const others = Object.keys(record?.current ?? {}).filter((server) => server !== me);
    if (others.length + copy.together.length === 0) return;
    // If it still lacks the writes of an earlier failure, only the volumes that were there both times have everything.
    const earlier = this.local.data.lacks(group) ? durable.lacking[group] : undefined;
    const failures = Math.max(durable.failures[group] ?? 0, record?.failures?.[me] ?? 0) + 1;
    if (hasNext(failures)) durable.failures[group] = failures;
    const had = copy.together.map((server) => [server, this.peers.news(server, group)?.copy?.volume] as const);
    durable.lacking[group] = Object.fromEntries(
      had.filter((one): one is [string, string] =>
        one[1] !== undefined && (earlier === undefined || earlier[one[0]] === one[1])
      ),
    );
    this.local.remember();
  }

  /** Returns what a heartbeat says of the copy here; undefined if nobody has looked at it yet. */
  news(group: string): OwnCopy | undefined {
    const copy = this.state.seen.get(group);
    if (copy === undefined) return undefined;
    const discards = this.state.discards.get(group);
    const { lacking, failures } = this.local.durable;
    const isBack = lacking[group] && copy.state === "up-to-date";
    return {
      volume: copy.volume,
      ...(discards === undefined ? {} : { discards: { epoch: discards.epoch, generation: discards.generation } }),
      ...(isBack ? { failures: failures[group]! } : {}),
    };
  }

  /** Runs in every step: keeps the record of the groups that this server carries, and marks copies that are old. */
  watch(groups: readonly GroupRun[], leases: Leases, written: WrittenVotes): void {
    for (const run of groups) {
      const copy = run.spec.mirrored ? this.state.seen.get(run.name) : undefined;
      if (copy === undefined) continue;
      this.#complete(run.name, copy);
      if (run.frozen || (run.lease && isWon(run.lease) && leases.untilMs(run.lease) > this.local.nowMs)) {
        this.state.carriedMs.set(run.name, this.local.nowMs);
        // A restarted agent only cleans up, and has not checked that its copy is fit to vouch for others.
        const onlyCleansUp = run.phase === "sweeping" && copy.held === undefined;
        if (onlyCleansUp || this.#mayBeOvertaken(run)) continue;
        this.#record(run, copy);
        const { current = {} } = this.local.data.of(run.name) ?? {};
        const whole = run.spec.servers.every((server) => current[server] !== undefined);
        if (whole && run.phase === "online") this.local.data.trust(run.name);
        this.#resume(run, copy, written);
        this.#tell(run, copy);
      } else if (run.phase === "offline") {
        this.state.chosen.delete(run.name);
        this.state.untold.delete(run.name);
        this.#outdate(run.name, copy);
      }
    }
  }

  /**
   * Returns whether another server may have gone on alone since the lease ended, and forgotten it. It then confirms the
   * old epoch, and a tie-breaker remembers nothing.
   */
  #mayBeOvertaken({ name, lease, frozen }: GroupRun): boolean {
    const { spec, others } = this.local;
    return spec.tieBreaker && !frozen && lease!.endedMs !== null &&
      others.some((server) => this.peers.news(server, name)?.forgot);
  }

  /**
   * Forgets that the copy here lacked something. One of the others in the record has everything, and the mirror has
   * made them equal. If the record names no other, the writes went to the copies that were connected when this one
   * failed. These prove nothing if their volume was replaced.
   */
  #complete(group: string, copy: Copy): void {
    const { me, durable: { lacking } } = this.local;
    const record = this.local.data.of(group);
    if (lacking[group] === undefined || copy.state !== "up-to-date" || record?.current[me] !== copy.volume) return;
    const others = Object.keys(record.current).filter((server) => server !== me);
    const { peers } = this;
    const isMet = (server: string) => hasMet(server, { group, copy, record, peers });
    const had = Object.entries(lacking[group]);
    const isWhole = others.length > 0
      ? others.every(isMet)
      : had.some(([server, volume]) => isMet(server) && volumeOf(server, group, this.peers) === volume);
    if (!isWhole) return;
    delete lacking[group];
    this.local.remember();
  }

  /** Makes a new record if the present one is not true any more. */
  #record(run: GroupRun, copy: Copy): void {
    const { name: group, epoch } = run;
    const record = this.local.data.of(group);
    const current = this.#current(run, copy, record);
    const failures = this.#failures(run, copy, record, current);
    if (this.#isChosen(run, copy)) this.state.chosen.add(group);
    const isSame = record !== undefined && areSame(record.current, current);
    const isOwn = record !== undefined && record.epoch >= epoch;
    if (isSame && isOwn && areSame(record.failures ?? {}, failures)) return;
    const generation = (record?.generation ?? 0) + 1;
    if (!hasNext(generation)) return;
    const since = isSame ? record.since : copy.lostAt;
    // With a tie-breaker an epoch can be earlier than one that is over.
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

  /** Tells the journal of a new record. While writes are held, it is only a proposal that may never find a majority. */
  #tell(run: GroupRun, { held }: Copy): void {
    const { name: group, epoch } = run;
    if ((held !== undefined && this.state.resumed.get(group) !== held) || !this.state.untold.delete(group)) return;
    const { current = {} } = this.local.data.of(group) ?? {};
    const whole = run.spec.servers.every((server) => current[server] !== undefined);
    const facts = { kind: "data-current", group, epoch, current: Object.keys(current) } as const;
    this.local.say(whole ? info(facts) : warning(facts));
  }

  /**
   * Returns whether an operator wants to go on with this copy, and has given up what the others have more. That counts
   * once for each time that the group is active here: the others may have more again later.
   */
  #isChosen({ name, discards }: GroupRun, { state, held }: Copy): boolean {
    return discards.length > 0 && !this.state.chosen.has(name) && state !== "diskless" && held !== undefined;
  }

  /** Returns the copies that have every confirmed write at this moment. */
  #current(run: GroupRun, copy: Copy, record: DataRecord | undefined): Readonly<Record<string, string>> {
    const { name: group, phase } = run;
    const { me } = this.local;
    const known = record?.current ?? {};
    if (copy.state === "unknown") return known;
    if (!this.#isCurrent(group, copy, record)) {
      if (this.#isChosen(run, copy)) return { [me]: copy.volume };
      // The data is on the others now. If there are none, nothing better than this copy is known.
      const { [me]: _mine, ...others } = known;
      return Object.keys(others).length > 0 ? others : known;
    }
    const current: Record<string, string> = { [me]: copy.volume };
    // Before the mirror is in use here, the others still have everything, although they are not connected.
    if (phase !== "online" && copy.held === undefined && known[me] === copy.volume) Object.assign(current, known);
    for (const server of copy.together) {
      // The mirror may be connected while the agent there is away.
      const volume = volumeOf(server, group, this.peers) ?? known[server];
      if (volume !== undefined) current[server] = volume;
    }
    return current;
  }

  /** Returns whether the copy here has everything: it always had, or it is connected to one that has. */
  #isCurrent(group: string, { state, volume, together }: Copy, record: DataRecord | undefined): boolean {
    if (state !== "up-to-date") return false;
    if (record === undefined) return true;
    const isNamed = (server: string) => {
      const known = record.current[server];
      return known !== undefined && known === volumeOf(server, group, this.peers);
    };
    if (together.some(isNamed)) return true;
    return record.current[this.local.me] === volume && !this.local.data.lacks(group);
  }

  /** Returns the failures of the copies in `current` since which each was seen whole. */
  #failures(
    run: GroupRun,
    copy: Copy,
    record: DataRecord | undefined,
    current: DataRecord["current"],
  ): Record<string, number> {
    const { name: group } = run;
    const { me, durable } = this.local;
    const isWhole = this.#isCurrent(group, copy, record);
    const counted = (server: string) => {
      if (server === me) return isWhole || this.#isChosen(run, copy) ? durable.failures[group] : undefined;
      return isWhole && copy.together.includes(server) ? this.peers.news(server, group)?.copy?.failures : undefined;
    };
    const all = Object.keys(current).map((server) =>
      [server, Math.max(counted(server) ?? 0, record?.failures?.[server] ?? 0)] as const
    );
    return Object.fromEntries(all.filter(([, failures]) => failures > 0));
  }

  /** Lets the mirror go on without the copies that it has lost, when a majority remembers that they are old. */
  #resume(run: GroupRun, copy: Copy, written: WrittenVotes): void {
    const { name: group } = run;
    const record = this.local.data.of(group);
    if (copy.held === undefined || this.state.resumed.get(group) === copy.held || !record) return;
    if (!this.#isCurrent(group, copy, record)) return;
    const { votes, servers } = written.of(
      run,
      ({ data }) => data?.epoch === record.epoch && data.generation === record.generation,
    );
    const off = this.local.others.filter((server) => this.fencing.stopped(server));
    const all = new Set(this.fencing.countsVotes ? [...votes, ...off] : votes);
    if (this.local.spec.tieBreaker && this.#isTieBroken(servers, off)) all.add(TIE_BREAKER_VOTE);
    // Nobody else gets a frozen group, unless somebody is certain that this server is off. That one then doubts its
    // data.
    if (all.size < (run.frozen ? 1 : this.local.majority)) return;
    this.state.resumed.set(group, copy.held);
    this.local.order({ do: "resume-writes", group, held: copy.held });
    const without = run.spec.servers.filter((server) => record.current[server] === undefined);
    this.local.say(warning({ kind: "goes-on-without", group, epoch: run.epoch, without, votes: [...all] }));
  }

  /**
   * Returns whether the tie-breaker stands in for the servers that have not written the record. If there is a fence,
   * both sides may reach the tie-breaker, so these servers have to be off.
   */
  #isTieBroken(written: ReadonlySet<string>, off: readonly string[]): boolean {
    if (!this.fencing.contested) return this.tieBreaker.refusal(written) === undefined;
    return this.local.others.every((server) => written.has(server) || off.includes(server));
  }

  /**
   * Marks a copy that is old, so that it stays unused even without Baton. Only if a server with the data is heard:
   * otherwise there may be a later record that names this copy.
   */
  #outdate(group: string, copy: Copy): void {
    const { current = {} } = this.local.data.of(group) ?? {};
    const behind = this.local.data.behind(group, this.local.me, this.news(group)) !== undefined;
    const heard = this.local.others.some((server) => current[server] !== undefined && this.peers.mutual(server));
    if (
      !behind || !heard || copy.state !== "up-to-date" || copy.together.length > 0 || this.state.outdated.has(group)
    ) return;
    this.state.outdated.add(group);
    this.local.order({ do: "outdate", group });
  }
}

function areSame<Value>(a: Readonly<Record<string, Value>>, b: Readonly<Record<string, Value>>): boolean {
  const names = Object.keys(a);
  return names.length === Object.keys(b).length && names.every((name) => a[name] === b[name]);
}
