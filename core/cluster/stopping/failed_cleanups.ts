/**
 * Decides what follows when a group has self-fenced, but the cleanup of its resources has failed.
 *
 * No part of the group can act, so safety requires nothing, and the cleanup is retried. But no other server can take
 * the group meanwhile, because it is not released. The final action for a failed deactivation (such as a reboot)
 * follows only if a standby is ready and is kept waiting. The default one must also help (`failed_stops.ts`).
 *
 * @module
 */
import type { CandidateServers } from "../groups/candidate_servers.ts";
import type { GroupRun } from "../groups/group.ts";
import type { AgentShutdown } from "../groups/agent_shutdown.ts";
import type { LocalContext } from "../local_context.ts";
import type { TakeoverAssessment } from "../recovery/takeover_assessment.ts";
import type { FinalActions } from "../recovery/final_actions.ts";
import type { GroupFinalAction } from "../spec.ts";
import type { FailedStops } from "./failed_stops.ts";
import { maxStopDelayMs } from "./last_resort.ts";

/** The final actions, the mildest first. */
const ACTIONS_BY_SEVERITY: readonly GroupFinalAction[] = ["none", "stop-group", "stop-service", "reboot", "shutdown"];

/** Retries and escalates this server's failed cleanups. */
export class FailedCleanups {
  constructor(
    private readonly local: LocalContext,
    private readonly candidateServers: CandidateServers,
    private readonly takeoverAssessment: TakeoverAssessment,
    private readonly agentShutdown: AgentShutdown,
    private readonly finalActions: FinalActions,
    private readonly failedStops: FailedStops,
    private readonly groups: readonly GroupRun[],
  ) {}

  /** Runs in every step. */
  retryOrEscalate(run: GroupRun): void {
    const { failedCleanup: cleanup } = run;
    if (cleanup === null) return;
    const { nowMs } = this.local;
    if (!this.#blocksTakeover(run)) cleanup.blocksSinceMs = null;
    else cleanup.blocksSinceMs ??= nowMs;
    const isOverdue = cleanup.failures > 1 && nowMs - (cleanup.blocksSinceMs ?? nowMs) >= maxStopDelayMs(run.timing);
    if (isOverdue && !cleanup.isEscalated) {
      const action = finalActionOf(run, this.failedStops.whyFutile(run) ? "none" : this.failedStops.defaultAction);
      cleanup.isEscalated = action !== "none";
      this.finalActions.resourceFailed(run.name, action, "deactivation", run.why);
    }
    // If only failed cleanups are left, the agent's shutdown would wait forever, so give up on them. The dead man's
    // switch, or the machine's shutdown, does the rest.
    if (this.agentShutdown.leaving && this.groups.every((other) => !other.leased || other.failedCleanup !== null)) {
      run.giveUpCleanup();
      this.agentShutdown.force(run.why, null);
    } else if (nowMs >= cleanup.retryMs) run.retryCleanup();
  }

  #blocksTakeover(run: GroupRun): boolean {
    return !run.waives && !this.candidateServers.isActiveElsewhere(run) &&
      this.takeoverAssessment.statusOf(run).isStandbyReady;
  }
}

/** Returns the mildest final action of the resources, because any of them may be the one that is left. */
function finalActionOf({ spec, raised: maybeActiveCount }: GroupRun, byDefault: GroupFinalAction): GroupFinalAction {
  const actions = spec.resources.slice(0, maybeActiveCount).map((one) =>
    one.hasDefaultFinalAction ? byDefault : one.deactivateFinalAction
  );
  return ACTIONS_BY_SEVERITY.find((action) => actions.includes(action)) ?? "none";
}
