/**
 * Compares two configurations, as far as the differences affect which server may run which resource. The result goes
 * into the next configuration revision (`revision.ts`).
 *
 * @module
 */
import type { ClusterTimes } from "../timing.ts";

/** A resource, without its name. */
export interface ResourceOutline {
  type: string;
  address: boolean;
  /** The things that it occupies, such as a unit or an address. Empty if its type does not declare that. */
  claims: readonly string[];
  /** Its start command. For a type without `claims`, this is all that identifies the resource. */
  start: string;
}

/** A group. Two groups with the same servers and resources have the same `definition`. */
export interface GroupOutline {
  name: string;
  definition: string;
  resources: readonly ResourceOutline[];
}

/** The parts of a configuration that are compared. */
export interface ConfigOutline {
  votes: readonly string[];
  /** Where the witness stores its records; undefined without a witness. */
  witness: string | undefined;
  /** Server -> its addresses. */
  addresses: Readonly<Record<string, readonly string[]>>;
  times: ClusterTimes;
  groups: readonly GroupOutline[];
}

/**
 * The difference between two configurations. The lists contain group names, except for `replaced`. The simulator also
 * passes it to the engines of earlier versions, so the field names stay.
 */
export interface Difference {
  /** True if the set of votes changes. A different witness counts as a change. */
  votes: boolean;
  /** True if one witness replaces another. */
  witness: boolean;
  /** True if old and new majorities need not share a vote: the witness is replaced, or several votes change. */
  disjoint: boolean;
  /** Servers that have none of their former addresses. */
  replaced: string[];
  /** The previous timing; undefined if the timing is unchanged. */
  times: ClusterTimes | undefined;
  added: string[];
  removed: string[];
  /** Groups whose servers or resources change. */
  changed: string[];
  /** Groups that lose a resource, and groups that gain one. */
  losers: string[];
  gainers: string[];
  /**
   * The groups between which a resource may have moved: the `losers` that it may have left (`givers`), and the
   * `gainers` that may have received it (`heirs`).
   */
  givers: string[];
  heirs: string[];
}

/** Compares two configurations. */
export function differenceOf(before: ConfigOutline, after: ConfigOutline): Difference {
  const [oldGroups, newGroups] = [byName(before), byName(after)];
  const [lost, gained] = [missingIn(newGroups, before), missingIn(oldGroups, after)];
  const groupsWithMoves = (from: readonly GroupedResource[], to: readonly GroupedResource[]) =>
    groupsOf(from.filter((one) => to.some((other) => other.group !== one.group && mayBeSame(one, other))));
  const witness = before.witness !== undefined && after.witness !== undefined && before.witness !== after.witness;
  const differingVotes = new Set(before.votes).symmetricDifference(new Set(after.votes)).size;
  return {
    votes: witness || differingVotes > 0,
    witness,
    disjoint: witness || differingVotes > 1,
    replaced: Object.keys(after.addresses).filter((server) =>
      before.addresses[server]?.every((address) => !after.addresses[server]!.includes(address))
    ),
    times: JSON.stringify(before.times) === JSON.stringify(after.times) ? undefined : before.times,
    added: [...newGroups.keys()].filter((name) => !oldGroups.has(name)),
    removed: [...oldGroups.keys()].filter((name) => !newGroups.has(name)),
    changed: [...newGroups.values()].filter(({ name, definition }) =>
      oldGroups.has(name) && oldGroups.get(name)!.definition !== definition
    ).map(({ name }) => name),
    losers: groupsOf(lost),
    gainers: groupsOf(gained),
    givers: groupsWithMoves(lost, gained),
    heirs: groupsWithMoves(gained, lost),
  };
}

type GroupedResource = ResourceOutline & { group: string };

function byName({ groups }: ConfigOutline): Map<string, GroupOutline> {
  return new Map(groups.map((group) => [group.name, group]));
}

function groupsOf(resources: readonly GroupedResource[]): string[] {
  return [...new Set(resources.map(({ group }) => group))];
}

/** Returns the resources of `config` that are missing from the group of the same name in `other`. */
function missingIn(other: ReadonlyMap<string, GroupOutline>, config: ConfigOutline): GroupedResource[] {
  const identity = ({ type, claims, start }: ResourceOutline) => JSON.stringify([type, claims.length ? claims : start]);
  return config.groups.flatMap(({ name: group, resources }) => {
    const kept = new Set(other.get(group)?.resources.map(identity));
    return resources.filter((one) => !kept.has(identity(one))).map((one) => ({ ...one, group }));
  });
}

/**
 * Returns whether two resources may be the same thing. They are certainly different only if both declare what they
 * occupy, and nothing of that is shared. Even then, resources of different types may be the same unless one is an
 * address, because a program may start any unit.
 */
function mayBeSame(a: ResourceOutline, b: ResourceOutline): boolean {
  if (a.claims.length === 0 || b.claims.length === 0 || a.claims.some((claim) => b.claims.includes(claim))) return true;
  return a.type !== b.type && !a.address && !b.address;
}
