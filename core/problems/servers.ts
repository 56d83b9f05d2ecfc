/**
 * Detects problems of servers: the other servers (unreachable, unreadable packets, slow, a different version or a wrong
 * clock), their fencing and EC2 instances, and the local server. `problem.ts` describes each kind.
 */
import type { Condition } from "../cluster/reasons/why.ts";
import { arrivingFrom, offlineServer } from "./offline.ts";
import { type Problem, problem, type Subject } from "./problem.ts";
import type { ObservedState } from "./observed_state.ts";

/** The code of the preflight finding that wall clocks differ. */
const CLOCK_CODE = 40;

/** Returns the problems of the other servers. */
export function serverProblems(observed: ObservedState): Problem[] {
  const { me, servers, votes: { visible } } = observed.view;
  return servers.filter(({ name }) => name !== me).flatMap(
    ({ name, status, unclear, silentMs, late, noPower, votes }) => {
      const subject: Subject = { kind: "server", name };
      const away = offlineServer(observed, name);
      if (unclear) return [problem("server-unclear", subject, unclear)];
      if (away?.left) return [problem("server-left", subject, {})];
      if (away) return [problem("server-silent", subject, { me, away }, { forMs: silentMs })];
      if (status !== "online") return [];
      const arriving = arrivingFrom(observed, name);
      // Its heartbeats arrive, but they acknowledge none of this server's.
      if (!late && arriving.length > 0 && votes.length > 0 && !votes.some((vote) => visible.includes(vote))) {
        return [
          problem("server-silent", subject, { me, away: { server: name, left: false, silentMs, unclear, arriving } }),
        ];
      }
      return [
        ...onlineProblems(observed, subject),
        ...(late ? [problem("answers-late", subject, { me, ...late })] : []),
        ...(noPower ? [problem("no-power", subject, {})] : []),
      ];
    },
  );
}

function onlineProblems(observed: ObservedState, subject: Subject): Problem[] {
  const { view: { me }, paths = [], preflight } = observed;
  const { name } = subject;
  const here = preflight?.own?.version;
  const version = preflight?.peers[name]?.version;
  const clock = preflight?.own?.findings.find((finding) =>
    finding.code === CLOCK_CODE && finding.subject === name && finding.status !== "ok"
  );
  return [
    ...lateProblems(observed, subject),
    // If all paths were down, the server would not be online.
    ...paths.filter(({ server, down }) => server === name && down).map(({ path, address, silentMs }) =>
      problem("path-down", { ...subject, name }, { path: path + 1, address, silentMs }, { forMs: silentMs })
    ),
    ...(clock ? [problem("clocks-differ", subject, { message: clock.message })] : []),
    ...(here === undefined || version === undefined || version === here
      ? []
      : [problem("versions-differ", subject, { version, here, me })]),
  ];
}

/** Returns a problem if the server is so slow that placement prefers other servers. */
export function lateProblems({ view: { groups } }: ObservedState, subject: Subject): Problem[] {
  for (const { servers } of groups) {
    const is = servers.find(({ name }) => name === subject.name)?.why;
    if (is && isLate(is)) return [problem("server-late", subject, { is })];
    if (is && isDisk(is)) return [problem("disk-slow", subject, { is })];
  }
  return [];
}

function isLate({ kind }: Condition): boolean {
  return kind === "answered-late" || kind === "loses-leases";
}

function isDisk({ kind }: Condition): boolean {
  return kind === "disk-waits" || kind === "disk-took";
}

// Problems of the fence: servers that it would be unable to stop, or has failed to stop.

/** Returns the problems of the fence. */
export function fenceProblems({ view, fence }: ObservedState): Problem[] {
  const off = new Set((view.fence?.targets ?? []).filter(({ stopped }) => stopped).map(({ server }) => server));
  const subject = (name: string): Subject => ({ kind: "server", name });
  return [
    ...(view.fence?.targets ?? []).filter(({ stopped, said }) => !stopped && said !== "").map(({ server, said }) =>
      problem("fence-failed", subject(server), { said })
    ),
    ...(fence?.targets ?? []).flatMap(({ target, ready, code, message }) => {
      if (ready === null || ready === "normal" || off.has(target)) return [];
      const found = code === null ? { message } : { code, message };
      return [problem("fence-unready", subject(target), { fence: fence!.type, status: ready, found })];
    }),
  ];
}

// Problems that EC2 reports for the instances of the other servers.

/** Returns the problems of the instances. */
export function instanceProblems({ view, instances }: ObservedState): Problem[] {
  if (!instances) return [];
  const { failure, servers } = instances;
  if (failure) return [problem("instances-unknown", { kind: "server", name: view.me }, { failure })];
  return servers.flatMap(({ server, id, state, impaired, events }) => {
    const subject: Subject = { kind: "server", name: server };
    const observed = view.servers.find(({ name }) => name === server);
    // A heartbeat is more recent than any data from EC2.
    const isOff = state !== "running" && state !== "pending" && observed?.status !== "online";
    if (isOff) return [problem("instance-off", subject, { id, state }, observed?.left ? { severity: "notice" } : {})];
    return [
      ...impaired.length > 0 ? [problem("instance-impaired", subject, { id, impaired })] : [],
      ...events.length > 0 ? [problem("instance-event", subject, { id, events })] : [],
    ];
  });
}

// Problems of the local server itself: its disk, its state directory, its history and drop-ins, and `--no-power`.

/** The maximum number of actions listed that `--no-power` has suppressed. */
const MAX_WITHHELD = 5;

/** Returns the problems of the local server. */
export function ownProblems(observed: ObservedState): Problem[] {
  const { view: { me, leaving, disk }, stateFolder: stateDirectory, history, dropIns = [], noPower } = observed;
  const subject: Subject = { kind: "server", name: me };
  const withheld = noPower?.withheld ?? [];
  return [
    ...(leaving ? [problem("leaving", subject, {})] : []),
    ...(stateDirectory ? [problem("state-folder", subject, { message: stateDirectory })] : []),
    ...(disk.slow ? [problem("disk-slow", subject, { is: disk.slow })] : lateProblems(observed, subject)),
    ...(noPower ? [problem("no-power", subject, {})] : []),
    ...(withheld.length > 0
      ? [
        problem("power-withheld", subject, {
          count: withheld.length,
          latest: withheld.slice(-MAX_WITHHELD).map(({ text }) => text),
        }),
      ]
      : []),
    ...(history ? [problem("history-waits", subject, { problem: history })] : []),
    ...dropIns.flatMap(({ type, outdated }) =>
      outdated === null ? [] : [problem("drop-in-outdated", { kind: "drop-in", name: type }, { why: outdated })]
    ),
  ];
}
