import type { SwitchPlan, SwitchResource } from "../../../core/os/switch_plan.ts";

/** Returns a resource that only its stop fences, unless `more` says otherwise. */
export function planned(
  name: string,
  stop: SwitchResource["stop"],
  more: Partial<SwitchResource> = {},
): SwitchResource {
  return { name, fencedBy: "stop", address: false, timeoutMs: 60_000, stop, kill: [], ...more };
}

/** Returns the plan of a switch with one resource for each stop command, which gets at least `ms`. */
export function stops(stop: SwitchResource["stop"], ms: number, more: Partial<SwitchPlan> = {}): SwitchPlan {
  const resources = stop.map((command, at) => planned(`r${at}`, [command], { programs: true }));
  return { group: "g", resources, sharesMs: 2 * ms * Math.max(1, stop.length), overtimeMs: ms, ...more };
}
