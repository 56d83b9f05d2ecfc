/**
 * Recognizes the outage of a move or restart that an operator has requested, so that it raises no alert while it goes
 * as planned. A start or stop that exceeds its timeout fails, and is reported from then on.
 *
 * @module
 */
import type { GroupView } from "../../cluster/view.ts";
import { authorOf } from "../../problems/location.ts";
import type { Problem } from "../../problems/problem.ts";
import type { ObservedState } from "../../problems/observed_state.ts";

/** A move is over, or was dropped, once its group has stayed online for this many observations. */
const SETTLED_OBSERVATIONS = 5;

export class RequestedOutages {
  /** For each group, how often it was seen online under the latest version of its intent (the requested state). */
  readonly #online = new Map<string, { version: number; count: number }>();

  observe(groups: readonly GroupView[]): void {
    for (const { name, intent: { version, to }, servers, waiting } of groups) {
      const known = this.#online.get(name);
      const count = known?.version === version ? known.count : 0;
      const server = servers.find(({ status }) => status === "online")?.name;
      const more = server === undefined ? 0 : server === to ? SETTLED_OBSERVATIONS : Number(waiting === null);
      this.#online.set(name, { version, count: count + more });
    }
  }

  includes(problem: Problem, { view: { groups }, troubles = [] }: ObservedState): boolean {
    const group = groups.find(({ name }) => name === problem.subject.name);
    if (problem.kind !== "group-down" || group === undefined) return false;
    const { cause } = problem.facts;
    if (cause.kind !== "on-its-way" || cause.away.length > 0) return false;
    if (troubles.some(({ kind, group: name }) => kind === "restarting" && name === group.name)) return true;
    const [by, { to }] = [authorOf(group), group.intent];
    const isRequested = to !== undefined && (typeof by === "string" || by.kind === "drain") &&
      (this.#online.get(group.name)?.count ?? 0) < SETTLED_OBSERVATIONS;
    return isRequested &&
      group.servers.every(({ name, status }) =>
        status === "offline" || status === (name === to ? "online-pending" : "offline-pending") ||
        (name !== to && status === "unknown")
      );
  }
}
