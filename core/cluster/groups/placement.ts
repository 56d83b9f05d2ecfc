/**
 * Chooses the server that should run a group. This is the "failover policy" of NEC's EXPRESSCLUSTER guide. Among the
 * eligible servers it prefers, in this order:
 *
 * 1. servers that are responsive, over those that would delay the cluster for longer than a lease (`hangs`);
 * 2. the server that an operator requested. If that server is slow, the request is ignored in favour of any fast server
 *    with the same number of errors or fewer;
 * 3. healthy servers, over those with a failing monitor (`unwell`);
 * 4. servers that no exclusion rule or drain applies to (`crowded`);
 * 5. servers with the fewest errors, except with the policy `priority`;
 * 6. fast servers, over those with a slow disk or link (`slow`);
 * 7. the server that the group's `policy` selects.
 *
 * The field names in parentheses are those that the servers send in their heartbeats.
 *
 * @module
 */
import type { Condition, PassedOver, Requester, Why } from "../reasons/why.ts";
import type { Policy } from "../spec.ts";

/** A server as placement sees it. */
export interface Candidate {
  server: string;
  /** True if it is this server, or is reachable. */
  alive: boolean;
  /** True if it could run the group now. */
  ready: boolean;
  /** True if it was the last to run the group. */
  last?: boolean;
  /** Why it is not alive or not ready. */
  why?: Condition;
  /** The exclusion rule or drain because of which the group should preferably run elsewhere. */
  crowded?: Condition;
  /** A monitor from the group's `healthy` list that is in error there. */
  unwell?: Condition;
  /** True if that server reports that such a monitor has not passed yet. Only a failback waits for it. */
  unchecked?: true;
  /** Why its disk or its links are too slow to win a claim in good time. */
  slow?: Condition;
  /** True if it is so slow that even a server with recorded errors is a better choice. */
  hangs?: true;
  errors: number;
}

/** The server that should run the group, and why. */
export interface Placement {
  server: string | undefined;
  why: Why;
}

/** The policy and the request that placement takes into account. */
export interface PlacementRequest {
  policy?: Policy | undefined;
  /** The server that an operator requested. */
  wanted?: string | undefined;
  /** The operator or component that made the request. */
  by?: Requester;
}

/** Chooses among `candidates`, which are in the order of the group's servers. */
export function place(candidates: readonly Candidate[], request: PlacementRequest = {}): Placement {
  const eligible = candidates.filter((candidate) => candidate.alive && candidate.ready);
  const responsive = prefer(eligible, ({ hangs }) => hangs === undefined);
  const requested = responsive.find((candidate) =>
    candidate.server === request.wanted &&
    (candidate.slow === undefined || !hasFasterAlternative(candidate, responsive))
  );
  if (requested) {
    const { server } = requested;
    return { server, why: { kind: "asked-for", by: request.by ?? "an operator", server } };
  }
  if (eligible.length === 0) {
    return { server: undefined, why: { kind: "none-able", before: whyPassedOver(candidates) } };
  }
  const shortlist = prefer(
    prefer(responsive, ({ unwell }) => unwell === undefined),
    ({ crowded }) => crowded === undefined,
  );
  const fewestErrors = Math.min(...shortlist.map(({ errors }) => errors));
  const leastFailing = request.policy === "priority"
    ? shortlist
    : shortlist.filter(({ errors }) => errors === fewestErrors);
  const fast = prefer(leastFailing, ({ slow }) => slow === undefined);
  const last = request.policy === "last" ? fast.find((candidate) => candidate.last) : undefined;
  if (last) return { server: last.server, why: { kind: "had-it-last", server: last.server } };
  // There always is one: `choice` is not empty, and at least one candidate has the fewest errors.
  const best = fast[0]!;
  const { server } = best;
  const passedOver = candidates.slice(0, candidates.indexOf(best));
  if (passedOver.length === 0) return { server, why: { kind: "first", server } };
  return { server, why: { kind: "next", server, before: whyPassedOver(passedOver, best, fewestErrors) } };
}

/** Returns whether there is a fast candidate with the same number of errors as this one, or fewer. */
function hasFasterAlternative({ errors }: Candidate, candidates: readonly Candidate[]): boolean {
  return candidates.some((other) => other.slow === undefined && other.errors <= errors);
}

/** Returns the candidates that match, or all of them if none does. */
function prefer(candidates: readonly Candidate[], matches: (candidate: Candidate) => boolean): readonly Candidate[] {
  const matching = candidates.filter(matches);
  return matching.length > 0 ? matching : candidates;
}

/** Returns, for each of `candidates`, why it was passed over in favour of `best`. */
function whyPassedOver(candidates: readonly Candidate[], best?: Candidate, fewestErrors = Infinity): PassedOver[] {
  return candidates.map(({ server, why, slow, unwell, crowded, errors }) => {
    if (why !== undefined) return { server, is: why };
    if (slow !== undefined && best?.slow === undefined) return { server, is: slow };
    if (unwell !== undefined && best?.unwell === undefined) return { server, is: unwell };
    if (crowded !== undefined && best?.crowded === undefined) return { server, is: crowded };
    return { server, is: errors > fewestErrors ? { kind: "has-errors", count: errors } : { kind: "not-ready" } };
  });
}
