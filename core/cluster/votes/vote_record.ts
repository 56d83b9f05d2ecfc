/**
 * The memory of a voter for a group: the server that got its yes, the epoch, and what became of it.
 *
 * Vote records are the whole durable memory of ownership. A voter writes one before it says yes, and its epoch never
 * decreases. So a restart can't make it forget a yes or give it twice.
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
 * Returns what `mine` becomes after `theirs` was heard from `sender`, or `mine` itself if nothing is learnt.
 *
 * A voter believes only two things without a vote:
 *
 * - A holder released the group. This can't be taken back, even if another server reports it.
 * - A sender that has won a majority holds a later epoch. The holder before it was passive when the majority said yes.
 *
 * It does not believe a later epoch that was never won, because the holder before it may still be active. If two
 * servers claimed the same epoch and one has given it up, the voter believes the one that won it. Otherwise its vote
 * would never count for the winner.
 */
export function learn(mine: VoteRecord, theirs: VoteRecord, sender: string): VoteRecord {
  if (samePromise(mine, theirs)) {
    const won = mine.won || theirs.won;
    const released = mine.released || theirs.released;
    return won === mine.won && released === mine.released ? mine : { ...mine, won, released };
  }
  const free = mine.under !== undefined || (mine.released && !mine.won);
  const later = theirs.epoch > mine.epoch || (theirs.epoch === mine.epoch && free);
  if (later && theirs.holder === sender && theirs.won) return { ...theirs };
  return mine;
}

/** Returns whether both say the same. */
export function alike(mine: VoteRecord, theirs: VoteRecord): boolean {
  return samePromise(mine, theirs) && mine.won === theirs.won && mine.released === theirs.released;
}

/** Returns whether `promise` was given to another server than `other`, and may still count. */
function contradicts(promise: VoteRecord, other: VoteRecord): boolean {
  return promise.holder !== null && !promise.released && promise.holder !== other.holder;
}

/** Returns whether both are about the same promise. */
function samePromise(mine: VoteRecord, theirs: VoteRecord): boolean {
  return theirs.epoch === mine.epoch && theirs.holder === mine.holder && theirs.under === mine.under;
}

/**
 * Returns what `mine` becomes when a vote with the memory `theirs` is added, or null if one vote record can't say that.
 *
 * From now on the promises of both votes must hold for both:
 *
 * - A later epoch that was won ends every earlier promise. This is not so if votes are `weak` (a tie-breaker): there
 *   the later epoch can have been over before the earlier promise was given.
 * - Otherwise a promise to a server that may be active goes before a mere epoch.
 * - Of two promises to one server the later one stays, as it does when that server claims again at a single voter.
 * - One voter can't keep two promises to different servers.
 *
 * `bound` is false if this server had no vote, and so no promise, of its own.
 */
export function inherit(mine: VoteRecord, theirs: VoteRecord, bound: boolean, weak: boolean): VoteRecord | null {
  if (samePromise(mine, theirs)) return learn(mine, theirs, "");
  if (theirs.won && theirs.epoch >= mine.epoch && !(weak && bound && contradicts(mine, theirs))) return { ...theirs };
  if (mine.won && mine.epoch >= theirs.epoch && !(weak && contradicts(theirs, mine))) return mine;
  if (theirs.released || theirs.holder === null) {
    if (theirs.epoch <= mine.epoch) return mine;
    if (!bound || mine.released) return { ...theirs };
    // The later epoch may have been won just before a loss of power, and nobody may win it again.
    return weak ? mine : raised(mine, theirs.epoch);
  }
  if (bound && !mine.released) return mine.holder === theirs.holder ? laterPromise(mine, theirs) : null;
  return theirs.epoch >= mine.epoch ? { ...theirs } : raised(theirs, mine.epoch);
}

/** Returns the later of two promises to one server, under an epoch that is no lower than that of either record. */
function laterPromise(mine: VoteRecord, theirs: VoteRecord): VoteRecord {
  const isLater = (theirs.under ?? theirs.epoch) > (mine.under ?? mine.epoch);
  const [earlier, later] = isLater ? [mine, theirs] : [theirs, mine];
  return later.epoch >= earlier.epoch ? { ...later } : raised(later, earlier.epoch);
}

/**
 * Returns what a voter without memory makes of `mine` when it first hears `theirs`: the later one. But an epoch that
 * was never won ends no earlier promise, and the voter may have given that. Then it keeps others away from that holder.
 */
export function recalled(mine: VoteRecord, theirs: VoteRecord): VoteRecord {
  const isLater = theirs.epoch > mine.epoch || (theirs.epoch === mine.epoch && theirs.won && contradicts(theirs, mine));
  const [earlier, later] = isLater ? [mine, theirs] : [theirs, mine];
  const mayServe = (earlier.won || earlier.under !== undefined) && contradicts(earlier, later);
  if (mayServe && !later.won && later.under === undefined) return raised(earlier, later.epoch);
  return isLater ? { ...theirs } : mine;
}

/**
 * Returns a record that has gone on to a later `epoch`. It confirms nothing any more, but keeps others away until the
 * holder is silent or says that it is through.
 */
export function raised({ holder, epoch: before, under }: VoteRecord, epoch: number): VoteRecord {
  return { epoch, holder, won: false, released: false, under: under ?? before };
}
