import type { SwitchJournalEvents } from "../cluster/reasons/switch.ts";
import type { TrackingGap } from "../cluster/stopping/process_tracking.ts";
import { type Formatters, withFullStop } from "./format.ts";

/**
 * The journal messages about dead man's switches: the helper processes that stop a group if its agent dies or hangs.
 */
export const SWITCH_MESSAGES: Formatters<SwitchJournalEvents> = {
  "peer-died": ({ peer, group }) =>
    `The agent of ${peer} has died. Its helper process has stopped ${group}, so another server may take over.`,
  "switch-fired": ({ group }) =>
    `Self-fencing ${group}: Baton's helper process got no keepalive signal from the agent in ` +
    "time, and stopped the group. The agent is still running, so find out what delayed or blocked its signals.",
  "switch-tied": ({ group, message }) =>
    `If the agent is killed, its helper process might be killed too. That helper must survive to stop the group ` +
    `${group}. Otherwise, the group keeps running here while another server takes over. Baton tried to detach ` +
    `the helper from the agent, but failed. Cause: ${withFullStop(message)} On Linux, run the agent as root. ` +
    "For details, run: baton check --here",
  "switch-lost": ({ group, message }) =>
    `Baton could not start or replace a helper process for ${group} (${message}). ` +
    "Without it, the group might not be stopped if the agent died or hung. " +
    "Find out whether this machine has run out of memory or processes.",
  "switch-sees": ({ group }) =>
    `If the agent dies, a helper process stops ${group}, verifies the stop and notifies the other servers, ` +
    "so a standby can take over without waiting for the heartbeat timeout.",
  "switch-blind": ({ group, resource, blindness: trackingGap }) =>
    `Failover of the group ${group} will be slower if the agent dies. A standby must then wait for the full ` +
    "heartbeat timeout, because Baton can't verify that all of the group's processes have exited. " +
    `Cause: ${trackingGapClause(resource, trackingGap)}.`,
  "lease-shortened": ({ group, resource, blindness: trackingGap }) =>
    `Baton can't kill the group ${group} instantly. Cause: ${trackingGapClause(resource, trackingGap)}. ` +
    "A slow stop must begin early to finish before a standby takes over, so the group now survives only short " +
    "network outages. To survive longer ones, set `stopTime` on the group, which delays the takeover.",
  "members-awaited": ({ resource, processes }) =>
    `The stop of ${resource} has finished, and Baton is waiting for its processes to exit: ${processes}. ` +
    "If they are meant to keep running, set `leftovers: keep` on the resource.",
  "members-ended": ({ resource, processes, signal }) =>
    `Sending ${signal} to processes of ${resource} that are still running after its stop: ${processes}. ` +
    "If they are meant to keep running, set `leftovers: keep` on the resource.",
  "stop-excused": ({ group, resource, message }) =>
    `Baton ran the stop command of the resource "${resource}" as a precaution, and the command failed (${message}). ` +
    `The resource is not running, so ${group} can still start. Fix the command so that it succeeds even when ` +
    "nothing is running: Baton relies on it to stop the group after a loss of quorum.",
};

/** Returns why Baton can't verify that all of a resource's processes have exited, and what would change that. */
function trackingGapClause(resource: string, trackingGap: TrackingGap): string {
  switch (trackingGap.kind) {
    case "no-command":
      return `the resource "${resource}" has no stop command that can run without the agent`;
    case "drop-in":
      return `the resource "${resource}" uses a drop-in plugin, ` +
        "and only a running agent can ask that plugin whether the resource has stopped";
    case "no-cgroup":
      return `the resource "${resource}" has no cgroup that tracks all its processes ` +
        "(for that, the agent needs root and cgroup v2)";
    case "no-member":
      return `starting the resource "${resource}" left no process that Baton can track`;
    case "client":
      return `the resource "${resource}" runs under another process manager, such as a container engine, ` +
        `and Baton can track only that manager's client process ${trackingGap.process}`;
    case "escaped":
      return `${trackingGap.process} runs outside the cgroup or job object of the resource "${resource}", ` +
        "so the resource may have more processes that Baton does not know about";
    case "unpausable":
      return `Baton has no reliable way to halt all processes of the resource "${resource}" at once (${trackingGap.why})`;
    case "login":
      return `processes of the resource "${resource}" may have moved into the login session ${trackingGap.login}, ` +
        "where Baton can't track them; to switch users, use setpriv, which unlike su opens no session";
  }
}
