/**
 * The table of operations on groups, servers and monitors. Each entry is the source of the HTTP route and its OpenAPI
 * description, the RPC between agents, the CLI command with its help and completion, the console's buttons and the
 * journal messages. A new operation needs its request and rule in `core/cluster`, an entry here, and tests.
 *
 * @module
 */
import { defined } from "../base/defined.ts";
import { measured } from "../base/durations.ts";
import type { View } from "../cluster/view.ts";
import { type Operation, operation } from "./operation.ts";

const group = { kind: "name", about: "the name of the group", arg: "GROUP" } as const;
const monitor = { kind: "name", about: "the name of the monitor", arg: "MONITOR" } as const;
const monitors = { kind: "name", about: "the name of a monitor, a resource or a group", arg: "TARGET" } as const;
const server = (about = "the name of the server") => ({ kind: "name", about, arg: "SERVER" } as const);
const reason = (
  help = "a reason to show in the status and the journal",
) => ({ kind: "reason", about: "the reason for the request; shown while the request is in effect", help } as const);

const named = <One extends { name: string }>(all: readonly One[], name: string) => all.find((one) => one.name === name);
const isFrozen = ({ groups }: View, group: string) => named(groups, group)?.frozen?.ending === false;
const isDrained = ({ servers }: View, server: string) => named(servers, server)?.drained !== undefined;
const isSuspended = ({ monitors }: View, monitor: string) =>
  monitors.some(({ name, suspended }) => name === monitor && suspended && !suspended.with);

/** All operations by their names, in the order of `baton help` and of the buttons. */
export const OPERATIONS: Readonly<Record<string, Operation>> = {
  "move": operation({
    id: "moveGroup",
    summary: "move a group to another server (switchover)",
    fields: {
      group,
      to: server("the server to move the group to"),
      force: {
        kind: "flag",
        about:
          "true to move even if the group's last start or the preflight check failed on that server; default false",
        help: "move even if the group's last start or the preflight\ncheck failed on SERVER",
      },
    },
    dryRun: true,
    request: ({ group, to, force }, by) => ({ op: "move", group, to, by, ...force && { force } }),
    isReceived({ group, to }, { groups }) {
      const intent = named(groups, group)?.intent;
      return intent?.run === true && intent.to === to;
    },
    command: {
      help: `Performs a switchover: the group stops gracefully on its active server, and then
starts on SERVER. This sets no lasting preference, so a later failure may move
the group again.`,
      dryRun: "change nothing; show whether the move is possible now, its\nsteps, and the expected outage",
      waitsFor: "group",
    },
    buttons: {
      group: ({ name, state, frozen, servers, targets }) =>
        frozen || state !== "online" ? [] : [
          ...targets.map(({ server }) => ({ to: server, force: false })),
          ...targets.filter(({ unfit }) => unfit).map(({ server }) => ({ to: server, force: true })),
        ].map(({ to, force }) => ({
          label: force ? `Force a move to ${to}` : `Move to ${to}`,
          effect: `${name} stops on ${servers[0]}, and then starts on ${to}. The service is down in between.` +
            (force ? ` The start on ${to} will probably fail.` : ""),
          fields: { to, ...force && { force } },
          isDone: (now) => now.state === "online" && now.servers[0] === to,
        })),
    },
    journal: { "operator-moves": ({ group, by, to }) => `${by} moves ${group} to ${to}.` },
  }),

  "start": operation({
    id: "startGroup",
    summary: "start a group on the server that its placement policy selects",
    description: "Also starts a group that was stopped after failures. Clears the group's recorded failures on all " +
      "its servers.",
    fields: { group },
    dryRun: true,
    request: ({ group }, by) => ({ op: "start", group, by }),
    isReceived: ({ group }, { groups }) => named(groups, group)?.intent.run === true,
    command: {
      summary: "start a group on the server that its policy selects",
      help: `Starts a group, even one that was stopped after failures. Clears the group's
recorded failures on all its servers.`,
      all: true,
      waitsFor: "group",
    },
    buttons: {
      group: ({ name, state, frozen }) =>
        frozen || state === "online" ? [] : [{
          label: "Start",
          effect: `${name} starts on the server that its placement policy selects. Its recorded failures are cleared.`,
          isDone: (now) => now.state === "online",
        }],
    },
    journal: { "operator-starts": ({ group, by }) => `${by} starts ${group}.` },
  }),

  "stop": operation({
    id: "stopGroup",
    summary: "stop a group until an operator starts it again",
    fields: { group },
    dryRun: true,
    request: ({ group }, by) => ({ op: "stop", group, by }),
    isReceived: ({ group }, { groups }) => named(groups, group)?.intent.run === false,
    command: {
      help: `Stops a group on its active server. No server runs the group until you run
\`baton start\`. The agents keep running.`,
      all: true,
      waitsFor: "group",
    },
    buttons: {
      group: ({ name, state, frozen }) =>
        frozen || state === "stopped" ? [] : [{
          label: "Stop",
          effect: `${name} stops, and stays stopped until an operator starts it.`,
          isDone: (now) => now.state === "stopped",
        }],
    },
    journal: { "operator-stops": ({ group, by }) => `${by} stops ${group}.` },
  }),

  // This entry has no `command`: `baton restart` is defined elsewhere, because without an argument it restarts the
  // agent.
  "restart": operation({
    id: "restartInPlace",
    summary: "restart a group or a resource on its active server",
    description: "The resources that start after a restarted resource restart with it. If the start fails, the group " +
      "fails over.",
    fields: { target: { kind: "name", about: "the name of a group or a resource", arg: "TARGET" } },
    dryRun: false,
    request: ({ target }, by) => ({ op: "restart", target, by }),
    isReceived: ({ target }, { groups }) =>
      groups.some(({ name, resources, servers }) =>
        (name === target || named(resources, target)) && !servers.some(({ status }) => status === "online")
      ),
    journal: { "operator-restarts": ({ target, by }) => `${by} restarts ${target}.` },
  }),

  "freeze": operation({
    id: "freezeGroup",
    summary: "disable a group's recovery and failover for maintenance",
    description: "The group stays on its active server, without recovery or failover, until `thaw`. You can stop " +
      "the agent on that server once the status shows the freeze as confirmed.",
    fields: {
      group,
      forMs: {
        kind: "time",
        about: "the planned duration of the freeze, in milliseconds; after this time the status shows a warning, " +
          "but the group stays frozen",
        help: `the planned duration, such as 30m or 2h. After this time
the status shows a warning, but the group stays frozen
until you thaw it. To change the time, freeze it again.`,
      },
      reason: reason("a reason to record in the journal"),
    },
    dryRun: true,
    request: ({ group, forMs, reason }, by) => ({ op: "freeze", group, note: defined({ forMs, reason }), by }),
    isReceived: ({ group }, view) => isFrozen(view, group),
    command: {
      help: `Freezes a group for maintenance. The group stays on its active server, without
recovery or failover, until \`baton thaw\`. Meanwhile you can stop, upgrade and
start the agent on that server without affecting the service.

If the server itself fails, the group stays down until you thaw it.

Wait for this command to finish before you stop the agent: a majority of the
votes must record the freeze first.`,
      all: true,
      waitsFor: "group",
    },
    buttons: {
      group: ({ name, state, frozen, servers }) =>
        frozen || state !== "online" ? [] : [{
          label: "Freeze",
          effect: `${name} stays on ${servers[0]}, without recovery or failover, until an operator thaws it.`,
          isDone: (now) => now.freezeConfirmed,
        }],
    },
    journal: {
      "operator-freezes": ({ group, by, reason, forMs }) =>
        `${by} freezes ${group}${forMs ? ` for ${measured(forMs)}` : ""}${reason ? `: ${reason}` : ""}`
          .replace(/(?<![.!?])$/, "."),
    },
  }),

  "thaw": operation({
    id: "thawGroup",
    summary: "end a freeze and re-enable recovery and failover",
    description: "Takes the group out of maintenance mode (a freeze). The agent must be running on the server that " +
      "ran the group when maintenance mode began.",
    fields: { group },
    dryRun: true,
    request: ({ group }, by) => ({ op: "thaw", group, by }),
    isReceived: ({ group }, view) => !isFrozen(view, group),
    command: {
      summary: "end a freeze and re-enable recovery and failover",
      help: `Ends a freeze: Baton resumes monitoring, recovery and failover of the group. The
agent must be running on the server on which the group is frozen. The command
succeeds once a majority of the votes has stored the end of the freeze.

If that agent does not start within two minutes and fencing is configured, Baton
fences the server and a standby takes over the group. Without fencing, make sure
that the server is powered off, and then run this on another server:
baton confirm-stopped SERVER --yes`,
      all: true,
      waitsFor: "group",
    },
    buttons: {
      group: ({ name, frozen }) =>
        frozen
          ? [{
            label: "Thaw",
            effect: `Baton re-enables recovery and failover for ${name}.`,
            isDone: (now) => !now.frozen && !now.thawUnconfirmed,
          }]
          : [],
    },
    journal: { "operator-thaws": ({ group, by }) => `${by} thaws ${group}.` },
  }),

  "reset": operation({
    id: "resetGroup",
    summary: "clear a group's recorded errors and recovery progress",
    description: "Clears the errors recorded for the group on all servers, so that those servers may run the group " +
      "again. Use this after a repair. The call itself does not start, stop or move the group.",
    fields: { group },
    dryRun: true,
    request: ({ group }, by) => ({ op: "reset", group, by }),
    command: {
      help: `Use this after a repair. Clears the errors recorded for the group on all
servers, so that they are immediately eligible to run it again. The group's
monitors start over at their first recovery step. The command itself does not
start, stop or move the group.`,
      accepted: ({ group }) => `clearing the errors, retry delays and recovery progress of ${group} on all servers`,
    },
    buttons: {
      group: ({ name, frozen }) =>
        frozen ? [] : [{
          label: "Reset",
          effect: `Baton clears the recorded errors and recovery progress of ${name}. Nothing starts or stops.`,
        }],
    },
    journal: {
      "operator-resets": ({ group, by }) =>
        `${by} reset ${group}: its recorded errors, retry delays and recovery progress are cleared.`,
    },
  }),

  "discard": operation({
    id: "discardData",
    summary: "discard the writes that exist only on one server's replica",
    description: "Use this when a group with mirrored data can't start because the server given in `server` might " +
      "have newer data. Any writes that exist only on that server are lost. Send the request to the server whose " +
      "data you want to keep. That server is then allowed to start the group from its own replica, for one " +
      "start only.",
    fields: { group, server: server("the server whose writes are discarded") },
    dryRun: false,
    request: ({ group, server }, by) => ({ op: "discard", group, server, by }),
    journal: {
      "operator-discards": ({ group, by, peer, me }) =>
        `${by} has allowed ${me} to run group ${group} from its own replica. Any mirrored data that exists only on ` +
        `${peer} will be discarded.`,
    },
  }),

  "drain": operation({
    id: "drainServer",
    summary: "move all groups off a server and keep them off",
    description: "The drain lasts until `undrain`, even across restarts. A group that no other server can take " +
      "over stays on the server.",
    fields: {
      server: server(),
      force: {
        kind: "flag",
        about: "true to move all groups at once, and stop those that no other server can take over; default false",
        help: "move all groups at once, and stop those that no other\nserver can take over",
      },
      reason: reason(),
    },
    dryRun: true,
    request: ({ server, force = false, reason }, by) => ({ op: "drain", server, force, by, ...defined({ reason }) }),
    isReceived: ({ server }, view) => isDrained(view, server),
    command: {
      summary: "move all groups off a server and keep them off",
      help: `Moves a server's groups to other servers, one at a time. The server accepts no
groups until \`baton undrain\`, even after a restart. It still votes.

A group that no other server can take over keeps running where it is. It moves
as soon as a standby becomes eligible, even after this command has exited.

The command exits when the server runs no groups. Without --wait, it gives up at
once if no other server can take over any of the remaining groups. It waits for
any other obstacle, such as a frozen group, until its time is up.`,
      waitsFor: "drain",
      exit: "0 the server runs no groups; 1 refused, or a group remains on the\n" +
        "server (the reason is printed); 2 usage error.",
    },
    buttons: {
      server: ({ name, drained, groups }) =>
        drained ? [] : [{
          label: "Drain",
          effect: `Each group on ${name} moves to another server, if one is eligible. ` +
            `${name} accepts no groups until it is undrained.`,
          isDone: (now, summary) =>
            now.drained && now.groups.length === 0 &&
            !summary.groups.some(({ name, state }) => groups.includes(name) && state !== "online"),
        }],
    },
    journal: {
      "operator-drains": ({ drained, by, reason }) =>
        `${by} drained ${drained}${reason === null ? "" : `: ${reason}`}.`,
    },
  }),

  "undrain": operation({
    id: "undrainServer",
    summary: "allow a drained server to run groups again",
    fields: { server: server() },
    dryRun: true,
    request: ({ server }, by) => ({ op: "undrain", server, by }),
    isReceived: ({ server }, view) => !isDrained(view, server),
    command: {
      summary: "allow a drained server to run groups again",
      help: "Reverses `baton drain`. Groups with `failback: auto` may fail back to the\n" +
        "server. Other groups stay where they are.",
      accepted: ({ server }) => `${server} may run groups again`,
    },
    buttons: {
      server: ({ name, drained }) =>
        drained ? [{ label: "Undrain", effect: `${name} may run groups again.`, isDone: (now) => !now.drained }] : [],
    },
    journal: {
      "operator-undrains": ({ drained, by }) => `${by} undrained ${drained}, which may run groups again.`,
    },
  }),

  "suspend": operation({
    id: "suspendMonitor",
    summary: "suspend a monitor, so that it triggers no recovery",
    fields: {
      monitor: monitors,
      forMs: {
        kind: "time",
        about: "the duration of the suspension, in milliseconds; default: until `resume`",
        help: "resume automatically after this time, such as 30m or 2h;\ndefault: stay suspended until `baton resume`",
      },
      reason: reason(),
    },
    dryRun: true,
    request: ({ monitor, forMs, reason }, by) => ({ op: "suspend", monitor, by, ...defined({ forMs, reason }) }),
    isReceived: ({ monitor }, view) => isSuspended(view, monitor),
    command: {
      summary: "suspend a monitor, or all monitors of a resource/group",
      help: `Suspends a monitor, or all monitors of a resource or group, so that you can
repair or patch what they check. A suspended monitor does not run on any server
and triggers no recovery, even after restarts. Suspending a monitor of a service
also suspends Baton's built-in monitor of that service.

Time during which no agent is running does not count towards --for.`,
      waitsFor: "suspension",
      exit: "0 suspended; 1 refused (the reason is printed); 2 usage error.",
    },
    buttons: {
      monitor: ({ name, status }) =>
        status === "suspended" ? [] : [{
          label: "Suspend",
          effect: `The monitor "${name}" stops checking and triggers no recovery on any server until you resume it.`,
          isDone: (now) => now.status === "suspended",
        }],
    },
  }),

  "resume": operation({
    id: "resumeMonitor",
    summary: "resume a suspended monitor",
    fields: { monitor: monitors },
    dryRun: true,
    request: ({ monitor }, by) => ({ op: "resume", monitor, by }),
    isReceived: ({ monitor }, view) => !isSuspended(view, monitor),
    command: {
      summary: "resume a suspended monitor",
      help: "Resumes a monitor, or all monitors of a resource or group, after\n`baton suspend`.",
      waitsFor: "resumption",
    },
    buttons: {
      monitor: ({ name, status }) =>
        status === "suspended"
          ? [{
            label: "Resume",
            effect: `The monitor "${name}" runs again, and triggers recovery when it fails.`,
            isDone: (now) => now.status !== "suspended",
          }]
          : [],
    },
  }),

  "fail": operation({
    id: "failMonitor",
    summary: "force a monitor to fail, to test its recovery",
    description: "Makes every check of the specified monitor count as failed, until you call the `clear` operation. " +
      "This triggers real recovery actions, such as a restart or a failover.",
    fields: { monitor },
    dryRun: false,
    request: ({ monitor }, by) => ({ op: "fail-monitor", monitor, clear: false, by }),
    command: {
      help: `Makes every check of the monitor count as failed on one server. The recovery
that follows is real: Baton restarts the recovery target, then fails over, and
then takes the final action. Use this command only if that is acceptable.

The forced failure lasts until --clear, or until the agent on that server exits.
It appears in the journal and in \`baton status\` on that server.`,
      opposite: { name: "clear", help: "end the forced failure; use the real check results again" },
      on: "the server on which the monitor should fail; default: the\nlocal server if the monitor runs there, " +
        "otherwise another\nserver that runs the monitor",
      accepted({ monitor }, on, clear) {
        const where = on === undefined ? "" : ` on ${on}`;
        return clear
          ? `monitor "${monitor}" uses its real check results again${where}`
          : `monitor "${monitor}" will report failure${where}, starting with its next check`;
      },
    },
  }),

  "clear": operation({
    id: "clearMonitor",
    summary: "end a monitor failure that was injected with `baton fail`",
    fields: { monitor },
    dryRun: false,
    request: ({ monitor }, by) => ({ op: "fail-monitor", monitor, clear: true, by }),
  }),

  "confirm-stopped": operation({
    id: "confirmStopped",
    summary: "confirm that a server is powered off (manual fencing)",
    description: "Verify first that the server is off. If it is still running, its groups become active on two " +
      "servers at once (split brain).",
    fields: { server: server("the server that you have verified to be powered off") },
    dryRun: false,
    request: ({ server }, by) => ({ op: "confirm-stopped", server, by }),
    command: {
      help: `First verify that the server is powered off and stays off, in the EC2 console or
at the machine. Unreachable is not enough: Baton trusts your confirmation, and
if the server is still running, its groups become active on two servers at once.

Baton waits for this confirmation in these cases (see \`baton status\`):
  - a failover, if fencing cannot determine whether the server is off
  - a failover of a group that is frozen on the server
  - with a tie-breaker (a ping, TCP or HTTP check), a failover while unreadable
    packets still arrive that claim to come from the server
  - with a tie-breaker, a failover to a standby that has lost its saved state
    and has not been in contact with all other servers since
  - before a replacement machine can join under the server's name
  - before a group can start after the witness has lost the group's record; in
    this case, run the command on a server that has the latest cluster.yaml`,
      consent: {
        help: "confirm that you have verified that the server is off",
        refusal: ({ server }) =>
          `Baton cannot verify this confirmation: if ${server} is still running, its groups will be active on two ` +
          `servers at once and may damage their data. Make sure that ${server} is off (the EC2 console shows ` +
          "stopped or terminated), then repeat the command with --yes",
      },
      on: "the server that is waiting for the confirmation;\ndefault: this server",
      accepted: ({ server }) => `${server} is now treated as powered off`,
      exit: "0 accepted; 1 refused (the reason is printed); 2 --yes is missing.",
    },
  }),

  "unblock": operation({
    id: "unblockGroup",
    summary: "declare a group stopped, after Baton failed to stop it",
    description: "Verify first that no part of the group is running on the server where it is blocked. Anything " +
      "that is still running may become active on two servers at once.",
    fields: { group },
    dryRun: false,
    request: ({ group }, by) => ({ op: "unblock", group, by }),
    command: {
      help: `A group is blocked from starting anywhere when a resource fails to stop, and
powering off its server would not help. Baton retries the stop, and
unblocks the group when the stop succeeds. If the stop cannot succeed, verify
that no part of the group is running on that server, and confirm that with this
command. The group then starts again, unless you have stopped it.`,
      consent: {
        help:
          "confirm that you have verified that no part of the group\nis running on the server where it failed to stop",
        refusal: ({ group }) =>
          `Baton cannot verify that ${group} has stopped. Any part that is still running may become active on ` +
          "two servers at once. Make sure that the group has completely stopped, then repeat the command with --yes",
      },
      on: "the server that handles the request; default: the server\non which the group is blocked",
      accepted: ({ group }) =>
        `Baton is trying again to stop group ${group}. After this attempt, the group will be unblocked, even if ` +
        "the attempt fails",
      exit: "0 accepted; 1 refused (the reason is printed); 2 --yes is missing.",
    },
    journal: {
      "operator-unblocks": ({ group, by }) =>
        `${by} has declared that group ${group} is completely stopped on this server.`,
    },
  }),

  "raise-version": operation({
    id: "raiseVersion",
    summary: "finish an upgrade: switch all servers to the newest cluster version",
    description: "Switches the cluster to the newest protocol version (the cluster version) that this agent " +
      "supports. Every server must support that version. Afterwards, no server can be downgraded to an earlier " +
      "release.",
    fields: {},
    dryRun: true,
    request: (_, by) => ({ op: "raise-version", by }),
    command: {
      summary: "finish an upgrade: enable this release's new features",
      help: `Finishes an upgrade: the cluster switches to the newest protocol version (the
"cluster version") that this agent supports, which enables its new features.
Every server must run a release that supports it. No group stops or moves.

Afterwards, no server can be downgraded to an earlier release.`,
      dryRun: "change nothing; show whether the cluster can switch to\nthe newest cluster version (protocol version)",
      on: null,
      waitsFor: "version",
      exit: `0 accepted, or the cluster already uses that version;
1 refused (the servers that prevent it are listed); 2 usage error.`,
    },
  }),
};
