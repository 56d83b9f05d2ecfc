/**
 * The configuration revision: a summary of all configuration changes so far, from which a server with an outdated
 * configuration learns what it may no longer do. Each `baton apply` increments the *generation*, and derives the next
 * revision from the previous one. `revisions.ts` and `regrouping.ts` have the rules.
 *
 * Some changes *close* a group: its old definition may still run somewhere, and must be confirmed down. After that, the
 * group is *cleared*. A *stamp* is the note of a revision in a record of the witness.
 *
 * @module
 */
import type { ClusterTimes } from "../timing.ts";
import type { Difference } from "./difference.ts";

/** A generation for each group: its own entry in `of`, or `all` if that is later. */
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
  /** A server needs a configuration of at least this generation on its disk to claim the group. */
  changed: GroupGenerations;
  /** A server must also run at least this generation, and the group must be confirmed down under all earlier ones. */
  closed: GroupGenerations;
  /** Groups that have lost a resource which no other group has gained so far. */
  losers: readonly string[];
  /**
   * Resources may have moved from the `givers` to the `heirs`, so the heirs wait until the givers are confirmed down.
   */
  givers: readonly string[];
  heirs: readonly string[];
  /** Groups that are no longer configured, and are not yet confirmed down. */
  removed: readonly string[];
  /**
   * The generation that replaced the witness or changed several votes. Absent if there is none, or all servers run it.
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
  /** The group is confirmed down under all generations before this one. */
  cleared: GroupGenerations;
  /** All servers have reported that they run at least this generation. */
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
  const marks = groups.map((group) => [group, Math.max(generationOf(a, group), generationOf(b, group))] as const);
  return { all, of: Object.fromEntries(marks.filter(([, generation]) => generation > all)) };
}

/** Returns `marks` with `generation` for these groups. */
export function withGeneration(
  marks: GroupGenerations,
  groups: readonly string[] | "all",
  generation: number,
): GroupGenerations {
  if (groups === "all") return mergeGenerations(marks, { all: generation, of: {} });
  return mergeGenerations(marks, { all: 0, of: Object.fromEntries(groups.map((group) => [group, generation])) });
}

/** Returns whether the group may still run somewhere under an earlier configuration. */
export function isUncleared({ edition: revision, cleared }: ConfigRevisionRecord, group: string): boolean {
  return generationOf(cleared, group) < generationOf(revision.closed, group);
}

/** Returns the key that identifies a stamp: its generation, followed by its coordinator. */
export function stampKey({ generation, asked }: Pick<Stamp, "generation" | "asked">): string {
  return `${generation} ${asked[0]}`;
}

/** Returns the revision that follows the one in `record`, for a change with the given difference. */
export function nextRevision(
  record: ConfigRevisionRecord,
  difference: Difference,
  { generation, digest, servers }: Pick<ConfigRevision, "generation" | "digest" | "servers">,
): ConfigRevision {
  const { edition: revision } = record;
  const { votes, added, removed, gainers } = difference;
  const uncleared = (groups: readonly string[]) => groups.filter((group) => isUncleared(record, group));
  const waiting = uncleared(revision.givers);
  // The revision does not record which resources earlier changes removed, so any new resource may be one of them.
  const earlier = gainers.length === 0 ? [] : [...revision.losers, ...uncleared(revision.removed)];
  const givers = unionOf(difference.givers, earlier);
  const closing = unionOf(givers, removed);
  const everything = votes || difference.replaced.length > 0 || difference.times !== undefined;
  const witness = difference.disjoint
    ? generation
    : record.met < (revision.witness ?? 0)
    ? revision.witness
    : undefined;
  const unfinished = record.stage < FINAL_RETIMING_STAGE ? revision.times : undefined;
  // A configuration that has not run here has given no lease more than the bridge to its timing (`retiming.ts`).
  const before = unfinished?.before ?? difference.times;
  const times = difference.times && before ? { generation, before } : unfinished;
  return {
    generation,
    digest,
    servers,
    changed: withGeneration(
      revision.changed,
      everything ? "all" : unionOf(closing, difference.changed, added),
      generation,
    ),
    closed: withGeneration(revision.closed, votes ? "all" : closing, generation),
    losers: unionOf(revision.losers, difference.losers).filter((group) => !closing.includes(group)),
    givers: unionOf(givers, waiting),
    heirs: unionOf(
      difference.heirs,
      earlier.length + waiting.length > 0 ? gainers : [],
      waiting.length > 0 ? revision.heirs : [],
    ),
    removed: unionOf(uncleared(revision.removed), removed).filter((group) => !added.includes(group)),
    ...(witness === undefined ? {} : { witness }),
    ...(times === undefined ? {} : { times }),
  };
}

function unionOf(...lists: (readonly string[])[]): string[] {
  return [...new Set(lists.flat())];
}
