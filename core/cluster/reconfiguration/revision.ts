/**
 * The configuration revision: a summary of all configuration changes so far, from which a server with an outdated
 * configuration learns what it may no longer do. Each `baton apply` increments the *generation*, and derives the next
 * revision from the previous one. `revisions.ts` and `old_config_guard.ts` have the rules.
 *
 * The revision also keeps a resource from running twice. If an address moves from group A to group B, a server with the
 * old configuration may still run it in A, so B must wait until the old A is confirmed down everywhere.
 *
 * These types are stored and sent in heartbeats, so their field names are fixed. They use these terms:
 *
 * - `edition` is the revision.
 * - A change **closes** a group if the group's old definition must be confirmed down, as for A above. That applies to a
 *   group that may have passed a resource on, to a removed group, and to all groups if the set of votes changes.
 * - A closed group is **cleared** once it has been confirmed down. Until then it is *uncleared*.
 * - A **giver** is a group that a resource may have moved from (A), and an **heir** one that it may have moved to (B).
 * - A **stamp** is a note of the revision in a group's record in the witness. It stops a server that missed the change
 *   but still reaches the witness.
 *
 * @module
 */
import type { ClusterTimes } from "../timing.ts";
import type { Difference } from "./difference.ts";

/** A generation for each group: its own entry in `of`, or the common value `all` if that is later. */
export interface GroupGenerations {
  all: number;
  of: Record<string, number>;
}

/** A configuration revision. */
export interface ConfigRevision {
  /** The number of configurations applied so far. */
  generation: number;
  /** The digest of the latest configuration. */
  digest: string;
  servers: readonly string[];
  /** The latest generation that changed each group. A server needs at least that one on its disk to claim the group. */
  changed: GroupGenerations;
  /**
   * The latest generation that closed each group. A server must also *run* at least that one to claim the group, and
   * the group must be confirmed down under all earlier ones.
   */
  closed: GroupGenerations;
  /** Groups that have lost a resource which no other group has gained so far. A later change may make them givers. */
  losers: readonly string[];
  /**
   * Resources may have moved from the `givers` to the `heirs`, so the heirs wait until the givers are confirmed down.
   */
  givers: readonly string[];
  heirs: readonly string[];
  /** Groups that are no longer configured, and are not yet confirmed down. */
  removed: readonly string[];
  /**
   * The generation that replaced the witness or changed several votes, so that old and new majorities need not overlap.
   * Absent if there is none, or if all servers run it.
   */
  witness?: number;
  /**
   * The generation that changed the timing, and the timing before it. Absent if all servers use the configured timing.
   */
  times?: { generation: number; before: ClusterTimes };
}

/** A revision and the cluster's progress with it. Servers pass this on in their heartbeats. */
export interface ConfigRevisionRecord {
  edition: ConfigRevision;
  /** For each group, a generation such that the group is confirmed down under all earlier ones. */
  cleared: GroupGenerations;
  /** The latest generation that all servers have reported running. */
  met: number;
  /** The keys (`stampKey`) of the stamps whose configuration was never committed. */
  voided: readonly string[];
  /** This server's stage in a change of timing (`retiming.ts`). */
  stage: number;
}

/** The note of a revision in a group's witness record. */
export interface Stamp {
  generation: number;
  /** The generation that a server needs to claim the group. */
  changed: number;
  servers: readonly string[];
  /** The servers that took part in the change, with the coordinator first. */
  asked: readonly string[];
}

/** A configuration that a server is about to commit. */
export interface Proposal {
  edition: ConfigRevision;
  /** The servers that take part, with the coordinator first. */
  asked: readonly string[];
  /** True if some server does not take part, so that every witness record must be stamped before the commit. */
  strict: boolean;
  /** The keys (`stampKey`) of the stamps of unknown configurations that this proposal may overwrite. */
  over: readonly string[];
}

/** A configuration that a server has prepared, identified as in the stamps of its proposal. */
export type PreparedConfig = Pick<Stamp, "generation" | "servers" | "asked"> & Pick<Proposal, "strict">;

/** The last stage of a change of timing. */
export const FINAL_RETIMING_STAGE = 3;

/** The record of a cluster that has no revision yet. */
export const NO_REVISION: ConfigRevisionRecord = {
  edition: {
    generation: 0,
    digest: "",
    servers: [],
    changed: { all: 0, of: {} },
    closed: { all: 0, of: {} },
    losers: [],
    givers: [],
    heirs: [],
    removed: [],
  },
  cleared: { all: 0, of: {} },
  met: 0,
  voided: [],
  stage: 0,
};

/** Returns the generation for a group. */
export function generationOf({ all, of }: GroupGenerations, group: string): number {
  return Object.hasOwn(of, group) ? Math.max(all, of[group]!) : all;
}

/** Returns the later generation for each group. */
export function mergeGenerations(a: GroupGenerations, b: GroupGenerations): GroupGenerations {
  const all = Math.max(a.all, b.all);
  const groups = [...new Set([...Object.keys(a.of), ...Object.keys(b.of)])].sort();
  const entries = groups.map((group) => [group, Math.max(generationOf(a, group), generationOf(b, group))] as const);
  return { all, of: Object.fromEntries(entries.filter(([, generation]) => generation > all)) };
}

/** Returns `generations` with the entries of these groups raised to `generation`. */
export function withGeneration(
  generations: GroupGenerations,
  groups: readonly string[] | "all",
  generation: number,
): GroupGenerations {
  if (groups === "all") return mergeGenerations(generations, { all: generation, of: {} });
  return mergeGenerations(generations, { all: 0, of: Object.fromEntries(groups.map((group) => [group, generation])) });
}

/** Returns whether the group is closed but not cleared yet, and so may still run under an earlier configuration. */
export function isUncleared({ edition: revision, cleared }: ConfigRevisionRecord, group: string): boolean {
  return generationOf(cleared, group) < generationOf(revision.closed, group);
}

/** Returns the key that identifies a stamp: its generation, followed by the server that coordinated the change. */
export function stampKey({ generation, asked }: Pick<Stamp, "generation" | "asked">): string {
  return `${generation} ${asked[0]}`;
}

/**
 * Returns the revision that follows the one in `record`, for a change with the given difference. It combines the
 * effects of this change with whatever earlier changes have left unfinished.
 */
export function nextRevision(
  record: ConfigRevisionRecord,
  difference: Difference,
  { generation, digest, servers }: Pick<ConfigRevision, "generation" | "digest" | "servers">,
): ConfigRevision {
  const { edition: previous } = record;
  const { votes: changesVotes, added: addedGroups, removed: removedGroups, gainers: groupsGainingResources } =
    difference;
  const onlyUncleared = (groups: readonly string[]) => groups.filter((group) => isUncleared(record, group));
  // Givers of earlier changes stay givers until they are confirmed down.
  const unclearedGivers = onlyUncleared(previous.givers);
  // A resource may also move in two changes: one removes it, and a later one adds it to another group. The revision
  // does not record which resources earlier changes removed, so any new resource may be one of them.
  const giversFromEarlierChanges = groupsGainingResources.length === 0
    ? []
    : [...previous.losers, ...onlyUncleared(previous.removed)];
  const newGivers = unionOf(difference.givers, giversFromEarlierChanges);
  const groupsToClose = unionOf(newGivers, removedGroups);
  // With other votes, a replaced server or other timing, an outdated server may claim no group at all.
  const affectsAllGroups = changesVotes || difference.replaced.length > 0 || difference.times !== undefined;
  // A change after which old and new majorities need not overlap stays on record until all servers run it.
  const newVotesGeneration = difference.disjoint
    ? generation
    : record.met < (previous.witness ?? 0)
    ? previous.witness
    : undefined;
  const unfinishedTimingChange = record.stage < FINAL_RETIMING_STAGE ? previous.times : undefined;
  // If an earlier change of the timing is unfinished, this one starts from the timing before that change.
  // `proposals.ts` allows this only while the earlier change has not run here. So no lease has its timing yet: at most,
  // one is in the interim state that is safe under both timings (the "bridge" in `retiming.ts`).
  const previousTiming = unfinishedTimingChange?.before ?? difference.times;
  const timingChange = difference.times && previousTiming
    ? { generation, before: previousTiming }
    : unfinishedTimingChange;
  return {
    generation,
    digest,
    servers,
    changed: withGeneration(
      previous.changed,
      affectsAllGroups ? "all" : unionOf(groupsToClose, difference.changed, addedGroups),
      generation,
    ),
    closed: withGeneration(previous.closed, changesVotes ? "all" : groupsToClose, generation),
    losers: unionOf(previous.losers, difference.losers).filter((group) => !groupsToClose.includes(group)),
    givers: unionOf(newGivers, unclearedGivers),
    heirs: unionOf(
      difference.heirs,
      // Any group that gains a resource may have got it from the giver of an earlier change.
      giversFromEarlierChanges.length + unclearedGivers.length > 0 ? groupsGainingResources : [],
      // Earlier heirs keep waiting for as long as any earlier giver is uncleared.
      unclearedGivers.length > 0 ? previous.heirs : [],
    ),
    removed: unionOf(onlyUncleared(previous.removed), removedGroups).filter((group) => !addedGroups.includes(group)),
    ...(newVotesGeneration === undefined ? {} : { witness: newVotesGeneration }),
    ...(timingChange === undefined ? {} : { times: timingChange }),
  };
}

function unionOf(...lists: (readonly string[])[]): string[] {
  return [...new Set(lists.flat())];
}
