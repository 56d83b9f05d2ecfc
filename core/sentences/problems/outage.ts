/** The words for each reason why a group that should run is down. */
import { measured } from "../../base/durations.ts";
import { lacksData } from "../../cluster/copies/copy_fitness.ts";
import type { Discard, MissingVotes, Outage, Unfenced } from "../../problems/problem.ts";
import { asker, carriersText, clause, told } from "../why.ts";
import { list, quoted } from "../words.ts";
import { bringBack, confirmOff, isDiskless, makeReady, unreadyText, votesText, votesTodo } from "./away.ts";
import type { Told } from "./told.ts";

/** Returns the words for the outage of `group`. */
export function outageWords(cause: Outage, group: string): Told {
  const what = `${group} is down`;
  const start = `baton start ${group}`;
  switch (cause.kind) {
    case "no-majority":
      return { what, why: votesText(cause.votes), todo: votesTodo(cause.votes) };
    case "paused": {
      const { server, leftMs, votes } = cause;
      const inTime = leftMs === null ? "in time" : `within ${measured(leftMs)}`;
      return {
        what: `${group} is paused on ${server}`,
        why:
          `Its lease has expired. It resumes if a majority confirms ${server} ${inTime}, unless another server has ` +
          `taken it over.${votes ? ` ${votesText(votes)}` : ""}`,
        todo: votes ? votesTodo(votes) : [`wait a moment; if it lasts: baton status on ${server}`],
      };
    }
    case "first-start":
      return firstStartWords(cause.votes, group);
    case "dual-active":
      return {
        what: `${group} is down, because two servers carried it`,
        why: `${carriersText(cause.carriers)} had it at once. Both have stopped it, and wait for you.`,
        todo: [
          "compare the data of the service on both servers: each may have changes that the other lacks",
          `start it on the server with the data to keep: baton move ${group} SERVER`,
        ],
      };
    case "given-up":
      return {
        what,
        why: `It is kept down because of ${asker(cause.by)}.`,
        todo: [`repair what failed (baton explain ${group}), then: ${start}`],
      };
    case "asked-server-leaves":
      if (cause.alone) {
        return {
          what,
          why: `${cause.server} leaves the cluster, and hears no other server that could take ${group}.`,
          todo: [`when ${group} should run again: start the agents of its servers`],
        };
      }
      return {
        what: `${group} is not online on ${cause.server}`,
        why: `${cause.server} leaves the cluster, and another server may take ${group}.`,
        todo: [`ask another server: baton status there`],
      };
    case "asked-elsewhere":
      return {
        what,
        why: `${cause.server} is none of its servers, and does not know the reason.`,
        todo: [`baton explain ${group} on ${list(cause.servers)} says why`],
      };
    case "fence":
      return {
        what,
        why:
          `${
            list(cause.servers.map(({ server }) => server))
          } may still write data, and must be off before ${group} may start` +
          `${cause.servers.map(fenceText).join("")}.`,
        todo: [
          ...cause.servers.map(({ server }) => confirmOff(server)),
          "repair the fence: baton explain fence",
        ],
      };
    case "frozen":
      return {
        what,
        why: `It was frozen on ${cause.server}, and does not run there any more. No server starts it before a thaw.`,
        todo: [`baton thaw ${group}`],
      };
    case "starts-after":
      return {
        what,
        why: `It starts after ${list(cause.groups)}, which ${cause.groups.length === 1 ? "is" : "are"} down too.`,
        todo: cause.groups.map((other) => `start ${other} first: baton explain ${other} says what it needs`),
      };
    case "no-server-ready":
      return {
        what,
        why: `No server can take it: ${cause.servers.map(unreadyText).join("; ")}.`,
        todo: [
          // A copy that lacks something needs the other one, or what follows.
          ...cause.servers.filter(({ is }) => is === null || !lacksData(is) || isDiskless(is)).map((one) =>
            makeReady(one, group, "the others")
          ),
          ...discardTodo(cause.discard, group),
          `then, to try again at once: ${start}`,
        ],
      };
    case "failover-by-hand":
      return {
        what,
        why: "Its failover is by hand (failover: manual).",
        todo: [`start it: ${start}, or on a certain server: baton move ${group} SERVER`],
      };
    case "not-understood":
      return {
        what,
        why: `It waits: ${clause(cause.waiting)}.`,
        todo: cause.away.map((one) => bringBack(one, "the others")),
      };
    case "on-its-way":
      return onItsWay(cause, group);
  }
}

/** Returns the words for a group whose servers have no memory, and wait until they have heard others. */
export function firstStartWords(votes: MissingVotes, group: string): Told {
  const { unheard } = votes;
  const missing = list(unheard);
  return {
    what: `${group} waits for ${missing}`,
    why: `A server without memory votes only after it has heard every other server once, because ${
      unheard.length === 1 ? missing : "one of them"
    } may carry ${group}.`,
    todo: votesTodo(votes),
  };
}

/** Returns how to go on without what only one server has. */
function discardTodo(choices: readonly Discard[], group: string): string[] {
  const [first, ...others] = choices;
  if (first === undefined) return [];
  const command = (gives: string) => `baton mirror recover ${group} --discard ${gives} --yes`;
  if (others.length === 0) {
    const { keeps, gives } = first;
    return [
      `if what only ${gives} may have is lost for good: ${
        command(gives)
      }, on ${gives} first if it runs, then on ${keeps}`,
    ];
  }
  return [
    "compare the copies: baton mirror status on each server",
    `then give up what only one of them has, on that server first: ${command("SERVER")}`,
  ];
}

function onItsWay(
  { server, status, waiting, away, checks = [] }: Extract<Outage, { kind: "on-its-way" }>,
  group: string,
): Told {
  const later = `if it is not online within a minute: baton explain ${group}`;
  if (server !== null && status === "offline-failure") {
    return {
      what: `${group} is down`,
      why: `${server} could not stop all of it, so it does not start by itself.`,
      todo: [`see what is left of it: baton explain ${group} on ${server}`],
    };
  }
  if (server !== null && checks.length > 0) {
    const results = checks.map(({ monitor, failure }) =>
      `The start is waiting for the check ${monitor} to pass.${failure ? ` ${quoted(failure)}` : ""}`
    );
    return {
      what: `${group} starts on ${server}`,
      why: results.join(" "),
      todo: [`if the service should be up by now: baton explain ${checks[0]!.monitor} on ${server}`],
    };
  }
  if (server !== null) {
    const stops = status === "offline-pending";
    return {
      what: `${group} ${stops ? "stops" : "starts"} on ${server}`,
      why: stops ? "Then a server starts it again." : "Clients are served when all of its resources are up.",
      todo: [`wait a moment; ${later} on ${server}`],
    };
  }
  const empty = waiting?.kind === "too-few-agree"
    ? waiting.third.find((why) => why.kind === "witness-empty")
    : undefined;
  if (empty) {
    return {
      what: `${group} is down, and waits for ${list(empty.unseen)}`,
      why: `The witness has no record of ${group}, so it can't tell whether another server is active.`,
      todo: [...away.map((one) => bringBack(one, "the others")), ...empty.unseen.map((one) => `or ${confirmOff(one)}`)],
    };
  }
  return {
    what: `${group} is down, and will start by itself`,
    why: waiting === null ? "A server is about to take it." : `It waits: ${clause(waiting)}.`,
    todo: [
      `wait a moment; ${later} on every server says what each waits for`,
      ...away.map((one) => bringBack(one, "the others")),
    ],
  };
}

function fenceText({ server, said }: Unfenced): string {
  const text = told(said);
  return text === "" ? "" : `; the fence did not stop ${server}: ${text}`;
}
