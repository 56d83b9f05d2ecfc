/**
 * Explains why another server is absent from the cluster, for use in log entries and in the status.
 *
 * @module
 */
import type { Peers } from "../protocol/peers.ts";
import type { Condition } from "../reasons/why.ts";
import type { Fencing } from "../stopping/fencing.ts";

/** The reasons why servers are absent. */
export class AbsenceReasons {
  constructor(private readonly peers: Peers, private readonly fencing: Fencing) {}

  /** Returns why `server` is absent. */
  of(server: string): Condition {
    if (this.peers.left(server)) return { kind: "left" };
    if (this.fencing.isConfirmedOff(server)) return { kind: "off" };
    if (this.peers.died(server)) return { kind: "died" };
    if (!this.peers.everHeard(server)) return { kind: "unheard" };
    // A server that has abandoned a group on a hung disk is still heard (`recovery/hung_disk.ts`).
    const reports = this.peers.isReachable(server) ? Object.values(this.peers.heartbeat(server)?.groups ?? {}) : [];
    const hang = reports.find(({ waives, slow }) => waives && slow?.kind === "disk-waits")?.slow;
    return hang ?? { kind: "silent", forMs: Math.round(this.peers.sinceLastHeartbeatMs(server)) };
  }
}
