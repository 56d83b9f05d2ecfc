/**
 * Handles an operator's request to discard the writes that only a lost server's replica has, so that this server can
 * run a mirrored group. The request applies to one claim. It expires with any later data record (`replicas.ts`), and
 * when a server with a current replica becomes reachable.
 *
 * The operator agrees to lose the writes that the other server has now, but none that it might acknowledge later. So
 * the request is valid only while this server has enough votes to win the group. That rules out that the other server
 * runs it, even in maintenance mode (frozen). The request expires after one lease time without these votes, which is
 * less than the other server needs to continue alone. It would not suffice to let the request expire with a later
 * record: a tie-breaker keeps no records, and an active server that is already alone creates none. If both sides of a
 * partition may get enough votes, so that fencing decides (`fencing.contested`), an active server continues until it is
 * off. Then the other server must be reachable or confirmed off.
 *
 * @module
 */
import type { OperatorRequest } from "../events.ts";
import type { GroupRun } from "../groups/group.ts";
import { mayBeActive } from "../groups/status.ts";
import type { LocalContext } from "../local_context.ts";
import type { Peers } from "../protocol/peers.ts";
import type { UnusablePackets } from "../protocol/unusable_packets.ts";
import { warning } from "../reasons.ts";
import type { Why } from "../reasons/why.ts";
import type { Fencing } from "../stopping/fencing.ts";
import type { VoteCounter } from "../votes/vote_counter.ts";
import type { ReplicasState } from "./replicas.ts";
import { isLater } from "./data_record.ts";
import { lacksData } from "./replica_fitness.ts";

/** The pending requests to discard writes on this server. */
export class DiscardRequests {
  constructor(
    private readonly state: Pick<ReplicasState, "discards">,
    private readonly local: LocalContext,
    private readonly peers: Peers,
    private readonly unusablePackets: UnusablePackets,
    private readonly fencing: Fencing,
    private readonly voteCounter: VoteCounter,
  ) {}

  /** Returns the servers whose writes an operator has discarded for the next activation of the group. */
  of(group: string): string[] {
    const discard = this.state.discards.get(group);
    return discard === undefined ? [] : [discard.server];
  }

  /** Handles a request to discard writes. Returns why it is refused; undefined if it is accepted. */
  handleRequest(
    { group, server, by }: Extract<OperatorRequest, { op: "discard" }>,
    run: GroupRun | undefined,
  ): Why | undefined {
    const { me, spec } = this.local;
    if (!run) return { kind: "no-group", group, groups: spec.groups.map(({ name }) => name) };
    if (!run.spec.mirrored) return { kind: "not-mirrored", group };
    const { servers } = run.spec;
    if (server === me || !servers.includes(me) || !servers.includes(server)) {
      return { kind: "not-to-discard", group, server, servers: servers.filter((one) => one !== server) };
    }
    const activeServer = run.active ? me : this.#activeServer(run);
    if (activeServer !== undefined) return { kind: "discards-nothing", group, server: activeServer };
    const currentPeer = this.#currentPeer(run);
    if (currentPeer !== undefined) return { kind: "has-all-data", group, server: currentPeer };
    // A server whose packets arrive but are unusable may still run the group and acknowledge writes.
    const unusablePackets = this.unusablePackets.latestFrom(server);
    if (unusablePackets !== undefined) return { kind: "is-there", server, unclear: unusablePackets };
    const why = this.#whyNotConfirmedOff(server) ?? this.#whyPeerMayWrite(group);
    if (why !== undefined) return { kind: "may-still-write", server, why };
    const { epoch, generation } = this.local.data.of(group) ?? { epoch: 0, generation: 0 };
    this.state.discards.set(group, { server, epoch, generation, certainMs: this.local.nowMs });
    this.local.urgent = true;
    this.local.log(warning({ kind: "operator-discards", group, by, peer: server, me }));
    return undefined;
  }

  /** Runs in every step, and drops the requests that have expired. */
  expire(groups: readonly GroupRun[]): void {
    if (this.state.discards.size === 0) return;
    for (const run of groups) {
      const discard = this.state.discards.get(run.name);
      const record = this.local.data.of(run.name);
      if (discard === undefined) continue;
      if (run.phase !== "offline" || this.#whyPeerMayWrite(run.name) === undefined) {
        discard.certainMs = this.local.nowMs;
      }
      const isExpired = this.local.nowMs - discard.certainMs >= this.local.spec.timing.leaseMs;
      const isSuperseded = record !== undefined && isLater(record, discard);
      if (isSuperseded || isExpired || (run.phase === "offline" && this.#currentPeer(run) !== undefined)) {
        this.state.discards.delete(run.name);
      }
    }
  }

  /**
   * Returns why another server may still run the group and acknowledge writes; undefined if none can, or if it will be
   * fenced first.
   */
  #whyPeerMayWrite(group: string): Why | undefined {
    if (this.fencing.contested) return undefined;
    const { enough, missing } = this.voteCounter.agreement(group);
    return enough ? undefined : missing;
  }

  #whyNotConfirmedOff(server: string): Why | undefined {
    const isKnown = this.peers.isMutuallyReachable(server) || this.peers.left(server) ||
      this.fencing.isConfirmedOff(server);
    return this.fencing.contested && !isKnown ? { kind: "not-off-for-certain", server } : undefined;
  }

  #activeServer({ name, spec }: GroupRun): string | undefined {
    return spec.servers.find((server) => {
      const report = this.peers.isReachable(server) ? this.peers.groupReport(server, name) : undefined;
      return report !== undefined && mayBeActive(report.status);
    });
  }

  /** Returns a reachable peer whose replica is current. */
  #currentPeer({ name, spec }: GroupRun): string | undefined {
    const current = this.local.data.of(name)?.current ?? {};
    return spec.servers.find((server) => {
      const report = this.peers.isMutuallyReachable(server) && !this.peers.left(server)
        ? this.peers.groupReport(server, name)
        : undefined;
      if (report?.copy === undefined || current[server] !== report.copy.volume) return false;
      return report.ready || (report.why !== undefined && !lacksData(report.why));
    });
  }
}
