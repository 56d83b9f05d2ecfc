/**
 * Detects problems with votes: no quorum, and an unreachable witness or tie-breaker. `problem.ts` describes each kind.
 */
import type { Obstacle } from "../cluster/protocol/obstacle.ts";
import { findReason } from "../cluster/reasons/find_reason.ts";
import type { GroupView, View } from "../cluster/view.ts";
import { offlineServers } from "./offline.ts";
import { type MissingVotes, type Problem, problem } from "./problem.ts";
import type { ObservedState } from "./observed_state.ts";

/** Cached, because without quorum the result is needed for every group, and computing it scans all groups. */
const cache = new WeakMap<ObservedState, MissingVotes>();

/** Returns the votes that the local server can reach, and why it can't reach more. */
export function missingVotes(observed: ObservedState): MissingVotes {
  if (!cache.has(observed)) cache.set(observed, findMissingVotes(observed));
  return cache.get(observed)!;
}

function findMissingVotes(observed: ObservedState): MissingVotes {
  const { me, votes: { held, visible, total, majority }, servers, groups, witness, tieBreaker, fence } = observed.view;
  const away = offlineServers(observed);
  const missing = servers.filter(({ name, status }) => name !== me && status === "online" && !visible.includes(name));
  const local = groups.flatMap((group) => group.servers).find(({ name }) => name === me);
  return {
    me,
    visible,
    total,
    majority,
    alone: servers.every(({ name, status }) => name === me || status !== "online") &&
      visible.every((vote) => held.includes(vote)),
    voteless: held.length === 0 && local?.why?.kind === "has-no-vote" ? local.why : null,
    unheard: groups.map((group) => serversToContact(observed.view, group)).find((unheard) => unheard.length > 0) ?? [],
    orOff: tieBreaker !== null,
    away,
    unconfirmed: missing.filter(({ votes }) => votes.length > 0).map(({ name }) => name),
    without: missing.filter(({ votes }) => votes.length === 0).map(({ name }) => name),
    witness: witness && witness.reached !== true ? witness.message : null,
    tieBreaker: tieBreaker && tieBreaker.reached !== true ? tieBreaker.message : null,
    // A server whose packets arrive but can't be used (`unclear`) is still running, so don't suggest confirming that it
    // is off. The other side would get the same advice, and both would run the group.
    fenceable: fence ? away.filter(({ unclear }) => !unclear).map(({ server }) => server) : [],
  };
}

/** Returns the servers that the local server must contact once before it votes, because it has no saved state. */
export function serversToContact({ me }: View, { waiting, servers }: GroupView): readonly string[] {
  const local = servers.find(({ name }) => name === me);
  return findReason(waiting, "no-memory")?.unheard ?? findReason(local?.why, "vote-forgotten")?.unheard ?? [];
}

/** Returns the problems with votes. */
export function voteProblems(observed: ObservedState): Problem[] {
  const { view, tieBreakers = [], witness } = observed;
  const subject = { kind: "server", name: view.me } as const;
  const own = [
    ...(view.votes.quorum || view.leaving ? [] : [problem("no-majority", subject, { votes: missingVotes(observed) })]),
    ...(view.witness?.reached === false
      ? [vote("witness", witness?.name ?? "witness", witness?.message ?? view.witness.message)]
      : []),
    // With a single tie-breaker, use the engine's view: the tie-breaker may have responded too late, and only the
    // engine knows that such a response does not count.
    ...(tieBreakers.length > 1
      ? tieBreakers.filter(({ reached }) => reached === false).map(({ name, message }) =>
        vote("tie-breaker", name, message)
      )
      : view.tieBreaker?.reached === false
      ? [vote("tie-breaker", tieBreakers[0]?.name ?? "tie-breaker", tieBreakers[0]?.message ?? view.tieBreaker.message)]
      : []),
  ];
  const isKnown = (shared: Problem): boolean => own.some(({ kind }) => kind === shared.kind);
  return [...own, ...sharedProblems(view).filter((one) => !isKnown(one))];
}

/** Returns one problem for each way in which servers report that they can't use the witness or tie-breaker. */
function sharedProblems(view: View): Problem[] {
  return (["vote", "write", "write-untested"] as const).flatMap((kind) => {
    const isOfKind = (obstacle: Obstacle): boolean => obstacle.kind === kind;
    const affected = view.servers.filter(({ obstacles }) => obstacles?.some(isOfKind));
    const obstacle = affected[0]?.obstacles?.find(isOfKind);
    if (obstacle === undefined) return [];
    const { name, message = "" } = obstacle;
    const servers = affected.map((server) => server.name);
    const subject = { kind: "vote", name } as const;
    return kind === "vote"
      ? problem("vote-unreachable", subject, { vote: view.witness ? "witness" : "tie-breaker", message, servers })
      : problem(kind === "write" ? "witness-read-only" : "witness-untested", subject, { servers, obstacle });
  });
}

function vote(vote: "witness" | "tie-breaker", name: string, message: string): Problem {
  return problem("vote-unreachable", { kind: "vote", name }, { vote, message });
}
