/** The status of a group or a resource on one server, in the terms of NEC's EXPRESSCLUSTER guide. */
export type GroupStatus =
  | "online"
  | "offline"
  | "online-pending"
  | "offline-pending"
  | "online-failure"
  | "offline-failure";

/** Returns whether something may be active where a group has this status. */
export function mayBeActive(status: GroupStatus): boolean {
  return status !== "offline" && status !== "online-failure";
}

/** Returns whether a group with this status is up, or on its way up. */
export function isUpOrStarting(status: GroupStatus | undefined): boolean {
  return status === "online" || status === "online-pending";
}
