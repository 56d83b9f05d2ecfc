import type { SwitchHappenings } from "../cluster/reasons/switch.ts";
import type { Blindness } from "../cluster/stopping/sight.ts";
import type { Wording } from "./words.ts";

/** The sentences about dead man's switches. */
export const SWITCH_SENTENCES: Wording<SwitchHappenings> = {
  "peer-died": ({ peer, group }) =>
    `The agent of ${peer} has died. Its dead man's switch has stopped ${group}, and another server may carry it.`,
  "switch-fired": ({ group }) =>
    `Emergency stop of ${group}: its dead man's switch has fired although the agent runs. See what held up the switch.`,
  "switch-tied": ({ group, message }) =>
    `The dead man's switch of ${group} can't leave the cgroup or job of the agent (${message}). What ends all of that at once ` +
    "(systemctl kill, a kernel without memory) ends both, and the group stays up beside its successor. Run the agent as " +
    "root, or see baton check --here.",
  "switch-lost": ({ group, message }) =>
    `The dead man's switch of ${group} was killed, and can't be started again (${message}). Until it can, an agent that ` +
    "dies or hangs leaves the group up. See what killed it, and whether this machine has memory and processes left.",
  "switch-sees": ({ group }) =>
    `Baton sees all of ${group}. If the agent dies, another server takes over as soon as the group is down here.`,
  "switch-blind": ({ group, resource, blindness }) =>
    `If the agent dies, another server takes ${group} over only after the detection time: ${
      blindnessClause(resource, blindness)
    }.`,
  "lease-shortened": ({ group, resource, blindness }) =>
    `Baton can't end ${group} at once, so it keeps more time to stop it, and a shorter lease: ${
      blindnessClause(resource, blindness)
    }. With a stopTime the group gets both.`,
  "members-awaited": ({ resource, processes }) =>
    `The stop of ${resource} has ended, and Baton waits for its processes: ${processes}. If they are meant to stay, ` +
    "write `leftovers: keep` under the resource.",
  "members-ended": ({ resource, processes, signal }) =>
    `Processes of ${resource} have outlived its stop, and get ${signal}: ${processes}. If they are meant to stay, ` +
    "write `leftovers: keep` under the resource.",
  "stop-excused": ({ group, resource, message }) =>
    `The stop of ${resource} fails while nothing of it runs (${message}). ${group} may start all the same. In an ` +
    "emergency, only a stop that succeeds counts.",
};

/** Returns why Baton can't see a resource end, and what would change that. */
function blindnessClause(resource: string, blindness: Blindness): string {
  switch (blindness.kind) {
    case "no-command":
      return `the dead man's switch has no command that takes ${resource} down`;
    case "drop-in":
      return `${resource} is a drop-in, whose end the dead man's switch can't see`;
    case "no-cgroup":
      return `${resource} has no cgroup that shows all its processes; the agent needs root and cgroups of version 2`;
    case "no-member":
      return `the start of ${resource} has left no process whose end Baton could see`;
    case "client":
      return `${resource} runs under another manager, of which Baton sees only ${blindness.process}`;
    case "escaped":
      return `${blindness.process} runs outside the cgroup of ${resource}, so others may too`;
    case "unpausable":
      return `${resource} can't be paused (${blindness.why})`;
    case "login":
      return `processes of ${resource} may have moved into the login ${blindness.login}; setpriv, unlike su, opens none`;
  }
}
