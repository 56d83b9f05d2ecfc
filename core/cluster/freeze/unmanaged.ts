/**
 * Leaves a frozen group that is down on its server, as after a reboot, to the operator. While the group is *unmanaged*,
 * its services may be started by hand there, and no agent stops them.
 *
 * ## Why they run on no other server meanwhile
 *
 * 1. A confirmed pin excludes all other servers (`pins.ts`). But while the machine was off, a fence or an operator may
 *    have ended it. So a pin of an earlier boot counts only once a majority reports it as still in force. A server that
 *    has won the group since has passed the end of the pin to a majority, and two majorities share a vote.
 * 2. A pin that was recovered after a disk loss may never have been confirmed. So its votes must also name this server
 *    as the latest holder, as for a confirmation.
 * 3. The pin then records this boot, so that later agents of the same boot need no majority and run no cleanup.
 * 4. A thaw first repeats the startup cleanup, and the pin ends only after that has succeeded. The cleanup also follows
 *    if this server learns that its pin was ended. Until then, a cleanup that fails needs no power action.
 *
 * @module
 */
import type { GroupRun } from "../groups/group.ts";
import type { LocalContext } from "../local_context.ts";
import { isFreeze, UNMANAGED_BOOT } from "./pin.ts";
import type { PinVotes } from "./pin_votes.ts";

/** Returns whether the pin under which the group was left to the operator during this boot is still in force. */
export function hasUnmanagedPin({ me, boot, pins }: LocalContext, group: string): boolean {
  const pin = pins.of(group, me);
  return isFreeze(pin) && pin.boot === `${UNMANAGED_BOOT}${boot}`;
}

/** Returns whether the group is frozen here, and was left to the operator during this boot. */
export function isLeftToOperator(local: LocalContext, group: string): boolean {
  return hasUnmanagedPin(local, group) && local.pins.isFreezeRequested(group);
}

/** Leaves a group that is down here to the operator, or takes it back. */
export function updateUnmanaged(run: GroupRun, local: LocalContext, pinVotes: PinVotes): void {
  const { me, boot, pins } = local;
  if (run.isUnmanaged) {
    if (!isLeftToOperator(local, run.name)) run.repeatStartupCleanup();
    return;
  }
  const pin = pins.of(run.name, me);
  if (boot === undefined || pin.boot === undefined || !isFreeze(pin) || !pins.isFreezeRequested(run.name)) return;
  if (pin.boot !== boot && !pinVotes.isStillInForce(run.name, pin)) return;
  pins.confirm(run.name, `${UNMANAGED_BOOT}${boot}`);
  run.leaveToOperator();
}
