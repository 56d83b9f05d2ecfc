/**
 * Freezes and thaws this server's groups at an operator's request (`baton freeze`, a group's maintenance mode). A
 * freeze rests on a *pin*: a record, persisted by the voters, that reserves the group for one server. `pins.ts` has the
 * rule and its proof.
 *
 * **Freeze.** The active server writes a pin. Once the pin is confirmed and the confirmation is on disk, the group no
 * longer needs a lease. Only then are the dead man's switch and the watchdog disarmed. Until then the group runs as
 * before, so a freeze that can't be confirmed changes nothing.
 *
 * **Frozen.** No monitor recovers the group, no policy moves it, and an agent that exits leaves it running. The next
 * agent must find the group under the same definition. So no freeze begins while the server applies a new
 * configuration, and the server commits no configuration while it has a pin. Nor does a freeze begin on a server that
 * is about to be removed, because the others would ignore its pin.
 *
 * **Thaw.** Only the holder ends its own pin. If the group is up, it first regains its lease, by the usual rules, and
 * rearms its dead man's switch. Both precede the end of the pin, so the group always has either the pin or the lease
 * and switch. If all resources are down, there is nothing to wait for. If the holder is permanently gone, a fence or an
 * operator (`baton confirm-stopped`) must confirm that it is off.
 *
 * @module
 */
import type { Event } from "../events.ts";
import type { ConfigRevisions } from "../reconfiguration/revisions.ts";
import type { GroupRun } from "../groups/group.ts";
import type { Intents } from "../groups/intents.ts";
import type { LocalContext } from "../local_context.ts";
import { info, warning } from "../reasons.ts";
import type { Why } from "../reasons/why.ts";
import type { Election } from "../votes/election.ts";
import type { Leases } from "../votes/lease.ts";
import { isWon } from "../votes/lease_record.ts";
import type { VoteTransfer } from "../votes/vote_transfer.ts";
import { isFreeze, isInForce, isRestart, OFF_BOOT, type Pin } from "./pin.ts";
import type { PinVotes } from "./pin_votes.ts";
import type { FrozenSince } from "./freeze_durations.ts";
import { updateUnmanaged } from "./unmanaged.ts";

/** The delay before retrying to arm the dead man's switch, in milliseconds. */
const REARM_DELAY_MS = 2_000;

/** The dead man's switch of a frozen group. The engine's commands and events call it `guard`. */
export interface FrozenSwitch {
  is: "off" | "arming" | "armed";
  /** The earliest time of the next attempt to arm it. */
  againMs: number;
}

/** The state of the freezes on this server. */
export interface FreezeState {
  /** Group -> its dead man's switch. */
  guards: Map<string, FrozenSwitch>;
  /** Group -> when its freeze began, if the operator gave a planned duration (`freeze_durations.ts`). */
  since: Map<string, FrozenSince>;
  /** Group -> the period for which its lease has been valid without a gap, while a freeze or a thaw waits for it. */
  leased: Map<string, { sinceMs: number; untilMs: number }>;
}

/** Returns the state before the first freeze. */
export function newFreeze(): FreezeState {
  return { guards: new Map(), since: new Map(), leased: new Map() };
}

/**
 * Returns whether a previous agent may have left the frozen group running on this server: the pin was confirmed in the
 * current boot of the machine, and this server is still the group's holder.
 */
export function mayStillRunFrozen({ me, boot, remembers, durable }: LocalContext, group: string): boolean {
  const pin = durable.pins[group]?.[me];
  const voteRecord = durable.voteRecords[group];
  if (!remembers || boot === undefined || pin === undefined) return false;
  if (!isInForce(pin) || pin.boot !== boot) return false;
  return voteRecord?.holder === me && !voteRecord.released;
}

/** The frozen groups of one server. */
export class Freeze {
  constructor(
    private readonly state: FreezeState,
    private readonly local: LocalContext,
    private readonly leases: Leases,
    private readonly intents: Intents,
    private readonly pinVotes: PinVotes,
    private readonly groups: readonly GroupRun[],
    private readonly voteTransfer: Pick<VoteTransfer, "explain">,
    private readonly revisions: Pick<ConfigRevisions, "isChanging" | "mayBeRemoved">,
    private readonly election: Pick<Election, "reclaim" | "hasOwnVote">,
  ) {}

  /**
   * Handles the result of checking whether a frozen group that a previous agent left is still running. A resource that
   * is still `missing` after the thaw is restarted, because it may have no monitor that would do so.
   */
  handleAdoptionResult({ group, failure, missing }: Extract<Event, { type: "adopted" }>): void {
    const run = this.groups.find(({ name }) => name === group);
    const thawed = !this.local.pins.isFreezeRequested(group);
    if (run?.phase !== "adopting") {
      if (missing === undefined || !thawed || !run?.leased) return;
      return run.reactivate(missing, { kind: "not-whole", resources: [missing] });
    }
    if (failure && missing === undefined) {
      run.adopt(this.#epoch(group), failure);
      return this.local.log(warning({ kind: "not-adopted", group, failure, thawed }));
    }
    run.adopt(this.#epoch(group));
    const adopted = { kind: "adopted", group, epoch: run.epoch } as const;
    this.local.log(failure ? warning({ ...adopted, failure }) : info(adopted));
  }

  /** Handles the result of the command to arm the dead man's switch. */
  handleArmResult({ group, failure }: Extract<Event, { type: "guarded" }>): void {
    const switchState = this.#switchState(group);
    if (switchState.is !== "arming") return;
    switchState.is = failure ? "off" : "armed";
    if (!failure) return;
    switchState.againMs = this.local.nowMs + REARM_DELAY_MS;
    this.local.log(warning({ kind: "not-guarded", group, failure }));
  }

  /** Advances the freeze or thaw of each group. */
  advance(leaving: boolean): void {
    for (const run of this.groups) {
      if (run.blocked) continue;
      if (run.phase === "offline") updateUnmanaged(run, this.local, this.pinVotes);
      const { me } = this.local;
      const pin = this.local.pins.of(run.name, me);
      if (isRestart(pin)) continue;
      this.#trackLease(run, pin);
      if (isInForce(pin)) this.#advanceOwnPin(run, pin, leaving);
      // The pin was ended because this server was confirmed off, so another server may be running the group.
      else if (run.frozen || run.phase === "adopting") this.#fenceAfterPinEnded(run);
      else if (run.active && this.#hasStableLease(run)) {
        // This server could not have won the group if a pin to another server were still in force.
        for (const server of this.local.pins.servers(run.name, me)) this.local.pins.end(run.name, server);
        if (!leaving && this.local.pins.isFreezeRequested(run.name)) this.#beginFreeze(run);
      }
    }
  }

  /** Self-fences a group that another server may run. If it has not been checked yet, all resources count as up. */
  #fenceAfterPinEnded(run: GroupRun): void {
    if (run.phase === "adopting") run.adopt(this.#epoch(run.name));
    run.selfFence({ kind: "pin-ended", group: run.name });
  }

  #epoch(group: string): number {
    return this.local.durable.voteRecords[group]?.epoch ?? 0;
  }

  /** Returns what a freeze or a thaw on this server is waiting for; undefined if none is pending. */
  waitsFor(run: GroupRun): Why | undefined {
    const { name: group } = run;
    const pin = this.local.pins.of(group, this.local.me);
    if (!isInForce(pin)) return undefined;
    const thawed = !this.local.pins.isFreezeRequested(group);
    if (run.phase === "adopting") return { kind: "adoption-waits", group, thawed };
    if (run.frozen && thawed) {
      const [transferStatus, { others, majority }] = [this.voteTransfer.explain(), this.local];
      const votes = run.lease ? this.leases.confirming(run.lease) : [];
      const missing = votes.length >= majority ? [] : others.filter((server) => !votes.includes(server));
      return {
        kind: "thaw-waits",
        group,
        missing,
        ...transferStatus?.kind === "vote-given" && { voteAt: transferStatus.to },
      };
    }
    if (run.frozen || pin.boot !== undefined) return undefined;
    const { votes, alone } = this.pinVotes.votesFor(run, pin);
    const needed = this.local.majority;
    return { kind: "freeze-waits", group, votes, needed, alone: alone && votes.length >= needed };
  }

  #beginFreeze(run: GroupRun): void {
    // The next agent reports an adopted group as online without a grace period, so it must be online already.
    if (run.status !== "online") return;
    const why = this.#whyNotAdoptable(run);
    if (why === undefined) return this.local.pins.begin(run.name);
    this.intents.record(run.name, { run: true }, { kind: "freeze-refused", server: this.local.me, why });
    this.local.log(warning({ kind: "freeze-refused", group: run.name, why }));
  }

  /**
   * Returns why the next agent could not adopt the group in its current state; undefined if it could. `raised` is the
   * number of resources that may be up, and `unseen` is a resource for which Baton can't check that.
   */
  #whyNotAdoptable({ raised, spec: { resources, unseen } }: GroupRun): Why | undefined {
    const down = resources.slice(raised).map(({ name }) => name);
    if (down.length > 0) return { kind: "not-whole", resources: down };
    if (unseen !== undefined) return { kind: "unseen", resource: unseen };
    if (this.revisions.isChanging || this.revisions.mayBeRemoved) return { kind: "file-changes" };
    return this.local.boot === undefined ? { kind: "needs-its-agent", server: this.local.me } : undefined;
  }

  /** Advances a pin that this server holds. `pin.boot` is undefined until the pin is confirmed (`pin.ts`). */
  #advanceOwnPin(run: GroupRun, pin: Pin, leaving: boolean): void {
    if (this.#mayMissFreeze(run.name)) return;
    const isFreezeRequested = this.local.pins.isFreezeRequested(run.name);
    if (run.frozen) {
      // A thaw needs a won lease. But even during the freeze, the mirror needs this server's own vote to write alone.
      const needsClaim = !isFreezeRequested || !this.election.hasOwnVote(run) || (run.lease && !isWon(run.lease));
      if (needsClaim && !leaving) this.#reclaim(run);
      if (isFreezeRequested || leaving) this.#disarm(run);
      else this.#thaw(run);
    } else if (run.phase === "offline") {
      // All resources are down. An unconfirmed pin is ended, so that it does not hold up other servers for long.
      if (!isFreezeRequested || pin.boot === undefined) this.#endOwnPin(run);
    } else if (run.active && isFreeze(pin) && pin.boot !== undefined && pin.boot !== this.local.boot) {
      // This server lost its state, and has since started the group again under a lease. The old pin may never have
      // been confirmed, or is of an earlier boot. Only a new pin, confirmed by its own majority, can replace that lease.
      this.local.pins.end(run.name, this.local.me);
    } else if (run.phase === "online") {
      if (pin.boot === undefined && !isFreezeRequested) this.local.pins.end(run.name, this.local.me);
      else if (pin.boot === undefined) this.#confirmPin(run, pin);
      else if (this.pinVotes.isConfirmed(run.name) && !run.awaited) this.#freeze(run);
    }
  }

  /**
   * Returns whether this server has lost its state, and may have read its pin from the witness without having received
   * the operator's freeze request yet. The missing request would look like a thaw. The server waits only for the
   * heartbeats of a majority of the servers, not of all: a lost server never sends one, and can't be removed from the
   * configuration while the group is frozen.
   */
  #mayMissFreeze(group: string): boolean {
    const { durable, me, others, spec, majority } = this.local;
    if (!spec.witness || durable.voteTransfer.closed[me] !== undefined || others.length === 0) return false;
    const transferStatus = this.voteTransfer.explain(),
      unheard = transferStatus?.kind === "vote-forgotten" ? transferStatus.unheard : others;
    return durable.intents[group] === undefined || spec.servers.length - unheard.length < majority;
  }

  /** Confirms the pin once a majority has persisted it, on more than this server's own disk (`alone`). */
  #confirmPin(run: GroupRun, pin: Pin): void {
    if (this.revisions.mayBeRemoved) return;
    const { votes, alone } = this.pinVotes.votesFor(run, pin);
    if (this.#hasStableLease(run) && votes.length >= this.local.majority && !alone) this.local.pins.confirm(run.name);
  }

  /** Completes the freeze: from now on the group needs no lease. */
  #freeze(run: GroupRun): void {
    run.freeze(true);
    this.#switchState(run.name).is = "armed";
    this.#disarm(run);
    this.local.log(info({ kind: "frozen", group: run.name, epoch: run.epoch, me: this.local.me }));
  }

  #disarm({ name: group }: GroupRun): void {
    const switchState = this.#switchState(group);
    if (switchState.is !== "armed") return;
    switchState.is = "off";
    this.local.issueCommand({ do: "guard", group, armed: false });
  }

  #reclaim(run: GroupRun): void {
    const { me } = this.local, peer = this.election.reclaim(run);
    if (peer !== undefined) this.local.log(info({ kind: "epoch-raised", group: run.name, epoch: run.epoch, me, peer }));
  }

  /** Ends the pin of a running group, once the group has its lease and its dead man's switch again. */
  #thaw(run: GroupRun): void {
    if (!this.#hasStableLease(run)) return this.#disarm(run);
    const switchState = this.#switchState(run.name);
    if (switchState.is === "armed") {
      run.freeze(false);
      return this.#endOwnPin(run);
    }
    if (switchState.is === "arming" || this.local.nowMs < switchState.againMs) return;
    switchState.is = "arming";
    this.local.issueCommand({ do: "guard", group: run.name, armed: true });
  }

  #endOwnPin(run: GroupRun): void {
    const { boot } = this.local.pins.of(run.name, this.local.me);
    const mayHaveLostRecord = !run.active && this.local.durable.forgot[run.name];
    this.local.pins.end(run.name, this.local.me, mayHaveLostRecord ? OFF_BOOT : undefined);
    if (boot === undefined) return;
    this.local.log(info({ kind: "thawed", group: run.name, me: this.local.me }));
  }

  #switchState(group: string): FrozenSwitch {
    const known = this.state.guards.get(group);
    if (known) return known;
    const switchState: FrozenSwitch = { is: "off", againMs: -Infinity };
    this.state.guards.set(group, switchState);
    return switchState;
  }

  /** Records how long the lease has been valid without a gap, while a freeze or a thaw waits for it. */
  #trackLease({ name, lease, frozen }: GroupRun, pin: Pin): void {
    const { nowMs, pins, me } = this.local;
    const needsLease = frozen
      ? !pins.isFreezeRequested(name)
      : isInForce(pin) || pins.isFreezeRequested(name) || pins.servers(name, me).length > 0;
    const untilMs = needsLease && lease !== null && isWon(lease) ? this.leases.untilMs(lease) : -Infinity;
    const before = this.state.leased.get(name);
    if (untilMs <= nowMs) this.state.leased.delete(name);
    else this.state.leased.set(name, { sinceMs: before && before.untilMs > nowMs ? before.sinceMs : nowMs, untilMs });
  }

  /**
   * Returns whether this server has won the group and can expect to keep its lease: more than half of the lease is
   * left. On slow links that is never the case, so a lease that has been renewed in time for its full length also
   * counts.
   */
  #hasStableLease({ name, lease }: GroupRun): boolean {
    if (lease === null || !isWon(lease)) return false;
    const { nowMs } = this.local;
    const leftMs = this.leases.untilMs(lease) - nowMs;
    const lastedMs = nowMs - (this.state.leased.get(name)?.sinceMs ?? nowMs);
    return leftMs > lease.timing.leaseMs / 2 || (leftMs > 0 && lastedMs > lease.timing.leaseMs);
  }
}
