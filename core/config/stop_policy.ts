/**
 * Derives from a resource's `deactivation` keys when its stop may be shortened or extended.
 *
 * @module
 */
import type { StopPolicy } from "../cluster/stopping/stop_ladder.ts";
import type { ResourceConfig } from "./config.ts";

const DEFAULT_KILL_AFTER_MS = 10_000;

/** Returns the rules for an attempt to stop a resource. The first attempt is number 1. */
export function stopPolicyOf(resource: ResourceConfig, attempt: number, isHung: boolean): StopPolicy {
  const isLast = attempt > resource.deactivateRetries;
  const mayKill = isLast && !resource.explicitFinalAction;
  const killAfterMs = isHung ? hungKillMs(resource) : undefined;
  return {
    timeoutMs: resource.deactivateTimeoutMs,
    mayExtend: isLast && !hasFixedTimeout(resource),
    ...killAfterMs !== undefined && { hung: { killAfterMs, isExplicit: resource.killAfterMs !== undefined } },
    killsAfter: { timeout: mayKill && !resource.deactivateStallAction, error: mayKill },
  };
}

/** Returns how long the stop of a hung resource may be idle before the kill; undefined if it gets its full timeout. */
export function hungKillMs(resource: ResourceConfig): number | undefined {
  const { killAfterMs, keepsLeftovers, plugin } = resource;
  if (killAfterMs !== undefined || keepsLeftovers || hasFixedTimeout(resource)) return killAfterMs;
  return plugin.defaults?.killAfterMs ?? DEFAULT_KILL_AFTER_MS;
}

/** Returns whether the user has chosen the timeout, or an action that follows it. */
function hasFixedTimeout({ explicitStopTimeout, explicitFinalAction, deactivateStallAction }: ResourceConfig): boolean {
  return Boolean(explicitStopTimeout || explicitFinalAction || deactivateStallAction);
}
