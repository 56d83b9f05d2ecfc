/**
 * Decides what follows a failed stop if no final action is configured. The machine is powered off, or rebooted with
 * `emergencyStop: reboot`, only if that helps clients:
 *
 * - The group no longer serves (`groups/stop_evidence.ts`), and a kill has failed or can't fence it.
 * - Another server would then serve this group, and every other group that works here.
 *
 * Otherwise the group is *blocked*: it stays in the phase `stuck`, its stop is retried, and each step decides again.
 *
 * ## Why the group runs nowhere else
 *
 * 1. A blocked group keeps its lease and its dead man's switch, like one that is online. So no other server acquires it
 *    while the lease lasts (`votes/voter.ts`), and self-fencing follows if the lease expires or the agent dies.
 * 2. The resource counts as active until its stop succeeds, or an operator confirms that it is down. Until then the
 *    resources before it stay up, and the group is not released.
 * 3. A power action releases nothing either. The others take over as after a crash.
 * 4. An agent that has to exit can't keep the lease. It first replaces it by a confirmed pin
 *    (`groups/blocked_groups.ts`), or else reboots the machine.
 *
 * None of this depends on the forecast of a takeover, so a wrong one costs only availability. The group is not pinned
 * sooner, because a pin would outlast a power action or a crash, and prevent the failover.
 *
 * @module
 */
import type { EngineVerdict } from "../events.ts";
import type { AgentShutdown } from "../groups/agent_shutdown.ts";
import type { BlockedGroups } from "../groups/blocked_groups.ts";
import type { CandidateServers } from "../groups/candidate_servers.ts";
import type { GroupRun } from "../groups/group.ts";
import type { FailedStop } from "../groups/group_state.ts";
import { showsOutage } from "../groups/stop_evidence.ts";
import type { LocalContext } from "../local_context.ts";
import { error, warning } from "../reasons.ts";
import type { Condition, Why } from "../reasons/why.ts";
import type { FinalActions } from "../recovery/final_actions.ts";
import { groupOf } from "../recovery/grace.ts";
import type { TakeoverAssessment } from "../recovery/takeover_assessment.ts";

/** Returns whether a server reports that a group is blocked there under its lease. */
export function reportsBlock(condition: Condition | null | undefined): boolean {
  return whyStaysOn(condition) !== undefined;
}

/** Returns why the failed stop that a server reports causes no power action. */
export function whyStaysOn(condition: Condition | null | undefined): Why | undefined {
  return condition?.kind === "stuck" && condition.why?.kind === "stop-failed" ? condition.why.staysOn : undefined;
}

/** The failed stops of one server. */
export class FailedStops {
  constructor(
    private readonly local: LocalContext,
    private readonly candidateServers: CandidateServers,
    private readonly takeoverAssessment: TakeoverAssessment,
    private readonly agentShutdown: AgentShutdown,
    private readonly finalActions: FinalActions,
    private readonly blockedGroups: BlockedGroups,
    private readonly groups: readonly GroupRun[],
  ) {}

  /** The default of `deactivation.finalAction`. */
  get defaultAction(): "shutdown" | "reboot" {
    return this.local.spec.emergencyStop === "reboot" ? "reboot" : "shutdown";
  }

  /** Returns why a power action for this group would not help clients; undefined if it would. */
  whyFutile(run: GroupRun): Why | undefined {
    const why = this.takeoverAssessment.whyNoTakeover(run, "power-off");
    if (why !== undefined) return why;
    if (run.mayServe) return { kind: "still-serves" };
    if (run.failedStop?.isSpared) return { kind: "not-killed" };
    const stranded = this.groups.find((other) =>
      isWorking(other) && this.takeoverAssessment.whyNoTakeover(other, "power-off") !== undefined
    );
    return stranded && { kind: "would-strand", group: stranded.name };
  }

  /** Runs in every step. */
  advance(run: GroupRun): void {
    const { failedStop } = run, { nowMs } = this.local;
    if (!failedStop || failedStop.isExcused || this.agentShutdown.hasPowerAction) return;
    if (failedStop.pinnedMs === null) this.#decide(run, failedStop);
    else if (nowMs - failedStop.pinnedMs >= run.timing.detectionMs) {
      // No majority records the pin. Only a machine that returns can end it where it has arrived.
      this.#takeAction(run, "reboot");
    }
    if (nowMs >= failedStop.retryMs && !this.agentShutdown.hasPowerAction) run.retryStop();
  }

  #decide(run: GroupRun, failedStop: FailedStop): void {
    const { nowMs, me } = this.local;
    const why = this.whyFutile(run);
    if (why === undefined) {
      // A server that has just returned may not have found its own faults yet.
      if (nowMs - failedStop.noTakeoverMs >= run.timing.detectionMs) this.#takeAction(run, this.defaultAction);
      return;
    }
    if (run.setWhyStaysOn(why)) this.local.log(error({ kind: "blocked", group: run.name, me, why: run.why }));
    if (why.kind === "still-serves" || why.kind === "not-killed") return;
    failedStop.noTakeoverMs = nowMs;
    if (!this.agentShutdown.leaving || why.kind === "would-strand") return;
    failedStop.pinnedMs = nowMs;
    this.blockedGroups.block(run);
  }

  /** An action that a limit prevents is logged once, and is taken when the limit ends. */
  #takeAction(run: GroupRun, action: "shutdown" | "reboot"): void {
    const limit = this.finalActions.whyNotTaken(action, "deactivation");
    const hasChanged = run.setWhyStaysOn(limit);
    if (!limit || hasChanged) this.finalActions.execute(action, "deactivation", run.why, { group: run.name });
  }

  /** Takes a check result. Returns true if it is about a blocked group, for which no recovery is possible. */
  observe(name: string, verdict: EngineVerdict): boolean {
    if (!this.groups.some(({ mayServe }) => mayServe)) return false;
    const monitor = this.local.spec.monitors.find((one) => one.name === name);
    const run = monitor && this.groups.find((one) => one.name === groupOf(monitor));
    if (!monitor || !run?.failedStop?.failedChecks) return false;
    const { failedChecks } = run.failedStop;
    const count = showsOutage(run.spec, monitor, verdict) ? (failedChecks.get(name) ?? 0) + 1 : 0;
    failedChecks.set(name, count);
    if (count > monitor.retries) run.failedStop.failedChecks = null;
    return true;
  }

  /** Accepts an operator's confirmation that the resource is down. Returns the reason if it refuses. */
  unblock(run: GroupRun, by: string): Why | undefined {
    const { name: group, failedStop } = run;
    if (!failedStop) {
      const other = this.candidateServers.of(run).find(({ server, why }) =>
        server !== this.local.me && reportsBlock(why)
      );
      return other ? { kind: "is-blocked", group, server: other.server } : this.blockedGroups.unblock(run, by);
    }
    this.local.log(warning({ kind: "operator-unblocks", group, by }));
    failedStop.isExcused = true;
    run.retryStop();
    return undefined;
  }
}

/** Returns whether a power action would cut off a group's service, or its orderly start or stop. */
function isWorking({ active, phase, mayServe, isPastResuming }: GroupRun): boolean {
  return phase === "stuck" ? mayServe : active && !isPastResuming;
}
