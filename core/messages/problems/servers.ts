/**
 * The description and next steps for each problem of a server, a vote or the fence. `core/problems/problem.ts`
 * describes the facts.
 */
import { measured } from "../../base/durations.ts";
import { obstacleRemedy, obstacleText } from "../obstacle.ts";
import { conditionText, reasonText } from "../why.ts";
import { list, quoted, withFullStop } from "../format.ts";
import { bringBackStep, confirmOffStep, makeReadyStep, unreadyText, votesText, votesTodo } from "./remedies.ts";
import type { ProblemFormatters } from "./problem_text.ts";

type Kinds =
  | "no-majority"
  | "vote-unreachable"
  | "witness-read-only"
  | "witness-untested"
  | "fence-failed"
  | "fence-unready"
  | "server-unclear"
  | "server-silent"
  | "server-not-ready"
  | "disk-slow"
  | "server-late"
  | "answers-late"
  | "path-down"
  | "clocks-differ"
  | "server-left"
  | "versions-differ"
  | "version-can-rise"
  | "server-too-old"
  | "server-removed"
  | "file-missing"
  | "not-seen-down"
  | "timing-changes"
  | "replacement-waits"
  | "no-power";

const PREFERRED = "Groups prefer other servers until it is healthy again.";

/** The texts, by kind of problem. */
export const SERVER_TEXTS: ProblemFormatters<Kinds> = {
  "no-majority": ({ votes }, { name }) => ({
    what: `${name} has no quorum, so it can't run any group`,
    why: votesText(votes),
    todo: votesTodo(votes),
  }),
  "vote-unreachable": ({ vote, message, servers }, { name }) => ({
    what: `the ${vote} ${name === vote ? "" : `${name} `}is unreachable${servers ? ` from ${list(servers)}` : ""}`,
    why: withFullStop(`If a server fails, the ${vote}'s vote will not be available for quorum. Last error: ${message}`),
    todo: [
      `fix the ${vote}, or the network path to it: baton explain ${name === vote ? `${vote}-lost` : name}` +
      (servers ? ` on ${servers[0]}` : ""),
    ],
  }),
  "witness-read-only": ({ servers, obstacle }) => ({
    what: `the witness accepts no writes from ${list(servers)}`,
    why: withFullStop(
      `If a server fails or is stopped, the witness's vote will not be available for quorum: ` +
        `${servers[0]} ${obstacleText(obstacle)}`,
    ),
    todo: [
      obstacleRemedy(obstacle, list(servers)),
      "do not stop any server until the witness accepts writes again",
    ],
  }),
  "witness-untested": ({ servers, obstacle }) => ({
    what: `${list(servers)} can't test write access to the witness`,
    why: `${withFullStop(`${servers[0]} ${obstacleText(obstacle)}`)} If the store became full or ` +
      "read-only, Baton would not notice until a failover needed the witness's vote.",
    todo: [obstacleRemedy(obstacle, list(servers))],
  }),
  "fence-failed": ({ said }, { name }) => ({
    what: `fencing could not power off ${name}`,
    why: withFullStop(`${name} may still be running: ${reasonText(said)}`),
    todo: [confirmOffStep(name), "fix the fencing: baton explain fence"],
  }),
  "fence-unready": ({ fence, status, found }, { name }) => ({
    what: `the fence ${fence} ${status === "error" ? "can't" : "may be unable to"} power off ${name}`,
    why: `A failover that requires fencing may be blocked. ${quoted(found)}`,
    todo: ["fix the fencing before it is needed: baton explain fence"],
  }),
  "server-unclear": ({ message }, { name }) => ({
    what: `${name} is running, but its packets can't be read`,
    why: withFullStop(`Its vote does not count: ${message}`),
    // Don't suggest `confirm-stopped` here: the server is running.
    todo: [`fix the cause: baton explain ${name}`],
  }),
  "server-silent": ({ me, away }, { name }) => ({
    what: away.silentMs === null ? `${name} has not been reachable yet` : `${name} is unreachable`,
    why: away.arriving.length > 0
      ? `Its packets arrive, but it receives none from ${me}.`
      : "The server is off, its agent is not running, or the network blocks UDP to its interconnect port.",
    todo: [bringBackStep(away, me)],
  }),
  "server-not-ready": ({ unready }, { name, group = "a group" }) => ({
    what: `${name} is not ready to take over ${group}`,
    why: withFullStop(unreadyText(unready)),
    todo: [
      unready.found === null
        ? makeReadyStep(unready, group, "the other servers")
        : `fix the cause: baton check --here on ${name}`,
    ],
  }),
  "disk-slow": ({ is }, { name }) => ({
    what: `the disk of ${name} is slow`,
    why: `${name} ${conditionText(is)}. ${PREFERRED}`,
    todo: [`find out what is loading the disk of ${name}, or use a faster disk`],
  }),
  "server-late": ({ is }, { name }) => ({
    what: `${name} is slow`,
    why: `${name} ${conditionText(is)}. ${PREFERRED}`,
    todo: [`find out what is loading the CPU or the network of ${name}`],
  }),
  "answers-late": ({ me, tookMs, waitsMs }, { name }) => ({
    what: `${name} responds slowly`,
    why: `${name} takes ${measured(tookMs)} to acknowledge heartbeats from ${me}. ` +
      "Baton has therefore extended the heartbeat timeout in both directions. " +
      `As a side effect, a failover from ${me} to ${name} now starts only after ${measured(waitsMs)}.`,
    todo: [
      `find out what is loading the CPU or the network of ${name}`,
      `if the slow responses make ${me} lose quorum, add a witness, ` +
      `or stop the agent on ${name}. A tie-breaker counts toward quorum only when ` +
      `${name} is down, not when it is slow`,
    ],
  }),
  "path-down": ({ path, address, silentMs }, { name }) => ({
    what: `interconnect path ${path} to ${name} is down`,
    why: `${silentMs === null ? "Nothing has ever arrived" : `Nothing has arrived for ${measured(silentMs)}`} from ` +
      `${address}. If the other path fails too, ${name} becomes unreachable.`,
    todo: [`fix that network, or allow UDP on it in both directions: baton explain 41`],
  }),
  "clocks-differ": ({ message }, { name }) => ({
    what: `the clock of ${name} is out of sync with the local clock`,
    why: withFullStop(message[0]!.toUpperCase() + message.slice(1)),
    todo: ["synchronize both servers with NTP: baton explain 40"],
  }),
  "server-left": (_, { name }) => ({
    what: `${name} has left the cluster gracefully`,
    why: "Its agent was stopped, so it can't take over a group.",
    todo: [`to bring it back: baton run on ${name}, or systemctl start baton`],
  }),
  "versions-differ": ({ version, here, me }, { name }) => ({
    what: `${name} runs Baton ${version}, and ${me} runs ${here}`,
    why: "Different versions are expected only during an upgrade.",
    todo: ["finish the upgrade on all servers"],
  }),
  "version-can-rise": ({ uses, couldUse }) => ({
    what: `the cluster version is ${uses}, but all servers support version ${couldUse}`,
    why: "Until you raise it, each server can be downgraded to its previous release, " +
      "and features that need the new version are disabled.",
    todo: ["when you are sure that you will not downgrade: baton raise-version"],
  }),
  "server-too-old": ({ speaks, uses }, { name }) => ({
    what: `the Baton release on ${name} supports only cluster version ${speaks}, but the cluster uses ${uses}`,
    why:
      `${name} votes and runs groups by the rules of its older release, without the guarantees of the newer protocol.`,
    todo: [`upgrade Baton on ${name}`],
  }),
  "server-removed": ({ generation }, { name }) => ({
    what: `${name} was removed from the cluster in configuration generation ${generation}`,
    why: "It will not start any group.",
    todo: [`stop Baton on ${name} permanently`],
  }),
  "file-missing": ({ generation, servers }, { name }) => ({
    what: `${name} is missing configuration generation ${generation}`,
    why: "Until it has fetched that configuration from another server, " +
      "it will not start any group whose settings have changed.",
    todo: [
      servers.length === 0
        ? "start Baton on a server that has that configuration"
        : `start Baton on ${servers.join(" or ")}, which may have that configuration`,
      "if the server that has that configuration will never return: baton apply FILE --gone SERVER",
    ],
  }),
  "not-seen-down": ({ blocks }, { name }) => ({
    what: `${name} may still be running somewhere under a previous configuration`,
    why: blocks
      ? `A change to cluster.yaml may have moved resources from the group ${name} to other groups. ` +
        "A moved resource must not run twice, " +
        `so the groups that gained resources can't start until Baton has confirmed that ${name} has stopped.`
      : `You can't add or remove servers until Baton has confirmed that no server still runs the group ${name} ` +
        "with its old settings.",
    todo: [
      "make sure that a majority of the servers run the latest configuration, " +
      `and stop ${name} on any server that still uses the previous configuration`,
      `if the witness has lost its records and a server will never return, ${confirmOffStep("SERVER")}`,
    ],
  }),
  "timing-changes": ({ servers }) => ({
    what: `the change of the cluster's timing settings is waiting for ${servers.join(", ")}`,
    why: "Until all servers use the new settings, a failover takes the longer of the old and the new detection time.",
    todo: ["wait, or start Baton there"],
  }),
  "replacement-waits": ({ asks }, { name }) => ({
    what: `a new machine is waiting to replace ${name}`,
    why: "It can't vote until the old machine is confirmed to be gone, " +
      "because the old machine may only be cut off and still running a group.",
    todo: [
      `when the old machine is permanently off${asks ? "" : `, run on any server except ${name}`}: ` +
      `baton confirm-stopped ${name} --yes`,
    ],
  }),
  "no-power": (_, { name }) => ({
    what: `${name} runs with --no-power`,
    why: "It never powers off or reboots a machine. If it can't stop a group, a split brain is possible.",
    todo: [`when you have finished evaluating Baton, restart the agent without --no-power`],
  }),
};

/** The texts for what EC2 reports about the instances of the other servers. */
export const INSTANCE_TEXTS: ProblemFormatters<
  "instance-off" | "instance-impaired" | "instance-event" | "instances-unknown"
> = {
  "instance-off": ({ id, state }, { name }) => ({
    what: `EC2 shows the instance of ${name} as ${state}`,
    why: state === "terminated"
      ? `${id} will never run again.`
      : `That may be why ${name} is unreachable. It does not prove that ${id} is off, because EC2 data can be stale.`,
    todo: [
      state === "stopped" || state === "stopping"
        ? `to bring it back: aws ec2 start-instances --instance-ids ${id}`
        : `set up another instance as ${name}, or remove ${name} from cluster.yaml`,
    ],
  }),
  "instance-impaired": ({ id, impaired }, { name }) => ({
    what: `the instance of ${name} fails a status check`,
    why: `EC2 reports the ${list(impaired)} status of ${id} as impaired, so ${name} may be unable to run a group.`,
    todo: [`baton drain ${name}, then stop and start ${id}, which moves it to another host`],
  }),
  "instance-event": ({ id, events }, { name }) => ({
    what: `AWS has scheduled an event for the instance of ${name}`,
    why:
      `Scheduled for ${id}: ${
        list(events.map(({ code, notBefore }) => `${code} (${notBefore.replace(/T(\d\d:\d\d).*/, " $1 UTC")})`))
      }. ` +
      `${name} may be unavailable at that time.`,
    todo: [`before the event: baton drain ${name}`],
  }),
  "instances-unknown": ({ failure }, { name }) => ({
    what: `${name} can't query EC2 for the state of the other servers`,
    why: `Failover does not depend on this. ${quoted(failure)}`,
    todo: ["find out what is missing: baton check --here, and baton iam-policy"],
  }),
};
