/**
 * Says whether a server could take a group now: from its latest preflight, and from what has been heard of it since. A
 * preflight says nothing about a server that has since died, was cut off, or is cooling down.
 *
 * @module
 */
import type { Readiness } from "../../agent/reports.ts";
import { ago } from "../../base/durations.ts";
import type { GroupView } from "../../cluster/view.ts";
import { predicate } from "../../sentences/why.ts";

/**
 * `ageMs` is the age of the preflight, or null when there is none. `group` is the view of the asked server's engine.
 */
export function readyNow(foreseen: Readiness, group: GroupView | undefined, ageMs: number | null): Readiness {
  const { server, ready, message } = foreseen;
  const aged = ageMs === null ? foreseen : { ...foreseen, message: `${message} (checked ${ago(ageMs)})` };
  const now = group?.servers.find(({ name }) => name === server);
  if (ready === false || group === undefined || now === undefined) return aged;
  if (group.carrier === server) return { ...aged, message: `${server} carries ${group.name}; ${aged.message}` };
  if (now.ready) return aged;
  return {
    ...aged,
    ready: false,
    message: `${server} could not take ${group.name} now: it ${now.why === null ? "is not ready" : predicate(now.why)}`,
  };
}
