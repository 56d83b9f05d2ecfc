/**
 * Decides whether a running engine can go on with another configuration file.
 *
 * A server has promised some things by its file: whose votes there are, how long it waits, how long it may serve, who
 * may carry a group, and what stops it. These promises hold as long as the engine lives. Everything else only decides
 * what this server wants, and may change from one step to the next: monitors and their consequences, the preferences of
 * a policy, what waits for what, and how often something is tried. Nobody has promised anything about a new group. It
 * begins like all groups of an engine that starts: the server first removes what may be left of it.
 *
 * @module
 */
import type { ClusterSpec, GroupSpec } from "./spec.ts";

/** Returns whether an engine that runs with `before` can go on with `after`. */
export function adoptable(before: ClusterSpec, after: ClusterSpec): boolean {
  if (text(promised(before)) !== text(promised(after))) return false;
  return before.groups.every((group) => {
    const next = after.groups.find(({ name }) => name === group.name);
    return next !== undefined && text(carried(group)) === text(carried(next));
  });
}

/** Returns the promises of a file, apart from its groups. */
function promised(
  { servers, tieBreaker, witness, fence, timing, survivor, emergencyStop }: ClusterSpec,
): unknown {
  return { servers, tieBreaker, witness, fence, timing, survivor, emergencyStop };
}

/**
 * Returns the promises about a group: which servers may carry it, whether it runs by itself, whether its data is
 * mirrored, how long it takes to stop, and what it is made of.
 */
function carried({ name, servers, startup, mirrored, stopTimeMs, resources }: GroupSpec): unknown {
  return {
    name,
    servers,
    startup,
    mirrored,
    stopTimeMs,
    resources: resources.map(({ name, address }) => ({ name, address })),
  };
}

function text(value: unknown): string {
  return JSON.stringify(value);
}
