/**
 * The reasons about pauses, and about the clean-up of a fenced group.
 *
 * @module
 */
import type { Said } from "./kinds.ts";

/** The lines of the journal. `Why` is a parameter because that type includes {@linkcode PauseWhys}. */
export interface PauseHappenings<Why> {
  "paused": { group: string; epoch: number; limitMs: number };
  "resumed": { group: string; epoch: number; forMs: number };
  /** The processes are killed without being thawed. */
  "pause-ended": { group: string; epoch: number; why: Why };
  /** The clean-up is repeated after `inMs`. */
  "cleanup-failed": { group: string; epoch: number; why: Why; inMs: number };
}

/** The reasons for which a group is where it is, or waits. */
export interface PauseWhys {
  "resumed": { forMs: number };
  "pause-expired": { limitMs: number };
  /** The server has had quorum for so long, but not the confirmations that it needs to resume. */
  "pause-unconfirmed": { withinMs: number };
  "pause-failed": { failure: Said };
  "resume-failed": { failure: Said };
  "claimed-elsewhere": { epoch: number };
  "cleanup-failed": { group: string; failure: Said };
  /** The holder has a head start (`groups/head_start.ts`). */
  "may-resume": { server: string; leftMs: number };
}
