/**
 * Fencing stops another server for certain. With EC2 this means that the instance is stopped, not only that it was told
 * to stop.
 *
 * If votes are sound (a majority of servers, a witness), fencing is a second lock. A failover does not wait for it
 * unless the file says so, and then only if the holder has not released the group. If votes are not sound, fencing
 * makes a failover sound, and every failover waits for it:
 *
 * - With a tie-breaker, both sides of a partition may have its vote. So a silent server is stopped first.
 * - With two servers and no further vote, one alone is no majority. A server that is certainly off does not need its
 *   vote, so the other one may count it. Nobody takes over before this server is off, so a carrier needs no answer from
 *   a silent peer to go on: it has a lease as long as it is not off.
 *
 * Only a server that would win the group fences others. If both would win, they must not fence at once. A server that
 * carries something goes first, then the order of the servers decides, and each waits a head start for everyone before
 * it, as a VRRP router waits its skew time (RFC 5798, section 6.1). A server that is being stopped itself must not
 * fence others; the fence makes sure of that.
 *
 * A server that is there but not understood (`presence.ts`) is not silent. If both sides may believe that they have
 * won, it also takes the other one for present, so neither stops the other. Otherwise a wrong key would turn both
 * machines off.
 *
 * A server on which a group is frozen is not stopped, because its agent may be away while the group runs. After a thaw
 * it has two more minutes to come back.
 *
 * With `--no-power` nobody is stopped. Baton only reports it, and counts it as a failed attempt. Groups that need the
 * confirmation wait until an operator gives it.
 *
 * @module
 */
import { isBlock } from "../freeze/pin.ts";
import { isWon, type Lease } from "../votes/lease_record.ts";
import type { Event } from "../events.ts";
import type { GroupRun } from "../groups/group.ts";
import type { Local } from "../local.ts";
import { isUpOrStarting } from "../groups/status.ts";
import type { Peers } from "../protocol/peers.ts";
import type { Presence } from "../protocol/presence.ts";
import { error, info, warning } from "../reasons.ts";
import type { FenceWait, Why } from "../reasons/why.ts";
import type { Voter } from "../votes/voter.ts";
import type { VoterSet } from "../votes/voter_set.ts";
import { type FenceTarget, type FencingState, isTermination, newTarget } from "./fence_target.ts";

/**
 * The head start of a server before the next one may fence, in milliseconds. Shorter: both may be stopped. Longer: a
 * longer outage. An instance can go on for a long time after EC2 has accepted its stop, so it is enough that it *sees*
 * the stop. But that takes a call that may need a second attempt, and a read that may show the state of seconds ago.
 */
export const HEAD_START_MS = 10_000;

/** The first pause after a failed attempt, in milliseconds. It doubles with each further one. */
export const FENCE_AGAIN_MS = 5_000;
/** The longest pause after a failed attempt, in milliseconds. */
export const MAX_FENCE_AGAIN_MS = 60_000;

/**
 * For this time after its own start, a server does not fence a server that it has never heard, in milliseconds, because
 * that one may just be booting. Longer: a cluster of which only one server comes back is served later.
 */
export const BOOT_GRACE_MS = 120_000;
/**
 * The head start of servers that have never heard each other, in milliseconds. Each counts from its own start, and
 * machines that start together don't boot equally fast.
 */
const BOOT_HEAD_START_MS = 30_000;

const NOBODY: readonly string[] = [];

/** The fence of one server. */
export class Fencing {
  constructor(
    private readonly state: FencingState,
    private readonly local: Local,
    private readonly peers: Peers,
    private readonly voterSet: VoterSet,
    private readonly presence: Presence,
    private readonly voter: Voter,
    private readonly groups: readonly GroupRun[],
  ) {}

  /**
   * True if the vote of a stopped server counts for the server that stopped it. This is so with two servers and no
   * further vote.
   */
  get countsVotes(): boolean {
    const { fence, servers, tieBreaker, witness } = this.local.spec;
    return fence !== undefined && servers.length === 2 && !tieBreaker && !witness;
  }

  /** True if both sides of a partition may believe that they have won. Then the fence decides. */
  get contested(): boolean {
    return this.local.spec.fence !== undefined && (this.local.spec.tieBreaker || this.countsVotes);
  }

  /** True if a failover waits for the confirmation. */
  get required(): boolean {
    return this.contested || this.local.spec.fence?.wait === "always";
  }

  /** Returns whether the server is certainly off and nothing has been heard of it since. */
  stopped(server: string): boolean {
    return (this.state.targets.get(server)?.stoppedMs ?? -Infinity) !== -Infinity;
  }

  /** Returns the servers whose votes this server may count because they are off. */
  removed(): string[] {
    if (!this.countsVotes) return [];
    return this.local.others.filter((server) => this.voterSet.same(server) && this.#certain(server));
  }

  /** Returns the servers whose votes this server could count if it stopped them. */
  removable(): string[] {
    if (!this.countsVotes) return [];
    return this.local.others.filter((server) => this.voterSet.same(server) && this.#silent(server));
  }

  /** Returns the servers whose votes are not needed now, because they are off, or will be before they can use them. */
  dispensable(): string[] {
    if (!this.countsVotes) return [];
    const carries = this.groups.some(({ phase }) => phase === "online");
    return this.local.others.filter((server) => this.stopped(server) || (carries && !this.peers.fresh(server)));
  }

  /** Returns the servers whose confirmation `lease` does not need. */
  standsInFor(lease: Lease): readonly string[] {
    if (!this.countsVotes) return NOBODY;
    if (!isWon(lease)) return this.removed();
    return this.local.others.filter((server) => {
      // A server that counts a further vote could take over without stopping this one.
      if (!this.voterSet.same(server)) return false;
      const voteRecord = this.peers.fresh(server) ? this.peers.news(server, lease.group)?.voteRecord : undefined;
      return voteRecord === undefined || voteRecord.holder === this.local.me;
    });
  }

  /**
   * Returns why `run` can't be claimed yet although the votes would suffice: servers that may carry it have to be off
   * first. Fences them. Undefined if nothing is in the way.
   */
  waitsFor(run: GroupRun): Why | undefined {
    if (!this.required) return undefined;
    const doubtful = run.spec.servers.filter((server) =>
      server !== this.local.me && !this.peers.mutual(server) && !this.peers.left(server) && !this.#certain(server)
    );
    if (doubtful.length === 0) return undefined;
    for (const server of doubtful) {
      const group = this.local.pins.keptOn(server);
      if (group !== undefined) return { kind: "frozen", group, server };
    }
    for (const server of this.contested ? doubtful : []) {
      const unclear = this.presence.there(server);
      if (unclear !== undefined) return { kind: "fence-unclear", server, unclear };
    }
    for (const server of doubtful) {
      this.#fence(server, this.#delayMs(server), { kind: "to-take-over", group: run.name });
    }
    return { kind: "fencing", servers: doubtful.map((server) => this.#progress(server)) };
  }

  /**
   * Returns why it is not certain that a silent server is off, to which `group` is pinned although it was thawed. Stops
   * the server if there is a fence. Undefined if it is off.
   */
  makeCertain(server: string, group: string): Why | undefined {
    if (this.#certain(server)) return undefined;
    // An agent that was stopped gracefully does not cost its machine for a blocked group.
    const isBlocked = isBlock(this.local.pins.of(group, server));
    if (isBlocked && this.peers.left(server)) return { kind: "blocked", group, server };
    const kept = this.local.pins.keptOn(server);
    const away = this.peers.silentMs(server) >= this.local.spec.timing.detectionMs;
    if (!this.local.spec.fence || !away || kept !== undefined || this.presence.there(server) !== undefined) {
      if (isBlocked) return { kind: "blocked", group, server };
      return { kind: "frozen", group: kept ?? group, server };
    }
    this.#fence(server, this.#delayMs(server), { kind: "to-take-over", group });
    return { kind: "fencing", servers: [this.#progress(server)] };
  }

  /** Stops the former holder after a failover that did not wait for the fence. */
  follow(run: GroupRun, before: string): void {
    if (!this.local.spec.fence || this.required || this.peers.mutual(before) || this.peers.left(before)) return;
    this.#fence(before, 0, { kind: "carried-and-silent", group: run.name });
  }

  /** Lets a carrier stop a silent server before that server can stop it. */
  defend(): void {
    if (!this.contested) return;
    for (const run of this.groups) {
      if (run.phase !== "online") continue;
      for (const server of run.spec.servers) {
        if (server === this.local.me || this.stopped(server) || !this.#silent(server)) continue;
        // A server that is only not understood sees that this server is there too, and stops nobody.
        if (!this.peers.everHeard(server) || this.presence.view(server)) continue;
        this.#fence(server, 0, { kind: "might-fence", server: this.local.me, group: run.name });
      }
    }
  }

  /** Returns when an attempt is due if nothing happens before. */
  wakeMs(): number {
    let wakeMs = Infinity;
    for (const { nextMs, fencedMs } of this.state.targets.values()) {
      if (fencedMs === null && nextMs > this.local.nowMs) wakeMs = Math.min(wakeMs, nextMs);
    }
    return wakeMs;
  }

  /** Handles the result of an attempt. */
  answered({ type: _type, server, request, stopped, ...said }: Extract<Event, { type: "fenced" }>): void {
    const target = this.state.targets.get(server);
    if (!target || target.fencedMs === null || target.request !== request) return;
    target.fencedMs = null;
    target.said = said.message;
    // The server may have been stopped and started again, so a late answer proves nothing about now.
    if (stopped && target.heard) {
      this.state.targets.delete(server);
      return;
    }
    if (stopped) {
      target.stoppedMs = this.local.nowMs;
      target.failures = 0;
      this.local.urgent = true;
      this.local.say(info({ kind: "fence-confirmed", peer: server, message: said.message }));
      return;
    }
    this.#failed(target);
    this.local.say(error({ kind: "fence-unconfirmed", peer: server, failure: said }));
  }

  /**
   * Notes that an operator has made sure that a server is off. Returns why this is not believed, or undefined if it is.
   */
  confirm(server: string, by: string, isAwaited = false): Why | undefined {
    if (!this.local.others.includes(server)) return { kind: "no-server", server, servers: this.local.others };
    if (this.peers.fresh(server)) return { kind: "not-off", server, heardAgoMs: this.peers.quietMs(server) };
    const vouched = this.voter.vouch(server);
    const excused = this.presence.excuse(server) || vouched || this.local.pins.isPinned(server) || isAwaited;
    if (this.local.spec.fence) {
      const target = this.#target(server);
      target.fencedMs = null;
      target.stoppedMs = this.local.nowMs;
      target.said = { kind: "confirmed-by", by };
    } else if (!excused) {
      return this.voter.unheard().includes(server) ? { kind: "off-is-not-enough", server } : { kind: "nothing-waits" };
    }
    this.local.urgent = true;
    this.local.say(warning({ kind: "fence-confirmed-by", peer: server, by }));
    return undefined;
  }

  /** Notes that a server is off for certain, because EC2 has terminated its instance. */
  terminated(server: string, instance: string): void {
    if (!this.stopped(server)) this.local.say(info({ kind: "terminated", peer: server, instance }));
    const said: Why = { kind: "instance-terminated", instance };
    Object.assign(this.#target(server), { fencedMs: null, stoppedMs: this.local.nowMs, failures: 0, said });
    this.local.urgent = true;
  }

  /** Returns the servers that are off only by EC2's word. */
  terminatedServers(): string[] {
    return [...this.state.targets].filter(([, { said }]) => isTermination(said)).map(([server]) => server);
  }

  /** Notes that a server is alive. */
  heard(server: string): void {
    const target = this.state.targets.get(server);
    if (target && target.fencedMs === null) this.state.targets.delete(server);
    else if (target) Object.assign(target, { stoppedMs: -Infinity, heard: true });
  }

  /** Returns what the status shows. */
  view(): { server: string; stopped: boolean; said: Why | string }[] {
    return [...this.state.targets].map(([server, { stoppedMs, said }]) => ({
      server,
      stopped: stoppedMs !== -Infinity,
      said,
    }));
  }

  /**
   * Returns whether the confirmation is recent enough to decide by. Somebody may have started the server again since.
   */
  #certain(server: string): boolean {
    const stoppedMs = this.state.targets.get(server)?.stoppedMs ?? -Infinity;
    return this.local.nowMs - stoppedMs < this.local.spec.timing.detectionMs;
  }

  #silent(server: string): boolean {
    return !this.peers.left(server) && this.peers.silentMs(server) >= this.local.spec.timing.detectionMs;
  }

  /**
   * Returns how long this server waits before it stops `server`, so that others can boot, and can stop a server before
   * it.
   */
  #delayMs(server: string): number {
    const graceMs = this.peers.everHeard(server) ? 0 : this.peers.bornMs(server) + BOOT_GRACE_MS - this.local.nowMs;
    const { headStartMs = HEAD_START_MS } = this.local.spec.fence!;
    return graceMs > 0 ? graceMs + BOOT_HEAD_START_MS * this.#ahead() : headStartMs * this.#ahead();
  }

  /** Returns how many servers may be about to fence as well and go before this one. */
  #ahead(): number {
    if (!this.contested) return 0;
    const { servers } = this.local.spec;
    const busy = this.#busy(this.local.me);
    const mine = servers.indexOf(this.local.me);
    return servers.filter((server, index) => {
      if (server === this.local.me || this.stopped(server)) return false;
      return this.#busy(server) === busy ? index < mine : !busy;
    }).length;
  }

  /** Returns whether the server carries something, as far as is known. */
  #busy(server: string): boolean {
    if (server === this.local.me) return this.groups.some(({ active }) => active);
    return this.groups.some(({ name }) => isUpOrStarting(this.peers.news(server, name)?.status));
  }

  #target(server: string): FenceTarget {
    const known = this.state.targets.get(server);
    if (known) return known;
    const target = newTarget();
    this.state.targets.set(server, target);
    return target;
  }

  #fence(server: string, delayMs: number, why: Why): void {
    const { nowMs, pins } = this.local;
    if (pins.keptOn(server) !== undefined) return;
    if (pins.isRestarting(server)) return;
    const target = this.#target(server);
    const { leaseMs } = this.local.spec.timing;
    // After a thaw the server gets the time to boot and to start its agent, because the group may still run there.
    const graceMs = pins.hasFreeze(server) ? BOOT_GRACE_MS : 0;
    if (nowMs - target.wantedMs > leaseMs) target.nextMs = Math.max(target.nextMs, nowMs + Math.max(delayMs, graceMs));
    target.wantedMs = nowMs;
    if (target.fencedMs !== null || nowMs < target.nextMs) return;
    if (this.local.noPower) return this.#onlySay(server, target, why);
    target.fencedMs = nowMs;
    target.heard = false;
    target.request = ++this.state.requests;
    this.local.say(warning({ kind: "fencing", me: this.local.me, peer: server, why }));
    this.local.order({ do: "fence", server, request: target.request });
  }

  /** Only reports the attempt. If attempts fail for hours, it reports them ever more rarely. */
  #onlySay(server: string, target: FenceTarget, why: Why): void {
    const { me } = this.local;
    this.#failed(target);
    target.said = { kind: "confirm-by-hand", me, server };
    if (!Number.isInteger(Math.log2(target.failures))) return;
    this.local.say(error({ kind: "fencing-withheld", me, peer: server, why }));
  }

  #failed(target: FenceTarget): void {
    target.failures += 1;
    target.nextMs = this.local.nowMs +
      Math.min(MAX_FENCE_AGAIN_MS, FENCE_AGAIN_MS * 2 ** Math.min(10, target.failures - 1));
  }

  #progress(server: string): FenceWait {
    const target = this.#target(server);
    if (target.fencedMs !== null) {
      return { server, kind: "stopping", forMs: Math.floor(this.local.nowMs - target.fencedMs) };
    }
    const inMs = Math.max(0, Math.ceil(target.nextMs - this.local.nowMs));
    if (target.failures > 0) return { server, kind: "failed", said: target.said, inMs };
    return { server, kind: "due", inMs };
  }
}
