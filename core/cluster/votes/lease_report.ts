/**
 * Explains why a lease has not been renewed: which votes have confirmed nothing recently, and why.
 *
 * @module
 */
import type { AbsenceReasons } from "./absence_reasons.ts";
import type { ExternalVote } from "./external_vote.ts";
import type { Leases } from "./lease.ts";
import type { Lease } from "./lease_record.ts";
import type { LocalContext } from "../local_context.ts";
import { effectiveVoteRecord } from "../protocol/message.ts";
import type { Peers } from "../protocol/peers.ts";
import type { Condition, Why } from "../reasons/why.ts";

/** Explains the leases of one server. */
export class LeaseReport {
  constructor(
    private readonly local: LocalContext,
    private readonly peers: Peers,
    private readonly externalVote: ExternalVote,
    private readonly leases: Leases,
    private readonly absenceReasons: AbsenceReasons,
  ) {}

  /** Returns when a majority last confirmed the lease, and why the other votes are missing. */
  explain(lease: Lease | null): Why {
    const { totalVotes: total, majority: needed } = this.local;
    const confirmedMs = lease === null ? -Infinity : this.leases.majority(lease).confirmedMs;
    if (lease === null || confirmedMs === -Infinity) return { kind: "never-confirmed", needed, total };
    const absent = this.local.others
      .filter((server) => this.leases.confirmedMs(lease, server) <= confirmedMs)
      .map((server): Why => ({ kind: "server", server, is: this.#whyNotConfirming(server, lease) }));
    const external = this.externalVote.whyNotConfirming(lease, confirmedMs);
    if (external !== undefined) absent.push(external);
    const agoMs = Math.round(this.local.nowMs - confirmedMs);
    return { kind: "last-confirmed", needed, total, agoMs, limitMs: lease.timing.leaseMs, absent };
  }

  /** Returns why `server` has not confirmed a later heartbeat. */
  #whyNotConfirming(server: string, lease: Lease): Condition {
    const missesHeartbeats = this.peers.missesOurHeartbeats(server, this.leases.confirmedMs(lease, server));
    if (missesHeartbeats && !this.peers.keepsAcknowledging(server)) return { kind: "deaf", whom: this.local.me };
    const report = this.peers.isReachable(server) ? this.peers.groupReport(server, lease.group) : undefined;
    const { epoch = 0, holder = null } = report === undefined ? {} : effectiveVoteRecord(report);
    if (holder !== null && (holder !== this.local.me || epoch !== lease.epoch)) {
      return { kind: "promised", epoch, holder, asked: lease.epoch };
    }
    if (!missesHeartbeats) return this.absenceReasons.of(server);
    return { kind: "confirms-late", agoMs: Math.round(this.local.nowMs - this.peers.confirmedMs(server)) };
  }
}
