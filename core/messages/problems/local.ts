/**
 * The description and next steps for problems of the local server, and for differences in what all servers should
 * share: the configuration, the drop-in plugins and the cluster key. `core/problems/problem.ts` describes the facts.
 */
import type { ReloadWait } from "../../cluster/reasons/configuration.ts";
import { configWaitText } from "../config.ts";
import { historyProblem } from "../journal.ts";
import { capitalize, list, withFullStop } from "../format.ts";
import type { ProblemFormatters } from "./problem_text.ts";

type Kinds =
  | "state-folder"
  | "leaving"
  | "power-withheld"
  | "file-differs"
  | "drop-ins-differ"
  | "key-change"
  | "drop-in-outdated"
  | "history-waits";

/** The texts, by kind of problem. */
export const LOCAL_TEXTS: ProblemFormatters<Kinds> = {
  "state-folder": ({ message }, { name }) => ({
    what: `${name} can't use its state directory`,
    why: withFullStop(
      `The next time the agent on ${name} has to save its state (for example, when a group starts or moves), ` +
        `the agent will exit. The groups on ${name} will then be stopped. Cause: ${message}`,
    ),
    todo: [`move its groups to another server, then repair the directory: baton explain state-folder`],
  }),
  "leaving": (_, { name }) => ({
    what: `${name} is leaving the cluster`,
    why: "It is stopping its groups unless they are frozen, and other servers take them over if they can.",
    todo: ["wait until its agent has exited, then run baton status on another server"],
  }),
  "power-withheld": ({ count, latest }, { name }) => ({
    what: `${name} has skipped ${count === 1 ? "a power action" : `${count} power actions`} because of --no-power`,
    why: latest.join(" "),
    todo: ["before you restart the agent without --no-power, make sure that you want Baton to take such actions"],
  }),
  "file-differs": ({ is, waits }, { name }) => ({
    what: is === "other" ? `${name} has a different cluster.yaml` : `${name} still runs the previous cluster.yaml`,
    why: withFullStop(
      waits
        ? waitMessage(waits, name)
        : "Servers with different configurations may disagree about groups, timing and votes",
    ),
    todo: [
      is === "other"
        ? `on the server with the correct cluster.yaml: baton reload`
        : `find out what it is waiting for: baton status on ${name}`,
    ],
    ...waits && describeEdit(waits, name),
  }),
  "drop-ins-differ": ({ files }, { name }) => ({
    what: `${name} has a different version of ${list(files.map((file) => `plugins/${file}`))}`,
    why: "The same check or resource may behave differently after a failover.",
    todo: ["on the server with the correct version: baton reload"],
  }),
  "key-change": ({ accepted, waiting }) => ({
    what: "the cluster key is being rotated",
    why: waiting.length === 0
      ? `${accepted} keys are valid, and all online servers have the new one.`
      : `${list(waiting)} ${waiting.length === 1 ? "does" : "do"} not have the new key.`,
    todo: [waiting.length === 0 ? "finish the rotation: baton key --retire" : `copy the key file to ${list(waiting)}`],
  }),
  "history-waits": ({ problem }, { name }) => ({
    what: `${name} can't write its history database`,
    why: withFullStop(
      `Cause: ${historyProblem(problem)}. No group is affected, and ${name} will write the records later`,
    ),
    todo: [
      problem.kind === "other-version"
        ? "run the Baton version that wrote the history file, or move that file away so that a new one is created"
        : problem.kind === "no-thread"
        ? "check the agent's thread and memory limits; if they are not the cause, reinstall Baton"
        : "check with df whether the disk of the state directory is full; the agent saves cluster state there too",
    ],
  }),
  "drop-in-outdated": ({ why }, { name }) => ({
    what: `the new version of the drop-in plugin ${name} is not in use`,
    why: withFullStop(why),
    todo: [`fix the plugin's file; the previous version stays in use until then`],
  }),
};

/** Returns more specific texts for waits that an operator's edit has caused; undefined for other waits. */
function describeEdit(wait: ReloadWait, server: string): { what: string; todo: string[] } | undefined {
  switch (wait.kind) {
    case "changed-by-hand":
      return wait.message === undefined
        ? { what: `the edited cluster.yaml of ${server} is not applied`, todo: [`on ${server}: baton reload`] }
        : {
          what: `the cluster.yaml of ${server} can't be used`,
          todo: [`fix cluster.yaml, then run on ${server}: baton reload`],
        };
    case "presented":
      return {
        what: `the edited cluster.yaml of ${server} has not been applied to the cluster yet`,
        todo: [`restart Baton with the same cluster.yaml on all servers, or run on ${server}: baton reload`],
      };
    case "group-fails":
      return {
        what: `${wait.failure.group} does not start with the new configuration`,
        todo: ["go back to the previous configuration: baton rollback"],
      };
    case "drop-ins-unusable":
      return { what: `a drop-in plugin on ${server} can't be used`, todo: ["fix the plugin's file"] };
  }
}

/** Returns the wait's text, capitalized unless it begins with a server name or is an external error message. */
function waitMessage(wait: ReloadWait, server: string): string {
  const text = configWaitText(wait, server);
  return text.startsWith(`${server} `) || wait.kind === "failed" ? text : capitalize(text);
}
