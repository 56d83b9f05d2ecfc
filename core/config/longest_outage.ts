/**
 * Computes the worst-case outages of a group from the configuration. `baton check` prints them, and `baton drill`
 * compares its measurements with them. They assume a single fault in a healthy cluster, and cover only the time that
 * the servers need, not the time that a VPC or DNS takes to propagate a change.
 *
 * @module
 */
import { retryDelayMs } from "../cluster/groups/retry_delay.ts";
import { HEAD_START_MS } from "../cluster/stopping/fencing.ts";
import { CLOCK_DRIFT, groupTiming, ROUND_TRIP_MS } from "../cluster/timing.ts";
import type { ClusterConfig, GroupConfig } from "./config.ts";

/** The timeout of one attempt to start or stop a resource, and the number of retries. */
export interface Attempts {
  timeoutMs: number;
  retries: number;
}

/** The longest outages of a group, and their parts, in milliseconds. */
export interface LongestOutage {
  deactivationMs: number;
  activationMs: number;
  /** How long the start waits for checks and monitors to pass. */
  graceMs: number;
  /** Until another server has won the votes. */
  votesMs: number;
  /** The detection time on a slow clock. */
  silenceMs: number;
  /** Until fencing has stopped the unreachable server; 0 if the failover does not wait for that. */
  fenceMs: number;
  moveMs: number;
  lossMs: number;
}

/** The parts of the configuration on which these times depend, besides the group. */
type Cluster = Pick<ClusterConfig, "timing" | "servers" | "quorum" | "witness" | "fence" | "monitors">;

/** Returns the attempts to start the resources of a group. */
export function activationOf({ resources }: GroupConfig): Attempts[] {
  return resources.map(({ activateTimeoutMs, activateRetries }) => ({
    timeoutMs: activateTimeoutMs,
    retries: activateRetries,
  }));
}

/** Returns the attempts to stop the resources of a group. */
export function deactivationOf({ resources }: GroupConfig): Attempts[] {
  return resources.map(({ deactivateTimeoutMs, deactivateRetries }) => ({
    timeoutMs: deactivateTimeoutMs,
    retries: deactivateRetries,
  }));
}

/** Returns the time that all attempts take together, with the delays between them, in milliseconds. */
export function attemptsMs(steps: readonly Attempts[]): number {
  return steps.reduce((sum, { timeoutMs, retries }) => sum + timeoutMs * (retries + 1) + retryDelaysMs(retries), 0);
}

/** Returns the sum of the delays between the attempts for one resource, in milliseconds. */
export function retryDelaysMs(retries: number): number {
  return Array.from({ length: retries }, (_, index) => retryDelayMs(index + 2)).reduce((sum, ms) => sum + ms, 0);
}

/** Returns the longest outages of a group. */
export function longestOutage(config: Cluster, group: GroupConfig): LongestOutage {
  const { timing: { intervalMs, leaseMs }, witness } = config;
  const { detectionMs } = groupTiming(config, group);
  const deactivationMs = attemptsMs(deactivationOf(group));
  const activationMs = attemptsMs(activationOf(group));
  const graceMs = graceOf(config, group);
  // Servers that rank higher get one interval to settle, and the next heartbeat reports the result. Then the vote
  // request goes out and the vote comes back. The witness is read three times per lease, and then written.
  const witnessMs = witness === undefined ? 0 : Math.ceil(leaseMs / 3) + 2 * witness.timeoutMs;
  const votesMs = 2 * intervalMs + 2 * ROUND_TRIP_MS + witnessMs;
  const silenceMs = Math.ceil(detectionMs / (1 - CLOCK_DRIFT));
  const fenceMs = fenceWaitMs(config);
  return {
    deactivationMs,
    activationMs,
    graceMs,
    votesMs,
    silenceMs,
    fenceMs,
    moveMs: deactivationMs + votesMs + activationMs + graceMs,
    lossMs: silenceMs + fenceMs + votesMs + activationMs + graceMs,
  };
}

/** The grace periods of resource checks run one after the other; those of the other monitors run in parallel. */
function graceOf({ monitors }: Cluster, { name }: GroupConfig): number {
  const own = monitors.filter(({ recovery: { target } }) => "group" in target && target.group === name);
  const checksMs = own.reduce((sum, { checks, graceMs = 0 }) => checks ? sum + graceMs : sum, 0);
  return checksMs + Math.max(0, ...own.map(({ checks, graceMs = 0 }) => checks ? 0 : graceMs));
}

/**
 * Returns whether another server takes the group over automatically when the active server is lost. With two servers
 * and no witness, tie-breaker or fence, the survivor has no majority.
 */
export function survivesLoss({ servers, quorum, witness, fence }: Cluster, { failover }: GroupConfig): boolean {
  const enough = servers.length > 2 || quorum.length > 0 || witness !== undefined || fence !== undefined;
  return enough && failover === "auto";
}

/**
 * Returns whether a failover waits until the fence has stopped the unreachable server, by the same rule as the engine.
 */
export function waitsForFence({ fence, servers, quorum, witness }: Cluster): boolean {
  if (fence === undefined || servers.length === 1) return false;
  const hasNoExtraVote = servers.length === 2 && quorum.length === 0 && witness === undefined;
  return fence.wait === "always" || quorum.length > 0 || hasNoExtraVote;
}

/** Each server gives the servers ranked before it a head start, and then fencing takes at most its timeout. */
function fenceWaitMs(config: Cluster): number {
  return waitsForFence(config) ? (config.servers.length - 1) * HEAD_START_MS + config.fence!.timeoutMs : 0;
}
