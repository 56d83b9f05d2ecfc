/**
 * Executes final actions: the last step when a recovery, a start or a stop has failed, such as stopping the group or
 * rebooting the machine. These rules keep them from doing more harm than good:
 *
 * - On the last server that could run the group, the action may only be logged (`lastServer`).
 * - The number of shutdowns and reboots per hour is limited (`maxPowerActions`), so that a fault that a reboot does not
 *   fix can't reboot a server forever.
 * - If no other server could run the groups, a shutdown becomes a reboot.
 * - While a group is frozen (in maintenance mode) here, the machine stays on.
 * - The default action for a failed stop is taken only if it helps clients (`stopping/failed_stops.ts`).
 * - A resource that has never been online causes no power action if it fails to stop. It only *blocks* its group, which
 *   then stays reserved for this server (`groups/blocked_groups.ts`). Such a resource is called *new*.
 *
 * The action after failed self-fencing can't be suppressed, because another server relies on it. `last_resort.ts`
 * decides whether it is really necessary.
 *
 * With `--no-power`, Baton only logs shutdowns and reboots, including that one. It does not pretend that they happened:
 * groups that are up are still reported, nothing is released, and failed self-fencing is retried for as long as the
 * agent runs. If the agent must exit, it does, and the dead man's switch keeps trying.
 *
 * @module
 */
import type { TakeoverAssessment } from "./takeover_assessment.ts";
import type { BlockedGroups } from "../groups/blocked_groups.ts";
import { hasUnmanagedPin } from "../freeze/unmanaged.ts";
import type { GroupRun } from "../groups/group.ts";
import type { Intents } from "../groups/intents.ts";
import {
  isRelaxable,
  maxStopDelayMs,
  mayRelax,
  selfFencingAgain,
  type TakeoverStatus,
} from "../stopping/last_resort.ts";
import type { AgentShutdown } from "../groups/agent_shutdown.ts";
import type { LocalContext } from "../local_context.ts";
import type { GroupHooks } from "../groups/phase.ts";
import { error, warning } from "../reasons.ts";
import type { Requester, Why } from "../reasons/why.ts";
import type { SelfFenceRetry } from "../stopping/self_fencing.ts";
import type { FinalAction, FinalCause, GroupFinalAction, PowerAction } from "../spec.ts";

/** The counts of final actions. */
export interface FinalActionsState {
  /** The number of shutdowns and reboots within the last hour. */
  powerActions: number;
}

/** Returns the state of a server that starts after `powerActions` such actions. */
export function newFinalActions(powerActions: number, local: LocalContext): FinalActionsState {
  if (local.noPower) local.log(warning({ kind: "no-power", me: local.me }));
  return { powerActions };
}

/** The subject of a final action. */
interface ActionSubject {
  group?: string;
  resource?: string;
  monitor?: string;
}

/** The final actions of one server. */
export class FinalActions implements GroupHooks {
  constructor(
    private readonly state: FinalActionsState,
    private readonly local: LocalContext,
    private readonly intents: Intents,
    private readonly agentShutdown: AgentShutdown,
    private readonly groups: readonly GroupRun[],
    private readonly takeoverAssessment: TakeoverAssessment,
    private readonly blockedGroups: BlockedGroups,
  ) {}

  /** Takes the driver's updated count of power actions within the last hour. */
  setPowerActionCount(powerActions: number): void {
    if (this.#isAtPowerLimit && powerActions < this.#powerLimit) {
      this.local.log(warning({ kind: "power-allowed" }));
    }
    this.state.powerActions = powerActions;
  }

  /**
   * Executes a final action. `facts` names the group and the resource for `stop-group` and `stop-resource`. Returns
   * false if there is nothing to do, or if the action is only logged.
   */
  execute(action: FinalAction, cause: FinalCause, why: Why, subject: ActionSubject = {}): boolean {
    if (action === "none") return false;
    const suppression = this.#whySuppressed(action, cause, subject.group);
    if (suppression !== undefined) {
      this.local.log(error({ kind: "final-action-suppressed", action, why, because: suppression, ...subject }));
      return false;
    }
    const taken = this.#rebootIfLastServer(action);
    if (this.#isWithheld(taken)) {
      this.local.log(error({ kind: "final-action-withheld", action: taken, why, ...subject }));
      return false;
    }
    this.#logAction(action, taken, why, subject);
    switch (taken) {
      case "stop-resource":
      case "stop-group":
        this.#stop(taken, why, subject);
        return true;
      case "stop-service":
        this.agentShutdown.force(why, null, true);
        return true;
      case "shutdown":
      case "reboot":
        if (!this.agentShutdown.hasPowerAction) this.state.powerActions += 1;
        this.agentShutdown.force(why, { action: taken, counts: true });
        return true;
    }
  }

  /** Returns why `execute` would only log a power action; undefined if it would take it. */
  whyNotTaken(action: PowerAction, cause: FinalCause): Why | undefined {
    return this.#whySuppressed(action, cause, undefined) ??
      (this.#isWithheld(action) ? { kind: "no-power" } : undefined);
  }

  resourceFailed(group: string, action: GroupFinalAction, cause: FinalCause, why: Why): boolean {
    // A failed cleanup does not identify the resource that failed, so it may be a new one. No final action is taken
    // then; the cleanup is retried anyway.
    const run = this.groups.find(({ name }) => name === group);
    if (why.kind === "cleanup-failed" && run && this.blockedGroups.hasNewResource(run)) return false;
    return this.execute(action, cause, why, { group });
  }

  block(group: string): boolean {
    const run = this.groups.find(({ name }) => name === group);
    // If the machine is going down anyway, a block would only keep the group from the other servers.
    if (!run || this.agentShutdown.hasPowerAction || !this.blockedGroups.isHeldUpByNewResources(run)) return false;
    this.blockedGroups.block(run);
    return true;
  }

  /** Ignores ready standbys while a new resource holds up the stop: they are no reason to give up on it. */
  #statusForStop(run: GroupRun, status: TakeoverStatus): TakeoverStatus {
    return this.blockedGroups.isHeldUpByNewResources(run) ? { ...status, isStandbyReady: false } : status;
  }

  giveUp(group: string, by: Requester): void {
    this.intents.record(group, { run: false }, by);
  }

  /** Gives a stopping group more time, or ends that time (`last_resort.ts`). */
  superviseStop(run: GroupRun): void {
    const { nowMs } = this.local;
    const { leftover, relaxedMs } = run;
    if (leftover !== null) return this.#superviseLeftovers(run, leftover === "seen");
    if (run.fenced || run.paused) return;
    if (run.phase === "emergency-stop" && isRelaxable(run.why) && !this.agentShutdown.hasPowerAction) {
      if (mayRelax(nowMs, run.relaxations, this.#statusForStop(run, this.takeoverAssessment.lenientStatusOf(run)))) {
        run.switchToGracefulStop();
      }
    } else if (run.phase === "deactivating" && nowMs - relaxedMs >= maxStopDelayMs(run.timing)) {
      if (this.#statusForStop(run, this.takeoverAssessment.statusOf(run)).isStandbyReady) {
        run.returnToSelfFencing(Math.round(nowMs - relaxedMs));
      }
    }
  }

  #superviseLeftovers(run: GroupRun, isSeenRunning: boolean): void {
    const { nowMs, spec: { emergencyStop: powerAction } } = this.local;
    const isHolder = run.lease !== null;
    // The startup cleanup keeps failing. `last_resort.ts` explains when that takes the machine down.
    if (!(isHolder || isSeenRunning) || nowMs - run.bornMs < run.timing.leaseMs) return;
    if (this.blockedGroups.avoidsPowerAction(run) || hasUnmanagedPin(this.local, run.name)) return;
    const isConfirmed = nowMs < this.takeoverAssessment.statusOf(run).confirmedUntilMs;
    if (isConfirmed && nowMs - run.bornMs < maxStopDelayMs(run.timing)) return;
    if (!this.takeoverAssessment.mayRunElsewhere(run) && (isConfirmed || !isHolder)) return;
    // If the action is withheld, the startup cleanup continues, and may yet succeed.
    if (!this.#isWithheld(this.#rebootIfLastServer(powerAction))) run.triggerLastResort(this);
  }

  selfFencingAgain(group: string, tries: number): SelfFenceRetry | undefined {
    const run = this.groups.find(({ name }) => name === group);
    const why = run &&
      selfFencingAgain(this.local.nowMs, tries, this.#statusForStop(run, this.takeoverAssessment.statusOf(run)));
    if (why !== undefined) return { why, withheld: false };
    const taken = this.#rebootIfLastServer(this.local.spec.emergencyStop);
    if (!this.#isWithheld(taken) || this.agentShutdown.leaving) return undefined;
    return { why: { kind: "power-withheld", action: taken, group }, withheld: true };
  }

  selfFencingFailed(group: string, action: PowerAction, why: Why): void {
    const taken = this.#rebootIfLastServer(action);
    if (this.#isWithheld(taken)) {
      this.local.log(error({ kind: "final-action-withheld", action: taken, why, group }));
      return this.agentShutdown.force(why, null);
    }
    this.#logAction(action, taken, why, { group });
    if (taken === "stop-service") return this.agentShutdown.force(why, null);
    // The configured action is exempt from the limit on power actions, because another server may rely on it. Only a
    // reboot that replaces a shutdown counts towards the limit.
    const counts = taken !== action;
    if (counts && !this.agentShutdown.hasPowerAction) this.state.powerActions += 1;
    this.agentShutdown.force(why, { action: taken, counts });
  }

  /**
   * Replaces a shutdown by a reboot if no other server could run the groups: a machine that comes back is then worth
   * more than one that is off.
   */
  #rebootIfLastServer<Action extends FinalAction>(action: Action): Action | "reboot" {
    if (action !== "shutdown" || this.#isAtPowerLimit) return action;
    return this.takeoverAssessment.whyLastServer() === undefined ? action : "reboot";
  }

  /** Returns whether `--no-power` prevents the action, so that it is only logged. */
  #isWithheld(action: FinalAction): boolean {
    return this.local.noPower && (action === "shutdown" || action === "reboot");
  }

  #logAction(configured: FinalAction, taken: FinalAction, why: Why, subject: ActionSubject): void {
    const instead = configured === taken ? {} : { instead: configured };
    this.local.log(error({ kind: "final-action", action: taken, why, ...instead, ...subject }));
  }

  #stop(action: "stop-resource" | "stop-group", why: Why, { group, resource }: ActionSubject): void {
    const run = this.groups.find(({ name }) => name === group);
    if (!run) return;
    if (action === "stop-resource" && resource !== undefined && run.stopResource(resource, why)) return;
    if (this.intents.of(run.name).run) {
      this.intents.record(run.name, { run: false }, { kind: "final-action", server: this.local.me });
    }
  }

  /** The largest number of power actions within an hour. */
  get #powerLimit(): number {
    return this.local.spec.maxPowerActions || Infinity;
  }

  get #isAtPowerLimit(): boolean {
    return this.state.powerActions >= this.#powerLimit;
  }

  /** Returns why the action is suppressed; undefined if it is not. */
  #whySuppressed(action: FinalAction, cause: FinalCause, group: string | undefined): Why | undefined {
    const frozen = this.groups.find((run) => run.frozen);
    if (frozen && (action === "shutdown" || action === "reboot")) {
      return { kind: "frozen", group: frozen.name, server: this.local.me };
    }
    if (this.local.spec.lastServer?.[cause] === "keep") {
      const stops = action === "stop-group" || action === "stop-resource";
      const last = this.takeoverAssessment.whyLastServer(stops ? group : undefined);
      if (last !== undefined) return { kind: "last-server", why: last, cause };
    }
    if ((action === "shutdown" || action === "reboot") && this.#isAtPowerLimit && !this.agentShutdown.hasPowerAction) {
      return { kind: "power-limit", server: this.local.me, times: this.state.powerActions, limit: this.#powerLimit };
    }
    return undefined;
  }
}
