/**
 * Decides whether the containers of a unit have ended. Pure.
 *
 * The unit says nothing about that: its client exits when the engine dies, and its stop command fails both then and
 * after an ordinary crash. Either of these is evidence:
 *
 * - **The engine** lists no running container of the unit.
 * - **The kernel** has processes only in containers that are known to be others'. This needs no engine, but counts only
 *   once a container of that engine was seen here, because an engine may run its containers elsewhere.
 *
 * An engine that has not answered since the start may never have been up, as on a standby that has just booted. Then
 * only a container that has appeared since is a reason for doubt.
 *
 * @module
 */
import type { Container } from "./container_engine.ts";

/** The facts about the containers of one run of a unit. */
export interface ContainerFacts {
  /** The IDs of the containers that are certainly the unit's, and of those that are certainly not. */
  own: readonly string[];
  foreign: readonly string[];
  /**
   * `local`: the engine has listed a container that the kernel shows too. `inaccessible`: it has only ever refused
   * Baton, even while it served the unit, so Baton has to trust the unit.
   */
  engine: "unheard" | "inaccessible" | "heard" | "local";
  /** True if the engine has failed to answer. Without a known container, only a normal run of the unit clears it. */
  wasSilent?: boolean;
  /** True if its own container has no name, so that a successor has to be identified anew. */
  isUnnamed?: true;
}

export type ContainerState = "ended" | "running" | "unknown";

/** Returns the facts after an answer of the engine. `live` are the containers that had processes before the query. */
export function withAnswer(facts: ContainerFacts, live: readonly string[], all: readonly Container[]): ContainerFacts {
  const named = all.filter(({ match }) => match === "name").map(({ id }) => id);
  const kept = facts.own.filter((id) => live.includes(id) || (named.length === 0 && !facts.isUnnamed));
  const own = [...new Set([...kept, ...named])];
  const isSuspect = (id: string) =>
    own.length === 0 && !facts.foreign.includes(id) && all.some((one) => one.id === id && one.match === "image");
  const isLocal = facts.engine === "local" || all.some(({ id }) => live.includes(id));
  const foreign = live.filter((id) => !own.includes(id) && !isSuspect(id));
  return { ...facts, own, foreign, engine: isLocal ? "local" : "heard", ...own.length > 0 && { wasSilent: false } };
}

/**
 * Identifies a container without a name: it is the only one of its image that has appeared since the unit's start.
 * `facts` must include an answer about `live`, from a time when the unit had long been running.
 */
export function withUnnamed(facts: ContainerFacts, live: readonly string[]): ContainerFacts {
  const own = live.filter((id) => !facts.foreign.includes(id));
  return facts.own.length === 0 && own.length === 1 ? { ...facts, own, isUnnamed: true } : facts;
}

/** Returns the state of the unit's containers. Without `all`, the engine has not answered. */
export function stateOf(facts: ContainerFacts, live: readonly string[], all?: readonly Container[]): ContainerState {
  const { own, foreign, engine, wasSilent } = facts;
  if (own.some((id) => live.includes(id) || all?.some((one) => one.id === id && one.isRunning))) return "running";
  const hasSuspect = live.some((id) => !foreign.includes(id));
  // A container without a name ends with its client, unless the engine has dropped that client.
  if (all) return hasSuspect && wasSilent ? "unknown" : "ended";
  return engine === "heard" || (hasSuspect && engine !== "inaccessible") ? "unknown" : "ended";
}
