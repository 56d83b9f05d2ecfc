/**
 * Formats the timing report of `baton check --verbose`: how long detection, self-fencing, starts, stops and failovers
 * can take with a given configuration.
 *
 * @module
 */
import { duration, formatMaximum, formatMinimum } from "../base/durations.ts";
import { SELF_FENCING_SHARE } from "../cluster/stopping/self_fencing.ts";
import {
  agentExitMs,
  agentSelfFenceMs,
  powerMs,
  selfFencingBudget,
  switchMs,
} from "../cluster/stopping/stop_budget.ts";
import {
  CLOCK_DRIFT,
  LOST_HEARTBEATS,
  ROUND_TRIP_MS,
  safeDetectionMs,
  worstConfirmationMs,
} from "../cluster/timing.ts";
import { QUICK_CHECK_INTERVAL_MS } from "../plugin/quick_check.ts";
import type { ClusterConfig, GroupConfig, MonitorConfig } from "./config.ts";
import { describeAgentDeath, describeGroupTimes } from "./group_times.ts";
import {
  activationOf,
  type Attempts,
  attemptsMs,
  deactivationOf,
  longestOutage,
  retryDelaysMs,
  survivesLoss,
} from "./longest_outage.ts";
import { describeRecovery } from "./recovery_times.ts";
import { describeStopLoad } from "./stop_load.ts";
import { describeWatchdog } from "./watchdog.ts";

/**
 * Returns the lines that `check --verbose` prints: every derived time with its formula. The inequalities are explained in
 * docs/safety.md.
 */
export function describeTiming(config: ClusterConfig): string[] {
  const { intervalMs, leaseMs, pauseMs, stopMs, detectionMs } = config.timing;
  const selfFenceTerms = `lease ${duration(leaseMs)} + tolerated agent stall ${duration(pauseMs)} + ` +
    `time to stop ${duration(stopMs)}`;
  return [
    `heartbeat interval: ${duration(intervalMs)}`,
    `lease: ${duration(leaseMs)} from the last heartbeat that a majority acknowledged`,
    `detection: ${duration(detectionMs)} without heartbeats, then a standby may take over`,
    `self-fencing: a server that loses quorum stops its groups within ${duration(leaseMs + pauseMs + stopMs)} of ` +
    `its last acknowledged heartbeat (${selfFenceTerms}); if a resource does not stop, Baton takes the emergencyStop ` +
    `action (${config.emergencyStop})`,
    `safety: (${selfFenceTerms}) * ${1 + CLOCK_DRIFT} / ${1 - CLOCK_DRIFT} (margin for clock drift) = ` +
    `${duration(safeDetectionMs(config.timing))} <= detection ${duration(detectionMs)}`,
    `lease renewal: the active server's lease (permission to run a group) lasts ${duration(leaseMs)}. Renewing it ` +
    `takes at most ${duration(worstConfirmationMs(config.timing))}, even if ${LOST_HEARTBEATS} heartbeats are lost ` +
    `(${duration(intervalMs)} until the next heartbeat + ${duration(intervalMs)} until the other servers reply ` +
    "with their own next heartbeat + " +
    `${duration(LOST_HEARTBEATS * intervalMs)} for the lost heartbeats + round trip ${duration(ROUND_TRIP_MS)})`,
    ...config.quorum.map((tieBreaker) =>
      `tie-breaker "${tieBreaker.name}" (a ping, TCP or HTTP check): a result takes at most ` +
      `${duration(tieBreaker.intervalMs + tieBreaker.timeoutMs + intervalMs)} (check interval ` +
      `${duration(tieBreaker.intervalMs)} + timeout ${duration(tieBreaker.timeoutMs)} + heartbeat interval ` +
      `${duration(intervalMs)}). That is fast enough: an active server that relies on this check for quorum needs ` +
      `a result every ${duration(leaseMs)}`
    ),
    ...describeWitness(config),
    ...(config.watchdog === undefined ? [] : [describeWatchdog(config.timing, config.watchdog)]),
    ...describeSelfFencing(config),
    ...describeStopLoad(config),
    ...describeRouteLoad(config),
    ...config.groups.flatMap((group) => describeGroup(config, group)),
    ...config.monitors.flatMap((monitor) => [describeMonitor(monitor), ...describeRecovery(monitor, config.groups)]),
  ];
}

function describeWitness({ witness, timing: { leaseMs } }: ClusterConfig): string[] {
  if (witness === undefined) return [];
  const { name, timeoutMs } = witness;
  return [
    `witness "${name}": one read and one write take at most ${duration(2 * timeoutMs)} (timeout ` +
    `${duration(timeoutMs)} each). That is fast enough: an active server that relies on the witness for quorum ` +
    `must renew its lease every ${duration(leaseMs)}`,
  ];
}

/**
 * Describes how the stop time is divided, and so how much time a stop script really gets after the lease has expired.
 */
function describeSelfFencing({ timing: { stopMs }, emergencyStop: action }: ClusterConfig): string[] {
  const wholeMs = agentSelfFenceMs(Math.floor(stopMs * SELF_FENCING_SHARE), action);
  const { addressesMs, stopsMs, killMs, againMs } = selfFencingBudget(wholeMs);
  const rest = action === "stop-service"
    ? `the agent gives up and exits within ${
      formatMaximum(agentExitMs(stopMs))
    } (\`emergencyStop: ${action}\`). A helper ` +
      `process then has ${formatMaximum(switchMs(stopMs, action))} to stop the resource`
    : `Baton ${action === "reboot" ? "reboots" : "shuts down"} the machine (\`emergencyStop: ${action}\`), and ` +
      `allows ${formatMaximum(powerMs(stopMs))} for that`;
  return [
    `stop time: a server has ${duration(stopMs)} to stop its groups after its lease expires. The agent tries first, ` +
    `for up to ${formatMaximum(wholeMs)}. If a resource is still running after that, ${rest}. ` +
    "The times of these steps are rounded down",
    `stop steps: during self-fencing, the agent has ${formatMaximum(addressesMs)} to remove IP addresses, ` +
    `${formatMaximum(stopsMs)} to run stop commands, ${formatMaximum(killMs)} to kill processes, and ${
      formatMaximum(againMs)
    } to retry ` +
    "the stop commands",
  ];
}

function describeGroup(config: ClusterConfig, group: GroupConfig): string[] {
  const { activationMs, graceMs, deactivationMs, votesMs, silenceMs, fenceMs, moveMs, lossMs } = longestOutage(
    config,
    group,
  );
  const grace = graceMs === 0 ? "" : ` + wait for checks ${formatMinimum(graceMs)}`;
  const start = `voting ${formatMinimum(votesMs)} + start ${formatMinimum(activationMs)}${grace}`;
  const others = group.servers.length > 1;
  const fence = fenceMs === 0 ? "" : ` + fence ${formatMinimum(fenceMs)}`;
  return [
    describeGroupTimes(config, group),
    ...[describeAgentDeath(config, group) ?? []].flat(),
    `group ${group.name}: a start takes at most ${sumOfAttempts(group, activationOf(group))}`,
    `group ${group.name}: a stop takes at most ${sumOfAttempts(group, deactivationOf(group))}`,
    ...(others
      ? [
        `group ${group.name}: clients wait at most ${formatMinimum(moveMs)} in a switchover: stop ${
          formatMinimum(deactivationMs)
        } + ${start}`,
      ]
      : []),
    ...group.resources.flatMap(({ name, plugin }) =>
      (plugin.mirrored?.describeTimes(config.timing) ?? []).map((line) => `mirror "${name}": ${line}`)
    ),
    ...(others && survivesLoss(config, group)
      ? [
        `group ${group.name}: clients wait at most ${formatMinimum(lossMs)} if the active server fails: detection ${
          formatMinimum(silenceMs)
        }${fence} + ${start}`,
      ]
      : []),
  ];
}

function sumOfAttempts({ resources }: GroupConfig, steps: readonly Attempts[]): string {
  const parts = steps.map((step, index) => `resource "${resources[index]!.name}" (${attempts(step)})`);
  return [formatMinimum(attemptsMs(steps)), parts.join(" + ")].filter(Boolean).join(": ");
}

function attempts({ timeoutMs, retries }: Attempts): string {
  if (retries === 0) return `timeout ${duration(timeoutMs)}`;
  return `${retries + 1} attempts * timeout ${duration(timeoutMs)} + retry delay ${duration(retryDelaysMs(retries))}`;
}

function describeMonitor({ name, plugin, intervalMs, timeoutMs, retries, startDelayMs }: MonitorConfig): string {
  const longest = duration((intervalMs + timeoutMs) * (retries + 1));
  const hasLocalCheck = plugin.look !== undefined && intervalMs > QUICK_CHECK_INTERVAL_MS;
  const localCheck = hasLocalCheck
    ? `; an additional local check, run every ${duration(QUICK_CHECK_INTERVAL_MS)}, detects some failures within ${
      duration(2 * QUICK_CHECK_INTERVAL_MS * (retries + 1))
    }`
    : "";
  const start = startDelayMs === 0 ? "" : `, with a start delay of ${duration(startDelayMs)}`;
  return `monitor ${name}: detects a failure within (interval ${duration(intervalMs)} + timeout ${
    duration(timeoutMs)
  }) * (1 + ${retries} retries) = ${longest}${start}${localCheck}`;
}

// How long EC2 needs to change the routes of all groups, if one server takes them all over at once.

/** The token bucket of mutating actions: "Request throttling for the Amazon EC2 API", in the EC2 Developer Guide. */
const [EC2_BURST, EC2_REFILL_PER_SECOND] = [50, 5];

/**
 * Returns the line for `baton check`, or none if EC2 accepts all changes at once. A resource that names no route table
 * counts as one change.
 */
export function describeRouteLoad({ groups }: Pick<ClusterConfig, "groups">): string[] {
  const changes = groups.flatMap(({ resources }) => resources).flatMap(({ plugin, options }) => {
    const [own] = options.values();
    const permissions = own === undefined ? [] : plugin.permissions?.(own) ?? [];
    return permissions.find(({ action }) => action === "ec2:ReplaceRoute")?.resources ?? [];
  }).length;
  if (changes <= EC2_BURST) return [];
  return [
    `routes: a failover of all groups changes at least ${changes} routes; EC2 accepts ${EC2_BURST} at once and ${EC2_REFILL_PER_SECOND} per ` +
    `second after that, so the last route change waits ${
      duration(1_000 * (changes - EC2_BURST) / EC2_REFILL_PER_SECOND)
    }`,
  ];
}
