/**
 * Freezes and thaws the groups that this server carries, when an operator asks for it. `pins.ts` has the rule and its
 * proof.
 *
 * **Freeze.** The carrier writes a pin. When it is confirmed, and this is on the disk, the group needs no lease any
 * more. Only then the dead man's switch and the watchdog are taken off. Until then everything is as before, and a
 * freeze that can't be confirmed changes nothing.
 *
 * **Frozen.** No monitor recovers the group, no policy moves it, and an agent that ends leaves it running. The next
 * agent must find it under the same definition. So no freeze begins while the server takes up another file, and the
 * server commits no file while it has a pin. Nor does one begin on a server that is about to be removed, because the
 * others would ignore its pin.
 *
 * **Thaw.** Only the holder ends its pin. If the group is up, it first needs its lease, by the same rules as any
 * carrier, and its dead man's switch. Both come before the end of the pin, so at no moment is the group without one of
 * the two. If everything is down, there is nothing to wait for. If the holder is gone for good, somebody has to be
 * certain that it is off: a fence, or an operator (`baton confirm-stopped`).
 *
 * @module
 */
import type { Event } from "../events.ts";
import type { Editions } from "../files/editions.ts";
import type { GroupRun } from "../groups/group.ts";
import type { Intents } from "../groups/intents.ts";
import type { Local } from "../local.ts";
import { info, warning } from "../reasons.ts";
import type { Why } from "../reasons/why.ts";
import type { Ballot } from "../votes/ballot.ts";
import type { Leases } from "../votes/lease.ts";
import { isWon } from "../votes/lease_record.ts";
import { isPromisedTo } from "../votes/vote_record.ts";
import type { VoteTransfer } from "../votes/vote_transfer.ts";
import { FORGOTTEN_BOOT, isOn, isRestart, type Pin } from "./pin.ts";
import type { PinVotes } from "./pin_votes.ts";
import type { FrozenSince } from "./reminders.ts";

/** The pause before another try, if the dead man's switch could not be armed, in milliseconds. */
const AGAIN_MS = 2_000;

/** The dead man's switch of a frozen group. */
export interface Guard {
  is: "off" | "arming" | "armed";
  /** The earliest time of the next try to arm it. */
  againMs: number;
}

/** The dead man's switches of the groups that are frozen here. */
export interface FreezeState {
  guards: Map<string, Guard>;
  /** The freezes for which somebody has said how long they should last (`reminders.ts`). */
  since: Map<string, FrozenSince>;
  /** The span for which the lease has lasted without a break, while a freeze or a thaw waits for it. */
  leased: Map<string, { sinceMs: number; untilMs: number }>;
}

/** Returns the state before the first freeze. */
export function newFreeze(): FreezeState {
  return { guards: new Map(), since: new Map(), leased: new Map() };
}

/** Returns whether a frozen group may still run here that an earlier agent has left. */
export function mayRun({ me, boot, remembers, durable }: Local, group: string): boolean {
  const pin = durable.pins[group]?.[me];
  const voteRecord = durable.voteRecords[group];
  if (!remembers || boot === undefined || pin === undefined) return false;
  if (!isOn(pin) || pin.boot !== boot) return false;
  return voteRecord !== undefined && isPromisedTo(voteRecord, me, voteRecord.epoch);
}

/** The frozen groups of one server. */
export class Freeze {
  constructor(
    private readonly state: FreezeState,
    private readonly local: Local,
    private readonly leases: Leases,
    private readonly intents: Intents,
    private readonly votes: PinVotes,
    private readonly groups: readonly GroupRun[],
    private readonly voteTransfer: Pick<VoteTransfer, "explain">,
    private readonly editions: Pick<Editions, "isChanging" | "mayBeRemoved">,
    private readonly ballot: Pick<Ballot, "reclaim">,
  ) {}

  /** Handles the look at a group that an earlier agent may have left running. */
  adopted({ group, failure }: Extract<Event, { type: "adopted" }>): void {
    const run = this.groups.find(({ name }) => name === group);
    if (run?.phase !== "adopting") return;
    run.adopt(this.#epoch(group), failure);
    const thawed = !this.local.pins.wanted(group);
    this.local.say(
      failure
        ? warning({ kind: "not-adopted", group, failure, thawed })
        : info({ kind: "adopted", group, epoch: run.epoch }),
    );
  }

  /** Handles the answer to an order to arm the dead man's switch. */
  guarded({ group, failure }: Extract<Event, { type: "guarded" }>): void {
    const guard = this.#guard(group);
    if (guard.is !== "arming") return;
    guard.is = failure ? "off" : "armed";
    if (!failure) return;
    guard.againMs = this.local.nowMs + AGAIN_MS;
    this.local.say(warning({ kind: "not-guarded", group, failure }));
  }

  /** Takes the next step for each group. */
  watch(leaving: boolean): void {
    for (const run of this.groups) {
      if (run.blocked) continue;
      const { me } = this.local;
      const pin = this.local.pins.of(run.name, me);
      if (isRestart(pin)) continue;
      this.#followLease(run, pin);
      if (isOn(pin)) this.#keep(run, pin, leaving);
      // Somebody was certain that this server is off, and another one may have the group.
      else if (run.frozen || run.phase === "adopting") this.#abandon(run);
      else if (run.active && this.#isLeased(run)) {
        // This server could not have won the group if the pin to another one were in force.
        for (const server of this.local.pins.servers(run.name, me)) this.local.pins.end(run.name, server);
        if (!leaving && this.local.pins.wanted(run.name)) this.#begin(run);
      }
    }
  }

  /** Stops a group that another server may have. If nobody has looked yet what runs, everything may. */
  #abandon(run: GroupRun): void {
    if (run.phase === "adopting") run.adopt(this.#epoch(run.name));
    run.emergencyStop({ kind: "pin-ended", group: run.name });
  }

  #epoch(group: string): number {
    return this.local.durable.voteRecords[group]?.epoch ?? 0;
  }

  /** Returns why a freeze or a thaw of this server is not done yet; undefined if nothing is to be done here. */
  waitsFor(run: GroupRun): Why | undefined {
    const { name: group } = run;
    const pin = this.local.pins.of(group, this.local.me);
    if (!isOn(pin)) return undefined;
    const thawed = !this.local.pins.wanted(group);
    if (run.phase === "adopting") return { kind: "adoption-waits", group, thawed };
    if (run.frozen && thawed) {
      const [vote, { others, majority }] = [this.voteTransfer.explain(), this.local];
      const votes = run.lease ? this.leases.confirming(run.lease) : [];
      const missing = votes.length >= majority ? [] : others.filter((server) => !votes.includes(server));
      return { kind: "thaw-waits", group, missing, ...vote?.kind === "vote-given" && { voteAt: vote.to } };
    }
    if (run.frozen || pin.boot !== undefined) return undefined;
    const { votes, alone } = this.votes.of(run, pin);
    const needed = this.local.majority;
    return { kind: "freeze-waits", group, votes, needed, alone: alone && votes.length >= needed };
  }

  #begin(run: GroupRun): void {
    // The next agent calls the group online without a grace, so it is frozen only once it has served.
    if (run.status !== "online") return;
    const why = this.#obstacle(run);
    if (why === undefined) return this.local.pins.begin(run.name);
    this.intents.want(run.name, { run: true }, { kind: "freeze-refused", server: this.local.me, why });
    this.local.say(warning({ kind: "freeze-refused", group: run.name, why }));
  }

  /** Returns why another agent could not find the group as it is; undefined if it could. */
  #obstacle({ raised, spec: { resources, unseen } }: GroupRun): Why | undefined {
    const down = resources.slice(raised).map(({ name }) => name);
    if (down.length > 0) return { kind: "not-whole", resources: down };
    if (unseen !== undefined) return { kind: "unseen", resource: unseen };
    if (this.editions.isChanging || this.editions.mayBeRemoved) return { kind: "file-changes" };
    return this.local.boot === undefined ? { kind: "needs-its-agent", server: this.local.me } : undefined;
  }

  /** Looks after a pin of this server. */
  #keep(run: GroupRun, pin: Pin, leaving: boolean): void {
    if (this.#mayMissFreeze(run.name)) return;
    const wanted = this.local.pins.wanted(run.name);
    if (run.frozen) {
      if (wanted || leaving) this.#disarm(run);
      else this.#thaw(run);
    } else if (run.phase === "offline") {
      // Everything is down. A pin that was never confirmed keeps nobody away for long.
      if (!wanted || pin.boot === undefined) this.#end(run);
    } else if (run.active && pin.boot === FORGOTTEN_BOOT) {
      // The group runs here by a lease again. Only a new pin, with its own majority, can replace that.
      this.local.pins.end(run.name, this.local.me);
    } else if (run.phase === "online") {
      if (pin.boot === undefined && !wanted) this.local.pins.end(run.name, this.local.me);
      else if (pin.boot === undefined) this.#confirm(run, pin);
      else if (this.votes.isConfirmed(run.name) && !run.awaited) this.#freeze(run);
    }
  }

  /**
   * Returns whether this server has lost its state, and may know of its pin from the witness but not yet that an operator
   * wants it. An order that a majority knows will do, since a freeze would keep a lost server from being removed.
   */
  #mayMissFreeze(group: string): boolean {
    const { durable, me, others, spec, majority } = this.local;
    if (!spec.witness || durable.voteTransfer.closed[me] !== undefined || others.length === 0) return false;
    const vote = this.voteTransfer.explain(), unheard = vote?.kind === "vote-forgotten" ? vote.unheard : others;
    return durable.intents[group] === undefined || spec.servers.length - unheard.length < majority;
  }

  #confirm(run: GroupRun, pin: Pin): void {
    if (this.editions.mayBeRemoved) return;
    const { votes, alone } = this.votes.of(run, pin);
    if (this.#isLeased(run) && votes.length >= this.local.majority && !alone) this.local.pins.confirm(run.name);
  }

  /** The group needs no lease from now on. */
  #freeze(run: GroupRun): void {
    run.freeze(true);
    this.#guard(run.name).is = "armed";
    this.#disarm(run);
    this.local.say(info({ kind: "frozen", group: run.name, epoch: run.epoch, me: this.local.me }));
  }

  #disarm({ name: group }: GroupRun): void {
    const guard = this.#guard(group);
    if (guard.is !== "armed") return;
    guard.is = "off";
    this.local.order({ do: "guard", group, armed: false });
  }

  /** Ends the pin of a group that is up, once it has its lease and its switch again. */
  #thaw(run: GroupRun): void {
    const { me } = this.local, peer = this.ballot.reclaim(run);
    if (peer !== undefined) this.local.say(info({ kind: "epoch-raised", group: run.name, epoch: run.epoch, me, peer }));
    if (!this.#isLeased(run)) return this.#disarm(run);
    const guard = this.#guard(run.name);
    if (guard.is === "armed") {
      run.freeze(false);
      return this.#end(run);
    }
    if (guard.is === "arming" || this.local.nowMs < guard.againMs) return;
    guard.is = "arming";
    this.local.order({ do: "guard", group: run.name, armed: true });
  }

  #end(run: GroupRun): void {
    const { boot } = this.local.pins.of(run.name, this.local.me);
    this.local.pins.end(run.name, this.local.me);
    if (boot === undefined) return;
    this.local.say(info({ kind: "thawed", group: run.name, me: this.local.me }));
  }

  #guard(group: string): Guard {
    const known = this.state.guards.get(group);
    if (known) return known;
    const guard: Guard = { is: "off", againMs: -Infinity };
    this.state.guards.set(group, guard);
    return guard;
  }

  #followLease({ name, lease, frozen }: GroupRun, pin: Pin): void {
    const { nowMs, pins, me } = this.local;
    const waits = frozen ? !pins.wanted(name) : isOn(pin) || pins.wanted(name) || pins.servers(name, me).length > 0;
    const untilMs = waits && lease !== null && isWon(lease) ? this.leases.untilMs(lease) : -Infinity;
    const before = this.state.leased.get(name);
    if (untilMs <= nowMs) this.state.leased.delete(name);
    else this.state.leased.set(name, { sinceMs: before && before.untilMs > nowMs ? before.sinceMs : nowMs, untilMs });
  }

  /**
   * Returns whether this server has won the group, and can expect to keep its lease. On slow links half of the lease is
   * never left, so one that has been renewed in time for its whole length counts too.
   */
  #isLeased({ name, lease }: GroupRun): boolean {
    if (lease === null || !isWon(lease)) return false;
    const { nowMs } = this.local;
    const leftMs = this.leases.untilMs(lease) - nowMs;
    const lastedMs = nowMs - (this.state.leased.get(name)?.sinceMs ?? nowMs);
    return leftMs > lease.timing.leaseMs / 2 || (leftMs > 0 && lastedMs > lease.timing.leaseMs);
  }
}
