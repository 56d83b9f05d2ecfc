import type { ReportedFailure } from "./kinds.ts";

/** The journal events about repairs of an address without a restart (`recovery/address_repairs.ts`). */
export interface RepairJournalEvents {
  /**
   * The fault that `failure` describes has ended now. It began between the latest check that passed (null: none has
   * since the start) and the first one that failed.
   */
  "repaired": {
    group: string;
    epoch: number;
    resource: string;
    monitor: string;
    failure: ReportedFailure;
    passedAgoMs: number | null;
    failedAgoMs: number;
    /** The duration of the repair itself. */
    tookMs: number;
  };
  /** `failure` is that of the repair. */
  "repair-failed": { group: string; resource: string; monitor: string; failure: ReportedFailure };
  /** An address of a frozen group had disappeared from its network interface. */
  "address-restored": { group: string; resource: string };
  "address-not-restored": { group: string; resource: string; failure: ReportedFailure };
}

/** The codes of these events for `baton explain`. */
export const REPAIR_CODES = {
  "repaired": "recovery",
  "repair-failed": "recovery",
  "address-restored": "recovery",
  "address-not-restored": "recovery",
} as const;
