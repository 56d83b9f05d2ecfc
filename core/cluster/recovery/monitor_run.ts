/**
 * Monitors and the consequences of their verdicts. The first failures are forgiven (`retries`). Then each further
 * failure takes one step of the recovery (`escalation.ts`). The counts belong to this server and go back to zero when
 * the monitor is normal again, after `successes` passes in a row. During a grace (`grace.ts`) no failure counts.
 *
 * @module
 */
import type { EngineVerdict, Failure } from "../events.ts";
import type { Local } from "../local.ts";
import { Escalation, type EscalationState, newEscalation, type RecoveryHands } from "./escalation.ts";
import { failedStart, type Grace } from "./grace.ts";
import { shownCode } from "../numbers.ts";
import { error, info, warning } from "../reasons.ts";
import type { Said } from "../reasons/kinds.ts";
import type { Why } from "../reasons/why.ts";
import type { MonitorSpec } from "../spec.ts";

/** The state of a monitor as it is shown. */
export type MonitorStatus = "normal" | "warning" | "error" | "unknown" | "offline";

/** Share of its timeout from which on a check is reported as slow. */
const SLOW_SHARE = 0.8;

/** The results of one monitor on this server. */
export interface MonitorState {
  readonly name: string;
  status: MonitorStatus;
  running: boolean;
  message: string;
  code: number | undefined;
  /** The code in the latest line of the journal. */
  saidCode?: number | undefined;
  symptom: string | undefined;
  /** Failures since the monitor was last normal. */
  failures: number;
  /** Passes in a row, up to `successes`. */
  passes: number;
  /** Null if no start waits for the monitor. */
  grace: Grace | null;
  /** The operator who makes the monitor fail, whatever it finds. */
  forcedBy: string | null;
  /** True if the journal knows that its checks are slow. */
  toldSlow: boolean;
  escalation: EscalationState;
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
    failures: 0,
    passes: 0,
    grace: null,
    forcedBy: null,
    toldSlow: false,
    escalation: newEscalation(),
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
    private readonly local: Local,
    private readonly hands: RecoveryHands,
  ) {
    this.escalation = new Escalation(spec, state.escalation, local, hands);
  }

  /** Ends the monitor, which is no longer in the file. */
  end(): void {
    if (this.state.running) this.local.order({ do: "monitor", monitor: this.spec.name, run: false });
    this.state.running = false;
  }

  /** True if the monitor should run here now. */
  get wanted(): boolean {
    if (this.spec.servers && !this.spec.servers.includes(this.local.me)) return false;
    if (this.hands.suspended(this.spec.name)) return false;
    if (this.hands.targetPaused(this.spec.recovery.target)) return false;
    if (this.spec.checks) return this.hands.hasStarted(this.spec.checks);
    return this.spec.timing === "always" || this.hands.targetActive(this.spec.recovery.target);
  }

  /** Orders the monitor to start or stop. */
  follow(): void {
    const wanted = this.wanted;
    if (wanted === this.state.running) return;
    this.state.running = wanted;
    if (!wanted) {
      this.state.status = "offline";
      this.state.failures = 0;
      this.state.passes = 0;
      this.state.grace = null;
    }
    this.local.order({ do: "monitor", monitor: this.spec.name, run: wanted });
  }

  /** Starts the monitor anew because its target in `group` has just started, with a grace if it has one. */
  started(group: string): void {
    if (!this.wanted) return;
    const { name: monitor, graceMs } = this.spec;
    // A check that is in flight says nothing of this start.
    this.end();
    this.state.running = true;
    this.state.failures = 0;
    this.state.passes = 0;
    this.state.grace = graceMs === undefined ? null : { group, sinceMs: this.local.nowMs, failures: 0, latest: null };
    this.local.order({ do: "monitor", monitor, run: true, ...(this.state.grace ? { grace: true } : {}) });
  }

  /** Ends the grace, if there is one. */
  endGrace(): void {
    if (!this.state.grace) return;
    this.state.grace = null;
    this.local.order({ do: "monitor", monitor: this.spec.name, run: true });
  }

  /**
   * Ends a grace whose time is over. For a check it returns the failure of the start. The failures of another monitor
   * count now, so that a service that never came up is recovered without being called online first. While the agent
   * `isLate`, a pass may be waiting in its queue, so the grace lasts up to twice as long.
   */
  watchGrace(isLate: boolean): Failure | undefined {
    const { grace, forcedBy } = this.state;
    const { name: monitor, graceMs: withinMs = 0, checks, retries } = this.spec;
    if (!grace) return undefined;
    // An operator who tries a recovery out is not kept waiting.
    const forced = forcedBy !== null && grace.failures > 0;
    if (!forced && this.local.nowMs - grace.sinceMs < (isLate ? 2 : 1) * withinMs) return undefined;
    this.endGrace();
    if (!forced) this.local.say(warning({ kind: "grace-over", monitor, withinMs }));
    // A check that could not find out has found nothing wrong.
    if (grace.latest !== null && grace.failures === 0) return undefined;
    if (checks) return { ...failedStart(monitor, grace), timedOut: !forced };
    if (grace.latest === null) return undefined;
    this.state.failures = Math.min(grace.failures - 1, retries);
    this.#failed(grace.latest);
    return undefined;
  }

  /** Makes the monitor fail for an operator, or ends that. Returns why it can't. */
  force(clear: boolean, by: string): Why | undefined {
    const { name } = this.spec;
    const { me } = this.local;
    if (!clear && !this.state.running) return { kind: "monitor-not-running", monitor: name, server: me };
    if (clear && this.state.forcedBy === null) return { kind: "monitor-not-forced", monitor: name, server: me };
    this.state.forcedBy = clear ? null : by;
    this.local.say(warning({ kind: clear ? "monitor-released" : "monitor-forced", monitor: name, by }));
    return undefined;
  }

  judge(found: EngineVerdict): void {
    if (!this.state.running) return;
    this.#watchDelay(found);
    const verdict: EngineVerdict = this.state.forcedBy === null ? found : {
      status: "error",
      message: `${this.state.forcedBy} makes it fail; the check itself found: ${found.status}`,
    };
    if (verdict.status === "normal" || verdict.status === "warning") this.endGrace();
    const { successes = 1, recovery: { onUnknown, onTimeout = onUnknown } } = this.spec;
    this.state.passes = verdict.status === "normal" ? Math.min(this.state.passes + 1, successes) : 0;
    // Until then the status keeps the words of what was wrong.
    if (verdict.status === "normal" && this.state.passes < successes) return;
    const policy = verdict.timedOut ? onTimeout : onUnknown;
    const status = verdict.status === "unknown" && policy === "recover" ? "error" : verdict.status;
    this.state.message = verdict.message;
    this.state.symptom = status === "normal" ? undefined : verdict.symptom;
    // Outside of a `check`, a time-out that only `onTimeout` makes a failure keeps the number of an unknown result.
    this.state.code = shownCode(this.spec.checks || onUnknown === "recover" ? status : verdict.status, verdict.code);
    switch (status) {
      case "normal":
        this.state.failures = 0;
        this.escalation.clear();
        return this.#become("normal", verdict);
      case "warning":
        return this.#become("warning", verdict);
      case "unknown":
        if (this.state.grace) this.state.grace = { ...this.state.grace, failures: 0, latest: verdict };
        return policy === "warn" ? this.#become("unknown", verdict) : undefined;
      case "error":
        return this.state.grace ? this.#notYet(verdict, this.state.grace) : this.#failed(verdict);
    }
  }

  #notYet(verdict: EngineVerdict, grace: Grace): void {
    const told = grace.latest !== null;
    grace.failures += 1;
    grace.latest = verdict;
    if (told || this.state.forcedBy !== null) return;
    const { name: monitor, graceMs = 0 } = this.spec;
    const leftMs = Math.max(0, Math.round(grace.sinceMs + graceMs - this.local.nowMs));
    this.local.say(info({ kind: "monitor-not-yet", monitor, failure: this.#said(verdict), leftMs }));
  }

  /** Reports a slow check once, until a check is quick again. */
  #watchDelay({ timedOut, took }: EngineVerdict): void {
    if (took === undefined) return;
    const slow = !timedOut && took.ms > SLOW_SHARE * took.ofMs;
    if (slow && !this.state.toldSlow) {
      const { name: monitor } = this.spec;
      this.local.say(warning({ kind: "monitor-slow", monitor, tookMs: Math.round(took.ms), ofMs: took.ofMs }));
    }
    this.state.toldSlow = slow;
  }

  #failed(verdict: EngineVerdict): void {
    this.state.failures += 1;
    const { name: monitor, retries } = this.spec;
    const { failures } = this.state;
    const failure = this.#said(verdict);
    if (failures <= retries) {
      this.local.say(info({ kind: "monitor-failed", monitor, failure, failures, of: retries + 1 }));
      return;
    }
    this.#become("error", verdict);
    this.escalation.escalate({ kind: "monitor-error", monitor, failure });
  }

  #become(status: MonitorStatus, verdict: EngineVerdict): void {
    const { status: before, code, saidCode } = this.state;
    // A check that can't tell may do so for another reason than at first.
    if (before === status && (status !== "unknown" || code === saidCode)) return;
    this.state.saidCode = code;
    this.state.status = status;
    const { name: monitor } = this.spec;
    const failure = this.#said(verdict);
    if (status === "error") this.local.say(error({ kind: "monitor-error", monitor, failure }));
    else if (status === "normal") {
      this.local.say(info({ kind: "monitor-normal", monitor, again: before !== "offline" }));
    } else if (status === "warning") this.local.say(warning({ kind: "monitor-warning", monitor, failure }));
    else this.local.say(warning({ kind: "monitor-unknown", monitor, failure }));
  }

  /** Returns what the check has said, with the number that is shown. */
  #said({ symptom, message }: EngineVerdict): Said {
    const { code } = this.state;
    return { ...(code === undefined ? {} : { code }), ...(symptom === undefined ? {} : { symptom }), message };
  }
}
