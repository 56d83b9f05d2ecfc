/**
 * Handles EC2's report that a silent server's instance is terminated. The report counts as successful fencing, so the
 * server need not be fenced, and no operator has to run `baton confirm-stopped`.
 *
 * ## Why a read is proof here
 *
 * A read from EC2 may be stale. But EC2's state `terminated` is final, so a stale report of it is still true. `stopped`
 * is not final, and is no proof (`plugins/aws-stop/stopping.ts`). It remains to be sure whose instance it was:
 *
 * 1. The server has named the instance itself, in the latest heartbeat that was accepted here. An incarnation runs on
 *    one instance, so that incarnation has ended. The report is ignored once a heartbeat of another incarnation has
 *    arrived, even one that is not accepted yet.
 * 2. A successor on another instance may be running, unreachable from here. But so may a server that somebody starts
 *    after it was fenced, and `fencing.ts` allows for that: the successor runs nothing until it has received this
 *    server's heartbeats, has fenced this server, or has strong votes.
 * 3. With strong votes, a successor may have frozen a group (put it in maintenance mode), and the record of that freeze
 *    (its pin) may have arrived here through another vote. So the report is ignored, or withdrawn, as soon as the
 *    server has a pin that its own last heartbeat did not have.
 * 4. A vote that was transferred here may have confirmed a successor's lease, so its promises last in full
 *    (`voter.ts`).
 *
 * ## What the report does not do
 *
 * The voters still wait for the detection time. A call to EC2 that the server sent in its last moment may take effect
 * until its lease ends, and would undo the call of the next active server. A frozen group stays where it is until it is
 * thawed.
 *
 * @module
 */
import type { Event } from "../events.ts";
import { isInForce } from "../freeze/pin.ts";
import type { LocalContext } from "../local_context.ts";
import type { AdmittedHeartbeat } from "../protocol/message.ts";
import type { Peers } from "../protocol/peers.ts";
import type { UnusablePackets } from "../protocol/unusable_packets.ts";
import type { Fencing } from "./fencing.ts";

/** The terminations of the instances of other servers. */
export class InstanceTerminations {
  constructor(
    private readonly local: LocalContext,
    private readonly peers: Peers,
    private readonly unusablePackets: UnusablePackets,
    private readonly fencing: Fencing,
  ) {}

  /** Accepts EC2's report as proof that the server is off, or ignores it. */
  receive({ server, incarnation, instance }: Extract<Event, { type: "terminated" }>): void {
    const last = this.peers.heartbeat(server);
    if (last?.incarnation !== incarnation || this.peers.isReachable(server)) return;
    if (!this.#hasSuccessor(last)) this.fencing.markTerminated(server, instance);
  }

  /**
   * Runs before the decisions of each step, and withdraws the report on a server that turns out to have a successor.
   */
  withdrawSuperseded(): void {
    for (const server of this.fencing.terminatedServers()) {
      const last = this.peers.heartbeat(server);
      if (!last || this.#hasSuccessor(last)) this.fencing.markAlive(server);
    }
  }

  #hasSuccessor({ from, groups }: AdmittedHeartbeat): boolean {
    const { pins, spec } = this.local;
    if (this.peers.unverifiedHeartbeats(from, spec.timing.detectionMs) || this.unusablePackets.latestFrom(from)) {
      return true;
    }
    return spec.groups.some(({ name }) => {
      const pin = pins.of(name, from);
      return isInForce(pin) && pin.number !== groups[name]?.pins?.[from]?.number;
    });
  }
}
