/**
 * Turns journal entries into readable messages. An entry is data of the form `{ kind, ...facts }`
 * (`core/cluster/reasons`), and each table here maps a kind to the function that formats it.
 *
 * @module
 */
import { duration, formatPrecise, measured } from "../base/durations.ts";
import type { Reason } from "../cluster/reasons.ts";
import type { DrillJournalEvents, DrillMethod, DrillResult } from "../cluster/reasons/drill.ts";
import type { Credentials, HistoryTrouble, JournalEvents, TrafficRefusals } from "../cluster/reasons/journal_events.ts";
import type { ReportedFailure } from "../cluster/reasons/kinds.ts";
import type { NotifyJournalEvents } from "../cluster/reasons/notify.ts";
import type { OperatorMessages } from "../operations/operation.ts";
import { OPERATIONS } from "../operations/table.ts";
import { failedStopMessages } from "./failed_stop.ts";
import { appliedChangesText, configWaitText, failedChangeText, startFailureText } from "./config.ts";
import { pauseMessages } from "./pause.ts";
import { REPAIR_MESSAGES } from "./repair.ts";
import { RECOVERY_MESSAGES } from "./recovery.ts";
import { SERVICE_MESSAGES } from "./service.ts";
import { SWITCH_MESSAGES } from "./switch.ts";
import { activeServersText, clause, comingText, conditionText, fenceClause, STEPS, stepText, voters } from "./why.ts";
import { capitalize, formatByKind, type Formatters, joinClauses, list, quoted, withFullStop } from "./format.ts";
import { RESTART_MESSAGES } from "./restart.ts";

/** The messages about notifications. */
const NOTIFY_MESSAGES: Formatters<NotifyJournalEvents> = {
  "receiver-fails": ({ receiver, message }) =>
    `A notification could not be delivered to ${receiver}; Baton keeps retrying. ${message}`,
  "receiver-works": ({ receiver }) => `Notifications are being delivered to ${receiver} again.`,
  "notifications-forgotten": ({ path, message }) =>
    `${path} can't be used, so any notifications that the previous agent had not sent yet are lost. ${message}`,
};

type Kinds = "drop-in-killed" | "drop-ins-killed" | "drop-in-apart" | "drop-in-renewed" | "drop-in-outdated";

/** The messages about the processes of drop-in plugins. */
const DROP_IN_MESSAGES: Formatters<Pick<JournalEvents, Kinds>> = {
  "drop-in-killed": ({ dropIn, message }) =>
    withFullStop(`The process of the drop-in plugin "${dropIn}" was killed: ${message}`),
  "drop-ins-killed": ({ count, suspects, message }) =>
    `The process shared by ${count} drop-in plugins was killed: ${message}. The suspected plugins are ` +
    `${
      shortList(suspects.map((name) => `"${name}"`))
    }. Baton splits them between two processes to find the faulty one.`,
  "drop-in-apart": ({ dropIn, message }) =>
    withFullStop(`The drop-in plugin "${dropIn}" now runs in its own process: ${message}`),
  "drop-in-renewed": ({ dropIn }) => `The new version of the drop-in plugin "${dropIn}" is in use now.`,
  "drop-in-outdated": ({ dropIn, message }) =>
    withFullStop(
      `The new version of the drop-in plugin "${dropIn}" can't be used, and the old one stays in use: ${message}`,
    ),
};

function shortList(names: readonly string[]): string {
  return names.length <= 4 ? names.join(", ") : `${names.slice(0, 3).join(", ")} and ${names.length - 3} more`;
}

/** The effect of each kind of drill on the active server, as the end of a sentence. */
const DRILL_EFFECTS: Readonly<Record<DrillMethod, (activeServer: string, forMs: number | null) => string>> = {
  move: (activeServer) => `the group is moved away from ${activeServer}`,
  agent: (activeServer) => `the agent on ${activeServer} is killed`,
  isolation: (activeServer, forMs) => `${activeServer} is isolated for ${measured(forMs ?? 0)}`,
  power: (activeServer) => `${activeServer} is powered off by fencing`,
};

/** The messages about drills. */
const DRILL_MESSAGES: Formatters<DrillJournalEvents> = {
  "drill": ({ group, by, how, carrier: activeServer, forMs }) =>
    `${by} started a failover drill of ${group}: ${DRILL_EFFECTS[how](activeServer, forMs)}.`,
  "drill-ended": (result) => {
    const { group, by, outageMs, promisedMs, limitMs } = result;
    const passed = outageMs !== null && outageMs <= limitMs;
    const limit = limitMs < promisedMs ? "the drill's limit" : "the worst case that baton check calculates";
    return `The drill of ${group} by ${by} ${passed ? "passed" : "failed"}: ${outageText(result)}. ` +
      `To pass, the service must be back within ${duration(limitMs)} (${limit}).`;
  },
  "isolation-ended": ({ me }) => `${me} is no longer isolated from the cluster.`,
};

function outageText({ probed, outageMs }: DrillResult): string {
  if (outageMs === null) {
    return probed ? "the service was still not responding when the drill ended" : "Baton could not measure the outage";
  }
  if (outageMs <= 0) return `${probed ? "the probe" : "clients"} saw no outage`;
  return probed
    ? `the probe failed for ${formatPrecise(outageMs)}`
    : `the service was down for ${formatPrecise(outageMs)}`;
}

/** The messages about mirrored data. */
const REPLICA_MESSAGES: Formatters<
  Pick<JournalEvents, "data-current" | "goes-on-without">
> = {
  "data-current": ({ group, current }) =>
    current.length === 1
      ? `From now on, only the replica on ${current[0]} has the current data of ${group}.`
      : `The replicas on ${list(current)} have the current data of ${group}.`,
  "goes-on-without": ({ group, without, votes }) =>
    `Writes to the mirrored data of ${group} continue without the replica on ${list(without)}. ` +
    `A majority has agreed to mark that replica as outdated. The votes came from ${list(voters(votes))}.`,
};

const TOKENS: Readonly<Record<Credentials, string>> = {
  own: "this server's local token",
  view: "the token `view`",
  operate: "the token `operate`",
  none: "no token",
  wrong: "an invalid token",
  blocked: "a token",
};

/** The messages about requests to the API. */
const ACCESS_MESSAGES: Formatters<
  Pick<JournalEvents, "operation" | "operation-denied" | "tokens-refused" | "access-unusable">
> = {
  "operation": ({ operation, by, from, token, asked, refused }) => {
    const fields = Object.entries(asked).map(([name, value]) => `${name} ${value}`);
    const what = `${by} at ${from} requested the operation "${operation}"${
      fields.length > 0 ? ` (${fields.join(", ")})` : ""
    }${token === undefined ? "" : ` with ${TOKENS[token]}`}`;
    return refused === null ? `${what}.` : withFullStop(`${what}, which was refused: ${refused}`);
  },
  "operation-denied": ({ operation, from, token, unrecorded }) =>
    `A client at ${from} requested the operation "${operation}" with ${TOKENS[token]}, and was denied.` +
    (token === "blocked" ? " That address is blocked, because it sent too many invalid tokens." : "") +
    (unrecorded === 0 ? "" : ` ${unrecorded} earlier denied requests were not logged.`),
  "tokens-refused": ({ from, count, forMs }) =>
    `${from} sent more than ${count} invalid API tokens within a minute. ` +
    `Its requests with a token are refused for ${duration(forMs)}.`,
  "access-unusable": ({ message }) =>
    withFullStop(`The API keeps using its previous tokens and certificate: ${message}`),
};

const REFUSALS: Formatters<TrafficRefusals> = {
  "other-version": () => "it comes from an incompatible version of Baton",
  "no-key": () => "its sender does not have this cluster's key, or it is meant for another server",
  "unreadable": ({ message }) => message,
  "not-sealed": () => "it was altered in transit, or is meant for another server",
  "no-peer": ({ peer }) => `${peer} is not listed in this server's cluster.yaml`,
  "no-peer-address": () => "its source address belongs to no server of the cluster",
  "other-sender": ({ peer }) => `it names ${peer} as its sender, but does not come from that server`,
  "second-sender": ({ peer }) =>
    `it does not come from the address that cluster.yaml lists for ${peer}, so a second machine is using that name`,
};

const MESSAGES: Formatters<JournalEvents> = {
  ...Object.assign({}, ...Object.values(OPERATIONS).map(({ journal }) => journal)) as OperatorMessages,

  // Servers.
  "started": ({ me, remembers }) =>
    `The agent on ${me} is starting${remembers ? "" : " with no saved record of earlier votes"}.`,
  "peer-heard": ({ peer, again }) => `${peer} is reachable${again ? " again" : ""}.`,
  "peer-understood": ({ peer }) => `The packets from ${peer} can now be read.`,
  "peer-silent": ({ peer, forMs }) => `${peer} has been unreachable for ${measured(forMs)} and is considered down.`,
  "peer-left": ({ peer, frozen, restarts }) =>
    restarts
      ? `The agent of ${peer} is restarting; its groups keep running.`
      : `${peer} has left the cluster gracefully; ${
        frozen === undefined
          ? "all its groups are down"
          : `${list(frozen)} ${frozen.length === 1 ? "keeps" : "keep"} running there`
      }.`,
  "peer-unclear": ({ peer, unclear }) =>
    `Heartbeats can't be exchanged with ${peer}, although it appears to be running. ${quoted(unclear)}`,
  "peer-impossible": ({ peer, me }) =>
    `Rejected a heartbeat from ${peer}: it acknowledges a heartbeat that ${me} has not sent yet.`,
  "suspended": ({ forMs }) => `The machine slept for ${measured(forMs)}.`,

  // Votes.
  "votes-same": ({ peer }) => `${peer} and the local server are configured with the same quorum members again.`,
  "votes-differ": ({ peer, surplus, missing, counted }) => {
    const differences = [
      ...(surplus.length > 0 ? [`adds ${list(surplus)}`] : []),
      ...(missing.length > 0 ? [`omits ${list(missing)}`] : []),
    ].join(" and ");
    return `The cluster.yaml of ${peer} lists different quorum members than the local one: it ${differences}.` +
      (counted ? "" : ` The lists differ by more than one member, so ${peer} does not count toward quorum here.`);
  },
  "peer-late": ({ me, peer, tookMs, detectionMs }) =>
    `${peer} responds slowly (${measured(tookMs)}). To avoid a needless failover, ${me} will consider ${peer} ` +
    `down only after ${measured(detectionMs)} without heartbeats.`,
  "times-fit": ({ peer, detectionMs }) =>
    `${peer} counts toward quorum again, because its timing settings are now compatible with the local ` +
    `ones (failure detection time ${measured(detectionMs)}).`,
  "times-too-short": ({ me, peer, detectionMs, neededMs }) =>
    `${peer} has different timing in its cluster.yaml: its detection time is ${measured(detectionMs)}, ` +
    `but ${me} requires at least ${measured(neededMs)}. ${me} ignores the votes of ${peer}.`,
  "tie-breaker-reached": ({ name, again, message }) =>
    withFullStop(`The tie-breaker ${named(name)}is reachable${again ? " again" : ""}: ${message}`),
  "tie-breaker-lost": ({ name, failure }) =>
    withFullStop(`The tie-breaker ${named(name)}is unreachable: ${failureText(failure)}`),
  "witness-reached": ({ again }) => `The witness is reachable${again ? " again" : ""}.`,
  "witness-lost": ({ failure }) => withFullStop(`Baton can't use the witness: ${failureText(failure)}`),
  "disk-slow": ({ me, is, limitMs }) =>
    `${me} ${conditionText(is)} (limit ${measured(limitMs)}). A slow disk delays cluster decisions, ` +
    "so groups are placed on other servers where possible.",
  "disk-well": ({ me, tookMs }) => `The disk of ${me} is healthy again: a write took ${measured(tookMs)}.`,
  "granted": ({ peer, group, epoch }) => `The local server voted for ${peer} to run ${group} (epoch ${epoch}).`,
  "refused": ({ peer, group, asked, why }) =>
    why.kind === "no-memory"
      ? `${why.server} abstained when ${peer} requested votes to run ${group} (epoch ${asked}). ` +
        `${why.server} is new or has lost its saved state, so it must learn the cluster's state from ` +
        `${list(why.unheard)} before it can vote.`
      : `The local server voted against letting ${peer} run ${group} (epoch ${asked}): ${clause(why)}.`,
  "vote-given": ({ me, to }) =>
    `${me} is stopping gracefully. A graceful stop does not reduce the vote count for quorum: ` +
    `${to} casts an extra vote on behalf of ${me} until ${me} returns.`,
  "vote-given-forgotten": ({ me, to }) =>
    `${me} can't vote yet. When ${me} last stopped, ${to} was given an extra vote to keep quorum without ${me}. ` +
    `${me} can vote again once ${to} gives up that extra vote. The saved state of ${me} had no record of this.`,
  "vote-given-unconfirmed": ({ me, to }) =>
    `The remaining servers may lose quorum when ${me} stops. ${me} asked ${to} to make up for its absence by ` +
    `casting an extra vote, but ${to} did not confirm.`,
  "vote-kept": ({ me, unheard }) =>
    `The remaining servers may lose quorum when ${me} stops. Baton normally adjusts the votes to prevent that, ` +
    `but can't do so now. ${me} started without saved state, and has not yet ` +
    (unheard.length > 0 ? `learned the cluster's state from ${list(unheard)}.` : "finished its startup cleanup."),
  "vote-held": ({ me, votes }) =>
    `${list(votes)} stopped gracefully. To keep quorum, ${me} now casts its own vote plus one on behalf of ` +
    `${votes.length === 1 ? "the" : "each"} stopped server.`,
  "vote-not-taken": ({ me, peer, group }) =>
    `${peer} is stopping gracefully, but Baton can't yet adjust the votes to keep quorum without ${peer}. ` +
    `${me} and ${peer} still disagree about which server should run the group ${group}.`,
  "vote-returned": ({ to, peer }) => `${to} ${peer ? "has rejoined and " : ""}takes part in quorum votes again.`,

  // Fences.
  "fencing": ({ me, peer, why }) => `${me} is fencing ${peer}: ${fenceClause(why, peer)}.`,
  "fencing-withheld": ({ me, peer, why }) =>
    `${me} needs to fence ${peer}: ${fenceClause(why, peer)}. Fencing was skipped because of --no-power.`,
  "fence-confirmed": ({ peer, message }) => withFullStop(`${peer} is confirmed to be off: ${message}`),
  "terminated": ({ peer, instance }) => `${peer} is confirmed to be off: ${instance} is terminated.`,
  "fence-confirmed-by": ({ peer, by }) =>
    `${by} has confirmed that ${peer} is off. Baton accepts this confirmation without verifying it.`,
  "fence-unconfirmed": ({ peer, failure }) => `Fencing could not confirm that ${peer} is off. ${quoted(failure)}`,

  // Groups.
  "swept": ({ group }) => `Startup cleanup is complete: nothing of ${group} is left running here.`,
  "preexisting-found": ({ group, me }) =>
    `The application in the group ${group} was started outside Baton, and is running on ${me}. Baton leaves it ` +
    "untouched until the agents of all servers are up and can agree on where it should run.",
  "preexisting-adopted": ({ group, me }) =>
    `The application of the group ${group} was already running on ${me}. ` +
    "Baton now manages the application, without restarting it.",
  "preexisting-stopped": ({ group, me }) =>
    `Baton is stopping the application in the group ${group} on ${me}. The application must run on only one ` +
    "server, and Baton has chosen another server.",
  "sweep-failed": ({ group, failure, blocked }) =>
    blocked
      ? `Stopping ${group} still fails, and will be retried. ${quoted(failure)}`
      : `The agent has started, but can't yet confirm that the group ${group} is fully stopped on this server. ` +
        quoted(failure),
  "claim": ({ me, group, epoch, why }) =>
    `${me} has called an election (epoch ${epoch}) to become the active server of the group ${group}. ` +
    `Reason: ${clause(why)}.`,
  "claim-lost": ({ group, epoch, why }) =>
    `${why.kind === "steps-aside" ? why.server : "The local server"} gave up its attempt to take over ${group} ` +
    `(epoch ${epoch}): ${clause(why)}.`,
  "won": ({ me, group, epoch, why, votes, total }) =>
    `${me} acquired ${group} (epoch ${epoch}): ${clause(why)}; votes: ${list(voters(votes))}, ` +
    `${votes.length} of ${total}.`,
  "epoch-raised": ({ me, group, epoch, peer }) =>
    `${me} keeps running ${group}. ${peer} had an outdated record of which server runs the group. ` +
    `To override that record, ${me} has raised the group's epoch to ${epoch}.`,
  "activated": ({ resource }) => `Started the resource ${resource}.`,
  "activation-failed": ({ resource, failure, next, tries }) =>
    `Failed to start the resource ${resource}. ${quoted(failure)}` +
    (next === undefined ? "" : ` Retrying (attempt ${next} of ${tries}).`),
  "left-out": ({ group, resource }) => `${group} continues without the resource ${resource}, which failed to start.`,
  "online": ({ group, tookMs }) => `${group} is online after ${measured(tookMs)}.`,
  "online-without": ({ group, without }) =>
    `${group} stays online without its resource${without.length === 1 ? "" : "s"} ${list(without)}.`,
  "deactivating": ({ group, again, why }) =>
    withFullStop(`${again ? "Restarting" : "Stopping"} ${group}: ${clause(why)}`),
  "deactivated": ({ resource }) => `Stopped the resource ${resource}.`,
  "deactivation-failed": ({ resource, failure, again }) =>
    `Failed to stop the resource ${resource}. ${quoted(failure)}${again ? " Retrying." : ""}`,
  "released": ({ group }) => `Released ${group}: this server no longer holds the group.`,
  "lease-lost": ({ group, why, pauses }) => `${pauses ? "Pausing" : "Self-fencing"} ${group}: ${clause(why)}.`,
  ...pauseMessages(clause),
  ...RESTART_MESSAGES,
  "emergency-stopped": ({ group }) => `Self-fencing is complete: all resources of ${group} are stopped.`,
  "emergency-stop-failed": ({ group, why, again }) =>
    joinClauses([
      `Self-fencing of the group ${group} failed: ${clause(why)}`,
      ...again === undefined ? [] : [clause(again)],
    ]) + ".",
  "emergency-stop-withheld": ({ group, why, again }) =>
    joinClauses([`Self-fencing of the group ${group} failed: ${clause(why)}`, clause(again)]) + ".",
  "dual-active": ({ group, carriers: activeServers, stops }) =>
    `Split brain: ${group} is active on two servers, ${activeServersText(activeServers)}. ` +
    `${stops === null ? "Both are" : `${stops} is`} stopping it.`,
  "start-wait": ({ group, wait, withinMs, starts }) => {
    const missing = wait.kind === "starts-after"
      ? `the group ${wait.group}, which ${comingText(wait.on)}`
      : clause(wait);
    return starts
      ? `Baton has waited ${measured(withinMs)} for ${missing}. Baton now starts the group ${group} anyway.`
      : `Baton has canceled the start of the group ${group} after waiting ${measured(withinMs)} for ${missing}. ` +
        `${group} will not start automatically. Fix the cause, then run: baton start ${group}`;
  },
  "stop-wait": ({ group, after }) =>
    `${group} will stop once ${list(after)} ${after.length === 1 ? "is" : "are"} down.`,
  "stop-wait-over": ({ group, after, withinMs }) =>
    `The group "${group}" is configured to stop after the group${after.length === 1 ? "" : "s"} ` +
    `${list(after.map((name) => `"${name}"`))}. That wait timed out after ${measured(withinMs)}, ` +
    `so Baton now stops "${group}" anyway.`,
  "move-waits": ({ group, to, is }) =>
    `${group} can't move to ${to}, which ${is === null ? "is unable to run it" : conditionText(is)}.`,
  "intents-ended": (facts) => clause({ kind: "intents-ended", ...facts }),
  "removed-from-file": ({ me, generation }) =>
    `${me} was removed from the cluster in configuration generation ${generation}, and will not start any group. ` +
    `${me} read this in the witness.`,
  "stamp-void": ({ generation }) =>
    `A configuration change (generation ${generation}) was started, but no server has the new configuration. ` +
    "Baton treats the change as abandoned, and keeps the current configuration.",
  "handed-over": ({ group }) =>
    `No server runs the old definition of ${group} any more, so resources that were moved from ${group} ` +
    "to other groups may now start.",
  "retimed": ({ group, leaseMs, stopMs }) =>
    `New timing settings apply to ${group}: after ${measured(leaseMs)} without confirmation from a majority ` +
    `(the lease time), the server must stop the group within ${measured(stopMs)}.`,
  "not-retimed": ({ group, failure }) =>
    `The new timing settings in cluster.yaml do not apply to the group ${group} yet. A helper process stops the ` +
    "group if the agent hangs, and needs the new timeouts first. Baton could not update that process, and will " +
    `retry. Error: ${withFullStop(failure.message)}`,
  "timing-changed": ({ generation }) => `All servers now use the timing of configuration generation ${generation}.`,
  "replacement-waits": ({ peer }) =>
    `A new machine is using the server name ${peer}. It can't vote until the old machine is confirmed to be gone.`,
  "replaced": ({ peer }) => `A replacement machine has joined the cluster under the existing server name ${peer}.`,
  "version-raised": ({ version, by }) =>
    `${by} raised the cluster version to ${version}. ` +
    "Servers can no longer be downgraded to an earlier release.",
  "emergency-stop-relaxed": ({ group }) =>
    `Self-fencing of ${group} is no longer urgent: a majority has confirmed that no other server runs the ` +
    "group. Baton finishes stopping the group with the normal stop timeouts.",
  "emergency-stop-resumed": ({ group, why }) =>
    `Self-fencing ${group}: ${clause(why)}. Another server is waiting to take over, ` +
    "so Baton now forces the group's resources to stop.",
  "group-yielded": ({ group, me, is }) => `Stopping ${group} immediately, because ${me} ${conditionText(is)}.`,
  "drain-moves": ({ group, drained, to }) =>
    to === null
      ? `Stopping ${group} on ${drained}: the drain of that server was forced, and no other server can take over.`
      : `Moving ${group} to ${to}, because ${drained} is drained.`,
  "drain-waits": ({ group, drained, why }) =>
    `${group} stays on the drained server ${drained} for now: ${clause(why)}.`,
  "failback": ({ group, to }) => `${group} is failing back to ${to}, which is healthy again.`,
  "leaving": ({ me, why }) => withFullStop(`${me} is leaving the cluster gracefully: ${clause(why)}`),
  "left": ({ me, why }) => withFullStop(`${me} has left the cluster: ${clause(why)}`),
  "left-at-once": ({ me, why }) =>
    withFullStop(`The agent on ${me} is exiting without a graceful shutdown: ${clause(why)}`),

  // Freezes.
  "freeze-refused": ({ group, why }) => `The group ${group} can't be frozen: ${clause(why)}.`,
  "frozen": ({ group, me }) =>
    `${group} is frozen on ${me}: recovery and failover are disabled, and you can safely stop the agent.`,
  "adopted": ({ group, failure }) =>
    failure
      ? `The agent has started and found the frozen group ${group} only partly running. ${quoted(failure)} ` +
        "Baton leaves the rest up, and starts what is missing after the thaw."
      : `The agent has started and found ${group} running and frozen, so it leaves the group up.`,
  "adoption-waits": ({ group, resource, failure }) =>
    `${group} is frozen and is left untouched, but the agent can't determine whether ` +
    `the resource "${resource}" is running. ` +
    quoted(failure),
  "not-adopted": ({ group, failure, thawed }) =>
    thawed
      ? `The group ${group} was thawed, ` +
        "but Baton can't confirm that all its resources are running. " +
        `Baton is stopping the remaining resources, and will then start the group again. ${quoted(failure)}`
      : `The agent restarted during a freeze, and found the group ${group} only partly running. ` +
        `${quoted(failure)} Baton is stopping the remaining resources. ` +
        `${group} stays down until you run: baton thaw ${group}`,
  "not-guarded": ({ group, failure }) =>
    `${group} can't be thawed yet, because a required helper process is not ready. ` +
    quoted(failure),
  "freeze-not-noted": ({ group, message }) =>
    `Do not edit the resources of the group ${group} in cluster.yaml until you end maintenance mode (baton thaw). ` +
    `The agent could not save a snapshot of their current settings (${message}). After a restart, the agent would ` +
    "wrongly assume that the running resources already use the edited settings.",
  "thawed": ({ group, me }) => `${group} is no longer frozen on ${me}.`,
  "pin-ended": ({ group, peer, by }) =>
    `${by} has confirmed that ${peer} is off, so another server may now take over ${group}. ` +
    `Until now, the freeze prevented a failover from ${peer}.`,

  // Monitors.
  "monitor-forced": ({ monitor, by }) =>
    `${by} injected a test failure into the monitor ${monitor}. The monitor fails until the test failure is cleared.`,
  "monitor-released": ({ monitor, by }) =>
    `${by} cleared the test failure that was injected into the monitor ${monitor}.`,
  "monitor-suspended": ({ monitor, by, reason, forMs }) =>
    `${by} suspended the monitor ${monitor}${forMs === null ? "" : ` for ${measured(forMs)}`}${because(reason)}.`,
  "monitor-resumed": ({ monitor, by }) =>
    by === null
      ? `Monitor ${monitor} is running again: its suspension has expired.`
      : `${by} resumed the monitor ${monitor}.`,
  "monitor-slow": ({ monitor, tookMs, ofMs }) =>
    `Monitor ${monitor} is slow: the check took ${measured(tookMs)} of its ${measured(ofMs)} timeout ` +
    `(${Math.round(100 * tookMs / ofMs)} %).`,
  "monitor-failed": ({ monitor, failure, failures, of }) =>
    `Monitor ${monitor} failed ${failures === 1 ? "once" : `${failures} times in a row`}; ` +
    `${of} consecutive failures count as an error. ${quoted(failure)}`,
  "monitor-not-yet": ({ monitor, failure, leftMs }) =>
    `Monitor ${monitor} has not passed yet; the service has ${measured(leftMs)} left to start. ${quoted(failure)}`,
  "grace-over": ({ monitor, withinMs }) =>
    `Monitor ${monitor} has not passed within ${measured(withinMs)} after the start. If the service needs longer, ` +
    "raise activation.timeout of its resource.",
  "monitor-error": ({ monitor, failure }) => `Monitor ${monitor} detected an error. ${quoted(failure)}`,
  "monitor-warning": ({ monitor, failure }) => `Monitor ${monitor} is in the warning status. ${quoted(failure)}`,
  "monitor-unknown": ({ monitor, failure }) => `Monitor ${monitor} could not check its target. ${quoted(failure)}`,
  "monitor-normal": ({ monitor, again }) => `Monitor ${monitor} is normal${again ? " again" : ""}.`,
  "recovery": ({ monitor, taken, first }) =>
    `Recovery for monitor ${monitor}: ` +
    (first ? `running the configured script before the ${STEPS[taken.step]}.` : `${stepText(taken)}.`),
  "recovery-moves": ({ monitor, taken, groups }) =>
    `Recovery for monitor ${monitor}: ${stepText(taken)}, moving ` +
    `${list(groups.map(({ group, to }) => `${group} to ${to}`))}.`,
  "recovery-loops": ({ monitor, times }) =>
    `Recovery for monitor ${monitor} has started ${times} times within an hour. Each time, the monitor passes ` +
    "for a while and then fails again, so recovery starts over and never escalates to its final action. " +
    "The cause is still not fixed.",
  "recovery-script-ended": ({ monitor, before }) => `Monitor ${monitor}: the ${scriptText(before)} succeeded.`,
  "recovery-script-failed": ({ monitor, before, failure }) =>
    `Monitor ${monitor}: the ${scriptText(before)} failed. ${quoted(failure)}`,
  "recovery-shared": ({ monitor, other }) =>
    `Skipped recovery for monitor ${monitor}: monitor "${other}" has already triggered a recovery of the same target.`,
  "recovery-unreachable": ({ monitor, skipped }) =>
    skipped === null
      ? `Skipped recovery for monitor ${monitor}: the group or resource to recover is not active on this server.`
      : `Skipped a recovery step (${STEPS[skipped]}) for monitor "${monitor}": ` +
        "the group or resource to recover is no longer active on this server.",
  "recovery-not-needed": ({ monitor, skipped }) =>
    `Monitor "${monitor}" is normal again, so Baton skipped the recovery step that was due (${STEPS[skipped]}).`,
  "recovery-suspended": ({ monitor, skipped }) =>
    `Monitor "${monitor}" is suspended, so Baton skipped the recovery step that was due (${STEPS[skipped]}).`,
  "recovery-frozen": ({ monitor, group }) => `Skipped recovery for monitor ${monitor}: ${group} is frozen.`,
  "failover-skipped": ({ group, why }) => `Skipped the failover of ${group}: ${clause(why)}.`,

  // Final actions.
  "final-action": ({ action, instead, why }) =>
    instead === undefined
      ? `Taking the final recovery action "${action}": ${clause(why)}.`
      : `Taking the final recovery action "${action}" instead of the configured "${instead}", ` +
        `because no other server is known to be able to take over. The action is needed because ${clause(why)}.`,
  "final-action-suppressed": ({ action, because, why }) =>
    `Baton skipped the final action "${action}": ${clause(because)}. The action was due because ${clause(why)}.`,
  "final-action-withheld": ({ action, why }) =>
    `Baton skipped the final action "${action}" because of --no-power. The action was due because ${clause(why)}.`,
  "power-allowed": () =>
    "This server is below its maxPowerActions limit again, so Baton may again shut it down or reboot it " +
    "as a last resort.",
  "no-power": ({ me }) =>
    `${me} runs with --no-power: shutdowns, reboots and fencing are only logged, not carried out. A group ` +
    "that fails to stop here stays up, so a split brain is possible; " +
    "a failover that requires fencing waits for an operator.",

  // Events of the agent, outside the engine.
  "fence-ready": ({ fence, peer, found }) =>
    `The fence "${fence}" passed its readiness check for powering off ${peer}${foundText(found)}`,
  "fence-unready": ({ fence, peer, status, found }) => {
    const could = {
      warning: `can power off ${peer}, but its readiness check reported a warning`,
      error: `can't power off ${peer}`,
      unknown: `may be unable to power off ${peer}`,
    }[status];
    return `The fence "${fence}" ${could}${foundText(found)}`;
  },
  "preflight-ready": ({ message }) => `${message} again.`,
  "preflight-unready": ({ message }) => `Preflight: ${message}.`,
  "key-changed": ({ accepted, waiting }) => {
    const keys = accepted === 1 ? "one key is" : `${accepted} keys are`;
    const more = `; ${list(waiting)} ${
      waiting.length === 1 ? "does" : "do"
    } not have the new key (the first in the file) yet`;
    return `The cluster key file was changed: ${keys} accepted now${waiting.length === 0 ? "" : more}.`;
  },
  "key-unusable": ({ message }) => withFullStop(`The agent keeps using its previous cluster keys: ${message}`),
  ...ACCESS_MESSAGES,
  ...DRILL_MESSAGES,
  ...REPAIR_MESSAGES,
  ...RECOVERY_MESSAGES,
  ...SERVICE_MESSAGES,
  ...NOTIFY_MESSAGES,
  ...REPLICA_MESSAGES,
  ...DROP_IN_MESSAGES,
  "state-folder-lost": ({ dir, message }) =>
    `The state directory ${dir} is unusable: ${message}. The next time the agent has to save its state ` +
    "(for example, when a group starts or moves), the agent will exit. The groups on this server will then be " +
    "stopped. Move the groups to another server, and repair the directory.",
  "state-folder-back": ({ dir }) => `The state directory ${dir} is usable again.`,
  "history-waits": ({ problem }) =>
    `The history database can't be written: ${historyProblem(problem)}. The agent keeps running, ` +
    "and will write the records later.",
  "history-back": () => "Writes to the history database have resumed.",
  "history-damaged": ({ path }) =>
    `The history database was corrupt. It was moved to ${path}, and a new one was created; ` +
    "the other servers still have their own history.",
  "state-lost": ({ message }) =>
    `The agent can't write its state (${message}). It can't vote without persisting its votes, so it is exiting.`,
  "broken": ({ message, again }) =>
    `${capitalize(message)}; the agent is ${again ? "exiting immediately" : "shutting down gracefully"}.`,
  "check-leftovers": ({ monitor, count, processes }) =>
    `The checks of monitor ${monitor} have left ${count === 1 ? "a process" : `${count} processes`} running: ` +
    `${processes}. Make the check program stop the processes that it starts, or every check will add more.`,
  "file-in-place": ({ digest, generation, by }) =>
    `Configuration ${shortDigest(digest)} (generation ${generation}) is in place. It was applied by ${by}.`,
  "file-fetched": ({ generation, peer }) =>
    `This server had an older cluster.yaml; it has fetched generation ${generation} from ${peer}.`,
  "file-goes-on": ({ digest, changes }) =>
    `The agent reloaded configuration ${shortDigest(digest)} without restarting: ${appliedChangesText(changes)}.`,
  "file-restarts": ({ digest }) => `The agent is restarting with configuration ${shortDigest(digest)}.`,
  "file-changed-by-hand": (facts) => withFullStop(capitalize(configWaitText({ ...facts, kind: "changed-by-hand" }))),
  "file-set-aside": ({ path, kept }) =>
    `${path} had unapplied edits, and was replaced by the cluster's configuration. ` +
    `The edited file is saved as ${kept}.`,
  "file-warning": ({ path, message }) => withFullStop(`${path}: ${message}`),
  "file-not-taken-up": ({ why }) => withFullStop(`The new cluster.yaml can't be applied: ${configWaitText(why)}`),
  "file-rejected": ({ digest, why, before }) =>
    `Configuration ${shortDigest(digest)} failed on this server: ${startFailureText(why)}. ` +
    `The agent has fallen back to the previous configuration, from ${before}.`,
  "change-failed": ({ generation, failure }) =>
    `Configuration generation ${generation} does not work: ${failedChangeText(failure)}.`,
  "not-prepared": ({ name, failure }) =>
    `Failed to initialize the plugin for "${name}" ahead of its first use on this server. ${quoted(failure)}`,
  "mirror-failed": ({ name, failure }) =>
    `The mirror disk "${name}" is not working correctly on this server. ${quoted(failure)}`,
  "mirror-removed": ({ name }) =>
    `The mirror disk "${name}" is no longer configured for this server, so it was stopped. ` +
    "Its data is still on the disk.",
  "mirror-not-removed": ({ name, failure }) =>
    `The mirror disk "${name}" is no longer configured for this server, but Baton failed to stop it. ` +
    quoted(failure),
  "leftovers": ({ group, me, processes }) =>
    `${group} is down on ${me}, but processes that were started for it are still running: ${processes}. ` +
    "If that is not intended, make the stop script stop them.",

  // The state saved by the previous agent.
  "state-unreadable": ({ message, kept }) => `${message}. The file is saved as ${kept}.`,
  "state-missing": ({ path }) =>
    `The state file ${path} is missing, so this server may have forgotten how it voted in recent elections. ` +
    "To avoid voting twice, it must catch up with the other servers before it votes again.",
  "state-elsewhere": ({ me, path, message }) =>
    `${path} ${message}. The file records how the local server (${me}) last voted in each group's election. ` +
    "That record may be outdated, so Baton does not rely on it.",
  "wishes-forgotten": ({ path, names }) =>
    `${path}: the record of operator commands (such as stop or drain) is corrupt for ` +
    `${list(names.map((name) => `"${name}"`))}. The local server ignores that record, ` +
    "and will fetch a copy if another server has one.",

  // Watchdog and dead man's switches.
  "watchdog-not-set": ({ device, message }) => `The timeout of the watchdog ${device} could not be set: ${message}.`,
  "watchdog-unstoppable": ({ device }) =>
    `The watchdog ${device} was loaded with nowayout: once a group has run here, ` +
    "the machine resets whenever the agent is not running, even after its groups have stopped.",
  "watchdog-unused": ({ without, message }) =>
    `${message}. The ${without} ${without === "agent" ? "runs" : "starts"} without the watchdog, ` +
    "because the watchdog is not required.",
  "watchdog-starves": ({ device, resetMs }) =>
    `The agent has stopped feeding the watchdog ${device}, because a group whose lease has expired is not ` +
    `down yet. The machine will reset ${duration(resetMs)} after the watchdog was last fed.`,
  "watchdog-not-fed": ({ device, message }) => `The watchdog ${device} can't be fed: ${message}.`,
  "watchdog-withheld": ({ device }) =>
    `The watchdog ${device} is not used because of --no-power: the machine will not reset if the agent hangs.`,
  ...SWITCH_MESSAGES,
  ...failedStopMessages(clause),

  // Interconnect.
  "traffic-refused": ({ what, why, from, times }) =>
    `Rejected a ${what === "question" ? "request" : what} on the interconnect: ${formatByKind(REFUSALS, why)}` +
    `${from === undefined ? "" : ` (from ${from})`}${repeated(times)}.`,
  "heartbeat-too-large": ({ maxBytes, times }) =>
    `A heartbeat is larger than ${maxBytes} bytes and can't be sent; use fewer groups${repeated(times)}.`,
  "packets-dropped": ({ peer, waiting, times }) =>
    `Dropped packets to ${peer}: ${waiting} packets are already queued for sending${repeated(times)}.`,
  "packet-not-sent": ({ what, address, message, times }) =>
    `A ${what} at ${address} could not be sent: ${message}${repeated(times)}.`,
  "more-trouble": ({ times }) =>
    `Some interconnect errors were not logged, because too many different errors are occurring${repeated(times)}.`,
};

/** Returns the message for a journal entry. */
export function messageOf(reason: Reason): string {
  return formatByKind(MESSAGES, reason);
}

/** Describes why the history can't be written, without the full stop. */
export function historyProblem({ kind, message }: HistoryTrouble): string {
  switch (kind) {
    case "full":
      return "its disk is full";
    case "slow":
      return "its disk is not responding in time";
    case "no-thread":
      return `its writer thread is not running: ${message}`;
    default:
      return message;
  }
}

/** Returns the reason that an operator gave, as the end of a sentence. */
function because(reason: string | null): string {
  return reason === null ? "" : `: ${reason}`;
}

/** Formats a failure, in brackets with its numeric code if it has one. */
function failureText(failure: ReportedFailure): string {
  return failure.code === undefined ? failure.message : quoted(failure);
}

/** Formats the result of a check, in brackets with its numeric code if it has one. */
function foundText(found: ReportedFailure): string {
  return found.code === undefined ? `: ${found.message}.` : `. ${quoted(found)}`;
}

/** Returns the short form of a configuration's digest. */
function shortDigest(digest: string): string {
  return digest.slice(0, 12);
}

/** Returns how often an event has occurred since it was last logged; empty if only once. */
function repeated(times: number): string {
  return times > 1 ? `; ${times} times since this was last logged` : "";
}

function named(name: string | undefined): string {
  return name === undefined ? "" : `${name} `;
}

/** `before`: the step that the script precedes; null if the script itself is the step. */
function scriptText(before: keyof typeof STEPS | null): string {
  return before === null ? "recovery script" : `script before the ${STEPS[before]}`;
}
