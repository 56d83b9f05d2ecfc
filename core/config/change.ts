/**
 * Determines what a change of the configuration needs while the cluster runs. A change may need nothing; running agents
 * may adopt it; groups may have to move once; or the agents may have to restart one after the other. Some groups may
 * have to be down for it, and some changes are not possible in a running cluster.
 *
 * For a while, servers with the old and with the new file work together. Every rule here is about that time. Votes
 * change one at a time (`core/cluster/votes/voter_set.ts` explains why). The detection time of one file is only safe
 * with the leases of that file, so a new timing needs a cluster without active groups. A group that half of the servers
 * no longer know would lose its majority, so it is stopped before it is removed.
 *
 * @module
 */
import { adoptable } from "../cluster/adopt.ts";
import type { DownWhy } from "../cluster/reasons/file.ts";
import { voterSetOf } from "../cluster/votes/voter_set.ts";
import { TIE_BREAKER_VOTE, WITNESS_VOTE } from "../cluster/votes/vote_names.ts";
import { allowed, DEFAULT_SETTINGS } from "../plugin/settings.ts";
import type { ClusterConfig, GroupConfig, WitnessConfig } from "./config.ts";
import { endpointText } from "./servers.ts";
import { toSpec } from "./spec.ts";

/** The effect of a change on a running agent. */
export type Reach = "nothing" | "live" | "groups" | "agent";

/** A change of the configuration. */
export interface Change {
  reach: Reach;
  /** Monitors that were added, removed or changed. */
  monitors: string[];
  /** Groups whose own definition was added, removed or changed. */
  groups: string[];
  /** The groups among them that have to stop on a server before it can start them with the new definition. */
  moves: string[];
  /** True when the tie-breakers changed. */
  tieBreakers: boolean;
  /** True when the same witness has another name here, or another time limit. */
  witness: boolean;
  /**
   * Groups that must be down first. `lasts`: they must stay down until all servers run the new file.
   */
  down: { groups: string[]; why: DownWhy; lasts: boolean }[];
  /** Groups whose mirrored data leaves servers, and the servers that keep their copy. */
  copies: { group: string; leave: string[]; stay: string[] }[];
  /** Servers that were removed; their agents must be stopped first. */
  gone: string[];
  added: string[];
  /** Reasons why the change is not possible in a running cluster, with what would be right; sentences. */
  refusals: string[];
  /** True when groups may stay active while some servers run the old file and some the new one. */
  bearable: boolean;
  /** Allowed, but worth knowing; sentences. */
  warnings: string[];
}

/** Compares two configurations of the same cluster. */
export function changeOf(before: ClusterConfig, after: ClusterConfig): Change {
  const monitors = changedNames(before.monitors, after.monitors);
  const groups = changedNames(before.groups, after.groups);
  const moves = before.groups.filter((group) => {
    const next = after.groups.find(({ name }) => name === group.name);
    return next !== undefined && text(started(group)) !== text(started(next));
  }).map(({ name }) => name);
  const [old, next] = [names(before.servers), names(after.servers)];
  const allGroups = names(before.groups);
  const down: Change["down"] = [];
  const removed = allGroups.filter((name) => !names(after.groups).includes(name));
  if (removed.length > 0) down.push({ groups: removed, lasts: false, why: "removed" });
  if (text(before.timing) !== text(after.timing)) {
    down.push({ groups: allGroups, lasts: true, why: "timing" });
  }
  if (before.witness && after.witness && text(recordsOf(before)) !== text(recordsOf(after))) {
    down.push({ groups: allGroups, lasts: true, why: "witness" });
  }
  return {
    reach: reachOf(before, after, moves),
    monitors,
    groups,
    moves,
    tieBreakers: text(tieBreakers(before)) !== text(tieBreakers(after)),
    witness: text(before.witness) !== text(after.witness),
    down: down.filter((one) => one.groups.length > 0),
    copies: leavingCopies(before, after),
    gone: old.filter((name) => !next.includes(name)),
    added: next.filter((name) => !old.includes(name)),
    refusals: refusals(before, after),
    bearable: !down.some(({ lasts }) => lasts),
    warnings: warnings(before, after),
  };
}

function leavingCopies(before: ClusterConfig, after: ClusterConfig): Change["copies"] {
  const isMirrored = ({ resources }: GroupConfig) => resources.some(({ plugin }) => plugin.mirrored !== undefined);
  return before.groups.filter(isMirrored).flatMap(({ name, servers }) => {
    const next = after.groups.find((group) => group.name === name);
    // Without a mirror the data stays on the disks, and Baton decides nothing about it any more.
    if (next === undefined || !isMirrored(next)) return [];
    const leave = servers.filter((server) => !next.servers.includes(server));
    return leave.length === 0 ? [] : [{ group: name, leave, stay: servers.filter((one) => !leave.includes(one)) }];
  });
}

function reachOf(before: ClusterConfig, after: ClusterConfig, moves: readonly string[]): Reach {
  if (text(meaning(before)) === text(meaning(after))) return "nothing";
  // Things that were opened at the start stay open, and the engine keeps for its life what it has promised under a
  // file.
  if (text(opened(before)) !== text(opened(after)) || !adoptable(toSpec(before), toSpec(after))) return "agent";
  if (otherRights(before, after)) return "agent";
  const others = before.groups.some((group) => {
    const next = after.groups.find(({ name }) => name === group.name);
    return next !== undefined && text(types(group)) !== text(types(next));
  });
  if (others) return "agent";
  return moves.length > 0 ? "groups" : "live";
}

/** Returns the configuration without the place of the file and the remarks about it. */
function meaning(config: ClusterConfig): Partial<ClusterConfig> {
  const { path: _path, digest: _digest, warnings: _warnings, ...rest } = config;
  return rest;
}

/** Returns the configuration without the parts that a running agent can exchange. */
function opened(config: ClusterConfig): unknown {
  const { groups: _g, monitors: _m, exclusions: _e, lastServer: _l, maxPowerActions: _p, ...rest } = meaning(config);
  const { quorum: _q, tieBreaker: _t, plugins: _r, witness: _w, notify: _n, ...kept } = rest;
  return { ...kept, witness: recordsOf(config) };
}

/**
 * Returns true when the permissions of a type changed that is in use before and after. Its code was loaded with the old
 * permissions, so without a restart a revoked one would still be in force.
 */
function otherRights(before: ClusterConfig, after: ClusterConfig): boolean {
  const [old, next] = [typesOf(before), typesOf(after)];
  return [...old].some((type) => next.has(type) && rights(before, type) !== rights(after, type));
}

function typesOf({ groups, monitors, quorum, witness, fence }: ClusterConfig): Set<string> {
  const typed = [...groups.flatMap(({ resources }) => resources), ...monitors, ...quorum];
  return new Set([...typed, ...witness ? [witness] : [], ...fence ? [fence] : []].map(({ type }) => type));
}

function rights({ plugins }: ClusterConfig, type: string): string {
  const { allow, memoryMb } = plugins.get(type) ?? DEFAULT_SETTINGS;
  return text([allowed(allow), memoryMb]);
}

/** Returns the place of the witness's records, which is the same under another name and time limit. */
function recordsOf({ witness }: ClusterConfig): Pick<WitnessConfig, "type" | "options"> | undefined {
  return witness && { type: witness.type, options: witness.options };
}

function tieBreakers({ quorum, tieBreaker }: ClusterConfig): unknown {
  return { quorum, tieBreaker };
}

/** Returns the settings with which the resources of a group are started and stopped. */
function started({ resources }: GroupConfig): unknown {
  return resources.map(({ options, activateTimeoutMs, deactivateTimeoutMs, keepsLeftovers }) => ({
    options,
    activateTimeoutMs,
    deactivateTimeoutMs,
    keepsLeftovers,
  }));
}

function types({ resources }: GroupConfig): unknown {
  return resources.map(({ name, type }) => ({ name, type }));
}

function refusals(before: ClusterConfig, after: ClusterConfig): string[] {
  const found: string[] = [];
  if (before.cluster !== after.cluster) {
    found.push(
      `cluster: ${before.cluster} can't become ${after.cluster} while it runs, because servers of different ` +
        "clusters ignore each other. Stop all agents, copy the file, and start them",
    );
  }
  if (before.keyFile !== after.keyFile) {
    found.push(
      "key: only an agent that starts reads another key file. To change the key itself, write the new one into " +
        "the existing file (baton key --add). To change the path, stop all agents, copy file and key, and start " +
        "them",
    );
  }
  if (before.stateDir !== after.stateDir) {
    found.push(
      "state: this folder holds the votes. Stop one agent at a time, move its folder, and change its file",
    );
  }
  const [old, next] = [voterSetOf(toSpec(before)), voterSetOf(toSpec(after))];
  const missing = old.filter((vote) => !next.includes(vote));
  const surplus = next.filter((vote) => !old.includes(vote));
  if (missing.length + surplus.length > 1) {
    const said = [
      ...missing.map((vote) => `without ${voteName(vote)}`),
      ...surplus.map((vote) => `with ${voteName(vote)}`),
    ];
    found.push(
      "votes can only change one at a time, because otherwise two majorities could exist without a common " +
        `server: this file changes ${missing.length + surplus.length} (${said.join(", ")}). Apply one file for ` +
        "each of them",
    );
  }
  for (const server of after.servers) {
    const was = before.servers.find(({ name }) => name === server.name);
    if (!was) continue;
    const paths = was.interconnect.map(endpointText);
    if (server.interconnect.some((endpoint) => paths.includes(endpointText(endpoint)))) continue;
    found.push(
      `servers.${server.name}.interconnect: servers that still have the old file could not reach this server. ` +
        `Keep one of ${paths.join(", ")} beside the new address, apply the file, and remove the old address with ` +
        "the next one",
    );
  }
  return found;
}

function warnings(before: ClusterConfig, after: ClusterConfig): string[] {
  const found: string[] = [];
  if (before.quorum.length > 0 && after.quorum.length > 0 && text(before.quorum) !== text(after.quorum)) {
    found.push(
      "quorum: until all servers have the new file, some ask the old tie-breakers and some the new ones; in a " +
        "partition during that time both sides could find a tie-breaker",
    );
  }
  return found;
}

function voteName(vote: string): string {
  if (vote === TIE_BREAKER_VOTE) return "the tie-breaker";
  return vote === WITNESS_VOTE ? "the witness" : vote;
}

function changedNames(before: readonly { name: string }[], after: readonly { name: string }[]): string[] {
  const old = new Map(before.map((one) => [one.name, text(one)]));
  const next = new Map(after.map((one) => [one.name, text(one)]));
  return [...new Set([...old.keys(), ...next.keys()])].filter((name) => old.get(name) !== next.get(name));
}

function names(things: readonly { name: string }[]): string[] {
  return things.map(({ name }) => name);
}

/** Returns a value as text, equal for equal meaning: plugins are compared by type, maps by their sorted entries. */
function text(value: unknown): string {
  return JSON.stringify(value, (key, inner) => {
    if (key === "plugin" && typeof inner?.kind === "string") return undefined;
    // A default means the same when it is written out.
    if (key === "written" && inner instanceof Map) return undefined;
    return inner instanceof Map ? Object.fromEntries([...inner].sort(([a], [b]) => a < b ? -1 : 1)) : inner;
  });
}
