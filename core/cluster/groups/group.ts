/**
 * The state machine of one group on this server (`phase.ts`): startup cleanup (phase `sweeping`), claim (the request
 * for votes), start of the resources in sequence, online, stop in reverse sequence, release (giving up the lease).
 * Self-fencing (phase `emergency-stop`) is the fast way down. The engine sends commands to the agent, and passes their
 * results to the methods here. `group_state.ts` documents the fields. Their names are those of the engine's state tree:
 * `emergency` is the progress of self-fencing, `lost` means that self-fencing has failed too, `awaited` is a start that
 * waits for monitors, and `floor` and `ceiling` are the resource indexes at which a partial stop and a partial start
 * end.
 *
 * `raised` is the number of resources that may be active. It is incremented *before* a start is commanded, and
 * decremented *after* a stop is confirmed. So every resource at or above that index is always known to be off. While
 * `raised` is above zero, the group has a lease or is self-fencing. During startup cleanup, resources are not counted
 * this way.
 *
 * @module
 */
import { assert } from "../assert.ts";
import {
  isWon,
  type Lease,
  type LeaseExtension,
  markTimingStale,
  newLease,
  restoredLease,
  waive,
} from "../votes/lease_record.ts";
import type { Cause, Failure } from "../events.ts";
import { isBlock } from "../freeze/pin.ts";
import type { LocalContext } from "../local_context.ts";
import { type GroupHooks, type Phase, STATUS } from "./phase.ts";
import type { GroupWaits } from "../protocol/group_waits.ts";
import { checkOf, monitorsAfterStart } from "../recovery/grace.ts";
import { error, info, warning } from "../reasons.ts";
import type { Why } from "../reasons/why.ts";
import { SelfFencing } from "../stopping/self_fencing.ts";
import type { GroupSpec, ResourceSpec } from "../spec.ts";
import { type FailedStop, GroupFacts, type GroupState } from "./group_state.ts";
import { handsOver, toPreactivate } from "./overlap.ts";
import type { GroupStatus } from "./status.ts";
import { pausesHere } from "../stopping/stop_plan.ts";
import { hungResource, mayStillServe } from "./stop_evidence.ts";
import { type GroupTiming, groupTiming } from "../timing.ts";
import type { Voter } from "../votes/voter.ts";

export type { Phase } from "./phase.ts";

/**
 * How long a server waits after a failed start of a group before it tries again, in milliseconds. The time doubles with
 * each failure.
 */
export const COOL_DOWN_MS = 10_000;
/** The longest cool-down, in milliseconds. */
export const MAX_COOL_DOWN_MS = 300_000;
/** The bounds of the delay before the stop of a blocked group is retried. It grows with the age of the block. */
const [MIN_STOP_RETRY_MS, MAX_STOP_RETRY_MS] = [5_000, 60_000];

/** One group on this server. */
export class GroupRun extends GroupFacts {
  readonly #selfFencing: SelfFencing;

  constructor(
    spec: GroupSpec,
    state: GroupState,
    private readonly local: LocalContext,
    private readonly voter: Voter,
    private readonly groupWaits: GroupWaits,
  ) {
    super(spec, state);
    this.#selfFencing = new SelfFencing(state.emergency, local, () => this.timing);
  }

  /** The timing of its lease, or of a lease that would begin now. */
  get timing(): GroupTiming {
    return this.lease?.timing ?? this.groupWaits.timing(this.spec);
  }

  /**
   * The timing that the current configuration gives the group as it runs here. `isUnseen` is set by
   * `requireFullStopTime`.
   */
  get configuredTiming(): GroupTiming {
    const timing = this.groupWaits.timing(this.spec);
    return this.lease?.isUnseen && timing.stopTimeMs === 0 ? groupTiming(this.local.spec, {}) : timing;
  }

  /** True if a pin blocks the group on this server after a failed stop (`blocked_groups.ts`). */
  get blocked(): boolean {
    return isBlock(this.local.pins.of(this.name, this.local.me));
  }

  get status(): GroupStatus {
    if (this.phase === "sweeping" && this.blocked && this.voter.holds(this.name)) return "offline-failure";
    if (this.awaited) return "online-pending";
    const status = this.phase === "emergency-stop" && (this.state.emergency.withheld || this.failedCleanup)
      ? "offline-failure"
      : STATUS[this.phase];
    const failed = this.errors > 0 && this.local.nowMs < this.coolUntilMs;
    return status === "offline" && failed ? "online-failure" : status;
  }

  /**
   * True if the group is stopping and has removed its addresses, so that the next server may already probe for them
   * (`overlap.ts`).
   */
  get handsOver(): boolean {
    return handsOver(this.spec.resources, this.state);
  }

  /** Begins to request votes. This phase change does not need an immediate heartbeat. */
  claim(epoch: number, why: Why): void {
    assert(this.phase === "offline", "a server must request votes only for a group that is offline on it");
    assert(this.raised === 0, "a group's resources must be down on a server that requests votes to run it");
    assert(this.voter.holds(this.name), "a server must vote for itself before it requests votes");
    this.state.phase = "claiming";
    this.state.sinceMs = this.local.nowMs;
    this.state.epoch = epoch;
    this.state.lease = newLease(this.name, epoch, this.groupWaits.timing(this.spec));
    this.state.why = why;
  }

  /** Continues to run the group under a later epoch, with the same lease. */
  continueUnder(epoch: number): void {
    assert(epoch >= this.epoch, "the epoch of a running group must never decrease");
    this.state.epoch = epoch;
    if (this.state.lease) this.state.lease.epoch = epoch;
    delete this.state.lease?.next;
  }

  /**
   * Shortens the lease, to leave the group the full stop time. A long lease assumes that the group can be killed at
   * once, which has turned out to be false.
   */
  requireFullStopTime(): void {
    const { lease } = this;
    if (lease) lease.isUnseen = true;
    if (lease?.isStale || lease?.bridge) return markTimingStale(lease);
    if (lease?.timing.killsFirst && lease.timing.stopTimeMs === 0) lease.shorter = groupTiming(this.local.spec, {});
  }

  /**
   * Replaces the lease: with a transitional one for a timing change (`reconfiguration/retiming.ts`), or with a new
   * claim that a frozen group needs for its thaw.
   */
  changeLease(lease: Lease): void {
    this.state.lease = lease;
  }

  /** Postpones the next claim by `ms`. */
  delayNextClaim(ms: number): void {
    this.state.nextClaimMs = this.local.nowMs + ms;
  }

  /** Records one more error against this server. */
  recordError(): void {
    this.state.errors += 1;
  }

  /** Removes one recorded error, because its cause is gone. */
  retractError(): void {
    this.state.errors = Math.max(0, this.errors - 1);
  }

  /** True if the latest start was a local restart by a recovery. */
  get isRestart(): boolean {
    return this.state.cause === "recover" && this.why.kind !== "restart-requested";
  }

  /** Clears the errors that are recorded against this server. */
  clearErrors(): void {
    this.state.errors = 0;
    this.state.coolUntilMs = -Infinity;
    this.state.nextClaimMs = -Infinity;
  }

  /** Clears the errors and the failover count at an operator's request. Nothing starts or stops. */
  reset(): void {
    this.clearErrors();
    this.state.failovers = 0;
  }

  /** Sets whether a drain has moved the group away and it is not yet online again. */
  setSentAway(away: boolean): void {
    this.state.sentAway = away;
  }

  /**
   * Starts the resources, from the first one that is down, once the claim is won. `lost` is the server that failed
   * while it ran the group. `discards` are the servers whose writes an operator has discarded.
   */
  activate(cause: Cause, lostServer?: string, discards: readonly string[] = []): void {
    assert(this.lease !== null, "a group starts only under a lease");
    assert(!this.lost, "a group that could not be stopped does not start again");
    this.state.cause = cause;
    this.state.lostServer = lostServer;
    this.state.discards = discards;
    this.#enterPhase("activating", this.why);
    this.failures.forget(this.spec.resources.slice(this.raised).map(({ name }) => name));
    this.state.attempt = 0;
    this.#startNext();
  }

  /** Starts the remaining resources of a partly stopped group, at an operator's request. */
  startRemainingResources(): void {
    if (this.phase !== "online" || this.state.ceiling === Infinity) return;
    this.state.ceiling = Infinity;
    this.activate("start");
  }

  /** Handles the result of starting a resource. With `unfinished`, its start job is still running (`overlap.ts`). */
  activated(
    resource: string,
    epoch: number,
    failure: Failure | undefined,
    hooks: GroupHooks,
    unfinished = false,
  ): void {
    if (resource !== this.starting || epoch !== this.epoch || this.awaited) return;
    const spec = this.spec.resources[this.raised - 1]!;
    this.state.kept = this.state.kept.filter((name) => name !== resource);
    if (unfinished) this.state.unfinished = [...this.state.unfinished, { resource, failure: null }];
    const check = failure ? undefined : checkOf(this.local.spec, this.name, resource);
    if (!check) return this.#handleStartResult(spec, failure, hooks, spec.activateRetries + 1);
    this.state.awaited = { resource, monitors: [check.name], told: false, beganMs: this.sinceMs };
  }

  /** Repeats the start of an address for which AWS has not answered. That attempt does not count. */
  repeatStart(resource: string, epoch: number, failure: Failure): void {
    if (resource !== this.starting || epoch !== this.epoch) return;
    this.state.unansweredStart = { resource, failure };
    this.failures.recordStart(resource, failure);
    this.state.attempt -= 1;
    this.#commandStart(this.spec.resources[this.raised - 1]!);
  }

  /** Handles the end of a start job that was still running when its resource was reported started (`overlap.ts`). */
  startFinished(resource: string, epoch: number, failure: Failure | undefined, hooks: GroupHooks): void {
    if (epoch !== this.epoch || !this.isUnfinished(resource)) return;
    this.state.unfinished = this.state.unfinished.filter((one) => one.resource !== resource);
    if (failure && this.awaited?.resource === resource) {
      // No later resource has been started, so this one can be retried.
      this.state.awaited = null;
      const spec = this.spec.resources[this.raised - 1]!;
      return this.#handleStartResult(spec, failure, hooks, spec.activateRetries + 1);
    }
    if (failure) this.state.unfinished = [...this.state.unfinished, { resource, failure }];
    if (this.state.finishing) this.#continueStart(hooks);
  }

  /**
   * Sets the monitors that the start still waits for. If none is left, the start continues, or fails with `failure`.
   */
  setAwaitedMonitors(monitors: readonly string[], failure: Failure | undefined, hooks: GroupHooks): void {
    const { awaited } = this;
    if (!awaited) return;
    this.state.awaited = monitors.length === 0 ? null : { ...awaited, monitors, told: true };
    if (monitors.length > 0) return;
    if (awaited.resource === null) return this.#markOnline(awaited.beganMs);
    const spec = this.spec.resources[this.raised - 1]!;
    // The start command has succeeded, so another attempt would change nothing.
    this.#handleStartResult(spec, failure, hooks, this.state.attempt);
  }

  /** Continues after the start of a resource has succeeded or failed. The resource gets `tries` attempts in total. */
  #handleStartResult(spec: ResourceSpec, failure: Failure | undefined, hooks: GroupHooks, tries: number): void {
    const { epoch } = this, resource = spec.name;
    this.failures.recordStart(resource, failure);
    if (!failure) {
      this.local.log(info({ kind: "activated", group: this.name, resource, epoch }));
      return this.#continueStart(hooks);
    }
    const why: Why = { kind: "start-failed", resource, failure };
    if (
      failure.timedOut && hooks.resourceFailed(this.name, spec.activateStallAction ?? "none", "activation", why)
    ) return;
    const facts = { kind: "activation-failed", group: this.name, resource, epoch, failure, tries } as const;
    if (this.state.attempt < tries) {
      this.local.log(warning({ ...facts, next: this.state.attempt + 1 }));
      this.#commandStart(spec);
      return;
    }
    this.local.log(error(facts));
    this.failures.gaveUp(resource);
    this.#handleRetriesExhausted(spec, why, hooks);
  }

  /** Starts the next resource, unless the job of an earlier one has failed meanwhile. */
  #continueStart(hooks: GroupHooks): void {
    const failed = this.state.unfinished.find(({ failure }) => failure !== null);
    this.state.attempt = failed ? 1 : 0;
    if (!failed) return this.#startNext();
    this.state.unfinished = this.state.unfinished.filter((one) => one !== failed);
    this.#handleStartResult(
      this.spec.resources.find(({ name }) => name === failed.resource)!,
      failed.failure!,
      hooks,
      1,
    );
  }

  /** Handles a start whose retries are used up: fails over as often as allowed, and then takes the final action. */
  #handleRetriesExhausted(spec: ResourceSpec, why: Why, hooks: GroupHooks): void {
    const { activateFailovers = Infinity, activateFinalAction: action = "none" } = spec;
    if (this.state.failovers < activateFailovers) {
      this.state.failovers += 1;
      this.#recordFailedStart();
      return this.#beginStop(0, "failover", false, why);
    }
    this.state.errors += 1;
    if (action === "continue") {
      this.local.log(warning({ kind: "left-out", group: this.name, resource: spec.name, epoch: this.epoch }));
      return this.#continueStart(hooks);
    }
    if (hooks.resourceFailed(this.name, action, "activation", why)) return;
    const index = this.spec.resources.indexOf(spec);
    if (index > 0) return this.#stopFrom(index, why);
    hooks.giveUp(this.name, { kind: "start-failed", resource: spec.name, server: this.local.me });
    this.#beginStop(0, "stop", false, why);
  }

  /** Handles the result of stopping a resource. If it fails with no retry left, the group is `stuck`. */
  deactivated(resource: string, epoch: number, failure: Failure | undefined, hooks: GroupHooks): void {
    const { failedStop } = this;
    if ((this.phase !== "deactivating" && !failedStop) || epoch !== this.epoch) return;
    const spec = this.spec.resources[this.raised - 1];
    if (spec?.name !== resource) return;
    this.failures.recordStop(resource, failure);
    if (!failure) {
      this.local.log(info({ kind: "deactivated", group: this.name, resource, epoch }));
      if (failedStop) {
        if (!this.blocked) this.local.log(info({ kind: "unblocked", group: this.name }));
        this.#enterPhase("deactivating", failedStop.why);
      }
      this.state.raised -= 1;
      this.state.attempt = 0;
      if (this.handsOver) this.local.urgent = true;
      this.#stopNext();
      return;
    }
    const why: Why = { kind: "stop-failed", resource, failure };
    const facts = { kind: "deactivation-failed", group: this.name, resource, epoch, failure } as const;
    const stallAction = failure.timedOut ? spec.deactivateStallAction : undefined;
    if (stallAction === undefined && failedStop) return this.#scheduleStopRetry(failedStop, failure);
    if (stallAction === undefined && this.state.attempt <= spec.deactivateRetries) {
      this.local.log(warning({ ...facts, again: true }));
      this.#commandStop(spec);
      return;
    }
    this.local.log(error({ ...facts, again: false }));
    const stopWhy = this.why, mayServe = mayStillServe(this.spec, this.local.spec.monitors, this.state);
    this.#enterPhase("stuck", why);
    if (stallAction === undefined && hooks.block(this.name)) return;
    if (stallAction !== undefined || !spec.hasDefaultFinalAction) {
      return void hooks.resourceFailed(this.name, stallAction ?? spec.deactivateFinalAction, "deactivation", why);
    }
    this.state.failedStop = {
      why: stopWhy,
      retryMs: this.local.nowMs + MIN_STOP_RETRY_MS,
      isSpared: failure.isSpared === true,
      isExcused: false,
      failedChecks: mayServe ? new Map() : null,
      noTakeoverMs: -Infinity,
      pinnedMs: this.blocked ? this.local.nowMs : null,
    };
  }

  #scheduleStopRetry(failedStop: FailedStop, failure: Failure): void {
    const { nowMs } = this.local;
    failedStop.retryMs = nowMs + Math.min(MAX_STOP_RETRY_MS, Math.max(MIN_STOP_RETRY_MS, (nowMs - this.sinceMs) / 10));
    failedStop.isSpared = failure.isSpared === true;
    failedStop.isExcused = false;
    if (this.why.kind === "stop-failed") this.state.why = { ...this.why, failure };
  }

  /** Repeats the last attempt of a failed stop. The group stays `stuck` meanwhile, so that its alarm does not flap. */
  retryStop(): void {
    assert(this.failedStop !== undefined, "only a stop that has failed is retried");
    this.failedStop.retryMs = Infinity;
    this.state.attempt -= 1;
    this.#commandStop(this.spec.resources[this.raised - 1]!);
  }

  /** Sets why a failed stop causes no power action. Returns whether that is a new kind of reason. */
  setWhyStaysOn(staysOn: Why | undefined): boolean {
    if (this.why.kind !== "stop-failed") return false;
    const { staysOn: before, ...why } = this.why;
    this.state.why = staysOn ? { ...why, staysOn } : why;
    return before?.kind !== staysOn?.kind;
  }

  /** Stops all resources gracefully, then releases the group. */
  stop(cause: Cause, why: Why): void {
    if (this.phase !== "online" && this.phase !== "activating" && this.phase !== "stuck") return;
    this.#beginStop(0, cause, false, why);
  }

  /** Deactivates the resource and all that depend on it, and activates them again. */
  reactivate(resource: string | undefined, why: Why): void {
    if (this.phase !== "online") return;
    const index = this.spec.resources.findIndex(({ name }) => name === resource);
    // When a single resource restarts, the addresses after it stay on this server (`overlap.ts`). When the whole group
    // restarts they don't, because the restart may be meant to repair them.
    const later = index < 0 ? [] : this.spec.resources.slice(index + 1);
    const kept = later.filter(({ name, address }) => address && this.isResourceUp(name)).map(({ name }) => name);
    this.#beginStop(Math.max(0, index), "recover", true, why, kept);
  }

  /** Deactivates the resource and all that depend on it; the rest stays up. Returns false if nothing would be left. */
  stopResource(resource: string, why: Why): boolean {
    const index = this.spec.resources.findIndex(({ name }) => name === resource);
    if (this.phase !== "online" || index <= 0) return false;
    this.#stopFrom(index, why);
    return true;
  }

  #stopFrom(index: number, why: Why): void {
    this.state.ceiling = index;
    this.#beginStop(index, "stop", false, why);
  }

  /**
   * Begins self-fencing, because the lease is lost or another server has the group. The group must be fenced within the
   * stop time, which starts now. With `pause`, it is fenced by pausing its processes if possible. Without it, an
   * existing pause is ended.
   */
  selfFence(why: Why, pause = false): void {
    if (this.pauseState && !pause) {
      this.#endPause(why);
      return this.#orderSelfFencing();
    }
    if (this.phase === "emergency-stop") return;
    if (!this.active) return this.release(why);
    const pauses = pause && this.canPause;
    if (this.paused && !pauses) this.#endPause(why);
    this.#enterPhase("emergency-stop", why);
    this.#selfFencing.begin(this.lease, pauses);
    this.#orderSelfFencing();
  }

  /** True if the configuration allows a pause, all resources are up, and no start or stop is in flight. */
  get canPause(): boolean {
    const isUp = (this.phase === "online" || this.phase === "resuming") && this.raised === this.spec.resources.length;
    return isUp && pausesHere(this.spec) && this.lease !== null && !this.lease.isUnseen;
  }

  /** Handles the agent's report that nothing of the group can act any more. */
  selfFenced(epoch: number): void {
    if (this.phase === "emergency-stop" && epoch === this.epoch) this.#selfFencing.markFenced();
  }

  /** Handles the agent's report that the group's processes are paused. */
  pauseHeld(epoch: number): void {
    if (!this.pauseState || epoch !== this.epoch) return;
    this.#selfFencing.markFenced();
    this.pauseState.isHeld = true;
    this.local.log(warning({ kind: "paused", group: this.name, epoch, limitMs: this.spec.maxPauseMs ?? 0 }));
  }

  pauseFailed(epoch: number, message: string): void {
    if (!this.paused || epoch !== this.epoch) return;
    const why: Why = { kind: "pause-failed", failure: { message } };
    // The `resume` command has superseded the self-fencing command under which the agent would clean up, so
    // self-fencing must be commanded again.
    if (this.phase === "resuming") this.selfFence(why);
    else this.#endPause(why);
  }

  #endPause(why: Why): void {
    this.state.emergency.pause = null;
    this.state.why = why;
    this.local.urgent = true;
    this.local.log(error({ kind: "pause-ended", group: this.name, epoch: this.epoch, why }));
  }

  /** Lets a paused group run again. From now on it needs its lease. */
  unpause(): void {
    assert(this.pauseState?.isHeld === true, "a group must still be paused when it is resumed");
    this.#enterPhase("resuming", this.why);
    this.local.issueCommand({ do: "resume", group: this.name, epoch: this.epoch });
  }

  resumed(epoch: number, failure: Failure | undefined): void {
    if (!this.paused || epoch !== this.epoch) return;
    if (failure) return this.selfFence({ kind: "resume-failed", failure });
    if (this.phase !== "resuming" || !this.lease) return;
    this.lease.endedMs = null;
    delete this.lease.next;
    const forMs = Math.round(this.local.nowMs - this.state.emergency.sinceMs);
    this.local.log(info({ kind: "resumed", group: this.name, epoch, forMs }));
    this.#enterPhase("online", { kind: "resumed", forMs });
    // A start that was still waiting for its monitors gets a new grace period.
    if (this.state.startedFrom !== Infinity) this.#finishStart();
  }

  /** Sets whether heartbeats waive the lease, which lets another server take over at once (`votes/lease_waivers.ts`). */
  waive(waives: boolean): void {
    if (waives !== this.waives) this.local.urgent = true;
    this.state.emergency.waives = waives;
    if (waives && this.lease) waive(this.lease, this.local.nowMs);
  }

  retryCleanup(): void {
    if (this.failedCleanup) this.failedCleanup.retryMs = Infinity;
    this.#orderSelfFencing();
  }

  /** Abandons the cleanup of a fenced group, because the agent is exiting. */
  giveUpCleanup(): void {
    this.state.lost = true;
    this.#enterPhase("stuck", this.why);
    this.#selfFencing.markFenced();
  }

  /**
   * Turns self-fencing into a graceful stop, because a majority has confirmed this server since it began
   * (`stopping/last_resort.ts`).
   */
  switchToGracefulStop(): void {
    const { emergency } = this.state;
    emergency.relaxedMs = Math.min(emergency.relaxedMs, this.local.nowMs);
    emergency.relaxations += 1;
    this.local.log(info({ kind: "emergency-stop-relaxed", group: this.name, epoch: this.epoch }));
    this.#beginStop(0, "emergency-stop", false, this.why);
  }

  /** Returns to self-fencing, because the graceful stop has kept the group from another server for `forMs`. */
  returnToSelfFencing(forMs: number): void {
    const why: Why = { kind: "stop-timeout", group: this.name, withinMs: forMs };
    this.local.log(error({ kind: "emergency-stop-resumed", group: this.name, epoch: this.epoch, why }));
    this.selfFence(why);
  }

  /** Drops any extension of the lease. If the lease has ended, only heartbeats sent from now on can renew it. */
  requireFreshConfirmations(): void {
    delete this.lease?.extension;
    if (this.lease !== null && this.lease.endedMs !== null) this.lease.endedMs = this.local.nowMs;
  }

  #orderSelfFencing(): void {
    this.local.issueCommand({
      do: "emergency-stop",
      group: this.name,
      epoch: this.epoch,
      ...this.#selfFencing.commandFields,
    });
  }

  /** Handles the result of self-fencing. If the group is fenced for good (`final`), only its cleanup has failed. */
  selfFencingEnded(epoch: number, failure: Failure | undefined, hooks: GroupHooks): void {
    if (this.phase !== "emergency-stop" || epoch !== this.epoch) return;
    if (failure && this.state.emergency.fence === "final") {
      this.state.why = { kind: "cleanup-failed", group: this.name, failure };
      this.local.urgent = true;
      return this.#selfFencing.cleanupFailed(this.why, { group: this.name, epoch });
    }
    if (failure) {
      return this.#selfFencingFailed({ kind: "left-over", group: this.name, failure }, hooks);
    }
    this.local.log(info({ kind: "emergency-stopped", group: this.name, epoch }));
    this.release(this.why);
  }

  /** Handles self-fencing that has missed its deadline. */
  checkSelfFencingDeadline(hooks: GroupHooks): void {
    const { deadlineMs, failure } = this.state.emergency;
    if (this.phase !== "emergency-stop" || this.local.nowMs < deadlineMs) return;
    const { budgetMs: withinMs } = this.#selfFencing;
    this.#selfFencingFailed(failure ?? { kind: "stop-timeout", group: this.name, withinMs }, hooks);
  }

  get selfFencingDeadlineMs(): number {
    return this.phase === "emergency-stop" ? this.state.emergency.deadlineMs : Infinity;
  }

  /** Releases the group: nothing is active, and nothing will be under this epoch. */
  release(why: Why): void {
    this.state.raised = 0;
    this.state.ceiling = Infinity;
    this.state.lost = false;
    this.state.lease = null;
    this.state.emergency.relaxedMs = Infinity;
    this.state.emergency.relaxations = 0;
    this.#enterPhase("offline", why);
    const epoch = this.voter.release(this.name);
    if (epoch === undefined) return;
    this.local.log(info({ kind: "released", group: this.name, epoch }));
  }

  /**
   * Adopts a frozen group that a previous agent left running under `epoch`. With `failure`, the group was not found
   * running and is cleaned up instead.
   */
  adopt(epoch: number, failure?: Failure): void {
    assert(this.raised === 0, "an agent must not adopt a group that it has started itself");
    if (failure) return this.#enterPhase("sweeping", { kind: "not-adopted", failure });
    this.state.raised = this.spec.resources.length;
    this.state.epoch = epoch;
    // The previous agent may have exited during a claim for a thaw (`votes/election.ts`).
    const wonMs = this.voter.voteRecord(this.name).won ? this.local.nowMs : null;
    this.state.lease = { ...newLease(this.name, epoch, this.groupWaits.timing(this.spec)), wonMs };
    this.#enterPhase("online", { kind: "adopted" });
    this.freeze(true);
  }

  /** Takes over a group that has kept running through a restart of the agent (`freeze/agent_restarts.ts`). */
  inherit(epoch: number, extension: LeaseExtension): void {
    this.adopt(epoch);
    this.freeze(false);
    this.state.why = { kind: "inherited" };
    this.state.lease!.extension = extension;
  }

  /** Sets whether the group is frozen, and so needs no lease. */
  freeze(frozen: boolean): void {
    this.state.frozen = frozen;
    this.local.urgent = true;
  }

  /** Lets an operator run the group by hand until the next startup cleanup (`freeze/unmanaged.ts`). */
  leaveToOperator(): void {
    this.state.isUnmanaged = true;
  }

  /**
   * Keeps an expired lease during the startup cleanup if this server's vote record names it as the holder, so that
   * confirmations are collected. They let the machine stay on if the cleanup fails (`stopping/last_resort.ts`).
   */
  collectConfirmationsDuringCleanup(): void {
    const { epoch, won, under } = this.voter.voteRecord(this.name);
    if (!this.voter.holds(this.name) || !won || under !== undefined) this.state.lease = null;
    else this.state.lease ??= restoredLease(this.name, epoch, this.timing, this.local.nowMs);
  }

  /** Triggers the last-resort action, because the leftovers of a previous agent can't be stopped. */
  triggerLastResort(hooks: GroupHooks): void {
    this.state.lost = true;
    this.#enterPhase("stuck", this.why);
    hooks.selfFencingFailed(this.name, this.local.spec.emergencyStop, this.why);
  }

  /** Hands the rest of a blocked group over to the startup cleanup. The confirmed block replaces the lease. */
  handOverToStartupCleanup(): void {
    assert(this.blocked, "a group must be blocked by a failed stop to give up its lease before it is down");
    this.state.raised = 0;
    this.state.lease = null;
    this.repeatStartupCleanup();
  }

  /** Commands another startup cleanup of a group that has no lease. */
  repeatStartupCleanup(): void {
    this.#enterPhase("sweeping", this.why);
    this.local.issueCommand({ do: "sweep", group: this.name });
  }

  /**
   * Lets the next startup cleanup count as a success, on an operator's confirmation. The group is released only when
   * that cleanup ends, because a cleanup that is still running would stop whatever starts next.
   */
  excuseStartupCleanup(): void {
    this.state.excused = true;
  }

  /**
   * Handles the result of the startup cleanup. After a failure, `seen` is true if part of the group is seen running,
   * and `resources` are those that failed to stop.
   */
  startupCleanupEnded(failure: Failure | undefined, seen: boolean, resources: readonly string[] = []): void {
    if (this.phase !== "sweeping") return;
    if (failure ? this.state.excused && resources.length > 0 : this.blocked) return this.release({ kind: "unblocked" });
    if (failure) {
      const why = { kind: "sweep-failed", group: this.name, failure, ...(this.blocked && { blocked: true }) } as const;
      if (this.why.kind !== why.kind || this.why.failure.message !== failure.message) this.local.log(error(why));
      this.state.why = why;
      this.state.leftover = seen ? "seen" : "unseen";
      this.state.unswept = resources;
      return;
    }
    this.local.log(info({ kind: "swept", group: this.name }));
    this.release({ kind: "never-active" });
  }

  #enterPhase(phase: Phase, why: Why): void {
    this.state.phase = phase;
    this.state.awaited = null;
    this.state.unfinished = [];
    this.state.finishing = false;
    if (phase !== "activating" && phase !== "deactivating") this.state.kept = [];
    this.#selfFencing.unfence();
    if (phase !== "online") this.state.frozen = false;
    if (phase !== "offline") delete this.state.isUnmanaged;
    if (this.failedStop) delete this.state.failedStop;
    if (this.state.unansweredStart) delete this.state.unansweredStart;
    this.state.leftover = null;
    this.state.unswept = [];
    this.state.excused = false;
    this.state.why = why;
    this.state.sinceMs = this.local.nowMs;
    this.local.urgent = true;
  }

  /** Activates the next resource. After the last one the group is online, once its monitors have passed. */
  #startNext(): void {
    const next = this.raised < this.state.ceiling ? this.spec.resources[this.raised] : undefined;
    if (!next) {
      this.state.finishing = this.state.unfinished.length > 0;
      if (this.state.finishing) return;
      if (this.raised === this.spec.resources.length) this.state.failovers = 0;
      return this.#finishStart();
    }
    this.state.startedFrom = Math.min(this.state.startedFrom, this.raised);
    this.state.raised += 1;
    this.#commandStart(next);
  }

  /** Continues once all resources that should run are up. */
  #finishStart(): void {
    const beganMs = this.sinceMs;
    const started = this.spec.resources.slice(this.state.startedFrom, this.raised).map(({ name }) => name);
    const monitors = monitorsAfterStart(this.local.spec, this.name, started).map(({ name }) => name);
    if (monitors.length === 0) return this.#markOnline(beganMs);
    this.#enterPhase("online", this.why);
    this.state.awaited = { resource: null, monitors, told: false, beganMs };
  }

  /** Reports the group as online. */
  #markOnline(beganMs: number): void {
    const { name: group, epoch } = this;
    this.state.startedFrom = Infinity;
    this.#enterPhase("online", this.why);
    // With the cause `stop`, only some of the resources were stopped, and the rest stays online.
    if (this.state.cause === "stop") {
      const without = this.spec.resources.slice(this.raised).map(({ name }) => name);
      return this.local.log(warning({ kind: "online-without", group, epoch, without }));
    }
    const tookMs = Math.round(this.local.nowMs - beganMs);
    if (this.state.cause !== "recover") this.state.startTookMs = tookMs;
    this.local.log(info({ kind: "online", group, epoch, tookMs }));
  }

  #commandStart(resource: ResourceSpec): void {
    assert(this.phase === "activating", "a resource must start only while its group is starting");
    assert(
      this.spec.resources[this.raised - 1]?.name === resource.name,
      "a resource must be recorded as possibly running before it is started",
    );
    assert(this.lease?.epoch === this.epoch, "a resource must start in the same epoch as its group's lease");
    assert(isWon(this.lease), "a resource must start only after a majority has granted its group's lease");
    this.state.attempt += 1;
    const preactivates = toPreactivate(this.spec.resources, this.state);
    this.local.issueCommand({
      do: "activate",
      group: this.name,
      resource: resource.name,
      epoch: this.epoch,
      cause: this.state.cause,
      attempt: this.state.attempt,
      ...this.lease.raised && { granted: this.lease.raised.from },
      ...(this.state.lostServer === undefined ? {} : { lost: this.state.lostServer }),
      ...(this.state.discards.length === 0 ? {} : { discards: this.state.discards }),
      ...(preactivates.length === 0 ? {} : { preactivates }),
      ...(this.state.kept.includes(resource.name) ? { isKept: true } : {}),
    });
  }

  /** Begins to stop the resources from the last one down to the index `floor`. With `again`, they then restart. */
  #beginStop(floor: number, cause: Cause, again: boolean, why: Why, kept: readonly string[] = []): void {
    this.state.kept = kept;
    this.state.floor = floor;
    this.state.again = again;
    this.state.cause = cause;
    this.state.attempt = 0;
    this.#enterPhase("deactivating", why);
    this.local.log(info({ kind: "deactivating", group: this.name, epoch: this.epoch, again, why }));
    this.#stopNext();
  }

  #stopNext(): void {
    const lastActive = this.spec.resources[this.raised - 1];
    if (this.raised > this.state.floor && lastActive) return this.#commandStop(lastActive);
    if (this.state.again) return this.activate("recover");
    if (this.raised > 0) return this.#finishStart();
    this.state.stopTookMs = Math.round(this.local.nowMs - this.sinceMs);
    this.release(this.why);
  }

  #commandStop(resource: ResourceSpec): void {
    const hung = hungResource(this.spec, this.local.spec.monitors, this.failedStop?.why ?? this.why);
    this.state.attempt += 1;
    this.local.issueCommand({
      do: "deactivate",
      group: this.name,
      resource: resource.name,
      epoch: this.epoch,
      cause: this.state.cause,
      attempt: this.state.attempt,
      ...(this.relaxedMs === Infinity ? {} : { confirmed: true }),
      ...(hung === resource.name ? { isHung: true } : {}),
      ...(this.failedStop?.isExcused ? { isExcused: true } : {}),
      ...(this.state.kept.includes(resource.name) ? { isKept: true } : {}),
    });
  }

  #recordFailedStart(): void {
    this.state.errors += 1;
    const coolDownMs = Math.min(MAX_COOL_DOWN_MS, COOL_DOWN_MS * 2 ** Math.min(16, this.errors - 1));
    this.state.coolUntilMs = this.local.nowMs + coolDownMs;
  }

  /** Repeats self-fencing that has failed, or else takes its final action. */
  #selfFencingFailed(why: Why, hooks: GroupHooks): void {
    if (this.paused) this.#endPause(why);
    // If the group counted as fenced by its pause, that is over: the processes are no longer held paused, and the kill
    // has failed. The stop time has long passed, so the deadline is now.
    if (this.fenced) this.state.emergency.deadlineMs = this.local.nowMs;
    this.#selfFencing.unfence();
    const retry = hooks.selfFencingAgain(this.name, this.state.emergency.tries);
    if (retry !== undefined) {
      // An attempt that fails early is handled only at its deadline. Otherwise it would be repeated in a tight loop.
      if (this.local.nowMs < this.state.emergency.deadlineMs) return void (this.state.emergency.failure = why);
      this.#selfFencing.logFailure(why, retry, { group: this.name, epoch: this.epoch });
      if (retry.withheld) this.state.why = { kind: "stop-again", failure: why, again: retry.why };
      this.#selfFencing.nextAttempt();
      return this.#orderSelfFencing();
    }
    this.state.emergency.deadlineMs = Infinity;
    this.state.lost = true;
    this.#enterPhase("stuck", why);
    this.local.log(error({ kind: "emergency-stop-failed", group: this.name, epoch: this.epoch, why }));
    hooks.selfFencingFailed(this.name, this.local.spec.emergencyStop, why);
  }
}
