import type { Conditions, Requesters, Whys } from "./why.ts";

type Kinds = Whys & Conditions & Requesters;

/**
 * Returns the first reason of a given kind in `reason`: `reason` itself, or one nested in it at any depth. This lets a
 * caller search for a cause without knowing the path to it.
 */
export function findReason<Kind extends keyof Kinds>(reason: unknown, kind: Kind): Kinds[Kind] | undefined {
  if (typeof reason !== "object" || reason === null) return undefined;
  if ((reason as { kind?: unknown }).kind === kind) return reason as Kinds[Kind];
  for (const part of Object.values(reason)) {
    const found = findReason(part, kind);
    if (found !== undefined) return found;
  }
  return undefined;
}
