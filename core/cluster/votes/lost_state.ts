/**
 * The rule for a voter without stored state: at its first start, or after the loss of its disk. It abstains until it
 * can no longer be missing anything that still matters.
 *
 * ## The rule
 *
 * Such a voter B first waits for a heartbeat from every other server, and adopts the latest vote records and all *pins*
 * (records that reserve a group for one server, `freeze/pins.ts`) in them. With a tie-breaker, an operator's
 * confirmation that a server is off (`baton confirm-stopped`) replaces that server's heartbeat.
 *
 * ## Why nothing is missing then
 *
 * - **A vote that helped a server to win a majority.** Another voter of that majority knows the winner, and B has its
 *   heartbeat. Without that heartbeat, B could help two servers to win the same epoch, and the others would trust the
 *   first holder of that epoch when it returns. A later claim that never won does not hide that winner (`recoverRecord`
 *   in `vote_record.ts`).
 * - **A tie-breaker** records no votes. So with one, the holder may be the only server that knows that it runs the
 *   group. Either B has its heartbeat, or it was off at some time after B's loss, and its groups went down with it.
 * - **A pin.** Its holder A is silent for as long as its agent is down, so silence proves nothing, however long it
 *   lasts. With two servers and a tie-breaker, only A still has the pin after B's loss. B gets the group only when it
 *   has A's heartbeat, and so the pin, or when A was off. If A was off, it must boot again, and then stops what is left
 *   of the group instead of adopting it.
 *
 * A **fence** can't replace the operator. It would have to power off a machine about which B knows nothing, and with it
 * any frozen group that runs there. B does not even try, because only a server that would win fences others.
 *
 * Without a tie-breaker, an operator's confirmation is not enough. Epochs are then unique only because any two
 * majorities share a vote that has kept its state, and a server that is off may know of a later epoch.
 *
 * ## The cost
 *
 * One server of a new cluster does not run groups alone until an operator has confirmed that the others are off. The
 * same holds if one server is gone and the other has lost its disk. This takes two failures or a new cluster, and an
 * operator is at hand in both cases. The alternative would be to refuse a freeze wherever one lost disk could erase it.
 * That would deny maintenance without downtime to every cluster of two servers with a tie-breaker, at all times.
 *
 * @module
 */
import type { LocalContext } from "../local_context.ts";

/**
 * Returns the servers whose heartbeat a voter without stored state still needs. It has those of `received`, and needs
 * none from the servers that an operator has confirmed to be off (`vouched`).
 */
export function awaitedServers({ others, durable }: LocalContext, received: ReadonlySet<string>): string[] {
  return others.filter((server) => !received.has(server) && durable.vouched?.includes(server) !== true);
}

/** Records an operator's confirmation that `server` is off. Returns false if that does not help here. */
export function recordConfirmedOff(server: string, local: LocalContext, received: ReadonlySet<string>): boolean {
  if (!local.spec.tieBreaker || !awaitedServers(local, received).includes(server)) return false;
  local.durable.vouched = [...local.durable.vouched ?? [], server];
  local.markDirty();
  return true;
}
