/**
 * Decides whether this server's Redis may become the primary. Every other Redis then copies it, so a promotion discards
 * whatever only they have.
 *
 * ## Assumptions
 *
 * - Every Redis starts as a read-only replica of the group's address (`preflight.ts` checks that), and only Baton
 *   promotes one. The address comes up after the promotion, and the engine runs the group on one server at a time.
 * - A replica whose own link is down refuses to synchronize others (`NOMASTERLINK`).
 * - With the same replication ID, the data at a higher offset includes every write up to a lower one.
 *
 * ## Why data survives
 *
 * 1. **Only a promotion discards data.** Replicas copy only from a promoted process. A primary that restarts, empty or
 *    stale, is a replica of its own address, so it accepts no write and feeds nobody until it passes these rules again.
 * 2. **Copies are totally ordered,** by their stamp (`state.ts`) and then by their offset. A stamp is replicated and
 *    persisted like any write, and exceeds every stamp that its writer has seen. So within a history the order is that
 *    of the writes, except that a copy which has forgotten its offset ranks last among those with its stamp. A client
 *    may delete the stamp until the next check, so a copy also gets the stamps of those behind it in its history.
 *    Histories that never met are ordered by the servers' clocks.
 * 3. **A switchover loses no acknowledged write.** The former primary is demoted before the group is released, so its
 *    offset is final and covers all that it has acknowledged. The target is promoted only if it has read that copy, and
 *    does not rank below it. Otherwise its start fails, and the group returns. `handover.ts` only makes success likely.
 *    This holds for every other attempt too, as long as the former primary is intact, even if it is drained. A drained
 *    server is often stopped next, so every failed attempt records its position (`formerCopyOf`). A copy that ranks
 *    below that position, as read now or as recorded, is not promoted until the drain ends.
 * 4. **An empty replica replaces no data.** It is promoted only if every other Redis answers and is empty too, as in a
 *    new cluster. A data set that clients have emptied has a stamp or an offset, and counts as data. The exceptions are
 *    an operator's order, and a restarted primary that persists nothing while the silent servers are out of the cluster.
 * 5. **Some server is promoted.** By 2, the newest reachable copy yields to none, and after a failed start the engine
 *    tries the other servers. If that copy's server can't run the group, the others proceed unless they would discard
 *    more than the latest writes. That, like the end of a drain, is left to an operator.
 *
 * @module
 */
import { Fault } from "../../core/base/fault.ts";
import type { ActivationReason, GroupPeer } from "../../core/plugin/contract.ts";
import type { State } from "./state.ts";

/** Data that is behind by no more than this lacks only the latest writes. */
const RECENT_MS = 30_000;
/** The time that a Redis which does not answer gets to start. */
const START_WAIT_MS = 10_000;

/** The state of a Redis, or why it can't be read. */
export type Reading = State | Fault;

/** The facts by which a copy is ranked. */
type Position = Pick<State, "history" | "stampMs" | "offset" | "hasKeys">;

/** The copy of a former primary that an operator holds back, as it was last read. */
export interface FormerCopy extends Position {
  server: string;
}

export interface Situation {
  reason: ActivationReason;
  own: Reading;
  peers: readonly (GroupPeer & { reading: Reading })[];
  /** The latest stamp that this agent has written; 0 if there is none. */
  writtenMs: number;
  former?: FormerCopy | undefined;
  /** True if the local Redis is configured to persist nothing. */
  isVolatile: boolean;
  isForced: boolean;
  /** The wall clock, and the time since this start began. */
  nowMs: number;
  waitedMs: number;
}

export type Decision =
  /** `discards`: a server whose data ranks higher. */
  | { do: "promote"; own: State; discards?: string | undefined }
  /** `server` is absent for the local Redis. */
  | { do: "wait"; server?: string }
  | { do: "fail"; fault: Fault }
  | { do: "refuse"; why: "unavailable" | "behind" | "empty" | "unverified"; server: string };

export function decide(situation: Situation): Decision {
  const { own, reason, nowMs, waitedMs } = situation, peers = withFormerPrimary(situation);
  if (!isLoaded(own)) return withoutOwnData({ ...situation, peers });
  const loaded = peers.flatMap(({ reading, ...peer }) => isLoaded(reading) ? [{ ...peer, state: reading }] : []);
  const unread = peers.filter(({ reading }) => !isLoaded(reading));
  const all = [own, ...loaded.map(({ state }) => state)];
  const newer = loaded.filter(({ state }) => compare(state, own, all) > 0);
  if (situation.isForced) return { do: "promote", own, discards: newer[0]?.name };

  const better = newer.find(({ state, isCandidate }) =>
    isCandidate || reason === "move" || isEmpty(own) || stampOf(state, all) - stampOf(own, all) > RECENT_MS
  );
  if (better) return { do: "refuse", why: isEmpty(own) ? "empty" : "behind", server: better.name };
  const former = formerCopyOf(situation) ?? situation.former;
  // A drain may end while Redis still loads its data there.
  const awaitable = [...newer, ...unread].filter(({ isDrained }) => isDrained)
    .concat(unread.filter(({ isCandidate, reading }) => isCandidate && isLoading(reading)));
  const ahead = awaitable.find(({ name }) => name === former?.server && compare(former, own, [former, own]) > 0);
  if (ahead) return { do: "refuse", why: "behind", server: ahead.name };
  // A failed switchover reaches a third server as a failover, while the former primary is intact.
  const intact = unread.find(({ wasActive, isCandidate, hasFailed, reading }) =>
    wasActive && isCandidate && (reason === "move" || (reason === "failover" && !hasFailed && isCutOff(reading)))
  );
  if (intact) return { do: "refuse", why: "unverified", server: intact.name };

  const needsAll = isEmpty(own) && !(reason === "recover" && situation.isVolatile);
  const missing = unread.filter(({ isCandidate, reading }) =>
    needsAll || isCandidate || (isEmpty(own) && isLoading(reading))
  );
  const awaited = missing.find(({ reading }) => isLoading(reading) || waitedMs < START_WAIT_MS);
  if (awaited && nowMs - own.stampMs > RECENT_MS) return { do: "wait", server: awaited.name };
  if (isEmpty(own) && missing[0]) return { do: "refuse", why: "empty", server: missing[0].name };
  return { do: "promote", own, discards: newer[0]?.name };
}

/** Returns the former primary's copy. Only a new reading of its server, or a later primary's, replaces the record. */
export function formerCopyOf({ peers, former }: Situation): FormerCopy | undefined {
  const copies = peers.flatMap(({ name, isHeldBack, isDrained, isCandidate, reading }): FormerCopy[] => {
    if (!isLoaded(reading)) return name === former?.server ? [former] : [];
    const { history, stampMs, offset, hasKeys, writer } = reading;
    const wasPrimary = isCandidate || writer === name;
    return wasPrimary && (isHeldBack || isDrained) ? [{ server: name, history, stampMs, offset, hasKeys }] : [];
  });
  return copies.toSorted((a, b) => compare(b, a, copies))[0];
}

/**
 * Counts the former primary as a candidate if only a drain or `failover: manual` holds it back. The newest stamp names
 * it for an agent that has not seen it serve. The stamp can't replace that sighting (`wasActive`): a lagging copy may
 * have an earlier primary's stamp, and a Redis that is out of memory accepts none.
 */
function withFormerPrimary({ own, peers }: Situation): Situation["peers"] {
  const [newest] = [own, ...peers.map(({ reading }) => reading)].filter(isLoaded).sort((a, b) => b.stampMs - a.stampMs);
  return peers.map((peer) =>
    peer.isHeldBack && peer.name === newest?.writer ? { ...peer, isCandidate: true, wasActive: true } : peer
  );
}

/** Waits for the local Redis, unless another server can serve the same data at once. */
function withoutOwnData({ own, peers, reason, writtenMs, isForced, nowMs, waitedMs }: Situation): Decision {
  const ready = peers.find(({ isCandidate, wasActive, reading }) =>
    isCandidate && isLoaded(reading) &&
    ((reason === "move" && wasActive) || reading.stampMs >= Math.max(writtenMs, nowMs - RECENT_MS))
  );
  if (ready && !isForced) return { do: "refuse", why: "unavailable", server: ready.name };
  if (!(own instanceof Fault) || waitedMs < START_WAIT_MS) return { do: "wait" };
  // Without a standby, a failure would only add the delay before the next start to a slow restart of Redis.
  // One that is no candidate counts too, because an operator may move the group there.
  const hasStandby = peers.some(({ reading }) => isLoaded(reading) && !isEmpty(reading));
  const isRestarting = reason === "recover" && own.symptom === "connection-refused";
  return isRestarting && !hasStandby ? { do: "wait" } : { do: "fail", fault: own };
}

/** Returns whether a Redis has never held data. */
export function isEmpty({ hasKeys, offset }: State): boolean {
  return !hasKeys && offset === 0;
}

function isLoaded(reading: Reading): reading is State {
  return !(reading instanceof Fault || reading.isLoading);
}

function isLoading(reading: Reading): boolean {
  return !(reading instanceof Fault) && reading.isLoading;
}

function isCutOff(reading: Reading): boolean {
  return reading instanceof Fault && reading.symptom !== "connection-refused";
}

/** Returns a positive number if `one` is newer. Before the first stamp, keys count for more than a foreign offset. */
function compare(one: Position, other: Position, all: readonly Position[]): number {
  const hadKeys = (state: Position): number => Number(includedIn(state, all).some(({ hasKeys }) => hasKeys));
  return stampOf(one, all) - stampOf(other, all) || hadKeys(one) - hadKeys(other) || one.offset - other.offset;
}

function stampOf(state: Position, all: readonly Position[]): number {
  return Math.max(...includedIn(state, all).map(({ stampMs }) => stampMs));
}

/** Returns the copies whose writes `state` is known to include. */
function includedIn(state: Position, all: readonly Position[]): Position[] {
  return all.filter((one) =>
    one === state || (one.history === state.history && one.offset > 0 && one.offset <= state.offset)
  );
}
