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
  behind: "has not switched yet",
  "without-vote": "has not fully rejoined the cluster yet",
} as const;

const waits = (me: string): Wording<FileWaits> => ({
  "comes-before": ({ server, is }) =>
    `the servers switch to the new configuration one at a time; ${server} comes before ${me}, and ${BEFORE[is]}`,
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
  "stops": ({ groups }) => `the agent is stopping ${list(groups)} for a restart with the new configuration`,
  "stop-elsewhere": ({ groups }) =>
    "the new configuration changes how quorum is counted, which is safe only while all groups are down; " +
    `${me} is waiting for the other servers to stop ${list(groups)}`,
  "leaver-carries": ({ server }) => `a group is still running on ${server}, which the new configuration removes`,
  "newcomers": ({ servers }) =>
    `${me} can't switch to the new configuration yet, because its groups would lose quorum without ` +
    `${list(servers)}: start Baton on ${list(servers)}`,
  "restarts": () => "the agent is restarting",
  "fetches": ({ server, generation }) => `the agent is fetching configuration generation ${generation} from ${server}`,
  "changed-by-hand": ({ path, message }) =>
    message === undefined
      ? `${path} was edited, and the cluster runs the committed configuration until you run \`baton reload\``
      : `the edited cluster.yaml can't be used, so the agent runs the committed configuration: ${message}`,
  "presented": ({ path, servers, message }) =>
    `${path} was edited before the agent started, but the agent keeps using the previous configuration ${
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
    `the new configuration failed on ${me} (${startFailureText(failure)}); ` +
    rollbackText(rollback, me),
});

/** Returns what an agent waits for before it runs the file on its disk. */
export function fileWaitText(wait: FileWait, server = "the server"): string {
  return worded(waits(server), wait);
}

/** Returns why no agent can start with a file. */
export function startFailureText(failure: StartFailure): string {
  if (failure.kind === "failed") return failure.message;
  return `the agent exited ${failure.starts} times within ${duration(failure.withinMs)} of starting`;
}

/** Returns the author of a rollback: the server that asks for it, and why. */
export function rollbackAuthor(server: string, generation: number, failure: StartFailure): string {
  return `${server} as a rollback, after generation ${generation} failed there: ${startFailureText(failure)}`;
}

function rollbackText(rollback: Rollback, me: string): string {
  switch (rollback.kind) {
    case "begun":
      return "all servers are rolling back to the previous configuration";
    case "not-twice":
      return `${me} has gone back to the previous one; apply a configuration that works on all servers`;
    case "unheard":
      return `all servers will roll back to the previous configuration once ${rollback.server} is reachable`;
    case "no-majority":
      return `all servers will roll back to the previous configuration once ${me} has quorum`;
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
  "frozen": ({ group }) => `${group} is in maintenance mode (frozen): first run \`baton thaw ${group}\``,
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
    `the mirror disk of ${group} has no valid replica on any server, so its resources can't move to other ` +
    "groups. First recover the mirror disk, as `baton status` describes",
  "machine-unknown": ({ server }) =>
    `the old machine of ${server} may still be running, and the cluster has no machine ID to tell it from its ` +
    `replacement. If the old machine will never return, add --gone ${server}. Otherwise start Baton on it, ` +
    "then run `baton raise-version` on any server, which makes the cluster record machine IDs",
  "witness-needed": () =>
    "the witness is unreachable. With --without, the change must be recorded in the witness, " +
    "so that a skipped server finds out about it when it returns",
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
    `but ${list(absent)} ${absent.length === 1 ? "is" : "are"} down and would return with the old configuration: ` +
    startFirst(absent),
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
  return `first start Baton on ${list(servers)}, or remove ${list(servers)} from the cluster in a separate change`;
}

const REFUSALS: Wording<FileRefusals> = {
  "applying": ({ by }) =>
    `this server is already applying a configuration at the request of ${by}; ` +
    "wait until that has finished, and apply again",
  "no-majority": () => "the server that coordinates the change has no quorum",
  "generations-ended": ({ generation }) =>
    `the configuration generation has reached its maximum (${generation}), so the counter must be corrupt; ` +
    "stop all agents, and remove applied.json from the state directory on each server",
  "no-such-server": ({ server }) => `--without ${server}: the cluster has no such server`,
  "not-absent": ({ server }) => `--without ${server}: that server is reachable, so it must not be skipped`,
  "obstacles": ({ obstacles }) => obstacles.map(obstacleText).join("; "),
  "not-accepted": ({ servers }) =>
    `nothing was changed: ${
      servers.map(({ server, why }) => `${server} did not accept the change (${fileRefusalText(why)})`).join("; ") ||
      "the operation was aborted"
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
