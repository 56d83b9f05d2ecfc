/**
 * The parts of a group's start that overlap. Resources start one at a time, with four exceptions that shorten an
 * outage:
 *
 * - **Preactivation.** The part of an address's start that clients can't see, such as a probe or a route, runs while
 *   the resources ahead of it start.
 * - **An early probe.** The next server probes for an address as soon as the old server has removed it, while the old
 *   one is still stopping its service.
 * - **A kept address.** The restart of a resource closes the addresses that follow it, and reopens them without
 *   repeating their preactivation.
 * - **An unfinished start.** A service that already listens is checked while its start job still runs. The next
 *   resources don't wait for the job, but the group does. Clients compete with the job from then on, so its timeout is
 *   extended while the check finds the service alive.
 *
 * ## Why they are safe
 *
 * 1. An address still opens only on its own start command, after the resources ahead of it have passed their checks.
 * 2. A preactivation is part of the command to start a resource, so the group has a lease and `raised` (the number of
 *    resources that may be active) is above zero. Each cloud API change checks that lease again when it is sent.
 * 3. A preactivation leaves nothing on this machine, and the next active server replaces its route. So no stop has to
 *    undo it. The stop of the first resource, which precedes the release, waits for its outstanding changes.
 * 4. A preactivation begins only after all storage ahead of the address is up. A server that wins with a tie-breaker's
 *    weak vote but can't get the data therefore takes no client from the server that has the data.
 * 5. An address is kept only within one restart under one lease, so no other server has had it meanwhile.
 * 6. The group stays in the phase `activating` until all starts have finished. Self-fencing treats it like any start,
 *    and does not depend on the start's timeout.
 * 7. A probe only queries the network, so it needs no lease. No decision about a group depends on `handsOver`.
 *
 * @module
 */
import type { ResourceSpec } from "../spec.ts";
import type { GroupState } from "./group_state.ts";

/**
 * Returns the addresses to preactivate while the resource at index `raised - 1` starts. The start ends before the index
 * `ceiling`, and `kept` are the kept addresses.
 */
export function toPreactivate(
  resources: readonly ResourceSpec[],
  { raised, ceiling, kept }: Pick<GroupState, "raised" | "ceiling" | "kept">,
): string[] {
  return resources.slice(raised, ceiling)
    .filter(({ name, preactivatedFrom = Infinity }) => preactivatedFrom < raised && !kept.includes(name))
    .map(({ name }) => name);
}

/**
 * Returns whether a group is about to be released, and has removed the addresses that the next server probes. `floor`
 * is the index down to which it stops, and `again` is true if it then restarts here.
 */
export function handsOver(
  resources: readonly ResourceSpec[],
  { phase, raised, floor, again }: Pick<GroupState, "phase" | "raised" | "floor" | "again">,
): boolean {
  return phase === "deactivating" && floor === 0 && !again &&
    resources.findIndex(({ preactivatedFrom }) => preactivatedFrom === 0) >= raised;
}
