/**
 * Decides when this server fences (powers off) another one, and when a failover waits for that. On EC2, a server counts
 * as fenced when its instance is stopped, not when the stop was merely requested.
 *
 * With strong votes (a majority of servers, or a witness), fencing is a second safeguard. A failover waits for it only
 * if the configuration says so, and then only if the holder has not released the group. Without strong votes, fencing
 * is what makes a failover safe, and every failover waits for it:
 *
 * - With a tie-breaker, both sides of a partition may get its vote. So a silent server is fenced first.
 * - With two servers and no third vote, one server alone is no majority. A server that is confirmed off does not need
 *   its vote, so the other one may count it. And since no takeover happens before the active server is off, that server
 *   needs no confirmation from a silent peer: it keeps its lease for as long as it is not fenced.
 *
 * Only a server that would win the group fences others. If both would win, they must not fence each other at once. A
 * server that runs a group goes first, and otherwise the order of the servers decides. Each server waits one head start
 * for every server before it, as a VRRP router waits its skew time (RFC 5798, section 6.1). A server that is itself
 * being stopped must not fence others; the fence plugin ensures that.
 *
 * A server whose packets arrive but can't be used (`unusable_packets.ts`) is not silent. If both sides may believe that they
 * have won, it sees this server as present too, so neither fences the other. Otherwise a wrong cluster key would power
 * off both machines.
 *
 * A server on which a group is frozen (in maintenance mode, as the voters' *pins* record) is not fenced, because its
 * agent may be down while the group runs. After the freeze has ended (a thaw), it has two more minutes to come back.
 *
 * With `--no-power`, no server is fenced. Baton only logs the attempt, and counts it as failed. Groups that need the
 * confirmation wait until an operator gives it.
 *
 * @module
 */
import { isBlock } from "../freeze/pin.ts";
import { isWon, type Lease } from "../votes/lease_record.ts";
import type { Event } from "../events.ts";
import type { GroupRun } from "../groups/group.ts";
import type { LocalContext } from "../local_context.ts";
import { isUpOrStarting } from "../groups/status.ts";
import type { Peers } from "../protocol/peers.ts";
import type { UnusablePackets } from "../protocol/unusable_packets.ts";
import { error, info, warning } from "../reasons.ts";
import type { FenceWait, Why } from "../reasons/why.ts";
import type { Voter } from "../votes/voter.ts";
import type { VoterSet } from "../votes/voter_set.ts";
import { type FenceTarget, type FencingState, isTermination, newTarget } from "./fence_target.ts";

/**
 * The head start of a server before the next one may fence, in milliseconds. If it is too short, both may be powered
 * off; a longer one prolongs the outage. An instance can keep running long after EC2 has accepted its stop, so the head
 * start only has to last until the instance can *see* that it is being stopped. But that takes a call that may need a
 * second attempt, and a read whose result may be seconds old.
 */
export const HEAD_START_MS = 10_000;

/** The first delay after a failed attempt, in milliseconds. It doubles with each further failure. */
export const FENCE_RETRY_DELAY_MS = 5_000;
/** The longest delay after a failed attempt, in milliseconds. */
export const MAX_FENCE_RETRY_DELAY_MS = 60_000;

/**
 * For this time after its own start, a server does not fence a peer from which it has had no heartbeat, because that
 * peer may still be booting. In milliseconds. A longer time delays the service if only one server of a cluster comes
 * back.
 */
export const BOOT_GRACE_MS = 120_000;
/**
 * The head start of servers that have never exchanged a heartbeat, in milliseconds. Each counts from its own start, and
 * machines that start together don't boot equally fast.
 */
const BOOT_HEAD_START_MS = 30_000;

const NO_SERVERS: readonly string[] = [];

/** The fencing of other servers by this one. */
export class Fencing {
  constructor(
    private readonly state: FencingState,
    private readonly local: LocalContext,
    private readonly peers: Peers,
    private readonly voterSet: VoterSet,
    private readonly unusablePackets: UnusablePackets,
    private readonly voter: Voter,
    private readonly groups: readonly GroupRun[],
  ) {}

  /**
   * True if the vote of a fenced server counts for the server that fenced it. That is so with two servers and no third
   * vote.
   */
  get countsVotes(): boolean {
    const { fence, servers, tieBreaker, witness } = this.local.spec;
    return fence !== undefined && servers.length === 2 && !tieBreaker && !witness;
  }

  /** True if both sides of a partition may believe that they have won. Then fencing decides. */
  get contested(): boolean {
    return this.local.spec.fence !== undefined && (this.local.spec.tieBreaker || this.countsVotes);
  }

  /** True if a failover waits until fencing is confirmed. */
  get required(): boolean {
    return this.contested || this.local.spec.fence?.wait === "always";
  }

  /** Returns whether the server is confirmed off, and no heartbeat has come from it since. */
  isConfirmedOff(server: string): boolean {
    return (this.state.targets.get(server)?.stoppedMs ?? -Infinity) !== -Infinity;
  }

  /** Returns the servers whose votes this server may count because they are off. */
  fencedVoters(): string[] {
    if (!this.countsVotes) return [];
    return this.local.others.filter((server) =>
      this.voterSet.hasSameVotes(server) && this.#isRecentlyConfirmedOff(server)
    );
  }

  /** Returns the servers whose votes this server could count if it fenced them. */
  fenceableVoters(): string[] {
    if (!this.countsVotes) return [];
    return this.local.others.filter((server) => this.voterSet.hasSameVotes(server) && this.#isSilent(server));
  }

  /** Returns the servers whose votes are not needed now, because they are off, or will be before they can use them. */
  dispensableVoters(): string[] {
    if (!this.countsVotes) return [];
    const runsGroup = this.groups.some(({ phase }) => phase === "online");
    return this.local.others.filter((server) =>
      this.isConfirmedOff(server) || (runsGroup && !this.peers.isReachable(server))
    );
  }

  /** Returns the servers whose confirmation `lease` does not need. */
  votersNotNeededFor(lease: Lease): readonly string[] {
    if (!this.countsVotes) return NO_SERVERS;
    if (!isWon(lease)) return this.fencedVoters();
    return this.local.others.filter((server) => {
      // A server whose configuration has a third vote could take over without fencing this one.
      if (!this.voterSet.hasSameVotes(server)) return false;
      const voteRecord = this.peers.isReachable(server)
        ? this.peers.groupReport(server, lease.group)?.voteRecord
        : undefined;
      return voteRecord === undefined || voteRecord.holder === this.local.me;
    });
  }

  /**
   * Fences the servers that may still be running the group, and so must be off before a claim even if the votes
   * suffice. Returns why the claim has to wait; undefined if it need not.
   */
  fenceBeforeClaim(run: GroupRun): Why | undefined {
    if (!this.required) return undefined;
    const unconfirmed = run.spec.servers.filter((server) =>
      server !== this.local.me && !this.peers.isMutuallyReachable(server) && !this.peers.left(server) &&
      !this.#isRecentlyConfirmedOff(server)
    );
    if (unconfirmed.length === 0) return undefined;
    for (const server of unconfirmed) {
      const group = this.local.pins.frozenGroupOn(server);
      if (group !== undefined) return { kind: "frozen", group, server };
    }
    for (const server of this.contested ? unconfirmed : []) {
      const unusablePackets = this.unusablePackets.latestFrom(server);
      if (unusablePackets !== undefined) return { kind: "fence-unclear", server, unclear: unusablePackets };
    }
    for (const server of unconfirmed) {
      this.#fence(server, this.#delayMs(server), { kind: "to-take-over", group: run.name });
    }
    return { kind: "fencing", servers: unconfirmed.map((server) => this.#progress(server)) };
  }

  /**
   * Handles a silent server that still holds `group` from a freeze, although the group was thawed: fences it if there
   * is a fence. Returns why it is not confirmed off; undefined if it is.
   */
  ensureOff(server: string, group: string): Why | undefined {
    if (this.#isRecentlyConfirmedOff(server)) return undefined;
    // A blocked group (one that stays reserved for a server where it failed to stop) is no reason to fence a server
    // whose agent was stopped gracefully.
    const isBlocked = isBlock(this.local.pins.of(group, server));
    if (isBlocked && this.peers.left(server)) return { kind: "blocked", group, server };
    const frozenGroup = this.local.pins.frozenGroupOn(server);
    const isSilent = this.peers.silentMs(server) >= this.local.spec.timing.detectionMs;
    if (
      !this.local.spec.fence || !isSilent || frozenGroup !== undefined ||
      this.unusablePackets.latestFrom(server) !== undefined
    ) {
      if (isBlocked) return { kind: "blocked", group, server };
      return { kind: "frozen", group: frozenGroup ?? group, server };
    }
    this.#fence(server, this.#delayMs(server), { kind: "to-take-over", group });
    return { kind: "fencing", servers: [this.#progress(server)] };
  }

  /** Fences the former holder after a failover that did not wait for fencing. */
  fenceFormerHolder(run: GroupRun, formerHolder: string): void {
    if (
      !this.local.spec.fence || this.required || this.peers.isMutuallyReachable(formerHolder) ||
      this.peers.left(formerHolder)
    ) return;
    this.#fence(formerHolder, 0, { kind: "carried-and-silent", group: run.name });
  }

  /** Lets an active server fence a silent peer before that peer can fence it. */
  fencePreemptively(): void {
    if (!this.contested) return;
    for (const run of this.groups) {
      if (run.phase !== "online") continue;
      for (const server of run.spec.servers) {
        if (server === this.local.me || this.isConfirmedOff(server) || !this.#isSilent(server)) continue;
        // A peer whose packets are merely unusable sees that this server is up too, and does not fence it.
        if (!this.peers.everHeard(server) || this.unusablePackets.view(server)) continue;
        if (this.#isConnecting(server)) continue;
        this.#fence(server, 0, { kind: "might-fence", server: this.local.me, group: run.name });
      }
    }
  }

  /** Returns when an attempt is due if nothing happens before. */
  wakeMs(): number {
    let wakeMs = Infinity;
    for (const { nextMs, attemptOrderedMs } of this.state.targets.values()) {
      if (attemptOrderedMs === null && nextMs > this.local.nowMs) wakeMs = Math.min(wakeMs, nextMs);
    }
    return wakeMs;
  }

  /** Handles the result of an attempt. */
  handleResult({ type: _type, server, request, stopped, ...result }: Extract<Event, { type: "fenced" }>): void {
    const target = this.state.targets.get(server);
    // Only the attempt that is in flight counts.
    if (!target || target.attemptOrderedMs === null || target.request !== request) return;
    target.attemptOrderedMs = null;
    target.said = result.message;
    // The server may have been stopped and started again, so a late answer proves nothing about now.
    if (stopped && target.heard) {
      this.state.targets.delete(server);
      return;
    }
    if (stopped) {
      target.stoppedMs = this.local.nowMs;
      target.failures = 0;
      this.local.urgent = true;
      this.local.log(info({ kind: "fence-confirmed", peer: server, message: result.message }));
      return;
    }
    this.#recordFailure(target);
    this.local.log(error({ kind: "fence-unconfirmed", peer: server, failure: result }));
  }

  /**
   * Handles an operator's confirmation that a server is off. Returns why it is rejected; undefined if it is accepted.
   * `isNeededElsewhere`: another component waits for this confirmation.
   */
  confirm(server: string, by: string, isNeededElsewhere = false): Why | undefined {
    if (!this.local.others.includes(server)) return { kind: "no-server", server, servers: this.local.others };
    if (this.peers.isReachable(server)) {
      return { kind: "not-off", server, heardAgoMs: this.peers.sinceLastHeartbeatMs(server) };
    }
    const isNeededByVoter = this.voter.confirmOff(server);
    const isNeeded = this.unusablePackets.confirmOff(server) || isNeededByVoter || this.local.pins.isPinned(server) ||
      isNeededElsewhere;
    if (this.local.spec.fence) {
      const target = this.#target(server);
      target.attemptOrderedMs = null;
      target.stoppedMs = this.local.nowMs;
      target.said = { kind: "confirmed-by", by };
    } else if (!isNeeded) {
      return this.voter.awaitedServers().includes(server)
        ? { kind: "off-is-not-enough", server }
        : { kind: "nothing-waits" };
    }
    this.local.urgent = true;
    this.local.log(warning({ kind: "fence-confirmed-by", peer: server, by }));
    return undefined;
  }

  /** Notes that a server is off for certain, because EC2 has terminated its instance. */
  markTerminated(server: string, instance: string): void {
    if (!this.isConfirmedOff(server)) this.local.log(info({ kind: "terminated", peer: server, instance }));
    const said: Why = { kind: "instance-terminated", instance };
    Object.assign(this.#target(server), { attemptOrderedMs: null, stoppedMs: this.local.nowMs, failures: 0, said });
    this.local.urgent = true;
  }

  /** Returns the servers that count as off only because EC2 reports them as terminated. */
  terminatedServers(): string[] {
    return [...this.state.targets].filter(([, { said }]) => isTermination(said)).map(([server]) => server);
  }

  /** Notes that a server is alive, which voids any confirmation that it is off. */
  markAlive(server: string): void {
    const target = this.state.targets.get(server);
    if (target && target.attemptOrderedMs === null) this.state.targets.delete(server);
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
   * Returns whether the server was confirmed off recently enough to rely on. Somebody may have started it again since.
   */
  #isRecentlyConfirmedOff(server: string): boolean {
    const stoppedMs = this.state.targets.get(server)?.stoppedMs ?? -Infinity;
    return this.local.nowMs - stoppedMs < this.local.spec.timing.detectionMs;
  }

  /**
   * Returns whether a new agent of the server has only just sent its first heartbeats, which count after a round trip.
   * Waiting for that risks no split brain, because that agent must fence this server before it takes over.
   */
  #isConnecting(server: string): boolean {
    const { leaseMs } = this.local.spec.timing;
    const heartbeats = this.peers.unverifiedHeartbeats(server, leaseMs);
    return heartbeats !== undefined && this.local.nowMs - heartbeats.sinceMs < leaseMs / 2;
  }

  #isSilent(server: string): boolean {
    return !this.peers.left(server) && this.peers.silentMs(server) >= this.local.spec.timing.detectionMs;
  }

  /**
   * Returns how long this server waits before it fences `server`, so that peers can finish booting, and those with a
   * head start can fence first.
   */
  #delayMs(server: string): number {
    const graceMs = this.peers.everHeard(server) ? 0 : this.peers.bornMs(server) + BOOT_GRACE_MS - this.local.nowMs;
    const { headStartMs = HEAD_START_MS } = this.local.spec.fence!;
    return graceMs > 0 ? graceMs + BOOT_HEAD_START_MS * this.#serversAhead() : headStartMs * this.#serversAhead();
  }

  /** Returns how many servers may be about to fence as well and go before this one. */
  #serversAhead(): number {
    if (!this.contested) return 0;
    const { servers } = this.local.spec;
    const runsGroup = this.#runsAnyGroup(this.local.me);
    const myIndex = servers.indexOf(this.local.me);
    return servers.filter((server, index) => {
      if (server === this.local.me || this.isConfirmedOff(server)) return false;
      return this.#runsAnyGroup(server) === runsGroup ? index < myIndex : !runsGroup;
    }).length;
  }

  /** Returns whether the server runs any group, as far as is known. */
  #runsAnyGroup(server: string): boolean {
    if (server === this.local.me) return this.groups.some(({ active }) => active);
    return this.groups.some(({ name }) => isUpOrStarting(this.peers.groupReport(server, name)?.status));
  }

  #target(server: string): FenceTarget {
    const known = this.state.targets.get(server);
    if (known) return known;
    const target = newTarget();
    this.state.targets.set(server, target);
    return target;
  }

  /**
   * Orders an attempt if one is due. The first is due after `delayMs`, provided that this is called all that time: a
   * gap of more than one lease time begins the delay again.
   */
  #fence(server: string, delayMs: number, why: Why): void {
    const { nowMs, pins } = this.local;
    if (pins.frozenGroupOn(server) !== undefined) return;
    if (pins.isRestarting(server)) return;
    const target = this.#target(server);
    const { leaseMs } = this.local.spec.timing;
    // After a thaw, the server gets time to boot and to start its agent, because the group may still be running there.
    const graceMs = pins.hasFreeze(server) ? BOOT_GRACE_MS : 0;
    if (nowMs - target.wantedMs > leaseMs) target.nextMs = Math.max(target.nextMs, nowMs + Math.max(delayMs, graceMs));
    target.wantedMs = nowMs;
    if (target.attemptOrderedMs !== null || nowMs < target.nextMs) return;
    if (this.local.noPower) return this.#logWithheld(server, target, why);
    target.attemptOrderedMs = nowMs;
    target.heard = false;
    target.request = ++this.state.requests;
    this.local.log(warning({ kind: "fencing", me: this.local.me, peer: server, why }));
    this.local.issueCommand({ do: "fence", server, request: target.request });
  }

  /**
   * Logs the attempt instead of making it (`--no-power`), with exponential backoff, because this may continue for
   * hours.
   */
  #logWithheld(server: string, target: FenceTarget, why: Why): void {
    const { me } = this.local;
    this.#recordFailure(target);
    target.said = { kind: "confirm-by-hand", me, server };
    // Only the 1st, 2nd, 4th, 8th... attempt is logged.
    if (!Number.isInteger(Math.log2(target.failures))) return;
    this.local.log(error({ kind: "fencing-withheld", me, peer: server, why }));
  }

  #recordFailure(target: FenceTarget): void {
    target.failures += 1;
    target.nextMs = this.local.nowMs +
      Math.min(MAX_FENCE_RETRY_DELAY_MS, FENCE_RETRY_DELAY_MS * 2 ** Math.min(10, target.failures - 1));
  }

  #progress(server: string): FenceWait {
    const target = this.#target(server);
    if (target.attemptOrderedMs !== null) {
      return { server, kind: "stopping", forMs: Math.floor(this.local.nowMs - target.attemptOrderedMs) };
    }
    const inMs = Math.max(0, Math.ceil(target.nextMs - this.local.nowMs));
    if (target.failures > 0) return { server, kind: "failed", said: target.said, inMs };
    return { server, kind: "due", inMs };
  }
}
