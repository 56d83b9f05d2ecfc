/**
 * A restart of the agent while its groups keep running. The active server extends each lease once, by a pin that
 * expires. The next agent inherits the lease. If none comes, the dead man's switch stops the group, and it fails over.
 *
 * ## Why there is one active server
 *
 * At time t the holder A begins a pin that names its own lifetime T. It is confirmed like any other (`pins.ts`).
 *
 * 1. By the proof there, no other server wins the group before that pin has ended.
 * 2. Any server ends it when it has known it for T, on its own clock. Nobody knew it before t, so by then A's clock has
 *    reached t + T, less the drift. No fence and no operator ends it. A ends it sooner only if the group is down, or
 *    if ordinary confirmations reach as far. A later restart replaces it by a pin that expires later.
 * 3. The extended lease ends a pause and a stop time before that moment, so the group is fenced in time as under any
 *    lease (`timing.ts`). A switch guards it throughout: the next agent arms its own before it ends the old one.
 *
 * The next agent may renew the lease where the others don't hear it. So once the pin has ended, A counts as silent and
 * not as having left (`Peers.left`): a tie-breaker waits for it, and a fence stops it, as after a crash.
 *
 * Earlier releases keep the pin, but never let it expire. Beside one of them the groups move as at any other stop.
 *
 * @module
 */
import type { Event } from "../events.ts";
import type { Editions } from "../files/editions.ts";
import type { GroupRun } from "../groups/group.ts";
import type { Local } from "../local.ts";
import { hasNext } from "../numbers.ts";
import type { Peers } from "../protocol/peers.ts";
import { info, warning } from "../reasons.ts";
import { CLOCK_DRIFT, neededWaitMs } from "../timing.ts";
import type { Leases } from "../votes/lease.ts";
import { extendedUntilMs } from "../votes/lease_record.ts";
import { isPromisedTo } from "../votes/vote_record.ts";
import type { Voter } from "../votes/voter.ts";
import { isOn, isRestart, lifetimeMs } from "./pin.ts";
import type { PinVotes } from "./pin_votes.ts";

/** A restart delays a failover by at most this time, in milliseconds. */
export const RESTART_MS = 9_000;

/** The restarts that one server knows of. */
export interface RestartsState {
  /** The groups that outlive this agent. */
  kept: string[];
  /** When their pins began; null before that. */
  pinnedMs: number | null;
  /** Group and server -> the pin of a restart, and when it expires here. */
  expiries: Map<string, { number: number; untilMs: number }>;
}

/** Returns the state before any restart. */
export function newRestarts(): RestartsState {
  return { kept: [], pinnedMs: null, expiries: new Map() };
}

/** Returns when a switch stops waiting for the next agent. The rest of the lease is for a graceful stop. */
export function switchWaitsMs(leaseLeftMs: number, { leaseMs = 0 }: { leaseMs?: number | undefined }): number {
  return leaseLeftMs - leaseMs / 2;
}

/** The restarts of this server's agent, and those of others. */
export class Restarts {
  constructor(
    private readonly state: RestartsState,
    private readonly local: Local,
    private readonly peers: Peers,
    private readonly voter: Voter,
    private readonly leases: Leases,
    private readonly votes: PinVotes,
    private readonly groups: readonly GroupRun[],
    private readonly editions: Pick<Editions, "isChanging">,
  ) {}

  /** True if a group is to outlive this agent. */
  get keepsAny(): boolean {
    return this.state.kept.length > 0;
  }

  /** Returns whether the group is to outlive this agent. */
  keeps(run: GroupRun): boolean {
    return this.state.kept.includes(run.name) && isSteady(run);
  }

  /** Returns whether it also has the extended lease for that. */
  isReady(run: GroupRun): boolean {
    return this.keeps(run) && run.lease?.extension?.sinceMs === this.state.pinnedMs;
  }

  /** Keeps these groups running through the leave that begins now, as far as possible. */
  ask(groups: readonly string[]): void {
    const { pins, me, others } = this.local;
    this.state.kept = this.groups.filter((run) => {
      const pin = pins.of(run.name, me);
      const canPin = (!isOn(pin) || isRestart(pin)) && hasNext(pin.number + 2) && !pins.wanted(run.name);
      return groups.includes(run.name) && isSteady(run) && canPin;
    }).map(({ name }) => name);
    // The next agent must know the groups as they run, so a leaving agent commits no file either.
    if (this.editions.isChanging) this.#giveUp("configuration");
    if (others.some((server) => this.peers.everHeard(server) && !this.peers.heartbeat(server)?.waivers)) {
      this.#giveUp("earlier-release");
    }
  }

  /** Lets the leave stop all groups. */
  cancel(): void {
    this.state.kept = [];
  }

  /** Continues a group that the previous agent has left running, unless it is too late for that. */
  inherit({ group, extension }: Extract<Event, { type: "inherited" }>): void {
    const run = this.groups.find(({ name }) => name === group);
    const record = this.voter.voteRecord(group);
    if (run?.phase !== "sweeping" || !record.won || !isPromisedTo(record, this.local.me, record.epoch)) return;
    if (!this.local.remembers || extendedUntilMs(extension, run.timing) <= this.local.nowMs) return;
    run.inherit(record.epoch, extension);
    this.local.say(info({ kind: "inherited", group, epoch: run.epoch }));
  }

  /** Returns the server whose agent is restarting under the group, and how long the others still wait for it. */
  of(group: string): { server: string; leftMs: number } | undefined {
    const { pins, nowMs } = this.local;
    const server = pins.servers(group).find((one) => isRestart(pins.of(group, one)));
    const untilMs = server === undefined ? undefined : this.state.expiries.get(`${group} ${server}`)?.untilMs;
    return untilMs === undefined ? undefined : { server: server!, leftMs: Math.max(0, Math.round(untilMs - nowMs)) };
  }

  /** Returns when the next pin expires. */
  wakeMs(): number {
    let wakeMs = Infinity;
    for (const { untilMs } of this.state.expiries.values()) wakeMs = Math.min(wakeMs, untilMs);
    return wakeMs;
  }

  /** Runs in every step. */
  watch(leaving: boolean): void {
    if (this.keepsAny) this.#extend();
    for (const run of this.groups) {
      if (!leaving) this.#settle(run);
      for (const server of this.local.pins.servers(run.name)) this.#expire(run, server);
    }
    for (const [key, { untilMs }] of this.state.expiries) {
      if (untilMs <= this.local.nowMs) this.state.expiries.delete(key);
    }
  }

  /** Begins the pins once all other groups are down, so that their stops use none of the time. */
  #extend(): void {
    const { pins, me, nowMs, majority, spec: { timing } } = this.local;
    const kept = this.groups.filter((run) => this.keeps(run));
    if (this.state.pinnedMs === null) {
      if (this.groups.some((run) => run.leased && !kept.includes(run))) return;
      this.state.pinnedMs = nowMs;
      for (const run of kept) pins.beginRestart(run.name, neededWaitMs(run.timing) + RESTART_MS);
    }
    const sinceMs = this.state.pinnedMs;
    for (const run of kept.filter((one) => !this.isReady(one))) {
      const pin = pins.of(run.name, me);
      const { votes, alone } = this.votes.of(run, pin);
      if (isRestart(pin) && votes.length >= majority && !alone) {
        const fencedMs = sinceMs + lifetimeMs(pin) * (1 - CLOCK_DRIFT) / (1 + CLOCK_DRIFT);
        run.lease!.extension = { sinceMs, fencedMs };
        const switchMs = Math.round(sinceMs - nowMs + firesAfterMs(lifetimeMs(pin), run.timing));
        this.local.say(
          info({ kind: "restart-keeps", group: run.name, epoch: run.epoch, withinMs: lifetimeMs(pin), switchMs }),
        );
      } else if (nowMs - sinceMs >= Math.min(timing.leaseMs, RESTART_MS / 2)) return this.#giveUp("unconfirmed");
    }
  }

  #giveUp(cause: "earlier-release" | "unconfirmed" | "configuration"): void {
    if (this.keepsAny) this.local.say(warning({ kind: "restart-stops", cause }));
    this.cancel();
  }

  /** Turns an inherited lease into an ordinary one. */
  #settle({ name, lease }: GroupRun): void {
    const { pins, me } = this.local;
    if (!lease?.extension) return;
    // The switch already has the deadline of the extension, and a deadline never goes back.
    const confirmedUntilMs = this.leases.majority(lease).confirmedMs + lease.timing.leaseMs;
    if (confirmedUntilMs < extendedUntilMs(lease.extension, lease.timing)) return;
    delete lease.extension;
    if (isRestart(pins.of(name, me))) pins.end(name, me);
  }

  #expire({ name: group, phase, timing }: GroupRun, server: string): void {
    const { pins, me, nowMs } = this.local;
    const pin = pins.of(group, server);
    if (!isRestart(pin)) return;
    const key = `${group} ${server}`;
    const known = this.state.expiries.get(key);
    const untilMs = known?.number === pin.number ? known.untilMs : nowMs + lifetimeMs(pin);
    this.state.expiries.set(key, { number: pin.number, untilMs });
    if (nowMs < untilMs && !(server === me && phase === "offline")) return;
    pins.end(group, server);
    const switchAgoMs = Math.round(nowMs - untilMs + lifetimeMs(pin) - firesAfterMs(lifetimeMs(pin), timing));
    if (server !== me) this.local.say(warning({ kind: "restart-expired", group, peer: server, switchAgoMs }));
  }
}

/** Returns how long after the beginning of a pin the switch fires. Only the history uses this. */
function firesAfterMs(pinMs: number, timing: GroupRun["timing"]): number {
  const extension = { sinceMs: 0, fencedMs: pinMs * (1 - CLOCK_DRIFT) / (1 + CLOCK_DRIFT) };
  return switchWaitsMs(extendedUntilMs(extension, timing), timing);
}

/** Returns whether the group serves with all of its resources, under a lease whose times are not changing. */
function isSteady({ status, leased, raised, spec, lease }: GroupRun): boolean {
  return status === "online" && leased && raised === spec.resources.length && !lease?.isStale && !lease?.bridge;
}
