/**
 * EC2's word that the instance of a silent server is terminated. It counts as the confirmation of a fence, so nobody has
 * to stop that server, or to type `baton confirm-stopped`.
 *
 * ## Why a read is proof here
 *
 * A read of EC2 may be old. But `terminated` is final, so an old one is still true. `stopped` is not final, and is no
 * proof (`plugins/aws-stop/stopping.ts`). What remains is to be sure whose instance it was:
 *
 * 1. The server has named the instance itself, in the latest heartbeat that was admitted here. An incarnation runs on one
 *    instance, so that incarnation has ended. The word is ignored once another incarnation has been heard, or knocks.
 * 2. A successor on another instance may run unheard. But so may a server that somebody starts after a fence has stopped
 *    it, and `fencing.ts` allows for that: the successor carries nothing before it has heard or stopped this server, or
 *    has sound votes.
 * 3. With sound votes a successor may have frozen a group, and its pin may have come here through another vote. So the
 *    word is ignored, or withdrawn, as soon as the server has a pin that its own last heartbeat did not have.
 * 4. A vote that has moved here may have confirmed a successor's lease, so its promises last in full (`voter.ts`).
 *
 * ## What it does not do
 *
 * The voters still wait for the detection time. A call to EC2 that the server sent in its last moment may take effect
 * until its lease ends, and would undo that of the next carrier. A frozen group stays where it is until its thaw.
 *
 * @module
 */
import type { Event } from "../events.ts";
import { isOn } from "../freeze/pin.ts";
import type { Local } from "../local.ts";
import type { AdmittedHeartbeat } from "../protocol/message.ts";
import type { Peers } from "../protocol/peers.ts";
import type { Presence } from "../protocol/presence.ts";
import type { Fencing } from "./fencing.ts";

/** The terminations of the instances of other servers. */
export class Terminations {
  constructor(
    private readonly local: Local,
    private readonly peers: Peers,
    private readonly presence: Presence,
    private readonly fencing: Fencing,
  ) {}

  /** Takes EC2's word as proof that the server is off, or ignores it. */
  receive({ server, incarnation, instance }: Extract<Event, { type: "terminated" }>): void {
    const last = this.peers.heartbeat(server);
    if (last?.incarnation !== incarnation || this.peers.fresh(server)) return;
    if (!this.#hasSuccessor(last)) this.fencing.terminated(server, instance);
  }

  /** Runs before the decisions of each step, and withdraws a word that a successor has overtaken. */
  watch(): void {
    for (const server of this.fencing.terminatedServers()) {
      const last = this.peers.heartbeat(server);
      if (!last || this.#hasSuccessor(last)) this.fencing.heard(server);
    }
  }

  #hasSuccessor({ from, groups }: AdmittedHeartbeat): boolean {
    const { pins, spec } = this.local;
    if (this.peers.knocking(from, spec.timing.detectionMs) || this.presence.there(from)) return true;
    return spec.groups.some(({ name }) => {
      const pin = pins.of(name, from);
      return isOn(pin) && pin.number !== groups[name]?.pins?.[from]?.number;
    });
  }
}
