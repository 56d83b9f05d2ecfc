/** The words for problems of the viewing server, and of what all servers should have in common. */
import type { FileWait } from "../../cluster/reasons/file.ts";
import { fileWaitText } from "../file.ts";
import { historyProblem } from "../reason.ts";
import { capital, list, sentence } from "../words.ts";
import type { Words } from "./told.ts";

type Kinds =
  | "state-folder"
  | "leaving"
  | "power-withheld"
  | "file-differs"
  | "drop-ins-differ"
  | "key-change"
  | "drop-in-outdated"
  | "history-waits";

/** The words. */
export const OWN_WORDS: Words<Kinds> = {
  "state-folder": ({ message }, { name }) => ({
    what: `${name} can't use its state folder`,
    why: sentence(`${name} ends when it can't remember its next vote, and its groups then go down there: ${message}`),
    todo: [`move its groups away, then repair the folder: baton explain state-folder`],
  }),
  "leaving": (_, { name }) => ({
    what: `${name} leaves the cluster`,
    why: "It stops its groups unless they are frozen, and other servers take them if they can.",
    todo: ["wait until it has ended; another server shows the rest: baton status there"],
  }),
  "power-withheld": ({ count, latest }, { name }) => ({
    what: `${name} has withheld ${count === 1 ? "an action" : `${count} actions`} because of --no-power`,
    why: latest.join(" "),
    todo: ["see whether you want such actions before you restart it without --no-power"],
  }),
  "file-differs": ({ is, waits }, { name }) => ({
    what: is === "other" ? `${name} has another cluster.yaml` : `${name} still runs the previous cluster.yaml`,
    why: sentence(
      waits ? waitSentence(waits) : "Servers with different files may disagree about groups, times and votes",
    ),
    todo: [
      is === "other"
        ? `on the server with the right file: baton reload`
        : `see what it waits for: baton status on ${name}`,
    ],
    ...waits && editWords(waits, name),
  }),
  "drop-ins-differ": ({ files }, { name }) => ({
    what: `${name} has another version of ${list(files.map((file) => `plugins/${file}`))}`,
    why: "The same check or resource may behave differently after a failover.",
    todo: ["on the server with the right version: baton reload"],
  }),
  "key-change": ({ accepted, waiting }) => ({
    what: "the key is being changed",
    why: waiting.length === 0
      ? `${accepted} keys are valid, and all online servers have the new one.`
      : `${list(waiting)} ${waiting.length === 1 ? "does" : "do"} not have the new one.`,
    todo: [waiting.length === 0 ? "end the change: baton key --retire" : `copy the key file to ${list(waiting)}`],
  }),
  "history-waits": ({ problem }, { name }) => ({
    what: `the history of ${name} is not written`,
    why: sentence(`No group depends on it, and ${name} writes it later: ${historyProblem(problem)}`),
    todo: [
      problem.kind === "other-version"
        ? "start the version that wrote the file, or move the file away: then a new one begins"
        : problem.kind === "no-thread"
        ? "look at the agent's limits on threads and memory; if they are not the cause, install Baton again"
        : "look at the disk of its state folder with df: votes are written there too",
    ],
  }),
  "drop-in-outdated": ({ why }, { name }) => ({
    what: `the new version of the drop-in ${name} is not in use`,
    why: sentence(why),
    todo: [`correct its file; the previous version goes on meanwhile`],
  }),
};

/** Returns the words for a file that an operator has edited; none for other waits. */
function editWords(wait: FileWait, server: string): { what: string; todo: string[] } | undefined {
  switch (wait.kind) {
    case "changed-by-hand":
      return wait.message === undefined
        ? { what: `the edited cluster.yaml of ${server} is not applied`, todo: [`on ${server}: baton reload`] }
        : {
          what: `the cluster.yaml of ${server} can't be used`,
          todo: [`correct it, then on ${server}: baton reload`],
        };
    case "presented":
      return {
        what: `the edited cluster.yaml of ${server} is not committed yet`,
        todo: [`restart Baton with the same file on all servers, or on ${server}: baton reload`],
      };
    case "drop-ins-unusable":
      return { what: `a drop-in of ${server} can't be used`, todo: ["correct its file"] };
  }
}

/** Returns the wait with a capital, unless it begins with a name or with words from outside. */
function waitSentence(wait: FileWait): string {
  const text = fileWaitText(wait);
  return wait.kind === "comes-before" || wait.kind === "failed" ? text : capital(text);
}
