/**
 * Determines the two facts on which a final action, such as a shutdown, depends: whether another server could run the
 * groups, and whether a majority still confirms this server, so that it may stay on.
 *
 * @module
 */
import type { CandidateServers } from "../groups/candidate_servers.ts";
import type { GroupRun } from "../groups/group.ts";
import type { Intents } from "../groups/intents.ts";
import type { LocalContext } from "../local_context.ts";
import { blockingObstacle } from "../protocol/obstacle.ts";
import type { Peers } from "../protocol/peers.ts";
import type { Why } from "../reasons/why.ts";
import type { Fencing } from "../stopping/fencing.ts";
import type { TakeoverStatus } from "../stopping/last_resort.ts";
import type { Leases } from "../votes/lease.ts";

/** This server's knowledge of standbys that could take over, and of the votes that still back it. */
export class TakeoverAssessment {
  constructor(
    private readonly local: LocalContext,
    private readonly peers: Peers,
    private readonly candidateServers: CandidateServers,
    private readonly groups: readonly GroupRun[],
    private readonly leases: Leases,
    private readonly intents: Intents,
    private readonly fencing: Fencing,
  ) {}

  /**
   * Returns why no other server would serve the group after this one has released it, or has been powered off;
   * undefined if one would.
   */
  whyNoTakeover(run: GroupRun, after: "release" | "power-off"): Why | undefined {
    const { me } = this.local, { name, spec } = run;
    const intent = this.intents.of(name);
    if (!intent.run) return { kind: "stopped", by: intent.by };
    if (spec.failover === "manual" && intent.version <= this.intents.served(name)) return { kind: "manual-failover" };
    const standbys = this.#standbys(run);
    if (standbys.length === 0) return { kind: "no-other-could", groups: [name] };
    if (after === "power-off" && !standbys.some((server) => this.#keepsQuorum(server))) {
      return { kind: "vote-needed", server: me };
    }
    const missing = this.groups.find((other) =>
      spec.startAfter?.some(({ group, sameServer }) => group === other.name && !sameServer) &&
      !this.#isAvailable(other, after)
    );
    return missing && { kind: "needs-group", group: missing.name, lostWith: missing.active ? me : null };
  }

  /** Returns the other servers that are ready for the group, and against which nothing is known. */
  #standbys(run: GroupRun): string[] {
    const { me, data } = this.local;
    return this.candidateServers.of(run).filter(({ server, ready }) =>
      server !== me && ready && this.#stays(server) &&
      !blockingObstacle(this.candidateServers.obstacles(server), run.name) &&
      // The active server is the first to know that a replica has missed writes.
      !data.whyBehind(run.name, server, this.peers.groupReport(server, run.name)?.copy)
    ).map(({ server }) => server);
  }

  #stays(server: string): boolean {
    return this.peers.isReachable(server) && !this.peers.left(server) && !this.peers.heartbeat(server)?.leaving;
  }

  /** Returns whether a standby has a majority without this server, which hands no vote over before a power action. */
  #keepsQuorum(standby: string): boolean {
    const votes = this.local.others.filter((server) => this.#stays(server))
      .flatMap((server) => this.peers.heartbeat(server)?.votes ?? []);
    const hasFurtherVote = this.fencing.countsVotes || this.peers.heartbeat(standby)?.third;
    return new Set(votes).size + (hasFurtherVote ? 1 : 0) >= this.local.majority;
  }

  /** Returns whether a group in `startAfter` would be online. The configuration rules out cycles. */
  #isAvailable(run: GroupRun, after: "release" | "power-off"): boolean {
    const server = this.local.pins.holder(run.name) ?? this.candidateServers.onlineServer(run);
    if (server !== undefined && (server !== this.local.me || after === "release")) return true;
    return run.active && !run.blocked && this.whyNoTakeover(run, after) === undefined;
  }

  /**
   * Returns why no other server could run `group`, or by default the groups that are active here; undefined if one
   * could.
   */
  whyLastServer(group?: string): Why | undefined {
    const { me, others } = this.local;
    const groups = this.groups.filter(({ name, active }) => group === undefined ? active : name === group);
    if (groups.length === 0) {
      const isAnyPeerUp = others.some((server) => this.peers.isReachable(server) && !this.peers.left(server));
      return isAnyPeerUp ? undefined : { kind: "no-other-runs" };
    }
    const withoutStandby = groups.filter((run) =>
      !this.candidateServers.of(run).some(({ server, alive, ready }) => server !== me && alive && ready)
    );
    return withoutStandby.length === 0
      ? undefined
      : { kind: "no-other-could", groups: withoutStandby.map(({ name }) => name) };
  }

  /** Returns both facts for a group whose lease has ended (`last_resort.ts`). */
  statusOf(run: GroupRun): TakeoverStatus {
    return {
      confirmedUntilMs: this.leases.renewedUntilMs(run.lease),
      isStandbyReady: this.whyLastServer(run.name) === undefined,
    };
  }

  /**
   * Like `statusOf`, but a server that last reported itself ready counts as ready until the detection time has passed,
   * because a slow server receives its heartbeats late.
   */
  lenientStatusOf(run: GroupRun): TakeoverStatus {
    const { peers, local: { spec: { timing } } } = this;
    const status = this.statusOf(run);
    const wasReady = (server: string) =>
      peers.sinceLastHeartbeatMs(server) < timing.detectionMs && !peers.left(server) &&
      peers.groupReport(server, run.name)?.ready === true;
    return { ...status, isStandbyReady: status.isStandbyReady || run.spec.servers.some(wasReady) };
  }

  /** Returns whether another server may be running the group, or may take it over, as far as is known here. */
  mayRunElsewhere(run: GroupRun): boolean {
    const isUnreachable = (server: string) => !this.peers.isReachable(server) && !this.peers.left(server);
    return this.whyLastServer(run.name) === undefined ||
      run.spec.servers.some((server) => server !== this.local.me && isUnreachable(server));
  }
}
