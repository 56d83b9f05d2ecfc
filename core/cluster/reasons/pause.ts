/**
 * The journal events and reasons about pauses, and about the cleanup of a fenced group. A pause is self-fencing that
 * halts a group's processes so that they can resume (`stopping/paused_groups.ts`).
 *
 * @module
 */
import type { ReportedFailure } from "./kinds.ts";

/** The journal events. `Why` is a parameter because that type includes {@linkcode PauseWhys}. */
export interface PauseJournalEvents<Why> {
  "paused": { group: string; epoch: number; limitMs: number };
  "resumed": { group: string; epoch: number; forMs: number };
  /** The paused processes are killed without being resumed. */
  "pause-ended": { group: string; epoch: number; why: Why };
  /** The cleanup is retried after `inMs`. */
  "cleanup-failed": { group: string; epoch: number; why: Why; inMs: number };
}

/** The reasons for which a group is where it is, or waits. */
export interface PauseWhys {
  "resumed": { forMs: number };
  "pause-expired": { limitMs: number };
  /** The server has had quorum for `withinMs`, but not the confirmations that it needs to resume. */
  "pause-unconfirmed": { withinMs: number };
  "pause-failed": { failure: ReportedFailure };
  "resume-failed": { failure: ReportedFailure };
  "claimed-elsewhere": { epoch: number };
  "cleanup-failed": { group: string; failure: ReportedFailure };
  /**
   * `server` has paused the group, and gets another `leftMs` to resume it before others claim it
   * (`groups/head_start.ts`).
   */
  "may-resume": { server: string; leftMs: number };
}
