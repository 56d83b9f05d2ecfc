/**
 * The difference between two files, as far as it decides who may run what.
 *
 * @module
 */
import type { ClusterTimes } from "../timing.ts";

/** A resource, apart from its name. */
export interface ResourceOutline {
  type: string;
  address: boolean;
  /** The things that it takes, such as a unit or an address. Empty: its type does not say. */
  claims: readonly string[];
  /** The command that it starts. Of a type without claims, Baton knows no more. */
  start: string;
}

/** A group. `definition` is the same text for the same servers and resources. */
export interface GroupOutline {
  name: string;
  definition: string;
  resources: readonly ResourceOutline[];
}

/** A file. */
export interface Outline {
  votes: readonly string[];
  /** The place of the witness's records; undefined without a witness. */
  witness: string | undefined;
  /** Server -> its addresses. */
  addresses: Readonly<Record<string, readonly string[]>>;
  times: ClusterTimes;
  groups: readonly GroupOutline[];
}

/** The difference. The lists have names of groups. */
export interface Difference {
  /** True if other votes count, also those of another witness. */
  votes: boolean;
  /** True if one witness takes the place of another. */
  witness: boolean;
  /** True if majorities of the two files need not share a vote: with another witness, or if several votes change. */
  disjoint: boolean;
  /** Servers that have none of their former addresses. */
  replaced: string[];
  /** The times of the earlier file; undefined if they stay. */
  times: ClusterTimes | undefined;
  added: string[];
  removed: string[];
  /** Those with other servers or resources. */
  changed: string[];
  /** Those that no longer have one of their resources, and those that have one more. */
  losers: string[];
  gainers: string[];
  /** The losers and gainers among which a resource may have changed its group. */
  givers: string[];
  heirs: string[];
}

/** Compares two files. */
export function differenceOf(before: Outline, after: Outline): Difference {
  const [old, next] = [byName(before), byName(after)];
  const [lost, gained] = [missingIn(next, before), missingIn(old, after)];
  const passes = (from: readonly Owned[], to: readonly Owned[]) =>
    groupsOf(from.filter((one) => to.some((other) => other.group !== one.group && mayBeSame(one, other))));
  const witness = before.witness !== undefined && after.witness !== undefined && before.witness !== after.witness;
  const otherVotes = new Set(before.votes).symmetricDifference(new Set(after.votes)).size;
  return {
    votes: witness || otherVotes > 0,
    witness,
    disjoint: witness || otherVotes > 1,
    replaced: Object.keys(after.addresses).filter((server) =>
      before.addresses[server]?.every((address) => !after.addresses[server]!.includes(address))
    ),
    times: JSON.stringify(before.times) === JSON.stringify(after.times) ? undefined : before.times,
    added: [...next.keys()].filter((name) => !old.has(name)),
    removed: [...old.keys()].filter((name) => !next.has(name)),
    changed: [...next.values()].filter(({ name, definition }) =>
      old.has(name) && old.get(name)!.definition !== definition
    ).map(({ name }) => name),
    losers: groupsOf(lost),
    gainers: groupsOf(gained),
    givers: passes(lost, gained),
    heirs: passes(gained, lost),
  };
}

type Owned = ResourceOutline & { group: string };

function byName({ groups }: Outline): Map<string, GroupOutline> {
  return new Map(groups.map((group) => [group.name, group]));
}

function groupsOf(resources: readonly Owned[]): string[] {
  return [...new Set(resources.map(({ group }) => group))];
}

/** Returns the resources of `file` that the group of the same name in `other` does not have. */
function missingIn(other: ReadonlyMap<string, GroupOutline>, file: Outline): Owned[] {
  const identity = ({ type, claims, start }: ResourceOutline) => JSON.stringify([type, claims.length ? claims : start]);
  return file.groups.flatMap(({ name: group, resources }) => {
    const kept = new Set(other.get(group)?.resources.map(identity));
    return resources.filter((one) => !kept.has(identity(one))).map((one) => ({ ...one, group }));
  });
}

/** Two resources are certainly different only if both say what they take. A program may still start any unit. */
function mayBeSame(a: ResourceOutline, b: ResourceOutline): boolean {
  if (a.claims.length === 0 || b.claims.length === 0 || a.claims.some((claim) => b.claims.includes(claim))) return true;
  return a.type !== b.type && !a.address && !b.address;
}
