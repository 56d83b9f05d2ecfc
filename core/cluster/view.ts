/**
 * Builds the view: the whole cluster as one server sees it, as plain data for the status endpoint and the command line.
 * It is printed as JSON, so some fields keep older names: `carrier` is the active server, `files` a configuration
 * change, `unclear` a server's unusable packets, and `speaks` the newest cluster version that it supports. A *frozen*
 * group is in maintenance mode, and a *pin* is the voters' record of that.
 *
 * @module
 */
import type { Failure } from "./events.ts";
import { isThawStored } from "./freeze/thaw_votes.ts";
import type { GroupRun } from "./groups/group.ts";
import type { Parts } from "./parts.ts";
import type { VersionView } from "./protocol/cluster_version.ts";
import type { Intent } from "./protocol/message.ts";
import { type StandingKind, suspendedVia } from "./protocol/standing.ts";
import type { MonitorSpec } from "./spec.ts";
import type { Obstacle } from "./protocol/obstacle.ts";
import type { Condition, UnusableCause, Why } from "./reasons/why.ts";
import type { ServiceCondition } from "./reasons/recovery.ts";
import { serviceCondition } from "./recovery/assessment.ts";
import type { MonitorState, MonitorStatus } from "./recovery/monitor_run.ts";
import { pausesHere } from "./stopping/stop_plan.ts";
import { uncutStopMs } from "./stopping/stop_budget.ts";
import type { VoteRecord } from "./votes/vote_record.ts";
import { type GroupStatus, mayBeActive } from "./groups/status.ts";

/** The cluster as one server sees it. */
export interface View {
  /** The responding server. */
  me: string;
  /** True if this server's agent is shutting down. */
  leaving: boolean;
  /** The cluster version. Absent if the agent supports only the first. */
  version?: VersionView;
  votes: {
    /** Each entry is a vote that this server holds. */
    held: string[];
    /** The total number of votes in the cluster. */
    total: number;
    /** The number of votes required for quorum. */
    majority: number;
    /** Each entry is a vote that this server can currently count on. */
    visible: string[];
    /** True if this server has quorum. */
    quorum: boolean;
  };
  /** Null if no tie-breaker is configured. */
  tieBreaker: {
    /** True if the witness or tie-breaker is reachable; null if not contacted yet. */
    reached: boolean | null;
    /** The latest response of the witness or tie-breaker. */
    message: string;
    /** True when both sides of a network partition may get this vote. */
    weak: true;
  } | null;
  /** Null if no witness is configured. */
  witness: {
    /** True if the witness or tie-breaker is reachable; null if not contacted yet. */
    reached: boolean | null;
    /** The latest response of the witness or tie-breaker. */
    message: string;
    /** True when both sides of a network partition may get this vote. */
    weak: false;
  } | null;
  /** The servers that are, or have to be, confirmed off. Null if there is no fence. */
  fence: {
    required: boolean;
    targets: {
      /** The server to fence. */
      server: string;
      /** True if the server is confirmed to be off. */
      stopped: boolean;
      /**
       * The result of the latest fencing attempt as structured data, if available.
       *
       * @opaque
       */
      said: Why | string;
    }[];
  } | null;
  /** The speed at which this server persists its state. A time is null if there is no such write. */
  disk: {
    /** How long the latest write of the agent's state took, in milliseconds. */
    lastMs: number | null;
    /** How long the current write of the agent's state has taken so far, in milliseconds. */
    waitingMs: number | null;
    slow: Condition | null;
  };
  /** The remaining work of a configuration change; absent if there is none. */
  files?: ConfigChangeView;
  servers: ServerView[];
  groups: GroupView[];
  monitors: MonitorView[];
}

/** The progress of a configuration change. */
export interface ConfigChangeView {
  /** The generation of the configuration that removed this server. */
  removedBy: number | null;
  /** A newer configuration than this server has; null if none is known. */
  later: {
    /** A newer configuration generation that this server lacks. */
    generation: number;
    /** Each entry is a server that may have the newer configuration. */
    servers: readonly string[];
  } | null;
  /** Each entry is a group that may still be running under an earlier configuration. */
  uncleared: string[];
  /** Each entry is a group in `uncleared` that must be seen stopped before other groups can start. */
  givers: string[];
  /** Each entry is a server that a change of `timing` is waiting for. */
  retimes: string[];
}

/** A server, as the responding server sees it. */
export interface ServerView {
  /** The name in cluster.yaml. */
  name: string;
  status: "online" | "offline" | "unknown";
  /** True if the server's agent was stopped gracefully. */
  left: boolean;
  /**
   * The time since the server's last heartbeat, in milliseconds; null for the responding server, or if none has arrived.
   */
  silentMs: number | null;
  /** Why the server's packets arrive but cannot be used; null if they can, or if none arrive. */
  unclear: {
    /**
     * A machine-readable name for why the server's packets cannot be used.
     *
     * @open
     */
    cause: UnusableCause;
    /** A description of the unusable packets. */
    message: string;
  } | null;
  /** Present if the server acknowledges heartbeats late, in a cluster with a tie-breaker. */
  late?: LateView;
  /** Each entry is a vote that the server holds. */
  votes: string[];
  /** True if the server's agent runs with --no-power (no shutdown, reboot or fencing). */
  noPower: boolean;
  /** The newest cluster version that the server's agent supports, as last reported. */
  speaks?: number;
  /** A replacement machine with this name is waiting for proof that the old one is off. */
  replacement?: true;
  /** Present if the server is drained. */
  drained?: DrainView;
  /** The reasons why the server could not take over groups; absent if unknown. */
  obstacles?: Obstacle[];
}

/** The delay of a server's acknowledgements. */
export interface LateView {
  /** The age of the heartbeats that the server acknowledges, in milliseconds. */
  tookMs: number;
  /** How long the server waits without heartbeats before it takes over from the responding server, in milliseconds. */
  waitsMs: number;
}

/** A drain. */
export interface DrainView {
  /** The operator who requested the drain. */
  by: string;
  /** The reason given for the drain. */
  reason: string | null;
  /** True if groups that no other server can take over are stopped. */
  force: boolean;
  /** False if the server may not have received the drain request yet. */
  known: boolean;
  /**
   * The groups that have not finished moving, each with what it waits for. `why` is null while the group is on its
   * way to another server.
   */
  left: { group: string; why: Why | null }[];
}

/** A group. */
export interface GroupView {
  /** The name in cluster.yaml. */
  name: string;
  /** The group's state on this server. */
  status: GroupStatus;
  /** A counter that increases each time a server acquires the group. */
  epoch: number;
  /** The server on which the group is running, starting or stopping. */
  carrier: string | null;
  /**
   * False if an unreachable server may be running the group: this server has no quorum, or the witness or a peer shows
   * another active server. A `carrier` of null then does not mean that the group is down.
   */
  known: boolean;
  /** The last known location of the group. Null if the present location is known, or if none was ever reported. */
  lastKnown: {
    /** The last known active server. */
    server: string;
    /** The time since that server was last reachable, in milliseconds. */
    agoMs: number;
  } | null;
  /** How long the group has been in this state on this server, in milliseconds. */
  forMs: number;
  /** The time left on this server's lease for the group, in milliseconds; null if it has no lease. */
  leaseLeftMs: number | null;
  /** How long the latest start and stop on the viewing server took, in milliseconds; null before the first. */
  took?: {
    /** How long the latest start took on this server, in milliseconds; null if there was none. */
    startMs: number | null;
    /** How long the latest stop took on this server, in milliseconds; null if there was none. */
    stopMs: number | null;
  };
  /** The longest that a stop can take without being cut short during self-fencing, in milliseconds. */
  uncutStopMs?: number;
  /** True if self-fencing pauses the group instead of stopping it. */
  pausable?: true;
  why: Why;
  /** The reason that the group waits on this server; null if it does not. */
  waiting: Why | null;
  voteRecord: VoteRecord;
  /** Present if the group is frozen, or a freeze has been requested. */
  frozen?: FrozenView;
  /** True if an earlier freeze has ended here, but no reachable majority of the votes has stored that. */
  thawUnconfirmed?: true;
  /**
   * The server on which a new resource has failed to stop. `settled`: that is the viewing server, and nothing else of the
   * group is left there. Left out: the group is not blocked.
   */
  blocked?: {
    /** The server on which a new resource has failed to stop. */
    server: string;
    /** True if the group is blocked on this server and all its other resources have stopped. */
    settled: boolean;
  };
  /** Present if the group runs on a server whose agent is restarting. */
  restarting?: {
    /** The server on which the group keeps running while its agent restarts. */
    server: string;
    /** Milliseconds until the group fails over if that agent does not return. */
    leftMs: number;
  };
  /** Present if the group is known to be paused. `maxPause` limits the pause. */
  paused?: {
    /** The server on which the group is paused; its status there is offline-pending. */
    server: string;
    /** How long the pause may still last, in milliseconds; null on another server. */
    leftMs: number | null;
  };
  /** The preferred server to which `failback: auto` does not return yet, because of a check. Left out: there is none. */
  failback?: FailbackView;
  /** The exclusion rules that apply to the group; absent if there are none. */
  apartFrom?: {
    /** The name of an exclusion rule that keeps groups on different servers. */
    rule: string;
    /** Each entry is another group in the exclusion rule. */
    groups: string[];
  }[];
  /** Each entry is a server on which the service has been running since before Baton was installed. */
  preexisting?: string[];
  intent: Intent;
  /** True if failover is manual: no standby takes over automatically. */
  byHand: boolean;
  /** Each entry is a group that must be online before this group starts. */
  startAfter: string[];
  /** Each entry is a group in `startAfter` for which this group waits on any server. Absent if there is none. */
  needs?: string[];
  /** Each entry is a group that must be down before this group stops. */
  stopAfter?: readonly string[];
  /** The group's resources on this server. `failure` is that of the latest start or stop; null if it succeeded. */
  resources: {
    /** The name in cluster.yaml. */
    name: string;
    status: GroupStatus;
    failure: Failure | null;
    /** True if the group keeps running when this resource fails to start. */
    optional: boolean;
  }[];
  /** The state of the group on each of its servers, in order of preference. */
  servers: {
    /** The name of the server. */
    name: string;
    status: GroupStatus | "unknown";
    /** True if the server is eligible to run the group. */
    ready: boolean;
    why: Condition | null;
    /** The number of errors recorded for the group on this server. */
    errors: number;
  }[];
}

/** A failback that waits. */
export interface FailbackView {
  /** The preferred server to which the group has not yet failed back. */
  to: string;
  /** The monitor that must pass before the failback; null if the failback waits for baton reset. */
  monitor: string | null;
  /** How long the monitor must keep passing before the failback, in milliseconds. */
  passesMs: number | null;
}

/** A freeze. */
export interface FrozenView {
  /** The server on which the group is frozen; null if there is none yet. */
  server: string | null;
  /** True once the freeze is confirmed, so that the server's agent may be stopped. */
  confirmed: boolean;
  /** True after a thaw, until the freeze has ended. */
  ending: boolean;
  /** Each entry is a reachable server that has not recorded the freeze. */
  missing: string[];
  /** The planned time left in the freeze, in milliseconds; negative if overdue; null if no duration was set. */
  leftMs: number | null;
}

/**
 * A monitor and the progress of its recovery.
 *
 * @api Monitor
 */
export interface MonitorView {
  /** The name in cluster.yaml. */
  name: string;
  status: MonitorStatus;
  /** The numeric code; `baton explain` describes it. */
  code: number | null;
  /** A machine-readable name for the result of the latest check. */
  symptom: string | null;
  /**
   * The condition of the service, which decides about its recovery. Absent if the check passes or tests no service.
   *
   * @open
   */
  condition?: ServiceCondition;
  /** The result of the latest check, as text. */
  message: string;
  /** The number of consecutive failed checks. */
  failures: number;
  /** The number of consecutive failed checks that put the monitor in error. */
  of: number;
  /** The group that the monitor recovers; null if its target is the server or all groups. */
  group: string | null;
  /** The number of script runs in the current recovery. */
  scripts: number;
  /** The number of local restarts in the current recovery. */
  reactivations: number;
  /** The number of failovers in the current recovery. */
  failovers: number;
  /** The number of recoveries triggered within the last hour. */
  begun: number;
  /** The number of recoveries triggered since the agent started. */
  recoveries: number;
  /** The operator who forced the monitor to fail with `baton fail`. */
  forcedBy: string | null;
  /** Each entry is a resource whose suspension also suspends this monitor. */
  covers?: string[];
  /** Present if the monitor is suspended. */
  suspended?: SuspensionView;
}

/** A suspension of a monitor. */
export interface SuspensionView {
  /** The monitor whose suspension also suspends this built-in monitor. */
  with?: string;
  /** The operator who suspended the monitor. */
  by: string;
  /** The reason given for the suspension. */
  reason: string | null;
  /** The time left in the suspension, in milliseconds; null if it lasts until the monitor is resumed. */
  leftMs: number | null;
  /** Each entry is a server that may not have received the suspension yet. */
  unheard: string[];
}

/** Returns the cluster as this server sees it. */
export function view(parts: Parts): View {
  const { local, disk, tieBreaker, voteTransfer, witness, fencing } = parts;
  const visible = parts.votes.reachable();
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
    ...configChangeOf(parts),
    servers: local.spec.servers.map((name) => ({ ...serverView(parts, name), ...obstaclesOf(parts, name) })),
    groups: parts.groups.filter(({ spec }) => !spec.removed).map((run) => groupView(parts, run)),
    monitors: parts.monitors.monitors.map(({ spec, state, escalation }) => ({
      name: state.name,
      status: state.status,
      code: state.code ?? null,
      symptom: state.symptom ?? null,
      ...conditionOf(spec, state),
      message: state.message,
      failures: state.failures,
      of: spec.retries + 1,
      group: "group" in spec.recovery.target ? spec.recovery.target.group : null,
      scripts: state.escalation.scripts,
      reactivations: state.escalation.reactivations,
      failovers: state.escalation.failovers,
      begun: escalation.recoveriesLastHour,
      recoveries: state.escalation.recoveries,
      forcedBy: state.forcedBy,
      ...spec.covers && { covers: [...spec.covers] },
      ...suspensionOf(parts, spec),
    })),
  };
}

function conditionOf(spec: MonitorSpec, state: MonitorState): Pick<MonitorView, "condition"> {
  const condition = serviceCondition(spec, state);
  return condition ? { condition } : {};
}

function serverView(parts: Parts, name: string): ServerView {
  const { local, peers, presence, voteTransfer } = parts;
  const { noPower } = local;
  const drained = drainOf(parts, name);
  const speaks = parts.version.speaks(name);
  const version = {
    ...(speaks === undefined ? {} : { speaks }),
    ...(parts.replacements.isReplacementWaiting(name) ? { replacement: true as const } : {}),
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
  const sendsUnusable = presence.latestFrom(name) !== undefined;
  const status = peers.isReachable(name) && !peers.left(name)
    ? "online"
    : sendsUnusable || !(heard || peers.left(name))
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

function obstaclesOf({ candidateServers }: Parts, server: string): Pick<ServerView, "obstacles"> {
  const obstacles = candidateServers.obstacles(server);
  return obstacles ? { obstacles: [...obstacles] } : {};
}

function lateOf({ local, peers, detectionPromise }: Parts, server: string): { late?: LateView } {
  const tookMs = local.spec.tieBreaker ? detectionPromise.lateAckAgeMs(server) : undefined;
  const waitsMs = peers.heartbeat(server)?.detectionMs;
  return tookMs === undefined || waitsMs === undefined ? {} : { late: { tookMs, waitsMs } };
}

function drainOf(parts: Parts, server: string): { drained?: DrainView } {
  const { standing, draining, candidateServers, groups } = parts;
  const drain = standing.drain(server);
  if (!drain) return {};
  const { by, reason = null, force = false } = drain;
  const left = groups.flatMap((run) => {
    const status = candidateServers.statusOn(run, server);
    if (status === undefined && !draining.isOnItsWay(run, server)) return [];
    if (status !== "online") return [{ group: run.name, why: null }];
    return [{
      group: run.name,
      why: draining.frozenOn(run, server) ?? (force ? null : draining.whyStays(run, server) ?? null),
    }];
  });
  return { drained: { by, reason, force, known: !serversUnaware(parts, "drain", server).includes(server), left } };
}

function suspensionOf(parts: Parts, spec: MonitorSpec): { suspended?: SuspensionView } {
  const monitor = suspendedVia(parts.local.durable.standing, spec) ?? spec.name;
  const suspension = parts.standing.suspension(monitor);
  if (!suspension) return {};
  const { by, reason = null, leftMs = null } = suspension;
  return {
    suspended: {
      by,
      reason,
      leftMs,
      unheard: serversUnaware(parts, "suspend", monitor),
      ...monitor !== spec.name && { with: monitor },
    },
  };
}

/** Returns the servers that are not known to have received the latest standing request about `name`. */
function serversUnaware({ local, peers, standing }: Parts, kind: StandingKind, name: string): string[] {
  return local.others.filter((server) => {
    const heartbeat = peers.isReachable(server) ? peers.heartbeat(server) : undefined;
    return !heartbeat || !standing.isKnownTo(heartbeat, kind, name);
  });
}

function configChangeOf(
  { revisions, regrouping: { uncleared }, retiming: { awaitedServers } }: Parts,
): Pick<View, "files"> {
  const { removedBy = null, unknown, unknown: [stamp], record: { edition: revision }, has: generationOnDisk } =
    revisions;
  const servers = [...new Set(unknown.flatMap((one) => revisions.holdersOf(one)))];
  const missingConfig = generationOnDisk < revision.generation
    ? { generation: revision.generation, servers: [] }
    : null;
  const later = stamp ? { generation: stamp.generation, servers } : missingConfig;
  if (removedBy === null && later === null && uncleared.length + awaitedServers.length === 0) return {};
  const givers = uncleared.filter((group) => revision.givers.includes(group));
  return { files: { removedBy, later, uncleared, givers, retimes: awaitedServers } };
}

function groupView(parts: Parts, run: GroupRun): GroupView {
  const { local, peers, voter, reminders, decisions, candidateServers } = parts;
  const untilMs = parts.leases.untilMs(run.lease);
  const states = new Map<string, GroupStatus | "unknown">(local.spec.servers.map((server) => {
    if (server === local.me) return [server, run.status] as const;
    const known = peers.isReachable(server) && !peers.left(server) && !parts.splitBrain.predatesTakeover(run, server);
    const report = known ? peers.groupReport(server, run.name) : undefined;
    return [server, report?.paused ? "offline-pending" : report?.status ?? "unknown"] as const;
  }));
  // Prefer the server that serves the group: another one may not have finished stopping yet.
  const servingServer = local.spec.servers.find((server) => states.get(server) === "online");
  const activeServer = servingServer ?? local.spec.servers.find((server) => {
    const state = states.get(server) ?? "unknown";
    return state !== "unknown" && mayBeActive(state);
  }) ?? null;
  const absent = activeServer === null ? absentServers(parts, run) : [];
  // A frozen group keeps running although its server is unreachable.
  const restarting = activeServer === null ? parts.restarts.restartInProgress(run.name) : undefined;
  const pinnedServer = local.pins.holder(run.name) ?? restarting?.server;
  const absentHolder = activeServer === null ? [pinnedServer ?? local.me].filter((one) => isAbsent(parts, one)) : [];
  const waiting = decisions.waitReason(run.name) ?? parts.freeze.waitsFor(run) ?? null;
  // The group's location is known if no server is absent, or if a majority rules out that an absent one runs it.
  const hasFullView = parts.votes.reachable().length >= local.majority && witnessedActiveServer(waiting) === null;
  const known = absentHolder.length === 0 &&
    (absent.length === 0 ||
      (hasFullView && !mayRunDespiteStop(parts, run, absent) && !hasMissedTakeover(parts, run, absent)));
  const frozen = frozenView(parts, run);
  const blockedOn = local.pins.blockedOn(run.name);
  const apartFrom = (local.spec.exclusions ?? []).filter(({ groups }) => groups.includes(run.name))
    .map(({ name, groups }) => ({ rule: name, groups: groups.filter((group) => group !== run.name) }));
  const preexisting = parts.adoption.keepers(run);
  return {
    name: run.name,
    status: run.status,
    epoch: voter.voteRecord(run.name).epoch,
    carrier: activeServer,
    known,
    lastKnown: known ? null : lastActiveServer(parts, run, absentHolder.length > 0 ? absentHolder : absent),
    forMs: Math.max(0, Math.round(local.nowMs - run.sinceMs)),
    leaseLeftMs: run.leased && !run.fenced && untilMs > local.nowMs ? Math.round(untilMs - local.nowMs) : null,
    took: run.lastDurations,
    uncutStopMs: uncutStopMs(run.timing, local.spec.emergencyStop),
    ...(pausesHere(run.spec) && !run.lease?.isUnseen && { pausable: true }),
    why: run.why,
    waiting,
    voteRecord: voter.voteRecord(run.name),
    ...(frozen ? { frozen } : {}),
    ...(!frozen && !isThawStored(parts, run.name) && { thawUnconfirmed: true }),
    ...(blockedOn && { blocked: { server: blockedOn, settled: run.blocked && parts.blocks.mayRedefine(run) } }),
    ...(restarting && { restarting }),
    ...pauseOf(parts, run),
    ...failbackOf(parts, run, servingServer),
    ...(apartFrom.length > 0 && { apartFrom }),
    ...(preexisting.length > 0 && { preexisting }),
    intent: reminders.intent(run.name),
    byHand: run.spec.failover === "manual",
    startAfter: (run.spec.startAfter ?? []).map(({ group }) => group),
    ...run.spec.startAfter?.some(({ sameServer }) => !sameServer) &&
      { needs: run.spec.startAfter.flatMap(({ group, sameServer }) => sameServer ? [] : [group]) },
    ...(run.spec.stopAfter && { stopAfter: run.spec.stopAfter.groups }),
    resources: run.spec.resources.map(({ name, activateFinalAction }, index) => ({
      name,
      status: run.resourceStatus(index),
      failure: run.failureOf(name),
      optional: activateFinalAction === "continue",
    })),
    servers: candidateServers.of(run).map((candidate) => ({
      name: candidate.server,
      status: states.get(candidate.server) ?? "unknown",
      ready: candidate.ready,
      why: candidate.why ?? candidate.slow ?? null,
      errors: candidate.errors,
    })),
  };
}

/**
 * Returns whether a group that an operator has stopped may still be running on its silent holder. No server claims a
 * stopped group, so no claim would find that out. The holder may also keep its lease through a voter that still hears it.
 */
function mayRunDespiteStop(
  { local, intents, voter, peers, waits, witness }: Parts,
  { name }: GroupRun,
  absent: readonly string[],
): boolean {
  const { holder, released } = voter.voteRecord(name);
  if (intents.of(name).run || released || holder === null || !absent.includes(holder)) return false;
  const stillWaits = (server: string): boolean => {
    if (!peers.isReachable(server) || !peers.heartbeat(server)?.votes.length) return false;
    const report = peers.groupReport(server, name);
    return report?.open === false && report.voteRecord.holder === holder && !report.voteRecord.released;
  };
  // A block makes the voters wait for ever, and is reported as such.
  return peers.silentMs(holder) < waits.waitMs(name) || witness.refusal(name)?.kind === "witness-waits" ||
    (local.pins.blockedOn(name) !== holder && local.others.some(stillWaits));
}

/**
 * Returns whether a reachable server still waits for an absent one that has won a later epoch. The local vote record
 * adopts an epoch only from its holder, so it does not show that.
 */
function hasMissedTakeover({ local, voter, peers }: Parts, { name }: GroupRun, absent: readonly string[]): boolean {
  return local.others.some((server) => {
    const report = peers.isReachable(server) ? peers.groupReport(server, name) : undefined;
    if (report?.open !== false) return false;
    const { epoch, holder, released } = report.voteRecord;
    return epoch > voter.voteRecord(name).epoch && !released && holder !== null && absent.includes(holder);
  });
}

/** Returns the server whose lease at the witness keeps this one waiting; null if there is none. */
export function witnessedActiveServer(waiting: Why | null): string | null {
  const externalVoteReasons = waiting?.kind === "too-few-agree" ? waiting.third : [];
  return externalVoteReasons.find((why) => why.kind === "witness-waits")?.holder ?? null;
}

function failbackOf(parts: Parts, run: GroupRun, active: string | undefined): Pick<GroupView, "failback"> {
  if (run.spec.failback !== "auto") return {};
  const all = parts.candidateServers.of(run);
  const index = all.findIndex(({ server }) => server === active);
  for (const { server: to, alive, errors } of all.slice(0, Math.max(0, index))) {
    if (!alive) continue;
    const report = to === parts.local.me ? parts.fitness.forHeartbeat(run) : parts.peers.groupReport(to, run.name);
    const condition = report?.why ?? report?.unwell;
    if (condition?.kind === "unwell") return { failback: { to, monitor: condition.monitor, passesMs: null } };
    if (condition?.kind === "unchecked") {
      return { failback: { to, monitor: condition.monitor, passesMs: condition.forMs ?? null } };
    }
    const monitor = parts.decisions.failingCheck(run);
    if (monitor !== undefined) return { failback: { to, monitor, passesMs: null } };
    if (errors > all[index]!.errors) return { failback: { to, monitor: null, passesMs: null } };
  }
  return {};
}

function pauseOf({ local, peers }: Parts, run: GroupRun): Pick<GroupView, "paused"> {
  const leftMs = Math.max(0, Math.round(run.sinceMs + (run.spec.maxPauseMs ?? 0) - local.nowMs));
  if (run.paused) return { paused: { server: local.me, leftMs } };
  const server = local.others.find((other) => peers.isReachable(other) && peers.groupReport(other, run.name)?.paused);
  return server === undefined ? {} : { paused: { server, leftMs: null } };
}

function frozenView({ local, disk, peers, reminders }: Parts, { name }: GroupRun): FrozenView | undefined {
  const { pins } = local;
  const server = pins.holder(name) ?? null;
  const isRequested = pins.isFreezeRequested(name);
  if (server === null && !isRequested) return undefined;
  const { number } = pins.of(name, server ?? local.me);
  const written = server === null ? undefined : disk.pins(name)[server];
  const leftMs = reminders.leftMs(name);
  const missing = server === null
    ? []
    : local.spec.servers.filter((other) =>
      other === local.me ? (written?.number ?? 0) < number : peers.isReachable(other) &&
        (peers.groupReport(other, name)?.pins?.[server]?.number ?? 0) < number
    );
  // A freeze is confirmed when its pin has a boot ID. Only a persisted confirmation counts, because a holder that
  // forgets it would not leave the group running.
  const confirmed = written?.number === number && written.boot !== undefined;
  return { server, confirmed, ending: !isRequested, missing, leftMs };
}

/** Returns whether a server's agent is unreachable or has shut down. */
function isAbsent({ local, peers }: Parts, server: string): boolean {
  return server !== local.me && (!peers.isReachable(server) || peers.left(server));
}

/** Returns the servers of a group whose current state is unknown. */
function absentServers({ local, peers, fencing }: Parts, { spec: { servers } }: GroupRun): string[] {
  return servers.filter((server) =>
    server !== local.me && !peers.isReachable(server) && !peers.left(server) && !fencing.isConfirmedOff(server)
  );
}

/** Returns the absent server that most recently reported running the group. */
function lastActiveServer({ peers }: Parts, { name }: GroupRun, absent: readonly string[]): GroupView["lastKnown"] {
  const [last] = absent
    .filter((server) => mayBeActive(peers.groupReport(server, name)?.status ?? "offline"))
    .map((server) => ({ server, agoMs: Math.round(peers.sinceLastHeartbeatMs(server)) }))
    .sort((a, b) => a.agoMs - b.agoMs);
  return last ?? null;
}
