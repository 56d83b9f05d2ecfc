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
    return { kind: "silent", forMs: Math.round(this.peers.sinceLastHeartbeatMs(server)) };
  }
}
