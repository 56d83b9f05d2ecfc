/**
 * The messages about configuration changes: what an agent is waiting for before it switches to a new `cluster.yaml`,
 * and why a change was refused or rolled back. Each is a clause without its full stop.
 *
 * @module
 */
import type {
  ApplyObstacle,
  ApplyObstacles,
  ApplyRefusal,
  ApplyRefusals,
  ConfigMistake,
  DownWhy,
  FailedChange,
  ReloadedChanges,
  ReloadWait,
  ReloadWaits,
  Rollback,
  StartFailure,
} from "../cluster/reasons/configuration.ts";
import { duration } from "../base/durations.ts";
import { formatByKind, type Formatters, list } from "./format.ts";

const MUST_STOP_REASONS: Readonly<Record<DownWhy, string>> = {
  removed: "a group must be stopped before it is removed",
  timing: "while a server runs Baton 0.1.0, the timing settings can change only when no group is active, " +
    "because a mix of old and new settings could cause a split brain",
  "no-witness": "a server that still counts the vote of the removed witness could reach quorum by itself",
  regrouped: "the change removes a resource from one group and adds what may be the same resource to another, " +
    "and a resource must not run twice",
  witness: "the change replaces the witness, " +
    "and the two witnesses, old and new, could vote for different servers",
};

/** Returns why groups must be stopped before a configuration can take effect. */
export function mustStopText(why: DownWhy): string {
  return MUST_STOP_REASONS[why] ?? why;
}

const PREDECESSOR_STATES = {
  unheard: "is unreachable",
  behind: "has not switched yet",
  "without-vote": "has not fully rejoined the cluster yet",
} as const;

const waits = (me: string): Formatters<ReloadWaits> => ({
  "comes-before": ({ server, is }) =>
    `the servers switch to the new configuration one at a time; ${server} comes before ${me}, and ${
      PREDECESSOR_STATES[is]
    }`,
  "no-majority": () => `${me} needs quorum before it can switch to the new configuration`,
  "may-not-move": ({ groups }) =>
    `${me} can't switch to the new configuration while it runs ${list(groups)}, because --allow-restart was ` +
    `not specified; move ${groups.length === 1 ? "the group" : "the groups"} to another server`,
  "no-taker": ({ group }) =>
    `${me} must move ${group} away before it switches to the new configuration, and no standby is ready`,
  "settles": ({ group }) =>
    `${me} is waiting for ${group} to come online on another server before it switches to the new configuration`,
  "moves": ({ groups }) =>
    `${me} is moving ${list(groups.map(({ group, to }) => `${group} to ${to}`))} before it switches to the new ` +
    "configuration; if the move gets stuck, run `baton move`, or revert the configuration change",
  "stops": ({ groups }) => `${me} is stopping ${named("group", groups)} before it switches to the new configuration`,
  "stop-elsewhere": ({ groups }) =>
    "the new configuration changes how quorum is counted or which group has a resource, which is safe only while " +
    `the affected groups are down; ${me} is waiting for the other servers to stop ${list(groups)} (see baton stop)`,
  "leaver-carries": ({ server }) => `a group is still running on ${server}, which the new configuration removes`,
  "newcomers": ({ servers }) =>
    `the new configuration adds ${list(servers)}, which ${me} can't reach yet. Running groups would lose quorum ` +
    `if ${me} used the new configuration now. Start Baton on ${list(servers)}`,
  "restarts": () => "the agent is restarting",
  "fetches": ({ server, generation }) => `the agent is fetching configuration generation ${generation} from ${server}`,
  "changed-by-hand": ({ path, message }) =>
    message === undefined
      ? `${path} was edited, but the cluster keeps using the previous configuration until you run \`baton reload\``
      : `the edited cluster.yaml can't be used, so the agent keeps using the previous configuration: ${message}`,
  "presented": ({ path, servers, message }) =>
    `${path} was edited on ${me} before Baton started there. ${me} keeps using the previous configuration ${
      message !== undefined
        ? `because the change was refused: ${message}`
        : servers.length > 0
        ? `until you make the same edit on ${list(servers)} and start or restart Baton there`
        : "until all servers have accepted the change"
    }`,
  "drop-ins-unusable": ({ message }) =>
    `a drop-in plugin can't be used, so the agent keeps the last applied version of the plugin: ${message}`,
  "failed": ({ message }) => message,
  "rejected": ({ failure, rollback }) =>
    `the new configuration failed on ${me} (${startFailureText(failure)}), ` +
    `so ${me} went back to the previous one. ` +
    rollbackText(rollback, me),
  "group-fails": ({ failure, rollback }) =>
    `${failedChangeText(failure)}. ${
      rollback
        ? rollbackText(rollback, failure.server)
        : `${me} runs it with the previous configuration. Fix the cause and move it, or run \`baton rollback\``
    }`,
});

/** Returns the progress line for a wait of `me` that ends by itself; undefined if the wait needs its full text. */
export function briefFileWait(wait: ReloadWait, me: string): string | undefined {
  switch (wait.kind) {
    case "comes-before":
      return wait.is === "behind" ? `Waiting for ${wait.server} to switch first.` : undefined;
    case "settles":
      return `Waiting for ${wait.group} to come online.`;
    case "moves":
      return `Moving ${list(wait.groups.map(({ group, to }) => `${group} to ${to}`))}.`;
    case "stops":
      return `Stopping ${list(wait.groups)} on ${me}.`;
    case "restarts":
      return `Restarting the agent on ${me}.`;
    default:
      return undefined;
  }
}

/** Describes which start failed with a new configuration, and why. */
export function failedChangeText({ group, server, name, message }: FailedChange): string {
  return `${group} failed to start on ${server} with the new configuration (${name}: ${message})`;
}

/** Returns why new groups can't start while the `absent` servers are left out of a change. */
export function cannotStartText(groups: readonly string[], absent: readonly string[]): string {
  return `${list(groups)} can't start until Baton runs on ${list(absent)} again, because the witness has no record ` +
    `of a new group. If you are sure that the machine is off, run \`baton confirm-stopped ${absent[0]} --yes\``;
}

export function mistakeText({ kind, server, name, message }: ConfigMistake): string {
  if (kind === "script") return `the drop-in plugin "${name}" does not parse on ${server}: ${message}`;
  return kind === "check"
    ? `the new check "${name}" fails on ${server}: ${message}`
    : `the resource "${name}" would not start on ${server}: ${message}`;
}

/** Returns what an agent is waiting for before it switches to the configuration on its disk. */
export function configWaitText(wait: ReloadWait, server = "the server"): string {
  return formatByKind(waits(server), wait);
}

/** Returns why an agent could not start with a configuration. */
export function startFailureText(failure: StartFailure): string {
  if (failure.kind === "failed") return failure.message;
  return `the agent exited ${failure.starts} times within ${duration(failure.withinMs)} of starting`;
}

/** Returns the author of a rollback: the server that requests it, and why. */
export function rollbackAuthor(server: string, generation: number, failure: StartFailure): string {
  return `${server} to undo generation ${generation}, which had failed on ${server} (${startFailureText(failure)})`;
}

function rollbackText(rollback: Rollback, me: string): string {
  switch (rollback.kind) {
    case "begun":
      return "The other servers are rolling back too";
    case "not-twice":
      return "Apply a configuration that works on all servers";
    case "unheard":
      return `The other servers will roll back too, once ${rollback.server} is reachable`;
    case "no-majority":
      return `Rolling back the other servers requires quorum, so it will begin once ${me} has quorum`;
    case "barred":
      return `Baton does not undo this change by itself, because ${
        rollback.bar === "storage" ? "the changed storage has been started" : "it changes servers or votes"
      }. To undo it, run \`baton rollback\``;
    case "storage-pending":
      return "Baton undoes the change if no other server can start the changed storage either";
    case "failed":
      return `The agent on ${me} could not roll back the other servers: ${rollback.message}. ` +
        "Fix that, or run `baton rollback`";
  }
}

/** Describes the changes that a running agent has applied without restarting. */
export function appliedChangesText(
  { monitors, options, rules, added, tieBreakers, witness, more = [] }: ReloadedChanges,
): string {
  const parts = [
    ...monitors.length === 0 ? [] : [`updated the checks or recovery rules of ${named("monitor", monitors)}`],
    ...options.length === 0 ? [] : [`updated the resource options of ${named("group", options)}`],
    ...rules.length === 0 ? [] : [`updated the rules of ${named("group", rules)}`],
    ...added.length === 0 ? [] : [`added ${named("group", added)}`],
    ...tieBreakers ? ["updated the tie-breakers"] : [],
    ...witness ? ["updated the witness's name or timeout"] : [],
    ...more.map((what) => what === "removed groups" ? what : `updated the ${what === "times" ? "timing" : what}`),
  ];
  return parts.map((part) => `it ${part}`).join("; ") || "no changes were needed";
}

function named(kind: string, names: readonly string[]): string {
  return `the ${kind}${names.length === 1 ? "" : "s"} ${list(names)}`;
}

const OBSTACLES: Formatters<ApplyObstacles> = {
  "unheard": ({ server }) =>
    `${server} is unreachable: start its agent, or skip it with --without ${server} if it is down`,
  "frozen": ({ group }) => `${group} is frozen: first run \`baton thaw ${group}\``,
  "up": ({ groups, why, old = [] }) =>
    `${mustStopText(why)}: first run ${groups.map((group) => `\`baton stop ${group}\``).join(", ")}` +
    (old.length === 0 ? "" : `, or upgrade Baton on ${list(old)}`),
  "file-behind": ({ generation }) =>
    `the local server has not received the cluster's latest configuration (generation ${generation}) yet. ` +
    "Apply your change on a server that is up to date",
  "later-file": ({ generation, servers }) =>
    `${list(servers)} ${servers.length === 1 ? "is" : "are"} unreachable, and may have a newer configuration ` +
    `(generation ${generation}) than the local server. ${startOrGoneAdvice(servers)}`,
  "not-seen-down": ({ groups }) =>
    `${list(groups)} may still be running on a server that uses the previous configuration: ` +
    `wait until \`baton status\` no longer reports this`,
  "still-retimes": ({ servers }) =>
    `the previous change of the timing settings has not taken effect on ${list(servers)} yet`,
  "still-applies": ({ servers }) =>
    `the previous change has not taken effect on ${list(servers)} yet, so a new resource could run twice`,
  "out-of-reach": ({ server }) =>
    `servers that still have the old configuration would be unable to reach ${server} at its new address: keep ` +
    "one of its current addresses alongside the new one, and remove the old address in a later change; " +
    `if the new address is that of a replacement machine, add --without ${server}`,
  "needs-version": ({ version, old }) =>
    `this change is safe only at cluster version ${version}: ` +
    (old.length === 0 ? "" : `upgrade ${list(old)} to a release later than 0.1.0, then `) +
    "run `baton raise-version`, after which you can't downgrade",
  "no-valid-copy": ({ group }) =>
    `the change moves resources from the group ${group} to another group. Baton can't do that while ${group} ` +
    "has no valid replica of its mirror disk on any server. First recover the mirror disk, as `baton status` describes",
  "machine-unknown": ({ server }) =>
    `the change replaces ${server} with a new machine, but the old machine may still be running. At the current ` +
    "cluster version, Baton can't tell two machines with the same server name apart. " +
    `If the old machine will never return, add --gone ${server}. Otherwise start Baton on the old machine, ` +
    "then run `baton raise-version` on any server to raise the cluster version",
  "record-lost": ({ servers }) =>
    `the witness has lost a record, so Baton can't tell whether ${list(servers)} committed another ` +
    `configuration. ${startOrGoneAdvice(servers)}`,
  "unacquainted": ({ servers }) =>
    `the local server is new, and ${list(servers)} might know none of the servers that remain: ` +
    `first start Baton on ${list(servers)}, or apply the change on an older server that remains`,
  "witness-needed": () =>
    "the witness is unreachable. Baton must record the change there, " +
    "so that the servers that you skip (--without) learn of the change when they return",
  "may-return": ({ server }) =>
    `${server} is down, and could cause a split brain if it returns with the old configuration. The cluster has ` +
    "no witness to prevent that. " +
    `Start Baton on ${server}, or add --gone ${server} if that machine will never return`,
  "still-runs": ({ server }) =>
    `the new configuration removes ${server}, but its agent is still running: stop that agent first`,
  "takes-data": ({ group, leave, stay }) => {
    const [lost, keeper] = [leave[0]!, stay[0]];
    const last = keeper === undefined
      ? "Replace the servers one at a time"
      : `If the data on ${lost} is permanently lost, ` +
        `run \`baton mirror recover ${group} --discard ${lost} --yes\` on ` +
        `${keeper}, and apply the configuration once ${group} is online there`;
    return `the change removes ${list(leave)} from the servers of ${group}, and no remaining server is known to have ` +
      `a current replica of the group's data. First move ${group} to a server that stays. ${last}`;
  },
  "has-to-move": ({ groups, restart }) => {
    const what = restart ? "an agent restart" : "a switchover";
    const where = list(groups.map(({ group, server }) => `the group ${group} on ${server}`));
    return `the change requires ${what}, which would interrupt ${where}. To allow this, add --allow-restart`;
  },
  "returns-with-old-file": ({ absent, why }) =>
    `${why === "timing" ? "all servers must change their timing settings together" : mustStopText(why)}, ` +
    `but ${list(absent)} ${absent.length === 1 ? "is" : "are"} down and would return with the old configuration: ` +
    startFirst(absent),
  "no-votes-yet": ({ added, absent, inSight, needed, total }) =>
    `the change adds ${list(added)} while ${list(absent)} ${absent.length === 1 ? "is" : "are"} down. ` +
    `Until ${list(absent)} ${absent.length === 1 ? "is" : "are"} back, ${list(added)} can't vote either, ` +
    "because a new server must first contact all existing servers. " +
    `That leaves ${inSight} of ${total} votes, and quorum requires ${needed}, so every group would stop. ` +
    "To avoid this, " +
    startFirst(absent),
};

/** Describes an obstacle to a configuration change, which an operator has to remove or override. */
export function obstacleText(obstacle: ApplyObstacle): string {
  return formatByKind(OBSTACLES, obstacle);
}

function startOrGoneAdvice(servers: readonly string[]): string {
  return `Start Baton on ${list(servers)}, or add --gone ${servers.join()} if that machine will never return`;
}

function startFirst(servers: readonly string[]): string {
  return `first start Baton on ${list(servers)}, or remove ${list(servers)} from the cluster in a separate change`;
}

const REFUSALS: Formatters<ApplyRefusals> = {
  "applying": ({ by }) =>
    `the agent is already applying a configuration at the request of ${by}; ` +
    "wait until that has finished, and apply again",
  "no-majority": () => "the agent has no quorum, so it can't change the configuration",
  "generations-ended": ({ generation }) =>
    `the configuration generation has reached its maximum (${generation}), so the counter must be corrupt; ` +
    "stop all agents, and remove applied.json from the state directory on each server",
  "no-such-server": ({ server }) => `--without ${server}: the cluster has no such server`,
  "not-absent": ({ server }) => `--without ${server}: that server is reachable, so it must not be skipped`,
  "obstacles": ({ obstacles }) => obstacles.map(obstacleText).join("; "),
  "mistakes": ({ mistakes }) =>
    `nothing was changed, because ${mistakes.map(mistakeText).join("; ")}. To apply the change anyway, add --force`,
  "not-accepted": ({ servers }) =>
    `nothing was changed: ${
      servers.map(({ server, why }) => `${server} did not accept the change (${configRefusalText(why)})`).join("; ") ||
      "the operation was aborted"
    }`,
  "busy": ({ by }) =>
    `${by} is currently applying another configuration; wait until that has finished, and apply again`,
  "silent": ({ withinMs }) => `no response within ${duration(withinMs)}`,
  "not-stamped": ({ overtaken }) =>
    "nothing was changed: " +
    (overtaken
      ? "another server started a different configuration change first"
      : "Baton must first record the change in the witness, and that write did not finish in time"),
  "not-in-place": ({ message }) =>
    `nothing was changed. The server that coordinates this change failed to commit the configuration: ${message}`,
  "undecided": ({ message }) =>
    `the outcome of this change is unknown. The server that coordinates the change failed to commit its own copy ` +
    `(${message}). The other servers may still apply the change, so check \`baton status\``,
  "agent-stopping": () => "the agent is stopping",
  "outdated": ({ generation }) =>
    `another change was committed in the meantime (configuration generation ${generation}); apply your change again`,
  "no-new-files": () => "the agent does not accept configuration changes",
  "failed": ({ message }) => message,
};

/** Returns why a configuration was not applied. */
export function configRefusalText(why: ApplyRefusal): string {
  return formatByKind(REFUSALS, why);
}
