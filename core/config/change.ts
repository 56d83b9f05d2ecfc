/**
 * Compares two configurations and determines what it takes to apply the change to a running cluster. A change may need
 * nothing; running agents may adopt it; groups may have to move once; or the agents may have to restart one after the
 * other. Some changes require groups to be offline, and some are not possible in a running cluster.
 *
 * While a change is applied, servers with the old and the new configuration work together. `core/cluster/reconfiguration`
 * explains why that is safe. Voters change one at a time (`core/cluster/votes/voter_set.ts` explains why). A group must
 * be stopped before it is removed, so that an editing mistake can't stop a service.
 *
 * @module
 */
import { plainText } from "../base/plain_text.ts";
import { isReloadable } from "../cluster/reconfiguration/reload.ts";
import type { DownWhy } from "../cluster/reasons/configuration.ts";
import { TIE_BREAKER_VOTE, WITNESS_VOTE } from "../cluster/votes/vote_names.ts";
import { voterSetOf } from "../cluster/votes/voter_set.ts";
import { allowed, DEFAULT_SETTINGS } from "../plugin/settings.ts";
import { type ClusterConfig, type GroupConfig, type MonitorConfig, type ResourceConfig, volumesOn } from "./config.ts";
import { type Cursor, parseYaml } from "./document.ts";
import { canonicalJson, commonServers, differenceBetween } from "./outline.ts";
import { Problems } from "./problem.ts";
import { toSpec } from "./spec.ts";

/**
 * How disruptive a change is: it has no effect, is adopted live, requires groups to move, or requires agents to
 * restart.
 */
export type ChangeImpact = "nothing" | "live" | "groups" | "agent";

/** A change of the configuration. */
export interface Change {
  reach: ChangeImpact;
  /** Monitors that were added, removed or changed. */
  monitors: string[];
  /** Groups whose own definition was added, removed or changed. */
  groups: string[];
  /** The groups among them that have to stop on a server before it can start them with the new definition. */
  moves: string[];
  /** For each server, the groups that must be offline there before it applies the change. */
  movesOn: Record<string, string[]>;
  /** The servers whose agents have to restart. */
  restarts: string[];
  /**
   * `givers` are groups that lose a resource, and `heirs` are groups that may be gaining that resource. The heirs may
   * start only after the givers are offline.
   */
  givers: string[];
  heirs: string[];
  /** True when the timing changed. */
  timing: boolean;
  /** True when the tie-breakers changed. */
  tieBreakers: boolean;
  /** True when the witness settings changed, for example its name or timeout. */
  witness: boolean;
  /** True when the witness was removed. */
  dropsWitness: boolean;
  /**
   * Groups that must be offline first. If `lasts` is true, they must stay offline until all servers run the new
   * configuration.
   */
  down: { groups: string[]; why: DownWhy; lasts: boolean }[];
  /** Groups that lose a replica of their mirrored data, with the servers that lose it and those that keep theirs. */
  copies: { group: string; leave: string[]; stay: string[] }[];
  /** Servers that were removed. */
  gone: string[];
  added: string[];
  /** Servers that have none of their former addresses. They must be down. */
  replaced: string[];
  /** Messages that explain why the change is not possible in a running cluster, and what to do instead. */
  refusals: string[];
  /** True when groups may stay online while some servers run the old configuration and some the new one. */
  bearable: boolean;
  /** Messages about aspects of the change that are allowed but risky. */
  warnings: string[];
}

/**
 * Compares two configurations of the same cluster. `allRestarted` means that every agent was restarted with the new
 * configuration; any number of voters may then change, unless a server is removed.
 */
export function changeOf(before: ClusterConfig, after: ClusterConfig, allRestarted = false): Change {
  const common = commonServers(before, after);
  const text = (value: unknown) => canonicalJson(common, value);
  const { removed, replaced, givers, heirs, times, witness, disjoint } = differenceBetween(before, after);
  const [old, next] = [names(before.servers), names(after.servers)];
  const movesOn = Object.fromEntries(old.map((server) => [server, groupsToStopOn(before, after, server)]));
  const restarts = common.filter((server) => needsRestart(before, after, server));
  // A server that is being replaced is not running.
  const staying = common.filter((server) => !replaced.includes(server));
  const moves = names(before.groups).filter((name) =>
    !removed.includes(name) && staying.some((server) => movesOn[server]!.includes(name))
  );
  const isSame = canonicalJson([...old, ...next], withoutMetadata(before)) ===
    canonicalJson([...old, ...next], withoutMetadata(after));
  const down: Change["down"] = [
    { groups: removed, lasts: false, why: "removed" },
    { groups: witness ? names(before.groups) : [], lasts: true, why: "witness" },
  ];
  return {
    reach: isSame
      ? "nothing"
      : restarts.some((server) => staying.includes(server))
      ? "agent"
      : moves.length > 0
      ? "groups"
      : "live",
    monitors: changedNames(before.monitors, after.monitors, common),
    groups: changedNames(before.groups, after.groups, common),
    moves,
    movesOn,
    restarts,
    givers,
    heirs,
    timing: times !== undefined,
    tieBreakers: text(tieBreakers(before)) !== text(tieBreakers(after)),
    witness: text(before.witness) !== text(after.witness),
    down: down.filter((one) => one.groups.length > 0),
    copies: removedReplicas(before, after),
    gone: old.filter((name) => !next.includes(name)),
    added: next.filter((name) => !old.includes(name)),
    replaced,
    dropsWitness: before.witness !== undefined && after.witness === undefined,
    refusals: [
      ...refusals(before, after),
      ...allRestarted && common.length === old.length ? [] : voteRefusals(before, after),
    ],
    bearable: !disjoint,
    warnings: warnings(before, after, common),
  };
}

/** Returns the groups that must be offline on a server before it applies the new configuration. */
function groupsToStopOn(before: ClusterConfig, after: ClusterConfig, server: string): string[] {
  return names(before.groups.filter((group) => {
    const next = after.groups.find(({ name }) => name === group.name);
    if (next === undefined || group.servers.includes(server) !== next.servers.includes(server)) return true;
    return groupSettings(before, group, server) !== groupSettings(after, next, server, group);
  }));
}

function removedReplicas(before: ClusterConfig, after: ClusterConfig): Change["copies"] {
  return before.groups.filter(isMirrored).flatMap(({ name, servers }) => {
    const next = after.groups.find((group) => group.name === name);
    // If the mirror is removed, the data stays on the disks and Baton no longer manages it.
    if (next === undefined || !isMirrored(next)) return [];
    const leave = servers.filter((server) => !next.servers.includes(server));
    return leave.length === 0 ? [] : [{ group: name, leave, stay: servers.filter((one) => !leave.includes(one)) }];
  });
}

function volumeCount(resources: GroupConfig["resources"]): number {
  const mirror = resources.find(({ plugin }) => plugin.mirrored);
  return mirror ? volumesOn(mirror, [...mirror.options.keys()][0]!).length : 0;
}

function isMirrored({ resources }: GroupConfig): boolean {
  return resources.some(({ plugin }) => plugin.mirrored !== undefined);
}

/**
 * Returns whether the agent on `server` must restart for the change. An agent can't replace what it opened at startup,
 * nor change the settings that its engine relies on for as long as it runs (`isReloadable`).
 */
function needsRestart(before: ClusterConfig, after: ClusterConfig, server: string): boolean {
  const [old, next] = [before, after].map((config) => canonicalJson([server], startupSettings(config, server)));
  const mirrors = ({ groups }: ClusterConfig, of: ClusterConfig) =>
    JSON.stringify(groups.filter((one) => isMirrored(one) && names(of.groups).includes(one.name)).map(types));
  return old !== next || !isReloadable(toSpec(before), toSpec(after)) || permissionsChanged(before, after) ||
    dropInLostOption(before, after) || mirrors(before, after) !== mirrors(after, before);
}

/** Returns the configuration without its path, digest and warnings. */
function withoutMetadata(config: ClusterConfig): Partial<ClusterConfig> {
  const { path: _path, digest: _digest, warnings: _warnings, ...rest } = config;
  return rest;
}

/** Returns the settings that are fixed at startup, that is, those that a running agent can't change. */
function startupSettings(config: ClusterConfig, server: string): unknown {
  const { groups: _g, monitors: _m, exclusions: _e, lastServer: _l, maxPowerActions: _p, ...rest } = withoutMetadata(
    config,
  );
  const { quorum: _q, tieBreaker: _t, plugins: _r, notify: _n, timing: _i, killStopMs: _k, ...kept } = rest;
  const { servers, fence, witness } = config;
  return {
    ...kept,
    status: { ...config.status, host: isLocalOrAll(config.status.host) || config.status.host },
    servers: servers.find(({ name }) => name === server)?.interconnect,
    fence: fence && { ...fence, options: undefined },
    witness: witness && { type: witness.type, options: witness.options },
  };
}

/** A running agent can switch its status endpoint between these two addresses. */
function isLocalOrAll(host: string): boolean {
  return host === "127.0.0.1" || host === "0.0.0.0";
}

/**
 * Returns true when a drop-in (a user's plugin) that both configurations use has lost an option. Its running code still
 * has that option.
 */
function dropInLostOption(before: ClusterConfig, after: ClusterConfig): boolean {
  const next = new Map(pluginUsers(after).map(({ plugin, type }) => [`${plugin.kind} ${type}`, plugin.options]));
  return pluginUsers(before).some(({ plugin: { kind, options, remote }, type }) =>
    remote !== undefined && Object.keys(options).some((name) => !(name in (next.get(`${kind} ${type}`) ?? options)))
  );
}

/**
 * Returns true when the permissions changed for a type that both configurations use. Its code was loaded with the old
 * permissions, so without a restart a revoked permission would stay in effect.
 */
function permissionsChanged(before: ClusterConfig, after: ClusterConfig): boolean {
  const [old, next] = [typesOf(before), typesOf(after)];
  return [...old].some((type) => next.has(type) && permissionsKey(before, type) !== permissionsKey(after, type));
}

/** Returns the plugin types that a configuration uses. */
export function typesOf(config: ClusterConfig): Set<string> {
  return new Set(pluginUsers(config).map(({ type }) => type));
}

/** Returns the source file of each drop-in that a configuration uses, by type. */
export function dropInsIn(config: ClusterConfig): Map<string, string> {
  return new Map(
    pluginUsers(config).flatMap(({ type, plugin }) => {
      const { origin } = plugin as { origin?: { file: string } };
      return origin ? [[type, origin.file] as const] : [];
    }),
  );
}

function pluginUsers({ groups, monitors, quorum, witness, fence }: ClusterConfig) {
  const all = [...groups.flatMap(({ resources }) => resources), ...monitors, ...quorum];
  return [...all, ...witness ? [witness] : [], ...fence ? [fence] : []];
}

function permissionsKey({ plugins }: ClusterConfig, type: string): string {
  const { allow, memoryMb } = plugins.get(type) ?? DEFAULT_SETTINGS;
  return JSON.stringify([allowed(allow), memoryMb]);
}

function tieBreakers({ quorum, tieBreaker }: ClusterConfig): unknown {
  return { quorum, tieBreaker };
}

/** Returns whether a server starts `resource` with the same settings as `former`. */
export function isSameResource(former: ResourceConfig | undefined, resource: ResourceConfig, server: string): boolean {
  const [before, after] = [former, resource].map((one) =>
    one && canonicalJson([server], resourceSettings(one, server, former))
  );
  return before === after;
}

/** Returns whether a change affects at most how Baton manages a resource, and not what the resource runs. */
export function runsTheSame(former: ResourceConfig | undefined, resource: ResourceConfig, server: string): boolean {
  if (former?.type !== resource.type) return false;
  const { type, options, written } = resource;
  // The other options of a service never reach it.
  if (type === "service") return former.options.get(server)?.service === options.get(server)?.service;
  return isSameResource(former, { ...former, name: resource.name, options, written }, server);
}

/** Returns how many leading resources of a group a change leaves unchanged on a server. */
export function unchangedCount(before: GroupConfig, after: GroupConfig, server: string): number {
  const index = after.resources.findIndex((one, at) => !isSameResource(before.resources[at], one, server));
  return index === -1 ? after.resources.length : index;
}

/**
 * Returns the settings with which a server starts a resource. An option that the type of `former` did not have is
 * ignored unless it is set explicitly, because its default stands for the type's earlier behavior.
 */
function resourceSettings(resource: ResourceConfig, server: string, former: ResourceConfig | undefined): unknown {
  const { name, type, options, written, activateTimeoutMs, deactivateTimeoutMs, keepsLeftovers, pausable } = resource;
  const known = former?.plugin.options ?? {};
  const own = Object.entries(options.get(server) ?? {}).filter(([key]) =>
    key in known || written.get(server)?.has(key)
  );
  return { name, type, own, activateTimeoutMs, deactivateTimeoutMs, keepsLeftovers, ...pausable && { pausable } };
}

/** Returns whether two versions of a monitor run the same check on a server, regardless of their recovery settings. */
export function isSameCheck(former: MonitorConfig | undefined, monitor: MonitorConfig, server: string): boolean {
  const [before, after] = [former, monitor].map((one) =>
    one && JSON.stringify([one.type, one.options.get(server), one.timeoutMs])
  );
  return before === after;
}

/** Returns the settings with which a server starts and stops the resources of a group. */
function groupSettings(config: ClusterConfig, group: GroupConfig, server: string, former = group): string {
  const resources = group.resources.map((resource, index) =>
    resourceSettings(resource, server, former.resources[index])
  );
  // A mirror also depends on its peers, and derives its timeouts from the detection time.
  const mirror = isMirrored(group) && group.servers.includes(server) && [
    config.timing,
    config.servers.filter(({ name }) => group.servers.includes(name)),
    group.resources.filter(({ plugin }) => plugin.mirrored).map(({ options }) => ({ options })),
  ];
  return canonicalJson(group.servers, [resources, mirror]);
}

function types({ resources }: GroupConfig): unknown {
  return resources.map(({ name, type }) => ({ name, type }));
}

function refusals(before: ClusterConfig, after: ClusterConfig): string[] {
  const found: string[] = [];
  if (before.cluster !== after.cluster) {
    found.push(
      `cluster: a running cluster can't be renamed from ${before.cluster} to ${after.cluster}, because servers with ` +
        "different cluster names ignore each other. Stop all agents, set a new state directory in cluster.yaml, " +
        "copy cluster.yaml to all servers, and start the agents",
    );
  }
  if (before.keyFile !== after.keyFile) {
    found.push(
      "key: the path of the key file can't change while the agents are running. To change the key itself, add the " +
        "new key to the existing key file (baton key --add). To change the path, stop all agents, copy " +
        "cluster.yaml and the key file to all servers, and start the agents",
    );
  }
  if (before.stateDir !== after.stateDir) {
    found.push(
      "state: the state directory records the quorum votes that the server has cast, so its path can't change " +
        "while the agent is running. On one server at a time, stop the agent, move the directory, and set the " +
        "new path in that server's cluster.yaml",
    );
  }
  for (const { name, resources } of after.groups.filter(isMirrored)) {
    const [had, has] = [before.groups.find((group) => group.name === name)?.resources ?? [], resources].map(
      volumeCount,
    );
    if (had === 0 || had === has) continue;
    found.push(
      `the mirror disk of ${name} can't change from ${had} volume${had === 1 ? "" : "s"} to ${has}, because a ` +
        "replica is complete only with all of its volumes. Create a new mirror disk in a new group, and copy the " +
        "data to it",
    );
  }
  return found;
}

function voteRefusals(before: ClusterConfig, after: ClusterConfig): string[] {
  const found: string[] = [];
  const [old, next] = [voterSetOf(toSpec(before)), voterSetOf(toSpec(after))];
  const missing = old.filter((vote) => !next.includes(vote));
  const surplus = next.filter((vote) => !old.includes(vote));
  if (missing.length + surplus.length > 1) {
    const descriptions = [
      ...missing.map((vote) => `removes ${voteName(vote)}`),
      ...surplus.map((vote) => `adds ${voteName(vote)}`),
    ];
    found.push(
      `this configuration makes ${missing.length + surplus.length} changes to the quorum voters ` +
        `(${
          descriptions.join(", ")
        }). Add or remove only one voter at a time, because otherwise two separate majorities ` +
        "could form",
    );
  }
  if (missing.length + surplus.length === 1 && differenceBetween(before, after).witness) {
    found.push(
      "only one quorum voter can change at a time: replace the witness in one step, and change the servers in another",
    );
  }
  return found;
}

function warnings(before: ClusterConfig, after: ClusterConfig, common: readonly string[]): string[] {
  const text = (quorum: ClusterConfig["quorum"]) =>
    canonicalJson(common, quorum.map(({ type, options }) => ({ type, options })));
  const found: string[] = [];
  if (before.quorum.length > 0 && after.quorum.length > 0 && text(before.quorum) !== text(after.quorum)) {
    found.push(
      "quorum: until all servers have the new configuration, some probe the old tie-breakers and some the new ones; " +
        "in a network partition during that time, both sides could get a tie-breaker's vote",
    );
  }
  return found;
}

function voteName(vote: string): string {
  if (vote === TIE_BREAKER_VOTE) return "the tie-breaker";
  return vote === WITNESS_VOTE ? "the witness" : vote;
}

function changedNames(
  before: readonly { name: string }[],
  after: readonly { name: string }[],
  common: readonly string[],
): string[] {
  // Adding or removing a server must not count as a change to everything that runs on all servers.
  const text = (one: { name: string; servers?: readonly string[] }) =>
    canonicalJson(common, { ...one, servers: one.servers?.filter((server) => common.includes(server)) });
  const old = new Map(before.map((one) => [one.name, text(one)]));
  const next = new Map(after.map((one) => [one.name, text(one)]));
  return [...new Set([...old.keys(), ...next.keys()])].filter((name) => old.get(name) !== next.get(name));
}

function names(things: readonly { name: string }[]): string[] {
  return things.map(({ name }) => name);
}

// Finds the differences between two texts of a `cluster.yaml`, key by key. Comments and layout don't count.

/** A key whose value differs. It was added when `from` is absent, and removed when `to` is. */
interface KeyChange {
  /** The path of the key with dots, as in problems. */
  key: string;
  from?: string;
  to?: string;
}

/** Maps whose order matters: for preference or activation. */
const ORDERED = /^(?:servers|groups|quorum|groups\.[^.]+\.resources)$/;

/** Replaces the value of a secret. */
const HIDDEN = "(secret)";

/** Returns the names of the options that the plugin types of these configurations declare as secret. */
export function secretOptions(...configs: readonly ClusterConfig[]): Set<string> {
  const secrets = new Set<string>();
  for (const { groups, monitors, quorum, witness, fence } of configs) {
    const users = [...groups.flatMap(({ resources }) => resources), ...monitors, ...quorum, witness, fence];
    for (const user of users) {
      for (const [name, spec] of Object.entries(user?.plugin.options ?? {})) if (spec.secret) secrets.add(name);
    }
  }
  return secrets;
}

/**
 * Returns the differences in the order of the new text, removed keys last. The values of `secrets` are hidden. Throws a
 * `ConfigError` for text that is not YAML.
 */
export function keyChanges(before: string, after: string, secrets: ReadonlySet<string> = new Set()): KeyChange[] {
  const [old, next] = [valuesByKey(before, "the old configuration"), valuesByKey(after, "the new configuration")];
  const changes: KeyChange[] = [];
  for (const [key, to] of next) {
    const from = old.get(key);
    if (from === to) continue;
    changes.push(from === undefined ? { key, to } : { key, from, to });
  }
  for (const [key, from] of old) if (!next.has(key)) changes.push({ key, from });
  return changes.map((change) => {
    if (!change.key.split(".").some((part) => secrets.has(part))) return change;
    const { key, from, to } = change;
    return { key, ...(from === undefined ? {} : { from: HIDDEN }), ...(to === undefined ? {} : { to: HIDDEN }) };
  });
}

/**
 * Returns one line: `+` added, `-` removed, `~` changed. Control characters are removed, so that the author of a file
 * can't hide a change.
 */
export function keyChangeLine({ key, from, to }: KeyChange): string {
  if (from === undefined) return plainText(`+ ${key}: ${to}`);
  if (to === undefined) return plainText(`- ${key}: ${from}`);
  return plainText(`~ ${key}: ${from} -> ${to}`);
}

/** Returns the values in a YAML text by key path. Throws a `ConfigError` whose lines begin with `label`. */
export function valuesByKey(text: string, label: string): Map<string, string> {
  const problems = new Problems(label);
  const top = parseYaml(text.replace(/^\uFEFF/, ""), problems);
  const values = new Map<string, string>();
  if (top !== undefined) collect(top, [], values);
  problems.throwIfAny();
  return values;
}

function collect(cursor: Cursor, path: readonly string[], values: Map<string, string>): void {
  const key = path.join(".");
  if (cursor.form !== "map") {
    values.set(key, formatValue(cursor));
    return;
  }
  const entries = cursor.entries();
  if (entries.length === 0) values.set(key, "{}");
  if (entries.length > 1 && ORDERED.test(key)) {
    values.set(`${key} (order)`, entries.map((entry) => entry.key).join(", "));
  }
  for (const entry of entries) collect(entry.value, [...path, entry.key], values);
}

function formatValue(cursor: Cursor): string {
  if (cursor.form === "list") return `[${cursor.items().map(formatValue).join(", ")}]`;
  if (cursor.form === "map") {
    return `{ ${cursor.entries().map(({ key, value }) => `${key}: ${formatValue(value)}`).join(", ")} }`;
  }
  return cursor.form === "nothing" ? "(nothing)" : String(cursor.typed);
}
