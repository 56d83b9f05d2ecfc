/**
 * A voter's record for one group: the server that it granted its vote to (the holder), the epoch, and the outcome. A
 * vote that is not released is a *promise* to grant the group to no other server while the holder may be active.
 *
 * Vote records are the only durable state about group ownership. A voter persists the record before it grants its vote,
 * and the epoch never decreases. So a restart can't make it forget a vote or grant it twice.
 *
 * @module
 */

/**
 * The vote that this server has persisted for a group.
 *
 * @api VoteRecord
 */
export interface VoteRecord {
  /** The epoch of the latest vote that this server granted; 0 if it has granted none. */
  epoch: number;
  /** The server that received the vote; null if there was none. */
  holder: string | null;
  /** True if the holder has reported that it won a majority for this epoch. */
  won: boolean;
  /** True if the holder has reported that it is finished with this epoch: everything stopped, or never started. */
  released: boolean;
  /**
   * The earlier epoch under which the holder may be active, if this voter has advanced to `epoch` without voting for
   * it. Absent if that is `epoch` itself.
   */
  under?: number;
}

/** Returns the vote record of a voter that has never been asked. */
export function emptyVoteRecord(): VoteRecord {
  return { epoch: 0, holder: null, won: false, released: true };
}

/** Returns whether `voteRecord` names `server` as the one that may be active under `epoch`. */
export function isPromisedTo(voteRecord: VoteRecord, server: string, epoch: number): boolean {
  return voteRecord.holder === server && voteRecord.epoch === epoch && voteRecord.under === undefined &&
    !voteRecord.released;
}

/**
 * Returns `mine` updated with the record `theirs` from `sender`, or `mine` itself if nothing changes.
 *
 * A voter accepts only two facts without voting:
 *
 * - A holder has released the group. A release is final, even if another server reports it.
 * - The sender has won a majority for a later epoch. The previous holder was inactive when that majority voted.
 *
 * It does not adopt a later epoch that was never won, because the previous holder may still be active. If two servers
 * claimed the same epoch and one has withdrawn, the voter adopts the record of the winner. Otherwise its vote would
 * never count for the winner.
 */
export function updateRecord(mine: VoteRecord, theirs: VoteRecord, sender: string): VoteRecord {
  if (samePromise(mine, theirs)) {
    const won = mine.won || theirs.won;
    const released = mine.released || theirs.released;
    return won === mine.won && released === mine.released ? mine : { ...mine, won, released };
  }
  const mayReplaceSameEpoch = mine.under !== undefined || (mine.released && !mine.won);
  const isLater = theirs.epoch > mine.epoch || (theirs.epoch === mine.epoch && mayReplaceSameEpoch);
  if (isLater && theirs.holder === sender && theirs.won) return { ...theirs };
  return mine;
}

/** Returns whether the two records are equal. */
export function isSameRecord(mine: VoteRecord, theirs: VoteRecord): boolean {
  return samePromise(mine, theirs) && mine.won === theirs.won && mine.released === theirs.released;
}

/** Returns whether `promise` names a different holder than `other`, and may still be binding. */
function contradicts(promise: VoteRecord, other: VoteRecord): boolean {
  return promise.holder !== null && !promise.released && promise.holder !== other.holder;
}

/** Returns whether both are about the same promise. */
function samePromise(mine: VoteRecord, theirs: VoteRecord): boolean {
  return theirs.epoch === mine.epoch && theirs.holder === mine.holder && theirs.under === mine.under;
}

/**
 * Merges `mine` with the record `theirs` of a vote that is transferred to this server. Returns null if no single record
 * can represent both.
 *
 * From now on the promises of each vote bind both votes:
 *
 * - A later epoch that was won ends every earlier promise. This does not hold with a tie-breaker (`hasWeakVote`), where
 *   the later epoch may have ended before the earlier promise was made.
 * - Otherwise a promise to a server that may be active takes precedence over a record that merely has a later epoch.
 * - Of two promises to the same server the later one stays, as when that server claims again at a single voter.
 * - One voter can't keep promises to two different servers.
 *
 * `isBound` is false if this server had no vote, and so no promise, of its own.
 */
export function mergeTransferredRecord(
  mine: VoteRecord,
  theirs: VoteRecord,
  isBound: boolean,
  hasWeakVote: boolean,
): VoteRecord | null {
  if (samePromise(mine, theirs)) return updateRecord(mine, theirs, "");
  if (theirs.won && theirs.epoch >= mine.epoch && !(hasWeakVote && isBound && contradicts(mine, theirs))) {
    return { ...theirs };
  }
  if (mine.won && mine.epoch >= theirs.epoch && !(hasWeakVote && contradicts(theirs, mine))) return mine;
  if (theirs.released || theirs.holder === null) {
    if (theirs.epoch <= mine.epoch) return mine;
    if (!isBound || mine.released) return { ...theirs };
    // Advance to the later epoch, which may have been won just before a power loss and must not be won a second time.
    return hasWeakVote ? mine : advancedTo(mine, theirs.epoch);
  }
  if (isBound && !mine.released) return mine.holder === theirs.holder ? laterPromise(mine, theirs) : null;
  return theirs.epoch >= mine.epoch ? { ...theirs } : advancedTo(theirs, mine.epoch);
}

/** Returns the later of two promises to one server, under an epoch that is no lower than that of either record. */
function laterPromise(mine: VoteRecord, theirs: VoteRecord): VoteRecord {
  const isLater = (theirs.under ?? theirs.epoch) > (mine.under ?? mine.epoch);
  const [earlier, later] = isLater ? [mine, theirs] : [theirs, mine];
  return later.epoch >= earlier.epoch ? { ...later } : advancedTo(later, earlier.epoch);
}

/**
 * Returns the record that a voter without stored state keeps when it first receives `theirs`: the later of the two. But
 * an epoch that was never won ends no earlier promise, and this voter may have made that promise before it lost its
 * state. The result then keeps protecting the earlier holder.
 */
export function recoverRecord(mine: VoteRecord, theirs: VoteRecord): VoteRecord {
  const isLater = theirs.epoch > mine.epoch || (theirs.epoch === mine.epoch && theirs.won && contradicts(theirs, mine));
  const [earlier, later] = isLater ? [mine, theirs] : [theirs, mine];
  const mayEarlierHolderBeActive = (earlier.won || earlier.under !== undefined) && contradicts(earlier, later);
  if (mayEarlierHolderBeActive && !later.won && later.under === undefined) return advancedTo(earlier, later.epoch);
  return isLater ? { ...theirs } : mine;
}

/**
 * Returns the record advanced to a later `epoch`. It no longer confirms any lease, but still excludes other servers
 * until the holder is silent or reports that it has finished.
 */
export function advancedTo({ holder, epoch: before, under }: VoteRecord, epoch: number): VoteRecord {
  return { epoch, holder, won: false, released: false, under: under ?? before };
}
