/**
 * Decides from the check results whether each group that is up here serves its clients. The status, the load balancers,
 * the other servers and the history all use this decision. It starts no recovery.
 *
 * A group does not serve while a check of its service is in error, or when all such checks have long gone unanswered. A
 * check that Baton can't run says nothing about the service: if that lasts, the status reports a critical problem too,
 * but load balancers are not instructed to drop the group. These never count against the service: errors or timeouts
 * of AWS, a monitor that only reports, a check that is refused or in doubt (`assessment.ts`), and one that goes
 * unanswered while the service delivers data to its clients.
 *
 * @module
 */
import type { EngineVerdict } from "../events.ts";
import type { GroupRun } from "../groups/group.ts";
import { isUpOrStarting } from "../groups/status.ts";
import type { LocalContext } from "../local_context.ts";
import type { Trouble } from "../protocol/trouble.ts";
import { error, info } from "../reasons.ts";
import type { MonitorSpec } from "../spec.ts";
import { keptBecause, raisesAlarm, serviceCondition } from "./assessment.ts";
import { saysBusy, servesOthers } from "./evidence.ts";
import type { MonitorState } from "./monitor_run.ts";

/** A series of checks without a pass counts as long after at least this many checks, over at least this time. */
const [LONG_SERIES_CHECKS, LONG_SERIES_MS] = [3, 10_000];
/** A first check that takes longer than this has waited for the service. */
const SLOW_FIRST_CHECK_MS = 500;
/** The symptoms of a check that got no answer from AWS. */
const AWS_FAILURE_SYMPTOM = /^(?:no-credentials|credentials-.*|throttled|metadata-silent|endpoint-silent|aws-failed)$/;

/** The results of one check of a service since its group began to start. */
interface CheckResults {
  /** When the latest passing check began; null if none has passed. */
  passedMs: number | null;
  /** When the current series of passes began; null if the latest check has not passed. */
  passingSinceMs: number | null;
  /** True if the latest check went unanswered while the service delivered data to its clients. */
  servesOthers?: boolean;
  /** The checks since the latest pass; null if there is none. */
  missed: {
    count: number;
    sinceMs: number;
    /** When the first one began that showed a failure of the service; null if none has. */
    failedMs: number | null;
    /** True if the latest one shows such a failure. */
    showsFailure: boolean;
    isLong: boolean;
  } | null;
}

/** A group that starts or is online here. */
interface GroupChecks {
  /** By the name of the monitor. */
  results: Map<string, CheckResults>;
  /** The monitors that have shown that the group does not serve. The outage has been logged. */
  failing: Set<string>;
  /** The monitor that has entered the error state in this step. Its recovery may reset it before the step ends. */
  newError: { monitor: string; epoch: number } | null;
}

/** By the name of the group. */
export type ServingTrackerState = Map<string, GroupChecks>;

/** Tracks whether the groups of this server serve. */
export class ServingTracker {
  constructor(
    private readonly state: ServingTrackerState,
    private readonly local: LocalContext,
    private readonly groups: readonly GroupRun[],
    private readonly monitors: readonly MonitorState[],
  ) {}

  /** Takes a verdict that counts, and calls `judge` to apply it to the monitor. */
  observe({ name: monitor, service, retries }: MonitorSpec, verdict: EngineVerdict, judge: () => void): void {
    const run = this.#group(service?.group);
    if (!run || !isUpOrStarting(run.status)) return judge();
    const { name: group, epoch } = run, wasOnline = isOnline(run);
    const checks = this.state.get(group) ?? { results: new Map(), failing: new Set(), newError: null };
    this.state.set(group, checks);
    const results: CheckResults = checks.results.get(monitor) ?? { passedMs: null, passingSinceMs: null, missed: null };
    checks.results.set(monitor, results);
    const hasWaited = typeof results.missed?.failedMs === "number" ||
      (!wasOnline && (verdict.took?.ms ?? 0) > SLOW_FIRST_CHECK_MS);
    if (passes(verdict) && results.passedMs === null && hasWaited && checks.failing.size === 0) {
      this.local.log(info({ kind: "service-answers", group, epoch, monitor, agoMs: 0, again: false }));
    }
    const state = this.#monitor(monitor)!, before = state.status;
    judge();
    const isHung = saysBusy(verdict) && state.condition === "hung";
    addResult(results, isHung ? { ...verdict, status: "error" } : verdict, retries, this.local.nowMs);
    const isNewError = (before !== "error" || results.servesOthers) && state.status === "error";
    results.servesOthers = state.condition === "working" && servesOthers(verdict);
    if (wasOnline && isNewError) checks.newError = { monitor, epoch };
  }

  /** Logs which groups have stopped serving in this step, and which serve again. */
  logChanges(): void {
    for (const [group, checks] of this.state) {
      const run = this.#group(group);
      if (!run || !isUpOrStarting(run.status)) this.state.delete(group);
      if (run && isOnline(run)) this.#updateOnline(run, checks);
      if (checks.newError) this.#markFailing(group, checks, checks.newError);
      checks.newError = null;
    }
  }

  /** Returns what is wrong with the groups that are online here. */
  troubles(): Trouble[] {
    const ofMonitors = this.monitors.flatMap((monitor, index) => {
      const spec = this.local.spec.monitors[index]!, { target } = spec.recovery;
      const isBusy = monitor.status === "warning" && serviceCondition(spec, monitor) === "busy";
      const isWrong = (monitor.status === "error" || monitor.status === "unknown" || isBusy || raisesAlarm(monitor)) &&
        !monitor.forcedBy;
      const run = isWrong && "group" in target ? this.#group(target.group) : undefined;
      return (run?.phase === "online" ? this.#troubleOf(run, monitor, spec) : undefined) ?? [];
    });
    return [...ofMonitors, ...this.groups.filter(({ status }) => status === "online").flatMap(resourcesDown)];
  }

  #troubleOf(run: GroupRun, monitor: MonitorState, spec: MonitorSpec): Trouble | undefined {
    const { name, status, code, message } = monitor,
      kept = keptBecause(monitor),
      condition = serviceCondition(spec, monitor);
    const checks = this.state.get(run.name);
    const unserved = checks && (isOnline(run) ? this.#isFailing(checks, name) : checks.failing.has(name));
    if (status === "unknown" && !unserved && !this.#unanswered(checks).includes(name)) return undefined;
    const ofWarning = raisesAlarm(monitor) ? "stalled" : "busy";
    return {
      kind: status === "error" ? "monitor-error" : status === "unknown" ? "unchecked" : ofWarning,
      group: run.name,
      name,
      message,
      ...code !== undefined && { code },
      ...condition && { condition },
      ...unserved ? { unserved } : kept && { kept },
    };
  }

  #updateOnline({ name: group, epoch }: GroupRun, checks: GroupChecks): void {
    for (const [monitor, { missed }] of checks.results) {
      if (missed === null && checks.failing.size === 0) continue;
      // The end of a grace period causes an error without a verdict.
      if (this.#isFailing(checks, monitor)) this.#markFailing(group, checks, { monitor, epoch });
      else this.#markServing(group, checks, { monitor, epoch });
      // A monitor that was suspended starts afresh.
      const { status = "offline", running } = this.#monitor(monitor) ?? {};
      if (status === "offline" && !running) checks.results.delete(monitor);
    }
  }

  /** Returns whether the monitor shows that its online group does not serve. */
  #isFailing(checks: GroupChecks, monitor: string): boolean {
    const { status, forcedBy } = this.#monitor(monitor) ?? {};
    if ((status !== "error" && status !== "unknown") || this.#isKept(monitor)) return false;
    if (checks.failing.has(monitor)) return true;
    if (checks.results.get(monitor)?.servesOthers) return false;
    const { showsFailure, isLong } = checks.results.get(monitor)?.missed ?? {};
    if (!showsFailure || forcedBy) return false;
    return status === "error" || (isLong === true && this.#unanswered(checks).includes(monitor));
  }

  #markFailing(group: string, { results, failing }: GroupChecks, { monitor, epoch }: MonitorInEpoch): void {
    const { passedMs = null, missed, servesOthers } = results.get(monitor) ?? {};
    if (!missed?.showsFailure || missed.failedMs === null || servesOthers || failing.has(monitor)) return;
    if (this.#monitor(monitor)?.forcedBy || this.#isKept(monitor) || failing.add(monitor).size > 1) return;
    const failedAgoMs = this.#ago(missed.failedMs), passedAgoMs = passedMs === null ? null : this.#ago(passedMs);
    this.local.log(error({ kind: "service-fails", group, epoch, monitor, failedAgoMs, passedAgoMs }));
  }

  #markServing(group: string, { results, failing }: GroupChecks, { monitor, epoch }: MonitorInEpoch): void {
    if (!failing.delete(monitor) || failing.size > 0) return;
    const agoMs = this.#ago(results.get(monitor)?.passingSinceMs ?? this.local.nowMs);
    const kept = this.#isKept(monitor) ? { kept: true } as const : {};
    this.local.log(info({ kind: "service-answers", group, epoch, monitor, agoMs, again: true, ...kept }));
  }

  /**
   * Returns whether the service is left running despite this monitor, and counts as serving. One that reports that it
   * is starting is left running too, but does not serve.
   */
  #isKept(name: string): boolean {
    const monitor = this.#monitor(name);
    return monitor !== undefined && keptBecause(monitor) !== undefined && monitor.symptom !== "starting";
  }

  /**
   * Returns a group's checks if all of them have long gone unanswered, and otherwise none. An automatic monitor that
   * only sees a process does not outweigh a check that the user has configured.
   */
  #unanswered(checks: GroupChecks | undefined): string[] {
    const running = this.local.spec.monitors
      .filter(({ name }) => checks?.results.has(name) && this.#monitor(name)?.status !== "offline");
    const configured = running.filter(({ service }) => !service?.isAutomatic);
    const names = (configured.length > 0 ? configured : running).map(({ name }) => name);
    const isUnanswered = (name: string): boolean =>
      checks?.results.get(name)?.missed?.isLong === true && this.#monitor(name)?.status === "unknown";
    return names.every(isUnanswered) ? names : [];
  }

  #ago(ms: number): number {
    return Math.round(this.local.nowMs - ms);
  }

  #group(name: string | undefined): GroupRun | undefined {
    return this.groups.find((one) => one.name === name);
  }

  #monitor(name: string): MonitorState | undefined {
    return this.monitors.find((one) => one.name === name);
  }
}

type MonitorInEpoch = NonNullable<GroupChecks["newError"]>;

/** Returns the resources that are down although their group is online. */
function resourcesDown(run: GroupRun): Trouble[] {
  return run.spec.resources.flatMap(({ name, activateFinalAction }, index): Trouble[] => {
    if (run.resourceStatus(index) === "online") return [];
    const failure = run.failureOf(name);
    return [{
      kind: "resource-down",
      group: run.name,
      name,
      ...activateFinalAction === "continue" ? { optional: true } : { unserved: true },
      ...failure && { code: failure.code, message: failure.message },
    }];
  });
}

function isOnline({ phase, awaited: awaitedMonitors }: GroupRun): boolean {
  return phase === "online" && awaitedMonitors === null;
}

function passes({ status }: EngineVerdict): boolean {
  return status === "normal" || status === "warning";
}

/** Returns whether the verdict shows that the service has answered wrongly, or not at all. */
function showsFailure({ status, timedOut, symptom }: EngineVerdict): boolean {
  return status === "error" || (status === "unknown" && (timedOut || symptom === "too-slow" || symptom === "silent"));
}

function addResult(results: CheckResults, verdict: EngineVerdict, retries: number, nowMs: number): void {
  const startedMs = nowMs - (verdict.took?.ms ?? 0);
  if (passes(verdict)) {
    Object.assign(results, { passedMs: startedMs, passingSinceMs: results.passingSinceMs ?? nowMs, missed: null });
    return;
  }
  results.passingSinceMs = null;
  if (verdict.status === "unknown" && AWS_FAILURE_SYMPTOM.test(verdict.symptom ?? "")) return;
  const missed = results.missed ??= {
    count: 0,
    sinceMs: startedMs,
    failedMs: null,
    showsFailure: false,
    isLong: false,
  };
  missed.count += 1;
  missed.isLong = missed.count >= Math.max(LONG_SERIES_CHECKS, retries + 1) && nowMs - missed.sinceMs >= LONG_SERIES_MS;
  missed.showsFailure = showsFailure(verdict);
  if (missed.showsFailure) missed.failedMs ??= startedMs;
}
