/**
 * Derives from the history records the periods in which a group served clients, and how each of them ended. The gaps
 * between these periods are the outages that `baton why` reports. An *incarnation* is one run of an agent, a *reason*
 * is the data of a journal entry, and `placed` are the records of all servers in time order (`timeline.ts`).
 *
 * @module
 */
import type { Reason } from "../../../cluster/reasons.ts";
import type { Why } from "../../../cluster/reasons/why.ts";
import { NOTICE_HANG_MS } from "../../../cluster/recovery/hung_disk_state.ts";
import type { OutageEvidence } from "../../../messages/outage.ts";
import { type Doubt, doubtsOf } from "./doubts.ts";
import { interruptionsOf } from "./interruptions.ts";
import { type HistoryRecord, recordKey } from "./record.ts";
import type { PlacedRecord, Timeline } from "./timeline.ts";

/** A server that ran a group, and under which epoch. */
export interface Ownership {
  /** The server. */
  server: string;
  /** The epoch under which the server acquired the group. */
  epoch: number;
}

/** The start of a period in which a server served a group. */
export interface ServiceStart extends Ownership {
  /** When Baton knew that everything was up. */
  onlineMs: number;
  /** When clients were first served, as far as Baton can know: see {@linkcode Outcome.effectMs}. */
  ms: number;
  /** The run of the agent that started the group. */
  incarnation: string;
  /** Resources that could not be started. */
  without: readonly string[];
  /** True if the group resumed after a pause, without a start. */
  resumed?: true;
}

/** The end of a period in which a server served a group. */
export interface ServiceEnd {
  /** When the outage began, since 1970 by the clock of `reference`, in milliseconds. */
  ms: number;
  /**
   * The evidence for the start of the outage. `failed`: a check of the service passed at `ms`, and the next one
   * failed. `stopped`: the agent stopped the group. `switch`: the agent hung, so its dead man's switch stopped the
   * group at `ms` or slightly later. `agent-ended`: the agent died at `ms`. `ended`: the agent died after this last
   * sign of life, and its records show no other cause. `silent`: the server is unreachable, so it may have kept
   * running.
   *
   * @open
   */
  how: OutageEvidence;
  /**
   * How much later the outage may have begun, unless `from` kept serving while unreachable, in milliseconds; null if unknown.
   */
  laterMs: number | null;
  /**
   * How long before `ms` the server was last reachable, in milliseconds, if it stopped for that reason; otherwise 0.
   * Baton does not know whether clients could reach it during this time.
   */
  cutOffMs: number;
  /** The record that shows it. */
  record: HistoryRecord;
  /** The journal entry with the first evidence of a failure, or of a failed restart of the agent. */
  evidence?: Reason;
  /** The record of the stop that followed the failure, if any. */
  stop?: HistoryRecord;
  /** True if the checks have failed from the start, so that the server has not served at all. */
  never?: true;
}

/** A check that fails so soon after a start, and never passed, shows that the start did not serve. In milliseconds. */
const IMMEDIATE_FAILURE_MS = 2_000;

/**
 * Returns each time that the group came online, the earliest first. For a server whose own records are missing, it uses
 * what the others recorded from its heartbeats.
 */
export function servedTimes(timeline: Timeline, group: string): ServiceStart[] {
  const own = timeline.placed.flatMap(({ record, ms }) => {
    const reason = reasonIn(record);
    if (reason?.group !== group || (reason.kind !== "online" && reason.kind !== "online-without")) return [];
    const ownership = { server: record.server, epoch: reason.epoch ?? 0 };
    const { incarnation } = record;
    const without = reason.kind === "online-without" ? reason.without : [];
    const servedMs = Math.max(
      lastEffectMs(timeline, group, ownership, ms),
      lastCheckPassedMs(timeline, group, ownership, ms),
    );
    return [{ ...ownership, onlineMs: ms, ms: servedMs, incarnation, without }];
  });
  const epochRaises = timeline.placed.flatMap(({ record }) => {
    const reason = reasonIn(record);
    // An active server that continues under a later epoch has served without interruption.
    return reason?.kind === "epoch-raised" ? [{ server: record.server, epoch: reason.epoch ?? 0 }] : [];
  });
  const known = new Set([...own, ...epochRaises].map(keyOf));
  const online = new Set<string>();
  const inheritances = inheritancesOf(timeline, group);
  const reported = reportedStatuses(timeline, group).flatMap(({ server, epoch, status, ms, incarnation }) => {
    if (status !== "online") online.delete(incarnation);
    if (status !== "online" || online.has(incarnation) || known.has(keyOf({ server, epoch }))) return [];
    online.add(incarnation);
    if (inheritances.some((inheritance) => inheritance.incarnation === incarnation && inheritance.ms === ms)) return [];
    return [{ server, epoch, onlineMs: ms, ms, incarnation, without: [] }];
  });
  const starts = [...own, ...reported, ...servedAgain(timeline, group), ...resumes(timeline, group)];
  return doubtsOf(timeline, group).reduce(postponed, starts.sort(byOnlineTime));
}

function byOnlineTime(a: ServiceStart, b: ServiceStart): number {
  return a.onlineMs - b.onlineMs;
}

/** Replaces the starts during a doubt with one at its clearing, if any. The first start ends no outage, and stays. */
function postponed(starts: ServiceStart[], { record, ms, untilMs, cleared }: Doubt): ServiceStart[] {
  const during = starts.slice(1).filter(({ server, onlineMs }) =>
    server === record.server && onlineMs >= ms && onlineMs <= untilMs
  );
  const others = starts.filter((start) => !during.includes(start));
  if (during.length === 0 || cleared === undefined) return others;
  const { server, epoch, without } = during.at(-1)!, { incarnation } = cleared.record;
  return [...others, { server, epoch, without, incarnation, ms: untilMs, onlineMs: untilMs }].sort(byOnlineTime);
}

/** Returns when each agent was first known to have inherited the group, which its predecessor had left running. */
function inheritancesOf(timeline: Timeline, group: string): (Ownership & AgentRun & { ms: number })[] {
  const own = timeline.placed.flatMap(({ record, ms }) => {
    const reason = reasonIn(record);
    if (reason?.kind !== "inherited" || reason.group !== group) return [];
    return [{ server: record.server, incarnation: record.incarnation, epoch: reason.epoch, ms }];
  });
  // A group that is online under a new incarnation with the same epoch was inherited, because a new start would have a
  // new epoch.
  const reported = reportedStatuses(timeline, group).filter(({ status }) => status === "online").filter((
    one,
    index,
    all,
  ) => index > 0 && keyOf(all[index - 1]!) === keyOf(one) && all[index - 1]!.incarnation !== one.incarnation);
  return [...own, ...reported].sort((a, b) => a.ms - b.ms);
}

/** Returns when the group resumed after a pause. */
function resumes({ placed }: Timeline, group: string): ServiceStart[] {
  return placed.flatMap(({ record, ms }) => {
    const reason = reasonIn(record);
    if (reason?.kind !== "resumed" || reason.group !== group) return [];
    const { server, incarnation } = record;
    return [{ server, epoch: reason.epoch, onlineMs: ms, ms, incarnation, without: [], resumed: true }];
  });
}

/** Returns when a service that had failed came back without a start by Baton. */
function servedAgain(timeline: Timeline, group: string): ServiceStart[] {
  return interruptionsOf(timeline, group).flatMap(({ epoch, end }) => {
    if (end === undefined) return [];
    const { record: { server, incarnation }, ms: onlineMs, servedMs: ms } = end;
    return [{ server, epoch: reasonIn(end.record)?.epoch ?? epoch, onlineMs, ms, incarnation, without: [] }];
  });
}

/** Returns when the last check passed that the start at `onlineMs` had to wait for; -Infinity if there was none. */
function lastCheckPassedMs({ placed }: Timeline, group: string, ownership: Ownership, onlineMs: number): number {
  let latestMs = -Infinity;
  for (const { record, ms } of placed) {
    const reason = isOf(record, group, ownership) ? reasonIn(record) : undefined;
    if (reason?.kind === "service-answers" && !reason.again) latestMs = ms;
    if (reason?.kind !== "deactivating" && reason?.kind !== "service-fails") continue;
    if (ms > onlineMs) break;
    latestMs = -Infinity;
  }
  return latestMs;
}

function keyOf({ server, epoch }: Ownership): string {
  return `${server} ${epoch}`;
}

/** Returns the statuses of the group that servers reported in their heartbeats, in the order of sending. */
function reportedStatuses({ placed, at }: Timeline, group: string) {
  return placed.flatMap(({ record, ms }) => {
    const { event } = record;
    if (event.type !== "peer-group" || event.group !== group) return [];
    const { peer: server, epoch, status, incarnation, sentMs } = event;
    return [{ server, epoch, status, ms: at(incarnation, sentMs) ?? ms, incarnation, record }];
  }).sort((a, b) => a.ms - b.ms);
}

/** Returns the latest effect of the activations that led to `online` at `onlineMs`. */
function lastEffectMs(timeline: Timeline, group: string, ownership: Ownership, onlineMs: number): number {
  let latestMs = -Infinity;
  for (const { record, ms } of timeline.placed) {
    if (ms > onlineMs) break;
    if (!isOf(record, group, ownership)) continue;
    // Activations from before the group went down don't count.
    if (reasonIn(record)?.kind === "deactivating") latestMs = -Infinity;
    const outcome = record.event.type === "order" && record.event.order.do === "activate"
      ? outcomeOf(timeline, record)
      : undefined;
    if (outcome && outcome.ms <= onlineMs && outcome.failure === undefined) {
      latestMs = Math.max(latestMs, outcome.effectMs);
    }
  }
  return latestMs === -Infinity ? onlineMs : latestMs;
}

/** The result of an order (a start or stop of a resource), with its times on the timeline. */
export interface Outcome {
  ms: number;
  /**
   * When clients noticed it. A start takes effect at its end, except for a resource that redirects clients: that one
   * calls a cloud API and then verifies the change, so it takes effect when the change was sent. A stop takes effect
   * when it first affects clients.
   */
  effectMs: number;
  failure: { code: number; message: string } | undefined;
}

/** Returns the outcome of the order in `record`; undefined if none was recorded. */
export function outcomeOf({ outcomes }: Timeline, { incarnation, number, event }: HistoryRecord): Outcome | undefined {
  const ended = outcomes.get(recordKey({ incarnation, number }));
  if (ended?.record.event.type !== "outcome") return undefined;
  const { tookMs, changedMs, failure } = ended.record.event;
  const starts = event.type === "order" && event.order.do === "activate";
  return { ms: ended.ms, effectMs: ended.ms - tookMs + (changedMs ?? (starts ? tookMs : 0)), failure };
}

const STOPPED_END = { how: "stopped", laterMs: 0, cutOffMs: 0 } as const;

/**
 * Returns how the period of service `served` ended; undefined if it has not, or if that is unknown. `next`: the group's
 * next period of service.
 */
export function endOf(
  timeline: Timeline,
  group: string,
  served: ServiceStart,
  next: ServiceStart | undefined,
): ServiceEnd | undefined {
  const end = earliestEnd(timeline, group, served, next);
  // If the check really was broken, clients were served for a part of the outage.
  const isDoubted = end &&
    doubtsOf(timeline, group).some(({ ms }) => ms >= end.ms && ms < (next?.onlineMs ?? Infinity));
  return isDoubted ? { ...end, laterMs: null } : end;
}

function earliestEnd(
  timeline: Timeline,
  group: string,
  served: ServiceStart,
  next: ServiceStart | undefined,
): ServiceEnd | undefined {
  const ownershipEnd = endOfOwnership(timeline, group, served, next);
  const untilMs = next?.server === served.server ? next.onlineMs : Infinity;
  for (const { record, ms, epoch, passedMs, failedMs, reason: evidence } of interruptionsOf(timeline, group)) {
    // An interruption recorded at `onlineMs` belongs to the previous period, because one journal entry can both report
    // an interruption and end it.
    if (ms <= served.onlineMs || ms > untilMs || record.server !== served.server || epoch !== served.epoch) continue;
    const fromMs = Math.max(served.ms, passedMs ?? -Infinity);
    if (ownershipEnd !== undefined && ownershipEnd.ms < fromMs) break;
    const laterMs = Math.max(0, failedMs - fromMs);
    const hasNeverServed = passedMs === null && failedMs < served.onlineMs + IMMEDIATE_FAILURE_MS;
    const stop = ownershipEnd?.how === "stopped" && ownershipEnd.ms < untilMs ? { stop: ownershipEnd.record } : {};
    return {
      ms: fromMs,
      how: "failed",
      laterMs,
      cutOffMs: 0,
      record,
      evidence,
      ...stop,
      ...(hasNeverServed ? { never: hasNeverServed } : {}),
    };
  }
  return ownershipEnd && includeHang(timeline, group, served, ownershipEnd);
}

/** Widens an end that no check dates: if the disk hung before it, clients may have waited since the hang began. */
function includeHang({ placed, at }: Timeline, group: string, served: ServiceStart, end: ServiceEnd): ServiceEnd {
  for (const { record, ms } of placed) {
    const { event } = record, reason = isOf(record, group, served) ? reasonIn(record) : undefined;
    // The server's own records can't be read while its disk hangs.
    const isReported = event.type === "peer-group" && event.group === group && event.incarnation === served.incarnation;
    const hungMs = isReported ? event.hungMs : reason?.kind === "disk-hangs" ? reason.forMs : undefined;
    if (hungMs === undefined) continue;
    const seenMs = isReported ? at(event.incarnation, event.sentMs) ?? ms : ms;
    const fromMs = Math.max(served.ms, seenMs - hungMs - NOTICE_HANG_MS);
    if (seenMs <= served.onlineMs || seenMs < end.ms - NOTICE_HANG_MS || fromMs >= end.ms) continue;
    return { ...end, ms: fromMs, laterMs: end.laterMs === null ? null : end.laterMs + end.ms - fromMs };
  }
  return end;
}

/** Returns how the server stopped running the group, regardless of its checks. */
function endOfOwnership(
  timeline: Timeline,
  group: string,
  served: ServiceStart,
  next: ServiceStart | undefined,
): ServiceEnd | undefined {
  // Periods on two servers may overlap, but those of one agent don't.
  const untilMs = next?.incarnation === served.incarnation ? next.onlineMs : Infinity;
  const { placed } = timeline;
  const stopped = placed.find(({ record, ms }) =>
    ms > served.onlineMs && ms < untilMs && isOf(record, group, served) &&
    (["deactivating", "lease-lost"].includes(reasonIn(record)?.kind ?? "") ||
      (record.event.type === "order" && record.event.order.do === "emergency-stop"))
  );
  if (stopped) {
    const { ms, record } = stopped;
    const reason = reasonIn(record);
    const impactMs = firstImpactMs(timeline, group, served, ms, untilMs);
    if (reason?.kind === "lease-lost") {
      const { switchAgoMs } = reason;
      if (switchAgoMs === null) {
        const heardAgoMs = cutOffMs(timeline, record, ms, reason.why);
        return { ms: impactMs, how: "stopped", laterMs: 0, cutOffMs: heardAgoMs && heardAgoMs + impactMs - ms, record };
      }
      return { ms: Math.max(served.ms, ms - switchAgoMs), how: "switch", laterMs: null, cutOffMs: 0, record };
    }
    // A machine that slept served no clients during that time.
    const suspension = placed.find(({ record: { incarnation, number } }) =>
      incarnation === record.incarnation && number === record.cause
    );
    const suspended = suspension && reasonIn(suspension.record);
    if (suspended?.kind !== "suspended") return { ms: impactMs, ...STOPPED_END, record };
    return { ms: Math.max(served.ms, ms - suspended.forMs), ...STOPPED_END, record: suspension!.record };
  }
  const inheritance = inheritancesOf(timeline, group).find(({ server, incarnation, ms }) =>
    server === served.server && incarnation !== served.incarnation && ms > served.onlineMs &&
    ms < (next?.onlineMs ?? Infinity)
  );
  // Fall back on the server's heartbeats. A status other than `online` may only mean that a failed resource is being
  // started while the others are up, and only the server's own records show that. So if they exist, only an `offline`
  // status counts as the end.
  const lacksOwnRecords = !placed.some(({ record }) => record.incarnation === served.incarnation);
  const replacedMs = next !== undefined && next.server !== served.server ? next.onlineMs : Infinity;
  // Once another server had the group, this one was unreachable. Its later heartbeats say nothing about the time
  // before.
  const reported = reportedStatuses(timeline, group).find(({ incarnation, status, ms }) =>
    incarnation === served.incarnation && ms > served.onlineMs && ms < Math.min(untilMs, replacedMs) &&
    (lacksOwnRecords ? status !== "online" : status.startsWith("offline"))
  );
  if (reported) return { ms: reported.ms, ...STOPPED_END, record: reported.record };
  const run = responsibleRun(timeline, group, served);
  if (run === undefined) return undefined;
  if (inheritance) {
    return endOfOwnership(timeline, group, {
      ...served,
      incarnation: inheritance.incarnation,
      onlineMs: inheritance.ms,
    }, next);
  }
  const abandoned = failedRestart(timeline, group, run, next);
  if (abandoned) return abandoned;
  const death = deathOf(timeline, run, replacedMs);
  if (death === undefined) return undefined;
  const ended = death.how === "silent" && hasCompleteRecords(timeline, run, death.ms);
  // If the group was frozen (in maintenance mode), it kept running without this agent, so the outage may have begun any
  // time later.
  const laterMs = responsibleRun(timeline, group, served, death.ms) === undefined ? null : death.laterMs;
  return { ...death, ...(ended ? { how: "ended" } : {}), laterMs, cutOffMs: 0 };
}

/** Returns how the service ended if the agent left the group running for its own restart, and no agent inherited it. */
function failedRestart(
  { placed }: Timeline,
  group: string,
  run: ServiceStart,
  next: ServiceStart | undefined,
): ServiceEnd | undefined {
  const after = placed.filter(({ ms }) => ms > run.onlineMs && ms <= (next?.onlineMs ?? Infinity));
  // An agent that can't inherit the group stops it, without waiting for the dead man's switch.
  const returnedMs = after.find(({ record }) => record.server === run.server && record.incarnation !== run.incarnation)
    ?.ms;
  for (const { record, ms } of after) {
    const reason = reasonIn(record);
    if (reason?.group !== group) continue;
    const firedMs = reason.kind === "restart-keeps" && record.incarnation === run.incarnation && next
      ? ms + reason.switchMs
      : reason.kind === "restart-expired" && reason.peer === run.server
      ? ms - reason.switchAgoMs
      : undefined;
    if (firedMs === undefined) continue;
    const endMs = Math.max(run.onlineMs, Math.min(firedMs, returnedMs ?? Infinity));
    return { ms: endMs, how: "switch", laterMs: null, cutOffMs: 0, record, evidence: reason };
  }
  return undefined;
}

/**
 * Returns whether the server's own records are complete after `ms`. Fencing cuts its power and loses the last records,
 * which may have shown a stop.
 */
function hasCompleteRecords({ placed }: Timeline, { server, incarnation }: ServiceStart, ms: number): boolean {
  const fenced = placed.some((one) => {
    const reason = reasonIn(one.record);
    const isOff = reason?.kind === "fence-confirmed" || reason?.kind === "fence-confirmed-by" ||
      reason?.kind === "terminated";
    return one.ms > ms && isOff && reason.peer === server;
  });
  return !fenced && placed.some(({ record }) => record.incarnation === incarnation);
}

/**
 * Returns when a stop that was decided at `decidedMs` first affected clients. `untilMs`: when the server served the
 * group again.
 */
function firstImpactMs(timeline: Timeline, group: string, of: Ownership, decidedMs: number, untilMs: number): number {
  const impacts = timeline.placed.flatMap(({ record, ms }) => {
    const { event } = record;
    if (ms < decidedMs || ms >= untilMs || !isOf(record, group, of)) return [];
    // A pause interrupts the service immediately, however late the kill follows.
    if (reasonIn(record)?.kind === "paused") return [{ ms, effectMs: decidedMs }];
    if (event.type !== "order" || event.order.do === "activate") return [];
    return [{ ms, effectMs: outcomeOf(timeline, record)?.effectMs }];
  });
  // An order without an outcome was superseded by self-fencing. Its effect until then is unknown.
  const known = impacts.flatMap(({ effectMs }) => effectMs ?? []);
  const times = known.length > 0 ? known : impacts.map(({ ms }) => ms);
  return times.length === 0 ? decidedMs : Math.max(decidedMs, Math.min(...times));
}

/**
 * For a server whose lease has expired, returns how long before `endMs` a majority last heard from it; 0 if none ever
 * did.
 */
function cutOffMs({ placed, at }: Timeline, { incarnation }: HistoryRecord, endMs: number, why: Why): number {
  const reason = why.kind === "lease-ended" ? why.why : why;
  if (reason.kind !== "last-confirmed") return 0;
  // Others may have received later heartbeats, whose acknowledgements were lost.
  const heard = placed.flatMap(({ record: { event } }) =>
    event.type === "last-heartbeat" && event.incarnation === incarnation ? at(incarnation, event.sentMs) ?? [] : []
  );
  return Math.min(reason.agoMs, ...heard.filter((ms) => ms < endMs).map((ms) => endMs - ms));
}

/**
 * Returns the run of the agent on which the group depends: a later one may have adopted a frozen group. Undefined if
 * the group is frozen at `untilMs`, because then it serves without an agent.
 */
function responsibleRun(
  { placed }: Timeline,
  group: string,
  served: ServiceStart,
  untilMs = Infinity,
): ServiceStart | undefined {
  let run = served;
  let frozen = false;
  for (const { record, ms } of placed) {
    const reason = reasonIn(record);
    if (reason?.group !== group || ms < served.onlineMs || ms > untilMs) continue;
    if (reason.kind === "pin-ended" && reason.peer === served.server) frozen = false;
    if (record.server !== served.server) continue;
    if (reason.kind === "adopted") run = { ...served, incarnation: record.incarnation };
    if (reason.kind === "adopted" || reason.kind === "frozen") frozen = true;
    if (reason.kind === "thawed") frozen = false;
  }
  return frozen ? undefined : run;
}

/** Returns whether the given server wrote the record about `group` under the given epoch. */
export function isOf(record: HistoryRecord, group: string, { server, epoch }: Ownership): boolean {
  const about = record.event.type === "order" ? record.event.order : reasonIn(record);
  return record.server === server && about?.group === group && about.epoch === epoch;
}

/** Returns the reason in a record, if it has one. */
export function reasonIn({ event }: HistoryRecord): Reason | undefined {
  return event.type === "reason" ? event.reason : undefined;
}

// The code below finds when an agent died without recording it: from its last signs of life, and from what the other
// servers observed.

/**
 * A connection that closes within this many heartbeat intervals of the last heartbeat has closed because the agent
 * died. If it closes later, the network may be the cause, and the agent may have kept serving.
 */
const CLOSE_WINDOW_INTERVALS = 5;

/** The death of an agent. */
interface Death {
  /** On the timeline, in milliseconds. */
  ms: number;
  /**
   * How much later it may have died, if it was reachable until then: at most until its next heartbeat was due. Null if
   * unknown.
   */
  laterMs: number | null;
  /** The evidence. `agent-ended`: its connections were closed at `ms`. `silent`: this was its last sign of life. */
  how: "agent-ended" | "silent";
  /** The record that shows it. */
  record: HistoryRecord;
}

/** One run of an agent. */
interface AgentRun {
  server: string;
  incarnation: string;
}

/**
 * Returns the death of an agent; undefined if it is alive, or if that is unknown. `replacedMs`: when another server
 * took over, on the timeline; Infinity if none has.
 */
function deathOf(timeline: Timeline, run: AgentRun, replacedMs: number): Death | undefined {
  const signs = timeline.placed.flatMap((placed) => signOf(timeline, placed) ?? []);
  const own = signs.filter(({ incarnation, ms }) => incarnation === run.incarnation && ms <= replacedMs);
  const last = latest(own);
  if (last === undefined) return undefined;
  const silence = latest(own.filter(({ record }) => record.event.type === "last-heartbeat"));
  const intervalMs = silence?.record.event.type === "last-heartbeat" ? silence.record.event.intervalMs : 0;
  const silent = silence !== undefined && last.ms <= silence.ms + CLOSE_WINDOW_INTERVALS * intervalMs;
  const hasRestarted = signs.some(({ server, incarnation, ms }) =>
    server === run.server && incarnation !== run.incarnation && ms > last.ms
  );
  if (!silent && !hasRestarted && replacedMs === Infinity) return undefined;
  const closed = timeline.placed.find(({ record: { event }, ms }) =>
    event.type === "connection-closed" && event.peer === run.server &&
    ms >= last.ms - intervalMs && ms <= last.ms + CLOSE_WINDOW_INTERVALS * intervalMs
  );
  if (closed) {
    // A busy server may notice the closed connection only after the release by the dead man's switch.
    const released = timeline.placed.find(({ record, ms }) => {
      const reason = reasonIn(record);
      return reason?.kind === "peer-died" && reason.peer === run.server && ms >= last.ms;
    });
    return { ms: Math.min(closed.ms, released?.ms ?? Infinity), laterMs: 0, how: "agent-ended", record: closed.record };
  }
  // The upper bound is unknown if heartbeats were being lost: there is a sign of life after the next one was due, or
  // the peer's packets were unusable (`peer-unclear`).
  const nextMs = silence === undefined ? -Infinity : silence.ms + intervalMs;
  const unclear = timeline.placed.some(({ record: { event }, ms }) =>
    event.type === "reason" && event.reason.kind === "peer-unclear" && event.reason.peer === run.server && ms > last.ms
  );
  const laterMs = unclear || last.ms > nextMs ? null : nextMs - last.ms;
  return { ms: last.ms, laterMs, how: "silent", record: last.record };
}

interface SignOfLife extends AgentRun, PlacedRecord {}

/**
 * Returns which agent a record proves to be alive, and when: its writer, or the peer whose heartbeat or witness write
 * it describes.
 */
function signOf({ at }: Timeline, { record, ms }: PlacedRecord): SignOfLife | undefined {
  const { event, server, incarnation } = record;
  if (event.type === "last-write") {
    return { server: event.peer, incarnation: event.incarnation, record, ms: ms - event.agoMs };
  }
  if (event.type !== "last-heartbeat" && event.type !== "peer-group") return { server, incarnation, record, ms };
  return { server: event.peer, incarnation: event.incarnation, record, ms: at(event.incarnation, event.sentMs) ?? ms };
}

function latest(signs: readonly SignOfLife[]): SignOfLife | undefined {
  return signs.reduce<SignOfLife | undefined>((last, sign) => last && last.ms >= sign.ms ? last : sign, undefined);
}
