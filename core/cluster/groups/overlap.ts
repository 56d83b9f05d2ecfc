/**
 * The parts of a start that overlap. Resources start one at a time, with four exceptions that shorten an outage:
 *
 * - **Preactivation.** The part of an address's start that clients can't see, such as a probe or a route, runs while
 *   the resources ahead of it start.
 * - **An early probe.** The next server probes for an address as soon as the old one has removed it, while the old one
 *   still stops its service.
 * - **A kept address.** The restart of a resource closes the addresses after it, and opens them again without that part.
 * - **An unfinished start.** A service that already listens is checked while its start job still runs. The next
 *   resources don't wait for the job, but the group does.
 *
 * ## Why they are safe
 *
 * 1. An address still opens only by its own order, after the resources ahead of it have passed their checks.
 * 2. A preactivation comes with the order to start a resource, so the group has a lease and `raised` is above zero. Each
 *    change in the cloud checks that lease again when it is sent.
 * 3. A preactivation leaves nothing on this machine, and the next active server replaces its route. So no stop has to
 *    undo it. The stop of the first resource, which the release follows, waits for its open changes.
 * 4. It begins only after all storage ahead of the address is up. A server that wins by a weak vote, and can't get the
 *    data, therefore takes no client from the server that has it.
 * 5. An address is kept only within one restart under one lease, so no other server has had it meanwhile.
 * 6. The group stays in the phase `activating` until all starts have finished. Self-fencing treats it like any start.
 * 7. A probe only asks the network, so it needs no lease. No decision about a group depends on `handsOver`.
 *
 * @module
 */
import type { ResourceSpec } from "../spec.ts";
import type { GroupState } from "./group_state.ts";

/** Returns the addresses to preactivate while the latest raised resource starts. */
export function toPreactivate(
  resources: readonly ResourceSpec[],
  { raised, ceiling, kept }: Pick<GroupState, "raised" | "ceiling" | "kept">,
): string[] {
  return resources.slice(raised, ceiling)
    .filter(({ name, preactivatedFrom = Infinity }) => preactivatedFrom < raised && !kept.includes(name))
    .map(({ name }) => name);
}

/** Returns whether a group is about to be released, and has removed the addresses that the next server probes. */
export function handsOver(
  resources: readonly ResourceSpec[],
  { phase, raised, floor, again }: Pick<GroupState, "phase" | "raised" | "floor" | "again">,
): boolean {
  return phase === "deactivating" && floor === 0 && !again &&
    resources.findIndex(({ preactivatedFrom }) => preactivatedFrom === 0) >= raised;
}
