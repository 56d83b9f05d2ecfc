/**
 * The operations on groups, servers and monitors. The route and its OpenAPI, the question between agents, the command
 * with its help and completion, the console's buttons and the journal's lines are all made from these entries. A new
 * operation needs its request and rule in `core/cluster`, an entry here, and tests.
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
const server = (about = "the server") => ({ kind: "name", about, arg: "SERVER" } as const);
const reason = (
  help = "for the status and the journal",
) => ({ kind: "reason", about: "why; people see it until it is over", help } as const);

const named = <One extends { name: string }>(all: readonly One[], name: string) => all.find((one) => one.name === name);
const isFrozen = ({ groups }: View, group: string) => named(groups, group)?.frozen?.ending === false;
const isDrained = ({ servers }: View, server: string) => named(servers, server)?.drained !== undefined;
const isSuspended = ({ monitors }: View, monitor: string) =>
  monitors.some(({ name, suspended }) => name === monitor && suspended && !suspended.with);

/** All operations by their names, in the order of `baton help` and of the buttons. */
export const OPERATIONS: Readonly<Record<string, Operation>> = {
  "move": operation({
    id: "moveGroup",
    summary: "move a group to another server, once",
    fields: {
      group,
      to: server("the server that gets the group"),
      force: {
        kind: "flag",
        about: "true: even if the last start or the preflight has failed there; default false",
        help: "even if the last start or the preflight has failed there",
      },
    },
    dryRun: true,
    request: ({ group, to, force }, by) => ({ op: "move", group, to, by, ...force && { force } }),
    isHeard({ group, to }, { groups }) {
      const intent = named(groups, group)?.intent;
      return intent?.run === true && intent.to === to;
    },
    command: {
      help: `Moves a group in order: it stops on its server, then starts on the other one.
This sets no preference: a later failure may move the group again.`,
      dryRun: "do nothing; say whether the move is possible now, which\nsteps it has, and how long clients would wait",
      waitsFor: "group",
    },
    buttons: {
      group: ({ name, state, frozen, servers, targets }) =>
        frozen || state !== "online" ? [] : [
          ...targets.map(({ server }) => ({ to: server, force: false })),
          ...targets.filter(({ unfit }) => unfit).map(({ server }) => ({ to: server, force: true })),
        ].map(({ to, force }) => ({
          label: force ? `Force a move to ${to}` : `Move to ${to}`,
          effect: `${name} stops on ${servers[0]}, and then starts on ${to}. Clients wait meanwhile.` +
            (force ? ` It will probably not work on ${to}.` : ""),
          fields: { to, ...force && { force } },
          isDone: (now) => now.state === "online" && now.servers[0] === to,
        })),
    },
    journal: { "operator-moves": ({ group, by, to }) => `${by} moves ${group} to ${to}.` },
  }),

  "start": operation({
    id: "startGroup",
    summary: "start a group on the server that its policy chooses",
    description: "Also after failures have stopped it. The recorded failures of its servers are cleared.",
    fields: { group },
    dryRun: true,
    request: ({ group }, by) => ({ op: "start", group, by }),
    isHeard: ({ group }, { groups }) => named(groups, group)?.intent.run === true,
    command: {
      summary: "start a group on the server its policy chooses",
      help: `Starts a group, also after failures have stopped it. The recorded failures of
its servers are cleared.`,
      all: true,
      waitsFor: "group",
    },
    buttons: {
      group: ({ name, state, frozen }) =>
        frozen || state === "online" ? [] : [{
          label: "Start",
          effect: `${name} starts on the server that its policy chooses. Its recorded failures are cleared.`,
          isDone: (now) => now.state === "online",
        }],
    },
    journal: { "operator-starts": ({ group, by }) => `${by} starts ${group}.` },
  }),

  "stop": operation({
    id: "stopGroup",
    summary: "stop a group until somebody starts it",
    fields: { group },
    dryRun: true,
    request: ({ group }, by) => ({ op: "stop", group, by }),
    isHeard: ({ group }, { groups }) => named(groups, group)?.intent.run === false,
    command: {
      help: `Stops a group on whichever server it runs. No server takes it over until
\`baton start\`. The agents run on.`,
      all: true,
      waitsFor: "group",
    },
    buttons: {
      group: ({ name, state, frozen }) =>
        frozen || state === "stopped" ? [] : [{
          label: "Stop",
          effect: `${name} goes down, and stays down until somebody starts it.`,
          isDone: (now) => now.state === "stopped",
        }],
    },
    journal: { "operator-stops": ({ group, by }) => `${by} stops ${group}.` },
  }),

  "freeze": operation({
    id: "freezeGroup",
    summary: "leave a group alone, so that its agent can be stopped",
    description: "The group stays on its server, without recovery and failover, until `thaw`. Stop the agent only " +
      "when the status says that the freeze is confirmed.",
    fields: {
      group,
      forMs: {
        kind: "time",
        about: "how long it should last, in milliseconds; then it is a problem, and does not end by itself",
        help: `how long it should last, such as 30m or 2h. Then the status
warns until somebody thaws the group; nothing thaws it by
itself. To change the time, freeze the group again.`,
      },
      reason: reason("for the journal"),
    },
    dryRun: true,
    request: ({ group, forMs, reason }, by) => ({ op: "freeze", group, note: defined({ forMs, reason }), by }),
    isHeard: ({ group }, view) => isFrozen(view, group),
    command: {
      help: `For maintenance. The group stays on its server whatever happens, without
recovery and without failover, until \`baton thaw\`. Meanwhile the agent of that
server can be stopped, replaced and started, and the service does not notice.

If the server itself fails, the group is down until somebody thaws it.

Wait for the answer before you stop the agent: a majority of votes must remember
the freeze first.`,
      all: true,
      waitsFor: "group",
    },
    buttons: {
      group: ({ name, state, frozen, servers }) =>
        frozen || state !== "online" ? [] : [{
          label: "Freeze",
          effect: `${name} stays on ${servers[0]}, without recovery and failover, until somebody thaws it.`,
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
    summary: "end a freeze",
    description: "The agent of its server must run for this.",
    fields: { group },
    dryRun: true,
    request: ({ group }, by) => ({ op: "thaw", group, by }),
    isHeard: ({ group }, view) => !isFrozen(view, group),
    command: {
      summary: "end baton freeze",
      help: `Ends a freeze: the group is monitored, recovered and moved again. The agent of
its server must run for this. If there is a fence, and that agent does not start
within two minutes, the server is stopped, and another one takes the group.
Without a fence, make sure that the server is off, then type on another one:
baton confirm-stopped SERVER --yes`,
      all: true,
      waitsFor: "group",
    },
    buttons: {
      group: ({ name, frozen }) =>
        frozen
          ? [{ label: "Thaw", effect: `Baton recovers ${name} and fails it over again.`, isDone: (now) => !now.frozen }]
          : [],
    },
    journal: { "operator-thaws": ({ group, by }) => `${by} thaws ${group}.` },
  }),

  "reset": operation({
    id: "resetGroup",
    summary: "forget the errors and recovery steps of a group",
    description: "After a repair. The group stays as it is.",
    fields: { group },
    dryRun: true,
    request: ({ group }, by) => ({ op: "reset", group, by }),
    command: {
      help: `After a repair: all servers forget the errors that are recorded against them for
the group, so they are ready for it at once. Its monitors begin again with the
first step of their recovery. The group stays as it is.`,
      accepted: ({ group }) => `the servers forget the errors, cool-downs and recovery steps of ${group}`,
    },
    buttons: {
      group: ({ name, frozen }) =>
        frozen ? [] : [{
          label: "Reset",
          effect: `Baton forgets the errors and recovery steps of ${name}. Nothing starts or stops.`,
        }],
    },
    journal: {
      "operator-resets": ({ group, by }) =>
        `${by} resets ${group}: its recorded errors, cool-downs and recovery steps are forgotten.`,
    },
  }),

  "discard": operation({
    id: "discardData",
    summary: "give up the writes that only the copy of one server has",
    description: "For mirrored data, when no server may carry the group because another one may have later data. " +
      "The server that carries out the operation can then carry the group, once.",
    fields: { group, server: server("the server whose writes are given up") },
    dryRun: false,
    request: ({ group, server }, by) => ({ op: "discard", group, server, by }),
    journal: {
      "operator-discards": ({ group, by, peer, me }) =>
        `${by} gives up what only ${peer} may have of the data of ${group}, so that ${me} can carry it.`,
    },
  }),

  "drain": operation({
    id: "drainServer",
    summary: "move all groups away from a server, and let it take none",
    description: "Until `undrain`, also after a restart. A group that no other server could take stays.",
    fields: {
      server: server(),
      force: {
        kind: "flag",
        about: "true: also groups that no other server could take; default false",
        help: "move all groups at once, and stop those that no other\nserver can take",
      },
      reason: reason(),
    },
    dryRun: true,
    request: ({ server, force = false, reason }, by) => ({ op: "drain", server, force, by, ...defined({ reason }) }),
    isHeard: ({ server }, view) => isDrained(view, server),
    command: {
      summary: "move all groups away from a server, and keep it free",
      help: `Moves the groups of a server to others, one after the other. The server takes no
group until \`baton undrain\`, also after a restart. It still votes.

A group that no other server can take runs on where it is. It moves as soon as
one can, also when this command has ended. Without --wait, the command ends as
soon as nothing more can move now.`,
      waitsFor: "drain",
      exit: "0 the server carries nothing; 1 refused, or something stays there,\nwith the reason; 2 usage error.",
    },
    buttons: {
      server: ({ name, drained, groups }) =>
        drained ? [] : [{
          label: "Drain",
          effect:
            `Each group of ${name} moves away, if another server can take it. ${name} takes none until it is undrained.`,
          isDone: (now, summary) =>
            now.drained && now.groups.length === 0 &&
            !summary.groups.some(({ name, state }) => groups.includes(name) && state !== "online"),
        }],
    },
    journal: {
      "operator-drains": ({ drained, by, reason }) => `${by} drains ${drained}${reason === null ? "" : `: ${reason}`}.`,
    },
  }),

  "undrain": operation({
    id: "undrainServer",
    summary: "let a server take groups again",
    fields: { server: server() },
    dryRun: true,
    request: ({ server }, by) => ({ op: "undrain", server, by }),
    isHeard: ({ server }, view) => !isDrained(view, server),
    command: {
      summary: "let a drained server take groups again",
      help: "Ends `baton drain`. Groups with `failback: auto` may come back. The others stay\nwhere they are.",
      accepted: ({ server }) => `${server} may take groups again`,
    },
    buttons: {
      server: ({ name, drained }) =>
        drained ? [{ label: "Undrain", effect: `${name} may take groups again.`, isDone: (now) => !now.drained }] : [],
    },
    journal: {
      "operator-undrains": ({ drained, by }) => `${by} ends the drain of ${drained}: it may take groups again.`,
    },
  }),

  "suspend": operation({
    id: "suspendMonitor",
    summary: "let a monitor recover nothing for a while",
    fields: {
      monitor: monitors,
      forMs: {
        kind: "time",
        about: "for how long, in milliseconds; default: until `resume`",
        help: "resume by itself after this time, such as 30m or 2h;\ndefault: not before `baton resume`",
      },
      reason: reason(),
    },
    dryRun: true,
    request: ({ monitor, forMs, reason }, by) => ({ op: "suspend", monitor, by, ...defined({ forMs, reason }) }),
    isHeard: ({ monitor }, view) => isSuspended(view, monitor),
    command: {
      summary: "suspend a monitor, or those of a resource or group",
      help: `TARGET is a monitor, or a resource or group with all of its monitors. They run
on no server and trigger no recovery, also after restarts. So you can repair or
patch what they check. A monitor of a service also silences Baton's own watch of
that service.

Time for which no agent runs does not count.`,
      waitsFor: "suspension",
      exit: "0 suspended; 1 refused, with the reason; 2 usage error.",
    },
    buttons: {
      monitor: ({ name, status }) =>
        status === "suspended" ? [] : [{
          label: "Suspend",
          effect: `${name} recovers nothing on any server until somebody resumes it.`,
          isDone: (now) => now.status === "suspended",
        }],
    },
  }),

  "resume": operation({
    id: "resumeMonitor",
    summary: "let a suspended monitor recover again",
    fields: { monitor: monitors },
    dryRun: true,
    request: ({ monitor }, by) => ({ op: "resume", monitor, by }),
    isHeard: ({ monitor }, view) => !isSuspended(view, monitor),
    command: {
      summary: "let a suspended monitor run again",
      help: "Ends `baton suspend` for a monitor, or for all monitors of a resource or group.",
      waitsFor: "resumption",
    },
    buttons: {
      monitor: ({ name, status }) =>
        status === "suspended"
          ? [{
            label: "Resume",
            effect: `${name} recovers failures again.`,
            isDone: (now) => now.status !== "suspended",
          }]
          : [],
    },
  }),

  "fail": operation({
    id: "failMonitor",
    summary: "make a monitor fail, to test its recovery",
    description: "Every check counts as failed until `clear`. The recovery that follows is real.",
    fields: { monitor },
    dryRun: false,
    request: ({ monitor }, by) => ({ op: "fail-monitor", monitor, clear: false, by }),
    command: {
      help: `From now on, every check of the monitor on one server counts as failed. The
recovery that follows is real: it reactivates, fails over, and finally takes the
final action. Use it only when that may happen.

The failure lasts until --clear, or until the agent on that server ends. The
journal and \`baton status\` there show it.`,
      opposite: { name: "clear", help: "count the real results again" },
      on: "the server; default: this one, or the one on which the\nmonitor runs",
      accepted({ monitor }, on, clear) {
        const where = on === undefined ? "" : ` on ${on}`;
        return clear
          ? `${monitor} uses the results of its checks again${where}`
          : `${monitor} will fail${where} from its next check on`;
      },
    },
  }),

  "clear": operation({
    id: "clearMonitor",
    summary: "count the real results of a monitor again",
    fields: { monitor },
    dryRun: false,
    request: ({ monitor }, by) => ({ op: "fail-monitor", monitor, clear: true, by }),
  }),

  "confirm-stopped": operation({
    id: "confirmStopped",
    summary: "confirm that a server is off, in place of the fence",
    description: "Make sure first: if the server still runs, its groups are then active on two servers at once.",
    fields: { server: server("the server that is off for certain") },
    dryRun: false,
    request: ({ server }, by) => ({ op: "confirm-stopped", server, by }),
    command: {
      help: `Make sure first that the server is off and stays off, in the EC2 console or at
the machine. Silent is not enough: Baton believes you, and if the server still
runs, the group is then active on two servers at once.

Some failovers wait for this confirmation: one whose fence can't find out
whether the server is off; one of a group that is frozen there; and, with a
tie-breaker, one that still receives packets in the name of a server that it
does not understand, and one on a server that has lost its memory and has not
heard all others since. So do a new machine with the name of the server, and a
group whose record the witness has lost; for that, this server must have the
latest cluster.yaml. \`baton status\` shows which.`,
      consent: {
        help: "the server is off, I have made sure",
        refusal: ({ server }) =>
          `the cluster can't check this: if ${server} still runs, its groups will be active on two servers at once ` +
          `and may damage their data. Make sure that ${server} is off (the EC2 console says stopped or ` +
          "terminated), then repeat the command with --yes",
      },
      on: "the server that waits; default: this one",
      accepted: ({ server }) => `${server} now counts as off`,
      exit: "0 accepted, 1 refused, with the reason, 2 without --yes.",
    },
  }),

  "unblock": operation({
    id: "unblockGroup",
    summary: "confirm that nothing of a blocked group runs",
    description: "Make sure first: whatever still runs may then be active on two servers at once.",
    fields: { group },
    dryRun: false,
    request: ({ group }, by) => ({ op: "unblock", group, by }),
    command: {
      help: `A group is blocked when a resource that has never been online fails to stop.
Baton repeats the stop, and the block ends when that succeeds. If it can't
succeed, make sure that nothing of the group runs on that server, and confirm it
with this command. The group then starts again, unless you have stopped it.`,
      consent: {
        help: "nothing of the group runs there, I have made sure",
        refusal: ({ group }) =>
          `the cluster can't check this: whatever still runs of ${group} may be active on two servers at once. ` +
          "Make sure that nothing does, then repeat the command with --yes",
      },
      on: "the server; default: the one on which it is blocked",
      accepted: ({ group }) => `${group} is released after the next attempt to stop it`,
      exit: "0 accepted, 1 refused, with the reason, 2 without --yes.",
    },
    journal: { "operator-unblocks": ({ group, by }) => `${by} confirms that nothing of ${group} runs here.` },
  }),

  "raise-version": operation({
    id: "raiseVersion",
    summary: "end an upgrade: use the newest cluster version",
    description: "Every server must speak it. Afterwards no server can go back to an earlier release.",
    fields: {},
    dryRun: true,
    request: (_, by) => ({ op: "raise-version", by }),
    command: {
      summary: "end an upgrade: use what is new in this release",
      help: `Ends an upgrade. The cluster then uses the newest cluster version of this agent,
and all that is new in it. Every server must run a release that has this
version. No group stops or moves.

Afterwards no server can go back to an earlier release.`,
      dryRun: "only say whether it would be refused",
      on: null,
      waitsFor: "version",
      exit: `0 accepted, also if the cluster has that version already;
1 refused, with the servers that hold it back; 2 usage error.`,
    },
  }),
};
