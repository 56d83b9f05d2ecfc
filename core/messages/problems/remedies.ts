/**
 * The next steps for servers that are offline or can't take over a group, and the texts for maintenance in progress.
 * The facts of problems are printed as JSON and keep their names, so the functions here rename the obscure ones.
 *
 * @module
 */
import { measured } from "../../base/durations.ts";
import type { Condition, Why } from "../../cluster/reasons/why.ts";
import { findReason } from "../../cluster/reasons/find_reason.ts";
import type { MissingVotes, OfflineServer, UnreadyServer } from "../../problems/problem.ts";
import { obstacleRemedy } from "../obstacle.ts";
import { clause, conditionText } from "../why.ts";
import { list, quoted } from "../format.ts";
import type { ProblemFormatters } from "./problem_text.ts";

/** Returns how to bring back a server that `me` can't reach. */
export function bringBackStep(offline: OfflineServer, me: string): string {
  const { server, silentMs, left: hasLeft, unclear: unreadablePackets, arriving: senderAddresses } = offline;
  if (unreadablePackets) return `find out why the packets from ${server} can't be read: baton explain ${server}`;
  if (hasLeft) return `start the agent on ${server}, which has left the cluster gracefully`;
  if (senderAddresses.length > 0) {
    return `make sure that packets from ${me} reach ${server}: check that ${server} has the address ` +
      `${list(senderAddresses)}, and that the firewalls allow UDP to it`;
  }
  const silenceText = silentMs === null ? "no heartbeat received yet" : `unreachable for ${measured(silentMs)}`;
  return `bring back ${server} (${silenceText}): start its agent, or fix the network between it and ${me}`;
}

/** Returns how to get enough votes, and what to do if that is impossible. */
export function votesTodo(votes: MissingVotes): string[] {
  const { me, witness, tieBreaker, fenceable } = votes;
  const { unheard: neverContacted, away: offline, unconfirmed: notAcknowledging, without: unableToVote } = votes;
  if (neverContacted.length > 0) return firstStartTodo(votes);
  const steps = [
    ...offline.map((one) => bringBackStep(one, me)),
    ...notAcknowledging.map((server) =>
      `${server} does not acknowledge the heartbeats of ${me}; make sure that packets from ${me} reach ${server}`
    ),
    ...unableToVote.map((server) =>
      `${server} is reachable, but can't vote at the moment; to see why, run baton status there`
    ),
    ...(tieBreaker === null ? [] : [`restore access to the tie-breaker: ${tieBreaker}`]),
    ...(witness === null ? [] : [`restore access to the witness: ${witness}`]),
    ...fenceable.map(confirmOffStep),
  ];
  return steps.length > 0 ? steps : [`wait a moment; if the problem persists: baton explain ${me}`];
}

/** Returns what to do if a server without saved state must contact the others once before it votes. */
function firstStartTodo(votes: MissingVotes): string[] {
  const { me, unheard: neverContacted, orOff: mayConfirmOff, away: offline } = votes;
  // Don't suggest confirming a server as off while its packets arrive.
  const unreadable = offline.filter((one) => one.unclear && neverContacted.includes(one.server));
  const unreachable = neverContacted.filter((server) => !unreadable.some((one) => one.server === server));
  return [
    ...unreadable.map((one) => bringBackStep(one, me)),
    ...unreachable.map((server) =>
      `start the agent on ${server}, or fix the network to it; one successful contact is enough`
    ),
    ...(mayConfirmOff
      ? unreachable.map((server) => `if ${server} can't be started now: ${confirmOffStep(server)}`)
      : []),
    ...(mayConfirmOff || unreachable.length === 0 ? [] : [
      `if ${list(unreachable)} will never join: remove it from cluster.yaml on all servers, and restart their agents`,
    ]),
  ];
}

/** Returns what to do if a failover waits until a server is confirmed off. */
export function confirmOffStep(server: string): string {
  return `make sure that ${server} is off, then run: baton confirm-stopped ${server} --yes`;
}

/** Returns how to let a drained server run groups again. */
export function undrainStep(server: string): string {
  return `when ${server} should run groups again: baton undrain ${server}`;
}

/** Describes the votes that a server can reach, and how many it needs for quorum. */
export function votesText(votes: MissingVotes): string {
  const { me, visible, total, majority, alone: reachesNobody, voteless: whyNoOwnVote, away: offline } = votes;
  const ownVoteText = whyNoOwnVote === null ? "" : ` ${me} ${conditionText(whyNoOwnVote)}.`;
  const isolationText = reachesNobody && offline.length > 0
    ? ` Either ${me} is cut off from the others, or ${
      offline.length === 1 ? `${offline[0]!.server} is` : "all of them are"
    } down.`
    : "";
  return `${me} has ${visible.length} of the ${majority} votes required for quorum (${total} votes in total).` +
    `${ownVoteText}${isolationText}`;
}

/** Returns why a server could not take over a group: "server2 has been unreachable for 12 s". */
export function unreadyText({ server, is: condition, found: finding, failure }: UnreadyServer): string {
  const failed = failure === null ? "" : `, because ${failure.resource} failed ${quoted(failure)}`;
  return (finding ?? `${server} ${condition === null ? "is not ready" : conditionText(condition)}`) + failed;
}

/** Returns how to make a server ready for `group`. */
export function makeReadyStep(unready: UnreadyServer, group: string, me: string): string {
  const { server, is: condition, away: offline, failed } = unready;
  if (offline !== null) return bringBackStep(offline, me);
  if (condition?.kind === "unfit") return obstacleRemedy(condition.obstacle, server);
  if (condition?.kind === "drained") return undrainStep(server);
  const wait = condition?.kind === "held-back" ? condition.why : undefined;
  if (wait?.kind === "too-few-agree") {
    return wait.total > 2 ? "bring back the servers that are offline" : "add a third vote: a witness or another server";
  }
  if (wait?.kind === "needs-group") {
    return wait.lostWith === null
      ? `bring the group ${wait.group} online`
      : `give ${wait.group} a standby and automatic failover, or run the two groups on different servers`;
  }
  if (condition && isDiskless(condition)) {
    return `check that the disk of ${server} is healthy; if it is, run there: baton mirror recover ${group} --yes`;
  }
  return `${failed ? `fix the failure on ${server}` : `find out what ${server} is waiting for`}: ` +
    `run baton explain ${group} there`;
}

/** Returns whether a server has no replica of a mirror disk because its disk has failed. */
export function isDiskless(condition: Condition): boolean {
  return condition.kind === "copy" && condition.state === "diskless";
}

/** Returns the steps for a server that gets no answer from AWS. */
export function awsSteps(server: string): string[] {
  return [
    "look up the region in the AWS Health Dashboard; Baton continues by itself as soon as AWS answers",
    `if AWS reports no fault, test the access to its API: run baton check --here on ${server}`,
  ];
}

type Kinds = "server-drained" | "monitor-suspended" | "maintenance-wait" | "address-unconfirmed";

/** The texts for drains, suspended monitors, and waits for external maintenance or for AWS. */
export const MAINTENANCE_TEXTS: ProblemFormatters<Kinds> = {
  "address-unconfirmed": ({ server, failure, unserved }, { name, group = "its group" }) => {
    const answer = failure === null ? "" : ` AWS does not answer ${quoted(failure)}.`;
    return {
      what: unserved ? `the address ${name} does not lead to ${server}` : `the address ${name} is unconfirmed`,
      why: unserved
        ? `Its clients can't reach ${group}. Baton leaves the service running, and keeps trying.${answer}`
        : `It last led to ${server}, so ${group} runs there, and its clients are probably served.${answer}`,
      todo: awsSteps(server),
    };
  },
  "server-drained": ({ by, reason, known: hasArrived, left: remainingGroups }, { name }) => ({
    what: `${by} has drained ${name}${inBrackets(reason)}`,
    why: `${hasArrived ? "" : `The drain request may not have reached ${name} yet. `}${
      remainingGroups.length === 0
        ? hasArrived
          ? `${name} runs no groups, and will not take over any.`
          : `Once the request arrives, ${name} will not take over any group. No group runs there now.`
        : remainingGroups.map(({ group, why }) =>
          why === null
            ? `${group} is moving to another server.`
            : `The group ${group} stays on ${name} for now, because ${clause(why)}.`
        ).join(" ")
    }`,
    todo: [
      ...remainingGroups.flatMap(({ group, why }) => resetStep(group, why) ?? []),
      undrainStep(name),
    ],
  }),
  "maintenance-wait": ({ server, work }, { name }) => ({
    what: `Baton is waiting for a restart or upgrade of ${name} on ${server}`,
    why: `Its checks fail${work === null ? "" : `: ${work}`}. ` +
      "Recovery starts when the time set by the key maintenanceWait expires.",
    todo: [`if the maintenance takes longer: baton suspend ${name} --for 1h`],
  }),
  "monitor-suspended": ({ by, reason, leftMs, unheard: notYetInformed }, { name }) => ({
    what: `${by} has suspended the monitor ${name}${inBrackets(reason)}`,
    why: `A suspended monitor detects no failures. ${
      leftMs === null ? "The suspension lasts until you end it." : `The suspension ends in ${measured(leftMs)}.`
    }${
      notYetInformed.length === 0
        ? ""
        : ` The monitor may still be active on ${list(notYetInformed)}, which the suspension has not reached yet.`
    }`,
    todo: [`when the maintenance is done: baton resume ${name}`],
  }),
};

/**
 * Returns what to do if a group stays on a drained server because it failed to start elsewhere; undefined if it stays
 * for another reason.
 */
export function resetStep(group: string, why: Why | null): string | undefined {
  for (const { server, is: condition } of why?.kind === "no-other-able" ? why.before : []) {
    if (condition.kind === "unfit") return obstacleRemedy(condition.obstacle, server);
  }
  if (!findReason(why, "has-errors") && !findReason(why, "cools-down")) return undefined;
  return `fix what prevents ${group} from starting elsewhere, then run: baton reset ${group}`;
}

function inBrackets(reason: string | null): string {
  return reason === null ? "" : ` (${reason})`;
}
