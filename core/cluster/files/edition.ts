/**
 * The edition: what all files that were applied so far mean for a server that does not run the latest one. Each
 * `baton apply` makes the next edition of the one before. `editions.ts` and `regrouping.ts` have the rules.
 *
 * @module
 */
import type { ClusterTimes } from "../timing.ts";
import type { Difference } from "./difference.ts";

/** A generation of the file for each group: its own entry, or `all` if that is later. */
export interface Marks {
  all: number;
  of: Record<string, number>;
}

/** The edition. */
export interface Edition {
  /** The number of files that were applied. */
  generation: number;
  /** The digest of the latest one. */
  digest: string;
  servers: readonly string[];
  /** A server needs a file of this generation to claim the group. */
  changed: Marks;
  /** A server must also run it, and the group has to be seen down under all earlier ones. */
  closed: Marks;
  /** Groups that have lost a resource which no other group has got so far. */
  losers: readonly string[];
  /** The `heirs` may have resources of the `givers`, and wait until these have been seen down. */
  givers: readonly string[];
  heirs: readonly string[];
  /** Groups that the file does not have any more, and that have yet to be seen down. */
  removed: readonly string[];
  /** The generation that has brought another witness, or changed several votes. Left out: none has, or all servers run it. */
  witness?: number;
  /** The generation that has brought other times, and those before it. Left out: all servers use the file's. */
  times?: { generation: number; before: ClusterTimes };
}

/** The edition, and how far the cluster has come with it. Servers pass it on in their heartbeats. */
export interface EditionRecord {
  edition: Edition;
  /** The group has been seen down under all generations before this one. */
  cleared: Marks;
  /** All servers have been heard running this generation. */
  met: number;
  /** Stamps in the witness whose file never counted (`keyOf`). */
  voided: readonly string[];
  /** How far this server has come with the other times (`retiming.ts`). */
  stage: number;
}

/** The note of the file in a record of the witness. */
export interface Stamp {
  generation: number;
  /** The generation that a server needs to claim the group. */
  changed: number;
  servers: readonly string[];
  /** The servers that took part in the change; the one that applied the file first. */
  asked: readonly string[];
}

/** A file that a server is about to commit. */
export interface Proposal {
  edition: Edition;
  /** The servers that take part, that one first. */
  asked: readonly string[];
  /** True if another server does not take part, so that every record needs its stamp. */
  strict: boolean;
  /** The stamps of unknown files that may be replaced (`keyOf`). */
  over: readonly string[];
}

/** A file that a server has prepared, as the stamps of its proposal would name it. */
export type PreparedFile = Pick<Stamp, "generation" | "servers" | "asked"> & Pick<Proposal, "strict">;

/** The last stage of a change of the times. */
export const RETIMED = 3;

/** The record of a cluster that has had no edition. */
export const NO_EDITION: EditionRecord = {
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
export function markOf({ all, of }: Marks, group: string): number {
  return Object.hasOwn(of, group) ? Math.max(all, of[group]!) : all;
}

/** Returns the later generation for each group. */
export function later(a: Marks, b: Marks): Marks {
  const all = Math.max(a.all, b.all);
  const groups = [...new Set([...Object.keys(a.of), ...Object.keys(b.of)])].sort();
  const marks = groups.map((group) => [group, Math.max(markOf(a, group), markOf(b, group))] as const);
  return { all, of: Object.fromEntries(marks.filter(([, generation]) => generation > all)) };
}

/** Returns `marks` with `generation` for these groups. */
export function marked(marks: Marks, groups: readonly string[] | "all", generation: number): Marks {
  if (groups === "all") return later(marks, { all: generation, of: {} });
  return later(marks, { all: 0, of: Object.fromEntries(groups.map((group) => [group, generation])) });
}

/** Returns whether the group may still run somewhere as an earlier file had it. */
export function isUncleared({ edition, cleared }: EditionRecord, group: string): boolean {
  return markOf(cleared, group) < markOf(edition.closed, group);
}

/** Returns the name of a stamp. It begins with the generation. */
export function keyOf({ generation, asked }: Pick<Stamp, "generation" | "asked">): string {
  return `${generation} ${asked[0]}`;
}

/** Returns the edition of a file that follows the file of `record` with this difference. */
export function nextEdition(
  record: EditionRecord,
  difference: Difference,
  { generation, digest, servers }: Pick<Edition, "generation" | "digest" | "servers">,
): Edition {
  const { edition } = record;
  const { votes, added, removed, gainers } = difference;
  const uncleared = (groups: readonly string[]) => groups.filter((group) => isUncleared(record, group));
  const waiting = uncleared(edition.givers);
  // Nothing is known of what earlier files have taken from their groups, so any new resource may be one of those.
  const earlier = gainers.length === 0 ? [] : [...edition.losers, ...uncleared(edition.removed)];
  const givers = joined(difference.givers, earlier);
  const closing = joined(givers, removed);
  const everything = votes || difference.replaced.length > 0 || difference.times !== undefined;
  const witness = difference.disjoint ? generation : record.met < (edition.witness ?? 0) ? edition.witness : undefined;
  const unfinished = record.stage < RETIMED ? edition.times : undefined;
  // A file that has not run here has given nobody more than the bridge to its times.
  const before = unfinished?.before ?? difference.times;
  const times = difference.times && before ? { generation, before } : unfinished;
  return {
    generation,
    digest,
    servers,
    changed: marked(edition.changed, everything ? "all" : joined(closing, difference.changed, added), generation),
    closed: marked(edition.closed, votes ? "all" : closing, generation),
    losers: joined(edition.losers, difference.losers).filter((group) => !closing.includes(group)),
    givers: joined(givers, waiting),
    heirs: joined(
      difference.heirs,
      earlier.length + waiting.length > 0 ? gainers : [],
      waiting.length > 0 ? edition.heirs : [],
    ),
    removed: joined(uncleared(edition.removed), removed).filter((group) => !added.includes(group)),
    ...(witness === undefined ? {} : { witness }),
    ...(times === undefined ? {} : { times }),
  };
}

function joined(...lists: (readonly string[])[]): string[] {
  return [...new Set(lists.flat())];
}
