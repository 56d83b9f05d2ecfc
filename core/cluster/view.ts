/**
 * The whole cluster as one server sees it, as plain data for the status endpoint and the command line.
 *
 * @module
 */
import type { Failure } from "./events.ts";
import type { GroupRun } from "./groups/group.ts";
import type { Parts } from "./parts.ts";
import type { VersionView } from "./protocol/cluster_version.ts";
import type { Intent } from "./protocol/message.ts";
import { silencerOf, type StandingKind } from "./protocol/standing.ts";
import type { MonitorSpec } from "./spec.ts";
import type { Obstacle } from "./protocol/obstacle.ts";
import type { Condition, Obscurity, Why } from "./reasons/why.ts";
import type { MonitorStatus } from "./recovery/monitor_run.ts";
import { uncutStopMs } from "./stopping/stop_budget.ts";
import type { VoteRecord } from "./votes/vote_record.ts";
import { type GroupStatus, mayBeActive } from "./groups/status.ts";

/** The cluster as one server sees it. */
export interface View {
  me: string;
  leaving: boolean;
  /** The cluster version. Left out: the viewing agent speaks only the first. */
  version?: VersionView;
  votes: { held: string[]; total: number; majority: number; visible: string[]; quorum: boolean };
  /** Null if no tie-breaker is configured. */
  tieBreaker: { reached: boolean | null; message: string; weak: true } | null;
  /** Null if no witness is configured. */
  witness: { reached: boolean | null; message: string; weak: false } | null;
  /** Servers that are, or have to be, certainly off. Null if there is no fence. */
  fence: { required: boolean; targets: { server: string; stopped: boolean; said: Why | string }[] } | null;
  /**
   * The disk of the viewing server. `lastMs`: the duration of the latest write; `waitingMs`: that of the one in flight;
   * null if there is none.
   */
  disk: { lastMs: number | null; waitingMs: number | null; slow: Condition | null };
  /** The work that remains for the files that were applied. Left out: nothing. */
  files?: FilesView;
  servers: ServerView[];
  groups: GroupView[];
  monitors: MonitorView[];
}

/** The state of a change of the file. */
export interface FilesView {
  /** The generation of a file that does not have the viewing server; null if none is known. */
  removedBy: number | null;
  /**
   * A later file than the viewing server has; null if none is known. `servers`: those that only the witness names for
   * it.
   */
  later: { generation: number; servers: readonly string[] } | null;
  /** Groups that may still run as an earlier file had them, and those among them for which other groups wait. */
  uncleared: string[];
  givers: string[];
  /** The servers for which a change of the timing waits. */
  retimes: string[];
}

/** A server as the viewing one hears it. */
export interface ServerView {
  name: string;
  status: "online" | "offline" | "unknown";
  /** True if the server has left in order. */
  left: boolean;
  /** Null for the viewing server itself and for a server that was never heard. */
  silentMs: number | null;
  /** Why the server is there but not understood; null if it is understood, or silent. */
  unclear: { cause: Obscurity; message: string } | null;
  /** The late answers of the server. Left out: it answers in time, or there is no tie-breaker. */
  late?: LateView;
  votes: string[];
  /** True if the server says that it ends no machine (`--no-power`), neither its own nor another. */
  noPower: boolean;
  /** The newest cluster version of its agent, as it was last heard. Left out: it never was. */
  speaks?: number;
  /** True if a new machine with its name waits until the old one is proven gone. */
  replacement?: true;
  /** The drain of the server. Left out: it is not drained. */
  drained?: DrainView;
  /** The reasons why it could not take groups over. Left out: it is not heard, or is of an earlier release. */
  obstacles?: Obstacle[];
}

/** The late answers of a server. */
export interface LateView {
  /** How old the heartbeats are that it confirms. */
  tookMs: number;
  /** The silence after which it takes over from the viewing server. */
  waitsMs: number;
}

/** A drain. */
export interface DrainView {
  by: string;
  /** The words of the operator; null if there are none. */
  reason: string | null;
  /** True if the server also gives up groups that no other server can take. */
  force: boolean;
  /** False if the server is not known to have heard of it. */
  known: boolean;
  /**
   * The groups that it still has, each with what it waits for. Null: it is on its way, and not online on another server
   * yet.
   */
  left: { group: string; why: Why | null }[];
}

/** A group. */
export interface GroupView {
  name: string;
  /** The state on the viewing server. */
  status: GroupStatus;
  epoch: number;
  /** The server on which the group is active or on its way, as far as this server knows. */
  carrier: string | null;
  /**
   * False without a majority in sight, or if the witness hears its carrier: then a server that is not heard may carry the group, and no carrier does not
   * mean nowhere.
   */
  known: boolean;
  /**
   * The place of the group when its carrier was last heard, and how long ago that was. Null if the place is known, or
   * nobody has said it.
   */
  lastKnown: { server: string; agoMs: number } | null;
  /** How long the group has been in this state on the viewing server, in milliseconds. */
  forMs: number;
  /** How long this server may still serve the group; null if it may not. */
  leaseLeftMs: number | null;
  /** How long the latest start and stop on the viewing server took, in milliseconds; null before the first. */
  took?: { startMs: number | null; stopMs: number | null };
  /** How long a stop may take that an emergency would not cut off, in milliseconds. */
  uncutStopMs?: number;
  why: Why;
  /** Why the group waits here; null if it waits for nothing. */
  waiting: Why | null;
  voteRecord: VoteRecord;
  /** The freeze of the group. Left out: it is not frozen, and is not to be. */
  frozen?: FrozenView;
  /**
   * The server on which a new resource has failed to stop. `settled`: that is the viewing server, and nothing else of the
   * group is left there. Left out: the group is not blocked.
   */
  blocked?: { server: string; settled: boolean };
  /** The group runs on a server whose agent is restarting, and fails over after `leftMs`. Left out: it does not. */
  restarting?: { server: string; leftMs: number };
  /** The pause of the group. `leftMs`: until `maxPause` ends it; null on another server. Left out: none is known. */
  paused?: { server: string; leftMs: number | null };
  /** The preferred server to which `failback: auto` does not return yet, because of a check. Left out: there is none. */
  failback?: FailbackView;
  /** The rules by which the group should run apart from others. Left out: there are none. */
  apartFrom?: { rule: string; groups: string[] }[];
  /** The servers on which its service has been running since before the installation. Left out: there are none. */
  preexisting?: string[];
  intent: Intent;
  /** True if no other server takes the group over by itself. */
  byHand: boolean;
  /** Groups that must be online before this one starts. */
  startAfter: string[];
  /** Groups that must be down before this one stops. Left out: there are none. */
  stopAfter?: readonly string[];
  /** `failure`: the failure of the latest order to the resource on the viewing server; null if it did not fail. */
  /** `optional`: the final action of its start says `continue`, so the group goes on without it. */
  resources: { name: string; status: GroupStatus; failure: Failure | null; optional: boolean }[];
  /** The state of the group on each of its servers, in its order. */
  servers: { name: string; status: GroupStatus | "unknown"; ready: boolean; why: Condition | null; errors: number }[];
}

/** A failback that waits. */
export interface FailbackView {
  to: string;
  /** The monitor that has to pass there; null if only an operator can clear the errors of that server. */
  monitor: string | null;
  /** How long it has to pass, in milliseconds; null if that is not known. */
  passesMs: number | null;
}

/** A freeze. */
export interface FrozenView {
  /** The server to which the group is pinned; null if there is none yet. */
  server: string | null;
  /** True if enough votes remember the freeze, so the agent of that server may be stopped. */
  confirmed: boolean;
  /** True if an operator has thawed the group, and the freeze has not ended yet. */
  ending: boolean;
  /** Servers that are heard and do not remember the freeze. */
  missing: string[];
  /**
   * How long the freeze should still last, in milliseconds; negative if it should have ended. Null if nobody has said
   * how long.
   */
  leftMs: number | null;
}

/** A monitor. */
export interface MonitorView {
  name: string;
  status: MonitorStatus;
  code: number | null;
  /** The symptom; null if nothing more than the number is known. */
  symptom: string | null;
  message: string;
  /** Failures in a row, and how many of them make an error. */
  failures: number;
  of: number;
  /** The group that its recovery is about; null if it is about the server or all groups. */
  group: string | null;
  scripts: number;
  reactivations: number;
  failovers: number;
  /** How often its recovery began within the last hour. */
  begun: number;
  /** How often it began since the agent started. */
  recoveries: number;
  /** The operator who makes the monitor fail; null if nobody does. */
  forcedBy: string | null;
  /** The resources whose suspension includes it. Left out: none. */
  covers?: string[];
  /** Left out: nobody has suspended it. */
  suspended?: SuspensionView;
}

/** A suspension of a monitor. */
export interface SuspensionView {
  /** The monitor with which this implicit watch is suspended. Left out: it is suspended itself. */
  with?: string;
  by: string;
  reason: string | null;
  /** The time that is left, in milliseconds; null if it lasts until somebody resumes the monitor. */
  leftMs: number | null;
  /** Servers that are not known to have heard of it. */
  unheard: string[];
}

/** Returns the cluster as this server sees it. */
export function view(parts: Parts): View {
  const { local, disk, tieBreaker, voteTransfer, witness, fencing } = parts;
  const visible = parts.votes.visible();
  return {
    me: local.me,
    leaving: parts.leave.leaving,
    version: parts.version.view(),
    votes: {
      held: voteTransfer.votes,
      total: local.totalVotes,
      majority: local.majority,
      visible,
      quorum: visible.length >= local.majority,
    },
    tieBreaker: local.spec.tieBreaker ? { ...tieBreaker.view(), weak: true } : null,
    witness: local.spec.witness ? { ...witness.view(), weak: false } : null,
    fence: local.spec.fence ? { required: fencing.required, targets: fencing.view() } : null,
    disk: { lastMs: disk.lastMs, waitingMs: disk.waitingMs, slow: disk.slow ?? null },
    ...filesOf(parts),
    servers: local.spec.servers.map((name) => ({ ...serverView(parts, name), ...obstaclesOf(parts, name) })),
    groups: parts.groups.filter(({ spec }) => !spec.removed).map((run) => groupView(parts, run)),
    monitors: parts.monitors.monitors.map(({ spec, state, escalation }) => ({
      name: state.name,
      status: state.status,
      code: state.code ?? null,
      symptom: state.symptom ?? null,
      message: state.message,
      failures: state.failures,
      of: spec.retries + 1,
      group: "group" in spec.recovery.target ? spec.recovery.target.group : null,
      scripts: state.escalation.scripts,
      reactivations: state.escalation.reactivations,
      failovers: state.escalation.failovers,
      begun: escalation.begun,
      recoveries: state.escalation.recoveries,
      forcedBy: state.forcedBy,
      ...spec.covers && { covers: [...spec.covers] },
      ...suspensionOf(parts, spec),
    })),
  };
}

function serverView(parts: Parts, name: string): ServerView {
  const { local, peers, presence, voteTransfer } = parts;
  const { noPower } = local;
  const drained = drainOf(parts, name);
  const speaks = parts.version.speaks(name);
  const version = {
    ...(speaks === undefined ? {} : { speaks }),
    ...(parts.replacements.waits(name) ? { replacement: true as const } : {}),
  };
  if (name === local.me) {
    return {
      name,
      status: "online",
      left: false,
      silentMs: null,
      unclear: null,
      votes: voteTransfer.votes,
      noPower,
      ...version,
      ...drained,
    };
  }
  const heard = peers.everHeard(name);
  const there = presence.there(name) !== undefined;
  const status = peers.fresh(name) && !peers.left(name)
    ? "online"
    : there || !(heard || peers.left(name))
    ? "unknown"
    : "offline";
  return {
    name,
    status,
    left: peers.left(name),
    silentMs: heard ? Math.round(peers.silentMs(name)) : null,
    unclear: presence.view(name),
    votes: peers.heartbeat(name)?.votes ?? [],
    noPower: peers.heartbeat(name)?.noPower ?? false,
    ...version,
    ...lateOf(parts, name),
    ...drained,
  };
}

function obstaclesOf({ candidates }: Parts, server: string): Pick<ServerView, "obstacles"> {
  const obstacles = candidates.obstacles(server);
  return obstacles ? { obstacles: [...obstacles] } : {};
}

function lateOf({ local, peers, detectionPromise }: Parts, server: string): { late?: LateView } {
  const tookMs = local.spec.tieBreaker ? detectionPromise.lateness(server) : undefined;
  const waitsMs = peers.heartbeat(server)?.detectionMs;
  return tookMs === undefined || waitsMs === undefined ? {} : { late: { tookMs, waitsMs } };
}

function drainOf(parts: Parts, server: string): { drained?: DrainView } {
  const { standing, draining, candidates, groups } = parts;
  const drain = standing.drain(server);
  if (!drain) return {};
  const { by, reason = null, force = false } = drain;
  const left = groups.flatMap((run) => {
    const status = candidates.statusOn(run, server);
    if (status === undefined && !draining.isOnItsWay(run, server)) return [];
    if (status !== "online") return [{ group: run.name, why: null }];
    return [{
      group: run.name,
      why: draining.frozenOn(run, server) ?? (force ? null : draining.stays(run, server) ?? null),
    }];
  });
  return { drained: { by, reason, force, known: !unheardBy(parts, "drain", server).includes(server), left } };
}

function suspensionOf(parts: Parts, spec: MonitorSpec): { suspended?: SuspensionView } {
  const monitor = silencerOf(parts.local.durable.standing, spec) ?? spec.name;
  const suspension = parts.standing.suspension(monitor);
  if (!suspension) return {};
  const { by, reason = null, leftMs = null } = suspension;
  return {
    suspended: {
      by,
      reason,
      leftMs,
      unheard: unheardBy(parts, "suspend", monitor),
      ...monitor !== spec.name && { with: monitor },
    },
  };
}

/** Returns the servers that are not known to have heard of the latest standing request about `name`. */
function unheardBy({ local, peers, standing }: Parts, kind: StandingKind, name: string): string[] {
  return local.others.filter((server) => {
    const heartbeat = peers.fresh(server) ? peers.heartbeat(server) : undefined;
    return !heartbeat || !standing.isKnownTo(heartbeat, kind, name);
  });
}

function filesOf({ editions, regrouping: { uncleared }, retiming: { awaited } }: Parts): Pick<View, "files"> {
  const { removedBy = null, unknown: [stamp], record: { edition }, has } = editions;
  const lacked = has < edition.generation ? { generation: edition.generation, servers: [] } : null;
  const later = stamp ? { generation: stamp.generation, servers: stamp.asked } : lacked;
  if (removedBy === null && later === null && uncleared.length + awaited.length === 0) return {};
  const givers = uncleared.filter((group) => edition.givers.includes(group));
  return { files: { removedBy, later, uncleared, givers, retimes: awaited } };
}

function groupView(parts: Parts, run: GroupRun): GroupView {
  const { local, peers, voter, reminders, decisions, candidates } = parts;
  const untilMs = parts.leases.untilMs(run.lease);
  const states = new Map<string, GroupStatus | "unknown">(local.spec.servers.map((server) => {
    if (server === local.me) return [server, run.status] as const;
    const known = peers.fresh(server) && !peers.left(server);
    const news = known ? peers.news(server, run.name) : undefined;
    return [server, news?.paused ? "offline-pending" : news?.status ?? "unknown"] as const;
  }));
  // Beside a server that serves the group, another one may not have stopped yet.
  const serves = local.spec.servers.find((server) => states.get(server) === "online");
  const carrier = serves ?? local.spec.servers.find((server) => {
    const state = states.get(server) ?? "unknown";
    return state !== "unknown" && mayBeActive(state);
  }) ?? null;
  const absent = carrier === null ? absentServers(parts, run) : [];
  // A frozen group goes on although nobody hears its server.
  const restarting = carrier === null ? parts.restarts.of(run.name) : undefined;
  const pinned = local.pins.holder(run.name) ?? restarting?.server;
  const away = carrier === null ? [pinned ?? local.me].filter((one) => absentOf(parts, one)) : [];
  const waiting = decisions.waitingOf(run.name) ?? parts.freeze.waitsFor(run) ?? null;
  const seesAll = parts.votes.visible().length >= local.majority && witnessedCarrier(waiting) === null;
  const known = away.length === 0 && (absent.length === 0 || seesAll);
  const frozen = frozenView(parts, run);
  const blockedOn = local.pins.blockedOn(run.name);
  const apartFrom = (local.spec.exclusions ?? []).filter(({ groups }) => groups.includes(run.name))
    .map(({ name, groups }) => ({ rule: name, groups: groups.filter((group) => group !== run.name) }));
  const preexisting = parts.adoption.keepers(run);
  return {
    name: run.name,
    status: run.status,
    epoch: voter.voteRecord(run.name).epoch,
    carrier,
    known,
    lastKnown: known ? null : lastCarrier(parts, run, away.length > 0 ? away : absent),
    forMs: Math.max(0, Math.round(local.nowMs - run.sinceMs)),
    leaseLeftMs: run.leased && !run.fenced && untilMs > local.nowMs ? Math.round(untilMs - local.nowMs) : null,
    took: run.took,
    uncutStopMs: uncutStopMs(run.timing, local.spec.emergencyStop),
    why: run.why,
    waiting,
    voteRecord: voter.voteRecord(run.name),
    ...(frozen ? { frozen } : {}),
    ...(blockedOn && { blocked: { server: blockedOn, settled: run.blocked && parts.blocks.isSettled(run) } }),
    ...(restarting && { restarting }),
    ...pauseOf(parts, run),
    ...failbackOf(parts, run, serves),
    ...(apartFrom.length > 0 && { apartFrom }),
    ...(preexisting.length > 0 && { preexisting }),
    intent: reminders.intent(run.name),
    byHand: run.spec.failover === "manual",
    startAfter: (run.spec.startAfter ?? []).map(({ group }) => group),
    ...(run.spec.stopAfter && { stopAfter: run.spec.stopAfter.groups }),
    resources: run.spec.resources.map(({ name, activateFinalAction }, index) => ({
      name,
      status: run.resourceStatus(index),
      failure: run.failureOf(name),
      optional: activateFinalAction === "continue",
    })),
    servers: candidates.of(run).map((candidate) => ({
      name: candidate.server,
      status: states.get(candidate.server) ?? "unknown",
      ready: candidate.ready,
      why: candidate.why ?? candidate.slow ?? null,
      errors: candidate.errors,
    })),
  };
}

/** Returns the server whose lease at the witness keeps this one waiting; null if there is none. */
export function witnessedCarrier(waiting: Why | null): string | null {
  const third = waiting?.kind === "too-few-agree" ? waiting.third : [];
  return third.find((why) => why.kind === "witness-waits")?.holder ?? null;
}

function failbackOf(parts: Parts, run: GroupRun, active: string | undefined): Pick<GroupView, "failback"> {
  if (run.spec.failback !== "auto") return {};
  const all = parts.candidates.of(run);
  const index = all.findIndex(({ server }) => server === active);
  for (const { server: to, alive, errors } of all.slice(0, Math.max(0, index))) {
    if (!alive) continue;
    const news = to === parts.local.me ? parts.fitness.news(run) : parts.peers.news(to, run.name);
    const is = news?.why ?? news?.unwell;
    if (is?.kind === "unwell") return { failback: { to, monitor: is.monitor, passesMs: null } };
    if (is?.kind === "unchecked") return { failback: { to, monitor: is.monitor, passesMs: is.forMs ?? null } };
    const monitor = parts.decisions.failingCheck(run);
    if (monitor !== undefined) return { failback: { to, monitor, passesMs: null } };
    if (errors > all[index]!.errors) return { failback: { to, monitor: null, passesMs: null } };
  }
  return {};
}

function pauseOf({ local, peers }: Parts, run: GroupRun): Pick<GroupView, "paused"> {
  const leftMs = Math.max(0, Math.round(run.sinceMs + (run.spec.maxPauseMs ?? 0) - local.nowMs));
  if (run.paused) return { paused: { server: local.me, leftMs } };
  const server = local.others.find((other) => peers.fresh(other) && peers.news(other, run.name)?.paused);
  return server === undefined ? {} : { paused: { server, leftMs: null } };
}

function frozenView({ local, disk, peers, reminders }: Parts, { name }: GroupRun): FrozenView | undefined {
  const { pins } = local;
  const server = pins.holder(name) ?? null;
  const wanted = pins.wanted(name);
  if (server === null && !wanted) return undefined;
  const { number } = pins.of(name, server ?? local.me);
  const written = server === null ? undefined : disk.pins(name)[server];
  const leftMs = reminders.leftMs(name);
  const missing = server === null
    ? []
    : local.spec.servers.filter((other) =>
      other === local.me ? (written?.number ?? 0) < number : peers.fresh(other) &&
        (peers.news(other, name)?.pins?.[server]?.number ?? 0) < number
    );
  // A holder that forgets the confirmation would not leave the group running.
  const confirmed = written?.number === number && written.boot !== undefined;
  return { server, confirmed, ending: !wanted, missing, leftMs };
}

/** Returns whether the agent of a server is not heard, for whatever reason. */
function absentOf({ local, peers }: Parts, server: string): boolean {
  return server !== local.me && (!peers.fresh(server) || peers.left(server));
}

/** Returns the servers of a group of which nothing is known now. */
function absentServers({ local, peers, fencing }: Parts, { spec: { servers } }: GroupRun): string[] {
  return servers.filter((server) =>
    server !== local.me && !peers.fresh(server) && !peers.left(server) && !fencing.stopped(server)
  );
}

/** Returns the absent server that was the last to say that it carries the group. */
function lastCarrier({ peers }: Parts, { name }: GroupRun, absent: readonly string[]): GroupView["lastKnown"] {
  const [last] = absent
    .filter((server) => mayBeActive(peers.news(server, name)?.status ?? "offline"))
    .map((server) => ({ server, agoMs: Math.round(peers.quietMs(server)) }))
    .sort((a, b) => a.agoMs - b.agoMs);
  return last ?? null;
}
