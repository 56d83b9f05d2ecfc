/** The description and next steps for each problem of a group. `core/problems/problem.ts` describes the facts. */
import { measured } from "../../base/durations.ts";
import type { Frozen } from "../../problems/problem.ts";
import { strayRemedy } from "../service.ts";
import { clause, requesterText } from "../why.ts";
import { list, quoted } from "../format.ts";
import { bringBackStep, confirmOffStep, makeReadyStep, unreadyText, votesText, votesTodo } from "./remedies.ts";
import { describeFirstStart, describeOutage } from "./outage.ts";
import type { ProblemFormatters, ProblemText } from "./problem_text.ts";

type Kinds =
  | "dual-active"
  | "group-down"
  | "group-unknown"
  | "group-stuck"
  | "group-blocked"
  | "no-reserve"
  | "groups-together"
  | "service-unmanaged"
  | "resource-down"
  | "resource-stray"
  | "group-unpausable"
  | "group-frozen"
  | "agent-restarting"
  | "group-stopped";

/** The texts, by kind of problem. */
export const GROUP_TEXTS: ProblemFormatters<Kinds> = {
  "dual-active": ({ servers }, { name }) => ({
    what: `split brain: ${name} is online on ${list(servers)} at the same time`,
    why: "Each server may write data that the other does not have. " +
      "Both stop the group as soon as they can reach each other.",
    todo: [
      "stop the group on the server whose changes you can afford to lose: run systemctl stop baton there, " +
      "or power that server off",
    ],
  }),
  "group-down": ({ cause }, { name }) => describeOutage(cause, name),
  "group-unknown": ({ lastKnown, agoMs, votes, witnessed }, { name }) => {
    if (votes.unheard.length > 0) return describeFirstStart(votes, name);
    if (witnessed !== null) {
      return {
        what: `${votes.me} can't determine whether ${name} is online`,
        why: `${votes.me} can't reach ${witnessed}, but ${witnessed} has recently written to the witness. ` +
          `If these writes continue, ${witnessed} is still running ${name}, and ` +
          `only the network between the two servers is broken. If they stop, ${name} fails over automatically.`,
        todo: [`check whether ${name} is online on ${witnessed}: run baton status there`],
      };
    }
    const last = lastKnown === null
      ? ""
      : ` ${name} last ran on ${lastKnown}${
        agoMs === null ? "" : `, which was last reachable ${measured(agoMs)} ago`
      }.`;
    const there = votes.away.map(({ server }) => server);
    return {
      what: `${votes.me} can't determine whether ${name} is online`,
      why: votesText(votes) + last,
      todo: [
        ...(there.length === 0 ? [] : [`check whether ${name} is online on ${list(there)}: run baton status there`]),
        ...votesTodo(votes),
      ],
    };
  },
  "groups-together": ({ server, rule, others, free }, { name }) => ({
    what: `${name} runs on the same server (${server}) as ${list(others)}`,
    why: `The exclusion rule "${rule}" separates these groups when they start, ` +
      "but Baton does not move a running group to enforce it.",
    todo: [free === null ? `when another server is ready: baton move ${name} SERVER` : `baton move ${name} ${free}`],
  }),
  "service-unmanaged": ({ servers }, { name }) => ({
    what: `${name} is running on ${list(servers)}, but Baton does not manage it yet`,
    why: "The service was already running when Baton was installed. Once Baton runs on all servers, it will " +
      `take control of the service on ${servers[0]} without a restart, and stop it on any other server.`,
    todo: [
      `Baton can manage ${name} only once all servers run Baton; on each remaining server, run: baton install --now`,
    ],
  }),
  "group-stuck": ({ server }, { name }) => ({
    what: `${server} could not stop ${name}`,
    why: `Part of ${name} may still be running there, so no other server may start it.`,
    todo: [
      `on ${server}, run \`baton explain ${name}\` to see what is still running, and stop that manually; ` +
      `then run \`baton stop ${name}\` to retry the stop, or \`baton start ${name}\` to start the whole group again`,
    ],
  }),
  "group-blocked": ({ server, why, away }, { name }) => {
    const staysOn = why?.kind === "stop-failed" ? why.staysOn : undefined;
    return {
      what: `${name} is blocked by a failed stop on ${server}`,
      why: `No server may start ${name}, because part of it may still be running${why ? `: ${clause(why)}` : ""}.` +
        (staysOn ? ` ${server} stays on, because ${clause(staysOn)}.` : ""),
      todo: away
        ? [bringBackStep(away, "the other servers"), `if ${server} does not come back, ${confirmOffStep(server)}`]
        : [
          staysOn
            ? `on ${server}, fix the cause (see \`baton explain ${name}\`); Baton keeps retrying the stop`
            : `fix the stop script on ${server}, or correct the configuration: baton apply FILE`,
          `if you are sure that ${
            staysOn ? "the resource has" : `all resources of ${name} have`
          } stopped on ${server}, ` +
          `allow the group to start again: baton unblock ${name} --yes`,
          ...staysOn ? [`if nothing can stop the resource, reboot ${server}`] : [],
        ],
    };
  },
  "no-reserve": ({ carrier: activeServer, servers }, { name }) => ({
    what: `${name} has no eligible standby`,
    why: `If ${activeServer} fails, no other server can take over ${name}. ${servers.map(unreadyText).join("; ")}.`,
    todo: [...new Set(servers.map((one) => makeReadyStep(one, name, activeServer)))],
  }),
  "resource-down": ({ server, failure, optional }, { name, group = "its group" }) => ({
    what: `${group} is online, but its resource "${name}" is not running`,
    why: `The resource is down on ${server}${failure === null ? "" : ` after an error ${quoted(failure)}`}.` +
      (optional ? "" : ` Clients of ${group} may not be served.`),
    todo: [`fix the resource (on ${server}, see \`baton explain ${name}\`), then run: baton start ${group}`],
  }),
  "group-unpausable": ({ server, cause }, { name, group = "its group" }) => ({
    what: `${group} needs a stopTime, because it can't be paused on ${server}`,
    why: `Baton can't pause the resource "${name}"${cause === null ? "" : ` (${cause})`}, and must stop it instead. ` +
      `If that stop is too slow, a short network outage can make Baton reboot or shut down ${server}.`,
    todo: [`allow time for the stop: add \`stopTime: 30s\` to the group ${group} in cluster.yaml`],
  }),
  "resource-stray": ({ server, is }, { name, group = "its group" }) => ({
    what: `the resource "${name}" of ${group} is running on ${server}, but its group is not active there`,
    why: "Baton did not start it there, and will not stop it. It may serve clients or write data at the same time " +
      "as the active server.",
    todo: [strayRemedy(name, server, is)],
  }),
  "group-frozen": (facts, { name }) => describeFreeze(facts, name),
  "agent-restarting": ({ server, leftMs }, { name }) => ({
    what: `${name} is not monitored while the agent of ${server} restarts`,
    why: `Unless the agent returns first, ${name} will be stopped on ${server} and will fail over. ` +
      `The failover is due ${measured(leftMs)} from now.`,
    todo: [`wait a moment; if the agent does not return, find out why on ${server}: journalctl -u baton`],
  }),
  "group-stopped": ({ by }, { name }) => ({
    what: by === null ? `${name} has not been started yet` : `${by} has stopped ${name}`,
    why: by === null ? "It must be started manually (startup: manual)." : "It stays down until an operator starts it.",
    todo: [`when it should run: baton start ${name}`],
  }),
};

/** Describes the freeze of `group`. */
function describeFreeze(facts: Frozen, group: string): ProblemText {
  const { server, confirmed, ending, missing, reason, away, leftMs } = facts;
  const by = requesterText(facts.by);
  const over = leftMs !== null && leftMs <= 0;
  const end = leftMs === null
    ? ""
    : over
    ? ` The maintenance should have ended ${measured(-leftMs)} ago.`
    : ` The maintenance should end in ${measured(leftMs)}.`;
  const requestText = `${by} requested maintenance mode${reason === null ? "" : ` (${reason})`}.${end}`;
  const thaw = `when the maintenance is over: baton thaw ${group}`;
  const back = away === null ? [] : [bringBackStep(away, "the other servers")];
  const off = away === null ? [] : [`if ${away.server} does not come back, ${confirmOffStep(away.server)}`];
  if (server === null) {
    return {
      what: `${group} is not frozen yet`,
      why: `${requestText} The active server has not responded yet.`,
      todo: [`wait a moment; to cancel the request: baton thaw ${group}`],
    };
  }
  if (ending) {
    return {
      what: `${group} is still frozen on ${server}`,
      why: `${by} has asked to end maintenance mode. The agent of ${server} must confirm that request, ` +
        "and no confirmation has arrived yet.",
      todo: away === null
        ? [`wait a moment; if this persists: baton explain ${group} on ${server}`]
        : [...back, ...off],
    };
  }
  if (!confirmed) {
    return {
      what: `${group} is not frozen yet: do not stop the agent of ${server}`,
      why: `${requestText} A majority has not acknowledged the request yet, so ${group} may still fail over.`,
      todo: [...back, `bring back the other servers; to cancel the request: baton thaw ${group}`],
    };
  }
  if (away !== null) {
    return {
      what: `${group} is frozen on ${server}, whose agent is unreachable`,
      why:
        `${requestText} Clients are still served if ${server} itself is up. No other server will take over ${group}.`,
      todo: [...back, thaw, ...off],
    };
  }
  const notReachedText = missing.length === 0 ? "" : ` The request has not reached ${list(missing)} yet.`;
  return {
    what: `${group} is ${over ? "still " : ""}frozen on ${server}`,
    why: `${requestText} In this mode, recovery and failover are disabled, ` +
      `and ${group} keeps running even if the agent of ${server} is stopped.${notReachedText}`,
    todo: over
      ? [thaw, `to keep ${group} frozen and postpone this warning by an hour: baton freeze ${group} --for 1h`]
      : [thaw],
  };
}
