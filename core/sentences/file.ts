/**
 * Makes texts of the reasons that have to do with `cluster.yaml`. Each is a clause without its full stop.
 *
 * @module
 */
import type {
  DownWhy,
  FileObstacle,
  FileObstacles,
  FileRefusal,
  FileRefusals,
  FileWait,
  FileWaits,
  Rollback,
  StartFailure,
  TakenUp,
} from "../cluster/reasons/file.ts";
import { duration } from "../base/durations.ts";
import { list, worded, type Wording } from "./words.ts";

const DOWN: Readonly<Record<DownWhy, string>> = {
  removed: "a group must be stopped before it is removed",
  timing: "while a server runs Baton 0.1.0, the timing settings can change only when no group is active, " +
    "because a mix of old and new settings could cause a split brain",
  "no-witness": "a server that still counts the vote of the removed witness could reach quorum by itself",
  regrouped: "the change may move a resource from one group to another",
  witness: "with two witnesses at the same time, each could vote for a different server",
};

/** Returns why groups must be down before a file counts. */
export function downText(why: DownWhy): string {
  return DOWN[why] ?? why;
}

const BEFORE = {
  unheard: "is unreachable",
  behind: "is not running the new configuration yet",
  "without-vote": "has not regained the vote that it transferred to another server",
} as const;

const WAITS: Wording<FileWaits> = {
  "comes-before": ({ server, is }) => `${server} must restart first, but ${BEFORE[is]}`,
  "no-majority": () => "the agent is waiting for quorum",
  "may-not-move": ({ groups }) =>
    `this server runs ${list(groups)}, and the configuration was applied without --allow-restart; ` +
    `move ${groups.length === 1 ? "the group" : "the groups"} to another server`,
  "no-taker": ({ group }) => `no other server is ready to take over ${group}`,
  "settles": ({ group }) =>
    `the agent is waiting until ${group} is online on another server, ` +
    "so that the group can move back if it fails there",
  "moves": ({ groups }) =>
    `the agent is first moving ${list(groups.map(({ group, to }) => `${group} to ${to}`))}; ` +
    "if a group does not move, move it manually or apply a different configuration",
  "stops": ({ groups }) => `the agent is stopping ${list(groups)} for a restart with the new configuration`,
  "stop-elsewhere": ({ groups }) =>
    `the new configuration changes the voters, so the agent is waiting for ${list(groups)} to stop`,
  "leaver-carries": ({ server }) => `a group is still running on ${server}, which the new configuration removes`,
  "newcomers": ({ servers }) =>
    `with the new configuration, the running groups need the vote of ${list(servers)}: start Baton there`,
  "restarts": () => "the agent is restarting",
  "fetches": ({ server, generation }) => `the agent is fetching configuration generation ${generation} from ${server}`,
  "changed-by-hand": ({ path, message }) =>
    message === undefined
      ? `${path} was edited, and the cluster runs the committed configuration until you run \`baton reload\``
      : `the edited cluster.yaml can't be used, so the agent runs the committed configuration: ${message}`,
  "presented": ({ path, servers, message }) =>
    `the agent has started with an edited ${path}, and runs the committed configuration ${
      message !== undefined
        ? `because the change was refused: ${message}`
        : servers.length > 0
        ? `until ${list(servers)} ${servers.length === 1 ? "starts" : "start"} with the same edited file`
        : "until all servers have committed the change"
    }`,
  "drop-ins-unusable": ({ message }) =>
    `a drop-in plugin can't be used, so the agent keeps the last applied version of the plugin: ${message}`,
  "failed": ({ message }) => message,
  "rejected": ({ failure, rollback }) =>
    `the agent can't start here with the new configuration (${startFailureText(failure)}); ` +
    rollbackText(rollback),
};

/** Returns what an agent waits for before it runs the file on its disk. */
export function fileWaitText(wait: FileWait): string {
  return worded(WAITS, wait);
}

/** Returns why no agent can start with a file. */
export function startFailureText(failure: StartFailure): string {
  if (failure.kind === "failed") return failure.message;
  return `the agent exited ${failure.starts} times within ${duration(failure.withinMs)} of starting`;
}

/** Returns the author of a rollback: the server that asks for it, and why. */
export function rollbackAuthor(server: string, generation: number, failure: StartFailure): string {
  return `${server}, which can't start with generation ${generation}: ${startFailureText(failure)}`;
}

function rollbackText(rollback: Rollback): string {
  switch (rollback.kind) {
    case "begun":
      return "all servers are rolling back to the previous configuration";
    case "not-twice":
      return "the agent is running the previous configuration; apply a configuration with which all servers can start";
    case "unheard":
      return `all servers will roll back to the previous configuration once ${rollback.server} is reachable`;
    case "no-majority":
      return "all servers will roll back to the previous configuration once this server has quorum";
    case "failed":
      return `the rollback of all servers to the previous configuration failed: ${rollback.message}`;
  }
}

/** Returns the differences that a running agent has taken up. */
export function takenUpText({ monitors, options, rules, added, tieBreakers, witness, more = [] }: TakenUp): string {
  const parts = [
    ...monitors.length === 0 ? [] : [`changed checks or recovery rules of ${monitors.join(", ")}`],
    ...options.length === 0 ? [] : [`changed resource options of ${options.join(", ")}`],
    ...rules.length === 0 ? [] : [`changed rules of ${rules.join(", ")}`],
    ...added.length === 0 ? [] : [`added the group${added.length === 1 ? "" : "s"} ${added.join(", ")}`],
    ...tieBreakers ? ["changed tie-breakers"] : [],
    ...witness ? ["changed the witness's name or timeout"] : [],
    ...more.map((what) => what === "removed groups" ? what : `changed ${what === "times" ? "timing" : what}`),
  ];
  return parts.join(", ") || "no changes were needed";
}

const OBSTACLES: Wording<FileObstacles> = {
  "unheard": ({ server }) =>
    `${server} is unreachable: start its agent, or skip it with --without ${server} if it is down`,
  "frozen": ({ group }) => `${group} is frozen: first run \`baton thaw ${group}\``,
  "up": ({ groups, why, old = [] }) =>
    `${downText(why)}: first run ${groups.map((group) => `\`baton stop ${group}\``).join(", ")}` +
    (old.length === 0 ? "" : `, or upgrade Baton on ${list(old)}`),
  "file-behind": ({ generation }) =>
    `this server does not have configuration generation ${generation}: apply the change on a server that has it`,
  "later-file": ({ generation, servers }) =>
    `${list(servers)} may have the newer configuration generation ${generation}: ${untilHeard(servers)}`,
  "not-seen-down": ({ groups }) =>
    `${list(groups)} may still be running on a server that uses the previous configuration: ` +
    `wait until \`baton status\` no longer reports this`,
  "still-retimes": ({ servers }) =>
    `the previous change of the timing settings has not taken effect on ${list(servers)} yet`,
  "out-of-reach": ({ server }) =>
    `servers that still have the old configuration would be unable to reach ${server} at its new address: keep ` +
    "one of its current addresses alongside the new one, and remove the old address in a later change; " +
    `if the new address is that of a replacement machine, add --without ${server}`,
  "needs-version": ({ version, old }) =>
    `this change is safe only at cluster version ${version}: ` +
    (old.length === 0 ? "" : `upgrade ${list(old)} to a release later than 0.1.0, then `) +
    "run `baton raise-version`, after which you can't downgrade",
  "no-valid-copy": ({ group }) =>
    `this change moves resources from ${group} to other groups, which would be unable to start because no server ` +
    `has a valid replica of the data of ${group}: first recover that mirror, as \`baton status\` describes`,
  "machine-unknown": ({ server }) =>
    `the machine at the old address of ${server} may still be running, and the cluster can't distinguish it ` +
    `from its replacement. Start Baton on the old machine and run \`baton raise-version\`, ` +
    `or add --gone ${server} if that machine will never return`,
  "witness-needed": () =>
    "the witness is unreachable, but is needed to tell the servers skipped with --without about the change",
  "may-return": ({ server }) =>
    `without a witness, ${server} could return with the old configuration and cause a split brain: ` +
    untilHeard([server]),
  "still-runs": ({ server }) =>
    `the new configuration removes ${server}, but its agent is still running: stop that agent first`,
  "takes-data": ({ group, leave, stay }) => {
    const [lost, keeper] = [leave[0]!, stay[0]];
    const last = keeper === undefined
      ? "Replace the servers one at a time"
      : `If the data on ${lost} is permanently lost, ` +
        `run \`baton mirror recover ${group} --discard ${lost} --yes\` on ` +
        `${keeper}, and apply the configuration once ${group} is online there`;
    return `${list(leave)} may have the only current replica of ${group}: ` +
      `first move ${group} to a server that stays in the configuration. ${last}`;
  },
  "has-to-move": ({ groups, restart }) => {
    const what = restart ? "agents on active servers must restart" : "changed groups must move";
    const where = groups.map(({ group, server }) => `${group} on ${server}`).join(", ");
    return `${what} (${where}): allow this with --allow-restart`;
  },
  "returns-with-old-file": ({ absent, why }) =>
    `${why === "timing" ? "all servers must change their timing settings together" : downText(why)}, ` +
    `and ${list(absent)} would return with the old configuration: ${startFirst(absent)}`,
  "no-votes-yet": ({ added, absent, inSight, needed, total }) =>
    `${list(added)} would be new to the cluster, and can't vote before a first contact with ${list(absent)}. ` +
    `Quorum requires ${needed} of ${total} votes and only ${inSight} are reachable, so every group would stop: ` +
    startFirst(absent),
};

/** Returns the condition that an operator has to change, or to allow. */
export function obstacleText(obstacle: FileObstacle): string {
  return worded(OBSTACLES, obstacle);
}

function untilHeard(servers: readonly string[]): string {
  return `start Baton there, or add --gone ${servers.join()} if that machine will never return`;
}

function startFirst(servers: readonly string[]): string {
  const [them, agents] = servers.length === 1 ? ["it", "its agent"] : ["them", "their agents"];
  return `start ${agents} first, or remove ${them} in a separate change`;
}

const REFUSALS: Wording<FileRefusals> = {
  "applying": ({ by }) =>
    `this server is already applying a configuration at the request of ${by}; ` +
    "wait until that has finished, and apply again",
  "no-majority": () => "this server has no quorum",
  "generations-ended": ({ generation }) =>
    `the configuration generation has reached its maximum (${generation}), so the counter must be corrupt; ` +
    "stop all agents, and remove applied.json from the state directory on each server",
  "no-such-server": ({ server }) => `--without ${server}: the cluster has no such server`,
  "not-absent": ({ server }) => `--without ${server}: that server is reachable, so it must not be skipped`,
  "obstacles": ({ obstacles }) => obstacles.map(obstacleText).join("; "),
  "not-accepted": ({ servers }) =>
    `nothing was changed: ${
      servers.map(({ server, why }) => `${server}: ${fileRefusalText(why)}`).join("; ") || "the operation was aborted"
    }`,
  "busy": ({ by }) =>
    `${by} is currently applying another configuration; wait until that has finished, and apply again`,
  "silent": ({ withinMs }) => `no response within ${duration(withinMs)}`,
  "not-stamped": ({ overtaken }) =>
    "nothing was changed: " +
    (overtaken
      ? "the witness has recorded a configuration change from another server"
      : "the witness did not record the change in time"),
  "not-in-place": ({ message }) =>
    `nothing was changed: the configuration can't be committed on this server: ${message}`,
  "undecided": ({ message }) =>
    `the configuration can't be committed on this server: ${message}; it may still take effect, ` +
    `so check \`baton status\``,
  "agent-stopping": () => "the agent is stopping",
  "outdated": ({ generation }) =>
    `another change was committed in the meantime (configuration generation ${generation}); apply your change again`,
  "no-new-files": () => "the agent does not accept configuration changes",
  "failed": ({ message }) => message,
};

/** Returns why a file was not applied. */
export function fileRefusalText(why: FileRefusal): string {
  return worded(REFUSALS, why);
}
