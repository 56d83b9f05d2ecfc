/** The words for problems of groups. */
import { measured } from "../../base/durations.ts";
import type { Frozen } from "../../problems/problem.ts";
import { strayRemedy } from "../service.ts";
import { asker, clause } from "../why.ts";
import { list, quoted } from "../words.ts";
import { bringBack, confirmOff, makeReady, unreadyText, votesText, votesTodo } from "./away.ts";
import { firstStartWords, outageWords } from "./outage.ts";
import type { Told, Words } from "./told.ts";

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
  | "group-frozen"
  | "agent-restarting"
  | "group-stopped";

/** The words. */
export const GROUP_WORDS: Words<Kinds> = {
  "dual-active": ({ servers }, { name }) => ({
    what: `${name} is online on ${list(servers)} at once`,
    why: "Each may write data that the other does not have. They stop the group as soon as they hear each other.",
    todo: [`stop it on the server whose changes you can lose: systemctl stop baton there, or turn that server off`],
  }),
  "group-down": ({ cause }, { name }) => outageWords(cause, name),
  "group-unknown": ({ lastKnown, agoMs, votes, witnessed }, { name }) => {
    if (votes.unheard.length > 0) return firstStartWords(votes, name);
    if (witnessed !== null) {
      return {
        what: `${votes.me} can't know whether ${name} is online`,
        why:
          `${votes.me} does not hear ${witnessed}, but the witness has heard it lately. If that goes on, ${witnessed} ` +
          `still carries ${name}, and only the network between them is broken. If not, ${name} fails over by itself.`,
        todo: [`see whether ${name} is online on ${witnessed}: baton status there`],
      };
    }
    const last = lastKnown === null
      ? ""
      : ` ${lastKnown} had ${name}${agoMs === null ? " last" : ` when it was last heard, ${measured(agoMs)} ago`}.`;
    const there = votes.away.map(({ server }) => server);
    return {
      what: `${votes.me} can't know whether ${name} is online`,
      why: votesText(votes) + last,
      todo: [
        ...(there.length === 0 ? [] : [`see whether ${name} is online on ${list(there)}: baton status there`]),
        ...votesTodo(votes),
      ],
    };
  },
  "groups-together": ({ server, rule, others, free }, { name }) => ({
    what: `${name} shares ${server} with ${list(others)}`,
    why: `The exclusion rule ${rule} keeps them apart when they start, but Baton does not move a running group for it.`,
    todo: [free === null ? `when another server is ready: baton move ${name} SERVER` : `baton move ${name} ${free}`],
  }),
  "service-unmanaged": ({ servers }, { name }) => ({
    what: `the service of ${name} runs on ${list(servers)}, and Baton does not manage it yet`,
    why: `It was running before the installation. When all servers have joined, ${servers[0]} adopts it without a ` +
      "restart, and any other copy is stopped.",
    todo: [`on each server that has not joined: baton install --now`],
  }),
  "group-stuck": ({ server }, { name }) => ({
    what: `${server} could not stop ${name}`,
    why: `Something of ${name} may still be up there, so a second server must not start it.`,
    todo: [
      `stop by hand what is left of ${name} on ${server}: baton explain ${name} there says what; then baton stop ` +
      `${name} repeats the stop, or baton start ${name} starts all of it again`,
    ],
  }),
  "group-blocked": ({ server, why, away }, { name }) => ({
    what: `${name} is blocked on ${server}`,
    why:
      `A resource that has never been online did not stop there${why ? `: ${clause(why)}` : ""}. Something of it may ` +
      `still run, so no server starts ${name}.`,
    todo: away ? [bringBack(away, "the others"), `if ${server} does not come back, ${confirmOff(server)}`] : [
      `fix the script on ${server}, or correct the configuration: baton apply FILE`,
      `if you are sure that nothing of ${name} runs on ${server}: baton unblock ${name} --yes`,
    ],
  }),
  "no-reserve": ({ carrier, servers }, { name }) => ({
    what: `${name} has no reserve`,
    why: `If ${carrier} fails, no other server can take ${name}: ${servers.map(unreadyText).join("; ")}.`,
    todo: servers.map((one) => makeReady(one, name, carrier)),
  }),
  "resource-down": ({ server, failure, optional }, { name, group = "its group" }) => ({
    what: `${group} is online without ${name}`,
    why: `${server} could not start ${name}${failure === null ? "" : ` ${quoted(failure)}`}, or has stopped it.` +
      (optional ? "" : ` Clients of ${group} may not be served.`),
    todo: [`repair it (baton explain ${name} on ${server}), then: baton start ${group}`],
  }),
  "resource-stray": ({ server, is }, { name, group = "its group" }) => ({
    what: `${name} runs on ${server}, which does not carry ${group}`,
    why:
      "Baton has not started it there, and does not stop it. It may take clients, or write data, beside the carrier.",
    todo: [strayRemedy(name, server, is)],
  }),
  "group-frozen": (facts, { name }) => frozenWords(facts, name),
  "agent-restarting": ({ server, leftMs }, { name }) => ({
    what: `${name} is not monitored while the agent of ${server} restarts`,
    why: `If the agent does not return in time, ${name} is stopped there, and fails over in ${measured(leftMs)}.`,
    todo: [`wait a moment; if the agent stays away, see why: journalctl -u baton on ${server}`],
  }),
  "group-stopped": ({ by }, { name }) => ({
    what: by === null ? `${name} was not started yet` : `${by} has stopped ${name}`,
    why: by === null ? "It is started by hand (startup: manual)." : "It stays down until somebody starts it.",
    todo: [`when it should run: baton start ${name}`],
  }),
};

// The words for frozen groups.

/** Returns the words for the freeze of `group`. */
function frozenWords(facts: Frozen, group: string): Told {
  const { server, confirmed, ending, missing, reason, away, leftMs } = facts;
  const by = asker(facts.by);
  const over = leftMs !== null && leftMs <= 0;
  const end = leftMs === null
    ? ""
    : over
    ? ` The freeze should have ended ${measured(-leftMs)} ago.`
    : ` The freeze should end in ${measured(leftMs)}.`;
  const asked = `${by} asked for it${reason === null ? "" : ` (${reason})`}.${end}`;
  const thaw = `when the maintenance is over: baton thaw ${group}`;
  const back = away === null ? [] : [bringBack(away, "the others")];
  const off = away === null ? [] : [`if ${away.server} does not come back, ${confirmOff(away.server)}`];
  if (server === null) {
    return {
      what: `${group} is not frozen yet`,
      why: `${asked} The server that carries it has not answered.`,
      todo: [`wait a moment; to take it back: baton thaw ${group}`],
    };
  }
  if (ending) {
    return {
      what: `${group} is still frozen on ${server}`,
      why: `${by} has thawed it, but only the agent of ${server} can end the freeze.`,
      todo: away === null ? [`wait a moment; if it lasts: baton explain ${group} on ${server}`] : [...back, ...off],
    };
  }
  if (!confirmed) {
    return {
      what: `${group} is not frozen yet: do not stop the agent of ${server}`,
      why: `${asked} Too few votes remember it, so ${group} may still fail over.`,
      todo: [...back, `bring back the other servers; to take it back: baton thaw ${group}`],
    };
  }
  if (away !== null) {
    return {
      what: `${group} is frozen on ${server}, whose agent is away`,
      why: `${asked} Clients are served if ${server} runs. No other server takes ${group}.`,
      todo: [...back, thaw, ...off],
    };
  }
  const forgetful = missing.length === 0 ? "" : ` ${list(missing)} did not hear of it yet.`;
  return {
    what: `${group} is ${over ? "still " : ""}frozen on ${server}`,
    why: `${asked} Nothing recovers or moves it, and the agent of ${server} may be stopped.${forgetful}`,
    todo: over ? [thaw, `to be reminded later: baton freeze ${group} --for 1h`] : [thaw],
  };
}
