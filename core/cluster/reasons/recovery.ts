import type { ReportedFailure } from "./kinds.ts";

/** The condition of a service whose check does not simply pass. `recovery/assessment.ts` defines each. */
export type ServiceCondition =
  | "down"
  | "hung"
  | "wrong-answer"
  | "busy"
  | "stalled"
  | "working"
  | "mirror-wait"
  | "refused"
  | "in-doubt";

/**
 * Why a group counts as serving although its check fails. `refused`: the check's own credentials or certificate trust
 * are wrong. `unrecovered`: recovery has not made the check pass.
 */
export type KeepReason = "refused" | "unrecovered";

/** The journal events about a recovery that is cut short or deferred. Times are in milliseconds. */
export interface RecoveryJournalEvents {
  /** A local restart has used up its budget. `usualMs`: the time that the service normally needs. */
  "restart-given-up": { monitor: string; afterMs: number; usualMs: number };
  /** `group`: the group whose service the monitor checks, if any. */
  "service-kept": {
    monitor: string;
    group?: string;
    because: KeepReason;
    failedOn: readonly string[];
    failure: ReportedFailure;
  };
  /** A service has been busy for `forMs` without a sign of work. */
  "service-stalled": { monitor: string; group?: string; forMs: number; failure: ReportedFailure };
  /** A failed check starts no recovery yet. */
  "recovery-deferred": { monitor: string; because: "mirror" | "starting" | "overload" | "progress" };
  /** A write has hung for `forMs`, so the server gives the group up. `monitor`: a check that has failed, if any. */
  "disk-hangs": { group: string; epoch: number; me: string; forMs: number; monitor?: string };
}

/** The codes of these events for `baton explain`. */
export const RECOVERY_CODES = {
  "restart-given-up": "monitor",
  "service-kept": "monitor",
  "service-stalled": "monitor",
  "recovery-deferred": "monitor",
  "disk-hangs": "disk-slow",
} as const;
