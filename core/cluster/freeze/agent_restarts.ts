/**
 * Keeps groups running while their agent restarts. The active server extends each lease once, by means of a *restart
 * pin*: a record at the voters that reserves the group for this server (`pins.ts`), and that expires. The next agent
 * inherits the lease. If no agent starts in time, the dead man's switch stops the group, and the group fails over.
 *
 * ## Why there is at most one active server
 *
 * At time t, holder A creates a pin that states its own lifetime T. It is confirmed like any other pin.
 *
 * 1. By the proof in `pins.ts`, no other server wins the group before that pin has ended.
 * 2. Any server ends the pin once it has known it for T, on its own clock. No server knew it before t, so by then A's
 *    clock has reached t + T, less the drift. Neither a fence nor an operator ends it. A ends it sooner only if the
 *    group is down, or if ordinary confirmations give a lease that lasts as long. A later restart replaces it with a
 *    pin that expires later.
 * 3. The extended lease ends `pauseMs + stopMs` before that moment, so the group is fenced in time, as under any lease
 *    (`timing.ts`). A dead man's switch guards it throughout: the next agent arms its own before it disarms the
 *    previous agent's.
 *
 * The next agent may renew the lease while the others can't receive its heartbeats. So once the pin has ended, A counts
 * as silent rather than as having shut down gracefully (`Peers.left`). As after a crash, a tie-breaker then waits for
 * A's silence, and a configured fence powers A off.
 *
 * Earlier Baton releases persist the pin but never let it expire. If one of them is in the cluster, the groups move as
 * at any other stop of the agent.
 *
 * @module
 */
import type { Event } from "../events.ts";
import type { ConfigRevisions } from "../reconfiguration/revisions.ts";
import type { GroupRun } from "../groups/group.ts";
import type { LocalContext } from "../local_context.ts";
import { hasNext } from "../numbers.ts";
import type { Peers } from "../protocol/peers.ts";
import { info, warning } from "../reasons.ts";
import { CLOCK_DRIFT, neededWaitMs } from "../timing.ts";
import type { Leases } from "../votes/lease.ts";
import { extendedUntilMs, type LeaseExtension } from "../votes/lease_record.ts";
import { isPromisedTo } from "../votes/vote_record.ts";
import type { Voter } from "../votes/voter.ts";
import { isInForce, isRestart, lifetimeMs } from "./pin.ts";
import type { PinVotes } from "./pin_votes.ts";

/** A restart delays a failover by at most this time, in milliseconds. */
export const MAX_RESTART_DELAY_MS = 9_000;

/** The restarts that one server knows of. */
export interface AgentRestartsState {
  /** The groups that keep running after this agent exits. */
  kept: string[];
  /** When their pins were created; null before that. */
  pinnedMs: number | null;
  /** "group server" -> the number of the restart pin, and when it expires on this server's clock. */
  expiries: Map<string, { number: number; untilMs: number }>;
}

/** Returns the state before any restart. */
export function newAgentRestarts(): AgentRestartsState {
  return { kept: [], pinnedMs: null, expiries: new Map() };
}

/** Returns how long a dead man's switch waits for the next agent. The rest of the lease is for a graceful stop. */
export function switchWaitsMs(leaseLeftMs: number, { leaseMs = 0 }: { leaseMs?: number | undefined }): number {
  return leaseLeftMs - leaseMs / 2;
}

/** The agent restarts of this server and of others. */
export class AgentRestarts {
  constructor(
    private readonly state: AgentRestartsState,
    private readonly local: LocalContext,
    private readonly peers: Peers,
    private readonly voter: Voter,
    private readonly leases: Leases,
    private readonly pinVotes: PinVotes,
    private readonly groups: readonly GroupRun[],
    private readonly revisions: Pick<ConfigRevisions, "isChanging">,
  ) {}

  /** True if any group is to keep running after this agent exits. */
  get keepsAny(): boolean {
    return this.state.kept.length > 0;
  }

  /** Returns whether the group is to keep running after this agent exits. */
  keeps(run: GroupRun): boolean {
    return this.state.kept.includes(run.name) && isFullyOnline(run);
  }

  /** Returns whether the group is to keep running, and its lease has been extended for that. */
  isReady(run: GroupRun): boolean {
    return this.keeps(run) && run.lease?.extension?.sinceMs === this.state.pinnedMs;
  }

  /** Keeps `groups` running through the shutdown that begins now, where possible. */
  keepRunning(groups: readonly string[]): void {
    const { pins, me, others } = this.local;
    const candidates = this.groups.filter((run) => {
      const pin = pins.of(run.name, me);
      // The counter needs room for the new pin and for its end.
      const canPin = (!isInForce(pin) || isRestart(pin)) && hasNext(pin.number + 2) &&
        !pins.isFreezeRequested(run.name);
      return groups.includes(run.name) && canPin;
    });
    this.state.kept = candidates.filter(isFullyOnline).map(({ name }) => name);
    for (const { name: group, epoch } of candidates.filter((run) => run.active && !isFullyOnline(run))) {
      this.local.log(warning({ kind: "restart-stops-group", group, epoch }));
    }
    // The next agent must find the groups with the definitions under which they were started, so none is kept during a
    // configuration change. For the same reason, an agent that is shutting down commits no configuration.
    if (this.revisions.isChanging) this.#giveUp("configuration");
    // A server whose heartbeats lack `waivers` runs an earlier Baton release, which never lets a pin expire.
    if (others.some((server) => this.peers.everHeard(server) && !this.peers.heartbeat(server)?.waivers)) {
      this.#giveUp("earlier-release");
    }
  }

  /** Lets the shutdown stop all groups. */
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
    this.local.log(info({ kind: "inherited", group, epoch: run.epoch }));
  }

  /** Returns the server whose agent is restarting while it runs the group, and how much longer the others wait. */
  restartInProgress(group: string): { server: string; leftMs: number } | undefined {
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

  /** Extends leases, ends extensions and expires restart pins. Runs in every step. */
  advance(leaving: boolean): void {
    if (this.keepsAny) this.#extendLeases();
    for (const run of this.groups) {
      if (!leaving) this.#endExtension(run);
      for (const server of this.local.pins.servers(run.name)) this.#expirePin(run, server);
    }
    for (const [key, { untilMs }] of this.state.expiries) {
      if (untilMs <= this.local.nowMs) this.state.expiries.delete(key);
    }
  }

  /** Creates the pins once all other groups are down, so that their stops don't use up the pins' lifetime. */
  #extendLeases(): void {
    const { pins, me, nowMs, majority, spec: { timing } } = this.local;
    const kept = this.groups.filter((run) => this.keeps(run));
    if (this.state.pinnedMs === null) {
      if (this.groups.some((run) => run.leased && !kept.includes(run))) return;
      this.state.pinnedMs = nowMs;
      for (const run of kept) pins.beginRestart(run.name, neededWaitMs(run.timing) + MAX_RESTART_DELAY_MS);
    }
    const sinceMs = this.state.pinnedMs;
    for (const run of kept.filter((one) => !this.isReady(one))) {
      const pin = pins.of(run.name, me);
      const { votes, alone } = this.pinVotes.votesFor(run, pin);
      if (isRestart(pin) && votes.length >= majority && !alone) {
        run.lease!.extension = extensionOf(sinceMs, lifetimeMs(pin));
        const switchMs = Math.round(sinceMs - nowMs + firesAfterMs(lifetimeMs(pin), run.timing));
        this.local.log(
          info({ kind: "restart-keeps", group: run.name, epoch: run.epoch, withinMs: lifetimeMs(pin), switchMs }),
        );
      } else if (nowMs - sinceMs >= Math.min(timing.leaseMs, MAX_RESTART_DELAY_MS / 2)) {
        return this.#giveUp("unconfirmed");
      }
    }
  }

  #giveUp(cause: "earlier-release" | "unconfirmed" | "configuration"): void {
    if (this.keepsAny) this.local.log(warning({ kind: "restart-stops", cause }));
    this.cancel();
  }

  /** Turns an inherited lease into an ordinary one. */
  #endExtension({ name, lease }: GroupRun): void {
    const { pins, me } = this.local;
    if (!lease?.extension) return;
    // Keep the extension until the ordinary lease lasts as long: the dead man's switch already has the extended
    // deadline, and a deadline never moves earlier.
    const confirmedUntilMs = this.leases.majority(lease).confirmedMs + lease.timing.leaseMs;
    if (confirmedUntilMs < extendedUntilMs(lease.extension, lease.timing)) return;
    delete lease.extension;
    if (isRestart(pins.of(name, me))) pins.end(name, me);
  }

  /** Ends a restart pin once this server has known it for its lifetime, or at once if its own group is down. */
  #expirePin({ name: group, phase, timing }: GroupRun, server: string): void {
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
    if (server !== me) this.local.log(warning({ kind: "restart-expired", group, peer: server, switchAgoMs }));
  }
}

/** Returns the extension that a pin allows. It ends before the pin expires on any clock, whatever the drift. */
function extensionOf(pinnedMs: number, pinLifetimeMs: number): LeaseExtension {
  return { sinceMs: pinnedMs, fenceDeadlineMs: pinnedMs + pinLifetimeMs * (1 - CLOCK_DRIFT) / (1 + CLOCK_DRIFT) };
}

/** Returns how long after a pin's creation the dead man's switch fires. It is used only for the history. */
function firesAfterMs(pinLifetimeMs: number, timing: GroupRun["timing"]): number {
  return switchWaitsMs(extendedUntilMs(extensionOf(0, pinLifetimeMs), timing), timing);
}

/**
 * Returns whether the group is online with all of its resources (`raised` counts those that are up), under a lease
 * whose timing is not changing.
 */
function isFullyOnline({ status, leased, raised, spec, lease }: GroupRun): boolean {
  // A stale lease has yet to change its timing, and a bridge is the interim lease of that change (`retiming.ts`).
  const isRetiming = lease?.isStale || lease?.bridge;
  return status === "online" && leased && raised === spec.resources.length && !isRetiming;
}
