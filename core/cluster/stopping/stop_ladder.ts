/**
 * The *ladder* of a graceful stop: ask, wait while that helps, kill, and only then report a failure, which the engine
 * may answer with a power action. This file decides; `core/agent/groups/ladder_run.ts` acts.
 *
 * No rung affects where a group may run. The server keeps its lease and its dead man's switch throughout, self-fencing
 * aborts the ladder, and even after a kill the resource is down only once its stop has succeeded.
 *
 * @module
 */

/** A stop has *stalled* after this long without progress. A flush to a slow disk moves no counter for seconds. */
const STALL_MS = 30_000;
/** Beyond this time, only progress extends a stop. */
const MAX_STALLED_STOP_MS = 3_600_000;
/** The time for the rest of an extended stop, such as ending leftovers, once the service manager has finished. */
const WRAP_UP_MS = 30_000;

/** The rules for one attempt to stop a resource. */
export interface StopPolicy {
  timeoutMs: number;
  mayExtend: boolean;
  /** Only for a service that was found hung. An explicit setting overrides a unit that forbids kills. */
  hung?: { killAfterMs: number; isExplicit: boolean };
  /** Whether a kill follows each kind of failure. A retry, or an action that the user has chosen, replaces it. */
  killsAfter: Record<"timeout" | "error", boolean>;
}

/** The state of that attempt. Times count from its beginning. */
export interface StopFacts {
  elapsedMs: number;
  /** Absent while the stop runs. */
  failure?: "timeout" | "error" | undefined;
  /** The time for which it was seen to make no progress. Absent if that can't be measured. */
  idleMs?: number | undefined;
  /** When the service manager was last seen waiting for the service, within the service's own timeouts. */
  allowedAtMs?: number | undefined;
  forbidsKill: boolean;
  /** True if processes that were asked to stop still run, and Baton can kill them. */
  hasKillable: boolean;
  /** True if another server or a recovery waits for this stop, so that clients gain from its end. */
  isAwaited: boolean;
  /** The latest end of an extension. It is finite while the agent shuts down. */
  latestMs: number;
}

export type Rung =
  /** `untilMs` is the current deadline. */
  | { do: "wait"; untilMs: number }
  /** Kills the service's own processes. The stop goes on, so that its clean-up and the dependent units are unharmed. */
  | { do: "kill-hung" }
  | { do: "time-out" }
  /** Kills everything of the resource, and runs its stop once more. */
  | { do: "kill-all" }
  /** `isSpared`: the service may still finish its stop, and a kill would help nobody. */
  | { do: "fail"; isSpared: boolean };

/** Returns the next step of a stop that has not succeeded. */
export function nextRung(policy: StopPolicy, facts: StopFacts): Rung {
  const { hung, killsAfter } = policy;
  const { elapsedMs, failure, idleMs = 0, isAwaited } = facts;
  if (failure) {
    if (!killsAfter[failure]) return { do: "fail", isSpared: false };
    const helps = hung || isAwaited || paceOf(policy, facts) === "stalled";
    return helps ? { do: "kill-all" } : { do: "fail", isSpared: true };
  }
  const untilMs = deadlineMs(policy, facts);
  if (elapsedMs >= untilMs) return { do: "time-out" };
  const mayKill = hung && facts.hasKillable && (hung.isExplicit || !facts.forbidsKill);
  return mayKill && idleMs >= hung.killAfterMs ? { do: "kill-hung" } : { do: "wait", untilMs };
}

/** Returns whether a stop makes progress. */
export function paceOf({ timeoutMs }: StopPolicy, { idleMs }: StopFacts): "advancing" | "stalled" | "unknown" {
  if (idleMs === undefined) return "unknown";
  return idleMs < Math.min(STALL_MS, timeoutMs / 2) ? "advancing" : "stalled";
}

function deadlineMs(policy: StopPolicy, facts: StopFacts): number {
  const { timeoutMs, mayExtend, hung } = policy;
  const { allowedAtMs, isAwaited, latestMs } = facts;
  if (!mayExtend || allowedAtMs === undefined) return timeoutMs;
  const patienceMs = paceOf(policy, facts) === "advancing" ? Infinity : hung || isAwaited ? 0 : MAX_STALLED_STOP_MS;
  return Math.max(timeoutMs, Math.min(allowedAtMs + WRAP_UP_MS, patienceMs, latestMs));
}
