/**
 * The data record: what a voter persists about the replicas of a group's mirrored data, namely which of them have every
 * acknowledged write. `replicas.ts` has the rules and their proof.
 *
 * @module
 */

/** A record's position in the order of all records of a group. */
export interface RecordPosition {
  /** The epoch of the active server that created the record. */
  epoch: number;
  /** Increases with each record, whichever server creates it. */
  generation: number;
}

/** The list of a group's current replicas. */
export interface DataRecord extends RecordPosition {
  /** Server -> its volume. These replicas have every write acknowledged so far. */
  current: Readonly<Record<string, string>>;
  /** Server -> how often its replica had failed when an active server last saw it up to date. Absent if never. */
  failures?: Readonly<Record<string, number>>;
  /**
   * Since when a replica is missing from `current` (`Replica.lostAt`). Absent if none is, or if the time is unknown.
   */
  since?: string;
}

/** The state of its own replica that a server sends when it claims a group. */
export interface OwnReplica {
  /** Identifies its volume. */
  volume: string;
  /**
   * How often the replica's disk has failed. Sent only after the replica is up to date again, until a data record
   * includes this count.
   */
  failures?: number;
  /** The latest record that an operator has overridden by discarding writes, so that this server can run the group. */
  discards?: RecordPosition;
}

/** Returns whether `a` was made after `b`. */
export function isLater(a: RecordPosition, b: RecordPosition): boolean {
  return a.epoch > b.epoch || (a.epoch === b.epoch && a.generation > b.generation);
}

/**
 * Returns the later of two records; `mine` itself if `theirs` adds nothing. With a tie-breaker, two servers may have
 * created different records at the same position. Then only the replicas that both list are certainly current.
 */
export function latest(mine: DataRecord | undefined, theirs: DataRecord | undefined): DataRecord | undefined {
  if (theirs === undefined || mine === undefined || isLater(mine, theirs)) return mine ?? theirs;
  if (isLater(theirs, mine)) return theirs;
  const common = Object.entries(mine.current).filter(([server, volume]) =>
    theirs.current[server] === volume && theirs.failures?.[server] === mine.failures?.[server]
  );
  return common.length === Object.keys(mine.current).length ? mine : { ...mine, current: Object.fromEntries(common) };
}
