/**
 * Describes a change of the configuration as text.
 *
 * @module
 */
import { type Change, changeOf } from "../../config/change.ts";
import type { ClusterConfig } from "../../config/config.ts";
import { downText } from "../../sentences/file.ts";

const REACH: Readonly<Record<Change["reach"], string>> = {
  nothing: "Nothing changes for the cluster: nothing restarts.",
  live: "No agent and no group restarts: the running agents adopt the new file at once.",
  groups:
    "No agent restarts. Groups that change move once, to a server that has the new file, or stop and start where " +
    "they are. The others run on.",
  agent:
    "The agents restart one after the other, first those without groups. The others move their groups away before.",
};

/** Returns lines that say what the change needs, what has to be done first, and what prevents it. */
export function describeChange(before: ClusterConfig, after: ClusterConfig): string {
  const change = changeOf(before, after);
  const named = (what: string, names: readonly string[]) => names.length === 0 ? [] : [`${what}: ${names.join(", ")}`];
  return [
    REACH[change.reach],
    ...named("Monitors that change", change.monitors),
    ...named("Groups that change", change.groups),
    ...(change.tieBreakers
      ? ["The tie-breakers change: each server uses the new ones as soon as it reaches them."]
      : []),
    ...named("Servers that are added (copy file and key to them, and start them afterwards)", change.added),
    ...named("Servers that are removed (their agents end; their groups move)", change.gone),
    ...named("Servers that get a new machine (it votes when the old one is proven gone)", change.replaced),
    ...(change.givers.length > 0
      ? [`${change.heirs.join(", ")} may get a resource of ${change.givers.join(", ")}: all stops come first.`]
      : []),
    ...(change.timing ? ["The timing changes while the groups run."] : []),
    ...change.down.map(({ groups, why }) => `Groups to stop first: ${groups.join(", ")}; ${downText(why)}.`),
    ...change.warnings.map((text) => `Warning: ${text}.`),
    ...change.refusals.map((text) => `Can't be applied: ${text}.`),
  ].join("\n");
}
