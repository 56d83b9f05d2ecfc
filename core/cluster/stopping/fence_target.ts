/**
 * The state that `fencing.ts` keeps for each server that must be confirmed off (powered off by external fencing).
 *
 * @module
 */
import type { Why } from "../reasons/why.ts";

/** The state of a server that must be off. */
export interface FenceTarget {
  /** When the attempt that is in flight was ordered; null if there is none, also after a success. At most one is. */
  attemptOrderedMs: number | null;
  /** The number of the latest attempt. The result of any other is ignored. */
  request: number;
  /**
   * True if a heartbeat has arrived from the server since the attempt was ordered. That attempt then proves nothing.
   */
  heard: boolean;
  /** When it was confirmed that the server is off; -Infinity if it is not. Any later heartbeat from it voids this. */
  stoppedMs: number;
  /** The fence's message for the latest attempt, or why there was no attempt. */
  said: Why | string;
  /** The number of attempts in a row that have failed. */
  failures: number;
  /** The earliest time of the next attempt. */
  nextMs: number;
  /**
   * When this server last needed the target to be fenced. After a gap, the wait before the first attempt (the other
   * servers' head start, see `fencing.ts`) begins again.
   */
  wantedMs: number;
}

/** The state of fencing other servers. */
export interface FencingState {
  targets: Map<string, FenceTarget>;
  /** The number of attempts so far. */
  requests: number;
}

/** Returns the state before the first server had to be off. */
export function newFencing(): FencingState {
  return { targets: new Map(), requests: 0 };
}

/** Returns the state of a server before the first attempt. */
export function newTarget(): FenceTarget {
  return {
    attemptOrderedMs: null,
    request: 0,
    heard: false,
    stoppedMs: -Infinity,
    said: "",
    failures: 0,
    nextMs: -Infinity,
    wantedMs: -Infinity,
  };
}

/** Returns whether a server counts as off because EC2 reports its instance as terminated. */
export function isTermination(result: FenceTarget["said"]): boolean {
  return typeof result !== "string" && result.kind === "instance-terminated";
}
