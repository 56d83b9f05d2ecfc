/**
 * The time of an emergency stop. A group must be fenced within a share of the stop time. If it is not, and
 * the machine may stay on (`last_resort.ts`), the next try has the same time. Once it is fenced there is no deadline.
 *
 * The time does not grow by `pauseMs` if the agent has noticed the end of the lease at once. The machine may just as well
 * stand still right before the deadline, and its switch and its watchdog with it.
 *
 * @module
 */
import type { Lease } from "../votes/lease_record.ts";
import type { Local } from "../local.ts";
import { error, warning } from "../reasons.ts";
import type { Why } from "../reasons/why.ts";
import type { GroupTiming } from "../timing.ts";

/** Share of the stop time for the stop itself. The rest is for the final action if something did not stop. */
export const EMERGENCY_STOP_SHARE = 0.75;

/** Returns the time of one emergency stop of a group, in milliseconds. */
export function emergencyBudgetMs({ stopMs, stopTimeMs }: Pick<GroupTiming, "stopMs" | "stopTimeMs">): number {
  return Math.floor((stopMs - stopTimeMs) * EMERGENCY_STOP_SHARE) + stopTimeMs;
}

/** Why an emergency stop that has failed is begun once more. */
export interface Again {
  why: Why;
  /** True if the machine should have ended, but did not because of `--no-power`. */
  withheld: boolean;
}

/** A pause, from its order on (`pauses.ts`). */
export interface Pause {
  /** True once the agent has confirmed the freeze. */
  isHeld: boolean;
  /** When it began: the latest known epoch, and the incarnation that held each vote for the group. */
  before: { epoch: number; votes: Map<string, string> } | null;
  /** How long the server has had quorum without resuming, and up to when that is counted; null without quorum. */
  askedForMs: number;
  askedMs: number | null;
}

/** A clean-up that has failed (`cleanups.ts`). */
export interface FailedCleanup {
  failures: number;
  /** When it is repeated; Infinity while it runs. */
  retryMs: number;
  /** Since when it keeps the group from a server that is ready; null if it does not. */
  blocksSinceMs: number | null;
  /** True once its final action was called for. */
  isEscalated: boolean;
}

/** The first and the longest wait before a clean-up is repeated, in milliseconds. It doubles with each failure. */
const RETRY_MS = 1_000;
const MAX_RETRY_MS = 15_000;

/** The progress of an emergency stop. */
export interface EmergencyStopState {
  /** Null while something of the group may act. `frozen` holds only if the kill that ends the pause succeeds. */
  fence: "frozen" | "final" | null;
  /** True while the heartbeats waive the lease (`votes/waivers.ts`). */
  waives: boolean;
  pause: Pause | null;
  cleanup: FailedCleanup | null;
  /** When the current try is over; Infinity if there is none. */
  deadlineMs: number;
  /** When the first try began, and how many there have been. */
  sinceMs: number;
  tries: number;
  /** Why the current try has failed before its time was over. */
  failure: Why | undefined;
  /** True if the machine should have ended by now, because nobody confirms the group that is still up. */
  withheld: boolean;
  /** When the emergency stop first became an ordinary one (`last_resort.ts`); Infinity if it has not. */
  relaxedMs: number;
  /** How often it has become one since the group was last down. */
  relaxations: number;
}

/** Returns the state before the first emergency stop. */
export function newEmergencyStop(): EmergencyStopState {
  return {
    fence: null,
    waives: false,
    pause: null,
    cleanup: null,
    deadlineMs: Infinity,
    sinceMs: Infinity,
    tries: 0,
    failure: undefined,
    withheld: false,
    relaxedMs: Infinity,
    relaxations: 0,
  };
}

/** The emergency stop of one group, with all its tries. */
export class EmergencyStop {
  constructor(
    readonly state: EmergencyStopState,
    private readonly local: Pick<Local, "nowMs" | "say">,
    private readonly timing: () => GroupTiming,
  ) {}

  /** The time of each try, in milliseconds. */
  get budgetMs(): number {
    return emergencyBudgetMs(this.timing());
  }

  /** The order for the current try. */
  get order(): { budgetMs: number; again?: true; pause?: true } {
    const { tries, fence, pause } = this.state;
    return { budgetMs: this.budgetMs, ...(tries > 1 && !fence ? { again: true } : {}), ...(pause && { pause: true }) };
  }

  /** Notes that nothing of the group can act. */
  fenced(): void {
    this.state.fence = this.state.pause ? "frozen" : "final";
    this.state.deadlineMs = Infinity;
    this.state.failure = undefined;
    this.state.withheld = false;
  }

  /** Plans the next clean-up. If they fail for hours, it tells the journal ever more rarely. */
  cleanupFailed(why: Why, group: { group: string; epoch: number }): void {
    const cleanup = this.state.cleanup ??= { failures: 0, retryMs: Infinity, blocksSinceMs: null, isEscalated: false };
    const inMs = Math.min(MAX_RETRY_MS, RETRY_MS * 2 ** cleanup.failures);
    cleanup.failures += 1;
    cleanup.retryMs = this.local.nowMs + inMs;
    if (Number.isInteger(Math.log2(cleanup.failures))) {
      this.local.say(error({ kind: "cleanup-failed", ...group, why, inMs }));
    }
  }

  /** Forgets the fence and all that depends on it. */
  unfence(): void {
    this.state.fence = this.state.pause = this.state.cleanup = null;
    this.state.waives = false;
  }

  /**
   * Tells the journal that this try has failed because of `why`. If tries fail for hours, it tells ever more rarely.
   */
  tell(why: Why, again: Again, group: { group: string; epoch: number }): void {
    const news = again.withheld && !this.state.withheld;
    this.state.withheld = again.withheld;
    if (!news && !Number.isInteger(Math.log2(this.state.tries))) return;
    const facts = { ...group, why, again: again.why };
    this.local.say(
      again.withheld
        ? error({ kind: "emergency-stop-withheld", ...facts })
        : warning({ kind: "emergency-stop-failed", ...facts }),
    );
  }

  /** Begins, whatever `lease` would still allow, because that lease is over. */
  begin(lease: Pick<Lease, "endedMs"> | null, pauses = false): void {
    if (pauses) this.state.pause = { isHeld: false, before: null, askedForMs: 0, askedMs: null };
    this.state.sinceMs = this.local.nowMs;
    if (lease) lease.endedMs = this.state.sinceMs;
    this.state.tries = 0;
    this.state.withheld = false;
    this.next();
  }

  next(): void {
    this.state.tries += 1;
    this.state.failure = undefined;
    this.state.deadlineMs = this.local.nowMs + this.budgetMs;
  }
}
