/** The words for problems of servers, votes and the fence. */
import { measured } from "../../base/durations.ts";
import { obstacleRemedy, obstacleText } from "../obstacle.ts";
import { predicate, told } from "../why.ts";
import { list, quoted, sentence } from "../words.ts";
import { bringBack, confirmOff, makeReady, unreadyText, votesText, votesTodo } from "./away.ts";
import type { Words } from "./told.ts";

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

const PREFERRED = "Groups prefer other servers until it is well again.";

/** The words. */
export const SERVER_WORDS: Words<Kinds> = {
  "no-majority": ({ votes }, { name }) => ({
    what: `${name} sees too few votes to carry a group`,
    why: votesText(votes),
    todo: votesTodo(votes),
  }),
  "vote-unreachable": ({ vote, message, servers }, { name }) => ({
    what: `the ${vote} ${name === vote ? "" : `${name} `}does not answer${servers ? ` ${list(servers)}` : ""}`,
    why: sentence(`Its vote will be missing when a server fails: ${message}`),
    todo: [
      `repair it, or the way to it: baton explain ${name === vote ? `${vote}-lost` : name}` +
      (servers ? ` on ${servers[0]}` : ""),
    ],
  }),
  "witness-read-only": ({ servers, obstacle }) => ({
    what: `the witness accepts no writes from ${list(servers)}`,
    why: sentence(
      `Its vote will be missing when a server fails or is stopped: ${servers[0]} ${obstacleText(obstacle)}`,
    ),
    todo: [obstacleRemedy(obstacle, list(servers)), "until then, stop no server"],
  }),
  "witness-untested": ({ servers, obstacle }) => ({
    what: `writes to the witness are not tested on ${list(servers)}`,
    why: sentence(`A full or read-only store would go unnoticed: ${servers[0]} ${obstacleText(obstacle)}`),
    todo: [obstacleRemedy(obstacle, list(servers))],
  }),
  "fence-failed": ({ said }, { name }) => ({
    what: `the fence could not stop ${name}`,
    why: sentence(`So ${name} may still be on: ${told(said)}`),
    todo: [confirmOff(name), "repair the fence: baton explain fence"],
  }),
  "fence-unready": ({ fence, status, found }, { name }) => ({
    what: `the fence ${fence} ${status === "error" ? "can't" : "may be unable to"} stop ${name}`,
    why: `A failover may wait for that. ${quoted(found)}`,
    todo: ["repair it before it is needed: baton explain fence"],
  }),
  "server-unclear": ({ message }, { name }) => ({
    what: `${name} is there, but is not understood`,
    why: sentence(`Its vote does not count: ${message}`),
    // No word of `confirm-stopped` here: the server is on.
    todo: [`repair the cause: baton explain ${name}`],
  }),
  "server-silent": ({ me, away }, { name }) => ({
    what: away.silentMs === null ? `${name} was never heard` : `${name} is silent`,
    why: away.arriving.length > 0
      ? `Its packets arrive, but it does not receive those of ${me}.`
      : "It is off, its agent does not run, or the network lets no UDP pass to the port of its interconnect.",
    todo: [bringBack(away, me)],
  }),
  "server-not-ready": ({ unready }, { name, group = "a group" }) => ({
    what: `${name} could not take ${group}`,
    why: sentence(unreadyText(unready)),
    todo: [
      unready.found === null ? makeReady(unready, group, "the others") : `repair it: baton check --here on ${name}`,
    ],
  }),
  "disk-slow": ({ is }, { name }) => ({
    what: `the disk of ${name} is slow`,
    why: `It ${predicate(is)}. ${PREFERRED}`,
    todo: [`see what uses the disk of ${name}, or take a faster one`],
  }),
  "server-late": ({ is }, { name }) => ({
    what: `${name} is slow`,
    why: `It ${predicate(is)}. ${PREFERRED}`,
    todo: [`see what keeps the processor or the network of ${name} busy`],
  }),
  "answers-late": ({ me, tookMs, waitsMs }, { name }) => ({
    what: `${name} answers late`,
    why:
      `The heartbeats of ${me} that it confirms are ${measured(tookMs)} old. If ${me} fails, ${name} takes over only ` +
      `after ${measured(waitsMs)} of silence.`,
    todo: [
      `see what keeps the processor or the network of ${name} busy`,
      `if a group stops because of it: stop the agent on ${name}, or add a witness`,
    ],
  }),
  "path-down": ({ path, address, silentMs }, { name }) => ({
    what: `path ${path} to ${name} is down`,
    why: `${silentMs === null ? "Nothing has ever arrived" : `Nothing has arrived for ${measured(silentMs)}`} from ` +
      `${address}. If the other path fails too, ${name} counts as silent.`,
    todo: [`mend that network, or allow UDP on it in both directions: baton explain 41`],
  }),
  "clocks-differ": ({ message }, { name }) => ({
    what: `the clock of ${name} is wrong, or the one here`,
    why: sentence(message[0]!.toUpperCase() + message.slice(1)),
    todo: ["let both servers take the time from NTP: baton explain 40"],
  }),
  "server-left": (_, { name }) => ({
    what: `${name} has left in order`,
    why: "Its agent was stopped, and it can't take a group.",
    todo: [`when it should be back: baton run on ${name}, or systemctl start baton`],
  }),
  "versions-differ": ({ version, here, me }, { name }) => ({
    what: `${name} runs Baton ${version}, and ${me} runs ${here}`,
    why: "This is as it should be only during an update.",
    todo: ["finish the update on all servers"],
  }),
  "version-can-rise": ({ uses, couldUse }) => ({
    what: `the cluster uses version ${uses}, and all servers speak version ${couldUse}`,
    why: "Until it rises, each server can go back to its earlier release, and what needs the new version is off.",
    todo: ["when you want to stay with this release: baton raise-version"],
  }),
  "server-too-old": ({ speaks, uses }, { name }) => ({
    what: `${name} speaks cluster version ${speaks}, and the cluster uses ${uses}`,
    why: "It votes and carries by the rules of its release, and promises nothing that is newer.",
    todo: [`upgrade Baton on ${name}`],
  }),
  "server-removed": ({ generation }, { name }) => ({
    what: `${name} was removed from the cluster with generation ${generation} of the file`,
    why: "It starts no group.",
    todo: [`stop Baton on ${name} for good`],
  }),
  "file-missing": ({ generation, servers }, { name }) => ({
    what: `${name} lacks generation ${generation} of the file`,
    why: "It starts no group that has changed since. It fetches the file from a server that has it.",
    todo: [
      `start Baton on ${servers.length === 0 ? "a server that has it" : servers.join(" or ")}`,
      "or, if that machine never returns: baton apply FILE --gone SERVER",
    ],
  }),
  "not-seen-down": ({ blocks }, { name }) => ({
    what: `${name} may still run somewhere as an earlier file had it`,
    why: blocks ? "Groups that may have got its resources wait." : "The servers of the cluster can't change again yet.",
    todo: ["let a majority of the servers run the latest file, and stop the group where it still runs without it"],
  }),
  "timing-changes": ({ servers }) => ({
    what: `the new timing waits for ${servers.join(", ")}`,
    why: "Until then, a failover takes the longer of both detection times.",
    todo: ["wait, or start Baton there"],
  }),
  "replacement-waits": ({ asks }, { name }) => ({
    what: `a new machine waits to replace ${name}`,
    why: "It has no vote until the old one is proven gone, because that may be cut off and still carry a group.",
    todo: [
      `when the old machine is off for good: baton confirm-stopped ${name} --yes${asks ? "" : ", on another server"}`,
    ],
  }),
  "no-power": (_, { name }) => ({
    what: `${name} runs with --no-power`,
    why: "It ends no machine. If it can't stop a group, two servers may carry that group.",
    todo: [`when you have seen enough, restart it without --no-power`],
  }),
};

// The words for what EC2 reports of the instances of the other servers.

/** The words. */
export const INSTANCE_WORDS: Words<"instance-off" | "instance-impaired" | "instance-event" | "instances-unknown"> = {
  "instance-off": ({ id, state }, { name }) => ({
    what: `EC2 shows the instance of ${name} as ${state}`,
    why: state === "terminated"
      ? `${id} will never run again.`
      : `That may be why ${name} is not heard. It is no proof that ${id} is off, because a read of EC2 can be old.`,
    todo: [
      state === "stopped" || state === "stopping"
        ? `when it should be back: aws ec2 start-instances --instance-ids ${id}`
        : `set up another instance as ${name}, or remove ${name} from cluster.yaml`,
    ],
  }),
  "instance-impaired": ({ id, impaired }, { name }) => ({
    what: `the instance of ${name} fails a status check`,
    why: `EC2 reports the ${list(impaired)} status of ${id} as impaired, so ${name} may be unable to carry a group.`,
    todo: [`baton drain ${name}, then stop and start ${id}, which moves it to another host`],
  }),
  "instance-event": ({ id, events }, { name }) => ({
    what: `AWS has scheduled an event for the instance of ${name}`,
    why:
      `${id} gets ${
        list(events.map(({ code, notBefore }) => `${code} (${notBefore.replace(/T(\d\d:\d\d).*/, " $1 UTC")})`))
      }. ` +
      `${name} may be away then.`,
    todo: [`before that: baton drain ${name}`],
  }),
  "instances-unknown": ({ failure }, { name }) => ({
    what: `${name} can't ask EC2 about the other servers`,
    why: `Failovers don't need that. ${quoted(failure)}`,
    todo: ["see what is missing: baton check --here, and baton iam-policy"],
  }),
};
