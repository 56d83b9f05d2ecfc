/** The edits that an operator makes to the configuration of a simulated cluster. */
import type { ConfigOutline } from "../../core/cluster/reconfiguration/difference.ts";
import type { ClusterSpec, GroupSpec, MonitorSpec, ResourceSpec } from "../../core/cluster/spec.ts";
import { TIMING_PRESETS, timingFor } from "../../core/cluster/timing.ts";
import { voterSetOf } from "../../core/cluster/votes/voter_set.ts";
import type { Params } from "./runner.ts";
import { withServers } from "../../core/simulation/with_servers.ts";

/** A configuration, and the location of its witness. */
export interface Config {
  spec: ClusterSpec;
  place: number;
}

/** Returns the cluster with one more resource in each group. These are the ones that edits move between groups. */
export function withDatabases(spec: ClusterSpec): ClusterSpec {
  const withOne = (group: GroupSpec, i: number) => {
    const db = { ...group.resources.find(({ address }) => !address)!, name: `db${i + 1}` };
    return withResources(group, [db]);
  };
  return { ...spec, groups: spec.groups.map(withOne) };
}

/** Adds resources at the bottom of a group, but above its mirror. */
function withResources(group: GroupSpec, more: readonly ResourceSpec[]): GroupSpec {
  return { ...group, resources: group.resources.toSpliced(group.mirrored ? 1 : 0, 0, ...more) };
}

/**
 * Returns the parts that determine ownership. A simulated resource claims its name; those with an even number claim
 * nothing.
 */
export function outlineOf({ spec, place }: Config): ConfigOutline {
  const { timing, killStopMs } = spec;
  return {
    votes: voterSetOf(spec),
    witness: spec.witness ? String(place) : undefined,
    addresses: {},
    times: { timing, ...(killStopMs === undefined ? {} : { killStopMs }) },
    groups: spec.groups.map(({ name, servers, resources }) => ({
      name,
      definition: JSON.stringify([servers, resources]),
      resources: resources.map(({ name, address }) => ({
        type: address ? "address" : "service",
        address,
        claims: /[02468]$/.test(name) ? [] : [name],
        start: name,
      })),
    })),
  };
}

/** Returns the configuration after the edit that `params` describe; undefined if that edit is not possible. */
export function edited(file: Config, params: Params): Config | undefined {
  const edit = params.text("edit");
  if (edit === "witness") {
    return file.spec.witness ? { spec: { ...file.spec }, place: params.number("pick") } : undefined;
  }
  const make = EDITS[edit];
  if (!make) throw new Error(`apply: edit=${edit}; the edits are witness, ${Object.keys(EDITS).join(", ")}`);
  const spec = make(file.spec, params.number("pick", 0), params);
  return spec && { ...file, spec };
}

export const TYPO = "typo1";

type Edit = (spec: ClusterSpec, pick: number, params: Params) => ClusterSpec | undefined;

const isDatabase = ({ name }: ResourceSpec) => name.startsWith("db");
const picked = <One>(all: readonly One[], pick: number): One | undefined => all[pick % all.length];

/** Picks a database that is not alone in its group, and returns the groups without it. */
function taken({ groups }: ClusterSpec, pick: number) {
  const from = picked(groups.filter(({ resources }) => resources.length > 1 && resources.some(isDatabase)), pick);
  const db = from?.resources.find(isDatabase);
  const rest = groups.map((group) => ({ ...group, resources: group.resources.filter((one) => one !== db) }));
  return from && db && { from, db, rest };
}

function given(groups: readonly GroupSpec[], to: string, resources: readonly ResourceSpec[]): GroupSpec[] {
  return groups.map((group) => group.name === to ? withResources(group, resources) : group);
}

function renamed(monitor: MonitorSpec, from: string, group: string): MonitorSpec {
  const { recovery, recovery: { target }, checks } = monitor;
  if (!("group" in target) || target.group !== from) return monitor;
  const check = checks && { checks: { ...checks, group } };
  return { ...monitor, ...check, recovery: { ...recovery, target: { ...target, group } } };
}

const EDITS: Readonly<Record<string, Edit>> = {
  "nothing": (spec) => ({ ...spec }),
  "move-resource": (spec, pick) => {
    const take = taken(spec, pick);
    const to = picked(spec.groups.filter((group) => group !== take?.from), pick);
    return take && to && { ...spec, groups: given(take.rest, to.name, [take.db]) };
  },
  "swap": (spec) => {
    const [a, b] = spec.groups.filter(({ resources, mirrored }) => isDatabase(resources[mirrored ? 1 : 0]!));
    const swapped = (group: GroupSpec, other: GroupSpec) => ({
      ...group,
      resources: group.resources.with(group.mirrored ? 1 : 0, other.resources.find(isDatabase)!),
    });
    const groups = spec.groups.map((one) => one === a ? swapped(a, b ?? a) : one === b ? swapped(b, a!) : one);
    return b && { ...spec, groups };
  },
  // One configuration removes a resource, and a later one adds it to another group.
  "drop": (spec, pick) => {
    const take = taken(spec, pick);
    return take && { ...spec, groups: take.rest };
  },
  "restore": (spec, pick) => {
    const all = spec.groups.flatMap(({ resources }) => resources);
    const name = ["db1", "db2"].find((db) => !all.some(({ name }) => name === db));
    const db = { ...all.find(({ address }) => !address)!, name: name! };
    return name === undefined
      ? undefined
      : { ...spec, groups: given(spec.groups, picked(spec.groups, pick)!.name, [db]) };
  },
  // The new resource starts nowhere. It is the first of its group, or the last.
  "typo": (spec, pick) => {
    const to = picked(spec.groups, pick)!;
    if (spec.groups.some(({ resources }) => resources.some(({ name }) => name === TYPO))) return undefined;
    const typo = { ...spec.groups.flatMap(({ resources }) => resources).find(({ address }) => !address)!, name: TYPO };
    const changed = pick % 3 === 0 ? { ...to, resources: [...to.resources, typo] } : withResources(to, [typo]);
    return { ...spec, groups: spec.groups.map((group) => group === to ? changed : group) };
  },
  "split": (spec, pick) => {
    const take = taken(spec, pick);
    const name = `part${pick}`;
    if (!take || spec.groups.some((group) => group.name === name)) return undefined;
    const { healthy: _, mirrored: _mirrored, ...like } = take.from;
    const part = {
      ...like,
      name,
      failback: "manual" as const,
      servers: like.servers.toReversed(),
      resources: [take.db],
    };
    return { ...spec, groups: [...take.rest, part] };
  },
  "join": (spec, pick) => {
    const part = spec.groups.find(({ resources }) => resources.every(isDatabase));
    const rest = spec.groups.filter((group) => group !== part);
    return part && { ...spec, groups: given(rest, picked(rest, pick)!.name, part.resources) };
  },
  "rename": (spec, pick) => {
    const [{ name: from, mirrored }, name] = [picked(spec.groups, pick)!, `renamed${pick}`];
    if (mirrored || spec.groups.some((group) => group.name === name)) return undefined;
    return {
      ...spec,
      groups: spec.groups.map((group) => group.name === from ? { ...group, name } : group),
      monitors: spec.monitors.map((monitor) => renamed(monitor, from, name)),
    };
  },
  "add-server": (spec, _pick, params) => {
    const server = params.text("name");
    return spec.servers.includes(server) ? undefined : withServers(spec, [...spec.servers, server]);
  },
  "remove-server": (spec, _pick, params) => {
    const servers = spec.servers.filter((server) => server !== params.text("name"));
    const isEnough = servers.length >= (spec.witness || spec.tieBreaker ? 1 : 2);
    return isEnough && servers.length < spec.servers.length ? withServers(spec, servers) : undefined;
  },
  "timing": (spec, _pick, params) => {
    const ms = params.number("detection");
    return { ...spec, timing: ms === TIMING_PRESETS.fast.detectionMs ? TIMING_PRESETS.fast : timingFor(ms) };
  },
  "stop-time": (spec, pick, params) => {
    const stopTimeMs = params.number("for");
    const timed = ({ stopTimeMs: _, ...group }: GroupSpec) => stopTimeMs > 0 ? { ...group, stopTimeMs } : group;
    return { ...spec, groups: spec.groups.map((group) => group === picked(spec.groups, pick) ? timed(group) : group) };
  },
};
