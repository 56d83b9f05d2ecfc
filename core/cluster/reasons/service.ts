import type { Stray } from "../protocol/trouble.ts";

/** The journal events about whether a service is serving, as checks and probes show. Times are in milliseconds. */
export interface ServiceJournalEvents {
  /**
   * The group is online and does not serve. That began between the latest check that passed (null: none has since its
   * start) and the first one that failed.
   */
  "service-fails": { group: string; epoch: number; monitor: string; passedAgoMs: number | null; failedAgoMs: number };
  /** `again`: the service had failed; otherwise it was slow to start. `kept`: its check still fails. */
  "service-answers": { group: string; epoch: number; monitor: string; agoMs: number; again: boolean; kept?: true };
  /** A resource runs here although its group is offline here. */
  "stray": { group: string; resource: string; me: string; is?: Stray };
  /** Checks fail, but an administrator's `work` on the service explains it. No recovery begins for up to `limitMs`. */
  "maintenance-wait": {
    group: string;
    epoch: number;
    resource: string;
    work: string;
    limitMs: number;
    passedAgoMs: number | null;
    failedAgoMs: number;
  };
  "maintenance-over": { group: string; epoch: number; resource: string; outcome: MaintenanceOutcome; waitedMs: number };
}

/** `dropped`: the resource was stopped or paused for another reason, or its monitors were suspended. */
export type MaintenanceOutcome = "back" | "failed" | "timeout" | "dropped";

/** The codes of these events for `baton explain`. */
export const SERVICE_CODES = {
  "service-fails": "monitor",
  "service-answers": "monitor",
  "stray": "stray",
  "maintenance-wait": "recovery-skipped",
  "maintenance-over": "monitor",
} as const;
