import type { RepairJournalEvents } from "../cluster/reasons/repair.ts";
import type { Formatters } from "./format.ts";

/** The journal messages about repairing a resource in place, without restarting it. */
export const REPAIR_MESSAGES: Formatters<RepairJournalEvents> = {
  "repaired": ({ resource, monitor, failure: { code, message } }) =>
    `${resource} was repaired in place after ${monitor} detected an error. (${code ? `${code} : ` : ""}${message})`,
  "repair-failed": ({ resource, monitor, failure }) =>
    `${resource} could not be repaired in place (${failure.message}). ` +
    `Baton continues with the normal recovery of monitor ${monitor}.`,
  "address-restored": ({ group, resource }) =>
    `The address ${resource} of the frozen group ${group} was removed from this server, and Baton has restored it.`,
  "address-not-restored": ({ group, resource, failure }) =>
    `The address ${resource} of the frozen group ${group} can't be restored (${failure.message}). Baton keeps trying.`,
};
