/**
 * The texts of reasons, from which sentences are made. Each is a clause without its full stop. If a reason contains
 * another, its text contains the other's.
 *
 * @module
 */
import type {
  Asker,
  Askers,
  Carrier,
  Condition,
  Conditions,
  FenceWait,
  Step,
  Unclear,
  Why,
  Whys,
} from "../cluster/reasons/why.ts";
import type { CopyState } from "../cluster/copies/copy.ts";
import { ago, measured } from "../base/durations.ts";
import { FAILED_STOP_CLAUSES } from "./failed_stop.ts";
import { obstacleRemedy, obstacleText } from "./obstacle.ts";
import { PAUSE_CLAUSES } from "./pause.ts";
import { list, quoted, worded, type Wording } from "./words.ts";
import { RESTART_CLAUSES } from "./restart.ts";

const CLAUSES: Wording<Whys> = {
  // The reasons for which a group is where it is, or leaves.
  "agent-started": () => "the agent has just started",
  "never-active": () => "nothing of it has been active since the agent started",
  "sweep-failed": ({ group, failure, blocked }) =>
    blocked
      ? `the stop of ${group} still fails ${quoted(failure)}`
      : `what an earlier agent left of ${group} can't be removed ${quoted(failure)}`,
  "chosen": ({ placement, before }) => clause(placement) + (before === null ? "" : `; ${clause(before)}`),
  "start-failed": ({ resource, failure }) => `the resource ${resource} failed to start ${quoted(failure)}`,
  "stop-failed": ({ resource, failure }) => `the resource ${resource} failed to stop ${quoted(failure)}`,
  "left-over": ({ group, failure }) => `something of ${group} is still up ${quoted(failure)}`,
  "stop-timeout": ({ group, withinMs }) => `${group} did not stop within ${measured(withinMs)}`,
  "stop-again": ({ failure, again }) => `${clause(failure)}; ${clause(again)}`,
  "stopped": ({ by }) => `${asker(by)} stopped it`,
  "moved": ({ by, to }) => `${asker(by)} moved it to ${to}`,
  "asked-again": ({ by }) => `${asker(by)} asked again`,
  "asked-to-leave": ({ by }) => `${by} asked for it`,
  "leaves": ({ server }) => `${server} leaves`,
  "monitor-error": ({ monitor, failure, step }) =>
    `monitor ${monitor} is in error ${quoted(failure)}${step === undefined ? "" : `, ${stepText(step)}`}`,
  "lease-ended": ({ group, why }) => `the lease of ${group} has ended: ${clause(why)}`,
  ...PAUSE_CLAUSES,
  ...RESTART_CLAUSES,
  ...FAILED_STOP_CLAUSES,
  "switch-fired": () => "the dead man's switch has fired",
  "stood-still": ({ forMs }) => `nothing ran on this server for ${measured(forMs)}`,
  "suspended": ({ forMs }) => `the machine was suspended for ${measured(forMs)}`,
  "dual-active": ({ carriers }) => `two servers carried it, ${carriersText(carriers)}`,

  // The reasons that have to do with a freeze.
  "frozen": ({ group, server }) => `${group} is frozen on ${server}, and no other server gets it`,
  "adopted": () => "the group is frozen, and the agent has found it running",
  "not-adopted": ({ failure }) => `the group was frozen, and does not run as it did ${quoted(failure)}`,
  "adoption-waits": ({ group, thawed }) =>
    `the agent looks whether all of ${group} still runs${
      thawed ? "; if nothing can tell, it starts the group again" : ""
    }`,
  "freeze-waits": ({ group, votes, needed, alone }) =>
    `the freeze of ${group} needs ${needed} votes that remember it${alone ? ", and not all on one disk" : ""}; ` +
    `so far: ${votes.length === 0 ? "none" : `${votes.length} (${voters(votes).join(", ")})`}`,
  "thaw-waits": ({ group, missing = [], voteAt }) =>
    voteAt !== undefined
      ? `${group} stays frozen until ${voteAt} returns, because it holds the vote of this server`
      : `${group} stays frozen until a majority confirms its lease and its dead man's switch is armed${
        missing.length > 0 ? `; there is no confirmation from ${list(missing)}` : ""
      }`,
  "pin-ended": ({ group }) => `${group} was frozen here, and somebody has confirmed that this server is off`,
  "file-changes": () => "its server is taking up another configuration",
  "not-whole": ({ resources }) => `${list(resources)} ${resources.length === 1 ? "is" : "are"} not up`,
  "unseen": ({ resource }) =>
    `the next agent could not see whether ${resource} runs; add a monitor with ${resource} as its target`,
  "needs-its-agent": ({ server }) =>
    `${server} can't be without its agent: its watchdog has nowayout, or its system does not tell one boot from the next`,

  // The reasons for which a claim is withdrawn.
  "outvoted": () => "another server has won the group meanwhile",
  "not-agreed": ({ withinMs }) => `no majority agreed within ${measured(withinMs)}`,
  "not-wanted": () => "the group is to be stopped",
  "steps-aside": ({ server, is, better }) => `${server} ${predicate(is)}, and ${better} can claim it at once`,

  // The reasons for which a server does not claim a group.
  "manual-startup": () => "it is started by hand (startup: manual)",
  "manual-failover": () => "it fails over by hand only (failover: manual)",
  "not-its-server": ({ server }) => `${server} is not one of its servers`,
  "server": ({ server, is }) => `${server} ${predicate(is)}`,
  "carried": ({ server, status }) => `${server} has it (${status})`,
  "epochs-ended": ({ epoch }) =>
    `there is no later epoch than ${epoch}, so something has damaged the state: stop all agents, and remove the state ` +
    "folder of each",
  "to-clear": () => "it only makes sure that the group runs nowhere as an earlier file had it",
  "awaits-givers": ({ groups }) => `it may have a resource of ${list(groups)}, which must be seen down first`,
  "other-witness": ({ servers }) => `${list(servers)} may still count the votes of the previous configuration`,
  "witness-later-file": ({ generation }) => `the witness demands generation ${generation} of the file`,
  "move-held": ({ group, why }) => `${group} stays where it is, because it could not start again: ${clause(why)}.`,
  "claim-pause": () => "it pauses after a claim that did not win",
  "comes-before": ({ server, group, for: what, leftMs }) => {
    const todo = { "to-be-heard": "be heard", "to-hear": `hear of ${group}`, "to-get-ready": "get ready" }[what];
    return `${server} goes first, and has ${measured(leftMs)} more to ${todo}`;
  },
  "runs-already": ({ server }) => `its service already runs on ${server}`,
  "preexisting-elsewhere": ({ server }) => `${server} must first adopt or stop what ran there before the installation`,
  "comes-before-soon": ({ server }) => `${server} goes first, and may be ready in a moment`,
  "starts-after": ({ group, on }) => `it starts after ${group}, which ${comingText(on)}`,
  "awaits-monitors": ({ monitors }) => `it has started, and ${list(monitors)} must pass before it is online`,
  "stops-after": ({ groups }) => `it stops after ${list(groups)}`,
  "starts-at-once": ({ server, limit }) =>
    `${server} starts no more than ${limit === 1 ? "one group" : `${limit} groups`} at a time`,
  "late": ({ server, byMs, leftMs }) => `${server} was late by ${measured(byMs)}, ${noFurther(server, leftMs)}`,
  "lease-late": ({ server, group, leftMs }) =>
    `the lease of ${group} on ${server} is confirmed late, ${noFurther(server, leftMs)}`,
  "fencing": ({ servers }) => servers.map(fenceWait).join("; "),
  "drains-after": ({ group }) => `${group} went first, and is not online elsewhere yet`,
  "no-other-able": ({ before }) =>
    before.length === 0 ? "it has no other server" : `no other server can take it: ${passedText(before)}`,

  // The servers that placement names.
  "asked-for": ({ by, server }) => `${asker(by)} asked for ${server}`,
  "none-able": ({ before }) => `no server can carry it: ${passedText(before)}`,
  "next": ({ server, before }) => `${server} is next: ${passedText(before)}`,
  "had-it-last": ({ server }) => `${server} carried it last`,
  "first": ({ server }) => `${server} is the first of its servers`,
  "never-carried": () => "no server has carried it yet",
  "carried-before": ({ server, epoch }) => `${server} carried it before, under epoch ${epoch}`,
  "not-carried": () => "no server carries it",
  "released": ({ server, epoch }) => `${server} has released epoch ${epoch}`,

  // The reasons for which votes are missing.
  "too-few-agree": ({ votes, total, needed, third }) =>
    [`only ${votesText(votes, total)} would agree, and ${needed} are needed`, ...third.map(clause)].join("; "),
  "never-confirmed": ({ needed, total }) => `fewer than ${needed} of ${total} votes have confirmed it`,
  "last-confirmed": ({ needed, total, agoMs, limitMs, absent }) =>
    [`${needed} of ${total} votes last confirmed it ${ago(agoMs)} (limit ${measured(limitMs)})`, ...absent.map(clause)]
      .join("; "),
  "holds-itself": ({ holder, epoch }) => `${holder} has it itself under epoch ${epoch}`,
  "may-be-active": ({ holder, epoch, silentMs, ofMs }) =>
    `${holder} may still carry it under epoch ${epoch}, until it has been silent for ${measured(ofMs)} (now ${
      measured(silentMs)
    })`,
  "no-memory": ({ server, unheard }) =>
    `${server} has no memory of earlier votes and waits until it has heard ${list(unheard)}`,
  "vote-forgotten": ({ unheard }) => `it has no memory of earlier votes and waits until it has heard ${list(unheard)}`,
  "vote-given": ({ to }) => `it left in order and gave its vote to ${to}, which has not given it back yet`,
  "no-tie-breaker": () => "there is no tie-breaker",
  "tie-breaker-lost": () => "the tie-breaker is not reached",
  "tie-breaker-reached": ({ agoMs }) =>
    `the tie-breaker was ${agoMs === null ? "never reached" : `reached ${ago(agoMs)}`}`,
  "tie-breaker-new": ({ forMs, ofMs }) =>
    `the tie-breaker counts once it has been reached for ${measured(ofMs)} (now ${measured(forMs)})`,
  "tie-breaker-other-times": ({ server }) =>
    `the tie-breaker does not stand in for ${server}, which has other times in its cluster.yaml`,
  "tie-breaker-not-silent": ({ server, silentMs, ofMs }) =>
    `the tie-breaker stands in for ${server} once that has been silent for ${measured(ofMs)} (now ${
      measured(silentMs)
    })`,
  "tie-breaker-restarted": ({ server, whom }) =>
    `the tie-breaker does not stand in for ${server}, which has started again and does not hear ${whom}`,
  "tie-breaker-unclear": ({ server, unclear }) =>
    `the tie-breaker does not stand in for ${server}, which is there but is not understood: ${unclearText(unclear)}`,
  "fence-unclear": ({ server, unclear }) =>
    `${server} is there but is not understood, and is not stopped for that: ${unclearText(unclear)}`,
  "no-witness": () => "there is no witness",
  "witness-lost": ({ message }) => `the witness is not reached: ${message}`,
  "witness-empty": ({ group, unseen, differs }) =>
    differs
      ? `the witness has no record of ${group}, and the configuration of ${list(unseen)} has no such group`
      : `the witness has no record of ${group}, and only a server that hears all others may begin one (missing: ${
        list(unseen)
      })`,
  "witness-forgot": ({ group, agoMs }) => `the witness lost its record of ${group} ${ago(agoMs)}`,
  "witness-waits": ({ holder, epoch, silentMs, ofMs }) =>
    `the witness has promised it to ${holder} under epoch ${epoch}, until that has been silent for ${
      measured(ofMs)
    } (now ${measured(silentMs)})`,
  "witness-knows": ({ holder, epoch }) => `the witness has promised it to ${holder} under epoch ${epoch}`,
  "witness-silent": () => "the witness has not confirmed it since",

  // The reasons for which another server is stopped.
  "to-take-over": ({ group }) => `to take ${group} over`,
  "carried-and-silent": ({ group }) => `it carried ${group} and is silent`,
  "might-fence": ({ server, group }) => `it is silent, and might stop ${server} to take ${group} over`,
  "confirm-by-hand": ({ me, server }) =>
    `${me} runs with --no-power and does not stop it; when ${server} is off for certain: baton confirm-stopped ${server} --yes`,
  "instance-terminated": ({ instance }) => `${instance} is terminated`,
  "confirmed-by": ({ by }) => `${by} has made sure`,

  // The reasons that prevent a final action, or decide it.
  "no-other-runs": () => "no other server runs",
  "no-other-could": ({ groups }) => `no other server could carry ${list(groups)}`,
  "last-server": ({ why, cause }) => `${clause(why)} (lastServer: ${cause}: keep)`,
  "power-limit": ({ server, times, limit }) =>
    `final actions have shut down or rebooted ${server} ${times} times within an hour, and ${limit} is the limit`,
  "still-confirmed": () =>
    "a majority has confirmed since that no other server has it, so the machine stays on and the stop is tried again",
  "power-withheld": ({ action, group }) =>
    `the final action ${action} is not carried out because of --no-power, so ${group} may be up here while another ` +
    "server carries it, and the stop is tried again",
  "no-other-target": () => "no other server could take it",

  // The reasons for which a request is refused. They are whole sentences, for the person who asked.
  "no-group": ({ group, groups }) => `There is no group ${group}; the groups are ${groups.join(", ") || "none"}.`,
  "no-server": ({ server, servers }) => `There is no other server ${server}; there are ${list(servers)}.`,
  "no-monitor": ({ monitor, monitors }) =>
    `There is no monitor ${monitor}; the monitors are ${monitors.join(", ") || "none"}.`,
  "not-its-target": ({ server, group, servers, known }) =>
    `${known ? `${server} does not have ${group}` : `There is no server ${server}`}; ` +
    `the servers of ${group} are ${servers.join(", ")}.`,
  "target-unfit": ({ server, group, obstacle }) =>
    `${group} can't move to ${server}, which ${obstacleText(obstacle)}. First ${obstacleRemedy(obstacle, server)}. ` +
    `To try anyway: baton move ${group} ${server} --force`,
  "target-not-ready": ({ server, group, is }) => `${group} can't move to ${server}, which ${predicate(is)}.`,
  "intents-ended": ({ group, version }) => ended(group, version),
  "not-off": ({ server, heardAgoMs }) => `${server} is not off: it was heard ${ago(heardAgoMs)}.`,
  "off-is-not-enough": ({ server }) =>
    `That is not enough: this server has no saved votes, and only ${server} may know what it has promised. Start the agent of ${server} once.`,
  "vote-is-away": ({ holder }) =>
    `That is not enough: this server gave its vote to ${holder}, which may return with a majority. Start ${holder}, or a new instance with its name.`,
  "nothing-waits": () =>
    "Nothing waits for that: cluster.yaml has no fence, and all servers that are heard are understood.",
  "monitor-not-running": ({ monitor, server }) =>
    `${monitor} does not run on ${server} now; ask the server on which its target is active.`,
  "monitor-not-forced": ({ monitor, server }) => `${monitor} was not made to fail on ${server}.`,
  "monitor-suspended": ({ monitor, by }) => `${monitor} is suspended by ${by}. First: baton resume ${monitor}`,
  "version-held-back": ({ version, old, unheard }) =>
    [
      `Not every server is known to speak cluster version ${version}.`,
      ...(old.length === 0 ? [] : [`Upgrade Baton on ${list(old)}.`]),
      ...(unheard.length === 0
        ? []
        : [`Start the agent of ${list(unheard)}: it was not heard since this one started.`]),
    ].join(" "),
  "unknown-server": ({ server, servers }) => `There is no server ${server}; the servers are ${servers.join(", ")}.`,
  "requests-ended": ({ of, version }) => ended(of, version),
  "is-frozen": ({ group, server }) =>
    `${group} is frozen${server === null ? "" : ` on ${server}`}. First type: baton thaw ${group}`,
  "not-frozen": ({ group }) => `${group} is not frozen.`,
  "not-online": ({ group }) => `${group} is not online. Only a group that is online can be frozen.`,
  "not-mirrored": ({ group }) => `The data of ${group} is not mirrored.`,
  "not-to-discard": ({ group, server, servers }) =>
    `The copy of ${group} on ${server} can't be given up here. Ask ${list(servers)}, which would carry the group.`,
  "is-there": ({ server, unclear }) =>
    `${server} is there, so it may still write. Mend first why it is not understood: ${unclearText(unclear)}.`,
  "may-still-write": ({ server, why }) =>
    `${server} may still write, so nobody knows yet what would be given up: ${clause(why)}.`,
  "not-off-for-certain": ({ server }) =>
    `${server} is silent, but may still run. Stop it, and type baton confirm-stopped ${server} first.`,
  "has-all-data": ({ group, server }) =>
    `${server} has all data of ${group}, so nothing has to be given up. Type: baton start ${group}`,
  "discards-nothing": ({ group, server }) => `${server} carries ${group}, so nothing has to be given up.`,
  "agent-stopping": () => "the agent is stopping",
};

/** The states of a copy, as the end of a sentence. */
const COPIES: Readonly<Record<CopyState, string>> = {
  "up-to-date": "has all data",
  "outdated": "has an older copy of the data",
  "inconsistent": "has an incomplete copy of the data",
  "diskless": "has no copy of the data, because its disk has failed",
  "unknown": "does not know the state of its copy of the data",
};

const CONDITIONS: Wording<Conditions> = {
  "left": () => "has left in order",
  "died": () => "has lost its agent",
  "off": () => "is off for certain",
  "unheard": () => "has not been heard yet",
  "silent": ({ forMs }) => `has been silent for ${measured(forMs)}`,
  "deaf": ({ whom }) => `is heard, but does not hear ${whom}`,
  "confirms-late": ({ agoMs }) => `answers late: the latest heartbeat that it has confirmed was sent ${ago(agoMs)}`,
  "promised": ({ epoch, holder, asked }) =>
    `has promised it to ${holder} under epoch ${epoch}, and does not confirm epoch ${asked}`,
  "old-file": ({ generation }) => `does not run generation ${generation} of the file yet`,
  "removed": ({ generation }) => `was removed from the cluster with generation ${generation} of the file`,
  "makes-way": () => "takes up a new file",
  "held-back": ({ why }) => `could not start it: ${clause(why)}`,
  "has-other-file": ({ group }) => `has another cluster.yaml, without ${group}`,
  "has-no-vote": ({ why }) => `has no vote: ${why === null ? "it gave it away" : clause(why)}`,
  "sees-minority": ({ votes, total, needed }) => `sees only ${votesText(votes, total)} and needs ${needed}`,
  "sweeping": ({ group }) => `is still removing what an earlier agent may have left of ${group}`,
  "stuck": ({ why }) => `could not stop it: ${clause(why)}`,
  "cools-down": ({ forMs }) => `failed to start it and cools down for ${measured(forMs)}`,
  "excluded": ({ group, groups, rule }) => `carries ${list(groups)}, which must be apart from ${group} (rule ${rule})`,
  "crowded": ({ groups, rule }) => `carries ${list(groups)}, which is better apart from it (rule ${rule})`,
  "unwell": ({ monitor }) => `has the monitor ${monitor} in error`,
  "unchecked": ({ monitor }) => `has not passed the monitor ${monitor} yet`,
  "drained": ({ by, reason }) => `is drained by ${by}${reason === null ? "" : ` (${reason})`}`,
  "unfit": ({ obstacle }) => obstacleText(obstacle),
  "has-errors": ({ count }) => `has ${count} recorded error${count === 1 ? "" : "s"}`,
  "yields": ({ to }) => `gives way to ${to}, whose release can't hear it; upgrade ${to}, or stop its agent`,
  "not-ready": () => "is not ready",
  "copy-unseen": () => "has not looked at its copy of the data yet",
  "copy": ({ state }) => COPIES[state],
  "copy-behind": ({ current, epoch, replaced, since }) =>
    `${replaced ? "has another volume than before" : "has an older copy of the data"}: ${list(current)} went on ${
      current.length === 1 ? "alone " : ""
    }${since === undefined ? "" : `since ${since} `}under epoch ${epoch}`,
  "copy-lacks": () => "has a copy of the data that has lacked something, and no carrier has seen it whole since",
  "copy-doubted": () =>
    "may have forgotten that its copy of the data lacks something, and the other copy is not connected or was replaced",
  "copies-apart": () => "is not connected to another copy of the data, and nobody has recorded yet which is the latest",
  "copy-unsure": ({ peer }) =>
    `can't know whether ${peer} went on alone with later data, and waits until ${peer} is heard`,
  "copy-unremembered": ({ peer }) =>
    `can't know whether ${peer} went on alone with later data, because ${peer} has lost its memory`,
  "copy-forgotten": ({ votes, needed }) =>
    `can't know whether another server went on alone with later data: ${needed} votes have to remember that, and ${
      votes.length === 0 ? "none does" : `only ${list(voters(votes))} ${votes.length === 1 ? "does" : "do"}`
    }`,
  "disk-waits": ({ forMs }) => `has waited ${measured(forMs)} for its disk`,
  "disk-took": ({ tookMs }) => `took ${measured(tookMs)} for the latest write to its disk`,
  "answered-late": ({ byMs }) => `was answered ${measured(byMs)} late`,
  "loses-leases": () => "has lost it twice soon after winning it",
};

/** Returns the condition of a server as the end of a sentence that starts with the server's name. */
export function predicate(is: Condition): string {
  return worded(CONDITIONS, is);
}

const ASKERS: Wording<Askers> = {
  "failback": () => "the failback policy",
  "recovery": ({ monitor, server }) => `the recovery of ${monitor} on ${server}`,
  "final-action": ({ server }) => `the final action on ${server}`,
  "drain": ({ server, by }) => `the drain of ${server} (${by})`,
  "start-failed": ({ resource, server }) => `the failed start of ${resource} on ${server}`,
  "start-wait": ({ group, withinMs }) => `the wait for ${group} (not online within ${measured(withinMs)})`,
  "freeze-refused": ({ server, why }) => `${server}, which could not freeze it: ${clause(why)}`,
  "dual-active": ({ carriers }) => `the discovery of two carriers (${carriersText(carriers)})`,
};

/** Returns the author of a wish for a group. */
export function asker(by: Asker): string {
  return typeof by === "string" ? by : worded(ASKERS, by);
}

/** Lists the carriers with their epochs. */
export function carriersText(carriers: readonly Carrier[]): string {
  return carriers.map(({ server, epoch }) => `${server} under epoch ${epoch}`).join(" and ");
}

/** The names of the steps of a recovery. */
export const STEPS: Readonly<Record<Step["step"], string>> = {
  script: "script",
  reactivation: "reactivation",
  failover: "failover",
  finalAction: "final action",
};

/** Returns "failover 1 of 2", "final action reboot". */
export function stepText(step: Step): string {
  return step.step === "finalAction"
    ? `${STEPS.finalAction} ${step.action}`
    : `${STEPS[step.step]} ${step.number} of ${step.of}`;
}

/** Returns why a server that is there is not understood. */
export function unclearText(unclear: Unclear): string {
  return unclear.cause === "impossible" ? "what it says can't be true" : unclear.message;
}

/** Returns the text of a reason, without its full stop. */
export function clause(why: Why): string {
  return worded(CLAUSES, why);
}

/** Describes a group that another one starts after; `on` is the server that it is on its way to. */
export function comingText(on: string | null): string {
  return on === null ? "is not online" : `is on its way to ${on}`;
}

/** Says that nothing more can be asked, because versions have come to their end. */
function ended(of: string, version: number): string {
  return `Nothing new can be asked of ${of}: there is no later version than ${version}, so something has damaged the ` +
    "state. Stop all agents, and remove the state folder of each.";
}

function noFurther(server: string, leftMs: number): string {
  return `so ${server} starts no further group until it is on time again, or for ${measured(leftMs)} at most`;
}

/** Returns "1 of 3 votes (server1)". */
function votesText(votes: readonly string[], total: number): string {
  return `${votes.length} of ${total} votes${votes.length === 0 ? "" : ` (${voters(votes).join(", ")})`}`;
}

/** Returns the owners of votes: servers by their names, and a description for a vote that belongs to no server. */
export function voters(votes: readonly string[]): string[] {
  return votes.map((vote) => vote.replace(/^\((.*)\)$/, "the $1"));
}

function passedText(passed: Extract<Why, { kind: "next" }>["before"]): string {
  return passed.map(({ server, is }) => `${server} ${predicate(is)}`).join(", ");
}

function fenceWait(wait: FenceWait): string {
  const { server } = wait;
  switch (wait.kind) {
    case "stopping":
      return `${server} has to be off first; stopping it has taken ${measured(wait.forMs)} so far`;
    case "failed":
      return `${server} has to be off first, but could not be stopped for certain (${told(wait.said)}); ` +
        `the next try comes in ${measured(wait.inMs)}`;
    case "due":
      return `${server} has to be off first, and will be stopped in ${measured(wait.inMs)}`;
  }
}

/** Returns the text of a reason, or the words from outside as they are. */
export function told(said: Why | string): string {
  return typeof said === "string" ? said : clause(said);
}
