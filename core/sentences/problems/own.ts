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
        ? "give all servers the same file: baton apply FILE"
        : `see what it waits for: baton status on ${name}`,
    ],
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

/** Returns the wait with a capital, unless it begins with a name or with words from outside. */
function waitSentence(wait: FileWait): string {
  const text = fileWaitText(wait);
  return wait.kind === "comes-before" || wait.kind === "failed" ? text : capital(text);
}
