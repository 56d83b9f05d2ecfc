import { measured } from "../base/durations.ts";
import type { Stray } from "../cluster/protocol/trouble.ts";
import type { ServiceHappenings } from "../cluster/reasons/service.ts";
import type { Wording } from "./words.ts";

/** The sentences about what the checks and probes say of a service. */
export const SERVICE_SENTENCES: Wording<ServiceHappenings> = {
  "service-fails": ({ group, monitor, passedAgoMs }) =>
    `${group} does not serve: ${monitor} has not passed ${
      passedAgoMs === null ? "since its start" : `for ${measured(passedAgoMs)}`
    }.`,
  "service-answers": ({ group, monitor, again, kept }) =>
    kept
      ? `${group} counts as serving again, although ${monitor} still fails.`
      : again
      ? `${group} counts as serving again: ${monitor} no longer fails.`
      : `${group} has begun to answer ${monitor}.`,
  "stray": ({ group, resource, me, is }) =>
    `${resource} runs on ${me}, although ${group} is offline there. To do: ${strayRemedy(resource, me, is ?? null)}.`,
  "maintenance-wait": ({ resource, work, limitMs }) =>
    `Baton waits up to ${measured(limitMs)} before it recovers ${resource}: ${work}.`,
  "maintenance-over": ({ resource, outcome, waitedMs }) =>
    ({
      back: `${resource} is back after ${measured(waitedMs)}, without a recovery.`,
      failed: `The work on ${resource} has ended after ${measured(waitedMs)}, and it has not come back.`,
      timeout: `${resource} is not back after ${measured(waitedMs)} (maintenanceWait), so its failures count now.`,
      dropped: `Baton no longer waits for the work on ${resource}.`,
    })[outcome],
};

/** Returns how to end a resource that runs where it should not. */
export function strayRemedy(resource: string, server: string, is: Stray | null): string {
  switch (is?.kind) {
    case "unit":
      return `find what starts it on ${server} (a package, a socket, Wants=), and there: systemctl disable --now ${is.name}`;
    case "service":
      return `stop the service ${is.name} on ${server}, and set its startup type to Manual`;
    case "address":
      return `remove ${is.name} from the network interfaces of ${server}, and from its network settings`;
    case "mount":
      return `unmount ${is.name} on ${server}, and see that nothing mounts it at a boot`;
    default:
      return `stop ${resource} on ${server} by hand, and find what has started it`;
  }
}
