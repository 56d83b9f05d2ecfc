/**
 * The time of an emergency stop. Everything of a group must be down within a share of the stop time. If it is not, and
 * the machine may stay on (`last_resort.ts`), the next try has the same time.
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

/** The progress of an emergency stop. */
export interface EmergencyStopState {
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
  get order(): { budgetMs: number; again?: true } {
    return { budgetMs: this.budgetMs, ...(this.state.tries > 1 ? { again: true } : {}) };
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
  begin(lease: Pick<Lease, "endedMs"> | null): void {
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
