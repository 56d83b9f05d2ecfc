/**
 * Lists what the groups on this server are waiting for: health checks during a start, and restarts that an operator
 * requested. Both are shared in heartbeats as `Trouble` entries, so that every server's status can show them.
 *
 * @module
 */
import { defined } from "../base/defined.ts";
import type { GroupState } from "../cluster/groups/group_state.ts";
import type { Trouble } from "../cluster/protocol/trouble.ts";
import type { MonitorState } from "../cluster/recovery/monitor_run.ts";

/**
 * Returns each check that must still pass before its group counts as online (`awaited`), with its latest result since
 * the start began.
 */
export function awaitedChecks({ groups, monitors }: {
  groups: readonly Pick<GroupState, "name" | "awaited">[];
  monitors: readonly Pick<MonitorState, "name" | "grace" | "code">[];
}): Trouble[] {
  return groups.flatMap(({ name: group, awaited }) =>
    (awaited?.monitors ?? []).map((name): Trouble => {
      const { grace, code } = monitors.find((one) => one.name === name) ?? {};
      const result = grace?.latest && defined({ code, message: grace.latest.message });
      return { kind: "awaited", group, name, ...result };
    })
  );
}

/** Returns the restarts that operators have requested, so that no server mistakes them for failures. */
export function requestedRestarts({ groups }: { groups: readonly GroupState[] }): Trouble[] {
  return groups.flatMap(({ name: group, why, phase, awaited }) =>
    why.kind === "restart-requested" && (phase !== "online" || awaited)
      ? [{ kind: "restarting", group, name: why.target }]
      : []
  );
}
