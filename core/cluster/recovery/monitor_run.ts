/**
 * One monitor on this server: turns its check results ("verdicts") into a status and into recovery steps. The first
 * failures are tolerated (`retries`). Each further failure takes one recovery step (`escalation.ts`). The counts are
 * local to this server, and are reset when the service has answered `successes` checks in a row. During a grace period
 * (`grace.ts`), no failure counts.
 *
 * Steps that can't help are skipped: while the service waits for its mirror, is overloaded, recovers by itself or
 * reports that it is starting, when only the check's credentials were refused, or when the same step has already failed
 * in this incident (`incident.ts`). A service that is left running although its check fails is called *kept*. State
 * fields that begin with `said` or `told` hold what was last logged.
 *
 * @module
 */
import type { EngineVerdict, Failure } from "../events.ts";
import type { LocalContext } from "../local_context.ts";
import {
  type AllowedSteps,
  Escalation,
  type EscalationState,
  newEscalation,
  type RecoveryActions,
} from "./escalation.ts";
import {
  isConclusive,
  isOverloaded,
  isPass,
  isRefusal,
  mayBeCrashRecovery,
  mayBeStall,
  showsProgress,
  type Symptomatic,
} from "./evidence.ts";
import {
  failedStart,
  type Grace,
  incidentBudgetMs,
  isBudgetSpent,
  restartBudgetMs,
  type Start,
  usualStartMs,
} from "./grace.ts";
import { addFailed, type Incident, isRetryDue, noIncident } from "./incident.ts";
import { newProbation, type Probation } from "./probation.ts";
import type { KeepReason } from "../reasons/recovery.ts";
import { shownCode } from "../numbers.ts";
import { error, info, warning } from "../reasons.ts";
import type { ReportedFailure } from "../reasons/kinds.ts";
import type { Why } from "../reasons/why.ts";
import type { MonitorSpec } from "../spec.ts";

/** The displayed status of a monitor. */
export type MonitorStatus = "normal" | "warning" | "error" | "unknown" | "offline";

/** A check that takes more than this share of its timeout is reported as slow. */
const SLOW_SHARE = 0.8;
/** The longest wait for a running service that is starting or blocked, if the monitor has no grace period. */
const DEFAULT_DEFERRAL_MS = 60_000;

/** The results of one monitor on this server. */
export interface MonitorState {
  readonly name: string;
  status: MonitorStatus;
  running: boolean;
  message: string;
  code: number | undefined;
  /** The code and the symptom that were last logged. */
  saidCode?: number | undefined;
  saidSymptom?: EngineVerdict["symptom"];
  symptom: string | undefined;
  /** True if the latest check has found the service stopped. */
  stopped: boolean;
  /** Failures since the service last worked. */
  failures: number;
  /** Passes in a row, up to `successes`. */
  passes: number;
  /** Passes, warnings and refusals since the latest real failure, up to `successes`. */
  answers: number;
  /** Null if no start waits for the monitor. */
  grace: Grace | null;
  /** The operator who forces the monitor to fail, whatever its checks find. */
  forcedBy: string | null;
  /** True if it has been logged that the checks are slow. */
  toldSlow: boolean;
  escalation: EscalationState;
  /** Whether the service has answered since its latest start; null if this agent has seen neither. */
  hasAnswered: boolean | null;
  /** The time that the service normally needs to pass after a start; null if it was never measured. */
  startTookMs: number | null;
  /** Why the group counts as serving although the monitor is in error; null if it does not. */
  kept: KeepReason | null;
  /** If the group has stopped waiting for a grace period early: when that period ends. No step is taken before then. */
  patientUntilMs: number;
  /** When the recovery was first deferred since the latest pass; null if it was not. */
  deferredMs: number | null;
  /** When the service last did I/O while its check failed. */
  busyMs: number;
  /** When the group's mirror was last seen holding writes. */
  mirrorWaitedMs: number;
  incident: Incident;
  probation: Probation;
}

/** Returns the state of a monitor that does not run yet. */
export function newMonitor(name: string): MonitorState {
  return {
    name,
    status: "offline",
    running: false,
    message: "",
    code: undefined,
    symptom: undefined,
    stopped: false,
    failures: 0,
    passes: 0,
    answers: 0,
    grace: null,
    forcedBy: null,
    toldSlow: false,
    escalation: newEscalation(),
    hasAnswered: null,
    startTookMs: null,
    kept: null,
    patientUntilMs: -Infinity,
    deferredMs: null,
    busyMs: -Infinity,
    mirrorWaitedMs: -Infinity,
    incident: noIncident(),
    probation: newProbation(),
  };
}

/** Returns whether a monitor runs, and has not passed yet or not since its latest failure. */
export function isUnproven({ running, status, failures }: MonitorState): boolean {
  return running && status !== "warning" && (status !== "normal" || failures > 0);
}

/** One monitor on this server. */
export class MonitorRun {
  readonly escalation: Escalation;

  constructor(
    readonly spec: MonitorSpec,
    readonly state: MonitorState,
    private readonly local: LocalContext,
    private readonly actions: RecoveryActions,
  ) {
    this.escalation = new Escalation(spec, state.escalation, local, actions);
  }

  /** Stops the monitor's checks, for example because it is no longer configured. */
  stop(): void {
    if (this.state.running) this.local.issueCommand({ do: "monitor", monitor: this.spec.name, run: false });
    this.state.running = false;
  }

  /** True if the monitor should run here now. */
  get shouldRun(): boolean {
    if (this.spec.servers && !this.spec.servers.includes(this.local.me)) return false;
    if (this.actions.suspended(this.spec.name)) return false;
    if (this.actions.targetPaused(this.spec.recovery.target)) return false;
    if (this.spec.checks) return this.actions.hasStarted(this.spec.checks);
    return this.spec.timing === "always" || this.actions.targetActive(this.spec.recovery.target);
  }

  /** Starts or stops the monitor, so that it runs exactly when it should. */
  startOrStop(): void {
    const shouldRun = this.shouldRun;
    if (shouldRun === this.state.running) return;
    this.state.running = shouldRun;
    if (!shouldRun) {
      this.state.status = "offline";
      this.state.failures = 0;
      this.state.passes = 0;
      this.state.answers = 0;
      this.state.grace = null;
      this.state.kept = null;
      this.state.deferredMs = null;
    }
    this.local.issueCommand({ do: "monitor", monitor: this.spec.name, run: shouldRun });
  }

  /** Restarts the monitor because its target has just started, with a grace period if it has one. */
  restartAfterStart(start: Start): void {
    if (!this.shouldRun) return;
    const { name: monitor, graceMs } = this.spec;
    // A check that is in flight says nothing about this start.
    this.stop();
    this.state.running = true;
    this.state.failures = 0;
    this.state.passes = 0;
    this.state.answers = 0;
    this.state.hasAnswered = false;
    this.state.kept = null;
    this.state.incident.retryMs = null;
    this.state.incident.revisits = false;
    this.#clearDeferrals();
    const { nowMs } = this.local;
    this.state.grace = graceMs === undefined
      ? null
      : { ...start, sinceMs: nowMs, progressMs: nowMs, failedMs: nowMs, failures: 0, latest: null };
    this.local.issueCommand({ do: "monitor", monitor, run: true, ...(this.state.grace ? { grace: true } : {}) });
  }

  /** Ends the grace period, if there is one. */
  endGrace(): void {
    if (!this.state.grace) return;
    this.state.grace = null;
    this.local.issueCommand({ do: "monitor", monitor: this.spec.name, run: true });
  }

  /**
   * Ends a grace period that has expired, or whose service has died. For a resource's `check`, returns the failure of
   * the start. Any other monitor's failures count from now, so that a service that never came up is recovered without
   * first being reported online. While the agent lags (`isLate`), a pass may be waiting in its queue, so the grace
   * period lasts up to twice as long.
   */
  expireGrace(isLate: boolean): Failure | undefined {
    const { grace, forcedBy } = this.state;
    const { name: monitor, graceMs: withinMs = 0, checks, retries } = this.spec;
    if (!grace) return undefined;
    // An operator who forces a failure to test the recovery is not kept waiting.
    const isFailureCertain = (forcedBy !== null && grace.failures > 0) || grace.latest?.died === true;
    const afterMs = Math.round(this.local.nowMs - grace.sinceMs);
    const isOver = this.local.nowMs - grace.sinceMs >= (isLate ? 2 : 1) * withinMs;
    if (!isFailureCertain && !isOver && !this.#isBudgetSpent(grace, isLate)) return undefined;
    this.endGrace();
    const verdict = grace.latest ?? { status: "error", ...failedStart(monitor, grace) };
    const keepsService = this.#shouldKeep(verdict);
    if (isOver && !isFailureCertain) this.local.log(warning({ kind: "grace-over", monitor, withinMs }));
    else if (keepsService) this.state.patientUntilMs = grace.sinceMs + withinMs;
    else if (!isFailureCertain) {
      this.local.log(warning({ kind: "restart-given-up", monitor, afterMs, usualMs: this.state.startTookMs ?? 0 }));
    }
    // An unknown result is not a failure.
    if (grace.latest !== null && grace.failures === 0) return undefined;
    if (checks && !keepsService) {
      this.giveUp();
      return { ...failedStart(monitor, grace), timedOut: !isFailureCertain };
    }
    if (grace.latest === null && !checks) return undefined;
    this.state.failures = keepsService || verdict.died ? retries : Math.min(grace.failures - 1, retries);
    this.#handleFailure(verdict);
    return undefined;
  }

  #isBudgetSpent(grace: Grace, isLate: boolean): boolean {
    const { adaptive, checks } = this.spec;
    const { incident, startTookMs } = this.state;
    if (incident.failedOn.length > 0 && this.#mayKeep(this.state)) {
      // A resource that needs the service would fail, and so abort a start that is merely slow.
      if (checks && this.actions.hasFragileDependent(checks)) return false;
      return isBudgetSpent(grace, incidentBudgetMs(startTookMs ?? 0));
    }
    if (!adaptive?.shortRestart || !grace.isRestart || startTookMs === null || isLate) return false;
    return isBudgetSpent(grace, restartBudgetMs(startTookMs)) && this.escalation.mayFailOver;
  }

  /** Notes that the group leaves this server while the check fails. */
  giveUp(): void {
    if (this.spec.adaptive?.keepsService && this.state.forcedBy === null) addFailed(this.state.incident, this.local.me);
  }

  /** Returns whether the check itself may be at fault, and the configuration lets the service stay up in that case. */
  #mayKeep(result: Symptomatic): boolean {
    return this.spec.adaptive?.keepsService === true && this.state.forcedBy === null && !isConclusive(result) &&
      !this.actions.isUnfit(this.spec);
  }

  /**
   * Returns whether the service stays up although its check fails. It does if the check has already failed on some
   * server in this incident, or if a start or restart has not helped and no failover is possible.
   */
  #shouldKeep(verdict: EngineVerdict): boolean {
    const { name, checks, recovery: { target } } = this.spec;
    const { incident, hasAnswered, escalation: { finished } } = this.state;
    if (!this.#mayKeep(verdict) || !(checks || this.actions.targetActive(target))) return false;
    if (incident.failedOn.length > 0) return true;
    // A failed start fails over regardless of the recovery's counts.
    if (checks && hasAnswered === false && !finished) return !this.actions.canFailOver(target, name);
    return (hasAnswered === false || finished) && !this.escalation.mayFailOver;
  }

  /**
   * Returns whether the service has merely refused the check's credentials, which is harmless. It is not harmless for a
   * monitor listed under `healthy`, because the check then can't confirm this server's role.
   */
  #isOnlyRefused(verdict: EngineVerdict): boolean {
    const { name, recovery: { onUnknown } } = this.spec;
    return isRefusal(verdict) && onUnknown !== "recover" &&
      !this.local.spec.groups.some(({ healthy }) => healthy?.monitors.includes(name));
  }

  /** Notes that the service has answered, which ends the grace period and the incident. */
  #recordAnswer(): void {
    this.endGrace();
    this.#clearDeferrals();
    this.state.hasAnswered = true;
    if (!this.#hasRecovered) this.state.answers += 1;
    if (this.state.incident.failedOn.length > 0) this.local.urgent = true;
    this.state.incident = noIncident();
  }

  #recordPass(): void {
    const { grace, startTookMs } = this.state;
    // Don't take the first measurement from a restart: it may have covered only a part of the group, which says nothing
    // about the start time of the whole.
    const isPartial = grace?.isRestart && startTookMs === null && this.spec.recovery.target.kind === "group";
    if (grace && this.spec.adaptive && !isPartial) {
      this.state.startTookMs = usualStartMs(startTookMs, grace, this.local.nowMs);
    }
    this.#recordAnswer();
  }

  /** True if the service has answered often enough for earlier failures to be forgotten. */
  get #hasRecovered(): boolean {
    return this.state.answers >= (this.spec.successes ?? 1);
  }

  #clearDeferrals(): void {
    this.state.patientUntilMs = -Infinity;
    this.state.deferredMs = null;
  }

  /** Forces the monitor to fail for an operator, or ends that (`clear`). Returns why the request is refused. */
  force(clear: boolean, by: string): Why | undefined {
    const { name } = this.spec;
    const { me } = this.local;
    if (!clear && !this.state.running) return { kind: "monitor-not-running", monitor: name, server: me };
    if (clear && this.state.forcedBy === null) return { kind: "monitor-not-forced", monitor: name, server: me };
    this.state.forcedBy = clear ? null : by;
    this.local.log(warning({ kind: clear ? "monitor-released" : "monitor-forced", monitor: name, by }));
    return undefined;
  }

  judge(reported: EngineVerdict): void {
    if (!this.state.running) return;
    this.#logIfSlow(reported);
    const verdict: EngineVerdict = this.state.forcedBy === null ? reported : {
      status: "error",
      message: `${this.state.forcedBy} forced this failure; the actual check result is: ${reported.status}`,
    };
    // The check can't determine the service's role (such as primary or replica). That is no reason to take a running
    // address down, but during a start it counts as a failure, so that no address comes up.
    if (verdict.symptom === "role-unknown" && this.spec.checks && this.state.grace) {
      const { message, symptom, code } = verdict;
      Object.assign(this.state, { message, symptom, code: shownCode("error", code) });
      return this.#handleFailureInGrace({ ...verdict, status: "error" }, this.state.grace);
    }
    if (isPass(verdict)) this.#recordPass();
    const { successes = 1, recovery: { onUnknown, onTimeout = onUnknown } } = this.spec;
    this.state.passes = verdict.status === "normal" ? Math.min(this.state.passes + 1, successes) : 0;
    // Until enough checks have passed, the status keeps the message of the failure.
    if (verdict.status === "normal" && this.state.passes < successes) return;
    const policy = verdict.timedOut ? onTimeout : onUnknown;
    const status = verdict.status === "unknown" && policy === "recover" ? "error" : verdict.status;
    this.state.message = verdict.message;
    this.state.symptom = status === "normal" ? undefined : verdict.symptom;
    this.state.stopped = verdict.stopped === true;
    // The displayed code is that of the check's own result, so a timeout that only `onTimeout` turns into a failure
    // keeps the code of an unknown result. For a resource's `check`, or with `onUnknown: recover`, it is the code of an
    // error.
    this.state.code = shownCode(this.spec.checks || onUnknown === "recover" ? status : verdict.status, verdict.code);
    switch (status) {
      case "normal":
        this.state.failures = 0;
        this.escalation.clear();
        return this.#setStatus("normal", verdict);
      case "warning":
        this.endGrace();
        if (isPass(verdict) && this.#hasRecovered) {
          this.state.failures = 0;
          this.escalation.clear();
        }
        return this.#setStatus("warning", verdict);
      case "unknown":
        if (!this.#hasRecovered) this.state.answers = 0;
        if (this.spec.trustsStart) this.endGrace();
        if (this.state.grace) this.state.grace = { ...this.state.grace, failures: 0, latest: verdict };
        return policy === "warn" ? this.#setStatus("unknown", verdict) : undefined;
      case "error":
        if (this.#isOnlyRefused(verdict)) return this.#handleRefusal(verdict);
        if (!this.state.grace && this.#waitsForMirror(verdict)) return;
        return this.state.grace ? this.#handleFailureInGrace(verdict, this.state.grace) : this.#handleFailure(verdict);
    }
  }

  #handleRefusal(verdict: EngineVerdict): void {
    const { name: monitor, retries } = this.spec;
    // The refusal ends the start's wait, and the group must not look healthy while retries are counted, so skip them.
    if (this.state.grace) this.state.failures = retries;
    this.#recordAnswer();
    if (this.#hasRecovered) this.escalation.clearExceptScripts();
    if (!this.#countFailure(verdict)) return;
    this.#setKept("refused", verdict);
    this.escalation.escalate({ kind: "monitor-error", monitor, failure: this.#failureOf(verdict) }, "script-only");
  }

  /** Returns whether the mirror held writes during the check. */
  #overlapsMirrorWait(verdict: EngineVerdict): boolean {
    const { nowMs, spec: { timing } } = this.local;
    // The mirror may have held writes until the step after the one that last saw it do so, hence the extra interval.
    return mayBeStall(verdict) && nowMs - (verdict.took?.ms ?? 0) <= this.state.mirrorWaitedMs + timing.intervalMs;
  }

  /** Returns whether the mirror excuses the failure. A slow disk on the standby shows only as blocked processes. */
  #waitsForMirror(verdict: EngineVerdict): boolean {
    if (this.state.forcedBy !== null) return false;
    const isHeld = this.#overlapsMirrorWait(verdict);
    if (!isHeld && !(verdict.activity === "blocked" && mayBeStall(verdict))) return false;
    return this.#defer("mirror") || isHeld;
  }

  /**
   * Defers the recovery of a running service. Returns false once it has been deferred for as long as a start may take.
   */
  #defer(because: "mirror" | "starting" | "overload" | "progress"): boolean {
    const { name: monitor } = this.spec;
    if (this.state.deferredMs === null) this.local.log(info({ kind: "recovery-deferred", monitor, because }));
    this.state.deferredMs ??= this.local.nowMs;
    return this.#isDeferred;
  }

  get #isDeferred(): boolean {
    const { deferredMs } = this.state;
    return deferredMs !== null && this.local.nowMs - deferredMs < (this.spec.graceMs ?? DEFAULT_DEFERRAL_MS);
  }

  /** True if the service has answered since its start, and its results since then call for no recovery. */
  get findsServiceAlive(): boolean {
    const { running, hasAnswered, stopped, status, kept } = this.state;
    return running && hasAnswered === true && !stopped &&
      (status !== "error" || kept === "refused" || this.#isDeferred);
  }

  #handleFailureInGrace(verdict: EngineVerdict, grace: Grace): void {
    const isLogged = grace.latest !== null;
    grace.failures += 1;
    grace.latest = verdict;
    grace.failedMs = this.local.nowMs;
    const waits = verdict.activity === "blocked" || this.#overlapsMirrorWait(verdict);
    if (waits || showsProgress(verdict)) grace.progressMs = this.local.nowMs;
    if (isLogged || this.state.forcedBy !== null) return;
    const { name: monitor, graceMs = 0 } = this.spec;
    const leftMs = Math.max(0, Math.round(grace.sinceMs + graceMs - this.local.nowMs));
    this.local.log(info({ kind: "monitor-not-yet", monitor, failure: this.#failureOf(verdict), leftMs }));
  }

  /** Reports a slow check once, until a check is quick again. */
  #logIfSlow({ timedOut, took }: EngineVerdict): void {
    if (took === undefined) return;
    const slow = !timedOut && took.ms > SLOW_SHARE * took.ofMs;
    if (slow && !this.state.toldSlow) {
      const { name: monitor } = this.spec;
      this.local.log(warning({ kind: "monitor-slow", monitor, tookMs: Math.round(took.ms), ofMs: took.ofMs }));
    }
    this.state.toldSlow = slow;
  }

  #handleFailure(verdict: EngineVerdict): void {
    const { name: monitor, adaptive, retries } = this.spec;
    // Earlier refusals were counted as failures. Start again, so that a real failure gets all of its retries.
    if (this.state.kept === "refused" && this.state.failures > retries) this.state.failures = 0;
    if (this.#hasRecovered) this.state.failures = 0;
    this.state.answers = 0;
    if (!this.#countFailure(verdict)) return;
    const isStarting = adaptive && verdict.symptom === "starting" && this.state.hasAnswered !== false;
    this.#setKept(this.#shouldKeep(verdict) ? "unrecovered" : null, verdict);
    if (isStarting && this.#defer("starting")) return;
    if (adaptive && this.state.hasAnswered !== false && isOverloaded(verdict) && this.#defer("overload")) return;
    if (adaptive && this.state.hasAnswered !== false && this.#isRecovering(verdict) && this.#defer("progress")) return;
    if (this.state.kept && this.local.nowMs < this.state.patientUntilMs) return;
    this.escalation.escalate(
      { kind: "monitor-error", monitor, failure: this.#failureOf(verdict) },
      this.#allowedSteps(verdict),
    );
  }

  /**
   * Returns whether the service seems to be in crash recovery. Such a recovery can have silent phases, so the service
   * may go without I/O for as long as it has been busy so far.
   */
  #isRecovering(verdict: EngineVerdict): boolean {
    if (!mayBeCrashRecovery(verdict) || this.state.forcedBy !== null) return false;
    const { nowMs } = this.local;
    if (verdict.activity === "busy") this.state.busyMs = nowMs;
    const { busyMs, deferredMs } = this.state;
    return nowMs - busyMs <= busyMs - (deferredMs ?? nowMs);
  }

  #setKept(because: KeepReason | null, verdict: EngineVerdict): void {
    const { kept, incident } = this.state;
    this.state.kept = because;
    if (because === "unrecovered") addFailed(incident, this.local.me);
    if (because === null || because === kept) return;
    const { failedOn } = incident;
    this.local.log(
      warning({ kind: "service-kept", monitor: this.spec.name, because, failedOn, failure: this.#failureOf(verdict) }),
    );
  }

  /** Returns the steps that can still help. */
  #allowedSteps(verdict: EngineVerdict): AllowedSteps {
    const { kept, hasAnswered, forcedBy } = this.state;
    if (kept && this.#allowRetryIfDue(verdict) === "reactivations") return "all";
    if (!this.spec.adaptive?.oneRestart || forcedBy !== null) return "all";
    return kept || (hasAnswered === false && this.escalation.mayFailOver) ? "no-reactivation" : "all";
  }

  /**
   * A kept service may really be broken. After growing delays, this allows a failover to a server that has not tried
   * the check, or a restart if no process runs or no other server has confirmed the failure.
   */
  #allowRetryIfDue(verdict: EngineVerdict): "reactivations" | "failovers" | undefined {
    const { name, checks, adaptive, recovery: { target, maxFailovers, maxReactivations } } = this.spec;
    const { incident, escalation: { reactivations } } = this.state;
    if (!isRetryDue(incident, this.local.nowMs)) return undefined;
    const isUnconfirmed = incident.failedOn.length === 1 && reactivations < maxReactivations && !showsProgress(verdict);
    // If no process runs, a restart is allowed. An explicitly configured number of restarts forbids that for an
    // ordinary monitor, but not for a resource's `check`, because it does not limit the attempts of a start.
    const mayRestartDeadService = verdict.activity === "absent" && (adaptive?.oneRestart || checks !== undefined);
    // The server on which the check failed first had only a short restart. If nothing even listens here, the group may
    // go back there once, for a start with the full timeout.
    const isDown = verdict.activity === "absent" ||
      (verdict.symptom === "connection-refused" && !showsProgress(verdict));
    incident.revisits = isDown && this.state.startTookMs !== null && incident.retries + reactivations === 0;
    const canFailOver = maxFailovers > 0 && this.actions.canFailOver(target, name);
    if (!canFailOver && !isUnconfirmed && !mayRestartDeadService) return undefined;
    const step = canFailOver ? "failovers" : "reactivations";
    incident.retries += 1;
    incident.retryMs = null;
    this.escalation.allowAgain(step);
    return step;
  }

  /** Counts a failure. Returns whether the monitor is now in error. */
  #countFailure(verdict: EngineVerdict): boolean {
    this.state.failures += 1;
    const { name: monitor, retries } = this.spec;
    const { failures } = this.state;
    const failure = this.#failureOf(verdict);
    if (failures <= retries) {
      this.local.log(info({ kind: "monitor-failed", monitor, failure, failures, of: retries + 1 }));
      return false;
    }
    this.#setStatus("error", verdict);
    return true;
  }

  #setStatus(status: MonitorStatus, verdict: EngineVerdict): void {
    const { status: before, code, saidCode, saidSymptom } = this.state;
    if (status !== "error") this.state.kept = null;
    // An unknown result is logged again if its cause has changed.
    if (before === status && (status !== "unknown" || (code === saidCode && verdict.symptom === saidSymptom))) return;
    this.state.saidCode = code;
    this.state.saidSymptom = verdict.symptom;
    this.state.status = status;
    const { name: monitor } = this.spec;
    const failure = this.#failureOf(verdict);
    if (status === "error") this.local.log(error({ kind: "monitor-error", monitor, failure }));
    else if (status === "normal") {
      this.local.log(info({ kind: "monitor-normal", monitor, again: before !== "offline" }));
    } else if (status === "warning") this.local.log(warning({ kind: "monitor-warning", monitor, failure }));
    else this.local.log(warning({ kind: "monitor-unknown", monitor, failure }));
  }

  /** Returns the check's failure, with the code that is displayed. */
  #failureOf({ symptom, message }: EngineVerdict): ReportedFailure {
    const { code } = this.state;
    return { ...(code === undefined ? {} : { code }), ...(symptom === undefined ? {} : { symptom }), message };
  }
}
