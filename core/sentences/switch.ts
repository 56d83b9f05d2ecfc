import type { SwitchHappenings } from "../cluster/reasons/switch.ts";
import type { Blindness } from "../cluster/stopping/sight.ts";
import type { Wording } from "./words.ts";

/** The sentences about dead man's switches. */
export const SWITCH_SENTENCES: Wording<SwitchHappenings> = {
  "peer-died": ({ peer, group }) =>
    `The agent of ${peer} has died. Its helper process has stopped ${group}, so another server may take over.`,
  "switch-fired": ({ group }) =>
    `Emergency stop (self-fencing) of ${group}: the helper process that stops the group if the agent dies has ` +
    "done so, although the agent is running. Find out why the agent's keepalive signals did not reach it.",
  "switch-tied": ({ group, message }) =>
    `The helper process that stops ${group} if the agent dies can't leave the agent's cgroup or job object ` +
    `(${message}). If both are killed at once (systemctl kill, out of memory), the group keeps running here ` +
    "while another server takes over. Run the agent as root, or see baton check --here.",
  "switch-lost": ({ group, message }) =>
    `The helper process that stops ${group} if the agent dies or hangs was killed, and can't be restarted ` +
    `(${message}). Until it restarts, the group lacks this protection. Find out what killed it, ` +
    "and whether this machine has run out of memory or processes.",
  "switch-sees": ({ group }) =>
    `If the agent dies, a helper process stops ${group}, verifies the stop and notifies the other servers, ` +
    "so a standby can take over without waiting for the heartbeat timeout.",
  "switch-blind": ({ group, resource, blindness }) =>
    `If the agent dies, Baton can't verify that ${group} has stopped here, so a standby must wait for the full ` +
    `heartbeat timeout before it takes over. Cause: ${blindnessClause(resource, blindness)}.`,
  "lease-shortened": ({ group, resource, blindness }) =>
    `Baton can't kill ${group} instantly: ${blindnessClause(resource, blindness)}. After a loss of quorum, it will ` +
    "therefore begin to stop the group earlier, and so tolerates only shorter network interruptions. " +
    "To avoid this, set stopTime on the group.",
  "members-awaited": ({ resource, processes }) =>
    `The stop of ${resource} has finished, and Baton is waiting for its processes to exit: ${processes}. ` +
    "If they are meant to keep running, set `leftovers: keep` on the resource.",
  "members-ended": ({ resource, processes, signal }) =>
    `Sending ${signal} to processes of ${resource} that are still running after its stop: ${processes}. ` +
    "If they are meant to keep running, set `leftovers: keep` on the resource.",
  "stop-excused": ({ group, resource, message }) =>
    `The stop command of ${resource} fails when the resource is not running (${message}). ` +
    `${group} may start anyway, but self-fencing requires the stop command to succeed.`,
};

/** Returns why Baton can't see a resource end, and what would change that. */
function blindnessClause(resource: string, blindness: Blindness): string {
  switch (blindness.kind) {
    case "no-command":
      return `the resource ${resource} has no stop command that can run without the agent`;
    case "drop-in":
      return `the resource ${resource} uses a drop-in plugin, so only the agent can check its state`;
    case "no-cgroup":
      return `the resource ${resource} has no cgroup that tracks all its processes; the agent needs root and cgroup v2`;
    case "no-member":
      return `starting the resource ${resource} left no process that Baton can track`;
    case "client":
      return `the resource ${resource} runs under another process manager, such as a container engine, ` +
        `and Baton can track only that manager's client process ${blindness.process}`;
    case "escaped":
      return `${blindness.process} runs outside the cgroup of the resource ${resource}, ` +
        "so other processes may have escaped tracking too";
    case "unpausable":
      return `Baton can't reliably halt all processes of the resource ${resource} (${blindness.why})`;
    case "login":
      return `processes of the resource ${resource} may have moved into the login session ${blindness.login}, ` +
        "where Baton can't track them; to switch users, use setpriv, which unlike su opens no session";
  }
}
