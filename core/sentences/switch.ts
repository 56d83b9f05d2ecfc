import type { SwitchHappenings } from "../cluster/reasons/switch.ts";
import type { Blindness } from "../cluster/stopping/sight.ts";
import type { Wording } from "./words.ts";

/** The sentences about dead man's switches. */
export const SWITCH_SENTENCES: Wording<SwitchHappenings> = {
  "peer-died": ({ peer, group }) =>
    `The agent of ${peer} has died. Its dead man's switch has stopped ${group}, so another server may take over.`,
  "switch-fired": ({ group }) =>
    `Emergency stop (self-fencing) of ${group}: its dead man's switch fired although the agent is running. ` +
    "Find out why the switch missed the agent's keepalive signals.",
  "switch-tied": ({ group, message }) =>
    `The dead man's switch of ${group} can't leave the agent's cgroup or job object (${message}). If all ` +
    "processes in it are killed at once (systemctl kill, out of memory), the switch dies with the agent, and " +
    "the group keeps running here while another server takes over. Run the agent as root, " +
    "or see baton check --here.",
  "switch-lost": ({ group, message }) =>
    `The dead man's switch of ${group} was killed, and can't be restarted (${message}). Until it restarts, ` +
    "nothing stops the group if the agent dies or hangs. Find out what killed it, " +
    "and whether this machine has run out of memory or processes.",
  "switch-sees": ({ group }) =>
    `Baton can track all processes and resources of ${group}. If the agent dies, ` +
    "another server takes over as soon as the group has stopped here.",
  "switch-blind": ({ group, resource, blindness }) =>
    `If the agent dies, another server takes over ${group} only after the detection time: ` +
    `${blindnessClause(resource, blindness)}.`,
  "lease-shortened": ({ group, resource, blindness }) =>
    `Baton can't kill ${group} instantly, so it shortens the group's lease to leave more time for stopping ` +
    `it: ${blindnessClause(resource, blindness)}. To keep the full lease and still allow enough time for the ` +
    "stop, set stopTime on the group.",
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
      return `the dead man's switch has no command that stops ${resource}`;
    case "drop-in":
      return `${resource} uses a drop-in plugin, and the dead man's switch can't verify that it has stopped`;
    case "no-cgroup":
      return `${resource} has no cgroup that tracks all its processes; the agent needs root and cgroup v2`;
    case "no-member":
      return `the start of ${resource} left no process that Baton can track`;
    case "client":
      return `${resource} runs under another process manager, such as a container engine, ` +
        `and Baton can track only that manager's client process ${blindness.process}`;
    case "escaped":
      return `${blindness.process} runs outside the cgroup of ${resource}, ` +
        "so other processes may have escaped tracking too";
    case "unpausable":
      return `${resource} can't be paused (${blindness.why})`;
    case "login":
      return `processes of ${resource} may have moved into the login session ${blindness.login}, where Baton ` +
        "can't track them; to switch users, use setpriv, which unlike su opens no session";
  }
}
