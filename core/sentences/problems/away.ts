/** The next steps for servers that are silent, or can't take a group. */
import { measured } from "../../base/durations.ts";
import type { Condition, Why } from "../../cluster/reasons/why.ts";
import { within } from "../../cluster/reasons/within.ts";
import type { Away, MissingVotes, Unready } from "../../problems/problem.ts";
import { obstacleRemedy } from "../obstacle.ts";
import { clause, predicate } from "../why.ts";
import { list, quoted } from "../words.ts";
import type { Words } from "./told.ts";

/** Returns how to bring a server back that `me` does not hear. */
export function bringBack({ server, left, silentMs, unclear, arriving }: Away, me: string): string {
  if (unclear) return `make ${server} understood: baton explain ${server}`;
  if (left) return `start the agent on ${server}, which has left in order`;
  if (arriving.length > 0) {
    return `let ${server} receive packets of ${me}: check that ${server} has the address ${list(arriving)}, and that ` +
      "the firewalls allow UDP to it";
  }
  const heard = silentMs === null ? "never heard" : `silent for ${measured(silentMs)}`;
  return `bring back ${server} (${heard}): start its agent, or mend the network between it and ${me}`;
}

/** Returns how to get enough votes, and what to do if that is impossible. */
export function votesTodo(votes: MissingVotes): string[] {
  const { me, unheard, away, unconfirmed, without, witness, tieBreaker, fenceable } = votes;
  if (unheard.length > 0) return firstStartTodo(votes);
  const steps = [
    ...away.map((one) => bringBack(one, me)),
    ...unconfirmed.map((server) =>
      `let packets from ${me} reach ${server}, which is heard, but does not confirm anything`
    ),
    ...without.map((server) => `see why ${server} has no vote: baton status there`),
    ...(tieBreaker === null ? [] : [`let the tie-breaker answer: ${tieBreaker}`]),
    ...(witness === null ? [] : [`let the witness answer: ${witness}`]),
    ...fenceable.map(confirmOff),
  ];
  return steps.length > 0 ? steps : [`wait a moment; if it does not end: baton explain ${me}`];
}

/** Returns what to do if servers without memory must hear others once before they vote. */
function firstStartTodo({ me, unheard, orOff, away }: MissingVotes): string[] {
  // A server that is there is not off.
  const unclear = away.filter((one) => one.unclear && unheard.includes(one.server));
  const silent = unheard.filter((server) => !unclear.some((one) => one.server === server));
  return [
    ...unclear.map((one) => bringBack(one, me)),
    ...silent.map((server) => `start the agent on ${server}, or mend the network to it; it is needed only this once`),
    ...(orOff ? silent.map((server) => `if ${server} can't come now: ${confirmOff(server)}`) : []),
    ...(orOff || silent.length === 0
      ? []
      : [`if ${list(silent)} will never come: remove it from cluster.yaml on all servers, and restart their agents`]),
  ];
}

/** Returns what to do if a failover waits until a server is off for certain. */
export function confirmOff(server: string): string {
  return `make sure that ${server} is off, then: baton confirm-stopped ${server} --yes`;
}

/** Returns how a drained server may take groups again. */
export function endDrain(server: string): string {
  return `when ${server} may take groups again: baton undrain ${server}`;
}

/** Describes the votes that a server sees: "server1 sees 1 of 3 votes, and needs 2 to carry a group." */
export function votesText({ me, visible, total, majority, alone, voteless, away }: MissingVotes): string {
  const own = voteless === null ? "" : ` ${me} ${predicate(voteless)}.`;
  const cut = alone && away.length > 0
    ? ` Either ${me} is cut off from the others, or ${
      away.length === 1 ? `${away[0]!.server} is` : "all of them are"
    } down.`
    : "";
  return `${me} sees ${visible.length} of ${total} votes, and needs ${majority} to carry a group.${own}${cut}`;
}

/** Returns why a server could not take a group: "server2 has been silent for 12 s". */
export function unreadyText({ server, is, found, failure }: Unready): string {
  const failed = failure === null ? "" : `, because ${failure.resource} failed ${quoted(failure)}`;
  return (found ?? `${server} ${is === null ? "is not ready" : predicate(is)}`) + failed;
}

/** Returns how to make a server ready for `group`. */
export function makeReady(unready: Unready, group: string, me: string): string {
  const { server, away, failed } = unready;
  if (away !== null) return bringBack(away, me);
  if (unready.is?.kind === "unfit") return obstacleRemedy(unready.is.obstacle, server);
  if (unready.is?.kind === "drained") return endDrain(server);
  if (unready.is && isDiskless(unready.is)) {
    return `see whether the disk of ${server} is sound; if it is, type there: baton mirror recover ${group} --yes`;
  }
  return `${failed ? `repair what failed on ${server}` : `see what ${server} waits for`}: baton explain ${group} there`;
}

/** Returns whether a server lacks its copy of mirrored data because the disk has failed. */
export function isDiskless(is: Condition): boolean {
  return is.kind === "copy" && is.state === "diskless";
}

// The words for what operators have asked for while they maintain something.

type Kinds = "server-drained" | "monitor-suspended" | "maintenance-wait";

/** The words. */
export const MAINTENANCE_WORDS: Words<Kinds> = {
  "server-drained": ({ by, reason, known, left }, { name }) => ({
    what: `${by} has drained ${name}${inBrackets(reason)}`,
    why: `${known ? "" : `${name} may not have heard of it yet. `}${
      left.length === 0
        ? "It has no group, and takes none."
        : left.map(({ group, why }) =>
          why === null ? `${group} is on its way to another server.` : `${group} stays for now: ${clause(why)}.`
        ).join(" ")
    }`,
    todo: [
      ...left.flatMap(({ group, why }) => resetAfter(group, why) ?? []),
      endDrain(name),
    ],
  }),
  "maintenance-wait": ({ server, work }, { name }) => ({
    what: `Baton waits for a restart or upgrade of ${name} on ${server}`,
    why: `Its checks fail${work === null ? "" : `: ${work}`}. The recovery begins when maintenanceWait is over.`,
    todo: [`if the work needs longer: baton suspend ${name} --for 1h`],
  }),
  "monitor-suspended": ({ by, reason, leftMs, unheard }, { name }) => ({
    what: `${by} has suspended the monitor ${name}${inBrackets(reason)}`,
    why: `Nobody would notice an error that it finds. ${
      leftMs === null ? "It does not run again by itself." : `It runs again in ${measured(leftMs)}.`
    }${unheard.length === 0 ? "" : ` On ${list(unheard)} it may still run, because they have not heard of it yet.`}`,
    todo: [`when the work is done: baton resume ${name}`],
  }),
};

/**
 * Returns what to do if a group stays on a drained server because it failed to start elsewhere; undefined if it stays
 * for another reason.
 */
export function resetAfter(group: string, why: Why | null): string | undefined {
  for (const { server, is } of why?.kind === "no-other-able" ? why.before : []) {
    if (is.kind === "unfit") return obstacleRemedy(is.obstacle, server);
  }
  if (!within(why, "has-errors") && !within(why, "cools-down")) return undefined;
  return `repair what keeps ${group} from starting elsewhere, then: baton reset ${group}`;
}

function inBrackets(reason: string | null): string {
  return reason === null ? "" : ` (${reason})`;
}
