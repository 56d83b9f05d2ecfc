import { measured } from "../base/durations.ts";
import type { RecoveryJournalEvents } from "../cluster/reasons/recovery.ts";
import { type Formatters, list, quoted } from "./format.ts";

/** The journal messages about a recovery that is cut short or deferred. */
export const RECOVERY_MESSAGES: Formatters<RecoveryJournalEvents> = {
  "restart-given-up": ({ monitor, afterMs, usualMs }) =>
    `Monitor ${monitor} still fails ${measured(afterMs)} after the restart, although the service normally starts ` +
    `in ${measured(usualMs)}. A standby is ready, so Baton treats the restart as failed and goes on to the next ` +
    "recovery step, normally a failover. To wait longer, set activation.timeout.",
  "service-kept": ({ monitor, because, failedOn, failure }) =>
    because === "refused"
      ? `Monitor ${monitor} fails because its credentials are rejected or it does not trust the service's ` +
        `certificate. The fault is in the check, so nothing is restarted or moved (condition "refused"). ` +
        quoted(failure)
      : `Monitor ${monitor} has failed on ${list(failedOn)}. The check itself may be broken, so the service stays ` +
        `up (condition "in-doubt"). ${quoted(failure)}`,
  "service-stalled": ({ monitor, forMs, failure }) =>
    `Monitor ${monitor} has found the service busy for ${measured(forMs)} without a sign of work ` +
    `(condition "stalled"). ${quoted(failure)}`,
  "recovery-deferred": ({ monitor, because }) =>
    `Monitor ${monitor} fails while the service ${
      {
        mirror: "is waiting for its mirrored disk",
        starting: "reports that it is starting",
        overload: "is overloaded",
        progress: "is busy with I/O, as in a crash recovery",
      }[because]
    }, so recovery is deferred (condition "${because === "mirror" ? "mirror-wait" : "working"}").`,
  "disk-hangs": ({ group, me, forMs, monitor }) =>
    `Stopping ${group} immediately, so that a standby can take over: the disk of ${me} has hung for ` +
    `${measured(forMs)}, and ${
      monitor === undefined ? "no check shows that the service answers" : `monitor ${monitor} fails`
    }.`,
};
