/**
 * Determines whether a majority of the votes has stored the end of a freeze. Until then, the loss of the active server
 * could leave the others with its pin (`pins.ts`), and so without failover. Only `baton thaw` waits for this.
 *
 * @module
 */
import type { LocalContext } from "../local_context.ts";
import type { Peers } from "../protocol/peers.ts";
import type { Fencing } from "../stopping/fencing.ts";
import type { TieBreaker } from "../votes/tie_breaker.ts";
import type { WriteQuorum } from "../votes/write_quorum.ts";
import { isInForce, NO_PIN } from "./pin.ts";

/** The components that know the votes. */
interface ThawParts {
  local: LocalContext;
  peers: Peers;
  written: WriteQuorum;
  fencing: Fencing;
  tieBreaker: TieBreaker;
}

/**
 * Returns whether a majority is known to have stored the end of each pin that has ended here. A fence or a tie-breaker
 * stores nothing, so it counts only in place of an unreachable server, for which a thaw could otherwise wait forever.
 */
export function isThawStored({ local, peers, written, fencing, tieBreaker }: ThawParts, group: string): boolean {
  const ended = Object.entries(local.durable.pins[group] ?? {}).filter(([, pin]) => !isInForce(pin));
  if (ended.length === 0) return true;
  const votes = written.reachableVotesWith(
    group,
    (pins) => ended.every(([server, { number }]) => (pins[server] ?? NO_PIN).number >= number),
  );
  const lacking = local.others.filter((server) => !votes.includes(server));
  const fenced = fencing.dispensableVoters().filter((server) => lacking.includes(server) && !peers.isReachable(server));
  // It must have responded well after the others fell silent. Otherwise this server may be the one that is cut off.
  const silentMs = local.nowMs - tieBreaker.confirmedMs + local.spec.timing.leaseMs;
  const hasTieBreaker = local.spec.tieBreaker && lacking.length > 0 &&
    lacking.every((server) => peers.sinceLastHeartbeatMs(server) > silentMs);
  return votes.length + fenced.length + (hasTieBreaker ? 1 : 0) >= local.majority;
}
