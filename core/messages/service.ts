import { measured } from "../base/durations.ts";
import type { Stray } from "../cluster/protocol/trouble.ts";
import type { ServiceJournalEvents } from "../cluster/reasons/service.ts";
import type { Formatters } from "./format.ts";

/** The journal messages about the state of a service, as its checks and probes report it. */
export const SERVICE_MESSAGES: Formatters<ServiceJournalEvents> = {
  "service-fails": ({ group, monitor, passedAgoMs }) =>
    `${group} is not serving: monitor ${monitor} has not passed ${
      passedAgoMs === null ? "since its start" : `for ${measured(passedAgoMs)}`
    }.`,
  "service-answers": ({ group, monitor, again, kept }) =>
    kept
      ? `Baton now suspects that monitor ${monitor} itself is faulty, rather than the service. ` +
        `It therefore no longer counts ${group} as down, although the monitor still fails.`
      : again
      ? `${group} is serving again: monitor ${monitor} no longer fails.`
      : `${group} has started responding to the checks of monitor ${monitor}.`,
  "stray": ({ group, resource, me, is }) =>
    `The resource "${resource}" is running on ${me}, although its group ${group} is offline there. ` +
    `To fix this, ${strayRemedy(resource, me, is ?? null)}.`,
  "maintenance-wait": ({ resource, work, limitMs }) =>
    `The resource "${resource}" seems to be restarting or upgrading outside Baton's control (${work}). ` +
    `Baton waits up to ${measured(limitMs)} for that to finish before it starts recovery.`,
  "maintenance-over": ({ resource, outcome, waitedMs }) =>
    ({
      back: `The resource "${resource}" is running again after ${measured(waitedMs)}; Baton did not have to intervene.`,
      failed: `The resource "${resource}" was being restarted or upgraded outside Baton's control. ` +
        `That work ended after ${measured(waitedMs)}, but the resource still fails its checks.`,
      timeout: `The resource "${resource}" is being restarted or upgraded outside Baton's control. Baton has waited ` +
        `${measured(waitedMs)} (\`maintenanceWait\`) for that to finish. ` +
        "From now on, failed checks trigger recovery again.",
      dropped: `Baton is no longer waiting for the restart or upgrade of the resource "${resource}" to finish, ` +
        "because the resource was stopped or paused, or its monitors were suspended.",
    })[outcome],
};

/** Returns how to stop a resource that runs on a server where it should not. */
export function strayRemedy(resource: string, server: string, is: Stray | null): string {
  switch (is?.kind) {
    case "unit":
      return `find what starts it on ${server} (a package, a socket, Wants=), and run there: ` +
        `systemctl disable --now ${is.name}`;
    case "service":
      return `stop the service ${is.name} on ${server}, and set its startup type to Manual`;
    case "address":
      return `remove ${is.name} from the network interfaces of ${server}, and from its network settings`;
    case "mount":
      return `unmount ${is.name} on ${server}, and make sure that nothing mounts it at boot`;
    default:
      return `stop ${resource} on ${server} manually, and find what started it`;
  }
}
