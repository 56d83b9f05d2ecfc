/**
 * Determines the two facts on which a final action, such as a shutdown, depends: whether another server could run the
 * groups, and whether a majority still confirms this server, so that it may stay on.
 *
 * @module
 */
import type { CandidateServers } from "../groups/candidate_servers.ts";
import type { GroupRun } from "../groups/group.ts";
import type { LocalContext } from "../local_context.ts";
import type { Peers } from "../protocol/peers.ts";
import type { Why } from "../reasons/why.ts";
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
  ) {}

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
