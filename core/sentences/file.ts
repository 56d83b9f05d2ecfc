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
  removed: "a group has to be stopped before it is removed",
  timing:
    "with a server of 0.1.0, the timing can only change while no group is active: the leases of one file are not " +
    "safe with the detection time of the other",
  "no-witness": "a server that still counts the removed witness could reach a quorum by itself",
  regrouped: "another group may get one of their resources",
  witness: "with two witnesses at the same time, each could give its vote to another server",
};

/** Returns why groups must be down before a file counts. */
export function downText(why: DownWhy): string {
  return DOWN[why] ?? why;
}

const BEFORE = {
  unheard: "is not heard",
  behind: "does not run the new file yet",
  "without-vote": "does not have its vote back yet",
} as const;

const WAITS: Wording<FileWaits> = {
  "comes-before": ({ server, is }) => `${server} restarts first, and ${BEFORE[is]}`,
  "no-majority": () => "it waits until it sees a majority of votes",
  "may-not-move": ({ groups }) =>
    `it carries ${list(groups)}, and the file was applied without --allow-restart; move ${
      groups.length === 1 ? "the group" : "the groups"
    } to another server`,
  "no-taker": ({ group }) => `no other server is ready to take ${group}`,
  "settles": ({ group }) =>
    `it waits until ${group} is online on another server, so that the group can come back if it fails there`,
  "moves": ({ groups }) =>
    `it first moves ${
      list(groups.map(({ group, to }) => `${group} to ${to}`))
    }; if a group does not move, move it by ` +
    "hand or apply another file",
  "stops": ({ groups }) => `it stops ${list(groups)}, to start again with the new file`,
  "stop-elsewhere": ({ groups }) => `the votes change, so it waits for the stop of ${list(groups)}`,
  "leaver-carries": ({ server }) => `${server}, which the file does not have, still carries a group`,
  "newcomers": ({ servers }) => `the groups need the vote of ${list(servers)}: start Baton there`,
  "restarts": () => "it restarts",
  "fetches": ({ server, generation }) => `it fetches generation ${generation} from ${server}`,
  "changed-by-hand": ({ path, message }) =>
    message === undefined
      ? `${path} was edited, and the cluster runs the committed configuration until you type \`baton reload\``
      : `the edited file can't be used, so the agent runs the committed configuration: ${message}`,
  "presented": ({ path, servers, message }) =>
    `the agent has started with an edited ${path}, and runs the committed configuration ${
      message !== undefined
        ? `because the change was refused: ${message}`
        : servers.length > 0
        ? `until ${list(servers)} ${servers.length === 1 ? "starts" : "start"} with the same file`
        : "until all servers have committed the change"
    }`,
  "drop-ins-unusable": ({ message }) => `a drop-in can't be used, so the agent keeps its committed version: ${message}`,
  "failed": ({ message }) => message,
  "rejected": ({ failure, rollback }) =>
    `no agent can start here with it (${startFailureText(failure)}); ${rollbackText(rollback)}`,
};

/** Returns what an agent waits for before it runs the file on its disk. */
export function fileWaitText(wait: FileWait): string {
  return worded(WAITS, wait);
}

/** Returns why no agent can start with a file. */
export function startFailureText(failure: StartFailure): string {
  if (failure.kind === "failed") return failure.message;
  return `${failure.starts} agents ended within ${duration(failure.withinMs)} of their start`;
}

/** Returns the author of a rollback: the server that asks for it, and why. */
export function rollbackAuthor(server: string, generation: number, failure: StartFailure): string {
  return `${server}, which can't start with generation ${generation}: ${startFailureText(failure)}`;
}

function rollbackText(rollback: Rollback): string {
  switch (rollback.kind) {
    case "begun":
      return "all servers go back to the previous file";
    case "not-twice":
      return "it runs the previous file; apply a file with which all servers can start";
    case "unheard":
      return `all servers go back to the previous file when ${rollback.server} is heard`;
    case "no-majority":
      return "all servers go back to the previous file when this one sees a majority of votes";
    case "failed":
      return `all servers should go back to the previous file, but that failed: ${rollback.message}`;
  }
}

/** Returns the differences that a running agent has taken up. */
export function takenUpText({ monitors, options, rules, added, tieBreakers, witness, more = [] }: TakenUp): string {
  const parts = [
    ...monitors.length === 0 ? [] : [`other checks or rules of ${monitors.join(", ")}`],
    ...options.length === 0 ? [] : [`other options of ${options.join(", ")}`],
    ...rules.length === 0 ? [] : [`other rules of ${rules.join(", ")}`],
    ...added.length === 0 ? [] : [`the new group${added.length === 1 ? "" : "s"} ${added.join(", ")}`],
    ...tieBreakers ? ["other tie-breakers"] : [],
    ...witness ? ["another name or time limit of the witness"] : [],
    ...more.map((what) => what === "removed groups" ? "fewer groups" : `other ${what}`),
  ];
  return parts.join(", ") || "nothing had to change";
}

const OBSTACLES: Wording<FileObstacles> = {
  "unheard": ({ server }) =>
    `${server} is not heard: start its agent, or leave it out with --without ${server} if it is down`,
  "frozen": ({ group }) => `${group} is frozen: first type \`baton thaw ${group}\``,
  "up": ({ groups, why, old = [] }) =>
    `${downText(why)}: first type ${groups.map((group) => `\`baton stop ${group}\``).join(", ")}` +
    (old.length === 0 ? "" : `, or upgrade Baton on ${list(old)}`),
  "file-behind": ({ generation }) =>
    `this server does not have generation ${generation} of the file: apply it on a server that has`,
  "later-file": ({ generation, servers }) =>
    `${list(servers)} may have generation ${generation} of the file: ${untilHeard(servers)}`,
  "not-seen-down": ({ groups }) =>
    `${list(groups)} may still run by the votes of the file before: wait until \`baton status\` shows no such problem`,
  "still-retimes": ({ servers }) => `the latest change of the timing still waits for ${list(servers)}`,
  "out-of-reach": ({ server }) =>
    `servers that still have the old file could not reach ${server}: keep one of its addresses beside the new one, ` +
    `and remove it with the next file; for a new machine, add --without ${server}`,
  "needs-version": ({ version, old }) =>
    `this change is safe only at cluster version ${version}: ${
      old.length === 0 ? "" : `let a later release than 0.1.0 run on ${list(old)}, then `
    }type \`baton raise-version\`, which ends the way back`,
  "no-valid-copy": ({ group }) =>
    `no server has a valid copy of the data of ${group}, so the groups that get its resources could not start: ` +
    "first recover its mirror, as `baton status` says",
  "machine-unknown": ({ server }) =>
    `the old machine of ${server} may still run, and the cluster has no record by which to tell it from a new one. ` +
    `Start Baton there and type \`baton raise-version\`, or add --gone ${server} if that machine never returns`,
  "witness-needed": () =>
    "the witness is not reached, and it has to remember the file for the servers that are left out",
  "may-return": ({ server }) =>
    `without a witness, ${server} could return with the old file and carry beside the others: ${untilHeard([server])}`,
  "still-runs": ({ server }) => `the file does not have ${server} any more, but its agent runs: stop it first`,
  "takes-data": ({ group, leave, stay }) => {
    const [lost, keeper] = [leave[0]!, stay[0]];
    const last = keeper === undefined
      ? "Replace one server after the other"
      : `If its writes are lost for ever, give them up by name: \`baton mirror recover ${group} --discard ${lost} --yes\` ` +
        `on ${keeper}, and apply the file when ${group} is online there`;
    return `${
      list(leave)
    } may have the only copy of ${group} with the latest data: first let another server of the file ` +
      `carry ${group}. ${last}`;
  },
  "has-to-move": ({ groups, restart }) => {
    const what = restart ? "agents that carry groups have to restart" : "groups that change have to move";
    const where = groups.map(({ group, server }) => `${group} on ${server}`).join(", ");
    return `${what} (${where}): allow it with --allow-restart`;
  },
  "returns-with-old-file": ({ absent, why }) =>
    `${why === "timing" ? "all servers have to change their timing together" : downText(why)}, and ${
      list(absent)
    } would return with the old file: ${startFirst(absent)}`,
  "no-votes-yet": ({ added, absent, inSight, needed, total }) =>
    `${list(added)} can't vote before hearing ${list(absent)}. Of ${total} votes ${needed} are needed and only ` +
    `${inSight} are in sight, so every group would go down: ${startFirst(absent)}`,
};

/** Returns the condition that an operator has to change, or to allow. */
export function obstacleText(obstacle: FileObstacle): string {
  return worded(OBSTACLES, obstacle);
}

function untilHeard(servers: readonly string[]): string {
  return `start Baton there, or add --gone ${servers.join()} if that machine never returns`;
}

function startFirst(servers: readonly string[]): string {
  const [them, agents] = servers.length === 1 ? ["it", "its agent"] : ["them", "their agents"];
  return `start ${agents} first, or remove ${them} with a file of its own`;
}

const REFUSALS: Wording<FileRefusals> = {
  "applying": ({ by }) => `this server already applies a file, for ${by}; wait until that has ended, and apply again`,
  "no-majority": () => "this server sees no majority of votes",
  "generations-ended": ({ generation }) =>
    `there is no later generation of the file than ${generation}, so something has damaged the number; stop all agents, ` +
    "and remove applied.json from the state folder of each",
  "no-such-server": ({ server }) => `--without ${server}: the cluster has no such server`,
  "not-absent": ({ server }) => `--without ${server}: this server is heard, so it can take part`,
  "obstacles": ({ obstacles }) => obstacles.map(obstacleText).join("; "),
  "not-accepted": ({ servers }) =>
    `nothing was changed: ${
      servers.map(({ server, why }) => `${server}: ${fileRefusalText(why)}`).join("; ") || "the operation was ended"
    }`,
  "busy": ({ by }) => `${by} applies another file at this moment; wait until that has ended, and apply again`,
  "silent": ({ withinMs }) => `it did not answer within ${duration(withinMs)}`,
  "not-stamped": ({ overtaken }) =>
    `nothing was changed: ${
      overtaken ? "the witness knows of a file of another server" : "the witness did not take note in time"
    }`,
  "not-in-place": ({ message }) => `nothing was changed: the file can't be put in place here: ${message}`,
  "undecided": ({ message }) =>
    `the file can't be put in place here: ${message}; it may still take effect, so check \`baton status\``,
  "agent-stopping": () => "the agent is stopping",
  "outdated": ({ generation }) => `it has generation ${generation} already; apply the file again`,
  "no-new-files": () => "this agent takes up no new files",
  "failed": ({ message }) => message,
};

/** Returns why a file was not applied. */
export function fileRefusalText(why: FileRefusal): string {
  return worded(REFUSALS, why);
}
