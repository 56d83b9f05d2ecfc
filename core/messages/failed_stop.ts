/** The messages about the consequences of a failed stop, such as a blocked group or a reboot. */
import { measured } from "../base/durations.ts";
import type { FailedCommand, FailedStopJournalEvents, FailedStopWhys } from "../cluster/reasons/failed_stop.ts";
import type { Why } from "../cluster/reasons/why.ts";
import { type Formatters, list } from "./format.ts";

/** The clauses for these reasons; see `why.ts`. */
export const FAILED_STOP_CLAUSES: Formatters<FailedStopWhys> = {
  "blocked": ({ group, server }) =>
    `a resource of ${group} failed to stop on ${server}. ` +
    "No server may start the group until that resource is confirmed stopped",
  "unblocked": () => "the group is no longer blocked by a failed stop",
  "is-blocked": ({ group, server }) =>
    `${group} is blocked on ${server}, because a resource failed to stop there. Run baton status for the next steps.`,
  "unstoppable": ({ group, monitor }) =>
    `${group} keeps running, because Baton could not confirm its stop (see the warning of the monitor ${monitor})`,
  "still-serves": () => "the group still serves its clients",
  "not-killed": () => "no kill of the resource has failed",
  "no-power": () => "the agent runs with --no-power",
  "vote-needed": ({ server }) => `the other servers would have no quorum without ${server}`,
  "would-strand": ({ group }) => `it also runs ${group}, which no other server could take over`,
  "not-blocked": ({ group }) => `${group} is not blocked.`,
  "block-unconfirmed": ({ group }) =>
    `${group} failed to stop, and is therefore blocked from starting. You can't lift the block until a majority ` +
    "of the servers have recorded the failure. " +
    `Start the other servers, or fix the stop command and run: baton stop ${group}`,
};

/** Returns the messages for these journal entries. */
export function failedStopMessages(
  clause: (why: Why) => string,
): Formatters<Omit<FailedStopJournalEvents<Why>, "operator-unblocks">> {
  return {
    "blocked": ({ group, me, why }) =>
      `${group} is blocked on ${me}: ${clause(why)}. ` +
      "The machine is not shut down or rebooted, because " +
      (why.kind === "stop-failed" && why.staysOn
        ? `${clause(why.staysOn)}.`
        : "the resource has never started successfully, which suggests a configuration mistake."),
    "unblocked": ({ group }) => `${group} is no longer blocked.`,
    "stop-killed": ({ resource, afterMs, idleMs, message, processes }) => {
      const failed = message === undefined ? `did not stop within ${measured(afterMs)}` : `failed to stop (${message})`;
      const fact = idleMs === undefined ? failed : `was hung, made no progress in stopping for ${measured(idleMs)}`;
      return `The resource "${resource}" ${fact}, and was killed.${processes ? ` Its processes: ${processes}.` : ""}`;
    },
    "evacuating": ({ groups, action, withinMs }) =>
      `Before the ${action} of this server, Baton waits up to ${measured(withinMs)} for a graceful stop of ` +
      `${list(groups)}.`,
    "power-action": ({ me, action, at, why }) => `The agent ordered a ${action} of ${me} at ${at}: ${clause(why)}.`,
    "switch-power-action": ({ me, action, at, group, failed }) =>
      `Baton's helper process ordered a ${action} of ${me} at ${at}: the agent was dead or hung, and ${group} ` +
      `did not stop in time${failed.length === 0 ? "" : ` (${failed.map(commandText).join("; ")})`}.`,
  };
}

function commandText({ resource, command = "its stop command", status, stderr }: FailedCommand): string {
  const result = status === undefined ? "had not finished" : `exited with status ${status}`;
  return `${resource}: ${command} ${result}${stderr && `: ${stderr}`}`;
}
