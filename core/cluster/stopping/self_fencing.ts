/**
 * The deadline and the attempts of a group's self-fencing. The group must be fenced within a share of the stop time. If
 * it is not, and the machine may stay on (`last_resort.ts`), the next attempt gets the same time. Once the group is
 * fenced, there is no deadline.
 *
 * The timing also allows for a stall of `pauseMs`. That allowance is never added to the deadline, even if the agent has
 * noticed the expiry of the lease at once, because the machine may still stall right before the deadline, together with
 * its dead man's switch and its watchdog.
 *
 * @module
 */
import type { Lease } from "../votes/lease_record.ts";
import type { LocalContext } from "../local_context.ts";
import { error, warning } from "../reasons.ts";
import type { Why } from "../reasons/why.ts";
import type { GroupTiming } from "../timing.ts";

/** Share of the stop time for the stop itself. The rest is for the final action if something did not stop. */
export const SELF_FENCING_SHARE = 0.75;

/** Returns the time for one attempt to self-fence a group, in milliseconds. */
export function selfFenceBudgetMs({ stopMs, stopTimeMs }: Pick<GroupTiming, "stopMs" | "stopTimeMs">): number {
  return Math.floor((stopMs - stopTimeMs) * SELF_FENCING_SHARE) + stopTimeMs;
}

/** Why failed self-fencing is retried. */
export interface SelfFenceRetry {
  why: Why;
  /** True if the machine should have shut down or rebooted, but `--no-power` prevented that. */
  withheld: boolean;
}

/** A pause of the group's processes, from the moment it is ordered (`paused_groups.ts`). */
export interface Pause {
  /** True once the agent has confirmed that the processes are paused. */
  isHeld: boolean;
  /**
   * A snapshot from when the pause began: the latest known epoch, and the incarnation that held each vote for the
   * group.
   */
  before: { epoch: number; votes: Map<string, string> } | null;
  /** How long the server has had quorum without resuming, and when that was last updated (null without quorum). */
  askedForMs: number;
  askedMs: number | null;
}

/** A cleanup that has failed (`failed_cleanups.ts`). */
export interface FailedCleanup {
  failures: number;
  /** When it is retried; Infinity while it runs. */
  retryMs: number;
  /** Since when it keeps the group from a standby that is ready; null if it does not. */
  blocksSinceMs: number | null;
  /** True once its final action was requested. */
  isEscalated: boolean;
}

/** The first and the longest delay before a cleanup is retried, in milliseconds. It doubles with each failure. */
const FIRST_CLEANUP_RETRY_MS = 1_000;
const MAX_CLEANUP_RETRY_MS = 15_000;

/** The progress of self-fencing. */
export interface SelfFencingState {
  /**
   * Whether the group is fenced; null while part of it may act. `frozen`: its processes are paused, which counts only
   * as long as the kill that ends the pause succeeds. `final`: it was killed or stopped.
   */
  fence: "frozen" | "final" | null;
  /** True while the heartbeats give up the lease, so that the voters need not wait for it (`votes/lease_waivers.ts`). */
  waives: boolean;
  pause: Pause | null;
  cleanup: FailedCleanup | null;
  /** The deadline of the current attempt; Infinity if there is none. */
  deadlineMs: number;
  /** When the first attempt began, and the number of attempts. */
  sinceMs: number;
  tries: number;
  /** Why the current attempt has failed before its deadline. */
  failure: Why | undefined;
  /** True if the machine should have gone down by now, because no majority confirms the group that is still up. */
  withheld: boolean;
  /** When self-fencing was first relaxed to an ordinary stop (`last_resort.ts`); Infinity if it was not. */
  relaxedMs: number;
  /** How often it was relaxed since the group was last down. */
  relaxations: number;
}

/** Returns the state of a group that has not self-fenced. */
export function newSelfFencing(): SelfFencingState {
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

/** The self-fencing of one group, with all its attempts. */
export class SelfFencing {
  constructor(
    readonly state: SelfFencingState,
    private readonly local: Pick<LocalContext, "nowMs" | "log">,
    private readonly timing: () => GroupTiming,
  ) {}

  /** The time for each attempt, in milliseconds. */
  get budgetMs(): number {
    return selfFenceBudgetMs(this.timing());
  }

  /** The fields of the command for the current attempt. */
  get commandFields(): { budgetMs: number; again?: true; pause?: true } {
    const { tries, fence, pause } = this.state;
    return { budgetMs: this.budgetMs, ...(tries > 1 && !fence ? { again: true } : {}), ...(pause && { pause: true }) };
  }

  /** Notes that no part of the group can act. */
  markFenced(): void {
    this.state.fence = this.state.pause ? "frozen" : "final";
    this.state.deadlineMs = Infinity;
    this.state.failure = undefined;
    this.state.withheld = false;
  }

  /** Schedules the next cleanup. Failures are logged with exponential backoff, because they may continue for hours. */
  cleanupFailed(why: Why, group: { group: string; epoch: number }): void {
    const cleanup = this.state.cleanup ??= { failures: 0, retryMs: Infinity, blocksSinceMs: null, isEscalated: false };
    const inMs = Math.min(MAX_CLEANUP_RETRY_MS, FIRST_CLEANUP_RETRY_MS * 2 ** cleanup.failures);
    cleanup.failures += 1;
    cleanup.retryMs = this.local.nowMs + inMs;
    if (Number.isInteger(Math.log2(cleanup.failures))) {
      this.local.log(error({ kind: "cleanup-failed", ...group, why, inMs }));
    }
  }

  /** Clears the fenced state and all that depends on it. */
  unfence(): void {
    this.state.fence = this.state.pause = this.state.cleanup = null;
    this.state.waives = false;
  }

  /**
   * Logs that this attempt has failed because of `why`, with exponential backoff, because failures may continue for
   * hours.
   */
  logFailure(why: Why, retry: SelfFenceRetry, group: { group: string; epoch: number }): void {
    const isNewlyWithheld = retry.withheld && !this.state.withheld;
    this.state.withheld = retry.withheld;
    if (!isNewlyWithheld && !Number.isInteger(Math.log2(this.state.tries))) return;
    const facts = { ...group, why, again: retry.why };
    this.local.log(
      retry.withheld
        ? error({ kind: "emergency-stop-withheld", ...facts })
        : warning({ kind: "emergency-stop-failed", ...facts }),
    );
  }

  /** Begins self-fencing and marks `lease` as ended, whatever time it would still allow. */
  begin(lease: Pick<Lease, "endedMs"> | null, pauses = false): void {
    if (pauses) this.state.pause = { isHeld: false, before: null, askedForMs: 0, askedMs: null };
    this.state.sinceMs = this.local.nowMs;
    if (lease) lease.endedMs = this.state.sinceMs;
    this.state.tries = 0;
    this.state.withheld = false;
    this.nextAttempt();
  }

  nextAttempt(): void {
    this.state.tries += 1;
    this.state.failure = undefined;
    this.state.deadlineMs = this.local.nowMs + this.budgetMs;
  }
}
