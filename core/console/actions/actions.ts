/**
 * The operations that the console offers for a group, a server or a monitor in its present state.
 *
 * @module
 */
import type { GroupSummary, MonitorSummary, ServerSummary, Summary } from "../../status/summary.ts";

/** The thing to act on. */
export interface Subject {
  /** A mirror has the name of its monitor. */
  kind: "group" | "server" | "monitor" | "mirror";
  name: string;
}

/** An operation of the API. */
export interface Action {
  label: string;
  /** Its consequences, in sentences. */
  effect: string;
  operation: string;
  fields: Record<string, unknown>;
  /** True if it changes nothing, so that it needs no dry run. */
  harmless?: boolean;
  /** Returns whether a summary shows the result. Absent: the answer of the agent is the result. */
  isDone?(summary: Summary): boolean;
}

/** Returns the actions that make sense now. */
export function actionsFor({ kind, name }: Subject, summary: Summary): Action[] {
  const named = <One extends { name: string }>(all: One[]) => all.filter((one) => one.name === name);
  if (kind === "group") return named(summary.groups).flatMap(groupActions);
  if (kind === "mirror") return named(summary.monitors).flatMap((monitor) => mirrorActions(monitor, summary));
  return kind === "server" ? named(summary.servers).flatMap(serverActions) : named(summary.monitors).map(monitorAction);
}

function groupActions({ name: group, state, servers, reserve, frozen, epoch }: GroupSummary): Action[] {
  const action = (
    label: string,
    operation: string,
    effect: string,
    is?: (now: GroupSummary) => boolean,
    fields = {},
  ) => ({
    label,
    operation,
    effect,
    fields: { group, ...fields },
    ...(is ? { isDone: ({ groups }: Summary) => groups.some((now) => now.name === group && is(now)) } : {}),
  });
  if (frozen) return [action("Thaw", "thaw", `Baton recovers ${group} and fails it over again.`, (now) => !now.frozen)];
  const reset = action(
    "Reset",
    "reset",
    `Baton forgets the errors and recovery steps of ${group}. Nothing starts or stops.`,
  );
  const stop = action(
    "Stop",
    "stop",
    `${group} goes down, and stays down until somebody starts it.`,
    (now) => now.state === "stopped",
  );
  if (state !== "online") {
    const effect = `${group} starts on the server that its policy chooses. Its recorded failures are cleared.`;
    return [
      action("Start", "start", effect, (now) => now.state === "online"),
      ...state === "stopped" ? [] : [stop],
      reset,
    ];
  }
  const moves = reserve.map((to) => {
    const effect = `${group} stops on ${servers[0]}, and then starts on ${to}. Clients wait meanwhile.`;
    return action(`Move to ${to}`, "move", effect, (now) => now.state === "online" && now.servers[0] === to, { to });
  });
  const drill = action(
    "Drill",
    "drill",
    `${group} moves to the next server, and the history notes it as a drill. Clients wait meanwhile.`,
    (now) => now.state === "online" && now.epoch > epoch,
  );
  const freeze = action(
    "Freeze",
    "freeze",
    `${group} stays on ${servers[0]}, without recovery and failover, until somebody thaws it.`,
    (now) => now.freezeConfirmed,
  );
  return [...moves, stop, freeze, ...reserve.length > 0 ? [drill] : [], reset];
}

function serverActions({ name: server, drained, groups }: ServerSummary): Action[] {
  const now = ({ servers }: Summary) => servers.find(({ name }) => name === server);
  const preflight = {
    label: "Preflight",
    operation: "preflight",
    effect: "Each server checks whether it could carry its groups. Nothing is changed.",
    fields: { all: true },
    harmless: true,
  };
  const change: Action = drained
    ? {
      label: "Undrain",
      operation: "undrain",
      effect: `${server} may take groups again.`,
      fields: { server },
      isDone: (summary) => now(summary)?.drained === false,
    }
    : {
      label: "Drain",
      operation: "drain",
      effect:
        `Each group of ${server} moves away, if another server can take it. ${server} takes none until it is undrained.`,
      fields: { server },
      isDone: (summary) =>
        now(summary)?.drained === true && now(summary)?.groups.length === 0 &&
        !summary.groups.some(({ name, state }) => groups.includes(name) && state !== "online"),
    };
  return [change, preflight];
}

/** The dry run says what each will do. */
function mirrorActions({ group }: MonitorSummary, { server: me, groups, servers }: Summary): Action[] {
  const action = (label: string, effect: string, fields = {}) => ({
    label,
    effect,
    operation: "recover-mirror",
    fields: { group, ...fields },
  });
  return [
    action(`Recover the copy on ${me}`, ""),
    ...(groups.find(({ name }) => name === group)?.candidates ?? []).map((discard) =>
      action(
        `Give up the writes of ${discard}`,
        `Do this in the console of ${discard} first, if it runs, and then in that of the other server.`,
        // A server that loses and runs has taken the snapshot itself.
        {
          discard,
          snapshot: discard === me || !servers.some(({ name, status }) => name === discard && status === "online"),
        },
      )
    ),
  ];
}

function monitorAction({ name: monitor, status }: MonitorSummary): Action {
  const suspend = status !== "suspended";
  return {
    label: suspend ? "Suspend" : "Resume",
    operation: suspend ? "suspend" : "resume",
    effect: suspend
      ? `${monitor} recovers nothing on any server until somebody resumes it.`
      : `${monitor} recovers failures again.`,
    fields: { monitor },
    isDone: ({ monitors }) => monitors.some((now) => now.name === monitor && (now.status === "suspended") === suspend),
  };
}
