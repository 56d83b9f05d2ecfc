/**
 * Makes sentences of the lines of the journal.
 *
 * @module
 */
import { duration, exactly, measured } from "../base/durations.ts";
import type { Reason } from "../cluster/reasons.ts";
import type { DrillHappenings, DrillHow, DrillResult } from "../cluster/reasons/drill.ts";
import type { Credentials, Happenings, HistoryTrouble, Refusals } from "../cluster/reasons/happening.ts";
import type { Said } from "../cluster/reasons/kinds.ts";
import type { NotifyHappenings } from "../cluster/reasons/notify.ts";
import type { OperatorWording } from "../operations/operation.ts";
import { OPERATIONS } from "../operations/table.ts";
import { failedStopSentences } from "./failed_stop.ts";
import { fileWaitText, startFailureText, takenUpText } from "./file.ts";
import { pauseSentences } from "./pause.ts";
import { REPAIR_SENTENCES } from "./repair.ts";
import { RECOVERY_SENTENCES } from "./recovery.ts";
import { SERVICE_SENTENCES } from "./service.ts";
import { SWITCH_SENTENCES } from "./switch.ts";
import { carriersText, clause, comingText, predicate, STEPS, stepText, voters } from "./why.ts";
import { capital, list, quoted, sentence, worded, type Wording } from "./words.ts";
import { RESTART_SENTENCES } from "./restart.ts";

/** The sentences about receivers of notifications. */
const NOTIFY_SENTENCES: Wording<NotifyHappenings> = {
  ...REPAIR_SENTENCES,
  ...RECOVERY_SENTENCES,
  ...SERVICE_SENTENCES,
  "receiver-fails": ({ receiver, message }) =>
    `A notification has not reached ${receiver}, and Baton goes on trying. ${message}`,
  "receiver-works": ({ receiver }) => `Notifications reach ${receiver} again.`,
  "notifications-forgotten": ({ path, message }) =>
    `${path} can't be used, so notifications that the agent before had not sent yet are lost. ${message}`,
};

type Kinds = "drop-in-killed" | "drop-ins-killed" | "drop-in-apart" | "drop-in-renewed" | "drop-in-outdated";

/** The sentences about the processes of drop-ins. */
const DROP_IN_SENTENCES: Wording<Pick<Happenings, Kinds>> = {
  "drop-in-killed": ({ dropIn, message }) => sentence(`The process of the drop-in ${dropIn} was killed: ${message}`),
  "drop-ins-killed": ({ count, suspects, message }) =>
    `The process of ${count} drop-ins was killed: ${message}. The cause is one of ${
      few(suspects)
    }, which get separate ` +
    "processes now.",
  "drop-in-apart": ({ dropIn, message }) => sentence(`The drop-in ${dropIn} now has a process of its own: ${message}`),
  "drop-in-renewed": ({ dropIn }) => `The new version of the drop-in ${dropIn} is in use now.`,
  "drop-in-outdated": ({ dropIn, message }) =>
    sentence(`The new version of the drop-in ${dropIn} can't be used, and the old one stays in use: ${message}`),
};

function few(names: readonly string[]): string {
  return names.length <= 4 ? names.join(", ") : `${names.slice(0, 3).join(", ")} and ${names.length - 3} more`;
}

/** The effect of a drill on `carrier`, as the end of a sentence. */
const DEEDS: Readonly<Record<DrillHow, (carrier: string, forMs: number | null) => string>> = {
  move: (carrier) => `it moves away from ${carrier}`,
  agent: (carrier) => `the agent on ${carrier} is killed`,
  isolation: (carrier, forMs) => `${carrier} is isolated for ${measured(forMs ?? 0)}`,
  power: (carrier) => `the fence stops ${carrier}`,
};

/** The sentences about drills. */
const DRILL_SENTENCES: Wording<DrillHappenings> = {
  "drill": ({ group, by, how, carrier, forMs }) => `${by} begins a drill of ${group}: ${DEEDS[how](carrier, forMs)}.`,
  "drill-ended": (result) => {
    const { group, by, outageMs, promisedMs, limitMs } = result;
    const passed = outageMs !== null && outageMs <= limitMs;
    const limit = limitMs < promisedMs ? "--max-outage allowed" : "baton check promises";
    return `The drill of ${group} by ${by} has ${passed ? "" : "not "}passed: ${outageText(result)}, and ${limit} an ` +
      `outage of at most ${duration(limitMs)}.`;
  },
  "isolation-ended": ({ me }) => `${me} is not isolated any more.`,
};

function outageText({ probed, outageMs }: DrillResult): string {
  if (outageMs === null) {
    return probed ? "the probe was still not served" : "it is not known for how long clients were without it";
  }
  if (outageMs <= 0) return `${probed ? "the probe was" : "clients were"} served all the time`;
  return probed
    ? `the probe was not served for ${exactly(outageMs)}`
    : `clients were without it for ${exactly(outageMs)}`;
}

/** The sentences about mirrored data. */
const COPY_SENTENCES: Wording<
  Pick<Happenings, "data-current" | "goes-on-without">
> = {
  "data-current": ({ group, current }) =>
    current.length === 1
      ? `Only the copy of ${current[0]} has all data of ${group} from now on.`
      : `The copies of ${list(current)} have all data of ${group}.`,
  "goes-on-without": ({ group, without, votes }) =>
    `${group} goes on writing without the copy of ${list(without)}, and ${list(voters(votes))} ${
      votes.length === 1 ? "remembers" : "remember"
    } that it is older.`,
};

const TOKENS: Readonly<Record<Credentials, string>> = {
  own: "the token of this server",
  view: "the token `view`",
  operate: "the token `operate`",
  none: "no token",
  wrong: "a wrong token",
  blocked: "a token that was not looked at",
};

/** The sentences about requests to the API. */
const ACCESS_SENTENCES: Wording<
  Pick<Happenings, "operation" | "operation-denied" | "tokens-refused" | "access-unusable">
> = {
  "operation": ({ operation, by, from, token, asked, refused }) => {
    const fields = Object.entries(asked).map(([name, value]) => `${name} ${value}`);
    const what = `${by} at ${from} has requested the operation ${operation}${
      fields.length > 0 ? ` (${fields.join(", ")})` : ""
    }${token === undefined ? "" : ` with ${TOKENS[token]}`}`;
    return refused === null ? `${what}.` : sentence(`${what}, which was refused: ${refused}`);
  },
  "operation-denied": ({ operation, from, token, unrecorded }) =>
    `Somebody at ${from} has requested the operation ${operation} with ${TOKENS[token]}, which was refused.` +
    (unrecorded === 0 ? "" : ` ${unrecorded} refused requests before it are not in the journal.`),
  "tokens-refused": ({ from, count, forMs }) =>
    `More than ${count} wrong tokens have come from ${from} within a minute. Its requests with a token are refused for ` +
    `${duration(forMs)}.`,
  "access-unusable": ({ message }) =>
    sentence(`The API goes on with the tokens and the certificate that it has: ${message}`),
};

const REFUSALS: Wording<Refusals> = {
  "other-version": () => "it is not of this version of Baton",
  "no-key": () => "its sender does not have the key of this cluster, or it is meant for another server",
  "unreadable": ({ message }) => message,
  "not-sealed": () => "it is not what its sender has sealed",
  "no-peer": ({ peer }) => `${peer} is not a server of cluster.yaml here`,
  "no-peer-address": () => "no server has its address",
  "other-sender": ({ peer }) => `it comes from ${peer}, and names another server as its sender`,
  "second-sender": ({ peer }) => `${peer} has another address in cluster.yaml, so a second server has its name`,
};

const SENTENCES: Wording<Happenings> = {
  ...Object.assign({}, ...Object.values(OPERATIONS).map(({ journal }) => journal)) as OperatorWording,

  // Servers.
  "started": ({ me, remembers }) => `${me} starts${remembers ? "" : " without memory of earlier votes"}.`,
  "peer-heard": ({ peer, again }) => `${peer} is heard${again ? " again" : ""}.`,
  "peer-understood": ({ peer }) => `${peer} is understood.`,
  "peer-silent": ({ peer, forMs }) => `${peer} has been silent for ${measured(forMs)} and counts as down.`,
  "peer-left": ({ peer, frozen, restarts }) =>
    restarts
      ? `The agent of ${peer} is restarting; its groups keep running.`
      : `${peer} has left in order; ${
        frozen === undefined
          ? "all its groups are down"
          : `${list(frozen)} ${frozen.length === 1 ? "runs" : "run"} on there`
      }.`,
  "peer-unclear": ({ peer, unclear }) => `${peer} is there, but is not understood. ${quoted(unclear)}`,
  "peer-impossible": ({ peer, me }) =>
    `A heartbeat of ${peer} is refused: it acknowledges one of ${me} that was not sent yet.`,
  "suspended": ({ forMs }) => `The machine was suspended for ${measured(forMs)}.`,

  // Votes.
  "votes-same": ({ peer }) => `${peer} counts the same votes as this server again.`,
  "votes-differ": ({ peer, surplus, missing, counted }) => {
    const differences = [
      ...(surplus.length > 0 ? [`it also counts ${list(surplus)}`] : []),
      ...(missing.length > 0 ? [`it does not count ${list(missing)}`] : []),
    ].join(", and ");
    return `${peer} has another cluster.yaml: ${differences}.` +
      (counted ? "" : " Its votes do not count here, because a file may change one vote at a time.");
  },
  "peer-late": ({ me, peer, tookMs, detectionMs }) =>
    `${peer} answers late (${measured(tookMs)}), so ${me} takes over only after ${measured(detectionMs)} of silence.`,
  "times-fit": ({ peer, detectionMs }) =>
    `The votes of ${peer} count again: it waits ${measured(detectionMs)} for a silent server.`,
  "times-too-short": ({ me, peer, detectionMs, neededMs }) =>
    `${peer} has other times in its cluster.yaml: it gives up a silent server after ${
      measured(detectionMs)
    }, and ${me} ` +
    `needs ${measured(neededMs)} or more. The votes of ${peer} do not count here.`,
  "tie-breaker-reached": ({ name, again, message }) =>
    sentence(`The tie-breaker ${named(name)}is reached${again ? " again" : ""}: ${message}`),
  "tie-breaker-lost": ({ name, failure }) =>
    sentence(`The tie-breaker ${named(name)}is not reached: ${failureText(failure)}`),
  "witness-reached": ({ again }) => `The witness is reached${again ? " again" : ""}.`,
  "witness-lost": ({ failure }) => sentence(`The witness is not reached: ${failureText(failure)}`),
  "disk-slow": ({ me, is, limitMs }) =>
    `${me} ${predicate(is)} (limit ${
      measured(limitMs)
    }). Its answers to claims are late by as much, so a group goes to ` +
    "another server where one can carry it.",
  "disk-well": ({ me, tookMs }) => `The disk of ${me} is well again: a write took ${measured(tookMs)}.`,
  "granted": ({ peer, group, epoch }) => `${peer} asked for ${group} with epoch ${epoch}: yes.`,
  "refused": ({ peer, group, asked, why }) => `${peer} asked for ${group} with epoch ${asked}: no, ${clause(why)}.`,
  "vote-given": ({ me, to }) => `${me} gives its vote to ${to}, because the others would be no majority without it.`,
  "vote-given-forgotten": ({ me, to }) =>
    `${me} has lost the memory of giving its vote to ${to}. It asks for it, and has no vote until then.`,
  "vote-given-unconfirmed": ({ me, to }) => `${to} did not confirm that it holds the vote of ${me}.`,
  "vote-kept": ({ me, unheard }) =>
    `${me} keeps its vote, though the others need it: it started without memory, and has not heard ${
      list(unheard)
    } since.`,
  "vote-held": ({ me, votes }) => `${me} now also votes for ${list(votes)}.`,
  "vote-not-taken": ({ me, peer, group }) =>
    `${me} does not take the vote of ${peer} yet: the two have promised ${group} to different servers.`,
  "vote-returned": ({ to, peer }) => `${to} ${peer ? "is back and " : ""}votes for itself again.`,

  // Fences.
  "fencing": ({ me, peer, why }) => `${me} stops ${peer}: ${clause(why)}.`,
  "fencing-withheld": ({ me, peer, why }) => `Not done because of --no-power: ${me} stops ${peer}: ${clause(why)}.`,
  "fence-confirmed": ({ peer, message }) => sentence(`${peer} is off for certain: ${message}`),
  "terminated": ({ peer, instance }) => `${peer} is off for certain: ${instance} is terminated.`,
  "fence-confirmed-by": ({ peer, by }) => `${by} says that ${peer} is off, and this server relies on it.`,
  "fence-unconfirmed": ({ peer, failure }) => `${peer} could not be stopped for certain. ${quoted(failure)}`,

  // Groups.
  "swept": ({ group }) => `An earlier agent has left nothing of ${group}.`,
  "preexisting-found": ({ group, me }) =>
    `The service of ${group} already runs on ${me}. It keeps running until all servers have joined.`,
  "preexisting-adopted": ({ group, me }) => `${me} adopts the running service of ${group} without a restart.`,
  "preexisting-stopped": ({ group, me }) =>
    `The service of ${group} is stopped on ${me}: it may run on only one server, and ${me} is not the chosen one.`,
  "sweep-failed": ({ group, failure, blocked }) =>
    blocked
      ? `The stop of ${group} still fails, and is repeated. ${quoted(failure)}`
      : `What an earlier agent left of ${group} can't be removed. ${quoted(failure)}`,
  "claim": ({ me, group, epoch, why }) => `${me} claims ${group} with epoch ${epoch}: ${clause(why)}.`,
  "claim-lost": ({ group, epoch, why }) => `The claim of ${group} with epoch ${epoch} is withdrawn: ${clause(why)}.`,
  "won": ({ me, group, epoch, why, votes, total }) =>
    `${me} takes ${group} with epoch ${epoch}: ${clause(why)}; votes: ${
      list(voters(votes))
    }, ${votes.length} of ${total}.`,
  "epoch-raised": ({ me, group, epoch, peer }) =>
    `${me} goes on with ${group} under epoch ${epoch}, because ${peer} remembers an epoch of its own.`,
  "activated": ({ resource }) => `${resource} is active.`,
  "activation-failed": ({ resource, failure, next, tries }) =>
    `Failed to start the resource ${resource}. ${quoted(failure)}` +
    (next === undefined ? "" : ` Try ${next} of ${tries} follows.`),
  "left-out": ({ group, resource }) => `${group} goes on without ${resource}, which failed to start.`,
  "online": ({ group, tookMs }) => `${group} is online after ${measured(tookMs)}.`,
  "online-without": ({ group, without }) => `${group} stays online without ${list(without)}.`,
  "deactivating": ({ group, again, why }) =>
    sentence(`${group} goes down${again ? " and up again" : ""}: ${clause(why)}`),
  "deactivated": ({ resource }) => `${resource} is down.`,
  "deactivation-failed": ({ resource, failure, again }) =>
    `Failed to stop the resource ${resource}. ${quoted(failure)}${again ? " It is tried again." : ""}`,
  "released": ({ group }) => `${group} is released.`,
  "lease-lost": ({ group, why, pauses }) => `${pauses ? "Pausing" : "Emergency stop of"} ${group}: ${clause(why)}.`,
  ...pauseSentences(clause),
  ...RESTART_SENTENCES,
  "emergency-stopped": ({ group }) => `Everything of ${group} is down.`,
  "emergency-stop-failed": ({ group, why, again }) =>
    `The emergency stop of ${group} has failed: ${clause(why)}${again === undefined ? "" : `; ${clause(again)}`}.`,
  "emergency-stop-withheld": ({ group, why, again }) =>
    `The emergency stop of ${group} has failed: ${clause(why)}; ${clause(again)}.`,
  "dual-active": ({ group, carriers, stops }) =>
    `Two servers carry ${group}, ${carriersText(carriers)}. ${stops === null ? "Both stop" : `${stops} stops`} it.`,
  "start-wait": ({ group, wait, withinMs, starts }) => {
    const missing = wait.kind === "starts-after" ? `${wait.group}, which ${comingText(wait.on)}` : clause(wait);
    return `${group} has waited ${measured(withinMs)} for ${missing}. ` +
      (starts ? "It starts anyway." : "It stays down; start it by hand.");
  },
  "stop-wait": ({ group, after }) => `${group} waits until ${list(after)} ${after.length === 1 ? "is" : "are"} down.`,
  "stop-wait-over": ({ group, after, withinMs }) =>
    `${group} has waited ${measured(withinMs)} for ${list(after)} to stop, and stops anyway.`,
  "move-waits": ({ group, to, is }) =>
    `${group} does not move to ${to}, which ${is === null ? "can't carry it" : predicate(is)}.`,
  "intents-ended": (facts) => clause({ kind: "intents-ended", ...facts }),
  "removed-from-file": ({ me, generation }) =>
    `${me} was removed from the cluster with generation ${generation} of the file, says the witness. It starts no group.`,
  "stamp-void": ({ generation }) =>
    `No server has generation ${generation} of the file, which the witness names. It does not count.`,
  "handed-over": ({ group }) => `${group} runs nowhere as the former file had it. Its resources may start elsewhere.`,
  "retimed": ({ group, leaseMs, stopMs }) =>
    `${group} goes on with a lease of ${measured(leaseMs)} and ${measured(stopMs)} to stop.`,
  "not-retimed": ({ group, failure }) => `${group} can't get its new times yet: ${failure.message}.`,
  "timing-changed": ({ generation }) => `All servers use the timing of generation ${generation}.`,
  "replacement-waits": ({ peer }) =>
    `A new machine has the name ${peer}. It has no vote until the old one is proven gone.`,
  "replaced": ({ peer }) => `${peer} runs on a new machine.`,
  "version-raised": ({ version, by }) =>
    `${by} raises the cluster to version ${version}: no server can go back to an earlier release.`,
  "emergency-stop-relaxed": ({ group }) =>
    `A majority confirms that no other server has ${group}, so it gets the time of an ordinary stop.`,
  "emergency-stop-resumed": ({ group, why }) =>
    `Emergency stop of ${group}, because another server waits for it: ${clause(why)}.`,
  "group-yielded": ({ group, me, is }) => `${group} stops at once, because ${me} ${predicate(is)}.`,
  "drain-moves": ({ group, drained, to }) =>
    to === null
      ? `${group} stops on ${drained}, which is drained by force, and no other server can take it.`
      : `${group} goes to ${to}, because ${drained} is drained.`,
  "drain-waits": ({ group, drained, why }) =>
    `${group} stays on ${drained} for now, although that is drained: ${clause(why)}.`,
  "failback": ({ group, to }) => `${group} goes back to ${to}, which is well again.`,
  "leaving": ({ me, why }) => sentence(`${me} leaves in order: ${clause(why)}`),
  "left": ({ me, why }) => sentence(`${me} has left: ${clause(why)}`),
  "left-at-once": ({ me, why }) => sentence(`${me} ends, but not in order: ${clause(why)}`),

  // Freezes.
  "freeze-refused": ({ group, why }) => `${group} can't be frozen: ${clause(why)}.`,
  "frozen": ({ group, me }) =>
    `${group} is frozen on ${me}: it stays there whatever happens, and the agent may be stopped.`,
  "adopted": ({ group }) => `${group} is frozen and runs; the agent goes on with it.`,
  "adoption-waits": ({ group, resource, failure }) =>
    `${group} is frozen and left as it is, but the agent can't see whether ${resource} runs. ${quoted(failure)}`,
  "not-adopted": ({ group, failure, thawed }) =>
    `${group} was frozen here, but does not run as it did, so what is left of it is removed. ${quoted(failure)} ` +
    (thawed ? "It is thawed, so it starts again." : `It stays down until somebody types: baton thaw ${group}`),
  "not-guarded": ({ group, failure }) =>
    `${group} stays frozen, because its dead man's switch can't be armed. ${quoted(failure)}`,
  "freeze-not-noted": ({ group, message }) =>
    `The agent can't note what runs of ${group} while it is frozen (${message}). Do not change its resources in ` +
    "cluster.yaml before it is thawed: the next agent would not notice.",
  "thawed": ({ group, me }) => `${group} is not frozen on ${me} any more.`,
  "pin-ended": ({ group, peer, by }) =>
    sentence(`${by} says that ${peer} is off, so ${group} is not frozen there any more`),

  // Monitors.
  "monitor-forced": ({ monitor, by }) => `${by} makes ${monitor} fail, until that is cleared.`,
  "monitor-released": ({ monitor, by }) => `${by} ends the forced failure of ${monitor}.`,
  "monitor-suspended": ({ monitor, by, reason, forMs }) =>
    `${by} suspends ${monitor}${forMs === null ? "" : ` for ${measured(forMs)}`}${because(reason)}.`,
  "monitor-resumed": ({ monitor, by }) =>
    by === null ? `${monitor} runs again: the time of its suspension is over.` : `${by} resumes ${monitor}.`,
  "monitor-slow": ({ monitor, tookMs, ofMs }) =>
    `Monitor ${monitor} is slow: the check took ${measured(tookMs)} of ${measured(ofMs)} (${
      Math.round(100 * tookMs / ofMs)
    } %).`,
  "monitor-failed": ({ monitor, failure, failures, of }) =>
    `Monitor ${monitor} failed ${
      failures === 1 ? "once" : `${failures} times in a row`
    }; after ${of} failures in a row ` +
    `it is in error. ${quoted(failure)}`,
  "monitor-not-yet": ({ monitor, failure, leftMs }) =>
    `Monitor ${monitor} does not pass yet; the start has ${measured(leftMs)} more. ${quoted(failure)}`,
  "grace-over": ({ monitor, withinMs }) =>
    `Monitor ${monitor} has not passed within ${measured(withinMs)} after the start. If the service needs longer, ` +
    "raise activation.timeout of its resource.",
  "monitor-error": ({ monitor, failure }) => `Monitor ${monitor} detected an error. ${quoted(failure)}`,
  "monitor-warning": ({ monitor, failure }) => `Monitor ${monitor} is in the warning status. ${quoted(failure)}`,
  "monitor-unknown": ({ monitor, failure }) => `Monitor ${monitor} could not check its target. ${quoted(failure)}`,
  "monitor-normal": ({ monitor, again }) => `Monitor ${monitor} is normal${again ? " again" : ""}.`,
  "recovery": ({ monitor, taken, first }) =>
    `Recovery of ${monitor}: ${first ? "first the script before the " : ""}${stepText(taken)}.`,
  "recovery-moves": ({ monitor, taken, groups }) =>
    `Recovery of ${monitor}: ${stepText(taken)}, ${list(groups.map(({ group, to }) => `${group} to ${to}`))}.`,
  "recovery-loops": ({ monitor, times }) =>
    `The recovery of ${monitor} has begun ${times} times within an hour. Each time the monitor is normal for a while, so ` +
    "nothing is mended and the final action is never reached.",
  "recovery-script-ended": ({ monitor, before }) => `The ${scriptText(before)} of ${monitor} has succeeded.`,
  "recovery-script-failed": ({ monitor, before, failure }) =>
    `The ${scriptText(before)} of ${monitor} failed. ${quoted(failure)}`,
  "recovery-shared": ({ monitor, other }) =>
    `No recovery of ${monitor}: the recovery of ${other} for the same target is in progress.`,
  "recovery-unreachable": ({ monitor, skipped }) =>
    skipped === null
      ? `No recovery of ${monitor}: its target is not active here.`
      : `No ${STEPS[skipped]} for ${monitor}: its target is not active here any more.`,
  "recovery-not-needed": ({ monitor, skipped }) => `No ${STEPS[skipped]} for ${monitor}: it is normal again.`,
  "recovery-suspended": ({ monitor, skipped }) => `No ${STEPS[skipped]} for ${monitor}: it is suspended.`,
  "recovery-frozen": ({ monitor, group }) => `No recovery of ${monitor} while ${group} is frozen.`,
  "failover-skipped": ({ group, why, taken }) => `No failover of ${group} (${stepText(taken)}): ${clause(why)}.`,

  // Final actions.
  "final-action": ({ action, instead, why }) =>
    instead === undefined
      ? `Final action ${action}: ${clause(why)}.`
      : `Final action ${action} instead of ${instead}, because no other server is known that could take over: ${
        clause(why)
      }.`,
  "final-action-suppressed": ({ action, because, why }) =>
    `The final action ${action} is not carried out: ${clause(because)}. It was due because ${clause(why)}.`,
  "final-action-withheld": ({ action, why }) =>
    `Not done because of --no-power: final action ${action}: ${clause(why)}.`,
  "power-allowed": () => "Final actions may shut down and reboot this server again.",
  "no-power": ({ me }) =>
    `${me} runs with --no-power: it does not carry out final actions and fences that end a machine, and only logs them. A ` +
    "group that does not stop here stays up, so two servers may carry it; a failover that waits for a fence waits for an " +
    "operator.",

  // The agent around the engine.
  "fence-ready": ({ fence, peer, found }) => `The fence ${fence} could stop ${peer}${foundText(found)}`,
  "fence-unready": ({ fence, peer, status, found }) => {
    const could = {
      warning: `could stop ${peer}, with a warning`,
      error: `can't stop ${peer}`,
      unknown: `may be unable to stop ${peer}`,
    }[status];
    return `The fence ${fence} ${could}${foundText(found)}`;
  },
  "preflight-ready": ({ message }) => `${message} again.`,
  "preflight-unready": ({ message }) => `Preflight: ${message}.`,
  "key-changed": ({ accepted, waiting }) => {
    const keys = accepted === 1 ? "one key is" : `${accepted} keys are`;
    const more = `; ${list(waiting)} ${waiting.length === 1 ? "does" : "do"} not have the first one yet`;
    return `The key file was changed: ${keys} accepted now${waiting.length === 0 ? "" : more}.`;
  },
  "key-unusable": ({ message }) => sentence(`The agent goes on with the keys that it has: ${message}`),
  ...ACCESS_SENTENCES,
  ...DRILL_SENTENCES,
  ...NOTIFY_SENTENCES,
  ...COPY_SENTENCES,
  ...DROP_IN_SENTENCES,
  "state-folder-lost": ({ dir, message }) =>
    `The state folder ${dir} is not well: ${message}. This server ends when it can't remember its next vote, and its ` +
    "groups then go down here: move them away and repair it.",
  "state-folder-back": ({ dir }) => `The state folder ${dir} can be used again.`,
  "history-waits": ({ problem }) =>
    `The history is not written now: ${historyProblem(problem)}. The agent goes on, and writes it later.`,
  "history-back": () => "The history is written again.",
  "history-damaged": ({ path }) =>
    `The file of the history was damaged. It is now ${path}, and a new one has begun; the other servers still have their ` +
    "own.",
  "state-lost": ({ message }) =>
    `The state can't be written (${message}). Without memory there is no vote, so the agent ends.`,
  "broken": ({ message, again }) => `${capital(message)}; the agent ${again ? "ends at once" : "leaves in order"}.`,
  "check-leftovers": ({ monitor, count, processes }) =>
    `The checks of ${monitor} have left ${
      count === 1 ? "a process" : `${count} processes`
    } behind: ${processes}. Let ` +
    "its program end what it starts, or every check adds more.",
  "file-in-place": ({ digest, generation, by }) =>
    `The file ${short(digest)}, generation ${generation}, is in place, by ${by}.`,
  "file-fetched": ({ generation, peer }) =>
    `This server had an older cluster.yaml; it has fetched generation ${generation} from ${peer}.`,
  "file-goes-on": ({ digest, changes }) => `The agent goes on with the file ${short(digest)}: ${takenUpText(changes)}.`,
  "file-restarts": ({ digest }) => `The agent starts again with the file ${short(digest)}.`,
  "file-changed-by-hand": (facts) => sentence(capital(fileWaitText({ ...facts, kind: "changed-by-hand" }))),
  "file-set-aside": ({ path, kept }) => `${path} had edits that are not in use, and was replaced. They are in ${kept}.`,
  "file-warning": ({ path, message }) => sentence(`${path}: ${message}`),
  "file-not-taken-up": ({ why }) => sentence(`The new cluster.yaml can't be taken up: ${fileWaitText(why)}`),
  "file-rejected": ({ digest, why, before }) =>
    `No agent can start here with the file ${short(digest)}: ${startFailureText(why)}. This one goes on with the ` +
    `previous one, from ${before}.`,
  "not-prepared": ({ name, failure }) => `${name} can't be prepared on this server. ${quoted(failure)}`,
  "mirror-failed": ({ name, failure }) => `The mirror ${name} does not work as it should here. ${quoted(failure)}`,
  "mirror-removed": ({ name }) =>
    `cluster.yaml has no mirror ${name} on this server any more, so it was taken down. Its data is still on the disk.`,
  "mirror-not-removed": ({ name, failure }) =>
    `cluster.yaml has no mirror ${name} here any more, but it still runs. ${quoted(failure)}`,
  "leftovers": ({ group, me, processes }) =>
    `${group} is down on ${me}, but what was started for it still runs: ${processes}. If it should not, let the stop ` +
    "script end it.",

  // The memory of the agent before.
  "state-unreadable": ({ message, kept }) => `${message}. It is kept as ${kept}.`,
  "state-missing": ({ path }) => `${path} is missing. It may have had a later state.`,
  "state-elsewhere": ({ me, path, message }) =>
    `${path} ${message}. It may be older than the latest vote of ${me}, so it counts as no memory.`,
  "wishes-forgotten": ({ path, names }) =>
    `${path}: the requests of operators for ${list(names)} are damaged, so this server ignores them. If the other ` +
    "servers have them, it gets them from there.",

  // Watchdog and dead man's switches.
  "watchdog-not-set": ({ device, message }) => `The timeout of the watchdog ${device} could not be set: ${message}.`,
  "watchdog-unstoppable": ({ device }) =>
    `The watchdog ${device} was loaded with nowayout: once a group was up here, only a running agent keeps this machine ` +
    "from a reset, also after its groups are down.",
  "watchdog-unused": ({ without, message }) =>
    `${message}. The ${without} ${without === "agent" ? "runs" : "starts"} without it, because it is not required.`,
  "watchdog-starves": ({ device, resetMs }) =>
    `The watchdog ${device} is not fed any more, because a group without a lease is not down yet. The machine is reset ` +
    `${duration(resetMs)} after it was fed last.`,
  "watchdog-not-fed": ({ device, message }) => `The watchdog ${device} can't be fed: ${message}.`,
  "watchdog-withheld": ({ device }) =>
    `The watchdog ${device} is left alone because of --no-power: an agent that hangs resets nothing.`,
  ...SWITCH_SENTENCES,
  ...failedStopSentences(clause),

  // Interconnect.
  "traffic-refused": ({ what, why, from, times }) =>
    `A ${what} on the interconnect was refused: ${worded(REFUSALS, why)}${from === undefined ? "" : ` (from ${from})`}${
      repeated(times)
    }.`,
  "heartbeat-too-large": ({ maxBytes, times }) =>
    `A heartbeat is larger than ${maxBytes} bytes and can't be sent; use fewer groups${repeated(times)}.`,
  "packets-dropped": ({ peer, waiting, times }) =>
    `Packets to ${peer} were dropped: ${waiting} of them wait for the network already${repeated(times)}.`,
  "packet-not-sent": ({ what, address, message, times }) =>
    `A ${what} at ${address} could not be sent: ${message}${repeated(times)}.`,
  "more-trouble": ({ times }) => `Other things were refused on the interconnect${repeated(times)}.`,
};

/** Returns a line of the journal as a sentence. */
export function sentenceOf(reason: Reason): string {
  return worded(SENTENCES, reason);
}

/** Describes why the history is not written, without the full stop. */
export function historyProblem({ kind, message }: HistoryTrouble): string {
  switch (kind) {
    case "full":
      return "its disk is full";
    case "slow":
      return "its disk does not answer in time";
    case "no-thread":
      return `its thread does not run: ${message}`;
    default:
      return message;
  }
}

/** Returns the reason that an operator gave, as the end of a sentence. */
function because(reason: string | null): string {
  return reason === null ? "" : `: ${reason}`;
}

/** Returns a failure in brackets, with its number if it has one. */
function failureText(failure: Said): string {
  return failure.code === undefined ? failure.message : quoted(failure);
}

/** Returns the result of a check, with its number in brackets if it has one. */
function foundText(found: Said): string {
  return found.code === undefined ? `: ${found.message}.` : `. ${quoted(found)}`;
}

/** Returns the digest of a file in its short form. */
function short(digest: string): string {
  return digest.slice(0, 12);
}

/** Returns how often something has happened since the last line about it, unless it was once. */
function repeated(times: number): string {
  return times > 1 ? `; ${times} times since the last line about it` : "";
}

function named(name: string | undefined): string {
  return name === undefined ? "" : `${name} `;
}

/** `before`: the step that the script precedes; null if the script itself is the step. */
function scriptText(before: keyof typeof STEPS | null): string {
  return before === null ? "recovery script" : `script before the ${STEPS[before]}`;
}
