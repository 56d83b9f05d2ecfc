/**
 * Transfers votes between servers.
 *
 * A server that shuts down gracefully (the *giver*) transfers its vote to another server (the *taker*) if the remaining
 * servers would have no majority without it. So the last server of a cluster can continue alone. No vote is ever held
 * by two servers: the total never changes, so any two majorities still share a vote.
 *
 * Each transfer has a serial number. The giver persists it before announcing it, and has no vote from then on. The
 * taker persists it before voting with it. When the giver returns, it asks for its vote. The server that holds the
 * vote, or should have received it and never did, first *closes* that serial number permanently and then announces
 * this. A delayed offer finds the number closed.
 *
 * A server that has lost its disk no longer knows which votes it gave, held or passed on:
 *
 * - It requests its own vote from a server that reports holding it.
 * - It can't know by itself that a vote never arrived. It concludes that no server has the vote only if all servers
 *   have been continuously reachable for the detection time, and none of them holds the vote, offers it, or requests it
 *   together with its own. A request with an earlier serial number does not count, because the owner has had its vote
 *   back since; two such requests would wait for each other.
 * - If a vote was given to it together with others, the giver does not take that vote back, because its owner may
 *   already have it.
 * - A giver repeats its offer until it exits, so this server may be offered votes that it has already passed on to a
 *   third server. It therefore takes votes only from a giver that it has seen holding its own vote since the loss.
 *
 * A server also takes its vote back if a new configuration has removed the taker. So a server must not take a vote from
 * a giver whose configuration may already have removed it. A configuration revision (`reconfiguration/revisions.ts`) in
 * the giver's heartbeat would show such a removal. Without one, the taker waits until its own configuration is as new
 * as the giver's.
 *
 * A vote's promises move with it: the vote record with the higher epoch, and a full new wait for every silent server.
 * So does the flag (`forgot`) that the vote may have lost a data record (a list of current replicas). `durable.ts`
 * documents the stored fields, and `protocol/message.ts` those in the heartbeat.
 *
 * @module
 */
import type { StateDisk } from "./state_disk.ts";
import { isFreeze } from "../freeze/pin.ts";
import type { LocalContext } from "../local_context.ts";
import type { AdmittedHeartbeat, HeartbeatVoteTransfer } from "../protocol/message.ts";
import { hasNext } from "../numbers.ts";
import type { PromisedDetectionTime } from "../protocol/promised_detection_time.ts";
import type { GroupWaits } from "../protocol/group_waits.ts";
import type { Peers } from "../protocol/peers.ts";
import { info, warning } from "../reasons.ts";
import type { Why } from "../reasons/why.ts";
import { mergeTransferredRecord, type VoteRecord } from "./vote_record.ts";
import type { Voter } from "./voter.ts";

/** The volatile state. Everything that must survive a restart is in the durable state. */
export interface VoteTransferState {
  /** A vote transfer that this process has begun. */
  giving: { to: string; votes: Record<string, number> } | null;
  /** True if the taker has the votes. */
  given: boolean;
}

/** Returns the state at the agent's start. A server without stored state may have passed on any server's vote. */
export function newVoteTransfer(local: LocalContext): VoteTransferState {
  if (!local.remembers) {
    local.durable.voteTransfer.unsure = [...local.others];
    local.markDirty();
  }
  return { giving: null, given: false };
}

/** The votes of this server. */
export class VoteTransfer {
  constructor(
    private readonly state: VoteTransferState,
    private readonly local: LocalContext,
    private readonly peers: Peers,
    private readonly voter: Voter,
    private readonly promisedDetectionTime: PromisedDetectionTime,
    private readonly groupWaits: GroupWaits,
    private readonly stateDisk: StateDisk,
    /** Returns the generation of this server's committed configuration. */
    private readonly generation: () => number,
  ) {}

  /** True if the taker of this server's votes has them. */
  get given(): boolean {
    return this.state.given;
  }

  get #durable() {
    return this.local.durable.voteTransfer;
  }

  /** Servers whose votes this server holds. */
  get votes(): string[] {
    // A vote that is held for a server that is no longer configured does not count.
    const { given, held } = this.#durable;
    const mine = given === null && this.#mayVote ? [this.local.me] : [];
    // This uses `for in` because each step calls it several times, and usually nothing is held.
    for (const server in held) if (this.local.spec.servers.includes(server)) mine.push(server);
    return mine;
  }

  /**
   * True if this server's own vote counts. After a loss of state, another server may hold that vote, so it does not
   * count until every server's heartbeat has arrived. With a tie-breaker, an operator may instead confirm that a server
   * is off (`lost_state.ts`).
   */
  get #mayVote(): boolean {
    return this.knowsSerial || (this.local.spec.tieBreaker && this.voter.awaitedServers().length === 0) ||
      this.local.others.length === 0;
  }

  /** True if this server may be bound by promises that were made with a vote that it holds, or has just returned. */
  get #isBoundByPromises(): boolean {
    return this.#durable.given === null || this.votes.length > 0 || this.#isReturningVote;
  }

  /**
   * True if a vote was returned but its owner does not have it yet, as far as this agent knows. Its promises travel in
   * the next heartbeat, so they must be kept.
   */
  get #isReturningVote(): boolean {
    const { closed } = this.#durable;
    return this.local.others.some((server) => {
      const serial = closed[server];
      if (serial === undefined) return false;
      const heartbeat = this.peers.heartbeat(server);
      return heartbeat === null || (heartbeat.voteTransfer.ask?.serial ?? Infinity) <= serial;
    });
  }

  /** Gives all votes to `to`, until this server asks for them. */
  give(to: string): void {
    const state = this.#durable;
    if (state.given !== null || !hasNext(state.serial)) return;
    state.serial += 1;
    const votes: Record<string, number> = { ...state.held, [this.local.me]: state.serial };
    Object.assign(state.moved, state.held);
    state.held = {};
    state.given = { to, serial: state.serial, votes };
    this.state.giving = { to, votes };
    this.local.markDirty();
    this.local.log(info({ kind: "vote-given", me: this.local.me, to }));
  }

  /** Returns the persisted vote transfers, for the heartbeat. */
  forHeartbeat(): HeartbeatVoteTransfer {
    const { held, closed, unsure, given } = this.stateDisk.voteTransfer;
    const transfers: HeartbeatVoteTransfer = {
      held: { ...held },
      closed: { ...closed },
      unsure: [...new Set([...unsure, ...this.#durable.unsure])],
      detectionMs: Math.max(this.local.durable.detectionMs, this.stateDisk.written.detectionMs),
    };
    if (given && this.state.giving) transfers.give = this.state.giving;
    else if (given) transfers.ask = given;
    return transfers;
  }

  /**
   * False while this server does not know the earlier serial numbers of its own vote: after a first start or a lost
   * disk, until every server's heartbeat has arrived. If a number were reused, two servers could hold the vote.
   */
  get knowsSerial(): boolean {
    return this.#durable.closed[this.local.me] !== undefined;
  }

  /** True if this server must keep its vote, because a taker would not know of a group that may still run here. */
  get isWithheld(): boolean {
    return this.voter.mayRunAfterLossOfState;
  }

  receive(heartbeat: AdmittedHeartbeat): void {
    this.#inheritDetectionTime(heartbeat);
    this.#recoverSerial(heartbeat);
    this.#resolveUnsure(heartbeat);
    this.#takeVotes(heartbeat);
    this.#returnRequestedVote(heartbeat);
    this.#takeBackOwnVote(heartbeat);
    if (
      this.state.giving?.to === heartbeat.from &&
      heartbeat.voteTransfer.held[this.local.me] === this.state.giving.votes[this.local.me]
    ) {
      this.state.given = true;
    }
  }

  /**
   * After a loss of state, adopts another server's longer detection time. The lost state may have contained a promise
   * to a server that may keep running a group under its own timing.
   */
  #inheritDetectionTime({ detectionMs }: AdmittedHeartbeat): void {
    if (this.knowsSerial || detectionMs <= this.local.durable.detectionMs) return;
    this.promisedDetectionTime.inherit(detectionMs);
    this.peers.resetSilence();
  }

  /** Recovers the serial numbers of this server's vote from another server's heartbeat. */
  #recoverSerial({ from, voteTransfer: { closed, held, give, ask } }: AdmittedHeartbeat): void {
    const { me, others } = this.local;
    const state = this.#durable;
    // The latest serial number under which the sender holds, offers or requests this server's vote. A request counts
    // because the sender gets this vote back together with its own if neither arrived at the taker.
    const awaySerial = Math.max(held[me] ?? 0, give?.votes[me] ?? 0, ask?.votes[me] ?? 0);
    // A number is persisted here before it is announced. So a higher one means that the local state is new or outdated,
    // and that the vote is elsewhere.
    if (awaySerial > state.serial && !this.state.giving) {
      // Request the vote from the server that holds it or is being offered it. If it is being offered to this server
      // itself, request it from the giver, as this server would with stored state.
      const to = held[me] === awaySerial || give === undefined || give.to === me ? from : give.to;
      state.serial = awaySerial;
      state.given = { to, serial: awaySerial, votes: { [me]: awaySerial } };
      this.local.markDirty();
      this.local.log(warning({ kind: "vote-given-forgotten", me, to }));
    }
    const serial = closed[me] ?? 0;
    if (serial > state.serial && state.given === null) {
      state.serial = serial;
      this.local.markDirty();
    }
    if (!this.knowsSerial && others.every((server) => this.peers.everHeard(server))) {
      state.closed[me] = state.serial;
      this.local.markDirty();
    }
  }

  /**
   * Removes the sender from `unsure` if it holds its own vote, which shows that it did not pass the vote on through
   * this server. But this server may have won a group without the sender, using a vote that it has since returned, the
   * witness, a tie-breaker or a fence. The entry then stays until the startup cleanup has ended, and withholds this
   * server's vote (`voter.ts`).
   */
  #resolveUnsure({ from, voteTransfer: { give, ask } }: AdmittedHeartbeat): void {
    const state = this.#durable;
    if (give || ask || !state.unsure.includes(from)) return;
    const { witness, tieBreaker, fence } = this.local.spec;
    // Among more servers, a win with a tie-breaker or a fence needs another voter, which remembers it. There the entry
    // would only keep this server from taking votes.
    const canWinAlone = (tieBreaker || fence) && this.local.others.length === 1;
    const mayHaveWon = state.closed[from] !== undefined || witness || canWinAlone;
    if (mayHaveWon && this.voter.mayRunForgottenGroup) return;
    state.unsure = state.unsure.filter((server) => server !== from);
    this.local.markDirty();
  }

  /** Returns whether no server has, or could still get, the vote that `owner` gave under `serial`. */
  #isHeldNowhere(owner: string, serial: number): boolean {
    const { given, held } = this.#durable;
    if (given?.votes[owner] !== undefined || held[owner] !== undefined) return false;
    const { nowMs, others, spec: { timing } } = this.local;
    return others.every((server) => {
      if (server === owner) return true;
      if (!this.peers.isReachable(server) || nowMs - this.peers.reachableSinceMs(server) < timing.detectionMs) {
        return false;
      }
      const transfers = this.peers.heartbeat(server)?.voteTransfer;
      return transfers?.held[owner] === undefined && transfers?.give?.votes[owner] === undefined &&
        (transfers?.ask?.votes[owner] ?? 0) < serial;
    });
  }

  /** Takes votes that another server gives to this one. */
  #takeVotes(heartbeat: AdmittedHeartbeat): void {
    const give = heartbeat.voteTransfer.give;
    if (give?.to !== this.local.me) return;
    const { file, editions: revisions } = heartbeat;
    // The giver's configuration (`file`) is newer than this server's, and than the revision that it reports.
    if (file && file.generation > Math.max(this.generation(), revisions?.edition.generation ?? 0)) return;
    const state = this.#durable;
    if (state.unsure.includes(heartbeat.from) && this.local.others.length > 1) return;
    if ((give.votes[heartbeat.from] ?? 0) <= (state.closed[heartbeat.from] ?? 0)) return;
    const taken = Object.entries(give.votes).filter(([server, serial]) =>
      server !== this.local.me && serial > (state.closed[server] ?? 0) && serial > (state.held[server] ?? 0) &&
      // The giver repeats its offer until it exits. By then this server may have passed the vote on.
      serial > (state.moved[server] ?? 0)
    );
    if (taken.length === 0) return;
    if (!this.#inheritPromises(heartbeat, this.#isBoundByPromises)) return;
    for (const [server, serial] of taken) state.held[server] = serial;
    for (const [group, { forgot }] of Object.entries(heartbeat.groups)) if (forgot) this.local.data.doubt(group);
    this.local.log(info({ kind: "vote-held", me: this.local.me, votes: taken.map(([server]) => server) }));
  }

  /** Gives a vote back to a server that has returned and asks for it. */
  #returnRequestedVote(heartbeat: AdmittedHeartbeat): void {
    const ask = heartbeat.voteTransfer.ask;
    if (!ask) return;
    const state = this.#durable;
    if ((state.closed[heartbeat.from] ?? 0) >= ask.serial) return;
    const holds = state.held[heartbeat.from] === ask.serial;
    const knowsNotPassedOn = (state.moved[heartbeat.from] ?? 0) < ask.serial && !state.unsure.includes(heartbeat.from);
    const neverArrived = ask.to === this.local.me && state.held[heartbeat.from] === undefined &&
      (knowsNotPassedOn || this.#isHeldNowhere(heartbeat.from, ask.serial));
    // The taker is no longer configured, so it can't close the transfer. Instead, each remaining server that does not
    // have the vote closes it.
    const isTakerRemoved = !this.local.spec.servers.includes(ask.to) && state.held[heartbeat.from] === undefined;
    if (!holds && !neverArrived && !isTakerRemoved) return;
    if (holds && !this.groupWaits.canKeepPromises(heartbeat.from)) return;
    delete state.held[heartbeat.from];
    state.closed[heartbeat.from] = ask.serial;
    this.local.markDirty();
    this.local.log(info({ kind: "vote-returned", to: heartbeat.from, peer: true }));
  }

  /** Takes this server's own vote back after a restart, once another server has closed the transfer. */
  #takeBackOwnVote(heartbeat: AdmittedHeartbeat): void {
    const state = this.#durable;
    if (state.given === null || this.state.giving) return;
    const { serial: ownSerial, to } = state.given;
    const closed = (server: string) =>
      (this.peers.heartbeat(server)?.voteTransfer.closed[this.local.me] ?? 0) >= ownSerial;
    if (!closed(heartbeat.from)) return;
    // A taker that was removed from the configuration may have passed the vote on. So every other server must report
    // that it does not have the vote.
    if (!this.local.spec.servers.includes(to)) return this.#takeBackFromRemovedTaker(closed);
    // Votes that were given together with this server's own, and never arrived, come back too, unless their owners have
    // them by now. A taker that has lost its state can't tell whether they arrived.
    const undeliveredVotes = heartbeat.from === state.given.to && !heartbeat.voteTransfer.unsure.includes(this.local.me)
      ? Object.entries(state.given.votes).filter(([server, serial]) => {
        if (server === this.local.me || state.moved[server] !== serial) return false;
        const arrived = heartbeat.voteTransfer.held[server] !== undefined ||
          (heartbeat.voteTransfer.closed[server] ?? 0) >= serial;
        return !arrived && (state.closed[server] ?? 0) < serial && !heartbeat.voteTransfer.unsure.includes(server);
      })
      : [];
    if (!this.#inheritPromises(heartbeat, this.#isBoundByPromises || undeliveredVotes.length > 0)) return;
    for (const [server, serial] of undeliveredVotes) {
      state.held[server] = serial;
      delete state.moved[server];
    }
    state.given = null;
    // The taker has lost its state, and with it the data records that this vote had to keep.
    if (heartbeat.voteTransfer.unsure.includes(this.local.me)) this.local.data.doubt();
    this.local.log(info({ kind: "vote-returned", to: this.local.me, peer: false }));
  }

  /** Takes this server's vote back from a taker that is no longer configured, if no other server has it. */
  #takeBackFromRemovedTaker(closed: (server: string) => boolean): void {
    if (!this.local.others.every(closed)) return;
    for (const server of this.local.others) {
      const heartbeat = this.peers.heartbeat(server);
      if (!heartbeat || !this.#inheritPromises(heartbeat, this.#isBoundByPromises)) return;
    }
    this.#durable.given = null;
    this.local.data.doubt();
    this.local.log(info({ kind: "vote-returned", to: this.local.me, peer: false }));
  }

  /** Takes over the promises of a vote. Returns false, and does nothing, if they contradict those made here. */
  #inheritPromises(heartbeat: AdmittedHeartbeat, isBound: boolean): boolean {
    const inherited = new Map<string, VoteRecord>();
    // Include groups that the local configuration does not have yet: the vote may have been used for them.
    for (const [name, { voteRecord: theirs }] of Object.entries(heartbeat.groups)) {
      // A frozen group has kept running here without the vote, and the taker may never have received that promise.
      const isFrozenHere = this.voter.holds(name) && isFreeze(this.local.pins.of(name, this.local.me));
      const voteRecord = mergeTransferredRecord(
        this.voter.voteRecord(name),
        theirs,
        isBound || isFrozenHere,
        this.local.spec.tieBreaker,
      );
      if (voteRecord === null) {
        this.local.log(info({ kind: "vote-not-taken", me: this.local.me, peer: heartbeat.from, group: name }));
        return false;
      }
      inherited.set(name, voteRecord);
    }
    for (const [name, voteRecord] of inherited) this.voter.write(name, voteRecord);
    this.promisedDetectionTime.inherit(heartbeat.voteTransfer.detectionMs);
    this.groupWaits.inherit(heartbeat);
    this.peers.resetSilence();
    this.local.markDirty();
    return true;
  }

  /** Returns why this server does not have its own vote; undefined if it has it, or is just giving it away. */
  explain(): Why | undefined {
    const given = this.#durable.given;
    if (given === null && !this.#mayVote) {
      return { kind: "vote-forgotten", unheard: this.voter.awaitedServers() };
    }
    if (given === null || this.state.giving) return undefined;
    return { kind: "vote-given", to: given.to };
  }

  /** Takes this server's vote back if no other server is configured any more, so that none could close the transfer. */
  reclaimIfAlone(): void {
    if (this.#durable.given !== null && this.local.others.length === 0 && !this.state.giving) {
      this.#takeBackFromRemovedTaker(() => true);
    }
  }

  /** Logs a transfer that the taker has not confirmed by the time this agent exits. */
  logIfUnconfirmed(): void {
    if (this.state.giving && !this.state.given) {
      this.local.log(warning({ kind: "vote-given-unconfirmed", me: this.local.me, to: this.state.giving.to }));
    }
  }
}
