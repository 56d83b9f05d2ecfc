/**
 * Describes a change of the configuration as text.
 *
 * @module
 */
import { type Change, changeOf } from "../../config/change.ts";
import type { ClusterConfig } from "../../config/config.ts";
import { mustStopText } from "../../messages/config.ts";

const REACH_TEXT: Readonly<Record<Change["reach"], string>> = {
  nothing: "The change has no effect on the cluster, and nothing restarts.",
  live: "The agents apply the new configuration immediately, without restarting themselves or any group.",
  groups: "No agent restarts are needed. To pick up its new settings, each changed group either moves to " +
    "another server once or restarts in place. Other groups keep running.",
  agent: "The agents restart one at a time, standbys first. An active server moves its groups away before it restarts.",
};

/** Returns lines that say what the change needs, what has to be done first, and what prevents it. */
export function describeChange(before: ClusterConfig, after: ClusterConfig, hasNewDropIns = false): string {
  const change = changeOf(before, after);
  const named = (what: string, names: readonly string[]) => names.length === 0 ? [] : [`${what}: ${names.join(", ")}`];
  return [
    REACH_TEXT[change.reach === "nothing" && hasNewDropIns ? "live" : change.reach],
    ...named("Changed monitors", change.monitors),
    ...named("Changed groups", change.groups),
    ...(change.tieBreakers
      ? [
        "The settings of the tie-breakers have changed. Each " +
        "server keeps using the old checks until the new checks succeed on that server.",
      ]
      : []),
    ...named("Added servers (copy cluster.yaml and the cluster key to them, then start their agents)", change.added),
    ...named("Removed servers (their groups move away and their agents exit)", change.gone),
    ...named(
      "Replaced servers (a replacement counts towards quorum only after the old machine is confirmed to be off)",
      change.replaced,
    ),
    ...(change.givers.length > 0
      ? [
        `The change may move a resource from group ${change.givers.join(", ")} to group ` +
        `${change.heirs.join(", ")}. To keep that resource from running twice, Baton stops group ` +
        `${change.givers.join(", ")} before it starts group ${change.heirs.join(", ")}.`,
      ]
      : []),
    ...(change.timing ? ["The new timing settings take effect while the groups keep running."] : []),
    ...change.down.map(({ groups, why }) =>
      `Stop ${groups.join(", ")} before applying this change: ${mustStopText(why)}.`
    ),
    ...change.warnings.map((text) => `Warning: ${text}.`),
    ...change.refusals.map((text) => `Can't be applied: ${text}.`),
  ].join("\n");
}
