import type { AgentView } from "../../agent/agent.ts";
import type { ToldGroup } from "../../sentences/view.ts";
import { type Explanation, problemTodo, reasonsAbout, todoOf } from "../explanation.ts";
import type { Failed } from "../entry.ts";
import { failuresIn } from "../facts.ts";
import { localClock } from "../../base/local_time.ts";
import { whereIs } from "../where.ts";

/** Explains a failover group: where it is, why, and why each server could or could not have it. */
export function explainGroup(view: AgentView, group: ToldGroup, nowMs: number): Explanation {
  const ofResources = failuresOf(view, group);
  const failures = ofResources.length > 0 ? ofResources : failuresIn(group.why);
  const reasons = reasonsAbout(view, (line) => line.group === group.name);
  return {
    name: group.name,
    kind: "group",
    is: `a failover group of ${group.resources.map(({ name }) => name).join(", ")}`,
    state: `${whereIs(group, nowMs)}, epoch ${group.epoch}`,
    why: [
      `Here it is ${group.status} since ${localClock(nowMs - group.forMs)}: ${group.why.text}`,
      ...(group.waiting === null ? [] : [`It waits: ${group.waiting.text}`]),
      ...group.servers.map(({ name, ready, why, status, errors }) =>
        `${name}: ${status}; ${ready ? "ready" : why?.text ?? "not ready"}` +
        (errors === 0 ? "" : `; ${errors} recorded error${errors === 1 ? "" : "s"}`)
      ),
    ],
    failures,
    reasons,
    todo: [
      ...problemTodo(
        view,
        ({ subject, severity }) =>
          (subject.kind === "group" ? subject.name : subject.group) === group.name &&
          (subject.kind === "group" || severity === "critical"),
      ),
      ...todoOf(failures, group.carrier === null ? reasons : []),
    ],
  };
}

function failuresOf({ modules }: AgentView, { resources }: ToldGroup): Failed[] {
  return resources.flatMap(({ name, failure }) => {
    const type = modules.find((module) => module.kind === "resource" && module.name === name)?.type;
    return failure === null ? [] : [{ of: name, ...(type === undefined ? {} : { type }), ...failure }];
  });
}
